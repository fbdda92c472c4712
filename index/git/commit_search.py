"""Searches the history of a repository, and returns only redacted text.

Threat: a search of the history confirms a part of a secret, or the content of an excluded file.
Mechanism: Git only proposes commits. A commit counts when the redacted text of a visible file matches too.
Guarantee: hits and counts depend on visible text only, unless a commit moves a line with the text past a secret.
Git and this module can then disagree on which line moved. The duration of a search is not hidden.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import date

from interlock.core.errors import NotServed, Unreachable
from interlock.core.redaction.marker_numbers import PERSONAL_MARKER_PATTERN
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.index.chunks import RedactText
from interlock.index.git import revisions
from interlock.index.git.history import MAX_DIFF_LINES, Line, list_line_commits
from interlock.index.git.redacted_versions import RedactedVersions
from interlock.index.git.repository import Repository
from interlock.index.git.revisions import FileChange, Revision

_MAX_BATCH_COMMITS = 3200
_PERSONAL_VALUE_REGEX = "(.*(@|%40)[A-Za-z0-9-]+[.].*|[A-Za-z][A-Za-z][0-9][0-9].*)"
_VALUE_LINE_REGEX = "^[ \t]*(value|default)[ \t]*[:=]"


@dataclass(frozen=True)
class CommitFilter:
    """Selects commits. `value_files` are the files in which the value of `text` can be on a later line."""

    paths: tuple[str, ...] = ()
    text: str = ""
    value_files: tuple[str, ...] = ()
    message: str = ""
    author: str = ""
    since: date | None = None
    until: date | None = None
    deleted_only: bool = False


@dataclass(frozen=True)
class CommitDiff:
    """A commit with its first changed lines. `unread_paths` could not be compared."""

    revision: Revision
    lines: tuple[Line, ...]
    omitted_line_count: int = 0
    unread_paths: tuple[str, ...] = ()


class CommitSearch:
    """One search in one repository. `notes` and `hidden_count` say what it left out."""

    def __init__(
        self, repository: Repository, redact: RedactText, is_visible: Callable[[str], bool], seconds: float
    ) -> None:
        self._repository = repository
        self._redact = redact
        self._is_visible = is_visible
        self._deadline = time.monotonic() + seconds
        self._versions = RedactedVersions(repository, redact, is_visible)
        self._value_changes: set[FileChange] = set()
        self.notes: list[str] = []
        self.hidden_count = 0

    def iter_commits(self, commit_filter: CommitFilter) -> Iterator[CommitDiff]:
        """Yield the matching commits, newest first."""
        options = [*_build_filter_options(commit_filter), self._repository.commit]
        searched_count = 0
        batch_size = 200 if commit_filter.text else 25
        while True:
            page = [f"--skip={searched_count}", f"--max-count={batch_size}"]
            parent_counts = revisions.list_parent_counts(
                self._repository, [*page, *options], commit_filter.paths
            )
            shas = list(parent_counts)
            # A merge repeats the changes of its commits, but only its message may name the pull request.
            merge_shas = [sha for sha in shas if parent_counts[sha] > 1 and not commit_filter.message]
            for revision in self._iter_own_changes(shas, merge_shas, commit_filter):
                if self._stop_if_late(revision.sha):
                    return
                if commit := self._match_commit(revision, commit_filter):
                    yield commit
            if len(shas) < batch_size or self._stop_if_late(shas[-1]):
                return
            searched_count += batch_size
            batch_size = min(batch_size * 4, _MAX_BATCH_COMMITS)

    def iter_line_commits(
        self, path: str, start_line: int, end_line: int | None, limit: int
    ) -> Iterator[CommitDiff]:
        """Yield the commits that changed a range of lines."""
        try:
            commits = list_line_commits(self._repository, path, start_line, end_line, limit=limit)
        except NotServed:
            self.notes.append("the lines could not be followed, so the commits of the whole file are shown")
            yield from self.iter_commits(CommitFilter(paths=(path,)))
            return
        shas = [commit.sha for commit in commits]
        for commit, revision in zip(
            commits, revisions.read_revisions(self._repository, shas, ()), strict=True
        ):
            lines: list[Line] = []
            for line in commit.lines:
                sha = commit.sha if line.sign == "+" else commit.parent
                self._versions.add_marks(line.path, commit.sha, commit.parent)
                file_lines = self._versions.read_lines(line.path, f"{sha}:{line.path}") or []
                if self._is_visible(line.path) and line.number <= len(file_lines):
                    lines.append(replace(line, text=file_lines[line.number - 1]))
            if lines:
                yield CommitDiff(
                    replace(self._redact_revision(revision), changes=()), tuple(lines), commit.more
                )

    def describe_commit(
        self,
        revision: Revision,
        text: str = "",
        max_lines: int = MAX_DIFF_LINES,
        *,
        is_proposed: bool = False,
    ) -> CommitDiff:
        """Compare the visible files of a commit. With `text`, keep only the lines that concern it.

        `is_proposed` says that Git chose the files by their raw content.
        """
        self._versions.add_declarations(revision.sha, revision.parent)
        revision = self._redact_revision(revision)
        for change in revision.changes:
            self._versions.add_marks(change.path, revision.sha, revision.parent)
        lines: list[Line] = []
        unread_paths: list[str] = []
        matching_changes: list[FileChange] = []
        for change, changed_lines in self._versions.iter_differences(revision.changes):
            if changed_lines is None:
                unread_paths.append(change.path)
            elif selected_lines := self._select_lines(change, changed_lines, text):
                if text and is_proposed and not self._has_visible_cause(change, selected_lines, text):
                    continue
                lines += selected_lines
                matching_changes.append(change)
            if len(lines) >= max_lines and not text:
                break
        if text:  # Git chose the other files by their raw content
            revision = replace(revision, changes=tuple(matching_changes))
            unread_paths = []
        return CommitDiff(revision, tuple(lines[:max_lines]), len(lines[max_lines:]), tuple(unread_paths))

    def _select_lines(self, change: FileChange, lines: list[Line], text: str) -> list[Line]:
        if not text:
            return lines
        versions = {
            "-": self._versions.read_lines(change.old_path, change.old_blob) or [],
            "+": self._versions.read_lines(change.path, change.blob) or [],
        }
        return [
            line
            for line in lines
            if text in _mask_markers(line.text, text)
            or is_value_line_of(text, versions[line.sign], line.number - 1)
        ]

    def _has_visible_cause(self, change: FileChange, lines: list[Line], text: str) -> bool:
        """Return whether the text is in a changed line itself, or Git proposed the file for a changed value."""
        return change in self._value_changes or any(text in _mask_markers(line.text, text) for line in lines)

    def _match_commit(self, revision: Revision, commit_filter: CommitFilter) -> CommitDiff | None:
        if commit_filter.deleted_only:
            revision = replace(
                revision, changes=tuple(change for change in revision.changes if not change.blob)
            )
        if not any(self._is_visible(change.path) for change in revision.changes):
            if revision.changes and not (commit_filter.text or commit_filter.message or commit_filter.author):
                self.hidden_count += 1
            return None
        self._versions.add_declarations(revision.sha, revision.parent)
        for words, field_text in (
            (commit_filter.message, revision.message),
            # Git has matched the author's address, which is never shown.
            ("" if "@" in commit_filter.author else commit_filter.author, revision.author),
        ):
            if words and words.lower() not in _mask_markers(self._redact(field_text), words).lower():
                return None
        if commit_filter.deleted_only and not commit_filter.text:
            return CommitDiff(self._redact_revision(revision), ())
        commit = self.describe_commit(revision, commit_filter.text, is_proposed=True)
        return commit if commit.revision.changes else None

    def _redact_revision(self, revision: Revision) -> Revision:
        changes: list[FileChange] = []
        for change in revision.changes:
            if self._is_visible(change.path) and self._is_visible(change.old_path):
                changes.append(change)
            elif self._is_visible(change.path):
                changes.append(replace(change, old_path=change.path, old_blob=""))
        return replace(revision, message=self._redact(revision.message), changes=tuple(changes))

    def _iter_own_changes(
        self, shas: list[str], merge_shas: list[str], commit_filter: CommitFilter
    ) -> Iterator[Revision]:
        """Yield the candidates. A merge keeps only the files that its author edited, such as conflicts."""
        files_by_merge = revisions.list_merged_files(self._repository, merge_shas, commit_filter.paths)
        plain_merges = set(merge_shas) - files_by_merge.keys()
        candidate_shas = [sha for sha in shas if sha not in plain_merges]
        for revision in self._read_candidates(candidate_shas, commit_filter):
            merged_files = files_by_merge.get(revision.sha)
            if merged_files is None:
                yield revision
                continue
            own_changes = tuple(
                change
                for change in revision.changes
                if change.path in merged_files
                and self._is_visible(change.path)
                and self._versions.has_merge_edits(change, merged_files[change.path])
            )
            yield replace(revision, changes=own_changes)

    def _read_candidates(self, shas: list[str], commit_filter: CommitFilter) -> list[Revision]:
        if not commit_filter.text:
            return revisions.read_revisions(self._repository, shas, commit_filter.paths)
        text_regex = re.sub(r"[.^$*+?()\[{|\\]", r"\\\g<0>", commit_filter.text)
        text_regex = PERSONAL_MARKER_PATTERN.sub(_PERSONAL_VALUE_REGEX, text_regex)
        candidates = self._search_changed_lines(shas, commit_filter.paths, text_regex)
        if commit_filter.value_files:
            value_commits = self._search_changed_lines(shas, commit_filter.value_files, _VALUE_LINE_REGEX)
            self._value_changes.update(change for commit in value_commits for change in commit.changes)
            candidates += value_commits
        merged: dict[str, Revision] = {}
        for revision in candidates:
            changes = {*merged.get(revision.sha, revision).changes, *revision.changes}
            merged[revision.sha] = replace(
                revision, changes=tuple(sorted(changes, key=lambda change: change.path))
            )
        return [merged[sha] for sha in shas if sha in merged]

    def _search_changed_lines(self, shas: list[str], paths: Sequence[str], regex: str) -> list[Revision]:
        try:
            return revisions.read_revisions(self._repository, shas, paths, regex)
        except Unreachable:
            self.notes.append(f"{len(shas)} commits were not searched in time: narrow the path")
            return []
        except NotServed:  # Git stops at the first object that the clone lacks
            commits = revisions.read_revisions(self._repository, shas, paths)
        blobs = [blob for commit in commits for blob in _list_blobs(commit)]
        missing_blobs = set(blobs) - revisions.read_blob_sizes(self._repository, blobs).keys()
        whole_shas = [commit.sha for commit in commits if missing_blobs.isdisjoint(_list_blobs(commit))]
        partial_commits = [commit for commit in commits if not missing_blobs.isdisjoint(_list_blobs(commit))]
        self.notes.append("the clone lacks some earlier versions of files; they were not searched")
        return [*revisions.read_revisions(self._repository, whole_shas, paths, regex), *partial_commits]

    def _stop_if_late(self, sha: str) -> bool:
        if time.monotonic() < self._deadline:
            return False
        day = revisions.read_revisions(self._repository, [sha], ())[0].when.date()
        self.notes.append(f"searched only back to {day}: narrow the path, or go on with until={day}")
        return True


def is_value_line_of(name: str, lines: Sequence[str], index: int) -> bool:
    """Return whether a line is the `value` or `default` in a block whose first line contains the name."""
    if not re.match(_VALUE_LINE_REGEX, lines[index]):
        return False
    indent = len(lines[index]) - len(lines[index].lstrip())
    earlier_lines = reversed(lines[max(0, index - 30) : index])
    return name in _mask_markers(next((line for line in earlier_lines if line[:indent].strip()), ""), name)


def _mask_markers(text: str, search_text: str) -> str:
    """Remove the markers that are not searched for, because a marker's word can be a part of its secret."""
    searched_markers = PERSONAL_MARKER_PATTERN.findall(search_text)
    return MARKER_TEXT_PATTERN.sub(lambda marker: marker[0] if marker[0] in searched_markers else "\n", text)


def _list_blobs(revision: Revision) -> list[str]:
    return [blob for change in revision.changes for blob in (change.old_blob, change.blob) if blob]


def _build_filter_options(commit_filter: CommitFilter) -> list[str]:
    options = ["--fixed-strings", "--regexp-ignore-case"]
    if commit_filter.message:
        message_start = PERSONAL_MARKER_PATTERN.split(commit_filter.message)[0]
        options += [f"--grep={message_start}", "--show-pulls"]
    if commit_filter.author:
        options.append(f"--author={commit_filter.author}")
    if commit_filter.since:
        options.append(f"--since={commit_filter.since}T00:00:00Z")
    if commit_filter.until:
        options.append(f"--until={commit_filter.until}T23:59:59Z")
    return options
