"""Takes single fields out of the arguments of an undo. A field that has no argument of its own stays in."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from pydantic import JsonValue

from interlock.approvals.clusters.field_merge import DIRECTIVE
from interlock.approvals.contract.model import UndoRequest
from interlock.approvals.gate.returned_fields import ReturnedField

_Path = Sequence[str | dict[str, JsonValue]]


def omit_undo_fields(undo: UndoRequest, fields: Sequence[ReturnedField]) -> UndoRequest:
    """Return the undo that leaves these fields as they are."""
    args = dict(undo.args)
    for field in fields:
        if argument_path := _locate_argument(undo.action, field.path):
            args = _omit_from_mapping(args, argument_path)
    return replace(undo, args=args)


def _locate_argument(action: str | None, path: _Path) -> _Path:
    match action, path:
        case "patch-object", _:
            return ["fields", *path]
        case "label" | "annotate" | "set-resources", [*_, mapping_name, key]:
            return [mapping_name, key]
        case "hpa-limits", ["spec", "minReplicas"]:
            return ["min_replicas"]
        case "hpa-limits", ["spec", "maxReplicas"]:
            return ["max_replicas"]
    return []


def _omit_from_mapping(mapping: dict[str, JsonValue], path: _Path) -> dict[str, JsonValue]:
    """What is replaced whole stays whole, because leaving a part out would remove that part."""
    key, *inner_path = path
    if not isinstance(key, str) or key not in mapping or DIRECTIVE in mapping:
        return mapping
    remaining_mapping = {name: value for name, value in mapping.items() if name != key}
    if not inner_path:
        return remaining_mapping
    child = mapping[key]
    if child and isinstance(child, dict):
        child = _omit_from_mapping(child, inner_path)
    elif child and isinstance(child, list):
        child = _omit_from_list(child, inner_path)
    else:
        return mapping
    return {**mapping, key: child} if child else remaining_mapping


def _omit_from_list(entries: list[JsonValue], path: _Path) -> list[JsonValue]:
    identity, *inner_path = path
    if not isinstance(identity, dict) or {DIRECTIVE: "replace"} in entries:
        return entries
    remaining_entries: list[JsonValue] = []
    for entry in entries:
        if not isinstance(entry, dict) or not identity.items() <= entry.items():
            remaining_entries.append(entry)
        elif inner_path and (narrowed_entry := _omit_from_mapping(entry, inner_path)) != identity:
            remaining_entries.append(narrowed_entry)
    return remaining_entries
