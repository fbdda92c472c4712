"""One world as a namespace of a real API server, which evaluates the selectors and prints the tables."""

from __future__ import annotations

import json
import re

from tests.fakes.http_service import Reply
from tests.system.two_worlds.planted_cluster import list_core_objects
from tests.system.two_worlds.planted_logs import format_pod_log

RBAC_GROUP = "rbac.authorization.k8s.io"
TIMESTAMP_PATTERN = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ")
RESOURCE_VERSION_PATTERN = re.compile(r'"resourceVersion": "\d+"')
TOKEN_NAME_PATTERN = re.compile(r"default-token-\w{5}")


def create_objects(cluster, stage):
    """The server sorts field managers by time and then by name, so ours has the first name too."""
    pod_log = format_pod_log(stage)
    for kube_object in list_core_objects(stage, stage.secrets):
        cluster.apply(kube_object, manager="admin")
        if kube_object["kind"] == "Pod":
            pod_name = kube_object["metadata"]["name"]
            cluster.patch_status("v1", "Pod", stage.namespace, pod_name, kube_object["status"])
            cluster.write_log(stage.namespace, pod_name, "web", pod_log)
            cluster.write_log(stage.namespace, pod_name, "web", pod_log, previous=True)

    def count_conditions():
        deployment = cluster.get("apps/v1", "Deployment", stage.namespace, "web")
        return len(deployment["status"].get("conditions", ()))

    cluster.wait_for(lambda: count_conditions() == 2, "the status of the Deployment")


def grant_namespace_reads(cluster, namespace):
    """Return a user who reads only this namespace, because other tests and the other world share the server."""
    user = f"{namespace}-reader"
    header = {"apiVersion": f"{RBAC_GROUP}/v1", "metadata": {"name": "reader", "namespace": namespace}}
    role = {"kind": "Role", "rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list"]}]}
    binding = {
        "kind": "RoleBinding",
        "roleRef": {"apiGroup": RBAC_GROUP, "kind": "Role", "name": "reader"},
        "subjects": [{"kind": "User", "name": user}],
    }
    cluster.apply([header | role, header | binding])
    path = f"/api/v1/namespaces/{namespace}/pods"
    headers = {"Impersonate-User": user}
    cluster.wait_for(lambda: cluster.request("GET", path, headers=headers)[0] == 200, "the reader's role")
    return user


def fix_generated_fields(stage, text):
    """Give both worlds the same creation times, versions and generated names. Planted times are older, and stay."""
    creation_time = stage.format_time(5)
    text = TIMESTAMP_PATTERN.sub(lambda match: min(match[0], creation_time), text)
    text = RESOURCE_VERSION_PATTERN.sub('"resourceVersion": "1"', text)
    return TOKEN_NAME_PATTERN.sub("default-token", text)


def plant_real_cluster(cluster, stage):
    create_objects(cluster, stage)
    user = grant_namespace_reads(cluster, stage.namespace)

    def answer_request(request):
        headers = {"Accept": request.headers.get("accept", "*/*"), "Impersonate-User": user}
        body = request.json if request.body else None
        status, document = cluster.request(request.method, request.target, body, headers=headers)
        if isinstance(document, str):
            return Reply.from_document(status, document)
        text = fix_generated_fields(stage, json.dumps(document))
        return Reply.of(json.loads(text), status)

    url = stage.serve_source("cluster", answer_request)
    clusters = {name: {"url": url, "namespaces": [stage.namespace]} for name in ("prod", "staging")}
    return {"clusters": {"named": clusters, "default": "prod"}}
