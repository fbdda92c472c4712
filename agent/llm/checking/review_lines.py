"""Selects the evidence that the reviewer gets: all of it if it fits, or else some lines and a count of the rest.

Each value's best line comes first, then whole results, or else related lines. Those cannot confirm "all" or
"none".
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from interlock.agent.answers.citations.file_lines import find_block_indexes, iter_enclosing_indexes
from interlock.agent.answers.citations.lookup import IndexedText, build_text_index, select_related_lines
from interlock.agent.answers.citations.values import extract_checkable_values
from interlock.agent.intake.quotes import CHAT_TOOL
from interlock.agent.investigation.logs import rate_log_line_severity
from interlock.core.evidence.model import Evidence
from interlock.core.text.wording import shorten_with_ellipsis

_MAX_REVIEW_CHARACTERS = 48_000
_RESERVED_CHARACTERS_PER_RESULT = 2_000
_LINE_PREFIX_LENGTH = 3
_ERROR_SEVERITY = 2
_VARIABLE_PART_PATTERN = re.compile(r"[0-9a-f-]{8,}|\d+")
_MAX_ERROR_LINES = 20
_MAX_ERROR_LINE_LENGTH = 300
_FATAL_PATTERN = re.compile(r"\b(?:fatal|panic|critical)\b", re.IGNORECASE)
_MAX_WHOLE_CHARACTERS = 16_000
_MAX_WHOLE_LOG_CHARACTERS = 6_000
_LINES_PER_STATEMENT = 10
_ROWS_PER_STATEMENT = 30
_LINES_PER_OTHER_STATEMENT = 3
_EDGE_LINES = 4
_MAX_LINES_PER_NAME = 3
"""A name that more lines contain does not point to one block."""
MAX_SHOWN_LIMITS = 4
_LIMITS_NOTE = (
    "(That is the whole result. It cannot confirm a statement about all things or about an absence "
    "where the next lines say that something was not read.)"
)
_OMISSION_NOTE = (
    "({} lines are not shown. Any of them may be an exception, so the lines above cannot confirm "
    "a statement about all things or about an absence, unless one of them says so itself.)"
)


@dataclass
class ReviewBudget:
    """Shares the characters of one review among its results. The supporting lines of all come first."""

    waiting_results: int
    remaining_characters: int = _MAX_REVIEW_CHARACTERS

    @property
    def next_share(self) -> int:
        """The most characters that the next result may add. It leaves a reserve for those after it."""
        equal_share = self.remaining_characters // self.waiting_results
        reserve = _RESERVED_CHARACTERS_PER_RESULT * (self.waiting_results - 1)
        return max(equal_share, self.remaining_characters - reserve)

    def reserve_lines(self, lines: Sequence[str]) -> list[str]:
        """Return the distinct lines that fit, and count them."""
        reserved_lines = _select_fitting_lines(lines, map(lines.index, lines), self.remaining_characters)
        self.remaining_characters -= _count_characters(reserved_lines)
        return reserved_lines

    def spend_share(self, lines: Sequence[str], reserved_lines: Sequence[str]) -> None:
        """Count the lines that one result took beyond its reserved ones."""
        self.remaining_characters -= _count_characters(lines) - _count_characters(reserved_lines)
        self.waiting_results -= 1


def list_supporting_lines(evidence: Evidence, statements: Iterable[str]) -> list[str]:
    """Return the line that best supports each statement, and each of its values."""
    indexed_text = build_text_index(evidence.full_text)
    return [line for statement in statements for line in select_related_lines(statement, indexed_text, 1)]


def select_review_lines(
    evidence: Evidence,
    citing_statements: Sequence[str],
    other_statements: Sequence[str] = (),
    *,
    required_lines: Sequence[str] = (),
    max_characters: int = _MAX_REVIEW_CHARACTERS,
) -> list[str]:
    """Return cited evidence whole if it fits, because a line can refute a statement in other words.

    `other_statements` do not cite this evidence, but a few of its lines may still support or refute them.
    `required_lines` are always returned, and `max_characters` limits the others.
    """
    max_characters = max(max_characters - len(_OMISSION_NOTE), 0) + _count_characters(required_lines)
    lines = [line for line in evidence.full_text.split("\n") if line.strip()]
    whole_limit = _MAX_WHOLE_LOG_CHARACTERS if evidence.kind == "log" else _MAX_WHOLE_CHARACTERS
    is_small = len(evidence.full_text) <= whole_limit and _count_characters(lines) <= max_characters
    if citing_statements and is_small:
        return [*lines, *_list_completeness_notes(evidence)]
    indexed_text = build_text_index(evidence.full_text)
    line_limit = _ROWS_PER_STATEMENT if evidence.kind in ("object", "table") else _LINES_PER_STATEMENT
    related_lines = set(required_lines)
    for statement in citing_statements:
        related_lines.update(select_related_lines(statement, indexed_text, line_limit))
    for statement in other_statements:
        related_lines.update(select_related_lines(statement, indexed_text, _LINES_PER_OTHER_STATEMENT))
    if not related_lines and not citing_statements:
        return []
    related_indexes = _find_line_indexes(lines, related_lines, keeps_repeats=evidence.kind == "log")
    block_indexes: set[int] = set()
    surrounding_indexes: set[int] = set()
    if evidence.kind in ("document", "report", "object"):
        block_limit = min(whole_limit, max_characters)
        block_indexes = _find_named_block_indexes(lines, indexed_text, citing_statements, block_limit)
        surrounding_indexes = _add_surrounding_indexes(lines, related_indexes | block_indexes)
    error_indexes = _find_error_indexes(lines) if _may_hold_log(evidence) else []
    required_indexes = _find_line_indexes(lines, set(required_lines), keeps_repeats=False)
    for index in set(error_indexes) - related_indexes:
        lines[index] = shorten_with_ellipsis(lines[index], _MAX_ERROR_LINE_LENGTH)
    # The first line of a table names its columns, a report begins with its summary, and a log shows its period.
    all_indexes = range(len(lines))
    edge_indexes = [*all_indexes[:_EDGE_LINES], *all_indexes[-_EDGE_LINES:]] if citing_statements else []
    ranked_indexes = [
        *sorted(required_indexes),
        *error_indexes,
        *all_indexes[:1],
        *sorted(block_indexes),
        *sorted(related_indexes),
        *sorted(surrounding_indexes),
        *edge_indexes,
    ]
    selected_lines = _select_fitting_lines(lines, ranked_indexes, max_characters)
    if omitted_count := len(lines) - len(selected_lines):
        selected_lines.append(_OMISSION_NOTE.format(omitted_count))
    else:
        selected_lines += _list_completeness_notes(evidence)
    return selected_lines


def _count_characters(lines: Iterable[str]) -> int:
    return sum(len(line) + _LINE_PREFIX_LENGTH for line in lines)


def _select_fitting_lines(
    lines: Sequence[str], ranked_indexes: Iterable[int], max_characters: int
) -> list[str]:
    """Return the lines of the highest rank that fit, in the order of the evidence."""
    indexes = []
    remaining_characters = max_characters
    for index in dict.fromkeys(ranked_indexes):
        size = _count_characters([lines[index]])
        if size <= remaining_characters:
            indexes.append(index)
            remaining_characters -= size
    return [lines[index] for index in sorted(indexes)]


def _list_completeness_notes(evidence: Evidence) -> list[str]:
    """A limit may be a mere remark, so the reviewer judges the limits that it is shown."""
    limits = evidence.limits if evidence.kind != "report" else ()
    lacks_middle = bool(evidence.omitted_lines) and not evidence.uncut
    is_cut = any(gap.reason in ("cut", "budget") for gap in evidence.gaps)
    if lacks_middle or is_cut or len(limits) > MAX_SHOWN_LIMITS:
        return [_OMISSION_NOTE.format("Further")]
    return [_LIMITS_NOTE] if limits else []


def _may_hold_log(evidence: Evidence) -> bool:
    return evidence.kind == "log" or evidence.tool == CHAT_TOOL


def _find_error_indexes(lines: Sequence[str]) -> list[int]:
    """Return the last line of each kind of error: the fatal ones first, then the rarest."""
    indexes_by_template: dict[str, list[int]] = {}
    for index, line in enumerate(lines):
        if rate_log_line_severity(line) == _ERROR_SEVERITY:
            indexes_by_template.setdefault(_VARIABLE_PART_PATTERN.sub("#", line), []).append(index)
    groups = list(indexes_by_template.values())
    groups.sort(key=lambda indexes: (not _FATAL_PATTERN.search(lines[indexes[-1]]), len(indexes)))
    return [indexes[-1] for indexes in groups[:_MAX_ERROR_LINES]]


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
