"""Merges requested fields into an object, in the manner of a strategic merge patch.

The merge is computed here because the API server offers none for custom resources. Null removes a field.
List entries are matched by name. `"$patch": "delete"` removes an entry, and `"$patch": "replace"` turns
merging off for a mapping or, as an entry of its own, for a list. Lists without names are replaced.
The entry `"$patch": "order"` also gives the named entries their order.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from pydantic import JsonValue

from interlock.approvals.clusters.patches import build_json_patch_operation
from interlock.core.clusters.object_diff import FieldChange, Object, diff_objects
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.errors import BadInput

Document = dict[str, JsonValue]
DIRECTIVE = "$patch"
ORDER_DIRECTIVE: Document = {DIRECTIVE: "order"}
CONTAINER_LISTS = ("containers", "initContainers")
NAMED_LISTS = (*CONTAINER_LISTS, "env", "volumes")
_ENTRY_KEYS: dict[str, tuple[str, ...]] = {
    "volumeMounts": ("mountPath", "name"),
    "ports": ("name", "containerPort", "port"),
    "hostAliases": ("ip",),
    "subjects": (),  # A name alone identifies none, and Kubernetes replaces the list.
}


def merge_fields(current: Object, fields: Object) -> Document:
    """Return `current` with the fields merged in. Raises BadInput if an entry or a directive is unclear."""
    merged = dict(current)
    if fields.get(DIRECTIVE) == "replace":
        merged = {}
    elif DIRECTIVE in fields:
        raise BadInput(
            f"{DIRECTIVE} must be replace, or delete in a named list entry", hint="null removes a field"
        )
    for key, value in fields.items():
        if value is None:
            merged.pop(key, None)
        elif key != DIRECTIVE:
            merged[key] = _merge_value(key, merged.get(key), value)
            if key in ("requests", "limits") and merged[key] == {}:
                del merged[key]  # The server omits them too.
    return merged


def compute_fields(before: Object, after: Object) -> Document:
    """Return the fields that turn `before` into `after` when they are merged."""
    fields: Document = {key: None for key in before if key not in after}
    for key, new_value in after.items():
        old_value = before.get(key)
        if old_value == new_value:
            continue
        if isinstance(old_value, dict) and isinstance(new_value, dict):
            fields[key] = compute_fields(old_value, new_value)
        elif isinstance(old_value, list) and isinstance(new_value, list):
            fields[key] = _compute_list_entries(key, old_value, new_value)
        else:
            fields[key] = new_value
    return fields


def iter_patch_operations(before: Object, after: Object, path: tuple[str, ...] = ()) -> Iterator[JsonValue]:
    """Yield the JSON patch from `before` to `after`. A changed list is written whole, unless it keeps its containers."""
    for key in sorted({*before, *after}):
        old_value = before.get(key)
        new_value = after.get(key)
        if (*path, key) == ("metadata", "annotations") and old_value:
            new_value = new_value or {}  # The proposal's stamp needs this mapping.
        if old_value == new_value:
            continue
        if isinstance(old_value, dict) and isinstance(new_value, dict):
            yield from iter_patch_operations(old_value, new_value, (*path, key))
        elif container_pairs := _pair_containers(key, old_value, new_value):
            for index, (old_container, new_container) in enumerate(container_pairs):
                yield from iter_patch_operations(old_container, new_container, (*path, key, str(index)))
        elif new_value is None:
            yield build_json_patch_operation("remove", (*path, key))
        else:
            yield build_json_patch_operation("add", (*path, key), new_value)


def list_unmet_fields(current: Object, fields: Object, *, allow_defaults: bool = False) -> list[str]:
    """Return the paths at which the object is not as the fields ask.

    The server omits empty values and rewrites quantities. With `allow_defaults`, it may also have filled in a
    field that was removed or left out.
    """
    try:
        expected = merge_fields(current, fields)
    except BadInput:
        return sorted(fields)
    return [
        change.dotted_path
        for change in diff_objects(current, expected).changes
        if not (allow_defaults and change.after is None) and not _is_stored_as_asked(change)
    ]


def find_entry_key(list_name: str, entries: Sequence[JsonValue]) -> str | None:
    """Return the field that identifies all these entries of a list, or None if they have none in common."""
    for key in _ENTRY_KEYS.get(list_name, ("name",)):
        if all(isinstance(entry, dict) and isinstance(entry.get(key), str | int) for entry in entries):
            return key
    return None


def index_entries(entries: Sequence[JsonValue], key: str) -> dict[str, Document]:
    """Map each entry's key to the entry. Of two with one key the last counts, as it does for variables."""
    return {str(entry.get(key)): entry for entry in entries if isinstance(entry, dict)}


