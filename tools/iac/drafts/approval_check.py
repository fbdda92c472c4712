"""Checks and previews a draft on the approvals side, from the files that the forge holds."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import PurePosixPath
from typing import TYPE_CHECKING

from interlock.core.assessment.model import ChangeAssessment
from interlock.core.drafts.model import Draft, apply_draft, restore_line_ends
from interlock.core.drafts.preview import ChangePreview
from interlock.core.errors import BadInput
from interlock.core.formats.mappings import map_json_strings
from interlock.core.policy.source_access import SourceFiles
from interlock.core.redaction.markers import MARKER_PATTERN
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.path_patterns import build_path_filter, is_path_excluded
from interlock.index.declared_secrets import DeclaredSecrets, collect_tree_secrets
from interlock.index.sensitive_values import SensitiveNames
from interlock.tools.iac.drafts.editing.addresses import ReadableText
from interlock.tools.iac.drafts.editing.files import redact_file
from interlock.tools.iac.drafts.preview import TreeComparison
from interlock.tools.iac.drafts.rendered_rules import list_rendered_refusals
from interlock.tools.iac.drafts.review.assessment import assess_units_offline
from interlock.tools.iac.drafts.review.namespaces import can_change_objects, collect_unrendered_namespaces
from interlock.tools.iac.drafts.review.related_fields import list_unit_related_lines
from interlock.tools.iac.drafts.secret_diffs import format_secret_diff
from interlock.tools.iac.edits.draft_rules import list_draft_refusals
from interlock.tools.iac.edits.inputs import iter_folders_with_export_rules
from interlock.tools.iac.rendering.basis.setup import DEFAULT_SETUP, EvaluationSetup
from interlock.tools.iac.rendering.basis.unknowns import format_placeholders

if TYPE_CHECKING:
    from interlock.approvals.pull_requests.repositories import Snapshot
    from interlock.tools.iac.terraform.workspaces import Workspaces

_EXCLUDED_PART = "what depends on files that a knowledge source excludes"
# Published markers have no numbers, which the marker of a connection string needs otherwise.
_MARKER_PATTERN = compile_linear(f"<secret:|{MARKER_PATTERN.decode()}")


def check_and_preview_draft(
    snapshot: Snapshot,
    draft: Draft,
    *,
    redact: Callable[[str], str],
    environments: Sequence[str] | None,
    workspaces: Workspaces | None,
    source_files: Sequence[SourceFiles] = (),
    namespace: str = "",
    setup: EvaluationSetup = DEFAULT_SETUP,
) -> ChangePreview:
    """Return the preview with its assessment. `namespace` is that of the entry in `editable`.

    Raises BadInput if the draft does not apply, is refused or breaks something.
    """
    snapshot = _restore_drafted_files(snapshot, draft)
    excluded_paths = {path for path in snapshot.files if _is_excluded(path, source_files)}
    for file in draft.files:
        if file.path in excluded_paths:
            raise BadInput(f"a knowledge source excludes {file.path}", hint="commit it by hand")
    new_files = apply_draft(draft, snapshot.files)
    _require_no_refusal(list_draft_refusals(snapshot.files, new_files, snapshot.links))
    _require_no_refusal(draft.list_mode_refusals())
    old_shared_files = _omit_files(snapshot.files, excluded_paths)
    secrets = collect_tree_secrets(old_shared_files, SensitiveNames())
    _require_visible_text(draft, new_files, lambda text: secrets.hide_copies(redact(text)))
    build_preview = partial(
        _build_assessed_preview,
        draft=draft,
        redact=redact,
        environments=environments,
        workspaces=workspaces,
        namespace=namespace,
        secrets=secrets,
    )
    full_comparison = TreeComparison.from_trees(snapshot.files, new_files, redact, setup=setup)
    comparison = full_comparison
    if excluded_paths:
        comparison = TreeComparison.from_trees(
            old_shared_files, _omit_files(new_files, excluded_paths), redact, setup=setup
        )
    _require_no_refusal(
        [secrets.hide_copies(redact(refusal)) for refusal in list_rendered_refusals(comparison)]
    )
    if excluded_paths and list_rendered_refusals(full_comparison):
        _require_no_refusal([f"{_EXCLUDED_PART}: it gains a hook or a source of code"])
    preview = build_preview(comparison)
    full_preview = build_preview(full_comparison) if excluded_paths else preview
    if not full_preview.is_valid:
        errors = [warning.text for warning in preview.warnings if warning.kind == "invalid"]
        reason = "; ".join(errors[:3]) or f"it breaks {_EXCLUDED_PART}"
        raise BadInput(f"the draft is not valid: {reason}", hint="ask for a correction")
    reader_gaps = list(_iter_reader_gaps(snapshot, preview))
    gaps = [*preview.gaps, *_iter_gaps(preview), *reader_gaps]
    assessment = preview.complete_assessment()
    if reader_gaps and any(map(can_change_objects, comparison.changes)):
        assessment += ChangeAssessment(namespaces=("",))
    if preview != full_preview.model_copy(update={"related": preview.related}):
        gaps.append(f"{_EXCLUDED_PART}; with them, the effect differs")
    if not set(full_preview.complete_assessment().namespaces) <= set(assessment.namespaces):
        # Naming those namespaces would quote the excluded files.
        assessment += ChangeAssessment(namespaces=("",))
    return preview.model_copy(update={"gaps": tuple(gaps), "assessment": assessment})


def _restore_drafted_files(snapshot: Snapshot, draft: Draft) -> Snapshot:
    files = dict(snapshot.files)
    for file in draft.files:
        if content := restore_line_ends(files.get(file.path), file.before_sha256):
            files[file.path] = content
    return replace(snapshot, files=files)


def _require_no_refusal(refusals: Sequence[str]) -> None:
    if refusals:
        raise BadInput(f"no pull request may change {'; '.join(refusals[:5])}", hint="commit it by hand")


def _build_assessed_preview(
    comparison: TreeComparison,
    *,
    draft: Draft,
    redact: Callable[[str], str],
    environments: Sequence[str] | None,
    workspaces: Workspaces | None,
    namespace: str,
    secrets: DeclaredSecrets,
) -> ChangePreview:
    preview = comparison.build_preview(environments, workspaces)
    secret_diffs = {
        file.path: redact(format_secret_diff(file, change.before or b"", secrets))
        for change in comparison.changes
        for file in draft.files
        if file.path == change.path and preview.is_secret_file(file.path)
    }
    files = (
        file.model_copy(update={"diff": secret_diffs.get(file.path, file.diff)}) for file in preview.files
    )
    preview = preview.model_copy(update={"files": tuple(files)})
    assessed_units = assess_units_offline(comparison.units, namespace)
    findings = (
        finding.model_copy(
            update={
                "subject": redact(finding.subject),
                "text": redact(finding.text),
                "key": redact(format_placeholders(finding.key)),
            }
        )
        for finding in (*assessed_units.assessment.findings, *assessed_units.unrated_findings)
    )
    namespaces = {*assessed_units.assessment.namespaces, *collect_unrendered_namespaces(comparison)}
    assessment = ChangeAssessment.from_findings(findings, namespaces)
    gaps = (*preview.gaps, *map(redact, assessed_units.gaps))
    related_lines = tuple(map(redact, list_unit_related_lines(comparison.units)))
    preview = preview.model_copy(update={"assessment": assessment, "gaps": gaps, "related": related_lines})
    return _hide_declared_copies(preview, secrets)


def _hide_declared_copies(preview: ChangePreview, secrets: DeclaredSecrets) -> ChangePreview:
    """This comes last, so that the rules have judged the real values."""
    fields = preview.model_dump(mode="json")
    hidden_fields = map_json_strings(fields, secrets.hide_copies)
    return (
        preview if hidden_fields == fields else ChangePreview.model_validate_json(json.dumps(hidden_fields))
    )


def _is_excluded(path: str, source_files: Sequence[SourceFiles]) -> bool:
    """Return whether a source excludes a file of the repository, and no other source shares it."""
    is_excluded = False
    for files in source_files:
        if not PurePosixPath(path).is_relative_to(files.folder):
            continue
        source_path = str(files.clone / PurePosixPath(path).relative_to(files.folder))
        if build_path_filter(files.include, files.exclude)(source_path):
            return False
        is_excluded |= is_path_excluded(source_path, files.exclude)
    return is_excluded


def _omit_files(files: Mapping[str, bytes], paths: set[str]) -> dict[str, bytes]:
    return {path: content for path, content in files.items() if path not in paths}


def _require_visible_text(draft: Draft, new_files: Mapping[str, bytes], redact: Callable[[str], str]) -> None:
    """Refuse new text that redaction would hide from the approver."""
    for file in draft.files:
        content = new_files.get(file.path, b"")
        visible_text = redact(content.decode(errors="replace"))
        readable_text = ReadableText(content, redact_file(file.path, content, redact))
        if readable_text.has_addresses:
            visible_text = readable_text.text
        new_lines = {line.strip(" \t\r\ufeff") for hunk in file.hunks for line in hunk.text.split("\n")}
        partial_lines = new_lines.difference(map(str.strip, visible_text.split("\n")))
        if not all(line in visible_text for line in partial_lines):
            raise BadInput(
                f"the new text of {file.path} has a secret, personal data or invisible characters",
                hint="approvers must be able to read all of it; refer to a Secret instead",
            )


def _iter_gaps(preview: ChangePreview) -> Iterator[str]:
    for file in preview.files:
        new_lines = (line for line in file.diff.split("\n") if line.startswith("+"))
        if any(map(_MARKER_PATTERN.search, new_lines)):
            yield f"a redacted value in a changed line of {file.path}"
    if omitted_count := sum(effect.omitted_count for effect in preview.effects):
        yield f"{omitted_count} rendered differences that the card has no room for"


def _iter_reader_gaps(snapshot: Snapshot, preview: ChangePreview) -> Iterator[str]:
    """Yield what may read the changed files without being seen."""
    for link, target in sorted(snapshot.links.items()):
        if any(f"{file.path}/".startswith(f"{target}/") for file in preview.files):
            yield f"what reads {target} through the symbolic link {link}"
    if list(iter_folders_with_export_rules(snapshot.files)):
        yield "files that .gitattributes keeps out of the repository's archive"
