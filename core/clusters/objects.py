"""Read-only views of raw Kubernetes JSON, so that callers need neither model classes nor unchecked indexing."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property, wraps
from typing import Any

from pydantic import JsonValue

from interlock.core.formats.document_fields import (
    format_field_value,
    iter_document_fields,
)
from interlock.core.formats.json_view import JsonView


@dataclass(frozen=True, order=True)
class ObjectRef:
    """A reference to an object by kind, namespace and name. The namespace is '' for cluster-scoped objects."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"


@dataclass(frozen=True)
class KubeObject(JsonView):
    """A Kubernetes object. `resource` is its plural name with the API group, such as `deployments.apps`.

    Properties that indexes read repeatedly are cached.
    """

    resource: str = ""
    cells: Mapping[str, JsonValue] = field(default_factory=dict, compare=False, repr=False)
    """What the server prints for the object, by lower-case column name, if the list asked for `columns`."""

    @cached_property
    def kind(self) -> str:
        return self.get_text("kind")

    @cached_property
    def name(self) -> str:
        return self.get_text("metadata", "name")

    @cached_property
    def namespace(self) -> str:
        """The object's namespace, or '' for a cluster-scoped object."""
        return self.get_text("metadata", "namespace")

    @property
    def uid(self) -> str:
        return self.get_text("metadata", "uid")

    @cached_property
    def labels(self) -> dict[str, str]:
        return self.get_string_map("metadata", "labels")

    @property
    def annotations(self) -> dict[str, str]:
        return self.get_string_map("metadata", "annotations")

    @cached_property
    def created_at(self) -> datetime | None:
        return self.get_time("metadata", "creationTimestamp")

    @cached_property
    def controller(self) -> tuple[str, str] | None:
        """The kind and name of the controlling owner, or None if the object has none."""
        for owner in self.get_children("metadata", "ownerReferences"):
            if owner.get_bool("controller"):
                return owner.get_text("kind"), owner.get_text("name")
        return None

    def __str__(self) -> str:
        return str(ObjectRef(self.kind, self.namespace, self.name))


class SharedDocument(dict[str, Any]):
    """The JSON of a watched object. All questions that may list it get the same `kube_object`."""

    __slots__ = ("_metadata_document", "kube_object")

    def __init__(self, document: Mapping[str, Any]) -> None:
        super().__init__(document)
        self.kube_object: KubeObject | None = None
        self._metadata_document: SharedDocument | None = None

    def select_metadata(self) -> SharedDocument:
        """Return the entry of a list that has only metadata."""
        if self._metadata_document is None:
            self._metadata_document = SharedDocument({"metadata": self["metadata"]})
        return self._metadata_document


def cache_on_object[Derived](derive: Callable[[KubeObject], Derived]) -> Callable[[KubeObject], Derived]:
    """Keep the result of a pure function for as long as its object lives. The result must not be modified."""
    key = f"{derive.__module__}.{derive.__qualname__}"

    @wraps(derive)
    def derive_once(kube_object: KubeObject) -> Derived:
        results: dict[str, Derived] = vars(kube_object)
        if key not in results:
            results[key] = derive(kube_object)
        return results[key]

    return derive_once


@cache_on_object
def build_ref(kube_object: KubeObject) -> ObjectRef:
    return ObjectRef(kube_object.kind, kube_object.namespace, kube_object.name)


def get_scale_target(autoscaler: KubeObject) -> ObjectRef:
    """Return what a HorizontalPodAutoscaler or a ScaledObject of KEDA scales."""
    target = autoscaler.get_child("spec", "scaleTargetRef")
    default_kind = "Deployment" if autoscaler.kind == "ScaledObject" else ""
    return ObjectRef(target.get_text("kind") or default_kind, autoscaler.namespace, target.get_text("name"))


def get_owning_workload_name(kube_object: KubeObject) -> str:
    """Return the name of an object's controller, or '' if it has none.

    For a ReplicaSet owner, the hash suffix is removed to give the name of its Deployment.
    """
    owner = kube_object.controller
    if owner is None:
        return ""
    kind, name = owner
    return name.rpartition("-")[0] if kind == "ReplicaSet" and "-" in name else name


def flatten_document(
    document: Mapping[str, JsonValue], *, skipped_paths: frozenset[str] = frozenset()
) -> Iterator[str]:
    """Yield a `path: value` line for each field that `iter_object_fields` yields."""
    for path, text in iter_object_fields(document, skipped_paths=skipped_paths):
        yield f"{path}: {text}"


def iter_object_fields(
    document: Mapping[str, JsonValue], *, skipped_paths: frozenset[str] = frozenset()
) -> Iterator[tuple[str, str]]:
    """Yield the path and the text of each field, except empty lists and those at or below `skipped_paths`.

    A list entry is keyed by its `name` or `type` if it has one, and otherwise by its index.
    """
    fields = iter_document_fields(
        dict(document), list_entry_keys=_list_entry_keys, skipped_paths=skipped_paths
    )
    return ((path, format_field_value(value)) for path, value in fields if value != [])


def _list_entry_keys(entries: list[JsonValue]) -> list[str]:
    return [_get_list_entry_key(entry, index) for index, entry in enumerate(entries)]


def _get_list_entry_key(element: JsonValue, index: int) -> str:
    if isinstance(element, dict):
        name = element.get("name") or element.get("type")
        if isinstance(name, str):
            return name
    return str(index)
