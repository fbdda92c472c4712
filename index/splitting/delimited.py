"""Recognises CSV and TSV files that people wrote to be read, such as a table of error codes."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from interlock.index.chunks import Chunk, Outline
from interlock.index.splitting.plain import split_plain_text

SUFFIXES = (".csv", ".tsv")
_MAX_ROWS = 1000
_MAX_HEADER_CHARS = 300
_MAX_TITLE_LINES = 5
_CELL_PATTERN = re.compile(r"\w[^,;\t|]*")
_TOKEN_PATTERN = re.compile(r'[^\s,;|"]+')


def is_written_table(path: str, lines: Sequence[str]) -> bool:
    """Return whether a file is a short table that holds more words than numbers, dates and ids."""
    if not path.lower().endswith(SUFFIXES):
        return False
    rows = [line for line in lines if line.strip(",;\t ")]
    if len(rows) > _MAX_ROWS:
        return False
    tokens = [token for row in rows[1:] for token in _TOKEN_PATTERN.findall(row)]
    number_count = sum(any(map(str.isdigit, token)) for token in tokens)
    return 2 * number_count < len(tokens)


def is_table_page(chunk: Chunk) -> bool:
    """Return whether a chunk belongs to such a table, which is searched both as code and as a runbook."""
    return chunk.role != "bulk" and chunk.path.lower().endswith(SUFFIXES)


def find_header_line(lines: Sequence[str]) -> int:
    """Return the number of the first line with several cells. A title may stand above it."""
    for number, line in enumerate(lines[:_MAX_TITLE_LINES], start=1):
        if len(_CELL_PATTERN.findall(line)) > 1:
            return number
    return 1


def split_table_rows(lines: Sequence[str]) -> Outline:
    """Split a table into blocks that have its header as their heading."""
    heading_path = (lines[find_header_line(lines) - 1][:_MAX_HEADER_CHARS],)
    return Outline(
        tuple(replace(block, heading_path=heading_path) for block in split_plain_text(lines).blocks)
    )
