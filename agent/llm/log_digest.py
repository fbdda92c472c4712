"""Shortens a log for a model by its patterns, so that a rare line is shown wherever it stands."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from interlock.core.text.variants import find_changed_words
from interlock.core.text.wording import shorten_with_ellipsis

_VARIABLE_PART_PATTERN = re.compile(r"[0-9a-f-]{8,}|\d+")
_MIN_REPEATS_TO_COLLAPSE = 14
_LEADING_REPEATS = 6
_TRAILING_REPEATS = 4
_MAX_SUMMARY_LINES = 16
_MAX_SUMMARY_LINE_LENGTH = 300


def collapse_repeated_lines(lines: Sequence[str]) -> Iterator[str]:
    """Of many lines that differ only in numbers, yield the first, the last and those with a new state."""
    omitted_indexes: set[int] = set()
    omitted_counts = {}
    for indexes in _group_similar_lines(lines):
        if len(indexes) >= _MIN_REPEATS_TO_COLLAPSE:
            repeats = set(indexes[_LEADING_REPEATS:-_TRAILING_REPEATS]) - _select_variants(lines, indexes)
            omitted_indexes |= repeats
            omitted_counts[indexes[-_TRAILING_REPEATS]] = len(repeats)
    for index, line in enumerate(lines):
        if omitted_counts.get(index):
            yield f"({omitted_counts[index]} more lines like the next one stand between these)"
        if index not in omitted_indexes:
            yield line


def summarize_omitted_lines(full_text: str, shown_text: str) -> list[str]:
    """Return one line for each pattern or state that begins in the part that was cut. Errors and rare ones lead."""
    from interlock.agent.investigation.logs import rate_log_line_severity

    lines = full_text.split("\n")
    shown_lines = set(shown_text.split("\n"))
    examples = sorted(
        (-rate_log_line_severity(lines[index]), len(indexes), index)
        for indexes in _group_similar_lines(lines)
        for index in _select_variants(lines, indexes)
        if lines[index] not in shown_lines
    )
    summary = [
        f"line {index + 1}, one of {count} like it: {shorten_with_ellipsis(lines[index].strip(), _MAX_SUMMARY_LINE_LENGTH)}"
        for _, count, index in examples[:_MAX_SUMMARY_LINES]
    ]
    if not summary:
        return []
    return [
        f"{len(summary)} of {len(examples)} kinds of line that begin in the part left out below:",
        *summary,
        "",
    ]


def _group_similar_lines(lines: Sequence[str]) -> list[list[int]]:
    indexes_by_template: dict[str, list[int]] = {}
    for index, line in enumerate(lines):
        indexes_by_template.setdefault(_VARIABLE_PART_PATTERN.sub("#", line), []).append(index)
    return list(indexes_by_template.values())


def _select_variants(lines: Sequence[str], indexes: Sequence[int]) -> set[int]:
    changed_words = find_changed_words([lines[index] for index in indexes])
    return {indexes[0], *(indexes[position] for words in changed_words for position in words.values())}
