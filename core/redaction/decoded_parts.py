"""Decodes the CSV cells and JSON strings of a text, so that the rules see them as they were written.

Threat: a format escapes quotes and joins values, so a rule misses a secret or runs into the next cell.
Mechanism: the decoded parts are scanned as a second text, and its matches are moved back to the original.
"""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator

from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_CONTEXT, SecretMatch
from interlock.core.redaction.sheets import ByteSpan, iter_equal_rows, iter_sheets

_QUOTED_CELL_PATTERN = rb'(?:^|[\s,;|])"[^"\x00]*(?:""[^"\x00]*)+"'
_CUT_CELL_PATTERN = rb'""[^\s,;:.)\]}"\\][^\n]*""[^\n]*'
_EXPORTED_ROW_PATTERN = rb'(?m)(?:\d:\d\d:\d\d[.\dZ+:-]*[,;][^\d\n]|^"[^"\n]*"[,;]")'
"""Matches in a row without its header: a cell with a time, or two quoted cells."""
_JSON_STRING_PATTERN = rb'": ?"(?:[^"\\\n]|\\[^n"\n])*\\[n"](?:[^"\\\n]|\\.)*"'
_CSV_ESCAPE_PATTERN = re.compile(rb'"(")')
_JSON_ESCAPE_PATTERN = re.compile(rb'\\(["\\/nrt])')
_URL_PARAMETER_PATTERN = re.compile(rb"[?&][\w.-]+=\Z")
_MAX_PARAMETER_NAME_BYTES = 60
_NUMBER_CELLS_PATTERN = re.compile(rb"(?:[,;|\t][\d.]{0,9})+")
_ESCAPED_WHITESPACE = bytes.maketrans(b"nrt", b"\n\r\t")
_PART_SEPARATOR = b"\n\x00\n"


class DecodedParts:
    """The encoded parts of a text. `raw` has them decoded, and separated so that no rule matches across two."""

    def __init__(self, source: bytes) -> None:
        self._source = source
        self._cells = [
            cell
            for sheet in iter_sheets(source)
            if not sheet.may_be_prose
            for row in sheet.rows
            for cell in row
        ]
        self.raw = bytearray()
        self._starts: list[int] = []
        self._source_spans: list[ByteSpan] = []
        for start, end in dict.fromkeys((*self._cells, *self._iter_cells_without_header())):
            self._append_part(start, end, _CSV_ESCAPE_PATTERN)
        if b"\\" in source:
            for string in compile_re2_pattern(_JSON_STRING_PATTERN).finditer(source):
                start = source.index(b'"', string.start() + 1) + 1
                self._append_part(start, string.end() - 1, _JSON_ESCAPE_PATTERN)

    def merge_matches(
        self, source_matches: Iterable[SecretMatch], decoded_matches: Iterable[SecretMatch]
    ) -> list[SecretMatch]:
        """Return both kinds of matches with the offsets of the source."""
        moved_matches = (
            match._replace(
                start=self._find_source_offset(match.start), end=self._find_source_offset(match.end)
            )
            for match in decoded_matches
        )
        matches = (*map(self._end_match_with_cell, source_matches), *moved_matches)
        return [match for match in matches if match.start < match.end]

    def _iter_cells_without_header(self) -> Iterator[ByteSpan]:
        source = self._source
        position = 0
        while row_mark := compile_re2_pattern(_EXPORTED_ROW_PATTERN).search(source, position):
            start = source.rfind(b"\n", 0, row_mark.start()) + 1
            row = next(iter_equal_rows(source, start, row_mark.group()[-2:-1]), [])
            position = source.find(b"\n", row_mark.end()) + 1 or len(source)
            yield from row
        if b'""' not in source:
            return
        for cell in compile_re2_pattern(_QUOTED_CELL_PATTERN).finditer(source):
            yield source.index(b'"', cell.start()) + 1, cell.end() - 1
        for line_end in compile_re2_pattern(_CUT_CELL_PATTERN).finditer(source):
            if not self._find_cell_end(line_end.start() + 1):
                yield source.rfind(b"\n", 0, line_end.start()) + 1, line_end.end()

    def _append_part(self, start: int, end: int, escape_pattern: re.Pattern[bytes]) -> None:
        for escape in escape_pattern.finditer(self._source, start, end):
            self._append_span(start, escape.start())
            self.raw += escape[1].translate(_ESCAPED_WHITESPACE)
            start = escape.end()
        self._append_span(start, end)
        self.raw += _PART_SEPARATOR

    def _append_span(self, start: int, end: int) -> None:
        self._starts.append(len(self.raw))
        self._source_spans.append((start, end))
        self.raw += self._source[start:end]

    def _find_cell_end(self, offset: int) -> int:
        """Return 0 outside of all cells."""
        index = bisect_right(self._cells, (offset, len(self._source))) - 1
        return self._cells[index][1] if index >= 0 and offset < self._cells[index][1] else 0

    def _end_match_with_cell(self, match: SecretMatch) -> SecretMatch:
        """Keep the numbers after a URL's token. Any other delimiter may be a character of the secret."""
        cell_end = self._find_cell_end(match.start)
        if not cell_end or match.rank != RANK_CONTEXT or match.kind not in ("token", "key"):
            return match
        name_start = max(0, match.start - _MAX_PARAMETER_NAME_BYTES)
        is_in_url = _URL_PARAMETER_PATTERN.search(self._source, name_start, match.start)
        has_only_numbers = _NUMBER_CELLS_PATTERN.fullmatch(self._source, cell_end, match.end)
        return match._replace(end=cell_end) if is_in_url and has_only_numbers else match

    def _find_source_offset(self, offset: int) -> int:
        index = bisect_right(self._starts, offset) - 1
        start, end = self._source_spans[index]
        return min(start + offset - self._starts[index], end)
