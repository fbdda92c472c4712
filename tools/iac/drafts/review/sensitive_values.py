"""Hides the values that Terraform code marks as sensitive, in the files and differences of a change.

That covers a `sensitive` or `ephemeral` variable, a variable or local that is handed to one, and `sensitive(…)`. A
variable of the same name is hidden in every folder. A value that was marked only later becomes a marker before it is
evaluated for display, so that nothing derived from it shows it.
"""

from __future__ import annotations

from dataclasses import replace
from functools import cached_property

from interlock.core.drafts.preview import Difference
from interlock.core.formats.file_tree import Files
from interlock.index.git.redacted_versions import RedactedVersions
from interlock.index.sensitive_values import (
    EVERY_MODULE,
    TERRAFORM_SUFFIXES,
    Marks,
    SensitiveNames,
    hide_sensitive_values,
)
from interlock.index.source_redactor import SourceRedactor
from interlock.tools.iac.drafts.editing.repository import DraftRepository
from interlock.tools.iac.drafts.preview.differences import get_block_address
from interlock.tools.iac.drafts.preview.hidden_fields import HIDDEN_VALUE
from interlock.tools.iac.drafts.preview.list_shifts import remove_entry_mark
from interlock.tools.iac.drafts.preview.secret_fields import SecretFields
from interlock.tools.iac.drafts.preview.units import get_top_key
from interlock.tools.iac.drafts.review.ranges import CommitRange, require_git
from interlock.tools.iac.drafts.review.trees import ChangedTrees


def hide_later_marked_values(
    trees: ChangedTrees, repository: DraftRepository, commits: CommitRange
) -> ChangedTrees:
    """Replace what a mark covers today, or covered since the change, unless the change's own files mark it."""
    if not any(path.endswith(TERRAFORM_SUFFIXES) for path in (*trees.before, *trees.after)):
        return trees
    redactor = repository.redact_source
    versions = RedactedVersions(
        require_git(repository), redactor, lambda path: not repository.is_hidden(path)
    )
    versions.add_later_marks(commits.base, *filter(None, [commits.head]))
    own_marks = SensitiveNames()
    for files in (trees.before, trees.after):
        own_marks.add_files(files)
    if not redactor.marks.names:
        return trees
    for files in (trees.before, trees.after):
        redactor.add_past_files(files)
    names = {
        entry
        for entry in redactor.marks.names
        if entry[0] != EVERY_MODULE and not own_marks.names >= {entry, (EVERY_MODULE, entry[1])}
    }
    own_values = own_marks.collect_values()
    values = [value for value in redactor.past_values if value not in own_values]
    return _replace_values(trees, Marks(names, redactor.marks.declared_names), values)


def _replace_values(trees: ChangedTrees, marks: Marks, values: list[str]) -> ChangedTrees:
    """Number the markers, so that a changed value remains a change."""
    numbers: dict[str, int] = {}

    def build_marker(value: str) -> str:
        return f"<secret:sensitive#{numbers.setdefault(value, len(numbers) + 1)}>"

    def hide_values(path: str, content: bytes) -> bytes:
        if not path.endswith(TERRAFORM_SUFFIXES):
            return content
        if marks.names:
            content = hide_sensitive_values(path, content, marks, build_marker) or content
        for value in values:
            if value.encode() in content:
                content = content.replace(value.encode(), build_marker(value).encode())
        return content

    before, after = (
        {path: hide_values(path, files[path]) for path in sorted(files)}
        for files in (trees.before, trees.after)
    )
    return replace(trees, before=before, after=after)


class SensitiveValues:
    """What the unredacted files before and after a change mark as sensitive, and what today's source does."""

    def __init__(self, before: Files, after: Files, source_redactor: SourceRedactor) -> None:
        self._sides = (before, after)
        self._source_redactor = source_redactor

    def hide_values(self, path: str, content: bytes) -> bytes | None:
        """Keep the line numbers. Return None for a file that may hold such a value and cannot be parsed."""
        return hide_sensitive_values(path, content, self._marks, lambda _: HIDDEN_VALUE)

    def has_field(self, subject: str, key: str) -> bool:
        """Return whether an evaluated variable, local or argument of a module call is sensitive."""
        address = get_block_address(subject)
        kind = "var" if address.startswith("module.") else address
        return kind in ("var", "local") and (EVERY_MODULE, f"{kind}.{get_top_key(key)}") in self._marks.names

    def hide_difference(self, difference: Difference) -> Difference:
        if not self.has_field(difference.subject, difference.key):
            return difference
        field = (difference.subject, remove_entry_mark(difference.key.partition(" (line ")[0]))
        return SecretFields(fields=frozenset([field])).hide_values(difference)

    @cached_property
    def _marks(self) -> Marks:
        sensitive_names = SensitiveNames(self._source_redactor.marks, follows_parts=True)
        for files in self._sides:
            sensitive_names.add_files(files)
        return sensitive_names
