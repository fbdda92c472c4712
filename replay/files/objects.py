"""Parses and indexes one recorded list of Kubernetes objects.

Threat: a recording made with plain `kubectl` contains Secret values. Mechanism: the values are replaced while
the file is read. Guarantee: no value from a Secret's data is ever retained or served.
"""

from __future__ import annotations

import base64
import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from interlock.core.errors import BadInput
from interlock.core.formats import large_json
from interlock.core.formats.documents import is_nested_too_deeply
from interlock.core.formats.interning import share_equal_subtrees
from interlock.core.formats.text_stream import convert_to_utf8
from interlock.replay.files import support_bundle
from interlock.replay.files.paths import read_regular_file
from interlock.replay.kinds import Kind

Json = dict[str, Any]
REDACTED_DATA = "UkVEQUNURUQ="  # base64 of REDACTED
DEFAULT_GRACE_SECONDS = 30  # the default of the Kubernetes API
LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration"


@dataclass(frozen=True)
class ObjectList:
    """A list of objects sorted by namespace/name, as in the API server's store."""

    keys: tuple[str, ...]
    items: tuple[Json, ...]
    by_key: dict[str, Json]
    resource_version: int

    @classmethod
    def from_items(cls, items: list[Json], resource_version: int) -> ObjectList:
        """Index and sort the objects. If two objects have the same namespace and name, the later one is used."""
        by_key = {format_object_key(kube_object): kube_object for kube_object in items}
        keys = tuple(sorted(by_key))
        return cls(keys, tuple(by_key[key] for key in keys), by_key, resource_version)

    @classmethod
    def from_merged_lists(cls, object_lists: list[ObjectList]) -> ObjectList:
        """Merge several lists, such as those of different namespaces, into one."""
        if len(object_lists) == 1:
            return object_lists[0]
        version = max((object_list.resource_version for object_list in object_lists), default=1)
        return cls.from_items(
            [kube_object for object_list in object_lists for kube_object in object_list.items], version
        )


def format_object_key(kube_object: Json) -> str:
    """Return `namespace/name`, or only the name for a cluster-scoped object."""
    metadata = kube_object["metadata"]
    namespace = metadata.get("namespace")
    name: str = metadata["name"]
    return f"{namespace}/{name}" if namespace else name


def parse_object_file(path: Path) -> Json:
    """Parse a JSON or YAML file into a dictionary.

    Several YAML documents, or a bare array in a support bundle, become one Kubernetes List.

    Raises BadInput if the file is unreadable, incomplete, nested too deeply or not a mapping. The message
    names the file and, for a syntax error, its position.
    """
    try:
        content = convert_to_utf8(read_regular_file(path))
    except OSError as error:
        raise BadInput(f"cannot read {path}: {error.strerror}") from error
    try:
        document = (
            large_json.parse_large_json(content)
            if path.suffix == ".json"
            else _parse_yaml_documents(path, content)
        )
        if large_json.may_be_deeply_nested(document) and is_nested_too_deeply(document):
            raise RecursionError
    except json.JSONDecodeError as error:
        byte_offset = len(error.doc[: error.pos].encode())
        raise BadInput(
            f"{path} is not whole JSON: {error.msg} at byte {byte_offset} of {len(content)}"
        ) from error
    except UnicodeDecodeError as error:
        raise BadInput(f"{path} is not UTF-8: at byte {error.start} of {len(content)}") from error
    except RecursionError as error:
        raise BadInput(f"{path} is nested too deeply") from error
    if (document is None or isinstance(document, list)) and support_bundle.is_in_support_bundle(path):
        return {"apiVersion": "v1", "kind": "List", "items": document or []}
    if not isinstance(document, dict):
        raise BadInput(
            f"{path} is not a Kubernetes list: it holds a {'JSON' if path.suffix == '.json' else 'YAML'} {type(document).__name__}"
        )
    return document


def _parse_yaml_documents(path: Path, content: bytes) -> object:
    """Parse YAML, and return None if it is empty.

    A single document is returned unchanged, and several documents are combined into one List of their
    objects. Raises BadInput if the YAML is invalid.
    """
    import yaml

    from interlock.replay.files.yaml_objects import load_kubernetes_yaml_documents

    try:
        documents = [document for document in load_kubernetes_yaml_documents(content) if document is not None]
        if len(documents) < 2:
            return documents[0] if documents else None
        items_by_document = [
            parsed_document.get("items", [parsed_document])
            if isinstance(parsed_document, dict)
            else [parsed_document]
            for parsed_document in documents
        ]
        return {
            "apiVersion": "v1",
            "kind": "List",
            "items": [kube_object for items in items_by_document for kube_object in items or []],
        }
    except (yaml.YAMLError, ValueError) as error:
        raise BadInput(f"{path} is not whole YAML: {' '.join(str(error).split())}") from error


