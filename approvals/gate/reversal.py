"""Computes the patch that takes a write back, and tells whether it still applies.

The fields are signed, and the patch is built from them for the object as it is at the end.
Guarantee: the patch changes nothing but the written values into the earlier ones.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from pydantic import JsonValue

from interlock.approvals.clusters.patches import Op, apply_merge_patch, build_json_patch_operation
from interlock.approvals.contract.model import Target
from interlock.approvals.contract.writes import Patch
from interlock.approvals.gate.returned_fields import ReturnedField, list_returned_fields
from interlock.core.clusters.object_diff import Object, normalize_object
from interlock.core.clusters.shape_changes import index_elements_by_name

_SHARED_MAPPINGS = ("labels", "annotations")
"""Other systems add keys to these, so only single keys are removed."""
_Path = tuple[str | int, ...]
_Operation = tuple[Op, _Path, JsonValue]


@dataclass(frozen=True)
class Reversal:
    """The write that takes back step `number` of a change, on the object with this uid."""

    number: int
    write: Patch
    """The patch for the object as the change left it. The positions in a list may differ at the end."""
    uid: str
    fields: tuple[ReturnedField, ...]
    """A restart has none: it is repeated."""

    @property
    def paths(self) -> tuple[str, ...]:
        return tuple(field.dotted_path for field in self.fields)

    @property
    def is_restart(self) -> bool:
        return not self.fields

    def build_target(self, cluster: str) -> Target:
        return Target(cluster, self.write.kind, self.write.namespace, self.write.name)

    def is_applicable_to(self, document: Object) -> bool:
        """Return whether something is left to take back, and no field holds a third value."""
        return self.is_restart or not (
            self.list_overwritten_paths(document) or self.is_in_effect_on(document)
        )

    def list_overwritten_paths(self, document: Object) -> list[str]:
        """Return the fields that hold neither the written nor the earlier value."""
        content = normalize_object(document)
        return [
            field.dotted_path
            for field in self.fields
            if not (field.holds_written_value(content) or field.holds_earlier_value(content))
        ]

    def is_in_effect_on(self, document: Object) -> bool:
        content = normalize_object(document)
        return all(field.holds_earlier_value(content) for field in self.fields)

    def build_write(self, document: Object) -> Patch:
        """Return the patch that restores the fields of this version of the object."""
        restored_content: Object = normalize_object(document)
        for field in self.fields:
            if not field.holds_earlier_value(restored_content):
                restored_content = field.restore_value(restored_content)
        return build_reverse_patch(self.write, restored_content, normalize_object(document))


def build_reversal(number: int, write: Patch, *, uid: str, earlier: Object, written: Object) -> Reversal:
    """Return the reversal of `write`, which turns `earlier` into `written`. Both are normalized."""
    reverse_write = build_reverse_patch(write, earlier, written)
    return Reversal(number, reverse_write, uid, list_returned_fields(earlier, written))


def build_reverse_patch(write: Patch, earlier: Object, written: Object) -> Patch:
    """Return a JSON patch for an edit or a list, and otherwise a merge patch, which needs no parent to exist."""
    operations = list(_iter_operations((), dict(_add_stamp_mapping(written)), dict(earlier)))
    if write.type == "edit" or any(isinstance(part, int) for _, path, _ in operations for part in path):
        body: JsonValue = [build_json_patch_operation(*operation) for operation in operations]
        return replace(write, body=body, type="edit" if write.type == "edit" else "json")
    fields: dict[str, JsonValue] = {}
    for _, path, value in operations:
        parent = fields
        for key in path[:-1]:
            child = parent.setdefault(str(key), {})
            assert isinstance(child, dict)
            parent = child
        parent[str(path[-1])] = value
    return replace(write, body=fields, type="merge")


def _add_stamp_mapping(document: Object) -> Object:
    """A written object has annotations, because it has the proposal's stamp."""
    stamped_document = apply_merge_patch(dict(document), {"metadata": {"annotations": {}}})
    assert isinstance(stamped_document, dict)
    return stamped_document


def _iter_operations(path: _Path, written: JsonValue, earlier: JsonValue) -> Iterator[_Operation]:
    if isinstance(written, dict) and earlier is None and path[-1] in _SHARED_MAPPINGS:
        earlier = {}
    if written == earlier:
        return
    if isinstance(written, dict) and isinstance(earlier, dict):
        for key in sorted({*written, *earlier}):
            yield from _iter_operations((*path, key), written.get(key), earlier.get(key))
    elif isinstance(written, list) and isinstance(earlier, list):
        yield from _iter_list_operations(path, written, earlier)
    elif earlier is None:
        yield "remove", path, None
    else:
        yield ("add" if written is None else "replace"), path, earlier


def _iter_list_operations(
    path: _Path, written: list[JsonValue], earlier: list[JsonValue]
) -> Iterator[_Operation]:
    written_entries = index_elements_by_name(written) or {}
    earlier_entries = index_elements_by_name(earlier) or {}
    common_names = [name for name in written_entries if name in earlier_entries]
    if not common_names or common_names != [name for name in earlier_entries if name in written_entries]:
        yield "replace", path, earlier
        return
    for index, name in reversed(list(enumerate(written_entries))):
        yield from _iter_operations((*path, index), written_entries[name], earlier_entries.get(name))
    for index, (name, entry) in enumerate(earlier_entries.items()):
        if name not in written_entries:
            yield "add", (*path, index), entry
