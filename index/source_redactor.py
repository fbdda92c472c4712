"""Adds to the redactor what the files of one source declare as secret.

Threat: a value under an ordinary name passes the redactor, because its declaration stands in another file.
Mechanism: every reader of a source passes a `SourceRedactor` to `extract_redacted_lines`. The value becomes a
marker, so searches, evaluations and drafts treat it like any other secret.

A `sensitive` name is hidden in every Terraform file of the source, also in another module. A draft cannot write its value.
"""

from __future__ import annotations

import hashlib
import re
import threading
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import cached_property, lru_cache
from pathlib import Path

from interlock.core.formats.file_tree import Files
from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.core.redaction.guards import is_password_looking
from interlock.index.chunks import RedactText
from interlock.index.declared_secrets import (
    DECLARING_SUFFIXES,
    SENSITIVE_MARKER,
    DeclaredSecrets,
    collect_marked_values,
    read_declared_secrets,
)
from interlock.index.folder import MAX_FILES, SourceFile, read_file_bytes
from interlock.index.formats import MAX_FILE_BYTES, is_converted_format
from interlock.index.sensitive_values import TERRAFORM_SUFFIXES, Marks, SensitiveNames, hide_sensitive_values

_LINE_START_PATTERN = re.compile(r'\s*+(?:[\w-]++ ++= ++|\w++(?: "[\w-]++")*+ \{)?')


class SourceRedactor:
    """Redacts any text as `redact` does, and hides the declared values in it.

    `files` are all files of the source, below the resolved `root`. They are listed and read at the first use.
    """

    def __init__(self, redact: RedactText, root: Path, files: Iterable[SourceFile]) -> None:
        self._redact = redact
        self._root = root
        self._files = files
        self._listing_lock = threading.Lock()
        self.past_values: list[str] = []
        """What the marks of the history cover, the longest first. An older commit can have it under no name."""

    def __call__(self, text: str) -> str:
        return self.redact_text(text)

    def redact_text(self, text: str) -> str:
        """Passed in place of this object, it treats every file as an ordinary one."""
        return self.declared_secrets.hide_copies(self._redact(text))

    @cached_property
    def marks(self) -> SensitiveNames:
        """Today's marks. A reader of the history adds those of earlier commits."""
        marks, _ = _read_terraform_marks(self._root, _select_terraform_files(self._list_files()))
        return SensitiveNames(marks)

    @cached_property
    def declared_secrets(self) -> DeclaredSecrets:
        """Today's secrets. A reader of the history adds those of earlier commits."""
        return _read_source_secrets(self._root, self._list_files())

    def add_past_files(self, files: Files) -> None:
        self.marks.add_files(files)
        values = filter(is_password_looking, self.marks.collect_values())
        self.past_values = sorted(values, key=lambda value: (-len(value), value))
        self.add_past_secrets(collect_marked_values(self.marks))

    def add_past_secrets(self, secrets: DeclaredSecrets) -> None:
        all_secrets = DeclaredSecrets.from_parts([self.declared_secrets, secrets])
        if all_secrets != self.declared_secrets:  # or else keep its compiled patterns
            self.declared_secrets = all_secrets

    def hide_values(self, path: str, text: str) -> str:
        """Of a file that may hold a sensitive value and cannot be parsed, keep only the keys and the blocks."""
        text = self.declared_secrets.hide_file(path, text)
        text = self.declared_secrets.hide_copies(text)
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
        secrets = self.declared_secrets
        facts: list[object] = [path in secrets.file_paths, path in secrets.env_paths]
        if path.endswith(TERRAFORM_SUFFIXES):
            facts.append(self.marks.list_facts())
        if is_converted_format(path) or b"\0" in content:  # the bytes of a PDF or of UTF-16 show no copy
            facts.append(secrets.digest)
        else:
            facts.append(secrets.find_copies(content))
        return hashlib.sha256(repr(facts).encode() + content).hexdigest()

    def iter_stamped_files(self) -> Iterator[SourceFile]:
        """Yield the source's files. Each looks changed when another one may have declared a secret of it."""
        files = self._list_files()
        secrets_stamp = int.from_bytes(self.declared_secrets.digest[:7])
        terraform_digest = hashlib.sha256(repr(_select_terraform_files(files)).encode()).digest()
        for file in files:
            modified_at, changed_at, size = file.change_stamp
            changed_at ^= secrets_stamp
            if file.path.endswith(TERRAFORM_SUFFIXES):
                changed_at ^= int.from_bytes(terraform_digest[:7])
            yield replace(file, change_stamp=(modified_at, changed_at, size))

    def _list_files(self) -> tuple[SourceFile, ...]:
        with self._listing_lock:  # renderers redact in threads, and a walk can be consumed only once
            self._files = tuple(self._files)
            return self._files


def _hide_rest_of_line(line: str) -> str:
    match = _LINE_START_PATTERN.match(line)
    start = match[0] if match else ""
    has_value = line.removeprefix(start).strip("[]{}(), ")
    return start + SENSITIVE_MARKER if has_value else line


def _select_terraform_files(files: Iterable[SourceFile]) -> tuple[SourceFile, ...]:
    return tuple(file for file in files if file.path.endswith(TERRAFORM_SUFFIXES))


@lru_cache(maxsize=32)
def _read_terraform_marks(root: Path, files: tuple[SourceFile, ...]) -> tuple[Marks, DeclaredSecrets]:
    marks = SensitiveNames()
    marks.add_files({file.path: _read_content(root, file) for file in files})
    return Marks(marks.names, marks.declared_names), collect_marked_values(marks)


@lru_cache(maxsize=8)
def _read_source_secrets(root: Path, files: tuple[SourceFile, ...]) -> DeclaredSecrets:
    _, marked_values = _read_terraform_marks(root, _select_terraform_files(files))
    parts = [_read_file_secrets(root, file) for file in files if file.path.endswith(DECLARING_SUFFIXES)]
    secrets = DeclaredSecrets.from_parts([marked_values, *parts])
    secret_files = (file for file in files if secrets.has_file(file.path))
    return secrets.add_file_values({file.path: _read_content(root, file) for file in secret_files})


@lru_cache(maxsize=2 * MAX_FILES)
def _read_file_secrets(root: Path, file: SourceFile) -> DeclaredSecrets:
    return read_declared_secrets(file.path, _read_content(root, file))


def _read_content(root: Path, file: SourceFile) -> bytes:
    """What is refused or unreadable declares nothing. The file's own reader says why."""
    if find_file_refusal_reason(file.path):
        return b""
    content = read_file_bytes(root, file, MAX_FILE_BYTES)
    return content if isinstance(content, bytes) else b""
