"""Decodes and redacts the records of a JSON file, without holding all of them in memory."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import TextIO, cast

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView, parse_json_or_none
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.redaction import Redactor
from interlock.tools.analysis.sql.files.packing import PackedTable
from interlock.tools.analysis.sql.files.row_batches import iter_batches
from interlock.tools.analysis.sql.inputs import MAX_TEXT_BYTES
from interlock.tools.analysis.sql.tables.table import number_repeated_names

_BATCH_BYTES = 500_000
_BYTES_PER_RECORD = 100
_MAX_ENVELOPE_BYTES = 100_000
_MAX_LISTS = 20
_SPACE_PATTERN = re.compile(r"\s*")
_DECODER = json.JSONDecoder()


def read_json_lines(lines: Iterable[str], redactor: Redactor) -> PackedTable:
    table = PackedTable("json_lines")
    _add_records(table, map(parse_json_or_none, lines), redactor, {}, "")
    return table


def read_json_lists(stream: TextIO, redactor: Redactor) -> dict[str, PackedTable]:
    """Return each list of records by its key, or by '' if it is the whole document."""
    envelope = _read_envelope(stream)
    stream.seek(0)
    tables: dict[str, PackedTable] = {}
    members = _JsonReader(stream).iter_members()
    for (key, is_record), group in groupby(members, key=lambda member: member[:2]):
        if is_record:
            table = tables.setdefault(redactor.clean_text(key), PackedTable("records"))
            _add_records(table, (value for _, _, value in group), redactor, envelope, key)
        if len(tables) > _MAX_LISTS:
            raise BadInput(f"it has more than {_MAX_LISTS} lists; attach one of them")
    if not tables:
        raise BadInput("it holds no list of records")
    return tables


def name_row_cells(document: JsonValue) -> JsonValue:
    """Turn `columns` and `rows` of cells into `rows` of records. Any other document stays as it is."""
    if not isinstance(document, dict):
        return document
    columns = document.get("columns")
    rows = document.get("rows")
    if not isinstance(columns, list) or not isinstance(rows, list):
        return document
    names = number_repeated_names(map(_get_column_name, columns))
    records: list[JsonValue] = []
    for number, row in enumerate(rows, 1):
        if not isinstance(row, list):
            return document
        if len(row) != len(names):
            raise BadInput(f"row {number} has {len(row)} cells, and it has {len(names)} columns")
        records.append(dict(zip(names, row, strict=True)))
    return {**document, "columns": None, "rows": records}


def _get_column_name(column: JsonValue) -> str:
    """An object gives its `name`, or else its first text."""
    values = [column.get("name"), *column.values()] if isinstance(column, dict) else [column]
    return next((value for value in values if isinstance(value, str)), "")


def _read_envelope(stream: TextIO) -> dict[str, JsonValue]:
    """Return what stands beside the records, because it can declare them secret, as `kind: SecretList` does."""
    envelope = {}
    byte_count = 0
    for key, is_record, value in _JsonReader(stream).iter_members():
        if not is_record:
            envelope[key] = value
            byte_count += _measure_record(value) + len(key)
        if byte_count > _MAX_ENVELOPE_BYTES:
            raise BadInput("too much of it is no list of records; attach only the list, for example from jq")
    return envelope


def _add_records(
    table: PackedTable,
    records: Iterable[JsonValue],
    redactor: Redactor,
    envelope: dict[str, JsonValue],
    key: str,
) -> None:
    for batch in iter_batches(records, _measure_record, _BATCH_BYTES):
        document, _ = redactor.clean_value({**envelope, key: batch})
        assert isinstance(document, dict)
        redacted_records = JsonView(document).get_children(key)
        if len(redacted_records) != len(batch):
            raise BadInput("one of its records is no JSON object, or the key of their list is hidden")
        table.add_records([record.raw for record in redacted_records])


def _measure_record(record: JsonValue) -> int:
    return len(encode_compact_json(record)) + _BYTES_PER_RECORD


class _JsonReader:
    """Walks the outer levels of a document, and leaves each value to `json`."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._text = ""
        self._position = 0
        self._is_at_end = False

    def iter_members(self) -> Iterator[tuple[str, bool, JsonValue]]:
        """Yield a key, whether the value is a record of that key's list, and the value."""
        if self._peek_char() == "[":
            yield from self._iter_values("")
        else:
            for _ in self._step_through_brackets("{", "}"):
                key = str(self._read_value())
                self._skip_char(":")
                yield from self._iter_values(key)
        self._skip_char("")

    def _iter_values(self, key: str) -> Iterator[tuple[str, bool, JsonValue]]:
        if self._peek_char() != "[":
            yield key, False, self._read_value()
            return
        for _ in self._step_through_brackets("[", "]"):
            value = self._read_value()
            yield key, isinstance(value, dict), value

    def _step_through_brackets(self, opener: str, closer: str) -> Iterator[None]:
        self._skip_char(opener)
        while self._peek_char() != closer:
            yield
            if self._peek_char() != closer:
                self._skip_char(",")
        self._skip_char(closer)

    def _read_value(self) -> JsonValue:
        self._peek_char()
        try:
            value, self._position = _DECODER.raw_decode(self._text, self._position)
        except ValueError:
            raise BadInput(
                f"it is not valid JSON, or a value has over {MAX_TEXT_BYTES:,} characters"
            ) from None
        return cast("JsonValue", value)

    def _skip_char(self, char: str) -> None:
        if self._peek_char() != char:
            raise BadInput(f"it is not valid JSON: {char or 'its end'!r} was expected")
        self._position += 1

    def _peek_char(self) -> str:
        while True:
            space = _SPACE_PATTERN.match(self._text, self._position)
            self._position = space.end() if space else self._position
            if self._is_at_end or len(self._text) - self._position >= MAX_TEXT_BYTES:
                return self._text[self._position : self._position + 1]
            new_text = self._stream.read(_BATCH_BYTES)
            self._is_at_end = not new_text
            self._text = self._text[self._position :] + new_text
            self._position = 0
