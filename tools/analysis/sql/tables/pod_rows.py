"""Turns the raw lines of pods into redacted rows.

Redacting an e-mail address costs far more than finding that a block of lines holds nothing else to hide. An address
is hidden in its own place and has no copies. So in such a block, only the cells that the query uses are redacted.
Guarantee: the rows are those of redacting every line. Any other block is redacted in full.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain, islice, repeat

from interlock.core.clusters.log_redaction import redact_log
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.redaction import Redactor
from interlock.core.redaction.markers import has_secret_marker
from interlock.tools.analysis.sql.batches import mask_markers
from interlock.tools.analysis.sql.messages import Scan
from interlock.tools.analysis.sql.tables.log_columns import FREE_TEXT_COLUMNS, iter_log_rows, pick_fields
from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.levels import detect_line_level
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.multiline import group_record_rows
from interlock.tools.sources.logs.times import parse_timestamp_value

_BLOCK_LINES, _NEIGHBOUR_LINES = 4_000, 200
_ESCAPE_BEFORE_ADDRESS_PATTERN = re.compile(r"\\[\w.+%'&=-]*?(?:@|%40)")
"""The address can take the escape's letter with it, and the line is then no longer JSON."""
_PARSED_COLUMNS = frozenset({"ts", "level", "status", "duration_ms", "message", "full_text"})
_Rows = Iterable[Sequence[object]]


class PodRowBuilder:
    """Serves one scan. Lines without `text` are left out.

    The first `sample_lines` all stay, with all keys, so that the engine can explain a condition that no row meets.
    """

    def __init__(self, scan: Scan, redactor: Redactor, text: str = "", sample_lines: int = 1_000) -> None:
        self._scan = scan
        self._redactor = redactor
        self._secret_redactor = redactor.copy_with_pii(["iban"])
        self._text = text.lower()
        self._expects_secrets = False
        self._missing_sample_lines = sample_lines

    def iter_rows(self, lines: Iterator[str], cells: Mapping[str, object]) -> _Rows:
        records = group_record_rows(lines, _parse_row, lambda row: _split_timestamp(row)[1])
        if FREE_TEXT_COLUMNS.isdisjoint(self._scan.columns):
            return iter_log_rows(
                self._scan.columns, map(_split_timestamp, map(_drop_later_times, records)), cells
            )
        return chain.from_iterable(self._iter_blocks_of_rows(records, cells))

    def _iter_blocks_of_rows(self, lines: Iterator[str], cells: Mapping[str, object]) -> Iterator[_Rows]:
        """The blocks overlap, so that a secret of several lines is whole in one of them."""
        block = list(islice(lines, _BLOCK_LINES))
        start = 0
        while len(block) == _BLOCK_LINES:
            yield self._build_block_rows(block, slice(start, -_NEIGHBOUR_LINES), cells)
            block = block[-2 * _NEIGHBOUR_LINES :]
            block += islice(lines, _BLOCK_LINES - len(block))
            start = _NEIGHBOUR_LINES
        if block:
            yield self._build_block_rows(block, slice(start, None), cells)

    def _build_block_rows(self, block: list[str], own_part: slice, cells: Mapping[str, object]) -> _Rows:
        if self._missing_sample_lines <= 0 and not self._expects_secrets:
            lines = list(map(_drop_later_times, block))
            texts = [line.partition(" ")[2] for line in lines if line[10:11] == "T" and line[4] == "-"]
            if len(texts) == len(block) and self._hides_only_addresses("\n".join(texts)):
                return self._build_rows_without_secrets(lines[own_part], texts[own_part], cells)
        redacted_log = redact_log("\n".join(block), self._redactor)
        self._expects_secrets = has_secret_marker(redacted_log)
        rows = iter(redacted_log.split("\n"))
        lines = [_drop_later_times("\n".join(islice(rows, record.count("\n") + 1))) for record in block][
            own_part
        ]
        if self._missing_sample_lines <= 0:
            return self._parse_rows(lines, cells)
        self._missing_sample_lines -= len(lines)
        return iter_log_rows(self._scan.columns, map(_split_timestamp, lines), cells)

    def _hides_only_addresses(self, text: str) -> bool:
        if "\\" in text and _ESCAPE_BEFORE_ADDRESS_PATTERN.search(text):
            return False
        return self._secret_redactor.clean_text(text) == text

    def _build_rows_without_secrets(
        self, lines: list[str], texts: list[str], cells: Mapping[str, object]
    ) -> _Rows:
        if self._scan.json_keys and {"message", "full_text"}.isdisjoint(self._scan.columns):
            fields = pick_fields(texts, self._scan.json_keys)
            if not may_have_address(encode_compact_json(fields).decode()):
                return self._join_columns(lines, fields, cells)
        indexes = [
            index for index, text in enumerate(texts) if may_have_address(text) and self._text in text.lower()
        ]
        redacted_texts = self._redactor.clean_texts([texts[index] for index in indexes])
        for index, text in zip(indexes, redacted_texts, strict=True):
            lines[index] = lines[index].removesuffix(texts[index]) + text
        return self._parse_rows(
            [line for line, text in zip(lines, texts, strict=True) if self._text in text.lower()], cells
        )

    def _parse_rows(self, lines: list[str], cells: Mapping[str, object]) -> _Rows:
        if self._text:
            lines = [line for line in lines if self._text in mask_markers(_split_timestamp(line)[1]).lower()]
        if not (self._scan.json_keys and "fields" in self._scan.columns):
            return iter_log_rows(self._scan.columns, map(_split_timestamp, lines), cells)
        texts = (_split_timestamp(line)[1] for line in lines)
        return self._join_columns(lines, pick_fields(texts, self._scan.json_keys), cells)

    def _join_columns(self, lines: list[str], fields: Sequence[object], cells: Mapping[str, object]) -> _Rows:
        columns: dict[str, Iterable[object]] = {name: repeat(cell) for name, cell in cells.items()}
        columns["fields"] = fields
        if names := sorted(_PARSED_COLUMNS.intersection(self._scan.columns)):
            rows = list(iter_log_rows(names, map(_split_timestamp, lines), cells))
            columns |= {name: [row[index] for row in rows] for index, name in enumerate(names)}
        return zip(*(columns[name] for name in self._scan.columns), strict=False)


def may_have_address(text: str) -> bool:
    return "@" in text or "%40" in text


def _parse_row(row: str) -> LogLine:
    timestamp, text = _split_timestamp(row)
    at = parse_timestamp_value(timestamp) if isinstance(timestamp, str) else None
    return LogLine(at, detect_line_level(text)[0], "", "", text, (), "", 0)


def _drop_later_times(record: str) -> str:
    if "\n" not in record:
        return record
    first_row, *rows = record.split("\n")
    return "\n".join([first_row.rstrip("\r"), *(_split_timestamp(row)[1] for row in rows)])


def _split_timestamp(line: str) -> tuple[object, str]:
    timestamp, _, text = line.partition(" ")
    if timestamp[10:11] == "T" and timestamp[4] == "-":
        return timestamp, text.rstrip("\r")
    return parse_log_line(line).at, line
