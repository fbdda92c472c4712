"""Lists the commits that changed some lines of a file, with their time, author and diff.

E-mail addresses are not read.
"""

from __future__ import annotations

import re
import secrets
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime

from interlock.index.git.repository import Repository

MAX_DIFF_LINES = 40
"""Maximum number of changed lines returned for one commit. Further lines are only counted."""
_HEADER_FIELD_COUNT = 5
_HUNK_HEADER_PATTERN = re.compile(r"@@ -(\d+)(?:,\d+)? \+(\d+)(?:,\d+)? @@")
_LOG_OUTPUT_OPTIONS = (
    "--no-color",
    "--no-ext-diff",
    "--no-textconv",
    "--no-show-signature",
    "--no-notes",
    "--no-decorate",
    "--encoding=UTF-8",
)


@dataclass(frozen=True)
class Line:
    """A line that a commit added (`+`) or removed (`-`).

    `number` refers to the new file for an added line, and to the file in `Commit.parent` for a removed line.
    """

    sign: str
    path: str
    number: int
    text: str


@dataclass(frozen=True)
class Commit:
    """A commit and its changes to the requested lines.

    `more` is the number of changed lines omitted from `lines`.
    """

    sha: str
    parent: str
    when: datetime
    author: str
    subject: str
    lines: tuple[Line, ...]
    more: int = 0


def list_line_commits(
    repository: Repository, path: str, start: int, end: int | None = None, *, limit: int = 10
) -> list[Commit]:
    """Return at most `limit` commits that changed a range of lines, going back from the repository's commit.

    `path` is relative to the repository, and renames are followed. Without `end` only line `start` counts.

    Raises NotFound or BadInput if the file or the lines do not exist. Raises NotServed, PolicyDenied or
    Unreachable if the repository cannot be read, or not in time, or if the history is too long to read.
    """
    commit_separator = secrets.token_hex(8)
    output = repository.read(
        "log",
        *_LOG_OUTPUT_OPTIONS,
        f"--max-count={limit + 1}",
        f"--format={commit_separator}%x00%H%x00%P%x00%cI%x00%an%x00%s",
        f"-L{start},{end or start}:{path}",
        repository.commit,
        "--",
    )
    commit_texts = output.decode("utf-8", "replace").split(commit_separator)[1:]
    commits = [
        _parse_log_commit(commit_text)
        for commit_text in commit_texts
        if commit_text.count("\0") >= _HEADER_FIELD_COUNT
    ]
    return commits[:limit]


def _parse_log_commit(commit_text: str) -> Commit:
    header, _, patch = commit_text.partition("\n")
    _, sha, parents, timestamp, author, subject = header.split("\0", 5)
    lines = list(_parse_changed_lines(patch))
    return Commit(
        sha,
        parents.partition(" ")[0],
        datetime.fromisoformat(timestamp).astimezone(UTC),
        author,
        subject,
        tuple(lines[:MAX_DIFF_LINES]),
        max(0, len(lines) - MAX_DIFF_LINES),
    )


def _parse_changed_lines(patch: str) -> Iterator[Line]:
    old_line_number = new_line_number = 0
    old_path = path = ""
    for line in patch.split("\n"):
        if line.startswith("diff --git ") or (
            not old_line_number and not new_line_number and line.startswith(("---", "+++"))
        ):
            old_line_number = new_line_number = 0
            old_path, path = (
                _parse_diff_header_path(line, "--- a/", old_path),
                _parse_diff_header_path(line, "+++ b/", path),
            )
        elif hunk := _HUNK_HEADER_PATTERN.match(line):
            old_line_number, new_line_number = int(hunk[1]), int(hunk[2])
        elif line.startswith("+") and new_line_number:
            yield Line("+", path, new_line_number, line[1:])
            new_line_number += 1
        elif line.startswith("-") and old_line_number:
            yield Line("-", old_path or path, old_line_number, line[1:])
            old_line_number += 1
        elif line.startswith(" "):
            old_line_number, new_line_number = old_line_number + 1, new_line_number + 1


def _parse_diff_header_path(line: str, prefix: str, default_path: str) -> str:
    return line.removeprefix(prefix).rstrip("\t") if line.startswith(prefix) else default_path
