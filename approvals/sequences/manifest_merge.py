"""Says which parts of a manifest replace the live value whole, so that a removed entry does not stay unnoticed."""

from __future__ import annotations

from pydantic import JsonValue

from interlock.approvals.clusters.field_merge import (
    DIRECTIVE,
    NAMED_LISTS,
    Document,
    find_entry_key,
    index_entries,
)
from interlock.core.clusters.object_diff import Object

_MERGED_LISTS = (*NAMED_LISTS, "volumeMounts")
_REPLACE: Document = {DIRECTIVE: "replace"}


def mark_whole_values(fields: Object, live: Object) -> Document:
    """Return the fields with a directive on each selector, and on each list that is not merged by name.

    A list that is merged is replaced too if it names every live entry, and merging would give another order.
    """
    return {key: _mark_value(key, value, live.get(key)) for key, value in fields.items()}


def _mark_value(key: str, value: JsonValue, live_value: JsonValue) -> JsonValue:
    if value == live_value:
        return value
    if isinstance(value, dict) and isinstance(live_value, dict):
        if key == "selector" or key.endswith("Selector"):
            return _REPLACE | value
        return mark_whole_values(value, live_value)
    if isinstance(value, list) and isinstance(live_value, list):
        return _mark_list(key, value, live_value)
    return value


def _mark_list(key: str, entries: list[JsonValue], live_entries: list[JsonValue]) -> list[JsonValue]:
    has_directive = any(isinstance(entry, dict) and DIRECTIVE in entry for entry in entries)
    entry_key = find_entry_key(key, [*live_entries, *entries])
    if has_directive or entry_key is None:  # A list without names is replaced anyway.
        return entries
    live_by_name = index_entries(live_entries, entry_key)
    names = list(index_entries(entries, entry_key))
    is_reordered = live_by_name.keys() <= set(names) and names[: len(live_by_name)] != list(live_by_name)
    if key not in _MERGED_LISTS or is_reordered:
        return [_REPLACE, *entries]
    return [
        mark_whole_values(entry, live_by_name.get(str(entry[entry_key]), {}))
        for entry in entries
        if isinstance(entry, dict)
    ]
