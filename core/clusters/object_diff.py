"""Normalizes Kubernetes objects and computes the diff that an approver reads and signs.

Guarantee: the same change always gives the same diff. Key order, status, server-managed metadata and our own
proposal annotation do not affect it. The values are untrusted text, so they leave only through
`Diff.render_text`, as `Untrusted`.
"""

from __future__ import annotations

import json
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import groupby
from typing import Literal

from pydantic import JsonValue

from interlock.core.clusters.shape_changes import (
    NOTHING,
    ShapeChange,
    index_elements_by_name,
    iter_shape_changes,
)
from interlock.core.formats.canonical_json import Digest, compute_json_digest, encode_canonical_json
from interlock.core.text.invisible_chars import count_invisible_chars
from interlock.core.text.untrusted import Untrusted

PROPOSAL_ANNOTATION = "interlock.io/proposal"
_VOLATILE_METADATA_KEYS = frozenset(
    (
        *("managedFields", "resourceVersion", "generation", "uid", "creationTimestamp", "selfLink"),
        *("deletionTimestamp", "deletionGracePeriodSeconds"),
    )
)
_IGNORED_ANNOTATIONS = frozenset({PROPOSAL_ANNOTATION, "deployment.kubernetes.io/revision"})
# The API server adds labels derived from the uid to every new Job, even in a dry run.
_GENERATED_JOB_LABELS = frozenset(
    ("controller-uid", "job-name", "batch.kubernetes.io/controller-uid", "batch.kubernetes.io/job-name")
)
_JOB_LABEL_PATHS = (
    ("metadata", "labels"),
    ("spec", "selector", "matchLabels"),
    ("spec", "template", "metadata", "labels"),
)
Object = Mapping[str, JsonValue]
NOT_SET = "(not set)"
DIFF_ARROW = " -> "
FieldKind = Literal["field", "parameter", "task"]
"""A field of an object, a parameter that a task gets, or what the task makes of it: its call, target and Job."""


@dataclass(frozen=True)
class FieldChange:
    """One field that differs between two objects. `before` or `after` is None where the field is absent.

    In `path`, a named list entry is written `[name]`, and the order of a list is written `[]`.
    """

    path: tuple[str, ...]
    before: JsonValue = field(repr=False)
    after: JsonValue = field(repr=False)
    objects: tuple[Object, Object] | None = field(default=None, repr=False, compare=False)
    """The two objects that were compared. The fields around a value may show that the value is a secret."""
    heading: str = ""
    """The line above this field and its neighbours, in a diff of several steps."""
    step: int = 0
    """The number of that step."""
    kind: FieldKind = "field"
    shapes: tuple[ShapeChange, ...] = field(default=(), compare=False)
    """What becomes of the blocks around this field, where the values alone leave that open."""
    deleted_object: Object | None = field(default=None, repr=False, compare=False)
    """The object whose content the card shows with its deletion. The preconditions cover it."""

    @property
    def dotted_path(self) -> str:
        """The path in readable form, such as `spec.replicas`."""
        return _format_path(self.path)

    def to_json(self) -> JsonValue:
        """Return the change in the form from which the digest is computed."""
        document: dict[str, JsonValue] = {"path": list(self.path), "before": self.before, "after": self.after}
        if signed_shapes := [shape for shape in self.shapes if shape.is_signed]:
            document["shapes"] = [[*shape.path, shape.after] for shape in signed_shapes]
        return document

    def list_text_changes(self) -> list[TextChange]:
        """Return the shapes, and then the field with its values as JSON. Nothing is redacted."""
        shapes = [
            TextChange(_format_path(shape.path), _omit_nothing(shape.before), _omit_nothing(shape.after))
            for shape in self.shapes
        ]
        return [
            *shapes,
            TextChange(self.dotted_path, dump_diff_value(self.before), dump_diff_value(self.after)),
        ]


@dataclass(frozen=True)
class TextChange:
    """One field that differs, with its values as display text. A value is None where the field is not set."""

    path: str
    old: str | None
    new: str | None

    @property
    def display_values(self) -> tuple[str, str]:
        """The old and the new value, each collapsed to one line."""
        old, new = (NOT_SET if value is None else " ".join(value.split()) for value in (self.old, self.new))
        return old, new

    def __str__(self) -> str:
        return f"{self.path}: {' -> '.join(self.display_values)}"


