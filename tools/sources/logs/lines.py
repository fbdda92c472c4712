"""Parses log lines for files, pods and stores.

It unwraps envelopes (the headers or JSON that a container runtime, syslog or log shipper puts around a line)
and then reads the time, level and fields.

Threat: a line crafted to stop the parser, such as a malformed, huge or deeply nested line, or one with
unexpected types. Guarantee: `parse_log_line` returns a line that fits no format with its text. Values that it
does not state are left empty.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from functools import lru_cache

from pydantic import JsonValue

from interlock.core.formats import large_json
from interlock.core.redaction.control import strip_control_characters
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.core.text.progress_bars import remove_progress_bars
from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.fields import (
    GUESSED_LEVEL_FIELDS,
    flatten_record,
    is_application_field,
    stringify_json_value,
)
from interlock.tools.sources.logs.levels import (
    LEVEL_FIELDS,
    SYSLOG_LEVELS,
    detect_line_level,
    is_indented_trace_row,
    normalise_level_name,
    parse_level_field,
)
from interlock.tools.sources.logs.names import find_first_concept_label
from interlock.tools.sources.logs.times import (
    UTC_DEFAULTS,
    TimeDefaults,
    find_line_timestamp,
    parse_timestamp_value,
)

MESSAGE_KEYS = (
    *("message", "msg", "log", "text", "@m", "@mt", "@message", "event", "short_message", "body", "body.text", "_msg"),
    *("body.stringvalue", "fields.message", "@fields.msg", "textpayload", "jsonpayload.message", "renderedmessage", "messagetemplate"),
)  # fmt: skip
_TIME_KEYS = (
    *("timestamp", "@timestamp", "time", "ts", "date", "@t", "t", "t.$date", "datetime", "datetime.date", "asctime", "_time"),
    *("timemillis", "instant.epochsecond", "timestamp.seconds", "timeunixnano", "__realtime_timestamp", "record.time.timestamp"),
    *("eventtime", "start_time", "startutc", "time_iso8601", "time_local", "requestreceivedtimestamp", "created"),
    *("started_at", "edgestarttimestamp"),
)  # fmt: skip
_CONCEPT_AND_RANK_BY_KEY = {
    key: (concept, rank)
    for concept, keys in (
        ("message", MESSAGE_KEYS),
        ("time", _TIME_KEYS),
        ("level", tuple(LEVEL_FIELDS)),
        ("service", ("service", "service.name", "app", "logger")),
        ("host", ("host", "hostname", "host.name", "_hostname")),
    )
    for rank, key in enumerate(keys)
}
"""Maps each lower-case key of a JSON line to the concept that it holds and its rank. The lowest rank wins."""
_STATUS_RANK = _CONCEPT_AND_RANK_BY_KEY["status"][1]
_UNFLATTENED_KEYS = ("message", "msg", "tags")
_CRI_HEADER_PATTERN = re.compile(
    r"(\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:\d\d)) (?:stdout|stderr) [FP] ?"
)
_CONTAINER_PREFIX_PATTERN = re.compile(r"([a-z][\w.-]{0,80}) {1,60}\| ?|\[pod/([\w.-]{1,253})/[\w-]{1,63}\] ")
"""Matches the line prefix of `docker compose logs` and `kubectl logs --prefix`."""
_SYSLOG_HEADER_PATTERN = re.compile(
    r"(?:<(\d{1,3})>)?([A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d(?:\.\d{1,6})?) (\S{1,255}) ([^\s:\[]{1,80})(?:\[\d{1,10}\])?: "
    r"|(?:\d{1,6} )?<(\d{1,3})>1 (\S{1,40}) (\S{1,255}) (\S{1,48}) \S{1,128} \S{1,32} (?:-|(?:\[[^\]]{0,2000}\]){1,20})? ?"
)
_PRIORITY_PATTERN = re.compile(r"<(\d{1,3})>")
_CEE_PREFIX = "@cee:"
"""The prefix that tells a syslog daemon that JSON follows."""
_STRING_OR_MARKER_PATTERN = re.compile(rf'"(?:[^"\\]++|\\.)*+"?|{MARKER_TEXT_PATTERN.pattern}', re.DOTALL)
_MAX_ENVELOPE_DEPTH = 3
"""Maximum number of nested envelopes that are unwrapped."""
_MAX_CACHED_LINE_LENGTH = 8_000
"""Line length, in characters, below which the classification of a line's keys is cached."""
_KnownKeys = tuple[tuple[str, int, str], ...]