def _pair_containers(key: str, before: JsonValue, after: JsonValue) -> list[tuple[Document, Document]]:
    """Return nothing unless both are lists of the same containers, in the same order."""
    if key not in CONTAINER_LISTS or not isinstance(before, list) or not isinstance(after, list):
        return []
    old_containers, new_containers = index_entries(before, "name"), index_entries(after, "name")
    if [*old_containers] != [*new_containers] or not len(before) == len(after) == len(old_containers):
        return []
    return list(zip(old_containers.values(), new_containers.values(), strict=True))


def _is_stored_as_asked(change: FieldChange) -> bool:
    if change.path[0] in ("metadata", "data") and change.after != {}:
        return json.dumps(change.after) == change.before  # A number is stored as text.
    if not change.after and not change.before:
        return True
    quantity = parse_quantity(change.after)
    return quantity is not None and quantity == parse_quantity(change.before)


def _merge_value(name: str, current: JsonValue, value: JsonValue) -> JsonValue:
    if isinstance(value, dict):
        if isinstance(current, list):
            raise BadInput(f"{name} is a list", hint=f'write "{name}": [{{"name": ...}}]')
        return merge_fields(current if isinstance(current, dict) else {}, value)
    if isinstance(value, list):
        return _merge_list(name, current if isinstance(current, list) else [], value)
    return value


def _merge_list(name: str, current: list[JsonValue], requested: list[JsonValue]) -> list[JsonValue]:
    if ORDER_DIRECTIVE in requested:
        return _merge_in_order(name, current, [entry for entry in requested if entry != ORDER_DIRECTIVE])
    entries = [entry for entry in requested if entry != {DIRECTIVE: "replace"}]
    if not entries or len(entries) < len(requested):
        return entries
    key = find_entry_key(name, [*current, *entries])
    if key is None:
        if name in NAMED_LISTS and current and find_entry_key(name, current):
            raise BadInput(
                f"each entry of {name} needs its name",
                hint=f"there are: {', '.join(index_entries(current, 'name'))}",
            )
        return [_merge_value(name, None, entry) for entry in entries]
    requested_by_key = index_entries(entries, key)
    if len(requested_by_key) < len(entries):
        if not current:
            return entries
        raise BadInput(
            f"two entries of {name} have one {key}",
            hint=f'to set the whole list, add the entry {{"{DIRECTIVE}": "replace"}}',
        )
    return _merge_entries(name, key, current, requested_by_key)


def _merge_in_order(name: str, current: list[JsonValue], requested: list[JsonValue]) -> list[JsonValue]:
    """An existing entry only moves back, so it stays behind all that it may need. The others keep their order."""
    merged = _merge_list(name, current, requested)
    key = find_entry_key(name, [*merged, *requested])
    if key is None:
        return merged
    merged_by_key = index_entries(merged, key)
    if len(merged_by_key) < len(merged):  # Of two variables with one name, the later must stay the later.
        return merged
    requested_order = [identity for identity in index_entries(requested, key) if identity in merged_by_key]
    order = [identity for identity in index_entries(current, key) if identity in merged_by_key]
    for earlier, later in pairwise([identity for identity in requested_order if identity in order]):
        if order.index(later) < order.index(earlier):
            order.remove(later)
            order.insert(order.index(earlier) + 1, later)
    next_index = len(order)
    for identity in reversed(requested_order):
        if identity not in order:
            order.insert(next_index, identity)
        next_index = order.index(identity)
    if name == "env":
        order = _place_referenced_first(order, merged_by_key, [*index_entries(current, key)], requested_order)
    return [merged_by_key[identity] for identity in order]


