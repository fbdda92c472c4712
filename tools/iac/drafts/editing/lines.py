"""Compares texts line by line, and carries a change over to another version of a file."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher
from itertools import accumulate, takewhile
from typing import NamedTuple

from interlock.core.drafts.model import Hunk
from interlock.core.errors import BadInput

_MAX_COMPARED_PAIRS = 400_000_000


class LineChange(NamedTuple):
    """The old lines from `start` up to `end` become the new lines from `new_start` up to `new_end`."""

    start: int
    end: int
    new_start: int
    new_end: int


def split_lines(text: str) -> list[str]:
    """Split at line feeds only, as Git does, and keep them."""
    return re.findall(r"[^\n]*\n|[^\n]+", text)


def count_common_start(first: Sequence[str], second: Sequence[str]) -> int:
    return sum(takewhile(bool, map(str.__eq__, first, second, strict=False)))


def list_line_changes(old_lines: Sequence[str], new_lines: Sequence[str]) -> list[LineChange]:
    head = count_common_start(old_lines, new_lines)
    tail = count_common_start(old_lines[head:][::-1], new_lines[head:][::-1])
    old_middle = old_lines[head : len(old_lines) - tail]
    new_middle = new_lines[head : len(new_lines) - tail]
    if len(old_middle) * len(new_middle) > _MAX_COMPARED_PAIRS:
        return [LineChange(head, head + len(old_middle), head, head + len(new_middle))]
    return [
        LineChange(*(head + index for index in indexes))
        for tag, *indexes in SequenceMatcher(None, old_middle, new_middle).get_opcodes()
        if tag != "equal"
    ]


def format_unified_diff(old_text: str, new_text: str, context: int = 3) -> str:
    """Return a unified diff from its first `@@` line."""
    old_lines = split_lines(old_text)
    new_lines = split_lines(new_text)
    groups: list[list[LineChange]] = []
    for change in list_line_changes(old_lines, new_lines):
        if not groups or change.start - groups[-1][-1].end > 2 * context:
            groups.append([])
        groups[-1].append(change)
    return "".join(_format_hunk(old_lines, new_lines, group, context) for group in groups)


def format_whole_file_hunk(old_text: str, new_text: str) -> str:
    """Return one hunk that Git applies to the old text and to no other, or '' if the texts are equal.

    Git ties a hunk to the start of the file if it starts at line 1, and to the end if no context follows its last
    change (`match_beginning` and `match_end` in its apply.c). So the last line is always removed and added.
    """
    old_lines = split_lines(old_text)
    new_lines = split_lines(new_text)
    changes = list_line_changes(old_lines, new_lines)
    if not changes:
        return ""
    if changes[-1].end < len(old_lines):
        changes.append(LineChange(len(old_lines) - 1, len(old_lines), len(new_lines) - 1, len(new_lines)))
    return _format_hunk(old_lines, new_lines, changes, context=len(old_lines))


def transfer_change(path: str, old_text: str, new_text: str, current_text: str) -> list[Hunk]:
    """Return the hunks that make the change from the old to the new text in the current text.

    Raises BadInput if the same lines differ in the current text.
    """
    old_lines = split_lines(old_text)
    new_lines = split_lines(new_text)
    current_lines = split_lines(current_text)
    offsets = [0, *accumulate(len(line.encode()) for line in current_lines)]
    later_changes = list_line_changes(old_lines, current_lines)
    hunks = []
    for change in list_line_changes(old_lines, new_lines):
        shift = 0
        for later in later_changes:
            if later.start == change.start or (later.start < change.end and change.start < later.end):
                raise BadInput(
                    f"{path}:{later.new_start + 1} was changed again later",
                    hint="read the file and its history, and write the edits instead",
                )
            if later.end <= change.start:
                shift = later.new_end - later.end
        text = "".join(new_lines[change.new_start : change.new_end])
        hunks.append(Hunk(start=offsets[change.start + shift], end=offsets[change.end + shift], text=text))
    return hunks


def _format_hunk(old_lines: list[str], new_lines: list[str], changes: list[LineChange], context: int) -> str:
    return "".join(
        line if line.endswith("\n") else f"{line}\n\\ No newline at end of file\n"
        for line in _iter_hunk_lines(old_lines, new_lines, changes, context)
    )


def _iter_hunk_lines(
    old_lines: list[str], new_lines: list[str], changes: list[LineChange], context: int
) -> Iterator[str]:
    lead = min(context, changes[0].start)
    trail = min(context, len(old_lines) - changes[-1].end)
    position = changes[0].start - lead
    old_range = _format_range(position, changes[-1].end + trail)
    new_range = _format_range(changes[0].new_start - lead, changes[-1].new_end + trail)
    yield f"@@ -{old_range} +{new_range} @@\n"
    for change in changes:
        yield from (f" {line}" for line in old_lines[position : change.start])
        yield from (f"-{line}" for line in old_lines[change.start : change.end])
        yield from (f"+{line}" for line in new_lines[change.new_start : change.new_end])
        position = change.end
    yield from (f" {line}" for line in old_lines[position : position + trail])


def _format_range(start: int, end: int) -> str:
    return f"{start + 1},{end - start}" if end > start else f"{start},0"
