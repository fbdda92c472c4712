"""Selects the lines of evidence that the reviewer needs for the statements in doubt, and counts the others."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.checking.key_values import find_setting_indexes
from interlock.agent.citations.file_lines import iter_enclosing_indexes
from interlock.agent.citations.lookup import build_text_index, select_related_lines
from interlock.agent.citations.values import extract_checkable_values
from interlock.core.evidence.model import Evidence

_MAX_SHORT_CHARACTERS = 2_000
_MAX_WHOLE_CHARACTERS = 16_000
_MAX_WHOLE_LOG_CHARACTERS = 6_000
_LINES_PER_STATEMENT = 10
_ROWS_PER_STATEMENT = 30
_LINES_PER_OTHER_STATEMENT = 3
_EDGE_LINES = 4
_COUNT_PATTERN = re.compile(r"\b(\d{1,4}) (?:of|(?:[\w-]++ )?[A-Za-z]+s)\b")
"""Matches `12 clusters`. It also matches `8 days`, but the text of that value includes its unit."""
_TOTALITY_PATTERN = re.compile(
    r"(?i)\b(?:all|every\w*|each|both|only|none|no|nothing|nowhere|never|neither|others?|same|most|least"
    r"|first|last|\w{3,}est|two|three|four|five|six|seven|eight|nine|ten|eleven|twelve)\b"
)


def speaks_of_all_lines(statement: str) -> bool:
    """Return whether an English statement counts, ranks or excludes, so that any line can refute it."""
    plain_numbers = {value.text for value in extract_checkable_values(statement) if value.kind == "number"}
    is_counting = not plain_numbers.isdisjoint(_COUNT_PATTERN.findall(statement))
    return is_counting or bool(_TOTALITY_PATTERN.search(statement))


def select_review_lines(
    evidence: Evidence,
    citing_statements: Sequence[str],
    other_statements: Sequence[str] = (),
    *,
    required_lines: Sequence[str] = (),
    needs_all_lines: bool = False,
) -> list[str]:
    """Return the lines that bear on the statements, or none if no line does.

    `other_statements` do not cite this evidence, but a few of its lines may still support or refute them.
    """
    lines = [line for line in evidence.full_text.split("\n") if line.strip()]
    max_characters = _MAX_SHORT_CHARACTERS
    if needs_all_lines:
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
    for statement in citing_statements:
        indexes.update(find_setting_indexes(statement, evidence))
    if evidence.kind in ("document", "report"):
        indexes = _add_surrounding_indexes(lines, indexes)
    # The first line of a table names its columns, a report begins with its summary, and a log shows its period.
    all_indexes = range(len(lines))
    indexes.update(all_indexes[:1])
    if citing_statements:
        indexes.update(all_indexes[:_EDGE_LINES], all_indexes[-_EDGE_LINES:])
    selected_lines = [lines[index] for index in sorted(indexes)]
    if omitted_count := len(lines) - len(selected_lines):
        selected_lines.append(f"({omitted_count} lines that share less with the statements are not shown)")
    return selected_lines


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
