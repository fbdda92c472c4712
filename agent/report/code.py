"""Quotes the block of infrastructure code that belongs to a problem."""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.investigation.reader import Reader
from interlock.agent.investigation.search import FileLine, parse_file_excerpts
from interlock.agent.report.reply import Section
from interlock.agent.report.runbook_steps import drop_blank_and_fence_lines
from interlock.core.text.linear_regex import contains_whole_name
from interlock.tools.sources.kubernetes.relevance import extract_word_stems

_MAX_LINES = 8


def fetch_matching_code_section(
    reader: Reader, query: str, changed_values: Sequence[str] = (), *, needs_value: bool = False
) -> Section:
    """Build a reply section from the block of code that best matches a query.

    The section has the block's first line, and the lines at and around one of `changed_values` or else those that
    share the most words with the query. It is empty if no code matches or, with `needs_value`, has such a value.
    """
    pieces = parse_file_excerpts(reader.calls.call_tool("iac_search", query=query, limit=3)) if query else []

    def has_changed_value(line: FileLine) -> bool:
        return any(contains_whole_name(line.text, value) for value in changed_values)

    if needs_value:
        pieces = [piece for piece in pieces if any(map(has_changed_value, piece.lines))]
    lines = drop_blank_and_fence_lines(pieces[0].lines) if pieces else []
    query_stems = set(extract_word_stems(query))
    changed_numbers = [line.number for line in lines if has_changed_value(line)]

    def rank_line(line: FileLine) -> int:
        if changed_numbers:
            # The lines above a value say what it sets.
            return min(max(number - line.number, 3 * (line.number - number)) for number in changed_numbers)
        return -len(query_stems & set(extract_word_stems(line.text)))

    best_lines = sorted(lines[1:], key=rank_line)[: _MAX_LINES - 1]
    return Section(
        "Code", tuple(line.fact for line in sorted([*lines[:1], *best_lines], key=lambda line: line.number))
    )
