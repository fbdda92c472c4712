"""Parses the flat JSON records of a file at a third of the cost, because most differ from an earlier one only in values.

Guarantee: the lines are those of the full parser, which reads the first record of each level and origin.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from typing import NamedTuple

import orjson

from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.fields import stringify_json_value
from interlock.tools.sources.logs.levels import parse_level_field
from interlock.tools.sources.logs.lines import classify_record_keys
from interlock.tools.sources.logs.times import TimeDefaults, parse_timestamp_value

LineParser = Callable[[int, bytes | None], LogLine | None]
"""A function that parses a line, given its number and bytes.

None instead of the bytes means that the line is too long.
"""
_MAX_RECORD_BYTES = 2_000
_MAX_EXAMPLES = 1_000


class _Layout(NamedTuple):
    message_key: str
    time_key: str
    level_keys: tuple[str, ...]
    standard_keys: tuple[str, ...]
    """The keys of the level and the origin."""


class FlatRecordParser:
    """Serves one file."""

    def __init__(self, parse_fully: LineParser, time_defaults: TimeDefaults) -> None:
        self._parse_fully = parse_fully
        self._time_defaults = time_defaults
        self._examples: dict[tuple[object, ...], tuple[LogLine, set[str]]] = {}

    def parse_line(self, line_number: int, row: bytes | None) -> LogLine | None:
        if row is None or row.rfind(b"{") != 0 or len(row) > _MAX_RECORD_BYTES or b"null" in row:
            return self._parse_fully(line_number, row)
        try:
            line = self._parse_record(line_number, row)
        except orjson.JSONDecodeError, TypeError:  # a list as the level or origin is no key of a dict
            line = None
        return line or self._parse_fully(line_number, row)

    def _parse_record(self, line_number: int, row: bytes) -> LogLine | None:
        record = orjson.loads(row)
        layout = _find_layout(tuple(record))
        if layout is None:
            return None
        message = record.pop(layout.message_key)
        at = parse_timestamp_value(record.pop(layout.time_key), self._time_defaults)
        if at is None or not isinstance(message, str):
            return None
        standard_values = [record[key] for key in layout.standard_keys]
        has_message = bool(message.strip())
        example_key = (layout, has_message, *standard_values, *map(type, standard_values))  # 30 equals 30.0
        if example_key not in self._examples:
            # Without a level of its own, a record gets that of its message.
            if not any(
                parse_level_field(key, stringify_json_value(record[key])) for key in layout.level_keys
            ):
                return None
            example = self._parse_fully(line_number, row)
            if example and len(self._examples) < _MAX_EXAMPLES:
                self._examples[example_key] = example, record.keys() - example.fields.keys()
            return example
        example, parsed_keys = self._examples[example_key]
        if has_message:
            for key in parsed_keys:
                del record[key]
        else:  # the whole line is the message
            message = row.decode().rstrip("\r\n")
            record = {}
        line = object.__new__(LogLine)  # the constructor of a frozen class takes three times as long
        vars(line).update(vars(example), at=at, message=message, line_no=line_number, fields=record)
        return line


@lru_cache(maxsize=256)
def _find_layout(keys: tuple[str, ...]) -> _Layout | None:
    """Return None unless the record has one message and one time, and is no envelope."""
    known_keys, has_shipper_keys = classify_record_keys(keys)
    message_keys = [key for concept, _, key in known_keys if concept == "message"]
    time_keys = [key for concept, _, key in known_keys if concept == "time"]
    if (
        has_shipper_keys
        or "tags" in keys
        or len(time_keys) != 1
        or len(message_keys) != 1
        or message_keys == ["log"]
    ):
        return None
    level_keys = tuple(key for concept, _, key in known_keys if concept == "level")
    standard_keys = tuple(key for concept, _, key in known_keys if concept not in ("message", "time"))
    return _Layout(message_keys[0], time_keys[0], level_keys, standard_keys)
