"""Says which parts of a manifest replace the live value whole, so that a removed entry does not stay unnoticed."""

from __future__ import annotations

from pydantic import JsonValue

from interlock.approvals.clusters.field_merge import (
    DIRECTIVE,
    NAMED_LISTS,
    ORDER_DIRECTIVE,
    Document,
    find_entry_key,
    index_entries,
)
from interlock.core.clusters.object_diff import Object

_MERGED_LISTS = (*NAMED_LISTS, "volumeMounts")
_REPLACE: Document = {DIRECTIVE: "replace"}


def mark_whole_values(fields: Object, live: Object) -> Document:
    """Return the fields with a directive on each selector, and on each list that is not merged by name.

    In a merged list, the manifest's entries get the manifest's order.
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
    entry_key = find_entry_key(key, [*live_entries, *entries])
    if entry_key is None:  # A list without names, or with a directive of its own, is replaced anyway.
        return entries
    if key not in _MERGED_LISTS:
        has_directive = any(isinstance(entry, dict) and DIRECTIVE in entry for entry in entries)
        return entries if has_directive else [_REPLACE, *entries]
    live_by_name = index_entries(live_entries, entry_key)
    marked_entries: list[JsonValue] = [
        mark_whole_values(entry, live_by_name.get(str(entry[entry_key]), {}))
        for entry in entries
        if isinstance(entry, dict)
    ]
    # Even one variable may have to follow another that it refers to.
    has_order = len(entries) > 1 or (key == "env" and "$(" in str(entries))
    return [ORDER_DIRECTIVE, *marked_entries] if has_order else marked_entries
