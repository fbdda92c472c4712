"""Lists the faults of a built-in object, or of a custom resource against its definition."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from pydantic import JsonValue

from interlock.core.assessment.validity.built_in import map_built_in_kinds, resolve_built_in_schema
from interlock.core.assessment.validity.faults import ObjectFault, is_filled_in_later
from interlock.core.assessment.validity.names import DNS_LABEL, DNS_NAME
from interlock.core.assessment.validity.schemas import Schema, SchemaChecker
from interlock.core.assessment.validity.server_rules import SERVER_RULES
from interlock.core.formats.json_view import JsonView

_UNJUDGED_FIELDS = ("apiVersion", "kind", "status", "sops")
_NAME_FORMATS = {
    **dict.fromkeys(
        ("ConfigMap", "DaemonSet", "Deployment", "HorizontalPodAutoscaler", "Ingress", "NetworkPolicy"),
        DNS_NAME,
    ),
    **dict.fromkeys(("PersistentVolumeClaim", "Pod", "Secret", "ServiceAccount", "StatefulSet"), DNS_NAME),
    "CronJob": replace(DNS_NAME, max_length=52),
    "Job": replace(DNS_NAME, max_length=63),
    "Namespace": DNS_LABEL,
    "Service": DNS_LABEL,
}
_BUILT_IN_CHECKER = SchemaChecker(resolve_built_in_schema, SERVER_RULES)


def is_custom_resource(document: Mapping[str, JsonValue]) -> bool:
    api_version = JsonView(document).get_string("apiVersion")
    return "." in api_version and not map_built_in_kinds(api_version)


def list_object_faults(
    document: Mapping[str, JsonValue], definition: JsonView | None = None
) -> list[ObjectFault]:
    """Return the faults. Of a custom resource without the spec of its `definition`, only labels and annotations count."""
    view = JsonView(document)
    kind = view.get_string("kind")
    api_version = view.get_string("apiVersion")
    body = {name: value for name, value in document.items() if name not in _UNJUDGED_FIELDS}
    if definition:
        return list(_iter_custom_faults(body, api_version, definition))
    type_names = map_built_in_kinds(api_version)
    if kind in type_names:
        return list(_iter_built_in_faults(body, kind, type_names[kind]))
    # OpenShift adds kinds to `v1`, and others share the groups that have a dot.
    if type_names and "/" in api_version and "." not in api_version and not is_filled_in_later(kind):
        return [ObjectFault.from_value("kind", kind, f"{api_version} has no such kind")]
    metadata = {name: view.get_value("metadata", name) for name in ("labels", "annotations")}
    return list(_BUILT_IN_CHECKER.iter_faults(metadata, "V1ObjectMeta", "metadata"))


def _iter_built_in_faults(body: dict[str, JsonValue], kind: str, type_name: str) -> Iterator[ObjectFault]:
    metadata = JsonView(body).get_child("metadata")
    if name_format := _NAME_FORMATS.get(kind):
        yield from name_format.iter_faults("metadata.name", metadata.get_value("name"))
    yield from DNS_LABEL.iter_faults("metadata.namespace", metadata.get_value("namespace"))
    yield from _BUILT_IN_CHECKER.iter_faults(body, type_name)


def _iter_custom_faults(
    body: dict[str, JsonValue], api_version: str, definition: JsonView
) -> Iterator[ObjectFault]:
    metadata = JsonView(body).get_child("metadata")
    yield from DNS_NAME.iter_faults("metadata.name", metadata.get_value("name"))
    yield from _BUILT_IN_CHECKER.iter_faults(dict(metadata.raw), "V1ObjectMeta", "metadata")
    versions = {version.get_text("name"): version for version in definition.get_children("versions")}
    version = versions.get(api_version.rpartition("/")[2])
    if version is None or version.get_value("served") is False:
        yield ObjectFault(
            "apiVersion", "its definition does not serve that", level="review", value=api_version
        )
        return
    schema = version.get_child("schema", "openAPIV3Schema")
    properties = {**schema.get_child("properties").raw, "metadata": {}}
    if len(properties) == 1 or definition.get_bool("preserveUnknownFields"):
        return
    required_names = [name for name in schema.get_string_list("required") if name not in _UNJUDGED_FIELDS]
    root_schema = {**schema.raw, "properties": properties, "required": required_names}
    yield from SchemaChecker(_resolve_custom_schema, {}).iter_faults(body, root_schema)


def _resolve_custom_schema(schema: object) -> Schema:
    return schema if isinstance(schema, dict) else {}
