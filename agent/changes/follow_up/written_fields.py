"""Tells from their requests whether a later change overwrites what an earlier one wrote.

An action whose fields are not known counts as a write of the whole object.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.approvals.clusters.field_merge import DIRECTIVE, find_entry_key, index_entries
from interlock.core.formats.json_view import JsonView

_WHOLE_OBJECT = ""
_MAP_KEY_PATTERN = re.compile(r"(?:^data|metadata\.labels|metadata\.annotations)\..")
"""A key of these maps may contain dots, and has no fields below it."""
_PATH_BY_ACTION = {
    "scale": "spec.replicas.",
    "rollout-undo": "spec.template.",
    **dict.fromkeys(("rollout-pause", "rollout-resume"), "spec.paused."),
    **dict.fromkeys(("cronjob-suspend", "cronjob-resume"), "spec.suspend."),
}
_METADATA_FIELD_BY_ACTION = {"label": "labels", "annotate": "annotations"}
_PATH_BY_SCALER_ARG = {"min_replicas": "spec.minReplicas.", "max_replicas": "spec.maxReplicas."}


@dataclass(frozen=True)
class WrittenField:
    """A field and all below it. Each part of `path` ends with a dot. `old_text` is set if only a piece changes."""

    path: str
    old_text: str = ""
    new_text: str = ""
    value: JsonValue = None

    def overwrites_field(self, earlier: WrittenField) -> bool:
        if not (self.path.startswith(earlier.path) or earlier.path.startswith(self.path)):
            return False
        if self.path != earlier.path and all(map(_MAP_KEY_PATTERN.search, (self.path, earlier.path))):
            return False
        if self.old_text and earlier.old_text:
            return self.old_text in earlier.new_text or earlier.new_text in self.old_text
        return True


def list_written_fields(action: str, args: JsonView) -> list[WrittenField]:
    """Return the fields of its object that one action writes."""
    fields = [WrittenField(path, value=value) for path, value in _map_written_values(action, args).items()]
    for replacement in args.get_children("replace_text"):
        path = f"{replacement.get_text('field')}."
        fields.append(WrittenField(path, replacement.get_string("old"), replacement.get_string("new")))
    options = {name: value for name, value in args.raw.items() if name not in ("cluster", "kind")}
    return fields or [WrittenField(_PATH_BY_ACTION.get(action, _WHOLE_OBJECT), value=options)]


def _map_written_values(action: str, args: JsonView) -> dict[str, JsonValue]:
    container_path = f"spec.template.spec.containers.{args.get_text('container')}."
    if action == "patch-object" and args.get_value("fields"):
        return dict(_iter_leaves(args.get_value("fields"), path=""))
    if action == "set-image":
        return {f"{container_path}image.": args.get_value("image")}
    if action == "set-resources":
        return {
            f"{container_path}resources.{group}.{resource}.": quantity
            for group in ("requests", "limits")
            for resource, quantity in args.get_child(group).raw.items()
        }
    if action == "hpa-limits":
        return {path: args.get_int(name) for name, path in _PATH_BY_SCALER_ARG.items() if args.get_int(name)}
    if map_name := _METADATA_FIELD_BY_ACTION.get(action):
        return {f"metadata.{map_name}.{key}.": value for key, value in args.get_child(map_name).raw.items()}
    return {}


def _iter_leaves(value: JsonValue, path: str, name: str = "") -> Iterator[tuple[str, JsonValue]]:
    """Yield the paths and values that a merge patch sets. An entry of a list is addressed by its key."""
    if isinstance(value, dict) and value and DIRECTIVE not in value:
        for child_name, child in value.items():
            yield from _iter_leaves(child, f"{path}{child_name}.", child_name)
    elif isinstance(value, list) and value and (key := find_entry_key(name, value)):
        for identity, entry in index_entries(value, key).items():
            entry_fields: JsonValue = {field: entry[field] for field in entry if field != key}
            if name == "env":  # A variable's value and its source replace each other.
                yield f"{path}{identity}.", entry_fields
            else:
                yield from _iter_leaves(entry_fields, f"{path}{identity}.")
    else:
        yield path, value