@dataclass(slots=True)
class ParsedLine:
    """The parsed content of a log line.

    `text` is the line as the application wrote it, without envelopes. `message` is the text without the
    leading time. For a JSON line, `message` is its message and `fields` holds the rest. `has_explicit_level`
    is true if the line states its level; otherwise the level is guessed from its words. `origin` holds the
    namespace, pod and container from a shipper's envelope.
    """

    text: str
    message: str
    at: datetime | None = None
    level: str = ""
    has_explicit_level: bool = False
    service: str = ""
    host: str = ""
    tags: tuple[str, ...] = ()
    fields: Mapping[str, JsonValue] = field(default_factory=dict)
    origin: Mapping[str, str] = field(default_factory=dict)
    is_structured_record: bool = False

    def to_log_line(self, path: str, line_number: int, service: str = "", source: str = "") -> LogLine:
        """Convert this to the LogLine of a file. `service` is the service that the file belongs to."""
        origin_tags = tuple(f"{key}:{value}" for key, value in self.origin.items()) if self.origin else ()
        return LogLine(
            self.at, self.level, self.service or service, self.origin.get("pod") or self.host, self.message,
            self.tags + origin_tags, path, line_number, source, fields=self.fields,
            is_structured_record=self.is_structured_record,
        )  # fmt: skip


def parse_log_line(text: str, time_defaults: TimeDefaults = UTC_DEFAULTS, depth: int = 0) -> ParsedLine:
    """Parse one log line, given without its line ending."""
    text = remove_progress_bars(text) if "\r" in text else text
    text = strip_control_characters(text).text if "\x1b" in text else text
    if text.startswith("{") and (record := parse_json_object(text)):
        return _parse_structured_record(text, record, time_defaults, depth)
    if depth < _MAX_ENVELOPE_DEPTH and (
        unwrapped_line := _parse_line_with_header(text, time_defaults, depth + 1)
    ):
        return unwrapped_line
    timestamp, time_end = find_line_timestamp(text, time_defaults)
    remainder = text[time_end:]
    if time_end and remainder.startswith((" ", "\t")):
        remainder = remainder[1:]
    if (
        time_end
        and remainder.startswith("{")
        and depth < _MAX_ENVELOPE_DEPTH
        and (record := parse_json_object(remainder))
    ):
        parsed_line = _parse_structured_record(text, record, time_defaults, depth + 1)
        parsed_line.at = timestamp
        return parsed_line
    remainder = remainder.lstrip() if time_end and not is_indented_trace_row(remainder) else remainder
    level, has_explicit_level = detect_line_level(remainder)
    # some level markers start inside the timestamp.
    if time_end and not has_explicit_level and (full_line_level := detect_line_level(text))[1]:
        level, has_explicit_level = full_line_level
    return ParsedLine(text, remainder, timestamp, level, has_explicit_level)


def may_have_envelope(text: str) -> bool:
    """Return False only if parsing keeps a printable text as the line's `text`."""
    return "{" in text or " std" in text[:45]


def parse_json_log_line(line: str, path: str, line_number: int) -> LogLine | None:
    """Parse one JSON Lines record. Return None if the line is not a JSON object with a field."""
    record = parse_json_object(line)
    if not record:
        return None
    return _parse_structured_record(line, record, UTC_DEFAULTS, 0).to_log_line(path, line_number)


