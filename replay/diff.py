"""Compares two recorded clusters, and lists the added, removed and changed objects, field by field.

`load_recorded_resources` reads a dump, and `diff_recordings` is a pure function that compares two of them.

Guarantees: a resource that only one recording covers is reported as not comparable. A secret value is never
shown; the diff shows only that it changed.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Literal

from pydantic import JsonValue

from interlock.core.clusters.object_diff import TextChange, diff_flattened_fields
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref, iter_object_fields
from interlock.replay.files.dump import CLUSTER_SCOPE, Dump, ResourceKey
from interlock.replay.kinds import Kind

RedactFunction = Callable[[JsonValue], JsonValue]
Side = Literal["first", "second"]
ObjectsByName = Mapping[str, KubeObject]
# These fields change whenever any other field does, so they add no information.
IGNORED_FIELDS = frozenset({
    "metadata.managedFields", "metadata.resourceVersion", "metadata.generation", "status.observedGeneration",
})  # fmt: skip
ABSENT_PLACEHOLDER = "(absent)"
REDACTED_PLACEHOLDER = "(redacted)"


@dataclass(frozen=True)
class ChangedObject:
    """An object that is in both recordings, with the fields that differ."""

    object: ObjectRef
    fields: tuple[TextChange, ...]


@dataclass(frozen=True, order=True)
class NotComparable:
    """A resource that only one of the recordings covers.

    `namespace` is '' if this applies to the whole resource.
    """

    resource: str
    namespace: str
    only_in: Side

    def __str__(self) -> str:
        namespace_suffix = f" in namespace {self.namespace}" if self.namespace else ""
        return f"{self.resource}{namespace_suffix}: recorded only in the {self.only_in}"


@dataclass(frozen=True)
class Difference:
    """The changes from the first recording to the second."""

    added: tuple[ObjectRef, ...]
    removed: tuple[ObjectRef, ...]
    changed: tuple[ChangedObject, ...]
    not_comparable: tuple[NotComparable, ...]


@dataclass(frozen=True)
class RecordedKind:
    """The recorded objects of one resource, by namespace.

    If `covers_all_namespaces` is set, a namespace without an entry had no objects.
    """

    name: str
    by_namespace: Mapping[str, ObjectsByName]
    covers_all_namespaces: bool = False

    def get_objects_in_namespace(self, namespace: str) -> ObjectsByName | None:
        """Return the objects in a namespace, or None if that namespace was not recorded."""
        return self.by_namespace.get(namespace, {} if self.covers_all_namespaces else None)


Recordings = Mapping[ResourceKey, RecordedKind]


def load_recorded_resources(dump: Dump) -> Recordings:
    """Load all resources of a dump.

    An unreadable file counts as not recorded and is listed in `dump.problems`.
    """
    return {key: _load_recorded_kind(dump, kind) for key, kind in dump.kinds.items()}


def _load_recorded_kind(dump: Dump, kind: Kind) -> RecordedKind:
    recorded_namespaces = dump.list_recorded_namespaces(kind)
    if not kind.namespaced:
        namespaces = frozenset({CLUSTER_SCOPE})
    elif recorded_namespaces is None:
        namespaces = dump.namespaces
    else:
        namespaces = recorded_namespaces
    by_namespace = {namespace: dump.get_recorded_objects(kind, namespace) for namespace in sorted(namespaces)}
    readable_objects = {
        namespace: {
            raw_object["metadata"]["name"]: KubeObject(raw_object, kind.qualified_name)
            for raw_object in objects.items
        }
        for namespace, objects in by_namespace.items()
        if objects is not None
    }
    return RecordedKind(
        kind.qualified_name,
        readable_objects,
        covers_all_namespaces=kind.namespaced and dump.list_recorded_namespaces(kind) is None,
    )


def diff_recordings(first: Recordings, second: Recordings, redact: RedactFunction) -> Difference:
    """Compare two recordings. `redact` removes the secrets from a document before any part of it is shown."""
    builder = _DifferenceBuilder(redact)
    for key in sorted({*first, *second}):
        builder.compare_resource_kind(first.get(key), second.get(key))
    return Difference(
        tuple(sorted(builder.added)),
        tuple(sorted(builder.removed)),
        tuple(sorted(builder.changed, key=lambda changed_object: changed_object.object)),
        tuple(sorted(builder.not_comparable)),
    )


@dataclass
class _DifferenceBuilder:
    """Collects the differences while two recordings are compared."""

    redact: RedactFunction
    added: list[ObjectRef] = field(default_factory=list)
    removed: list[ObjectRef] = field(default_factory=list)
    changed: list[ChangedObject] = field(default_factory=list)
    not_comparable: list[NotComparable] = field(default_factory=list)

    def compare_resource_kind(self, old: RecordedKind | None, new: RecordedKind | None) -> None:
        if old is not None and new is not None:
            for namespace in sorted({*old.by_namespace, *new.by_namespace}):
                self.compare_namespace(namespace, old, new)
        elif kind := old or new:
            self.not_comparable.append(NotComparable(kind.name, "", "first" if old else "second"))

    def compare_namespace(self, namespace: str, old: RecordedKind, new: RecordedKind) -> None:
        before, after = old.get_objects_in_namespace(namespace), new.get_objects_in_namespace(namespace)
        if before is None or after is None:
            self.not_comparable.append(
                NotComparable(old.name, namespace, "first" if after is None else "second")
            )
            return
        self.added += [build_ref(after[name]) for name in after.keys() - before.keys()]
        self.removed += [build_ref(before[name]) for name in before.keys() - after.keys()]
        for name in before.keys() & after.keys():
            changed_fields = tuple(iter_redacted_field_changes(before[name], after[name], self.redact))
            if changed_fields:
                self.changed.append(ChangedObject(build_ref(after[name]), changed_fields))


def iter_redacted_field_changes(
    old: KubeObject, new: KubeObject, redact: RedactFunction
) -> Iterator[TextChange]:
    """Yield the fields that differ between two objects, in path order, with secrets redacted.

    Fields in `IGNORED_FIELDS` are skipped.
    """
    before, after = _flatten_document_fields(old.raw), _flatten_document_fields(new.raw)
    changed_paths = [change.path for change in diff_flattened_fields(before, after)]
    if changed_paths:
        redacted_before, redacted_after = (
            _flatten_redacted_object(old, redact),
            _flatten_redacted_object(new, redact),
        )
        for path in sorted(changed_paths):
            old_value = (
                redacted_before.get(path, REDACTED_PLACEHOLDER) if path in before else ABSENT_PLACEHOLDER
            )
            new_value = (
                redacted_after.get(path, REDACTED_PLACEHOLDER) if path in after else ABSENT_PLACEHOLDER
            )
            yield TextChange(path, old_value, new_value if old_value != new_value else REDACTED_PLACEHOLDER)


def _flatten_redacted_object(kube_object: KubeObject, redact: RedactFunction) -> dict[str, str]:
    redacted = redact(dict(kube_object.raw))
    return _flatten_document_fields(redacted if isinstance(redacted, dict) else {})


def _flatten_document_fields(document: Mapping[str, JsonValue]) -> dict[str, str]:
    """Return the value of each field by its path, except for `IGNORED_FIELDS`.

    A repeated path, as for list entries with the same name, gets the suffix `#2`, `#3` and so on.
    """
    path_counts: Counter[str] = Counter()
    fields: dict[str, str] = {}
    for path, value in iter_object_fields(document, skipped_paths=IGNORED_FIELDS):
        path_counts[path] += 1
        fields[path if path_counts[path] == 1 else f"{path}#{path_counts[path]}"] = value
    return fields
