"""Selects the evidence that the reviewer gets: all of it if it fits, or else some lines and a count of the rest."""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.citations.file_lines import find_block_indexes, iter_enclosing_indexes
from interlock.agent.citations.lookup import IndexedText, build_text_index, select_related_lines
from interlock.agent.citations.values import extract_checkable_values
from interlock.core.evidence.model import Evidence

_MAX_WHOLE_CHARACTERS = 16_000
_MAX_WHOLE_LOG_CHARACTERS = 6_000
_LINES_PER_STATEMENT = 10
_ROWS_PER_STATEMENT = 30
_LINES_PER_OTHER_STATEMENT = 3
_EDGE_LINES = 4
_MAX_LINES_PER_NAME = 3
"""A name that more lines contain does not point to one block."""
_OMISSION_NOTE = (
    "({} lines are not shown. Any of them may be an exception, so the lines above cannot confirm "
    "a statement about all things or about an absence, unless one of them says so itself.)"
)


def select_review_lines(
    evidence: Evidence,
    citing_statements: Sequence[str],
    other_statements: Sequence[str] = (),
    *,
    required_lines: Sequence[str] = (),
) -> list[str]:
    """Return cited evidence whole if it fits, because a line can refute a statement in other words.

    `other_statements` do not cite this evidence, but a few of its lines may still support or refute them.
    """
    lines = [line for line in evidence.full_text.split("\n") if line.strip()]
    max_characters = _MAX_WHOLE_LOG_CHARACTERS if evidence.kind == "log" else _MAX_WHOLE_CHARACTERS
    if citing_statements and len(evidence.full_text) <= max_characters:
        return lines
    indexed_text = build_text_index(evidence.full_text)
    line_limit = _ROWS_PER_STATEMENT if evidence.kind in ("object", "table") else _LINES_PER_STATEMENT
    related_lines = set(required_lines)
    for statement in citing_statements:
        related_lines.update(select_related_lines(statement, indexed_text, line_limit))
    for statement in other_statements:
        related_lines.update(select_related_lines(statement, indexed_text, _LINES_PER_OTHER_STATEMENT))
    if not related_lines and not citing_statements:
        return []
    indexes = _find_line_indexes(lines, related_lines, keeps_repeats=evidence.kind == "log")
    if evidence.kind in ("document", "report", "object"):
        indexes.update(_find_named_block_indexes(lines, indexed_text, citing_statements, max_characters))
        indexes = _add_surrounding_indexes(lines, indexes)
    # The first line of a table names its columns, a report begins with its summary, and a log shows its period.
    all_indexes = range(len(lines))
    indexes.update(all_indexes[:1])
    if citing_statements:
        indexes.update(all_indexes[:_EDGE_LINES], all_indexes[-_EDGE_LINES:])
    selected_lines = [lines[index] for index in sorted(indexes)]
    if omitted_count := len(lines) - len(selected_lines):
        selected_lines.append(_OMISSION_NOTE.format(omitted_count))
    return selected_lines


def _find_named_block_indexes(
    lines: Sequence[str], indexed_text: IndexedText, statements: Sequence[str], max_characters: int
) -> set[int]:
    """Return the whole block of each thing that the statements name, the smallest first, while they fit."""
    values = {value for statement in statements for value in extract_checkable_values(statement)}
    blocks: list[range] = []
    for name in (value for value in values if value.kind in ("code", "name")):
        name_lines = {line.text for line in indexed_text.lines if line.has_value(name)}
        name_indexes = _find_line_indexes(lines, name_lines, keeps_repeats=True)
        if len(name_indexes) <= _MAX_LINES_PER_NAME:
            blocks += (find_block_indexes(lines, index) for index in name_indexes)
    indexes: set[int] = set()
    for block in sorted(blocks, key=lambda block: (len(block), block.start)):
        if sum(len(lines[index]) for index in indexes.union(block)) <= max_characters:
            indexes.update(block)
    return indexes


def _find_line_indexes(lines: Sequence[str], wanted_lines: set[str], *, keeps_repeats: bool) -> set[int]:
    indexes = [index for index, line in enumerate(lines) if line in wanted_lines]
    if keeps_repeats:
        return set(indexes)
    return set({lines[index]: index for index in reversed(indexes)}.values())


def _add_surrounding_indexes(lines: Sequence[str], indexes: set[int]) -> set[int]:
    """A value in a file means little without its neighbours and the blocks around it."""
    surrounding_indexes: set[int] = set()
    for index in indexes:
        surrounding_indexes.update(range(max(index - 1, 0), min(index + 2, len(lines))))
        surrounding_indexes.update(iter_enclosing_indexes(lines, index))
    return surrounding_indexes
