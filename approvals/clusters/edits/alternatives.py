"""Removes the fields that an edit's new choice excludes, as `kubectl apply` does with the strategy `retainKeys`.

Kubernetes has two forms of choice: a `type` that names its sibling, and the one source of a volume.
"""

from __future__ import annotations

from pydantic import JsonValue

from interlock.approvals.clusters.field_merge import DIRECTIVE, Document, index_entries
from interlock.core.clusters.object_diff import Object


def names_choice(fields: Object) -> bool:
    """Return whether the fields may make a choice. Only then is the live object needed."""
    children = (value for value in fields.values() if isinstance(value, dict))
    return "type" in fields or "volumes" in fields or any(map(names_choice, children))


def remove_excluded_fields(fields: Object, live: Object) -> Document:
    """Return the fields with null for each live alternative that they replace and do not name."""
    completed = {key: _complete_value(key, value, live.get(key)) for key, value in fields.items()}
    old_type = live.get("type")
    if isinstance(old_type, str) and fields.get("type") not in (None, old_type):
        member = old_type[:1].lower() + old_type[1:]
        # A Service's `clusterIP` is no mapping, and outlives the type ClusterIP.
        if isinstance(live.get(member), dict):
            completed.setdefault(member, None)
    return completed


def _complete_value(key: str, value: JsonValue, live_value: JsonValue) -> JsonValue:
    if isinstance(value, dict) and isinstance(live_value, dict):
        return remove_excluded_fields(value, live_value)
    if key != "volumes" or not isinstance(value, list) or not isinstance(live_value, list):
        return value
    if {DIRECTIVE: "replace"} in value:
        return value
    live_by_name = index_entries(live_value, "name")
    return [
        _replace_source(volume, live_by_name.get(str(volume.get("name")), {}))
        if isinstance(volume, dict)
        else volume
        for volume in value
    ]


def _replace_source(volume: Document, live_volume: Document) -> Document:
    old_sources, new_sources = (
        {key for key, value in entry.items() if isinstance(value, dict)} for entry in (live_volume, volume)
    )
    if len(old_sources) != 1 or not new_sources:
        return volume
    return dict.fromkeys(old_sources) | volume
