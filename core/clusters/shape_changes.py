"""Finds what a list of changed values leaves open: whether a block is left empty or is gone, and where a new
list entry stands.

The difference matters. A NetworkPolicy with `ingress: [{}]` admits everyone, and one with `ingress: []` admits
nobody. A shape change holds no value of the object, so it needs no masking.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from pydantic import JsonValue

NOTHING = "(nothing)"
# Go writes an unset time as null, and other clients leave it out.
_UNSET_TIME_KEY = "creationTimestamp"


@dataclass(frozen=True)
class ShapeChange:
    """A block before and after, as display text.

    It is signed if it departs from the usual reading of a diff, in which a block goes with its last field.
    """

    path: tuple[str, ...]
    before: str
    after: str
    is_signed: bool = True


def iter_shape_changes(path: tuple[str, ...], before: JsonValue, after: JsonValue) -> Iterator[ShapeChange]:
    """Yield the shape changes within two values. None stands for an absent value."""
    if isinstance(after, dict | list) and isinstance(before, type(after) | None):
        if before and not after and path:
            yield ShapeChange(path, _format_shape(before), _format_shape(after))
        old_children, new_children = _pair_children(before, after)
        yield from _iter_new_positions(path, old_children, new_children, after)
        for key in {**old_children, **new_children}:
            yield from _iter_child_changes((*path, key), old_children, new_children)


def _pair_children(before: JsonValue, after: JsonValue) -> tuple[dict[str, JsonValue], dict[str, JsonValue]]:
    """Return the children of two mappings or two lists by their path segments.

    List entries go by name if all have different names, and otherwise by index.
    """
    if isinstance(before, dict) or isinstance(after, dict):
        return (before if isinstance(before, dict) else {}), (after if isinstance(after, dict) else {})
    old_entries = before if isinstance(before, list) else []
    new_entries = after if isinstance(after, list) else []
    old_by_name = index_elements_by_name(old_entries)
    new_by_name = index_elements_by_name(new_entries)
    if old_by_name is None or new_by_name is None:
        old_by_name = {str(index): entry for index, entry in enumerate(old_entries)}
        new_by_name = {str(index): entry for index, entry in enumerate(new_entries)}
    old_children = {f"[{name}]": entry for name, entry in old_by_name.items()}
    return old_children, {f"[{name}]": entry for name, entry in new_by_name.items()}


def index_elements_by_name(elements: list[JsonValue]) -> dict[str, JsonValue] | None:
    """Return the entries of a list by name, or None unless each has a name of its own."""
    by_name: dict[str, JsonValue] = {}
    for element in elements:
        name = element.get("name") if isinstance(element, dict) else None
        if not isinstance(name, str) or name in by_name:
            return None
        by_name[name] = element
    return by_name


def _iter_child_changes(
    path: tuple[str, ...], old_siblings: Mapping[str, JsonValue], new_siblings: Mapping[str, JsonValue]
) -> Iterator[ShapeChange]:
    key = path[-1]
    before = old_siblings.get(key)
    after = new_siblings.get(key)
    if after is not None:
        yield from iter_shape_changes(path, before, after)
        return
    old_shape = _format_shape(before) if key in old_siblings else NOTHING
    new_shape = "null" if key in new_siblings else NOTHING
    if "null" in (old_shape, new_shape):
        if old_shape != new_shape and key != _UNSET_TIME_KEY:
            yield ShapeChange(path, old_shape, new_shape)
    elif _is_selector_or_rule(key, before):
        yield ShapeChange(path, old_shape, NOTHING, is_signed=False)


def _is_selector_or_rule(key: str, block: JsonValue) -> bool:
    """Return whether a block may mean everything when it is empty, and nothing when it is absent."""
    if isinstance(block, list):
        return any(_is_selector_or_rule("[0]", entry) for entry in block)
    if not block or not isinstance(block, dict):
        return False
    return key.lower().endswith("selector") or (key.startswith("[") and "name" not in block)


def _iter_new_positions(
    path: tuple[str, ...],
    old_children: Mapping[str, JsonValue],
    new_children: Mapping[str, JsonValue],
    after: JsonValue,
) -> Iterator[ShapeChange]:
    """Say where new named entries stand, unless they are at the end and in the order of the diff's lines."""
    if not isinstance(after, list):
        return
    keys = list(new_children)
    added_keys = [key for key in keys if key not in old_children]
    is_indexed = keys == [f"[{index}]" for index in range(len(keys))]
    if added_keys and not is_indexed and keys[-len(added_keys) :] != sorted(added_keys):
        positions = (f"{key} at {number}" for number, key in enumerate(keys, 1) if key not in old_children)
        yield ShapeChange(path, "[…]", f"{', '.join(positions)} of {len(keys)}", is_signed=False)


def _format_shape(value: JsonValue) -> str:
    if isinstance(value, dict):
        return "{…}" if value else "{}"
    if isinstance(value, list):
        return "[…]" if value else "[]"
    return "null" if value is None else "…"
