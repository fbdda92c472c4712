"""Finds the rows and cells of CSV anywhere in a text."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from interlock.core.redaction.engine import compile_re2_pattern

ByteSpan = tuple[int, int]
_DELIMITERS = (b",", b";", b"\t", b"|")
_NAME = rb'(?:[A-Za-z_@\x80-\xff][\w ./()@$%#\x80-\xff-]*|"[^"\n\x00=]*")'
_HEADER_END_PATTERN = b"|".join(rb"(?:[%b]+ ?%b)+[%b]*\r?\n" % (mark, _NAME, mark) for mark in _DELIMITERS)
_FIRST_NAME_PATTERN = re.compile(rb" *(?:%b)?" % _NAME)
_QUOTED_PATTERN = re.compile(rb'"[^"]*"')
_CELL_PATTERNS = {
    mark: re.compile(rb'(?: *+"((?:[^"\x00]++|"")*+)"|([^%b\r\n\x00]*+))([%b]|\r?\n|\Z)' % (mark, mark))
    for mark in _DELIMITERS
}


@dataclass(frozen=True)
class Sheet:
    """A row of names and the rows of the same width below it. A span leaves out the quotes around its cell."""

    rows: list[list[ByteSpan]]
    may_be_prose: bool
    """Whether the header has spaces after its delimiters, or follows other text, such as a log's time."""


def iter_sheets(raw: bytes) -> Iterator[Sheet]:
    if b"\n" not in raw:
        return
    position = 0
    while header_end := compile_re2_pattern(_HEADER_END_PATTERN).search(raw, position):
        start = raw.rfind(b"\n", 0, header_end.start()) + 1
        position = header_end.end()
        delimiter = header_end.group()[:1]
        has_prefix = not _FIRST_NAME_PATTERN.fullmatch(raw, start, header_end.start())
        has_spaces = delimiter + b" " in _QUOTED_PATTERN.sub(b"", header_end.group())
        if has_prefix and (has_spaces or delimiter in b"\t|"):
            continue  # a sentence, or a logger's own fields
        rows = list(iter_equal_rows(raw, start, delimiter))
        if len(rows) > 1 and len(rows[0]) > 1:
            position = max(position, rows[-1][-1][1])
            yield Sheet(rows, may_be_prose=has_prefix or has_spaces)


def iter_equal_rows(raw: bytes, position: int, delimiter: bytes) -> Iterator[list[ByteSpan]]:
    row: list[ByteSpan] = []
    width = 0
    while (row or position < len(raw)) and (cell := _CELL_PATTERNS[delimiter].match(raw, position)):
        position = cell.end()
        if not row and not cell[0].strip(b" \r\n"):
            continue
        row.append(cell.span(2 if cell[1] is None else 1))
        if cell[3] == delimiter:
            continue
        if width and len(row) != width:
            return
        width = len(row)
        yield row
        row = []
