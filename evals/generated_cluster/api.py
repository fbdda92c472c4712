"""Answers the reads of the Kubernetes API: discovery, objects, logs, and lists with pages, selectors and tables."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from evals.generated_cluster.objects import Cluster
from evals.generated_cluster.store import StoredObject
from evals.generated_cluster.templates import RESOURCES, Resource
from evals.generated_cluster.values import encode_json

DISCOVERY_PATHS = ("/api", "/apis")
_VERBS = ("get", "list", "watch")
_PATH_PATTERN = re.compile(r"/(?:api|apis/[^/]+)/v\w+(?:/namespaces/([^/]+))?/([a-z]+)(?:/([^/]+))?(/log)?")
_META_VERSION = '"apiVersion":"meta.k8s.io/v1"'
_MAX_NARROW_COLUMNS = 5


def answer_read(cluster: Cluster, path: str, query: Mapping[str, str], accept: str) -> tuple[int, str]:
    """Return the status and the body of the response."""
    if document := _render_discovery(path):
        return 200, document
    match = _PATH_PATTERN.fullmatch(path)
    if not match or match[2] not in RESOURCES:
        return render_not_found()
    namespace, plural, name, log_suffix = match.groups("")
    objects = cluster.list_objects(plural, namespace)
    if not name:
        return 200, _render_list(RESOURCES[plural], objects, query, accept)
    stored_object = next((candidate for candidate in objects if candidate.name == name), None)
    if stored_object is None:
        return render_not_found(plural, name)
    if log_suffix:
        return 200, cluster.render_log(stored_object, query)
    return 200, _render_typed_object(RESOURCES[plural], stored_object)


def render_not_found(plural: str = "", name: str = "") -> tuple[int, str]:
    status = {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": 404, "reason": "NotFound"}
    details = {"name": name, "kind": plural} if name else {}
    message = f'{plural} "{name}" not found' if name else "the server could not find the requested resource"
    return 404, encode_json(status | {"details": details, "message": message})


def _render_discovery(path: str) -> str:
    """Return the version or a discovery document, or '' for any other path."""
    if path == "/version":
        return encode_json({"major": "1", "minor": "34", "gitVersion": "v1.34.3"})
    if path in DISCOVERY_PATHS:
        return _render_groups(is_core=path == "/api")
    api_version = path.removeprefix("/apis/").removeprefix("/api/")
    rows = [
        {"name": plural, "kind": resource.kind, "namespaced": resource.is_namespaced, "verbs": _VERBS}
        for plural, resource in RESOURCES.items()
        if resource.api_version == api_version
    ]
    if not rows:
        return ""
    return encode_json({"kind": "APIResourceList", "groupVersion": api_version, "resources": rows})


def _render_groups(*, is_core: bool) -> str:
    rows_by_group: dict[tuple[str, str], list[dict[str, Any]]] = {}
    for plural, resource in RESOURCES.items():
        group, _, version = resource.api_version.rpartition("/")
        if is_core == bool(group):
            continue
        row = {
            "resource": plural,
            "responseKind": {"group": group, "version": version, "kind": resource.kind},
            "scope": "Namespaced" if resource.is_namespaced else "Cluster",
            "singularResource": resource.kind.lower(),
            "verbs": _VERBS,
            "shortNames": resource.short_names,
        }
        rows_by_group.setdefault((group, version), []).append(row)
    groups = [
        {
            "metadata": {"name": group},
            "versions": [{"version": version, "resources": rows, "freshness": "Current"}],
        }
        for (group, version), rows in rows_by_group.items()
    ]
    type_fields = {"kind": "APIGroupDiscoveryList", "apiVersion": "apidiscovery.k8s.io/v2"}
    return encode_json({**type_fields, "metadata": {}, "items": groups})


def _render_list(
    resource: Resource, objects: Sequence[StoredObject], query: Mapping[str, str], accept: str
) -> str:
    objects = _select_objects(
        objects, query.get("labelSelector", ""), lambda entry, key: entry.labels.get(key)
    )
    objects = _select_objects(objects, query.get("fieldSelector", ""), StoredObject.get_field)
    start = int(query.get("continue") or 0)
    end = start + (int(query.get("limit") or 0) or len(objects))
    metadata: dict[str, object] = {"resourceVersion": "1"}
    if end < len(objects):
        metadata |= {"continue": str(end), "remainingItemCount": len(objects) - end}
    metadata_field = f'"metadata":{encode_json(metadata)}'
    page = objects[start:end]
    if "as=Table" in accept:
        table_fields = _render_table_fields(resource, page, query.get("includeObject", ""))
        return f'{{"kind":"Table",{_META_VERSION},{metadata_field},{table_fields}}}'
    if "as=PartialObjectMetadataList" in accept:
        entries = ",".join(map(_render_partial_object, page))
        return f'{{"kind":"PartialObjectMetadataList",{_META_VERSION},{metadata_field},"items":[{entries}]}}'
    entries = ",".join(map(StoredObject.render_json, page))
    return f'{{"kind":"{resource.kind}List","apiVersion":"{resource.api_version}",{metadata_field},"items":[{entries}]}}'


def _render_table_fields(resource: Resource, page: Sequence[StoredObject], included_form: str) -> str:
    def render_row_object(stored_object: StoredObject) -> str:
        if included_form == "Object":
            return _render_typed_object(resource, stored_object)
        return "null" if included_form == "None" else _render_partial_object(stored_object)

    columns = [
        {
            "name": name,
            "type": "string",
            "format": "name" if name == "Name" else "",
            "description": "",
            "priority": int(position >= _MAX_NARROW_COLUMNS),
        }
        for position, name in enumerate(["Name", *resource.columns])
    ]
    rows = ",".join(
        f'{{"cells":{encode_json(entry.cells)},"object":{render_row_object(entry)}}}' for entry in page
    )
    return f'"columnDefinitions":{encode_json(columns)},"rows":[{rows}]'


def _render_typed_object(resource: Resource, stored_object: StoredObject) -> str:
    return stored_object.render_json(f'"kind":"{resource.kind}","apiVersion":"{resource.api_version}",')


def _render_partial_object(stored_object: StoredObject) -> str:
    return f'{{"kind":"PartialObjectMetadata",{_META_VERSION},"metadata":{stored_object.render_metadata()}}}'


def _select_objects(
    objects: Sequence[StoredObject], selector: str, get_value: Callable[[StoredObject, str], str | None]
) -> Sequence[StoredObject]:
    for term in re.findall(r"[^,(]+(?:\([^)]*\))?", selector):
        key, values, is_wanted = _parse_selector_term(term)
        objects = [entry for entry in objects if (get_value(entry, key) in values) == is_wanted]
    return objects


def _parse_selector_term(term: str) -> tuple[str, set[str | None], bool]:
    """Return the key, its values, and whether an object must have one of them. None stands for a missing key."""
    if match := re.fullmatch(r"\s*(\S+) +(in|notin) *\((.*)\)", term):
        return match[1], {value.strip() for value in match[3].split(",")}, match[2] == "in"
    if match := re.fullmatch(r"\s*([^!=]+)(!?)==?(.*)", term):
        return match[1], {match[3]}, not match[2]
    return term.strip().lstrip("!"), {None}, term.strip().startswith("!")
