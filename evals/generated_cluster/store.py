"""Holds the generated objects, each as a template and its values."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from evals.generated_cluster.templates import RESOURCES, TEMPLATES, Template
from evals.generated_cluster.values import derive_uid, format_time_ago


@dataclass(slots=True)
class StoredObject:
    """One object. `labels` and `fields` serve the selectors, and `cells` is its row in a table."""

    namespace: str
    name: str
    template: Template
    values: dict[str, Any]
    cells: list[object]
    labels: Mapping[str, str]
    fields: Mapping[str, str]

    @property
    def is_broken_pod(self) -> bool:
        return self.template is TEMPLATES["broken_pod"]

    def render_metadata(self) -> str:
        return self.template.metadata % self.values

    def render_json(self, type_fields: str = "") -> str:
        return f'{{{type_fields}"metadata":{self.render_metadata()},{self.template.body % self.values}'

    def get_field(self, path: str) -> str:
        if path == "metadata.name":
            return self.name
        return self.namespace if path == "metadata.namespace" else self.fields.get(path, "")


class ObjectStore:
    """The objects by resource. A list of one namespace has a new object only after `index_namespaces`."""

    def __init__(self) -> None:
        self.objects: dict[str, list[StoredObject]] = {resource: [] for resource in RESOURCES}
        self.resource_version = 0
        self._objects_by_namespace: dict[tuple[str, str], list[StoredObject]] = {}

    def add_object(
        self,
        template_name: str,
        namespace: str,
        name: str,
        *,
        age_seconds: int,
        cells: Sequence[object],
        values: Mapping[str, object] | None = None,
        labels: Mapping[str, str] | None = None,
        fields: Mapping[str, str] | None = None,
    ) -> StoredObject:
        template = TEMPLATES[template_name]
        self.resource_version += 1
        created_at = format_time_ago(age_seconds)
        all_values = {
            "written_at": created_at,
            "created_at": created_at,
            **(values or {}),
            "namespace": namespace,
            "name": name,
            "uid": derive_uid(template.resource, namespace, name),
            "resource_version": self.resource_version,
        }
        stored_object = StoredObject(
            namespace,
            name,
            template,
            all_values,
            cells=[name, *cells],
            labels=labels or {},
            fields=fields or {},
        )
        self.objects[template.resource].append(stored_object)
        return stored_object

    def list_objects(self, resource: str, namespace: str = "") -> list[StoredObject]:
        return (
            self._objects_by_namespace.get((resource, namespace), []) if namespace else self.objects[resource]
        )

    def sort_objects(self) -> None:
        for objects in self.objects.values():
            objects.sort(key=lambda stored_object: f"{stored_object.namespace}/{stored_object.name}")

    def index_namespaces(self) -> None:
        self._objects_by_namespace = {}
        for resource, objects in self.objects.items():
            for stored_object in objects:
                key = resource, stored_object.namespace
                self._objects_by_namespace.setdefault(key, []).append(stored_object)