@dataclass(frozen=True)
class Diff:
    """The fields that a change would modify, ordered by path."""

    changes: tuple[FieldChange, ...] = ()

    @cached_property
    def digest(self) -> Digest:
        """The digest that identifies this exact diff."""
        return compute_json_digest([change.to_json() for change in self.changes])

    def __bool__(self) -> bool:
        return bool(self.changes)

    def __add__(self, other: Diff) -> Diff:
        return Diff(self.changes + other.changes)

    def render_text(self) -> Untrusted:
        """Render one line per changed field, such as `spec.replicas: 3 -> 1`."""
        lines = []
        for heading, changes in groupby(self.changes, key=lambda change: change.heading):
            if heading:
                lines.append(heading)
            for change in changes:
                lines += [
                    format_diff_line(text.path, text.old, text.new) for text in change.list_text_changes()
                ]
        # Escape invisible characters before redaction. The redactor would drop them silently, but the change
        # still writes them.
        return Untrusted("\n".join(map(escape_invisible_chars, lines)))


def normalize_object(kube_object: Object) -> dict[str, JsonValue]:
    """Return the object without its status, server-managed metadata and our proposal annotation.

    A Deployment's revision annotation and the labels that the server generates for a Job are removed too.
    Normalizing a second time changes nothing.
    """
    document = {key: value for key, value in kube_object.items() if key != "status"}
    metadata = document.get("metadata")
    if isinstance(metadata, dict):
        document["metadata"] = _normalize_metadata(metadata)
    if document.get("kind") == "Job":
        for label_path in _JOB_LABEL_PATHS:
            document = _remove_keys_at_path(document, label_path, _GENERATED_JOB_LABELS)
    return document


def diff_objects(before: Object | None, after: Object | None) -> Diff:
    """Return the diff between two objects after normalizing them.

    Pass None for an object that does not exist.
    """
    objects = normalize_object(before or {}), normalize_object(after or {})
    changes = (replace(change, objects=objects) for change in _iter_field_changes((), *objects))
    sorted_changes = sorted(changes, key=lambda change: change.path)
    if sorted_changes:
        _attach_shapes(sorted_changes, iter_shape_changes((), *objects))
    return Diff(tuple(sorted_changes))


def _attach_shapes(changes: list[FieldChange], shapes: Iterable[ShapeChange]) -> None:
    """Give each shape to the first change within its block, or else to the nearest change."""
    for shape in sorted(shapes, key=lambda shape: shape.path):
        index = min(bisect_left(changes, shape.path, key=lambda change: change.path), len(changes) - 1)
        changes[index] = replace(changes[index], shapes=(*changes[index].shapes, shape))


def diff_flattened_fields(before: Mapping[str, str], after: Mapping[str, str]) -> list[TextChange]:
    """List the differences between two objects that are given as mappings of path to text.

    The paths of `after` come first, in their own order, followed by the paths that only `before` has.
    """
    paths = [*after, *(path for path in before if path not in after)]
    return [
        TextChange(field_path, before.get(field_path), after.get(field_path))
        for field_path in paths
        if before.get(field_path) != after.get(field_path)
    ]


def build_deletion_diff(kube_object: Object, *, shows_content: bool = False) -> Diff:
    """Build the diff for deleting one object.

    The approver approves the object's identity, not each of its fields.
    """
    metadata = kube_object.get("metadata")
    meta = metadata if isinstance(metadata, dict) else {}
    identity: dict[str, JsonValue] = {key: meta[key] for key in ("namespace", "name", "uid") if key in meta}
    kind, qualified_name = (
        str(kube_object.get("kind") or "object"),
        f"{meta.get('namespace', '')}/{meta.get('name', '')}",
    )
    deleted_object = kube_object if shows_content else None
    return Diff((FieldChange((kind, f"[{qualified_name}]"), identity, None, deleted_object=deleted_object),))


