"""Rewrites a JSON log line for people: time, level and message first, then the other fields as `name=value`."""

from __future__ import annotations

import json
import re

from pydantic import JsonValue

_MESSAGE_FIELDS = ("msg", "message", "event")
_LEVEL_FIELDS = ("level", "severity", "levelname", "log.level")
_TIME_FIELDS = ("ts", "time", "timestamp", "@timestamp")
_BARE_VALUE_PATTERN = re.compile(r'[^\s"=]+')


def format_log_line(line: str) -> str:
    """Return the line in readable form, with every field. A line that is no JSON log record stays as it is."""
    prefix, brace, remainder = line.partition("{")
    try:
        fields: dict[str, JsonValue] = json.loads(brace + remainder, parse_float=str)
    except ValueError, RecursionError:
        return line
    timestamp = _take_text_field(fields, _TIME_FIELDS)
    level = _take_text_field(fields, _LEVEL_FIELDS)
    message = _take_text_field(fields, _MESSAGE_FIELDS)
    if not message or not (timestamp or level):
        return line
    pairs = [f"{_format_value(name)}={_format_value(value)}" for name, value in fields.items()]
    readable_line = prefix + " ".join(filter(None, (timestamp, level.upper(), message, *pairs)))
    # Decoding can bring back line breaks, control characters and lone surrogates.
    return "".join(char if char.isprintable() else ascii(char)[1:-1] for char in readable_line)


def _take_text_field(fields: dict[str, JsonValue], names: tuple[str, ...]) -> str:
    name = next((name for name in names if isinstance(fields.get(name), str)), None)
    return "" if name is None else str(fields.pop(name))


def _format_value(value: JsonValue) -> str:
    if isinstance(value, str) and _BARE_VALUE_PATTERN.fullmatch(value):
        return value
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))
