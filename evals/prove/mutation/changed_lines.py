"""Finds the lines of a file that are new or changed since a commit, whether or not they are committed."""

from __future__ import annotations

import re
from pathlib import Path

from interlock.core.process import run

_HUNK_HEADER = re.compile(r"^@@ \S+ \+(?P<start>\d+)(?:,(?P<count>\d+))? @@", re.MULTILINE)


def find_changed_lines(file: Path, commit: str) -> frozenset[int]:
    """Return their numbers in today's file. A file that the commit lacks is changed in every line."""
    if not _run_git(file.parent, "ls-tree", "--end-of-options", commit, "--", file.name):
        return frozenset(range(1, len(file.read_bytes().splitlines()) + 1))
    options = ("--unified=0", "--no-color", "--no-ext-diff", "--end-of-options")
    diff = _run_git(file.parent, "diff", *options, commit, "--", file.name)
    line_numbers: set[int] = set()
    for hunk in _HUNK_HEADER.finditer(diff):
        start = int(hunk["start"])
        line_numbers.update(range(start, start + int(hunk["count"] or 1)))
    return frozenset(line_numbers)


def _run_git(folder: Path, *arguments: str) -> str:
    process = run(["git", "-C", str(folder), *arguments])
    if process.code != 0:
        raise SystemExit(f"--since needs a commit of the checkout that holds {folder}: see `git log`")
    return process.out.decode()
