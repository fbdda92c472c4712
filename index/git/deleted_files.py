"""Finds deleted files that had a text, and shows only what their redacted last version shows.

Threat: a hit confirms a part of a secret, or the content of an excluded file.
Mechanism: only visible files are read, and a hit needs a match in the redacted text outside its markers.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import date

from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.index.chunks import RedactText
from interlock.index.code.line_search import LinePattern
from interlock.index.git import revisions
from interlock.index.git.redacted_versions import RedactedVersions
from interlock.index.git.repository import Repository

_MAX_COMMITS = 5_000
_MAX_FILES = 1_000
_MAX_FILE_BYTES = 100_000
_LISTING_SECONDS = 3.0


@dataclass(frozen=True)
class DeletedMatch:
    """The first matching line of a file, as it was in `parent` before the commit `sha` deleted the file."""

    path: str
    line_number: int
    sha: str
    parent: str
    day: date


def iter_deleted_matches(
    repository: Repository, pattern: LinePattern, redact: RedactText, is_wanted: Callable[[str], bool]
) -> Iterator[DeletedMatch]:
    """Yield the matches among the most recently deleted files, newest first. Finding none proves nothing."""
    deletions: dict[str, tuple[revisions.Revision, str]] = {}
    for revision in revisions.list_deletions(repository, _MAX_COMMITS, _LISTING_SECONDS):
        for change in revision.changes:
            if len(deletions) < _MAX_FILES and is_wanted(change.path):
                deletions.setdefault(change.path, (revision, change.old_blob))
    contents = revisions.read_blobs(repository, [blob for _, blob in deletions.values()], _MAX_FILE_BYTES)
    versions = RedactedVersions(repository, redact)
    for path, (revision, blob) in deletions.items():
        # Redaction is slow, so the raw content proposes the files.
        if pattern.find_offset(contents.get(blob, b"")) < 0:
            continue
        text = "\n".join(versions.read_lines(path, blob) or [])
        if numbers := pattern.find_line_numbers(MARKER_TEXT_PATTERN.sub("\0", text).encode()):
            yield DeletedMatch(path, numbers[0], revision.sha, revision.parent, revision.when.date())
