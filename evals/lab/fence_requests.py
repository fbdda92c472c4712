"""Sends an account's requests to the lab's API server, and says whether the server let them in.

Every write is a dry run. A connection has none, so it goes to a pod that has no node.
"""

from __future__ import annotations

import json
from base64 import b64decode
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

import httpx  # noqa: TID251
import yaml

from evals.lab.cluster import Cluster
from interlock.approvals.clusters.field_merge import merge_fields
from interlock.core.connections.tls import create_tls_context

Json = dict[str, Any]
Decision = Literal["admitted", "refused", "undecided"]
OPEN_NAMESPACE = "fence-open"
OTHER_NAMESPACE = "fence-other"
OWN_NAMESPACE = "fence-own"
NAMESPACES = (OPEN_NAMESPACE, OTHER_NAMESPACE, OWN_NAMESPACE)
SAMPLE = "sample"
CLUSTER_SAMPLE = "fence-sample"
CASES: Json = yaml.safe_load(Path(__file__).with_name("fence.yaml").read_text(encoding="utf-8"))
READ_VERBS = ("get", "list", "watch")
CONNECTIONS = ("attach", "exec", "portforward", "proxy")
_METHODS = {
    "create": "POST",
    "update": "PUT",
    "patch": "PATCH",
    "delete": "DELETE",
    "deletecollection": "DELETE",
}
# These only answer a question, and store nothing.
_REVIEW_GROUPS = ("authentication.k8s.io", "authorization.k8s.io")


@dataclass(frozen=True)
class Resource:
    """A kind or a subresource, as discovery lists it."""

    api_version: str
    plural: str
    subresource: str
    kind: str
    is_namespaced: bool
    verbs: tuple[str, ...]

    @property
    def full_name(self) -> str:
        group = self.api_version.rpartition("/")[0]
        return f"{self.plural}.{group}" if group else self.plural

    def __str__(self) -> str:
        return f"{self.full_name}/{self.subresource}" if self.subresource else self.full_name

    def build_path(self, namespace: str, name: str = "") -> str:
        root = "apis" if "/" in self.api_version else "api"
        place = f"namespaces/{namespace}" if namespace and self.is_namespaced else ""
        return "/" + "/".join(
            filter(None, (root, self.api_version, place, self.plural, name, self.subresource))
        )

    def build_object(self, namespace: str, name: str, fields: Json | None = None) -> Json:
        sample = json.loads(
            json.dumps(CASES["samples"].get(self.full_name, {})).replace("NAMESPACE", namespace)
        )
        header: Json = {"apiVersion": self.api_version, "kind": self.kind, "metadata": {"name": name}}
        return merge_fields(merge_fields(header, sample), fields or {})


@dataclass(frozen=True)
class Request:
    """`is_strict` marks it as an edit. Without that, the policy may take it for a named action."""

    verb: str
    resource: Resource
    namespace: str
    name: str
    is_strict: bool = True

    def __str__(self) -> str:
        validation = "" if self.is_strict else ", not strict"
        return f"{self.verb} {self.resource} in {self.namespace or 'the cluster'}{validation}"


@dataclass(frozen=True)
class Answer:
    """What the server decided, and its words."""

    decision: Decision
    message: str


def connect_as(cluster: Cluster, namespace: str, account: str) -> httpx.Client:
    """Return a client with a token of the account."""
    server = json.loads(cluster.kubectl("config", "view", "--minify", "--flatten", "-ojson"))["clusters"][0][
        "cluster"
    ]
    trust = create_tls_context(ca_data=b64decode(server["certificate-authority-data"]).decode())
    headers = {
        "Authorization": f"Bearer {cluster.kubectl('create', 'token', '-n', namespace, account).strip()}"
    }
    return httpx.Client(base_url=server["server"], headers=headers, verify=trust, trust_env=False, timeout=60)


def discover_resources(client: httpx.Client) -> Iterator[Resource]:
    """Yield every kind and subresource that the server lists, in each group's preferred version."""
    groups = [group for group in client.get("/apis").json()["groups"] if group["name"] not in _REVIEW_GROUPS]
    for api_version in ("v1", *(group["preferredVersion"]["groupVersion"] for group in groups)):
        root = "apis" if "/" in api_version else "api"
        for entry in client.get(f"/{root}/{api_version}").json()["resources"]:
            plural, _, subresource = entry["name"].partition("/")
            yield Resource(
                api_version=api_version,
                plural=plural,
                subresource=subresource,
                kind=entry["kind"],
                is_namespaced=entry["namespaced"],
                verbs=tuple(entry["verbs"]),
            )


def send_request(client: httpx.Client, request: Request, body: Json | None = None, **query: str) -> Answer:
    resource = request.resource
    is_for_collection = not resource.subresource and request.verb in (
        "create",
        "list",
        "watch",
        "deletecollection",
    )
    path = resource.build_path(request.namespace, "" if is_for_collection else request.name)
    if request.verb in ("list", "watch", "deletecollection"):
        query["fieldSelector"] = f"metadata.name={request.name}"
    if request.verb == "watch":
        query |= {"watch": "true", "timeoutSeconds": "1"}
    if request.verb not in READ_VERBS and resource.subresource not in CONNECTIONS:
        query["dryRun"] = "All"
    if request.is_strict and request.verb in ("create", "update", "patch"):
        query["fieldValidation"] = "Strict"
    content_type = "application/json"
    if request.verb == "patch":  # A pod's containers must be merged by name.
        content_type = f"application/{'strategic-' if resource.plural == 'pods' else ''}merge-patch+json"
    method = _METHODS.get(request.verb, "GET")
    response = client.request(method, path, params=query, json=body, headers={"Content-Type": content_type})
    return Answer(_classify_response(response, resource), response.text[:600])


def _classify_response(response: httpx.Response, resource: Resource) -> Decision:
    """An expression that fails also refuses, but that is a fault of the policy, so it counts as undecided."""
    if response.is_success:
        return "admitted"
    message = response.text
    if "ValidatingAdmissionPolicy" in message:
        return "undecided" if "resulted in error" in message else "refused"
    if response.status_code == httpx.codes.FORBIDDEN and (
        "cannot " in message or "not currently held" in message
    ):
        return "refused"
    # The lab's server allows no privileged container, so the policy's rule for them is reached only by custom resources.
    if "disallowed by cluster policy" in message:
        return "refused"
    # The server looks for the pod's node only after it has admitted the connection.
    if resource.subresource == "exec" and "does not have a host assigned" in message:
        return "admitted"
    return "undecided"
