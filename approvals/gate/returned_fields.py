"""Names the fields that a write changed, so that they are found again after other edits of the object.

An entry of a list is identified by Kubernetes' merge key. Any other list is one field.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.core.clusters.object_diff import FieldChange, Object
from interlock.core.formats.canonical_json import compute_json_digest

_MERGE_KEYS = {
    **dict.fromkeys(("containers", "initContainers", "env", "volumes", "imagePullSecrets"), ("name",)),
    "volumeMounts": ("mountPath",),
    "volumeDevices": ("devicePath",),
    "ports": ("containerPort", "port"),
    "hostAliases": ("ip",),
}
_OPEN_MAPPINGS = ("labels", "annotations", "data", "limits", "requests", "nodeSelector")
"""Each of their keys is a field, also where the mapping came or went with it."""
_Entry = dict[str, JsonValue]
"""A merge key with its value."""


@dataclass(frozen=True)
class ReturnedField:
    """One field with its earlier value, which is None if it was absent."""

    path: list[str | _Entry]
    earlier: JsonValue
    written_digest: str
    predecessor: _Entry | None = None
    """The entry behind which a removed entry belongs, because a variable may use an earlier one."""

    @property
    def dotted_path(self) -> str:
        parts = (part if isinstance(part, str) else f"[{next(iter(part.values()))}]" for part in self.path)
        return FieldChange(tuple(parts), None, None).dotted_path

    def holds_written_value(self, document: Object) -> bool:
        return self._digest_value(document) == self.written_digest

    def holds_earlier_value(self, document: Object) -> bool:
        return self._digest_value(document) == compute_json_digest(self.earlier)

    def differs_between(self, document: Object, other_document: Object) -> bool:
        return self._digest_value(document) != self._digest_value(other_document)

    def restore_value(self, document: Object) -> Object:
        restored_document = self._replace_value(dict(document), self.path)
        assert isinstance(restored_document, dict)
        return restored_document

    def _digest_value(self, document: Object) -> str:
        """Return '' if an entry on the way is gone, or is there twice."""
        value: JsonValue = dict(document)
        for depth, part in enumerate(self.path, start=1):
            if isinstance(part, str):
                value = value.get(part) if isinstance(value, dict) else None
                continue
            entries = value if isinstance(value, list) else []
            positions = _find_positions(entries, part)
            if len(positions) > 1 or (not positions and depth < len(self.path)):
                return ""
            value = entries[positions[0]] if positions else None
        return compute_json_digest(value)

    def _replace_value(self, parent: JsonValue, path: list[str | _Entry]) -> JsonValue:
        if not path:
            return self.earlier
        part, *inner_path = path
        if isinstance(part, str):
            mapping = dict(parent) if isinstance(parent, dict) else {}
            child = mapping[part] = self._replace_value(mapping.get(part), inner_path)
            if child is None or (inner_path and not child and part in (*_OPEN_MAPPINGS, *_MERGE_KEYS)):
                del mapping[part]
            return mapping
        entries = list(parent) if isinstance(parent, list) else []
        if positions := _find_positions(entries, part):
            position = positions[0]
            entry = self._replace_value(entries.pop(position), inner_path)
        else:
            entry, position = self.earlier, 0
            if self.predecessor:
                position = min(_find_positions(entries, self.predecessor), default=len(entries)) + 1
        return entries if entry is None else [*entries[:position], entry, *entries[position:]]


def is_within_path(path: str, outer_path: str) -> bool:
    return f"{path}.".startswith((f"{outer_path}.", f"{outer_path}["))


def list_returned_fields(earlier: Object, written: Object) -> tuple[ReturnedField, ...]:
    """Return the fields in which two normalized objects differ."""
    return tuple(_iter_fields([], dict(earlier), dict(written)))


def _iter_fields(
    path: list[str | _Entry], earlier: JsonValue, written: JsonValue, predecessor: _Entry | None = None
) -> Iterator[ReturnedField]:
    if earlier == written:
        return
    name = path[-1] if path and isinstance(path[-1], str) else ""
    if name in _OPEN_MAPPINGS and all(isinstance(side, dict | None) for side in (earlier, written)):
        earlier, written = earlier or {}, written or {}
    if isinstance(earlier, dict) and isinstance(written, dict):
        for key in sorted({*earlier, *written}):
            yield from _iter_fields([*path, key], earlier.get(key), written.get(key))
        return
    for key in _MERGE_KEYS.get(name, ()):
        earlier_entries, written_entries = _index_entries(earlier, key), _index_entries(written, key)
        if earlier_entries is None or written_entries is None:
            continue
        common_ids = [entry_id for entry_id in earlier_entries if entry_id in written_entries]
        if common_ids != [entry_id for entry_id in written_entries if entry_id in earlier_entries]:
            break  # The order was changed, which only the whole list can tell.
        previous_entry = None
        for entry_id in {**earlier_entries, **written_entries}:
            entry: _Entry = {key: entry_id}
            versions = earlier_entries.get(entry_id), written_entries.get(entry_id)
            yield from _iter_fields([*path, entry], *versions, previous_entry)
            previous_entry = entry
        return
    yield ReturnedField(path, earlier, compute_json_digest(written), predecessor)


def _index_entries(entries: JsonValue, key: str) -> dict[str | int, JsonValue] | None:
    """Return None unless each entry has a value of its own for the key."""
    if not isinstance(entries, list):
        return {} if entries is None else None
    entry_by_id: dict[str | int, JsonValue] = {}
    for entry in entries:
        entry_id = entry.get(key) if isinstance(entry, dict) else None
        if not isinstance(entry_id, str | int) or entry_id in entry_by_id:
            return None
        entry_by_id[entry_id] = entry
    return entry_by_id


def _find_positions(entries: list[JsonValue], wanted: _Entry) -> list[int]:
    [(key, entry_id)] = wanted.items()
    return [
        position
        for position, entry in enumerate(entries)
        if isinstance(entry, dict) and entry.get(key) == entry_id
    ]
