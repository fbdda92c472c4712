"""Reads the manifest of the last `kubectl apply` as an earlier version, and dates it by `managedFields`.

Threat: an old or half-restored manifest passes as a recent state.

Mechanism: the write must change every field that another manager has written. A manager has one time for all
its fields, so that time counts only if it owns a single field.
Otherwise the apply itself must be recent, as it must for a return that brings back a removed field. A return that
removes a field of a manager with several does not count.

Fields that others added since the apply must go too. A field that was overwritten twice, or a manager that
has since set and lost another field, cannot be seen.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from pydantic import JsonValue

from interlock.approvals.clusters.field_ownership import LAST_APPLIED_ANNOTATION
from interlock.core.assessment.routine import EarlierVersion, is_incidental_field
from interlock.core.clusters.object_diff import Object, diff_objects, normalize_object
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView, parse_json_view
from interlock.core.history.versions import iter_content_entries, select_owned_child


@dataclass(frozen=True)
class _OwnedField:
    """A field's value now, after the write, and in the applied manifest."""

    path: tuple[str, ...]
    before: JsonValue
    after: JsonValue
    applied: JsonValue

    def select_child(self, key: str) -> _OwnedField:
        return _OwnedField(
            path=(*self.path, key.partition(":")[2]),
            before=select_owned_child(self.before, key),
            after=select_owned_child(self.after, key),
            applied=select_owned_child(self.applied, key),
        )


def find_applied_version(subject: KubeObject, after: Object) -> EarlierVersion | None:
    """Return the applied manifest, if the write undoes all later writes and the manifest can be dated."""
    manifest = parse_json_view(subject.annotations.get(LAST_APPLIED_ANNOTATION, "")).raw
    if not manifest:
        return None
    root = _OwnedField(
        path=(), before=normalize_object(subject.raw), after=normalize_object(after), applied=dict(manifest)
    )
    changes = diff_objects(subject.raw, after).changes
    # A removed field has no owner, so only the apply shows when the object still had it.
    needs_apply_time = any(change.before is None for change in changes)
    apply_entry = JsonView({})
    dating_entries: list[JsonView] = []
    for entry in iter_content_entries(subject):
        fields = _list_content_fields(entry, root)
        if _owns_applied_record(entry):
            apply_entry = entry
            if any(field.before != field.after for field in fields):
                return None  # The entry's time may be that of the overwrite.
        elif not all(map(_is_restored, fields)):
            return None
        elif fields:
            dating_entries.append(entry)
            # An apply keeps the fields that others added, so it does not show when the object lacked them.
            if len(fields) > 1 and any(change.after is None for change in changes):
                return None
            needs_apply_time = needs_apply_time or len(fields) > 1
    if needs_apply_time or not dating_entries:
        dating_entries.append(apply_entry)
    write_times = [written_at for entry in dating_entries if (written_at := entry.get_time("time"))]
    if len(write_times) < len(dating_entries):
        return None
    return EarlierVersion(
        manifest, used_at=min(write_times), source="which were last applied", lacks_defaults=True
    )


def _owns_applied_record(entry: JsonView) -> bool:
    return f"f:{LAST_APPLIED_ANNOTATION}" in entry.get_child("fieldsV1", "f:metadata", "f:annotations").raw


def _list_content_fields(entry: JsonView, root: _OwnedField) -> list[_OwnedField]:
    fields = _iter_owned_fields(entry.get_child("fieldsV1").raw, root)
    return [field for field in fields if field.before is not None and not is_incidental_field(field.path)]


def _iter_owned_fields(tree: Mapping[str, JsonValue], parent: _OwnedField) -> Iterator[_OwnedField]:
    """Yield the leaves of a `fieldsV1` tree. The keys of a list entry are no fields of their own."""
    for key, subtree in tree.items():
        if key == "." or not isinstance(subtree, dict):
            continue
        field = parent.select_child(key)
        entry_keys = parse_json_view(key.removeprefix("k:")).raw if key.startswith("k:") else {}
        own_keys = {".", *(f"f:{name}" for name in entry_keys)}
        children = {child_key: child for child_key, child in subtree.items() if child_key not in own_keys}
        if children:
            yield from _iter_owned_fields(children, field)
        elif entry_keys:  # The manager owns only that the entry exists.
            yield replace(field, before=field.before and key, after=field.after and key)
        elif not subtree:
            yield field


def _is_restored(field: _OwnedField) -> bool:
    if field.before == field.after:
        return False
    if not isinstance(field.after, dict | list):
        return True  # `list_routine_reasons` compares it with the manifest.
    # A list or a selector that is owned whole may keep an added entry. Only a port's default may remain.
    changes = diff_objects({"field": field.applied}, {"field": field.after}).changes
    return all(
        (change.path[-1], change.before, change.after) == ("protocol", None, "TCP") for change in changes
    )