def _place_referenced_first(
    order: list[str], variables: Mapping[str, Document], live_order: list[str], requested_order: list[str]
) -> list[str]:
    """`$(NAME)` expands only an earlier variable. So NAME moves forward, unless its author wrote it later."""
    visited: set[str] = set()
    placed: list[str] = []

    def place_variable(name: str) -> None:
        if name in visited:
            return
        visited.add(name)
        written_order = requested_order if name in requested_order else live_order
        later_names = written_order[written_order.index(name) :]
        value = str(variables[name].get("value")).replace("$$", "")  # `$$(NAME)` is plain text.
        for other in order:
            if other not in later_names and f"$({other})" in value:
                place_variable(other)
        placed.append(name)

    for name in order:
        place_variable(name)
    return placed


def _merge_entries(
    name: str, key: str, current: list[JsonValue], requested: Mapping[str, Document]
) -> list[JsonValue]:
    current_by_key = index_entries(current, key)
    pending = {identity: entry for identity, entry in requested.items() if entry.get(DIRECTIVE) != "delete"}
    merged: list[JsonValue] = []
    for entry in current:
        identity = str(entry[key]) if isinstance(entry, dict) else ""
        if identity not in requested:
            merged.append(entry)
        elif identity in pending:
            merged.append(_merge_entry(name, current_by_key[identity], pending.pop(identity)))
        elif name != "env" and requested[identity].get(DIRECTIVE) != "delete":
            raise BadInput(
                f"several entries of {name} have the {key} {identity}",
                hint=f'give the whole list, with the entry {{"{DIRECTIVE}": "replace"}}',
            )
    for identity, new_entry in pending.items():
        if name in CONTAINER_LISTS and current and "image" not in new_entry:
            raise BadInput(
                f"there is no container {identity!r}", hint=f"there are: {', '.join(current_by_key)}"
            )
        merged.append(_merge_entry(name, {}, new_entry))
    return merged


def _merge_entry(list_name: str, current: Document, requested: Document) -> Document:
    if list_name != "env":
        return merge_fields(current, requested)
    # A variable has either a value, which is always text, or a source.
    value = requested.get("value")
    if isinstance(value, int | float):
        requested = {**requested, "value": str(value).lower()}
    if value is not None:
        requested = {"valueFrom": None, **requested}
    elif requested.get("valueFrom"):
        requested = {"value": None, **requested}
    return merge_fields(current, requested)


def _compute_list_entries(name: str, before: list[JsonValue], after: list[JsonValue]) -> list[JsonValue]:
    whole_list: list[JsonValue] = [{DIRECTIVE: "replace"}, *after]
    key = find_entry_key(name, [*before, *after])
    if key is None:
        return whole_list if any(isinstance(entry, dict) for entry in before) else after
    old_entries = index_entries(before, key)
    new_entries = index_entries(after, key)
    entries: list[JsonValue] = [
        {key: entry[key], DIRECTIVE: "delete"}
        for identity, entry in old_entries.items()
        if identity not in new_entries
    ]
    for identity, entry in new_entries.items():
        if entry != old_entries.get(identity):
            entries.append({key: entry[key], **compute_fields(old_entries.get(identity, {}), entry)})
    try:
        # Merging cannot reorder entries.
        return entries if _merge_list(name, before, entries) == after else whole_list
    except BadInput:
        return whole_list