def _parse_line_with_header(text: str, time_defaults: TimeDefaults, depth: int) -> ParsedLine | None:
    """Parse a line that has a header from a container runtime or a daemon. Return None if it has none.

    The header's time is exact, so it takes precedence.
    """
    if " std" in text[:45] and (cri_match := _CRI_HEADER_PATTERN.match(text)):
        inner = parse_log_line(text[cri_match.end() :], time_defaults, depth)
        inner.at = parse_timestamp_value(cri_match[1]) or inner.at
        return inner
    if syslog_match := _SYSLOG_HEADER_PATTERN.match(text):
        priority, time_text, host, program = (
            syslog_match.groups()[:4] if syslog_match[2] else syslog_match.groups()[4:]
        )
        inner = parse_log_line(text[syslog_match.end() :], time_defaults, depth)
        inner.text, inner.at, inner.host, inner.service = (
            text,
            parse_timestamp_value(time_text, time_defaults) or inner.at,
            host,
            program,
        )
        return _apply_syslog_priority(inner, priority)
    if priority := _PRIORITY_PATTERN.match(text):
        inner = parse_log_line(text[priority.end() :], time_defaults, depth)
        inner.text = text
        return _apply_syslog_priority(inner, priority[1])
    if text.startswith(_CEE_PREFIX):
        inner = parse_log_line(text.removeprefix(_CEE_PREFIX).lstrip(), time_defaults, depth)
        inner.text = text
        return inner
    if (prefix_match := _CONTAINER_PREFIX_PATTERN.match(text)) and not normalise_level_name(
        prefix_match[1] or ""
    ):
        inner = parse_log_line(text[prefix_match.end() :], time_defaults, depth)
        inner.text, inner.host = text, prefix_match[1] or prefix_match[2]
        return inner
    return None


def _apply_syslog_priority(parsed_line: ParsedLine, priority: str | None) -> ParsedLine:
    """Set the level from a syslog priority (facility * 8 + severity), unless the line states its level.

    A daemon gives all output of a program the same priority, so the program's marker takes precedence.
    """
    if priority and not parsed_line.has_explicit_level:
        parsed_line.level, parsed_line.has_explicit_level = SYSLOG_LEVELS[int(priority) % 8], True
    return parsed_line


def parse_json_object(text: str) -> dict[str, JsonValue] | None:
    try:
        document = large_json.parse_large_json(text)
    except ValueError, RecursionError:
        quoted_text = _quote_bare_markers(text) if "<" in text else text
        return None if quoted_text == text else parse_json_object(quoted_text)
    return document if isinstance(document, dict) else None


def _quote_bare_markers(text: str) -> str:
    """Make a line JSON again in which a marker has replaced a number."""
    return _STRING_OR_MARKER_PATTERN.sub(
        lambda token: f'"{token[0]}"' if token[0][0] == "<" else token[0], text
    )


def _parse_structured_record(
    text: str, record: dict[str, JsonValue], time_defaults: TimeDefaults, depth: int
) -> ParsedLine:
    """Parse a decoded JSON log record. If its message is missing or blank, the whole line becomes the message."""
    unflattened_fields = {
        key: value for key in _UNFLATTENED_KEYS if (value := record.pop(key, None)) is not None
    }
    fields = unflattened_fields | flatten_record(record)
    parsed_line = ParsedLine(text, text, tags=_parse_tags(fields.pop("tags")) if "tags" in fields else ())
    known_keys, has_shipper_keys = (
        classify_record_keys(tuple(fields))
        if len(text) < _MAX_CACHED_LINE_LENGTH
        else classify_record_keys.__wrapped__(tuple(fields))
    )
    key_by_concept = _extract_standard_fields(known_keys, fields, parsed_line, time_defaults)
    is_envelope = has_shipper_keys or (key_by_concept.get("message") == "log" and "stream" in fields)
    if is_envelope:
        origin_field_names = {
            concept: find_first_concept_label(concept, fields, {})
            for concept in ("namespace", "pod", "container")
        }
        parsed_line.origin = {
            origin_concept: stringify_json_value(fields[name])
            for origin_concept, name in origin_field_names.items()
            if name and name != origin_concept
        }
    if "message" not in key_by_concept or not (is_envelope or parsed_line.message.strip()):
        parsed_line.message = text
        parsed_line.is_structured_record = True
        return parsed_line
    parsed_line.fields = fields
    if is_envelope:
        parsed_line.text = parsed_line.message = parsed_line.message.rstrip("\r\n")
        # An unknown level stays, so that a search by level can name it.
        parsed_line.fields = {
            name: value
            for name, value in fields.items()
            if is_application_field(name)
            or (value and not parsed_line.level and name.lower() in LEVEL_FIELDS)
        }
    if (is_envelope or not parsed_line.has_explicit_level) and depth < _MAX_ENVELOPE_DEPTH:
        _merge_inner_line(
            parsed_line,
            parse_log_line(parsed_line.message, time_defaults, depth + 1),
            is_envelope=is_envelope,
        )
    # Serilog omits the level when it is Information.
    if not parsed_line.level and key_by_concept["message"] in (
        "@m",
        "@mt",
    ):
        parsed_line.level, parsed_line.has_explicit_level = "info", True
    return parsed_line


