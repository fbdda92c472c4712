"""Reads earlier versions of files, and compares them after redaction.

Threat: a changed line of a Secret or a key does not look like a secret without the lines around it.
Mechanism: both versions are redacted whole, and the difference is taken between the redacted texts.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from difflib import SequenceMatcher
from posixpath import basename, dirname, join

from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.index.chunks import FileWarning, RedactText
from interlock.index.declared_secrets import DeclaredSecrets
from interlock.index.formats import MAX_FILE_BYTES
from interlock.index.git.history import Line
from interlock.index.git.past_secrets import (
    Version,
    add_earlier_values,
    add_file_values,
    read_declarations,
    read_versions,
)
from interlock.index.git.repository import Repository
from interlock.index.git.revisions import FileChange, list_later_changes, read_blobs
from interlock.index.git.tree_entries import list_tree_entries
from interlock.index.sensitive_values import TERRAFORM_SUFFIXES
from interlock.index.source_redactor import SourceRedactor
from interlock.index.sources import extract_redacted_lines

_MAX_COMPARED_LINE_PAIRS = 50_000_000
_PREFETCHED_FILES = 16
_MAX_KEPT_LISTINGS = 16


class RedactedVersions:
    """The file versions that one call reads from a repository."""

    def __init__(self, repository: Repository, redact: RedactText, is_visible: Callable[[str], bool]) -> None:
        self._repository = repository
        self._redact = redact
        self._is_visible = is_visible
        self._scanned_commits = {""}
        self._scanned_versions: set[Version] = set()
        self._versions_by_commit: dict[str, set[Version]] = {}
        self._declaring_commits = {""}
        self._covered_commits = {""}
        self._declaring_versions: set[Version] = set()
        self._secret_versions: set[Version] = set()
        self._contents: dict[str, bytes | None] = {}
        self._lines: dict[tuple[str, str], list[str] | None] = {}

    def add_marks(self, path: str, *commits: str) -> None:
        """Before a file is read at these commits, learn which values were sensitive there or at any time since."""
        self.add_declarations(*commits)
        if not path.endswith(TERRAFORM_SUFFIXES):
            return
        for commit in set(commits) - self._scanned_commits:
            self._scan_versions(self._list_versions(commit))
            self.add_later_marks(commit)
            self._scanned_commits.add(commit)

    def add_later_marks(self, commit: str, *other_tips: str) -> None:
        changes = list_later_changes(self._repository, commit, [self._repository.commit, *other_tips])
        self._scan_versions((change.path, change.blob) for change in changes if change.blob)

    def add_declarations(self, *commits: str) -> None:
        """Learn what these commits and the newest one declare as secret. It may be in any file or message."""
        new_commits = {self._repository.commit, *commits} - self._declaring_commits
        if not (new_commits and isinstance(self._redact, SourceRedactor)):
            return
        versions = {version for commit in new_commits for version in self._list_versions(commit)}
        new_versions = {
            version for version in versions - self._declaring_versions if self._is_visible(version[0])
        }
        declarations = read_declarations(self._repository, new_versions, MAX_FILE_BYTES)
        secrets = DeclaredSecrets.from_parts([self._redact.declared_secrets, declarations])
        secret_versions = {
            (path, blob) for path, blob in versions if secrets.has_file(path) and self._is_visible(path)
        }
        unread_versions = secret_versions - self._secret_versions
        self._redact.add_past_secrets(
            add_file_values(secrets, self._repository, unread_versions, MAX_FILE_BYTES)
        )
        # Terraform's marks cost the most to follow, and the redactor has those of today's files.
        self._scan_versions(new_versions - self._list_versions(self._repository.commit))
        if uncovered_commits := set(commits) - self._covered_commits:
            self._covered_commits.update(
                add_earlier_values(self._redact, self._repository, uncovered_commits, self._is_visible)
            )
        self._declaring_commits |= new_commits
        self._declaring_versions |= versions
        self._secret_versions |= secret_versions
        self._lines.clear()

    def _list_versions(self, commit: str) -> set[Version]:
        if commit not in self._versions_by_commit:
            entries = list_tree_entries(self._repository, commit)
            if len(self._versions_by_commit) == _MAX_KEPT_LISTINGS:
                self._versions_by_commit.clear()
            self._versions_by_commit[commit] = {(path, entry.blob) for path, entry in entries.items()}
        return self._versions_by_commit[commit]

    def _scan_versions(self, versions: Iterable[Version]) -> None:
        new_versions = set(versions) - self._scanned_versions
        terraform_versions = {
            (path, blob)
            for path, blob in new_versions
            if path.endswith(TERRAFORM_SUFFIXES) and self._is_visible(path)
        }
        if not (terraform_versions and isinstance(self._redact, SourceRedactor)):
            return
        contents = read_versions(self._repository, terraform_versions, MAX_FILE_BYTES)
        # A name with the blob in it keeps the versions of one file apart.
        self._redact.add_past_files(
            {join(dirname(path), blob + basename(path)): contents[path, blob] for path, blob in contents}
        )
        self._scanned_versions |= terraform_versions
        self._lines.clear()

    def read_lines(self, path: str, blob: str) -> list[str] | None:
        """Return the redacted lines of a blob, or None if it is missing, refused, binary or too large."""
        if not blob:
            return []
        if blob not in self._contents:
            self._fetch_blobs([blob])
        if (path, blob) not in self._lines:
            self._lines[path, blob] = self._redact_content(path, self._contents[blob])
        return self._lines[path, blob]

    def iter_differences(
        self, changes: Sequence[FileChange]
    ) -> Iterator[tuple[FileChange, list[Line] | None]]:
        """Yield each file with its changed lines, or with None if a version cannot be read."""
        for index, change in enumerate(changes):
            if index % _PREFETCHED_FILES == 0:
                batch = changes[index : index + _PREFETCHED_FILES]
                self._fetch_blobs(blob for file in batch for blob in (file.old_blob, file.blob))
            old_lines = self.read_lines(change.old_path, change.old_blob)
            new_lines = self.read_lines(change.path, change.blob)
            if old_lines is None or new_lines is None:
                yield change, None
            else:
                yield change, _compare_lines(change, old_lines, new_lines)

    def has_merge_edits(self, change: FileChange, parent_blobs: Sequence[str]) -> bool:
        """Return whether a merged file has a line that no parent has, or lacks one that all have."""
        blobs = (change.blob, *parent_blobs)
        self._fetch_blobs(blobs)
        merged_counts, *parent_counts = (Counter(self.read_lines(change.path, blob)) for blob in blobs)
        if set(merged_counts).difference(*parent_counts):
            return True
        return any(
            all(counts[line] > merged_counts[line] for counts in parent_counts) for line in parent_counts[0]
        )

    def _fetch_blobs(self, blobs: Iterable[str]) -> None:
        names = list(blobs)
        contents = read_blobs(self._repository, names, MAX_FILE_BYTES)
        self._contents = {name: contents.get(name) for name in names}
        self._lines = {key: lines for key, lines in self._lines.items() if key[1] in self._contents}

    def _redact_content(self, path: str, content: bytes | None) -> list[str] | None:
        if content is None or find_file_refusal_reason(path):
            return None
        redacted = extract_redacted_lines(path, content, self._redact)
        if isinstance(redacted, FileWarning):
            return None
        return redacted.lines if redacted.lines[-1] else redacted.lines[:-1]


def _compare_lines(change: FileChange, old_lines: list[str], new_lines: list[str]) -> list[Line] | None:
    head = _count_common_lines(old_lines, new_lines)
    tail = _count_common_lines(old_lines[head:][::-1], new_lines[head:][::-1])
    old_middle = old_lines[head : len(old_lines) - tail]
    new_middle = new_lines[head : len(new_lines) - tail]
    if len(old_middle) * len(new_middle) > _MAX_COMPARED_LINE_PAIRS:
        return None
    lines: list[Line] = []
    for tag, old_start, old_end, start, end in SequenceMatcher(None, old_middle, new_middle).get_opcodes():
        if tag != "equal":
            lines += (
                Line("-", change.old_path, head + index + 1, old_middle[index])
                for index in range(old_start, old_end)
            )
            lines += (
                Line("+", change.path, head + index + 1, new_middle[index]) for index in range(start, end)
            )
    return lines


def _count_common_lines(old_lines: list[str], new_lines: list[str]) -> int:
    pairs = enumerate(zip(old_lines, new_lines, strict=False))
    return next((index for index, (old, new) in pairs if old != new), min(len(old_lines), len(new_lines)))
