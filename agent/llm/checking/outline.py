"""Finds the parts of a model's Markdown that must be checked: sentences, table rows, excerpt lines and
commands.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from interlock.agent.answers.citations.arithmetic import CALCULATION_PATTERN
from interlock.agent.answers.citations.sentences import (
    Role,
    Sentence,
    extract_cited_ids,
    split_sentences,
    strip_citations_and_emphasis,
)
from interlock.agent.answers.citations.values import extract_checkable_values
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.parts import Code, Table
from interlock.agent.intake.quotes import CHAT_TOOL
from interlock.agent.llm.checking.blocks import (
    Block,
    blank_out_blocks,
    find_code_and_table_blocks,
    is_code_in_evidence,
)
from interlock.agent.llm.checking.support import Statement
from interlock.agent.llm.commands.review import Argv
from interlock.tools.knowledge.runbook_lint import commands as shell

_EXCERPT_LANGUAGES = ("", "text", "txt", "plain", "plaintext", "log", "logs", "output", "json", "jsonl")
"""Code block languages that mark an excerpt.

Code in any other language is meant to be run or applied, so it is not checked as a fact.
"""
_CODE_SPAN_PATTERN = re.compile(r"`([^`\n]+)`")
_PARAGRAPH_END_PATTERN = re.compile(r"\n[ \t]*\n|\Z")
_LIST_LINE_PATTERN = re.compile(r"[ \t]|[-*+] |\d{1,3}[.)] ")
_PROSE_END_PATTERN = re.compile(r"\n\n(?!\n|[\[(]E\d)")
"""Matches a blank line, unless the passage's citation follows it."""
_LIST_END_PATTERN = re.compile(rf"{_PROSE_END_PATTERN.pattern}(?!{_LIST_LINE_PATTERN.pattern})")
_ROW_START_PATTERN = re.compile(r"[ \t>]*\|?[ \t]*")


@dataclass(frozen=True)
class PlacedStatement:
    """A statement, with the position in the text at which its `unverified:` mark would be inserted."""

    statement: Statement
    start: int
    role: Role | Literal["row", "excerpt"]
    block: Block | None = None
    indent: str = ""


@dataclass(frozen=True)
class PlacedCommand:
    """A command, with the end position of its code block or paragraph."""

    argv: Argv
    end: int


@dataclass(frozen=True)
class Outline:
    """The parsed structure of an answer.

    `text` is the answer without its `[= ...]` calculations, and all positions refer to that text.
    """

    text: str
    blocks: list[Block]
    statements: list[PlacedStatement]
    commands: list[PlacedCommand]
    short_notes: tuple[str, ...]
    """One-word notes, which state no fact."""


def parse_answer_outline(markdown: str, evidence: EvidenceList) -> Outline:
    """Split an answer into blocks, statements and commands.

    A code block that is copied from the evidence needs no further check.
    """
    text, calculations = _remove_calculations(markdown.replace("\r\n", "\n").replace("\r", "\n"))
    blocks = find_code_and_table_blocks(text)
    prose = blank_out_blocks(text, blocks)
    sentences = split_sentences(prose)
    statements = [
        PlacedStatement(
            Statement(
                sentence.text,
                sentence.cited_ids,
                _find_calculations_in_range(calculations, sentence.start, sentence.end),
                _find_nearby_citations(sentence, text),
            ),
            sentence.start,
            sentence.role,
        )
        for sentence in sentences
        if not _is_one_word_label(sentence)
    ]
    commands = list(_find_inline_commands(prose))
    # A draft for people stands in a block, where it cannot cite the thread that it sums up.
    chat_ids = [
        display_id for display_id, entry in evidence.list_with_display_ids() if entry.tool == CHAT_TOOL
    ]
    for block in blocks:
        nearby_citations = _find_block_citations(block, sentences, text)
        if isinstance(block.part, Table):
            statements += _iter_table_row_statements(text, block, block.part, nearby_citations, calculations)
            continue
        lines = [f"```{block.part.language}", *block.part.text.split("\n"), "```"]
        block_commands = [
            PlacedCommand(command.argv, block.end) for command in shell.extract_shell_commands(lines)[0]
        ]
        commands += block_commands
        if not block_commands and not any(
            is_code_in_evidence(evidence_item, block.part.text)
            for _, evidence_item in evidence.list_with_display_ids()
        ):
            statements += _iter_excerpt_line_statements(
                text, block, block.part, tuple(dict.fromkeys([*nearby_citations, *chat_ids]))
            )
    short_notes = tuple(
        sentence.text for sentence in sentences if sentence.role == "note" and _is_one_word_label(sentence)
    )
    statements = [_add_context(placed, sentences, text) for placed in statements]
    statements.sort(key=lambda placed: placed.start)
    commands.sort(key=lambda command: command.end)
    return Outline(text, blocks, statements, commands, short_notes)