@lru_cache(maxsize=256)
def classify_record_keys(keys: tuple[str, ...]) -> tuple[_KnownKeys, bool]:
    """Return the known keys, most reliable first, and whether a shipper added keys of its own.

    The result is cached, because the lines of one program have few distinct key sets.
    """
    known_keys = sorted(
        (*concept_and_rank, key)
        for key in keys
        if (concept_and_rank := _CONCEPT_AND_RANK_BY_KEY.get(key.lower()))
    )
    return tuple(known_keys), any(key.startswith(("kubernetes.", "k8s.")) for key in keys)


def _extract_standard_fields(
    known_keys: _KnownKeys, fields: dict[str, JsonValue], parsed_line: ParsedLine, time_defaults: TimeDefaults
) -> dict[str, str]:
    """Move the message, time, level, service and host from `fields` into `parsed_line`.

    Return the key used for each. An HTTP status that gives the level also stays in `fields`.
    """
    key_by_concept: dict[str, str] = {}
    for concept, rank, key in known_keys:
        if concept in key_by_concept:
            continue
        value = fields[key]
        if concept == "time":
            parsed_line.at = parse_timestamp_value(value, time_defaults)
            if parsed_line.at is None:
                continue
        elif concept == "level":
            parsed_line.level = parse_level_field(key, stringify_json_value(value))
            parsed_line.has_explicit_level = bool(parsed_line.level)
            if not parsed_line.level:
                continue
            # A shipper gives each row of a stack trace a level too: a guessed one, or syslog's single digit.
            parsed_line.is_structured_record = (
                key.lower() not in GUESSED_LEVEL_FIELDS and len(stringify_json_value(value)) > 1
            )
        elif concept == "message":
            parsed_line.message = stringify_json_value(value)
        else:
            setattr(parsed_line, concept, " ".join(stringify_json_value(value).split()))
        key_by_concept[concept] = key
        if concept != "level" or rank < _STATUS_RANK or not stringify_json_value(value).isdigit():
            del fields[key]
    return key_by_concept


def _merge_inner_line(outer: ParsedLine, inner: ParsedLine, *, is_envelope: bool) -> None:
    """Complete the outer record from its parsed message, which may itself be a full application log line."""
    outer.at = outer.at or inner.at
    if inner.has_explicit_level or not outer.level:
        outer.level, outer.has_explicit_level = inner.level, inner.has_explicit_level
    if is_envelope:
        outer.text, outer.message, outer.service = inner.text, inner.message, outer.service or inner.service
        outer.fields = {**outer.fields, **inner.fields}
        outer.is_structured_record = inner.is_structured_record


def _parse_tags(raw_tags: JsonValue) -> tuple[str, ...]:
    if isinstance(raw_tags, str):
        raw_tags = [*raw_tags.split(",")]
    if isinstance(raw_tags, dict):
        raw_tags = [
            f"{key}:{tag_value}" for key, tag_value in raw_tags.items() if isinstance(tag_value, str | int)
        ]
    return (
        tuple(tag.strip() for tag in raw_tags if isinstance(tag, str)) if isinstance(raw_tags, list) else ()
    )
