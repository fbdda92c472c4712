"""Loads the resources, and compiles the templates to format strings, so that a list of 20,000 pods is fast."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from evals.generated_cluster.values import encode_json, format_time_ago


@dataclass(frozen=True)
class Resource:
    """A kind of object, as discovery and tables describe it."""

    api_version: str
    kind: str
    is_namespaced: bool
    short_names: list[str]
    columns: list[str]


@dataclass(frozen=True)
class Template:
    """The format strings of an object's metadata and of the fields after it."""

    resource: str
    metadata: str
    body: str


def _load_yaml(name: str) -> dict[str, Any]:
    return dict(yaml.safe_load(Path(__file__).with_name(name).read_text(encoding="utf-8")))


def _compile_template(source: dict[str, Any]) -> Template:
    resource = source["resource"]
    metadata = {
        "name": "@name@",
        **({"namespace": "@namespace@"} if RESOURCES[resource].is_namespaced else {}),
        "uid": "@uid@",
        "resourceVersion": "@resource_version@",
        "creationTimestamp": "@created_at@",
        **source["metadata"],
        "managedFields": _list_managed_fields(source),
    }
    body = _build_format_string(source["body"]).removeprefix("{")
    return Template(resource, _build_format_string(metadata), body)


def _list_managed_fields(source: dict[str, Any]) -> list[dict[str, Any]]:
    def build_entry(manager: str, fields: dict[str, Any]) -> dict[str, Any]:
        return {
            "manager": manager,
            "operation": "Update",
            "apiVersion": RESOURCES[source["resource"]].api_version,
            "time": "@written_at@",
            "fieldsType": "FieldsV1",
            "fieldsV1": _build_field_tree(fields),
        }

    body = dict(source["body"])
    status = body.pop("status", None)
    entries = [
        build_entry(source["manager"], {"metadata": source["metadata"], **source.get("managed", body)})
    ]
    if status is not None:
        manager = "kubelet" if source["resource"] in ("pods", "nodes") else "kube-controller-manager"
        managed_status = {key: value for key, value in status.items() if "Statuses" not in key}
        entries.append(build_entry(manager, {"status": managed_status}) | {"subresource": "status"})
    return entries


def _build_field_tree(value: object) -> dict[str, Any]:
    if isinstance(value, dict):
        return {f"f:{key}": _build_field_tree(child) for key, child in value.items()}
    if not isinstance(value, list) or not value or not isinstance(value[0], dict):
        return {}
    merge_key = next((key for key in ("name", "type") if key in value[0]), None)
    if merge_key is None:
        return {}
    return {
        "k:" + encode_json({merge_key: entry[merge_key]}): {".": {}, **_build_field_tree(entry)}
        for entry in value
    }


def _build_format_string(document: dict[str, Any]) -> str:
    text = encode_json(document).replace("%", "%%")
    text = re.sub(r"@(\d+)_seconds_ago@", lambda match: format_time_ago(int(match[1])), text)
    text = re.sub(r'"#(\w+)#"', r"%(\1)s", text)
    return re.sub(r"@(\w+)@", r"%(\1)s", text)


RESOURCES = {plural: Resource(**fields) for plural, fields in _load_yaml("resources.yaml").items()}
TEMPLATES = {name: _compile_template(source) for name, source in _load_yaml("templates.yaml").items()}
