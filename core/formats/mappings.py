"""Builds mappings and JSON values. The fast start of the MCP server uses it, so it must not load pydantic."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from pydantic import JsonValue


def group_items[T, KeyT](items: Iterable[T], get_key: Callable[[T], KeyT]) -> dict[KeyT, list[T]]:
    """Group items by a key, in the order in which they come."""
    groups: dict[KeyT, list[T]] = {}
    for item in items:
        groups.setdefault(get_key(item), []).append(item)
    return groups


def merge_mappings(base: Mapping[str, JsonValue], override: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
    """Merge mappings key by key, at any depth. Lists and scalars are replaced whole, as Helm does too."""
    merged = dict(base)
    for key, value in override.items():
        base_value = merged.get(key)
        if isinstance(base_value, dict) and isinstance(value, dict):
            merged[key] = merge_mappings(base_value, value)
        else:
            merged[key] = value
    return merged


def nest_mapping(path: Sequence[str], mapping: dict[str, JsonValue]) -> dict[str, JsonValue]:
    for key in reversed(path):
        mapping = {key: mapping}
    return mapping


def map_json_strings(value: JsonValue, convert: Callable[[str], JsonValue]) -> JsonValue:
    """Convert the strings at any depth, without the keys."""
    if isinstance(value, dict):
        return {key: map_json_strings(child, convert) for key, child in value.items()}
    if isinstance(value, list):
        return [map_json_strings(child, convert) for child in value]
    return convert(value) if isinstance(value, str) else value
