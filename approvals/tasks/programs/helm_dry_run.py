"""Sends the writes of a rollback as dry runs. Helm's own --dry-run sends none, and Helm fails halfway instead."""

from __future__ import annotations

import json
from collections.abc import Sequence
from functools import cache
from http import HTTPStatus

import httpx  # noqa: TID251 - this program runs in a Job, outside Interlock's services

from interlock.approvals.tasks.programs import TaskFailed
from interlock.approvals.tasks.programs.helm_revisions import Manifest

_APPLY_QUERY = {"dryRun": "All", "fieldManager": "helm", "force": "true"}


def list_refused_writes(
    client: httpx.Client,
    namespace: str,
    current_objects: Sequence[Manifest],
    target_objects: Sequence[Manifest],
) -> list[str]:
    """Say which objects cannot be written or deleted. The text names objects and fields, and never a value."""
    target_keys = {_identify_object(manifest, namespace) for manifest in target_objects}
    removed_objects = [
        manifest
        for manifest in current_objects
        if _identify_object(manifest, namespace) not in target_keys and not _is_kept_by_helm(manifest)
    ]
    problems = [_try_write(client, namespace, manifest, "write") for manifest in target_objects]
    problems += [_try_write(client, namespace, manifest, "delete") for manifest in removed_objects]
    return list(filter(None, problems))


def _identify_object(manifest: Manifest, default_namespace: str) -> tuple[str, ...]:
    metadata = manifest["metadata"]
    group = manifest["apiVersion"].rpartition("/")[0]
    return group, manifest["kind"], metadata.get("namespace") or default_namespace, metadata["name"]


def _is_kept_by_helm(manifest: Manifest) -> bool:
    annotations = manifest["metadata"].get("annotations") or {}
    return annotations.get("helm.sh/resource-policy") == "keep"


def _try_write(client: httpx.Client, namespace: str, manifest: Manifest, verb: str) -> str:
    group, kind, object_namespace, name = _identify_object(manifest, namespace)
    api_path = f"/{'apis' if group else 'api'}/{manifest['apiVersion']}"
    resource = _read_resources_by_kind(client, api_path).get(kind)
    if resource is None:
        return f"the cluster does not serve {kind} in {manifest['apiVersion']}"
    if not resource["namespaced"] or object_namespace != namespace:
        return f"{kind} {name} is outside the namespace {namespace}"
    path = f"{api_path}/namespaces/{namespace}/{resource['name']}/{name}"
    if verb == "delete":
        response = client.delete(path, params={"dryRun": "All"})
        if response.status_code == HTTPStatus.NOT_FOUND:
            return ""
    else:
        headers = {"content-type": "application/apply-patch+yaml"}
        response = client.patch(path, params=_APPLY_QUERY, headers=headers, content=json.dumps(manifest))
    if response.is_success:
        return ""
    return f"the task cannot {verb} {kind} {name} ({_describe_refusal(response)})"


@cache
def _read_resources_by_kind(client: httpx.Client, api_path: str) -> dict[str, Manifest]:
    response = client.get(api_path)
    if response.status_code == HTTPStatus.NOT_FOUND:
        return {}
    if not response.is_success:
        raise TaskFailed(f"nothing was changed, because {api_path} answered {response.status_code}")
    resources = response.json()["resources"]
    return {resource["kind"]: resource for resource in resources if "/" not in resource["name"]}


def _describe_refusal(response: httpx.Response) -> str:
    if response.status_code == HTTPStatus.FORBIDDEN:
        return "its Role, a quota or an admission policy forbids it"
    causes = []
    if response.status_code == HTTPStatus.UNPROCESSABLE_ENTITY:
        causes = response.json().get("details", {}).get("causes", [])
    if fields := [cause["field"] for cause in causes if cause.get("field")]:
        return f"the API server rejects {', '.join(dict.fromkeys(fields))}"
    return f"the API server answered {response.status_code}"
