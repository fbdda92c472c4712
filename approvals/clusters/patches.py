"""Pure functions for the two patch formats that actions use: RFC 7386 merge patches and a subset of RFC 6902
JSON patches.

They predict the result of a patch when no server can be asked. They validate nothing else.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Literal

from pydantic import JsonValue

from interlock.core.errors import BadInput

Op = Literal["add", "replace", "remove", "test"]


def apply_merge_patch(target: JsonValue, patch: JsonValue) -> JsonValue:
    """Return `target` with a merge patch applied.

    Null removes a key, mappings are merged, and any other value replaces the old one.
    """
    if not isinstance(patch, dict):
        return patch
    document = dict(target) if isinstance(target, dict) else {}
    for key, value in patch.items():
        if value is None:
            document.pop(key, None)
        else:
            document[key] = apply_merge_patch(document.get(key), value)
    return document


def build_json_patch_operation(
    op: Op, pointer: Sequence[str | int], value: JsonValue = None
) -> dict[str, JsonValue]:
    """Build one operation of a JSON patch. `pointer` is the sequence of path segments."""
    path = "".join("/" + str(part).replace("~", "~0").replace("/", "~1") for part in pointer)
    return {"op": op, "path": path} if op == "remove" else {"op": op, "path": path, "value": value}


def split_json_pointer(pointer: str) -> list[str]:
    """Split a JSON pointer into its unescaped segments."""
    return [part.replace("~1", "/").replace("~0", "~") for part in pointer.split("/")[1:]]


def apply_json_patch(target: JsonValue, operations: Sequence[Mapping[str, JsonValue]]) -> JsonValue:
    """Return `target` with the JSON patch operations applied.

    Each path must exist; for "add", its parent must exist. Raises BadInput if a path does not exist or a "test"
    fails.
    """
    document = target
    for patch_operation in operations:
        document = _apply_operation_at_path(
            document,
            split_json_pointer(str(patch_operation["path"])),
            str(patch_operation["op"]),
            patch_operation.get("value"),
        )
    return document


def list_merge_patch_paths(patch: JsonValue, path: tuple[str, ...] = ()) -> list[tuple[str, ...]]:
    """Return the paths that a merge patch changes."""
    if not isinstance(patch, dict) or not patch:
        return [path]
    return [leaf for key, child in patch.items() for leaf in list_merge_patch_paths(child, (*path, key))]


def _apply_operation_at_path(target: JsonValue, path: list[str], op: str, value: JsonValue) -> JsonValue:
    if not path:
        if op == "test" and target != value:
            raise BadInput("the patch's test fails")
        return target if op == "test" else value
    key, remaining_path = path[0], path[1:]
    if isinstance(target, list):
        return _apply_operation_in_list(target, key, remaining_path, op, value)
    if not isinstance(target, dict) or (key not in target and (remaining_path or op != "add")):
        raise BadInput(f"the patch's place {key!r} is not there")
    if op == "remove" and not remaining_path:
        return {other_key: other_value for other_key, other_value in target.items() if other_key != key}
    return {**target, key: _apply_operation_at_path(target.get(key), remaining_path, op, value)}


def _apply_operation_in_list(
    target: list[JsonValue], key: str, remaining_path: list[str], op: str, value: JsonValue
) -> JsonValue:
    is_insertion = op == "add" and not remaining_path
    if is_insertion and key in ("-", str(len(target))):
        return [*target, value]
    if not key.isdecimal() or int(key) >= len(target):
        raise BadInput(f"the patch's place {key!r} is not there")
    index = int(key)
    if is_insertion:
        return [*target[:index], value, *target[index:]]
    if op == "remove" and not remaining_path:
        return [*target[:index], *target[index + 1 :]]
    return [
        *target[:index],
        _apply_operation_at_path(target[index], remaining_path, op, value),
        *target[index + 1 :],
    ]