def _normalize_metadata(metadata: Object) -> dict[str, JsonValue]:
    fields = {key: value for key, value in metadata.items() if key not in _VOLATILE_METADATA_KEYS}
    annotations = fields.pop("annotations", None)
    if isinstance(annotations, dict):
        remaining_annotations = {
            key: value for key, value in annotations.items() if key not in _IGNORED_ANNOTATIONS
        }
        fields |= {"annotations": remaining_annotations} if remaining_annotations else {}
    return fields


def _remove_keys_at_path(document: Object, path: Sequence[str], keys: frozenset[str]) -> dict[str, JsonValue]:
    if not path:
        return {key: value for key, value in document.items() if key not in keys}
    child = document.get(path[0])
    if not isinstance(child, dict):
        return dict(document)
    siblings = {key: value for key, value in document.items() if key != path[0]}
    pruned_child = _remove_keys_at_path(child, path[1:], keys)
    return siblings | ({path[0]: pruned_child} if pruned_child else {})


def _iter_field_changes(path: tuple[str, ...], before: JsonValue, after: JsonValue) -> Iterator[FieldChange]:
    if isinstance(before, dict) and isinstance(after, dict):
        for key in sorted({*before, *after}):
            yield from _iter_changes_under_key(path, key, before.get(key), after.get(key))
    elif isinstance(before, list) and isinstance(after, list):
        yield from _iter_list_changes(path, before, after)
    elif encode_canonical_json(before) != encode_canonical_json(after):
        yield FieldChange(path, before, after)


def _iter_changes_under_key(
    path: tuple[str, ...], key: str, before: JsonValue, after: JsonValue
) -> Iterator[FieldChange]:
    # Report an added or removed block field by field, so that a large block cannot hide its content.
    if (isinstance(before, dict) and before and after is None) or (
        isinstance(after, dict) and after and before is None
    ):
        before, after = before or {}, after or {}
    if (isinstance(before, list) and before and after is None) or (
        isinstance(after, list) and after and before is None
    ):
        before, after = before or [], after or []
    yield from _iter_field_changes((*path, key), before, after)


def _iter_list_changes(
    path: tuple[str, ...], before: list[JsonValue], after: list[JsonValue]
) -> Iterator[FieldChange]:
    before_by_name, after_by_name = index_elements_by_name(before), index_elements_by_name(after)
    if before_by_name is None or after_by_name is None:
        for index in range(max(len(before), len(after))):
            old, new = (side[index] if index < len(side) else None for side in (before, after))
            yield from _iter_changes_under_key(path, f"[{index}]", old, new)
        return
    for name in sorted({*before_by_name, *after_by_name}):
        yield from _iter_changes_under_key(
            path, f"[{name}]", before_by_name.get(name), after_by_name.get(name)
        )
    order_before: list[JsonValue] = [name for name in before_by_name if name in after_by_name]
    order_after: list[JsonValue] = [name for name in after_by_name if name in before_by_name]
    if order_before != order_after:
        yield FieldChange((*path, "[]"), order_before, order_after)


def _format_path(path: Sequence[str]) -> str:
    segments = (part if part.startswith("[") else f".{_quote_path_segment(part)}" for part in path)
    return "".join(segments).removeprefix(".")


def _quote_path_segment(part: str) -> str:
    return part if part and not set(part) & set('.[]" ') else json.dumps(part, ensure_ascii=False)


def escape_invisible_chars(line: str) -> str:
    """Return the line with its invisible characters, such as U+202E, written as JSON escapes."""
    if not count_invisible_chars(line):
        return line
    return "".join(
        json.dumps(character)[1:-1] if count_invisible_chars(character) else character for character in line
    )


def format_diff_line(path: str, old: str | None, new: str | None) -> str:
    """Return a line such as `spec.replicas: 3 -> 1`."""
    return f"{path}: {NOTHING if old is None else old}{DIFF_ARROW}{NOTHING if new is None else new}"


def dump_diff_value(value: JsonValue) -> str | None:
    """Return the JSON that a diff shows for a value, or None for an absent one."""
    return None if value is None else json.dumps(value, ensure_ascii=False, sort_keys=True)


def _omit_nothing(shape: str) -> str | None:
    return None if shape == NOTHING else shape
