"""Selects what a model may read of an alert's payload, beyond its labels and annotations.

Log rows have readers of their own, claims are personal data, and a link can hold a query or a signature.
Each is replaced by a note. The caller must still redact the result.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from pydantic import JsonValue

from interlock.core.formats.json_view import parse_json_or_none

_STANDARD_FIELDS = frozenset(
    {"labels", "annotations", "status", "state", "fingerprint", "generatorURL", "receivers"}
    | {"startsAt", "endsAt", "activeAt", "updatedAt"}
)
_WITHHELD_FIELDS = frozenset({"searchresults", "searchresult", "claims", "caller", "httprequest"})
_LINK_PATTERN = re.compile(r"https?://[^\s\"<>]+", re.IGNORECASE)
_MAX_DEPTH = 12
_OMISSION_NOTE = "(left out)"


def extract_payload(raw_alert: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
    """Return the fields that an alert has beyond Alertmanager's format."""
    fields = {name: value for name, value in raw_alert.items() if name not in _STANDARD_FIELDS}
    return _filter_fields(fields, _MAX_DEPTH)


def _filter_fields(fields: Mapping[str, JsonValue], depth: int) -> dict[str, JsonValue]:
    return {
        name: _OMISSION_NOTE if name.lower() in _WITHHELD_FIELDS else _filter_value(value, depth)
        for name, value in fields.items()
        if value not in (None, "")
    }


def _filter_value(value: JsonValue, depth: int) -> JsonValue:
    if not depth:
        return _OMISSION_NOTE
    if isinstance(value, str) and value.startswith(("{", "[")):  # Azure nests documents as text
        value = parse_json_or_none(value) or value
    if isinstance(value, dict):
        return _filter_fields(value, depth - 1)
    if isinstance(value, list):
        return [_filter_value(element, depth - 1) for element in value]
    return _LINK_PATTERN.sub("(link left out)", value) if isinstance(value, str) else value
