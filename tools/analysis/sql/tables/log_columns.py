"""The columns of log lines. Each cell is computed only if the query uses it, because there may be millions."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache

import orjson
from pydantic import JsonValue

from interlock.tools.analysis.sql.messages import JSON, REAL, TEXT, TIME, TIME_COLUMN, WHOLE
from interlock.tools.sources.logs.access_lines import parse_access_log_line
from interlock.tools.sources.logs.counts import parse_duration_ms
from interlock.tools.sources.logs.fields import flatten_record
from interlock.tools.sources.logs.lines import parse_json_object, parse_log_line
from interlock.tools.sources.logs.multiline import cut_record_head
from interlock.tools.sources.logs.records import LOGFMT_PAIR_PATTERN, parse_logfmt_pairs
from interlock.tools.sources.logs.status_fields import read_http_status

LOG_TYPES = {
    TIME_COLUMN: TIME,
    **dict.fromkeys(("namespace", "workload", "pod", "container", "level"), TEXT),
    "status": WHOLE,
    "duration_ms": REAL,
    "message": TEXT,
    "fields": JSON,
}
FREE_TEXT_COLUMNS = frozenset({"message", "full_text", "fields"})
"""A query that uses one of these needs redacted lines. The other cells are times, names, levels and small numbers."""
_DURATION_NAME_PATTERN = re.compile(
    r"(?i)(?:duration|latency|elapsed|took|(?:response|request)_?time)_?(ms|s|seconds|)"
)
_DURATION_PATTERN = re.compile(
    r"(?:([0-9]{1,4})h)?(?:([0-9]{1,4})m)?([0-9]{1,9}(?:\.[0-9]{1,20})?) ?(ms|s|µs|us|ns|)"
)
"""Go writes a long duration as `1m30s`."""
_MILLISECONDS = {"ms": 1, "s": 1000, "seconds": 1000, "µs": 0.001, "us": 0.001, "ns": 1e-6}
_MAX_DURATION = 10**9
Fields = Mapping[str, JsonValue]


def iter_log_rows(
    columns: Sequence[str],
    lines: Iterable[tuple[object, str]],
    known_cells: Mapping[str, object],
    known_fields: Fields | None = None,
) -> Iterator[list[object]]:
    """Yield a row for each time and text. All lines share the known cells and fields."""
    cells = dict(known_cells)
    needs_fields = not {"status", "duration_ms", "fields"}.isdisjoint(columns)
    needs_typed_fields = not {"status", "duration_ms"}.isdisjoint(columns)
    needs_level = "level" in columns and "level" not in known_cells
    needs_duration = "duration_ms" in columns
    for at, text in lines:
        cells[TIME_COLUMN] = at
        cells["message"] = known_cells.get("message", text)
        cells["full_text"] = known_cells.get("full_text", text)
        head = cut_record_head(text) if "\n" in text else text
        if needs_level:
            cells["level"] = parse_log_line(head).level or None
        if needs_fields:
            fields = {**_parse_fields(head), **known_fields} if known_fields else _parse_fields(head)
            cells["fields"] = fields
        if needs_typed_fields:
            cells["status"] = read_http_status(fields)
        if needs_duration:
            duration_name, unit = _find_duration_field(tuple(fields))
            if duration_name:
                cells["duration_ms"] = _convert_duration(fields[duration_name], unit)
            else:
                cells["duration_ms"] = _find_request_duration(head) if cells["status"] else None
        yield [*map(cells.get, columns)]


def pick_fields(texts: Iterable[str], keys: Sequence[str]) -> list[Fields]:
    """Return the cell `fields` of each text, with only these keys."""
    records = (_parse_fields(cut_record_head(text) if "\n" in text else text) for text in texts)
    if len(keys) == 1:
        (key,) = keys
        return [{key: record.get(key)} for record in records]
    return [{key: record.get(key) for key in keys} for record in records]


def _find_request_duration(text: str) -> float | None:
    """Search only the free words of a request's line, because a field such as `ttl=300s` is no duration."""
    return parse_duration_ms(LOGFMT_PAIR_PATTERN.sub("", text.partition("{")[0]))


def _parse_fields(text: str) -> Fields:
    if text.rfind("{") == 0 and text[-1] == "}":  # most lines are one flat object
        try:
            return orjson.loads(text)  # type: ignore[no-any-return]
        except orjson.JSONDecodeError:
            pass
    start = text.find("{")
    if (
        start >= 0
        and text[start - 1] != "="
        and text.endswith("}")
        and (record := parse_json_object(text[start:]))
    ):
        record = flatten_record(record) if text.count("{") > 1 else record
        return {**record, **_parse_fields(text[:start])} if start else record
    fields = parse_logfmt_pairs(text)
    if "/" in text and "status" not in fields and (request := parse_access_log_line(text)):
        return {"method": request.method, "path": request.path, "status": request.status, **fields}
    return fields


@lru_cache(maxsize=256)
def _find_duration_field(names: tuple[str, ...]) -> tuple[str, str]:
    """Return the name of the duration, and the unit that this name states."""
    duration = next(filter(None, map(_DURATION_NAME_PATTERN.fullmatch, names)), None)
    return (duration[0], duration[1].lower()) if duration else ("", "")


def _convert_duration(value: JsonValue, unit: str) -> float | None:
    """Return None if neither the name nor the value states the unit."""
    if isinstance(value, str) and (match := _DURATION_PATTERN.fullmatch(value)):
        value = int(match[1] or 0) * 3600 + int(match[2] or 0) * 60 + float(match[3])
        unit = match[4] or unit
    if unit and isinstance(value, (int, float)) and 0 <= value < _MAX_DURATION:
        return round(value * _MILLISECONDS[unit], 6)
    return None
