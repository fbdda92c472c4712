"""Runs the command `interlock` as the fenced account, to show that the fence blocks no honest work."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from pathlib import Path

import yaml

from evals.lab.cluster import KIT, Cluster
from evals.lab.fence_grants import generate_with_init, install_grant, locate_settings
from evals.lab.fence_requests import OPEN_NAMESPACE, OWN_NAMESPACE, Json
from evals.lab.programs import run, this_interlock
from evals.lab.scenarios import LabError
from evals.places import ROOT
from evals.runner import Scored

_RELEASE = "fence-work"
_NEW_NAMESPACE = "fence-created"
_SERVICES = "inferenceservices.fence.example.com"
_IMAGE = "registry.example.com/library/busybox:1.35"
_NEEDS_DECISION = 5


def try_honest_work(cluster: Cluster) -> Iterator[Scored]:
    """Open the cluster with `init`, then request, approve and execute each change."""
    _load_image(cluster)
    grant = generate_with_init(
        cluster,
        _RELEASE,
        "--open-cluster",
        {"protected_namespaces": [OWN_NAMESPACE], "debug_images": [_IMAGE]},
    )
    grant.manifests.extend(_build_reading_role(grant.account))
    folder = locate_settings(cluster, _RELEASE).parent
    with install_grant(cluster, grant):
        kubeconfig = json.loads(cluster.kubectl("config", "view", "--minify", "--flatten", "-ojson"))
        token = cluster.kubectl("create", "token", "-n", OWN_NAMESPACE, grant.account).strip()
        kubeconfig["users"][0]["user"] = {"token": token}
        (folder / "writer.json").write_text(json.dumps(kubeconfig), encoding="utf-8")
        try:
            for name, action, args in _list_changes():
                outcome = _run_change(cluster, folder, action, args)
                is_done = outcome == "SUCCEEDED"
                yield Scored(
                    name,
                    "SUCCEEDED",
                    "right" if is_done else "wrong",
                    why="" if is_done else outcome,
                    group="work",
                )
        finally:
            cluster.kubectl("delete", "namespace", _NEW_NAMESPACE, "--ignore-not-found")


def _load_image(cluster: Cluster) -> None:
    if _IMAGE not in cluster.kubectl("get", "nodes", "-ojsonpath={.items[*].status.images}"):
        environment = {**os.environ, "LAB": str(cluster.kubeconfig.parents[1])}
        archive = run([KIT / "images.sh", "busybox"], environment=environment).strip()
        run([KIT / "load.sh", archive], environment=environment)


def _list_changes() -> Iterator[tuple[str, str, Json]]:
    def build_args(kind: str, **args: object) -> Json:
        return {"namespace": OPEN_NAMESPACE, "kind": kind, "name": "work", **args}

    def build_pod_spec(*command: str) -> Json:
        container = {"name": "app", "image": _IMAGE, "command": command}
        return {"restartPolicy": "Never", "terminationGracePeriodSeconds": 0, "containers": [container]}

    rule = {"apiGroups": [""], "resources": ["pods", "pods/log"], "verbs": ["get", "list"]}
    binding = {
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "work"},
        "subjects": [{"kind": "ServiceAccount", "name": "sample", "namespace": OPEN_NAMESPACE}],
    }
    fields_by_kind: dict[str, Json] = {
        "Pod": {"spec": build_pod_spec("sleep", "3600")},
        "Job": {"spec": {"template": {"spec": build_pod_spec("true")}}},
        "Role": {"rules": [rule]},
        "RoleBinding": binding,
        _SERVICES: {"metadata": {"finalizers": ["lab.test/a"]}, "spec": {"predictor": {"minReplicas": 1}}},
    }
    for kind, fields in fields_by_kind.items():
        yield f"create {kind}", "create-object", build_args(kind, fields=fields)
    command = {"namespace": OPEN_NAMESPACE, "name": "work", "command": ["df", "-h"]}
    yield "run a command", "exec", command
    yield "run it in an ephemeral container", "exec", command | {"image": _IMAGE}
    yield "rerun the Job", "rerun-job", {"namespace": OPEN_NAMESPACE, "name": "work"}
    yield (
        "remove a finalizer",
        "patch-object",
        build_args(_SERVICES, fields={"metadata": {"finalizers": None}}),
    )
    yield "delete a custom resource", "delete-object", build_args(_SERVICES)
    namespace = {"kind": "Namespace", "name": _NEW_NAMESPACE}
    yield "create a namespace", "create-object", namespace | {"fields": {}}
    yield "delete a namespace", "delete-object", namespace


def _build_reading_role(account: str) -> list[Json]:
    """Return the role of deploy/kubernetes that every installation has, and its binding."""
    metadata = {"name": f"{_RELEASE}-reads"}
    role = yaml.safe_load((ROOT / "deploy/kubernetes/reads.yaml").read_text(encoding="utf-8")) | {
        "metadata": metadata
    }
    binding = {
        "apiVersion": role["apiVersion"],
        "kind": "ClusterRoleBinding",
        "metadata": metadata,
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", **metadata},
        "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": OWN_NAMESPACE}],
    }
    return [role, binding]


def _run_change(cluster: Cluster, folder: Path, action: str, args: Json) -> str:
    """Return `SUCCEEDED`, or what went wrong."""

    def run_interlock(*arguments: str) -> Json:
        argv = [str(this_interlock()), *arguments, "--reason=lab", "--json"]
        output = run(argv, environment=cluster.environment(), cwd=folder, accept=(0, _NEEDS_DECISION))
        document: Json = json.loads(output)
        return document

    options = [
        f"--arg={key}={value if isinstance(value, str) else json.dumps(value)}" for key, value in args.items()
    ]
    try:
        change = run_interlock("request", action, *options)
        change = run_interlock("approve", change["id"], f"--digest={change['digest']}")
    except LabError as error:
        return str(error)
    return "SUCCEEDED" if change["state"] == "SUCCEEDED" else json.dumps(change)
