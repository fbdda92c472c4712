"""Finds the code blocks and tables in a model's Markdown, and converts the prose between them into typed
answer parts.
"""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from interlock.agent.answers.parts import Code, Part, Sentences, Steps, Table
from interlock.core.evidence.model import Evidence

if TYPE_CHECKING:
    from markdown_it.token import Token

_PARAGRAPH_BREAK_PATTERN = re.compile(r"\n[ \t]*\n")
_STEP_NUMBER_PATTERN = re.compile(r"^(\d{1,3})[.)] +", re.MULTILINE)
_FILE_LINE_PREFIX_PATTERN = re.compile(r"^\S+:\d+(?: |$)")
_LANGUAGE_PATTERN = re.compile(r"[\w+#-]{1,20}(?!\S)")


@dataclass(frozen=True)
class Block:
    """A code block or a table. `start` and `end` are its character positions in the text."""

    start: int
    end: int
    part: Code | Table


def find_code_and_table_blocks(text: str) -> list[Block]:
    """Return the fenced code blocks and the tables of a Markdown text, including those inside lists."""
    if not any(marker in text for marker in ("```", "~~~", "|")):
        return []
    from interlock.core.formats.markdown_parser import build_commonmark_parser

    line_starts = [0, *(match.end() for match in re.finditer(r"\r\n?|\n", text)), len(text) + 1]
    tokens = build_commonmark_parser(allows_html=False).enable("table").parse(text)
    blocks = []
    for index, token in enumerate(tokens):
        if token.map and token.type in ("fence", "table_open"):
            start, end = line_starts[token.map[0]], line_starts[token.map[1]] - 1
            part = (
                _parse_code_block(token)
                if token.type == "fence"
                else _parse_markdown_table(tokens[index:], text[start:end])
            )
            blocks += [Block(start, end, part)] if part else []
    return blocks


def blank_out_blocks(text: str, blocks: Sequence[Block]) -> str:
    """Replace the blocks in a text with spaces, so that the prose keeps its character positions."""
    for block in blocks:
        text = text[: block.start] + re.sub(r".", " ", text[block.start : block.end]) + text[block.end :]
    return text


def split_prose_into_parts(text: str) -> Iterator[Part]:
    """Yield an answer part for each paragraph.

    A list of at least two items, numbered consecutively from 1, becomes a `Steps` part.
    """
    for paragraph in filter(
        None,
        (textwrap.dedent(raw_paragraph).strip() for raw_paragraph in _PARAGRAPH_BREAK_PATTERN.split(text)),
    ):
        intro, *pieces = _STEP_NUMBER_PATTERN.split(paragraph)
        numbers, steps = pieces[::2], pieces[1::2]
        if len(steps) < 2 or numbers != [str(number + 1) for number in range(len(steps))]:
            yield Sentences(sentences=(paragraph,))
            continue
        if intro:
            yield Sentences(sentences=(intro.strip(),))
        yield Steps(steps=tuple(step.strip() for step in steps))


def is_code_in_evidence(evidence: Evidence, code: str) -> bool:
    """Return whether the evidence contains the code as whole lines, in the same order and layout.

    A one-line command also counts if a document has it between backticks.
    """
    code_lines = [line.rstrip() for line in textwrap.dedent(code).split("\n") if line.strip()]
    if not code_lines:
        return False
    if len(code_lines) == 1 and evidence.kind == "document" and f"`{code_lines[0]}`" in evidence.full_text:
        return True
    evidence_lines = evidence.full_text.split("\n")
    for variant in (evidence_lines, [_FILE_LINE_PREFIX_PATTERN.sub("", line) for line in evidence_lines]):
        lines = [line.rstrip() for line in variant if line.strip()]
        start_indexes = (index for index, line in enumerate(lines) if line.strip() == code_lines[0].strip())
        if any(
            textwrap.dedent("\n".join(lines[index : index + len(code_lines)])).split("\n") == code_lines
            for index in start_indexes
        ):
            return True
    return False


def _parse_code_block(token: Token) -> Code:
    language = _LANGUAGE_PATTERN.match(token.info.strip())
    return Code(text=token.content.removesuffix("\n"), language=language[0] if language else "")


def _parse_markdown_table(tokens: Sequence[Token], source: str) -> Table | None:
    """Parse Markdown tokens into a table.

    Return None if the table has no rows, or has surplus cells that the parser drops. Such a table is checked
    as prose.
    """
    rows: list[list[str]] = []
    for token in tokens:
        if token.type == "table_close":
            break
        if token.type == "tr_open":
            rows.append([])
        elif token.type == "inline":
            rows[-1].append(token.content)
    alphanumeric_count = sum(map(str.isalnum, "".join(cell for row in rows for cell in row)))
    if len(rows) < 2 or alphanumeric_count != sum(map(str.isalnum, source)):
        return None
    return Table(columns=tuple(rows[0]), rows=tuple(map(tuple, rows[1:])))
