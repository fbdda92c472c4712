"""Installs the generated role and admission policy for an account of the lab, and tries them without Interlock."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import yaml

from evals.lab.cluster import Cluster
from evals.lab.scenarios import LabError
from evals.runner import Scored
from interlock.approvals.clusters.edits.manifests import build_edit_manifests
from interlock.approvals.clusters.field_merge import merge_fields
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.permits import build_rbac_rules

Json = dict[str, Any]
NAMESPACE = "edits"
ACCOUNT = "writer"
_MAX_POLICY_PROBES = 100


def build_pod_fields(**pod_spec: object) -> Json:
    """Return the patch of a workload's pod spec."""
    return {"spec": {"template": {"spec": pod_spec}}}


def build_app_fields(**container: object) -> Json:
    """Return the patch of the container `app`."""
    return build_pod_fields(containers=[{"name": "app", **container}])


@contextmanager
def grant_edits(cluster: Cluster, edits: EditSettings) -> Iterator[None]:
    """Give the account the writes of the named actions and the edits, under the admission policy."""
    cluster.kubectl("create", "serviceaccount", "-n", NAMESPACE, ACCOUNT)
    try:
        cluster.kubectl("apply", "-f-", stdin=_render_manifests(edits))
        yield
    finally:
        cluster.kubectl("delete", "--ignore-not-found", "-f-", stdin=_render_manifests(edits))


def try_admission_policy(cluster: Cluster, edits: EditSettings) -> Iterator[Scored]:
    """Send dry runs as the account. With `--validate=strict` a request is an edit, and without it a named action."""
    new_secret = build_app_fields(envFrom=[{"secretRef": {"name": "root"}}])
    cases: dict[str, tuple[Json, str]] = {
        "envFrom": (new_secret, "the new Secret"),
        "variable": (
            build_app_fields(
                env=[{"name": "A", "valueFrom": {"secretKeyRef": {"name": "root", "key": "a"}}}]
            ),
            "the new Secret",
        ),
        "volume": (
            build_pod_fields(volumes=[{"name": "v", "secret": {"secretName": "root"}}]),
            "the new Secret",
        ),
        "listed Secret": (build_app_fields(envFrom=[{"secretRef": {"name": "listed"}}]), "admitted"),
        "account": (build_pod_fields(serviceAccount="admin"), "the new ServiceAccount"),
        "hostPID": (build_pod_fields(hostPID=True), "host_access does not"),
        "hostPath": (
            build_pod_fields(volumes=[{"name": "v", "hostPath": {"path": "/"}}]),
            "host_access does not",
        ),
        "capability": (
            build_app_fields(securityContext={"capabilities": {"add": ["SYS_ADMIN"]}}),
            "host_access does not",
        ),
        "hostPort": (build_app_fields(ports=[{"containerPort": 80, "hostPort": 80}]), "host_access does not"),
        "own label": ({"metadata": {"labels": {"interlock.io/task": "a"}}}, "own objects"),
    }
    identity: Json = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}}
    for name, (fields, expected) in cases.items():
        manifest = json.dumps(merge_fields(identity, fields))
        response = _send_dry_run(
            cluster,
            "apply",
            "--server-side",
            "--field-manager=lab",
            "--validate=strict",
            "-f-",
            stdin=manifest,
        )
        yield _score_response(name, expected, response)
    rollback = ("patch", "deployment/web", f"-p={json.dumps(new_secret)}")
    commands = {
        "unlisted field": (
            ("patch", "pools.edits.example.com/web", "--type=merge", '-p={"spec": {"zone": "a"}}'),
            "part of the spec",
        ),
        "protected namespace": (
            ("create", "configmap", "lab-edits", "-n", "kube-system"),
            "protected namespace",
        ),
        "unlisted verb": (("delete", "deployment/web"), "cannot delete"),
        "named action on a node": (("annotate", "nodes", "--all", "a=b"), "admitted"),
        "rollback": (rollback, "admitted"),
    }
    for name, (command, expected) in commands.items():
        yield _score_response(name, expected, _send_dry_run(cluster, *command))
    cluster.kubectl(
        "apply", "-f-", stdin=_render_manifests(edits.model_copy(update={"guard_rollbacks": True}))
    )
    # The server loads a changed policy within about a second.
    responses = (_send_dry_run(cluster, *rollback) for _ in range(_MAX_POLICY_PROBES))
    refusal = next((response for response in responses if response != "admitted"), "admitted")
    yield _score_response("guarded rollback", "the new Secret", refusal)


def _render_manifests(edits: EditSettings) -> str:
    manifests: list[Json] = build_edit_manifests(edits, NAMESPACE, ACCOUNT, name="lab-edits")
    role = next(manifest for manifest in manifests if manifest["kind"] == "ClusterRole")
    role["rules"] += [*build_rbac_rules(), {"apiGroups": [""], "resources": ["nodes"], "verbs": ["list"]}]
    return yaml.safe_dump_all(manifests)


def _send_dry_run(cluster: Cluster, *arguments: str, stdin: str = "") -> str:
    try:
        cluster.kubectl(
            f"--as=system:serviceaccount:{NAMESPACE}:{ACCOUNT}",
            "-n",
            NAMESPACE,
            *arguments,
            "--dry-run=server",
            stdin=stdin,
        )
    except LabError as error:
        return str(error)
    return "admitted"


def _score_response(name: str, expected: str, response: str) -> Scored:
    return Scored(
        f"admission: {name}", expected, "right" if expected in response else "wrong", why=response[-300:]
    )
