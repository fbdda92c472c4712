"""Walks an object of any kind, because each kind keeps its pods and containers in another place."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.image_names import split_image_name
from interlock.core.formats.json_view import JsonView, format_list_steps
from interlock.core.formats.mappings import group_items

_FREE_TEXT_KINDS = ("ConfigMap", "Secret", "ResourceQuota", "CustomResourceDefinition")
"""Their keys are data, counts or schemas, and ask for nothing."""
_FREE_TEXT_FIELDS = frozenset({"labels", "annotations", "matchLabels", "selector", "nodeSelector"})
_CONTAINER_LISTS = ("initContainers", "containers", "ephemeralContainers")
_CONTAINER_KEYS = frozenset({*_CONTAINER_LISTS, "image", "imageName", "securityContext"})
"""A mapping without any of these is no container and holds none."""
_SERVER_FIELDS = ("status", "managedFields", "ownerReferences")


@dataclass(frozen=True)
class Container:
    """A container, and the pod spec that it inherits from. `place` identifies it within its object."""

    place: str
    spec: JsonView
    pod_spec: JsonView

    @property
    def name(self) -> str:
        return self.spec.get_text("name") or self.place.rpartition(".")[2]


def iter_mappings(declaration: KubeObject) -> Iterator[tuple[str, JsonView]]:
    """Yield each mapping with its place, such as `spec.template.spec.containers[app]`."""
    document = dict(declaration.raw)
    if declaration.kind in _FREE_TEXT_KINDS:
        document = {"metadata": document.get("metadata")}
    pending: list[tuple[str, JsonValue]] = [("", document)]
    while pending:
        place, value = pending.pop()
        if isinstance(value, list):
            pending += place_list_entries(place, value)
        elif isinstance(value, dict):
            yield place, JsonView(value)
            pending += [
                (f"{place}.{key}".removeprefix("."), child)
                for key, child in value.items()
                if isinstance(child, dict | list)
                and key not in _FREE_TEXT_FIELDS
                and not (key in _SERVER_FIELDS and place in ("", "metadata"))
            ]


def list_pod_specs(declaration: KubeObject) -> dict[str, JsonView]:
    return {
        place: mapping for place, mapping in iter_mappings(declaration) if mapping.get_children("containers")
    }


def list_all_containers(declaration: KubeObject) -> dict[str, Container]:
    """Return the containers of every pod spec, and each other mapping with an image, by place."""
    containers: dict[str, Container] = {}
    for place, mapping in iter_mappings(declaration):
        if _CONTAINER_KEYS.isdisjoint(mapping.raw):
            continue
        for field in _CONTAINER_LISTS:
            entries = mapping.get_value(field)
            for entry_place, entry in place_list_entries(
                f"{place}.{field}", entries if isinstance(entries, list) else []
            ):
                if isinstance(entry, dict):
                    containers[entry_place] = Container(entry_place, JsonView(entry), mapping)
        looks_like_container = get_image(mapping) or mapping.get_child("securityContext")
        if looks_like_container and not mapping.get_children("containers"):
            containers.setdefault(place, Container(place, mapping, JsonView({})))
    return containers


def pair_containers(before: KubeObject, after: KubeObject) -> list[tuple[Container | None, Container]]:
    """Return each container with the one that it continues: by name, else by image, else by its list."""
    old_containers = list_all_containers(before)
    new_containers = list_all_containers(after)
    predecessors = {place: old_containers.pop(place) for place in new_containers if place in old_containers}
    for get_trait in (_get_container_repository, _get_container_list):
        candidates_by_trait = group_items(reversed(old_containers.values()), get_trait)
        for place, container in new_containers.items():
            if place not in predecessors and (candidates := candidates_by_trait.get(get_trait(container))):
                predecessors[place] = old_containers.pop(candidates.pop().place)
    return [(predecessors.get(place), new_containers[place]) for place in sorted(new_containers)]


def _get_container_repository(container: Container) -> str:
    return get_repository(get_image(container.spec))


def _get_container_list(container: Container) -> str:
    return container.place.rpartition("[")[0] or container.place


def get_repository(image: str) -> str:
    """Return an image's name without its tag, its digest and the default registry."""
    repository = split_image_name(image).repository
    return repository.removeprefix("index.").removeprefix("docker.io/").removeprefix("library/")


def get_image(container: JsonView) -> str:
    """Return the image of a container, of a custom resource or of an image volume, or ''."""
    return (
        container.get_text("image")
        or container.get_text("imageName")
        or container.get_text("image", "reference")
    )


def place_list_entries(place: str, entries: list[JsonValue]) -> list[tuple[str, JsonValue]]:
    return [(place + step, entry) for step, entry in zip(format_list_steps(entries), entries, strict=True)]
