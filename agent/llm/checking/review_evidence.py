"""Formats the evidence for the second reading.

A result is sent whole if it fits. Of a longer one, the reviewer gets the lines that share most with the statements,
then those that the answer's author was shown, and a note that others are missing.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from interlock.agent.answers.citations.lookup import build_text_index, select_related_lines
from interlock.agent.llm.evidence_text import format_tool_call
from interlock.agent.llm.log_digest import summarize_omitted_lines
from interlock.core.clock import format_time
from interlock.core.evidence.gaps import format_unread
from interlock.core.evidence.model import Evidence
from interlock.core.text.repeated_paths import drop_repeated_paths

MAX_REVIEW_CHARACTERS = 100_000
_MAX_RESULT_CHARACTERS = 48_000
_LINES_PER_STATEMENT = 10
_MAX_LIMITS = 8
_LINE_PREFIX = "\n| "
_OMISSION_NOTE = (
    "(Further lines are not shown. Any of them may be an exception, so the lines above cannot confirm "
    "a statement about all things or about an absence, unless one of them says so itself.)"
)


def format_review_evidence(
    evidence_by_id: Mapping[str, Evidence], ids_by_statement: Mapping[str, Sequence[str]]
) -> list[str]:
    """Return a block for each result. The short ones go first, and leave their share to the longer ones."""
    blocks_by_id: dict[str, str] = {}
    remaining_characters = MAX_REVIEW_CHARACTERS
    for display_id, evidence in sorted(evidence_by_id.items(), key=lambda pair: len(pair[1].full_text)):
        share = remaining_characters // (len(evidence_by_id) - len(blocks_by_id))
        statements = [text for text, ids in ids_by_statement.items() if display_id in ids or not ids]
        lines = select_review_lines(evidence, statements, min(share, _MAX_RESULT_CHARACTERS))
        subject = f", about {evidence.subject}" if evidence.subject else ""
        title = f"{display_id} is {format_tool_call(evidence)}{subject}, read at {format_time(evidence.taken_at)}:"
        limits = [f"({format_unread(limit)})" for limit in evidence.limits[:_MAX_LIMITS]]
        blocks_by_id[display_id] = quote_lines(title, [*lines, *limits])
        remaining_characters -= len(blocks_by_id[display_id])
    return [blocks_by_id[display_id] for display_id in evidence_by_id]


def quote_lines(title: str, lines: Sequence[str]) -> str:
    return _LINE_PREFIX.join([title, *lines])


def select_review_lines(
    evidence: Evidence, statements: Sequence[str], max_characters: int = _MAX_RESULT_CHARACTERS
) -> list[str]:
    """Return the lines of a result. The last one says if others are missing."""
    all_lines = [line for line in evidence.full_text.split("\n") if line.strip()]
    lines = _shorten_paths(evidence, all_lines)
    if len(quote_lines("", lines)) > max_characters:
        lines = _select_fitting_lines(evidence, statements, max_characters)
        return [*_shorten_paths(evidence, lines), _OMISSION_NOTE]
    lacks_middle = bool(evidence.omitted_lines) and not evidence.uncut
    is_cut = any(gap.reason in ("cut", "budget") for gap in evidence.gaps)
    if lacks_middle or is_cut or len(evidence.limits) > _MAX_LIMITS:
        lines.append(_OMISSION_NOTE)
    return lines


def _shorten_paths(evidence: Evidence, lines: list[str]) -> list[str]:
    return list(drop_repeated_paths(lines)) if evidence.kind == "document" else lines


def _select_fitting_lines(evidence: Evidence, statements: Sequence[str], max_characters: int) -> list[str]:
    indexed_text = build_text_index(evidence.full_text)
    lines = [line.text for line in indexed_text.lines]
    first_indexes = {line: index for index, line in reversed(list(enumerate(lines)))}
    ranked_indexes = [0]  # The first line names the columns of a table.
    for limit in (1, _LINES_PER_STATEMENT):
        for statement in statements:
            ranked_indexes += map(
                first_indexes.__getitem__, select_related_lines(statement, indexed_text, limit)
            )
    # A value in a file means little without its neighbours.
    ranked_indexes += [index + offset for index in ranked_indexes for offset in range(-3, 4)]
    shown_lines = set(evidence.text.split("\n"))
    ranked_indexes += (index for index, line in enumerate(lines) if line in shown_lines)
    summary = summarize_omitted_lines(evidence.full_text, evidence.text) if evidence.kind == "log" else []
    max_characters -= len(quote_lines("", summary))
    indexes = []
    for index in dict.fromkeys(ranked_indexes):
        if 0 <= index < len(lines) and len(lines[index] + _LINE_PREFIX) <= max_characters:
            indexes.append(index)
            max_characters -= len(lines[index] + _LINE_PREFIX)
    return [*summary, *(lines[index] for index in sorted(indexes))]
