"""Flattens the fields of a structured log line or store record, and separates the fields that the application
wrote from those that the log shipper (the agent that collects logs) added.
"""

from __future__ import annotations

import json
import math
from collections.abc import Mapping

from pydantic import JsonValue

from interlock.tools.sources.logs.levels import LEVEL_FIELDS, parse_level_field
from interlock.tools.sources.logs.names import LABEL_NAMES_BY_CONCEPT

MAX_LABELS = 60
MAX_LABEL_LENGTH = 4_000
REASON_FIELDS = (
    *("error", "err", "error.message", "err.message", "exception", "exception.message", "reason", "cause", "@x", "exc_info"),
    *("stack_trace", "stacktrace", "stack", "error.stack_trace", "error.stack", "err.stack", "exception.stacktrace"),
)  # fmt: skip
"""Fields that give the reason for an error, in addition to the message."""
_MAX_DEPTH = 8
GUESSED_LEVEL_FIELDS = frozenset({"detected_level", "severity", "priority", "status"})
"""Level fields that a store or shipper fills with a guess or a default."""
_STANDARD_FIELDS = frozenset(
    variant
    for names in LABEL_NAMES_BY_CONCEPT.values()
    for name in names
    for variant in (name, name.replace(".", "_"))
)
_SHIPPER_FIELD_PREFIXES = (
    *("kubernetes.", "kubernetes_", "k8s.", "k8s_", "resource.", "docker.", "container.", "orchestrator.", "cloud.", "host."),
    *("agent.", "elastic_agent.", "ecs.", "input.", "data_stream.", "event.", "log.file.", "log_processed.", "attributes.log."),
    *("attributes.data_stream.", "instrumentationScope.", "_"),
)  # fmt: skip
_SHIPPER_FIELDS = frozenset(
    {
        "stream",
        "logtag",
        "log.offset",
        "source_type",
        "file",
        "@version",
        "observedTimestamp",
        "timestamp_end",
    }
)


def flatten_record(record: Mapping[str, JsonValue], prefix: str = "", depth: int = 0) -> dict[str, JsonValue]:
    """Flatten nested objects, so that `{"a": {"b": 1}}` becomes `{"a.b": 1}`. Null values are dropped.

    Objects nested deeper than `_MAX_DEPTH` are kept as values.
    """
    fields: dict[str, JsonValue] = {}
    for key, value in record.items():
        if isinstance(value, dict) and depth < _MAX_DEPTH:
            fields.update(flatten_record(value, f"{prefix}{key}.", depth + 1))
        elif value is not None:
            fields[prefix + key] = value
    return fields


def flatten_record_to_strings(record: Mapping[str, JsonValue]) -> dict[str, str]:
    """Flatten a record and convert every value to a string."""
    return {name: stringify_json_value(value) for name, value in flatten_record(record).items()}


def stringify_json_value(value: JsonValue) -> str:
    """Return a string unchanged, and any other value as JSON."""
    if type(value) is int or (type(value) is float and math.isfinite(value)):
        return repr(value)  # the same text, at a tenth of the cost
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


def is_application_field(name: str) -> bool:
    """Return whether a field is neither a standard one (message, time, level, origin) nor a log shipper's."""
    return not (
        name in _STANDARD_FIELDS or name in _SHIPPER_FIELDS or name.startswith(_SHIPPER_FIELD_PREFIXES)
    )


def select_label_fields(fields: Mapping[str, str], configured_names: Mapping[str, str]) -> dict[str, str]:
    """Return at most `MAX_LABELS` fields, with long values truncated.

    If there are too many, the fields that identify the line's origin are preferred, and shipper fields are
    dropped first.
    """
    names = [*fields]
    if len(names) > MAX_LABELS:
        names.sort(
            key=lambda name: (
                name not in _STANDARD_FIELDS and name not in configured_names.values(),
                not is_application_field(name),
            )
        )
    return {name: fields[name][:MAX_LABEL_LENGTH] for name in names[:MAX_LABELS]}


def read_level_from_fields(
    fields: Mapping[str, str], configured_names: Mapping[str, str]
) -> tuple[str, bool]:
    """Return the level in a record's fields ('' if none), and whether it takes precedence over a marker in
    the text.
    """
    if name := configured_names.get("level"):
        return parse_level_field(name, fields.get(name, "")), True
    lowercase_fields = {name.lower(): value for name, value in fields.items()}
    candidates = (
        (parse_level_field(name, lowercase_fields[name]), name not in GUESSED_LEVEL_FIELDS)
        for name in LEVEL_FIELDS
        if name in lowercase_fields
    )
    # A syslog daemon gives the lines of a file the priority notice.
    return next(
        (candidate for candidate in candidates if candidate[0] and candidate != ("notice", False)),
        ("", False),
    )
