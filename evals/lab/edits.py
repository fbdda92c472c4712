"""The proof `lab-edits`: edits pass the real gate with the generated role and admission policy, also under Argo CD."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import click
import yaml

from evals.lab.cluster import Cluster
from evals.lab.edit_admission import ACCOUNT, NAMESPACE, build_app_fields, grant_edits, try_admission_policy
from evals.lab.gitops import open_gitops, running_node
from evals.lab.scenarios import Condition
from evals.runner import Scored, scored
from interlock.agent.runtime import Runtime, open_runtime
from interlock.approvals.clusters.edits.manifests import build_starting_section
from interlock.approvals.clusters.field_merge import merge_fields
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.decisions import Approver
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.core.settings import Settings

Json = dict[str, Any]
POOLS = "pools.edits.example.com"
*MANIFESTS, POOL_DEFINITION, POOL = yaml.safe_load_all(
    Path(__file__).with_suffix(".yaml").read_text(encoding="utf-8")
)
EDITS = EditSettings.model_validate(
    merge_fields(
        build_starting_section(),
        {"kinds": {POOLS: {"fields": ["spec.size"]}}, "secrets": [f"{NAMESPACE}/listed"]},
    )
)
LARGER_POOL = build_app_fields(env=[{"name": "POOL", "value": "9"}])


@click.command()
@scored({"": 1})
@click.option("--cache", type=click.Path(path_type=Path), required=True, help="The folder of a running node.")
def main(cache: Path) -> Iterator[Scored]:
    """Edit, delete and undo; try the admission policy; then change what self-healing Argo CD manages."""
    with tempfile.TemporaryDirectory(prefix="interlock-edits-") as scratch:
        cluster = running_node(cache, Path(scratch))
        with _deploy_objects(cluster), grant_edits(cluster, EDITS), _open_interlock(cluster) as runtime:
            yield from _try_edits(cluster, runtime)
            yield from _try_under_argo_cd(cluster, runtime)
            yield from try_admission_policy(cluster, EDITS)


@contextmanager
def _deploy_objects(cluster: Cluster) -> Iterator[None]:
    cluster.kubectl("create", "namespace", NAMESPACE)
    try:
        cluster.kubectl(
            "apply", "-n", NAMESPACE, "-f-", stdin=yaml.safe_dump_all([POOL_DEFINITION, *MANIFESTS])
        )
        cluster.kubectl("wait", "--for=condition=Established", f"crd/{POOLS}")
        cluster.kubectl("apply", "-n", NAMESPACE, "-f-", stdin=json.dumps(POOL))
        yield
    finally:
        cluster.kubectl(
            "delete", f"namespace/{NAMESPACE}", f"crd/{POOLS}", "--ignore-not-found", "--wait=false"
        )


@contextmanager
def _open_interlock(cluster: Cluster) -> Iterator[Runtime]:
    """Open Interlock for one person. It writes as the ServiceAccount."""
    kubeconfig = json.loads(cluster.kubectl("config", "view", "--minify", "--flatten", "-ojson"))
    kubeconfig["users"][0]["user"] = {
        "token": cluster.kubectl("create", "token", "-n", NAMESPACE, ACCOUNT).strip()
    }
    writer_file = cluster.scratch / "writer.json"
    writer_file.write_text(json.dumps(kubeconfig), encoding="utf-8")
    reader = {"kubeconfig": str(cluster.kubeconfig), "context": kubeconfig["current-context"]}
    credentials = {"read": reader, "write": reader | {"kubeconfig": str(writer_file)}, "rights": "policy"}
    approvals = {
        "enabled": True,
        "solo": True,
        "steps": True,
        "stable_seconds": 0,
        "edits": EDITS.model_dump(),
        "clusters": {"lab": credentials},
    }
    sections: Json = {"clusters": {"default": "lab", "named": {"lab": reader}}, "approvals": approvals}
    with open_runtime(
        Settings(sections),
        principal=Principal("local:lab"),
        state_dir=cluster.scratch / "state",
        cache_dir=cluster.scratch / "cache",
        environment={},
    ) as runtime:
        yield runtime


def _run_change(runtime: Runtime, action: str, args: Json) -> tuple[str, Json]:
    """Request, approve and execute a change. Return its state and note, or the refusal, and its undo."""
    approvals = runtime.approvals
    assert approvals
    assert approvals.workflow
    try:
        change = approvals.change_client.request_change(
            runtime.principal, action, {"cluster": "lab", **args}, reason="lab"
        )
    except InterlockError as error:
        return error.message, {}
    if change.state == "PROPOSED":
        approver = Approver(runtime.people.resolve_principal(runtime.principal), None, "", "cli")
        approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "lab")
        change = approvals.execute_approved_change(change.id)
    undo = change.outcome.inverse if change.outcome else None
    return f"{change.state}: {change.note}", dict(undo or {})


def _score_outcome(name: str, expected: str, outcome: str) -> Scored:
    return Scored(name, expected, "right" if expected in outcome else "wrong", why=outcome)


def _try_edits(cluster: Cluster, runtime: Runtime) -> Iterator[Scored]:
    target: Json = {"namespace": NAMESPACE, "name": "web"}
    replacement = {"field": "app.ini", "old": "pool = 2", "new": "pool = 20"}
    cases: list[tuple[str, Json, str]] = [
        ("patch-object", {"kind": "Deployment", "fields": LARGER_POOL}, ".spec"),
        ("patch-object", {"kind": "ConfigMap", "replace_text": [replacement]}, ".data"),
        ("patch-object", {"kind": POOLS, "fields": {"spec": {"size": 3}}}, ".spec"),
        ("delete-object", {"kind": "Service"}, ".spec.ports"),
    ]
    for action, args, path in cases:
        read_command = (
            "get",
            "-n",
            NAMESPACE,
            args["kind"],
            "web",
            "--ignore-not-found",
            f"-ojsonpath={{{path}}}",
        )
        old_value = cluster.kubectl(*read_command)
        outcome, undo = _run_change(runtime, action, target | args)
        is_changed = cluster.kubectl(*read_command) != old_value
        yield _score_outcome(f"{action} {args['kind']}", "True SUCCEEDED", f"{is_changed} {outcome}")
        outcome, _ = _run_change(runtime, str(undo.get("action")), undo.get("args", {}))
        is_restored = cluster.kubectl(*read_command) == old_value
        yield _score_outcome(f"undo {args['kind']}", "True SUCCEEDED", f"{is_restored} {outcome}")
    deployment = target | {"kind": "Deployment"}
    steps = [
        {"action": "patch-object", "args": deployment | {"fields": {"spec": {"revisionHistoryLimit": 5}}}},
        {"action": "rollout-restart", "args": deployment},
    ]
    yield _score_outcome(
        "an edit and a restart", "SUCCEEDED", _run_change(runtime, "steps", {"steps": steps})[0]
    )
    for mistake, refusal in (({"comand": "a"}, "unknown field"), ({"args": "a"}, "args of type")):
        outcome, _ = _run_change(
            runtime, "patch-object", deployment | {"fields": build_app_fields(**mistake)}
        )
        yield _score_outcome(f"the mistake {mistake}", refusal, outcome)


def _try_under_argo_cd(cluster: Cluster, runtime: Runtime) -> Iterator[Scored]:
    server_side = {"metadata": {"annotations": {"argocd.argoproj.io/sync-options": "ServerSideApply=true"}}}
    variants: dict[str, Json] = {f"{NAMESPACE}-client": {}, f"{NAMESPACE}-server": server_side}
    with open_gitops(cluster, NAMESPACE) as gitops:
        for namespace, options in variants.items():
            manifests = [merge_fields(manifest, options) for manifest in MANIFESTS]
            gitops.commit({f"{namespace}/web.yaml": yaml.safe_dump_all(manifests)}, "Add web")
            gitops.add_application(namespace, namespace, namespace, self_heal=True)
        gitops.sync()
        for namespace in variants:
            yield from _try_managed_objects(cluster, runtime, namespace)


def _try_managed_objects(cluster: Cluster, runtime: Runtime, namespace: str) -> Iterator[Scored]:
    new_variable = build_app_fields(env=[{"name": "ADDED", "value": "1"}])
    cases: list[tuple[str, Json, str]] = [
        ("rollout-restart", {"kind": "Deployment"}, "SUCCEEDED"),
        ("patch-object", {"kind": "Deployment", "fields": new_variable}, "SUCCEEDED"),
        ("cronjob-run", {}, "SUCCEEDED"),
        ("cronjob-suspend", {}, "SUCCEEDED"),
        ("patch-object", {"kind": "Deployment", "fields": LARGER_POOL}, "gitops-owned"),
        ("scale", {"kind": "Deployment", "replicas": 2}, "gitops-owned"),
    ]
    for action, args, expected in cases:
        outcome, _ = _run_change(runtime, action, {"namespace": namespace, "name": "web", **args})
        yield _score_outcome(f"{namespace} {action} {expected}", expected, outcome)
    # Drift in declared fields makes Argo CD apply both objects again.
    cluster.kubectl("-n", namespace, "patch", "cronjob/web", '-p={"spec": {"schedule": "0 0 2 2 *"}}')
    cluster.kubectl("-n", namespace, "scale", "deployment/web", "--replicas=0")
    cluster.wait_for(
        namespace, Condition(kubectl="get deployment web -ojsonpath={.spec.replicas}", shows="1")
    )
    cluster.wait_for(
        namespace, Condition(kubectl="get cronjob web -ojsonpath={.spec.schedule}", shows="0 0 1 1")
    )
    objects_text = cluster.kubectl("-n", namespace, "get", "deployments,cronjobs,jobs", "-oyaml")
    lost_marks = [
        mark for mark in ("restartedAt", "ADDED", "suspend: true", "kind: Job") if mark not in objects_text
    ]
    yield _score_outcome(f"{namespace} after self-heal", "lost: []", f"lost: {lost_marks}")