def load_objects(path: Path, kind: Kind, namespace: str) -> ObjectList:
    """Load the objects of one file.

    Raises BadInput if the file cannot be read as a list of objects of this kind.
    """
    document = parse_object_file(path)
    items = document.get("items", [document] if document.get("kind") == kind.kind else None) or []
    if "items" not in document and not items:
        raise BadInput(f"{path} is not a list of {kind.plural}: it has no items")
    try:
        objects: list[Json] = []
        for kube_object in items:
            objects.append(
                share_equal_subtrees(
                    objects[-1] if objects else {}, normalize_object(kube_object, kind, namespace)
                )
            )
        return ObjectList.from_items(objects, _compute_list_resource_version(document, objects))
    except (KeyError, TypeError, AttributeError) as error:
        raise BadInput(f"{path} holds an item that is not a {kind.kind}: {error!r}") from error


def normalize_object(kube_object: Json, kind: Kind, namespace: str) -> Json:
    """Return an object as the API returns it for a single read: `kind` comes first and the namespace is
    filled in.

    Secret values are redacted.
    """
    other_fields = {
        field_name: field_value
        for field_name, field_value in kube_object.items()
        if field_name not in {"kind", "apiVersion"}
    }
    normalized: Json = {
        "kind": kind.kind,
        "apiVersion": kube_object.get("apiVersion") or kind.group_version,
    } | other_fields
    if kind.namespaced and not normalized["metadata"].get("namespace"):
        normalized["metadata"] = {**normalized["metadata"], "namespace": namespace}
    if kind.key == ("", "pods"):
        _add_missing_deletion_grace_period(normalized)
    return (
        redact_secret_values(normalized) if "Secret" in (kind.kind, kube_object.get("kind")) else normalized
    )


def _add_missing_deletion_grace_period(pod: Json) -> None:
    """Add the grace period to a pod that is being deleted, if it is missing.

    A real API server always sets it, and kubectl 1.32 crashes without it.
    """
    metadata: Json = pod["metadata"]
    if metadata.get("deletionTimestamp") and metadata.get("deletionGracePeriodSeconds") is None:
        spec_grace_seconds = (pod.get("spec") or {}).get("terminationGracePeriodSeconds")
        pod["metadata"] = {
            **metadata,
            "deletionGracePeriodSeconds": DEFAULT_GRACE_SECONDS
            if spec_grace_seconds is None
            else spec_grace_seconds,
        }


def redact_secret_values(secret: Json) -> Json:
    """Return a copy of a Secret with the same keys but every value replaced.

    The last-applied annotation is also replaced, because it holds a copy of the values.
    """
    redacted = dict(secret)
    for data_field in ("data", "stringData"):
        if isinstance(redacted.get(data_field), dict):
            redacted[data_field] = dict.fromkeys(redacted[data_field], REDACTED_DATA)
    metadata: Json = redacted.get("metadata") or {}
    annotations: Json = metadata.get("annotations") or {}
    if LAST_APPLIED_ANNOTATION in annotations:
        redacted["metadata"] = {
            **metadata,
            "annotations": {**annotations, LAST_APPLIED_ANNOTATION: "REDACTED"},
        }
    return redacted


def mask_secret_values_matching_metadata(secret: Json) -> Json:
    """Replace the values of a Secret that equal its own name or namespace, as in a service account token.

    These values are not secret. A redactor that hides every copy of a secret value would otherwise also hide
    them in the metadata.
    """
    metadata: Json = secret.get("metadata") or {}
    encoded_names = {
        base64.b64encode(str(metadata.get(key)).encode()).decode() for key in ("name", "namespace")
    }
    secret_data = secret.get("data")
    if not isinstance(secret_data, dict):
        return secret
    return {
        **secret,
        "data": {
            key: REDACTED_DATA if value in encoded_names else value for key, value in secret_data.items()
        },
    }


def _compute_list_resource_version(document: Json, objects: list[Json]) -> int:
    declared_version = (document.get("metadata") or {}).get("resourceVersion")
    return max(
        find_max_resource_version(objects),
        int(str(declared_version)) if str(declared_version).isdecimal() else 1,
    )


def find_max_resource_version(objects: list[Json]) -> int:
    """Return the highest resource version of the objects, or 1 if none has a version."""
    versions = (kube_object["metadata"].get("resourceVersion") for kube_object in objects)
    return max((int(version) for version in versions if str(version).isdecimal()), default=1)
