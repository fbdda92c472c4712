"""Adds to the redactor the names that the Terraform code of one source marks as sensitive.

Threat: a value under an ordinary name passes the redactor, because its mark stands in another file.
Mechanism: every reader of a source passes a `SourceRedactor` to `extract_redacted_lines`. The value becomes a
marker, so searches, evaluations and drafts treat it like any other secret.

A `sensitive` name is hidden in every Terraform file of the source, also in another module. A draft cannot write its value.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import cached_property, lru_cache
from pathlib import Path

from interlock.core.formats.file_tree import Files
from interlock.core.redaction.guards import is_password_looking
from interlock.index.chunks import RedactText
from interlock.index.folder import SourceFile, read_file_bytes, walk_source_files
from interlock.index.formats import MAX_FILE_BYTES
from interlock.index.sensitive_values import TERRAFORM_SUFFIXES, Marks, SensitiveNames, hide_sensitive_values

SENSITIVE_MARKER = "<secret:sensitive>"
_LINE_START_PATTERN = re.compile(r'\s*+(?:[\w-]++ ++= ++|\w++(?: "[\w-]++")*+ \{)?')


class SourceRedactor:
    """Redacts any text as `redact` does. It reads the source's marks at the first Terraform file."""

    def __init__(self, redact: RedactText, root: Path, is_included: Callable[[str], bool]) -> None:
        self._redact = redact
        self._root = root
        self._is_included = is_included
        self.past_values: list[str] = []
        """What the marks of the history cover, the longest first. An older commit can have it under no name."""

    def __call__(self, text: str) -> str:
        return self._redact(text)

    @cached_property
    def marks(self) -> SensitiveNames:
        """Today's marks. A reader of the history adds those of earlier commits."""
        root = self._root.resolve()
        files = walk_source_files(root, [], self._is_included)
        terraform_files = tuple(file for file in files if file.path.endswith(TERRAFORM_SUFFIXES))
        return SensitiveNames(_read_sensitive_names(root, terraform_files))

    def add_past_files(self, files: Files) -> None:
        self.marks.add_files(files)
        values = filter(is_password_looking, self.marks.collect_values())
        self.past_values = sorted(values, key=lambda value: (-len(value), value))

    def hide_values(self, path: str, text: str) -> str:
        """Of a file that may hold such a value and cannot be parsed, keep only the keys and the blocks."""
        if not path.endswith(TERRAFORM_SUFFIXES):
            return text
        for value in self.past_values:
            text = text.replace(value, SENSITIVE_MARKER)
        content = hide_sensitive_values(path, text.encode(), self.marks, lambda _: SENSITIVE_MARKER)
        if content is None:
            return "\n".join(map(_hide_rest_of_line, text.split("\n")))
        return content.decode()

    def hash_file(self, path: str, content: bytes) -> str:
        """Return a digest of all that decides the redacted text, except the redactor's rules."""
        facts = self.marks.list_facts() if path.endswith(TERRAFORM_SUFFIXES) else []
        return hashlib.sha256(repr(facts).encode() + content).hexdigest()


def join_terraform_stamps(files: Iterable[SourceFile]) -> list[SourceFile]:
    """Make each Terraform file look changed when any has, because that one may have got a mark."""
    all_files = list(files)
    terraform_files = [file for file in all_files if file.path.endswith(TERRAFORM_SUFFIXES)]
    digest = hashlib.sha256(repr(terraform_files).encode()).digest()
    stamp = (int.from_bytes(digest[:7]), 0, 0)
    return [
        replace(file, change_stamp=stamp) if file.path.endswith(TERRAFORM_SUFFIXES) else file
        for file in all_files
    ]


def _hide_rest_of_line(line: str) -> str:
    match = _LINE_START_PATTERN.match(line)
    start = match[0] if match else ""
    has_value = line.removeprefix(start).strip("[]{}(), ")
    return start + SENSITIVE_MARKER if has_value else line


@lru_cache(maxsize=32)
def _read_sensitive_names(root: Path, files: tuple[SourceFile, ...]) -> Marks:
    contents = {file.path: read_file_bytes(root, file, MAX_FILE_BYTES) for file in files}
    marks = SensitiveNames()
    marks.add_files({path: content for path, content in contents.items() if isinstance(content, bytes)})
    return Marks(marks.names, marks.declared_names)