def _add_context(placed: PlacedStatement, sentences: Sequence[Sentence], text: str) -> PlacedStatement:
    """Add the earlier sentences of the paragraph, and all that may be a label: headings, and what cites nothing."""
    paragraph_start = text.rfind("\n\n", 0, placed.start)
    context = tuple(
        sentence.text
        for sentence in sentences
        if sentence.start < placed.start
        if sentence.start > paragraph_start or sentence.role == "heading" or not sentence.cited_ids
    )
    return replace(placed, statement=replace(placed.statement, context=context))


def _find_nearby_citations(sentence: Sentence, text: str) -> tuple[str, ...]:
    """Return the citations of the sentence's line, or else those that follow it in its paragraph or list."""
    line_start = text.rfind("\n", 0, sentence.start) + 1
    if line_ids := extract_cited_ids(text[line_start:].partition("\n")[0]):
        return line_ids
    is_in_list = _LIST_LINE_PATTERN.match(text, line_start)
    passage_end = (_LIST_END_PATTERN if is_in_list else _PROSE_END_PATTERN).search(text, sentence.start)
    return extract_cited_ids(text[line_start : passage_end.start() if passage_end else None])


def _find_block_citations(block: Block, sentences: Sequence[Sentence], text: str) -> tuple[str, ...]:
    """Return the citations of the sentence before a table or an excerpt, and those of the line after it."""
    earlier_sentences = [sentence for sentence in sentences if sentence.start < block.start]
    preceding_ids = earlier_sentences[-1].cited_ids if earlier_sentences else ()
    next_line = text[block.end :].lstrip().partition("\n")[0]
    return tuple(dict.fromkeys([*preceding_ids, *extract_cited_ids(next_line)]))


def _remove_calculations(markdown: str) -> tuple[str, list[tuple[int, str]]]:
    """Return the text without its calculations, and each calculation with its position in that text."""
    calculations, removed_length = [], 0
    for match in CALCULATION_PATTERN.finditer(markdown):
        calculations.append((match.start() - removed_length, match[1].strip()))
        removed_length += len(match[0])
    return CALCULATION_PATTERN.sub("", markdown), calculations


def _find_calculations_in_range(
    calculations: Sequence[tuple[int, str]], start: int, end: int
) -> tuple[str, ...]:
    return tuple(expression for position, expression in calculations if start < position <= end)


def _is_one_word_label(sentence: Sentence) -> bool:
    """Return whether a heading or note is a single ordinary word, such as `Fix:`."""
    return (
        sentence.role != "text" and " " not in sentence.text and not extract_checkable_values(sentence.text)
    )


def _find_inline_commands(prose: str) -> Iterator[PlacedCommand]:
    for span in _CODE_SPAN_PATTERN.finditer(prose):
        paragraph_end = _PARAGRAPH_END_PATTERN.search(prose, span.end())
        end = len(prose[: paragraph_end.start() if paragraph_end else None].rstrip())
        yield from (
            PlacedCommand(argv, end) for argv in shell.split_shell_commands(span[1]) or () if len(argv) > 1
        )


def _iter_table_row_statements(
    text: str,
    block: Block,
    table: Table,
    nearby_citations: tuple[str, ...],
    calculations: Sequence[tuple[int, str]],
) -> Iterator[PlacedStatement]:
    """Yield each table row as a statement that includes the lowercased column names."""
    header, delimiter, *lines = text[block.start : block.end].split("\n")
    position = block.start + len(header) + len(delimiter) + 2
    nearby_citations = (*extract_cited_ids(header), *nearby_citations, *extract_cited_ids("\n".join(lines)))
    for row, line in zip(table.rows, lines, strict=False):
        # Column names are lowercased, because a capitalized word counts as a name that the evidence must
        # contain.
        cells = [
            (strip_citations_and_emphasis(name).lower(), strip_citations_and_emphasis(cell))
            for name, cell in zip(table.columns, row, strict=True)
        ]
        row_text = ", ".join(
            f"{name} {cell}".strip() for name, cell in cells if cell or extract_checkable_values(name)
        )
        row_calculations = _find_calculations_in_range(calculations, position, position + len(line))
        statement = Statement(
            row_text, extract_cited_ids(line), row_calculations, tuple(dict.fromkeys(nearby_citations))
        )
        prefix = _ROW_START_PATTERN.match(line)
        yield PlacedStatement(statement, position + (prefix.end() if prefix else 0), "row", block)
        position += len(line) + 1


def _iter_excerpt_line_statements(
    text: str, block: Block, code: Code, nearby_citations: tuple[str, ...]
) -> Iterator[PlacedStatement]:
    if code.language.lower() not in _EXCERPT_LANGUAGES:
        return
    first_line = text[block.start : block.end].partition("\n")[0]
    indent = first_line[: len(first_line) - len(first_line.lstrip())]
    for line in code.text.split("\n"):
        if any(character.isalnum() for character in line):
            statement = Statement(" ".join(line.split()), (), nearby_citations=nearby_citations)
            yield PlacedStatement(statement, block.start, "excerpt", block, indent)
