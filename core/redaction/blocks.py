"""Finds the lines that belong to a key or to a table's header, without a parser. Offsets count bytes."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from interlock.core.redaction.values import find_line_start

_MAX_MARGIN_BYTES = 256
_MARGIN_PATTERN = re.compile(rb"(?:[ \t+~#>-]|\* |\d++[.)] )*+")
"""Indentation, with the signs of a diff, a comment and a bullet."""
_PREFIX_PART_PATTERN = re.compile(rb"(?P<number> *+\d++)|(?P<separator>[:-])|.")
"""From line to line, a prefix changes its numbers, and grep also changes its separator."""
_TABLE_LINE_PATTERN = re.compile(
    rb"""[ \t+-]*+(?=[\r\n#;"'\]]|[\w.-]++(?: *+=|:? ?\S*+\r?$)|(?<=  )[^\[]|\[["'])(?P<entry>[^\n]*+)\n?""",
    re.MULTILINE,
)
"""An entry, a comment, a blank line or the rest of a value."""
_OPEN_BRACKET_PATTERN = re.compile(rb"(?<=[\[({])[ \t]*+\r?\n")


class KeyMargin(NamedTuple):
    """What stands before a key on its line."""

    prefix: bytes
    """What the next line repeats, such as a time or a file's name."""
    indent: int
    starts_line: bool
    is_numbered: bool


def find_key_margin(raw: bytes, key_start: int, key_end: int) -> KeyMargin:
    """Return the prefix and the indentation of the key's line."""
    line_start = find_line_start(raw, key_start)
    prefix = raw[line_start:key_start].rstrip(b" \t\"'*+~#>-")
    next_line_start = raw.find(b"\n", key_end - 1, key_end + _MAX_MARGIN_BYTES) + 1
    if (
        len(prefix) > _MAX_MARGIN_BYTES
        or not next_line_start
        or _skip_prefix(raw, next_line_start, prefix) is None
    ):
        prefix = b""
    margin_start = line_start + len(prefix)
    margin_end = margin_start + _measure_margin(raw, margin_start)
    indent, *numbered_rest = re.split(rb"\d", raw[margin_start:margin_end])
    return KeyMargin(prefix, len(indent), not raw[margin_end:key_start].strip(b"\"'*"), bool(numbered_rest))


def iter_block_lines(raw: bytes, start: int, end: int, key_margin: KeyMargin) -> Iterator[tuple[int, int]]:
    """Yield the rest of the key's line, and each line with a wider margin, without that margin.

    After a bracket that ends the key's line, the key's own margin is wide enough. A numbered key's block ends
    at the next number.
    """
    min_margin = key_margin.indent + (_OPEN_BRACKET_PATTERN.match(raw, start) is None)
    while start < end:
        line_end = raw.find(b"\n", start, end) + 1 or end
        if raw.endswith(b"\n", 0, start):
            start = _skip_prefix(raw, start, key_margin.prefix) or start
            margin = _measure_margin(raw, start)
            is_next_step = key_margin.is_numbered and re.search(rb"\d", raw[start : start + min_margin])
            if (margin < min_margin or is_next_step) and raw[start + margin : line_end].strip():
                return
            start += margin
        yield start, line_end
        start = line_end


def iter_table_lines(raw: bytes, start: int) -> Iterator[tuple[int, int]]:
    """Yield each line of the table, without its margin."""
    while start < len(raw) and (line := _TABLE_LINE_PATTERN.match(raw, start)):
        yield line.span("entry")
        start = line.end()


def _skip_prefix(raw: bytes, start: int, prefix: bytes) -> int | None:
    """Return where the line's prefix ends, or None if it is unlike `prefix`."""
    for expected in _PREFIX_PART_PATTERN.finditer(prefix):
        part = _PREFIX_PART_PATTERN.match(raw, start)
        if part is None or (part.lastgroup or part[0]) != (expected.lastgroup or expected[0]):
            return None
        start = part.end()
    return start


def _measure_margin(raw: bytes, start: int) -> int:
    margin = _MARGIN_PATTERN.match(raw, start, start + _MAX_MARGIN_BYTES)
    return len(margin[0]) if margin else 0
