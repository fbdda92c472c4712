"""Read-only views of raw Kubernetes JSON, so that callers need neither model classes nor unchecked indexing."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from pydantic import JsonValue

from interlock.core.clock import parse_time


@dataclass(frozen=True)
class JsonView:
    """A view of one mapping in a JSON document.

    Every accessor returns an empty value if the path does not exist.
    """

    raw: Mapping[str, JsonValue]

    def get_value(self, *path: str) -> JsonValue:
        """Return the value at `path`, or None."""
        if len(path) == 1:
            return self.raw.get(path[0])
        if not path:
            return dict(self.raw)
        leaf: JsonValue = None
        current: JsonValue | Mapping[str, JsonValue] = self.raw
        for key in path:
            # A mapping parsed from JSON is always a dict, so test for dict first. The test for the abstract
            # class costs ten times as much.
            if current is None or (not isinstance(current, dict) and not isinstance(current, Mapping)):
                return None
            current = leaf = current.get(key)
        return leaf

    def get_text(self, *path: str) -> str:
        """Return the string at `path`, or ''. Numbers and booleans are formatted as in JSON."""
        value = self.get_value(*path)
        if isinstance(value, str):
            return value
        if isinstance(value, bool):
            return "true" if value else "false"
        return str(value) if isinstance(value, int | float) else ""

    def get_int(self, *path: str) -> int | None:
        """Return the integer at `path`, or None."""
        value = self.get_value(*path)
        return value if isinstance(value, int) and not isinstance(value, bool) else None

    def get_bool(self, *path: str) -> bool | None:
        """Return the boolean at `path`, or None."""
        value = self.get_value(*path)
        return value if isinstance(value, bool) else None

    def get_time(self, *path: str) -> datetime | None:
        """Return the timestamp at `path`, or None."""
        try:
            return parse_time(self.get_text(*path))
        except ValueError:
            return None

    def get_child(self, *path: str) -> JsonView:
        """Return a view of the mapping at `path`. The view is empty if there is no such mapping."""
        value = self.get_value(*path)
        return JsonView(value if isinstance(value, dict) else {})

    def get_children(self, *path: str) -> list[JsonView]:
        """Return a view of each mapping in the list at `path`."""
        value = self.get_value(*path)
        return (
            [JsonView(element) for element in value if isinstance(element, dict)]
            if isinstance(value, list)
            else []
        )

    def get_string_map(self, *path: str) -> dict[str, str]:
        """Return the string-valued entries of the mapping at `path`, such as labels."""
        mapping = self.get_value(*path)
        if not isinstance(mapping, dict):
            return {}
        return {key: value for key, value in mapping.items() if isinstance(value, str)}

    def get_string_list(self, *path: str) -> list[str]:
        """Return the strings in the list at `path`."""
        value = self.get_value(*path)
        return [element for element in value if isinstance(element, str)] if isinstance(value, list) else []

    def get_condition(self, condition_type: str) -> JsonView:
        """Return the status condition of this type. The view is empty if there is no such condition."""
        conditions = self.get_children("status", "conditions")
        return next(
            (condition for condition in conditions if condition.get_text("type") == condition_type),
            JsonView({}),
        )

    def has_condition(self, condition_type: str) -> bool:
        """Return whether the status condition of this type is True."""
        return self.get_condition(condition_type).get_text("status") == "True"

    def __bool__(self) -> bool:
        return bool(self.raw)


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


def build_ref(kube_object: KubeObject) -> ObjectRef:
    return ObjectRef(kube_object.kind, kube_object.namespace, kube_object.name)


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
    """Yield a `path: value` line for each field of a document, except those at or below `skipped_paths`.

    A list entry is keyed by its `name` or `type` if it has one, and otherwise by its index. An empty list
    yields no line.
    """
    yield from _iter_flattened_lines("", dict(document), skipped_paths)


def _iter_flattened_lines(path: str, value: JsonValue, skipped_paths: frozenset[str]) -> Iterator[str]:
    if path in skipped_paths:
        return
    if isinstance(value, dict):
        if not value:
            yield f"{path}: {{}}"
        for key, child in value.items():
            yield from _iter_flattened_lines(f"{path}.{key}" if path else key, child, skipped_paths)
    elif isinstance(value, list):
        for index, child in enumerate(value):
            yield from _iter_flattened_lines(
                f"{path}[{_get_list_entry_key(child, index)}]", child, skipped_paths
            )
    elif value is None:
        yield f"{path}: null"
    elif isinstance(value, bool):
        yield f"{path}: {str(value).lower()}"
    else:
        yield f"{path}: {value}"


def _get_list_entry_key(element: JsonValue, index: int) -> str:
    if isinstance(element, dict):
        name = element.get("name") or element.get("type")
        if isinstance(name, str):
            return name
    return str(index)
