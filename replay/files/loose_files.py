"""Reads files of objects that are not in a namespace's folder, such as the output of `kubectl get pods -A -o
json > pods.json`.

Each object is assigned by its own namespace, not by the folder. A namespace with no object in the file counts
as not recorded, because the file does not show whether `kubectl` queried it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from interlock.core.clusters.rules.kinds import pluralize_kind
from interlock.core.formats.text_stream import convert_to_utf8
from interlock.replay.files.objects import (
    Json,
    ObjectList,
    find_max_resource_version,
    normalize_object,
    parse_object_file,
)
from interlock.replay.kinds import BUILT_IN_KINDS, Kind

ObjectsByKindAndNamespace = dict[tuple[Kind, str], ObjectList]
_PEEK_BYTES = 8192
_NAMESPACE_PATTERN = re.compile(rb"\bnamespace[\"']?:\s*[\"']?([a-z0-9-]+)")
_BUILT_IN_BY_GROUP_AND_KIND = {(kind.group, kind.kind): kind for kind in BUILT_IN_KINDS.values()}


def load_objects_by_kind_and_namespace(
    path: Path, file_resource_key: tuple[str, str]
) -> ObjectsByKindAndNamespace:
    """Load the objects of a file, grouped by kind and namespace ('' for cluster-scoped objects).

    `file_resource_key` is the group and plural from the file's name. It is used for a kind that is not built
    in. Items without a name, kind or API version are skipped. Raises BadInput if the file is invalid.
    """
    grouped_objects: dict[tuple[Kind, str], list[Json]] = {}
    for kube_object in _iter_document_objects(parse_object_file(path)):
        kind = _infer_object_kind(kube_object, file_resource_key)
        namespace = (kube_object["metadata"].get("namespace") or "default") if kind.namespaced else ""
        grouped_objects.setdefault((kind, namespace), []).append(
            normalize_object(kube_object, kind, namespace)
        )
    return {
        key: ObjectList.from_items(objects, find_max_resource_version(objects))
        for key, objects in grouped_objects.items()
    }


def contains_only_other_namespaces(path: Path, namespace: str) -> bool:
    """Return whether the start of a file mentions namespaces, but not `namespace`, whose folder the file is
    in.
    """
    with path.open("rb") as file:
        mentioned_namespaces = _NAMESPACE_PATTERN.findall(convert_to_utf8(file.read(_PEEK_BYTES)))
    return bool(mentioned_namespaces) and namespace.encode() not in mentioned_namespaces


def _iter_document_objects(document: Json) -> Iterator[Json]:
    """Yield the objects of a list, or the document itself if it is a single object.

    The items of a typed list such as `PodList` have no kind of their own, so they get it from the list.
    Objects that still lack a name, kind or API version are skipped.
    """
    list_items = document.get("items")
    list_type_fields = {
        "apiVersion": document.get("apiVersion"),
        "kind": str(document.get("kind")).removesuffix("List"),
    }
    for kube_object in list_items if isinstance(list_items, list) else [document]:
        if (
            isinstance(kube_object, dict)
            and isinstance(kube_object.get("metadata"), dict)
            and kube_object["metadata"].get("name")
        ):
            typed_object = kube_object if kube_object.get("kind") else {**kube_object, **list_type_fields}
            if typed_object.get("kind") and typed_object.get("apiVersion"):
                yield typed_object


def _infer_object_kind(kube_object: Json, file_resource_key: tuple[str, str]) -> Kind:
    group, _, version = str(kube_object["apiVersion"]).rpartition("/")
    kind_name = str(kube_object["kind"])
    built_in_kind = _BUILT_IN_BY_GROUP_AND_KIND.get((group, kind_name))
    if built_in_kind:
        return replace(built_in_kind, version=version)
    plural = file_resource_key[1] if group and file_resource_key[0] == group else pluralize_kind(kind_name)
    return Kind(group, version, kind_name, plural, kind_name.lower(), "namespace" in kube_object["metadata"])
