"""One request for each action of the registry, before a cluster in memory, an Alertmanager in memory and a fake forge."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace

from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.contract.errors import NotSent
from interlock.approvals.gate.permits import FLUX_KINDS
from interlock.approvals.registry import load_all_actions
from tests.approvals.tasks.gate import (
    TaskGate,
    build_apply,
    build_edit_step,
    build_scale_step,
    build_step,
    build_task_step,
)
from tests.fakes.forges import REPOSITORY
from tests.support.gate.drafts import EDITABLE, request_draft
from tests.support.gate.git_world import FILE, MANIFEST

SILENCE = {
    "id": "00000000-0000-0000-0000-000000000001",
    "matchers": [{"name": "alertname", "value": "PodDown", "isRegex": False, "isEqual": True}],
    "startsAt": "2026-11-23T11:00:00Z",
    "endsAt": "2026-11-23T14:00:00Z",
    "comment": "known",
    "status": {"state": "active"},
}
FORGE_SETTINGS = {"editable": EDITABLE, "documents": {"runbook": {"repository": REPOSITORY}}}
WEB = {"kind": "Deployment", "name": "web"}
CLUSTER_REQUESTS = {
    step["action"]: step
    for step in (
        build_step("annotate", **WEB, annotations={"owner": "payments"}),
        build_step("argocd-sync", name="shop", revision="def456"),
        build_step("create-object", kind="ConfigMap", name="new", fields={"data": {"mode": "new"}}),
        build_step("cronjob-resume", name="suspended"),
        build_step("cronjob-run", name="nightly"),
        build_step("cronjob-suspend", name="nightly"),
        build_step("delete-job", name="finished"),
        build_step("delete-object", kind="ConfigMap", name="settings"),
        build_step("delete-pod", name="db-0"),
        build_step("evict-pod", name="db-0"),
        build_step("flux-reconcile", kind="Kustomization", name="shop"),
        build_step("hpa-limits", name="api", max_replicas=9),
        build_step("label", **WEB, labels={"team": "payments"}),
        build_step("rerun-job", name="failed"),
        build_step("restart-statefulset-pod", name="db", ordinal=0),
        build_step("restore-version", kind="CronJob", name="nightly", version="0" * 16),
        build_step("rollout-pause", name="web"),
        build_step("rollout-restart", **WEB),
        build_step("rollout-resume", name="paused"),
        build_step("rollout-undo", **WEB, revision=1),
        build_step("set-image", **WEB, container="app", image="web:1"),
        build_step("set-resources", **WEB, container="app", limits={"memory": "1Gi"}),
        build_edit_step("new"),
        build_apply(build_edit_step("new")),
        build_scale_step(5),
        build_task_step(),
        {"action": "cordon", "args": {"name": "busy"}},
        {"action": "drain", "args": {"name": "busy"}},
        {"action": "uncordon", "args": {"name": "cordoned"}},
        {"action": "silence-expire", "args": {"id": SILENCE["id"]}},
        {
            "action": "silence",
            "args": {"matchers": [{"name": "alertname", "value": "Slow"}], "minutes": 60, "comment": "known"},
        },
        {"action": "steps", "args": {"steps": [build_edit_step("new"), build_scale_step(5)]}},
    )
}


END_ACTIONS = ("end-change", "gitops-pause", "gitops-resume", "keep-change")
"""These need an end or an earlier change, and have `tests/approvals/test_ends.py`."""


def list_plain_actions():
    """`exec` needs a pod that runs, and has `tests/approvals/clusters/actions/test_exec.py`."""
    return [name for name in load_all_actions() if name != "exec" and name not in END_ACTIONS]


def request_page(world, forge):
    args = {"cluster": "prod", "kind": "runbook", "name": "web", "text": "# Web\n"}
    return world.change_client.request_change(world.who("ana"), "pull-request-page", args, reason="a page")


def request_closing(world, forge):
    opening = world.carry_out(world.ask())
    return world.change_client.request_undo(world.who("ana"), opening.id, reason="it did not help")


FORGE_REQUESTS = {
    "pull-request": lambda world, forge: world.ask(),
    "pull-request-draft": lambda world, forge: request_draft(
        world, forge, {FILE: MANIFEST.replace("replicas: 3", "replicas: 5")}
    ),
    "pull-request-page": request_page,
    "pull-request-undo": request_closing,
}


class RecordingMutator:
    """Records each call. It then fails like a lost connection, unless it has a `response`."""

    def __init__(self, response=None):
        self.calls = []
        self.response = response

    def close(self):
        pass

    def __getattr__(self, verb):
        def record_call(*args, **options):
            self.calls.append((verb, args, options))
            if self.response is None:
                raise NotSent("no connection")
            return self.response

        return record_call


class FurnishedGate(TaskGate):
    """Has a target for every request in `CLUSTER_REQUESTS`."""

    def __init__(self, store, folder):
        super().__init__(store, folder)
        _add_workloads(self.board)
        _add_other_targets(self.board)
        older_spec = {"schedule": "0 3 * * *", "jobTemplate": _build_job_template("backup:0")}
        version = SimpleNamespace(content={"spec": older_spec}, is_redacted=False)
        self.change_client = ChangeClient(
            self.change_store,
            self.rules,
            self.redactor,
            preview=self.workflow.create_proposal,
            open_history=lambda principal: lambda target, version_id: version,
        )

    def open_connection(self, cluster):
        connection = super().open_connection(cluster)
        alertmanager = SimpleNamespace(list_silences=lambda: [SILENCE], list_alerts=list)
        return replace(connection, context=replace(connection.context, alertmanager_reader=alertmanager))


def _add_workloads(board):
    board.workload("paused")["spec"]["paused"] = True
    web = board.objects["deployments.apps", "shop", "web"]
    web["spec"]["template"]["spec"]["containers"][0]["image"] = "web:2"
    owner = {**WEB, "uid": web["metadata"]["uid"], "controller": True}
    metadata = {
        "labels": {"app": "web"},
        "annotations": {"deployment.kubernetes.io/revision": "1"},
        "ownerReferences": [owner],
    }
    template = {**web["spec"]["template"], "spec": {"containers": [{"name": "app", "image": "web:1"}]}}
    board.put("replicasets.apps", "shop", "web-1", metadata=metadata, spec={"template": template})
    board.put("statefulsets.apps", "shop", "db", kind="StatefulSet", spec={"replicas": 3})
    metadata = {"ownerReferences": [{"kind": "StatefulSet", "name": "db", "controller": True}]}
    for pod_name, node_name in (("db-0", "busy"), ("db-1", "busy"), ("db-2", "cordoned")):
        board.put("pods", "shop", pod_name, kind="Pod", metadata=metadata, spec={"nodeName": node_name})


def _build_job_template(image):
    return {"spec": {"template": {"spec": {"containers": [{"name": "backup", "image": image}]}}}}


def _add_other_targets(board):
    board.put("nodes", "", "busy", kind="Node", spec={})
    board.put("nodes", "", "cordoned", kind="Node", spec={"unschedulable": True})
    for name in ("nightly", "suspended"):
        spec = {"jobTemplate": _build_job_template("backup:1"), "suspend": name == "suspended"}
        board.put("cronjobs.batch", "shop", name, kind="CronJob", spec=spec)
    status = {"conditions": [{"type": "Complete", "status": "True"}]}
    board.put("jobs.batch", "shop", "finished", kind="Job", status=status)
    status = {"conditions": [{"type": "Failed", "status": "True"}]}
    board.put("jobs.batch", "shop", "failed", kind="Job", status=status, **_build_job_template("backup:1"))
    spec = {"scaleTargetRef": {"kind": "Deployment", "name": "api"}, "minReplicas": 1, "maxReplicas": 3}
    board.put("horizontalpodautoscalers.autoscaling", "shop", "api", spec=spec)
    spec = {"source": {"repoURL": "https://git.example/shop", "path": "."}}
    board.put("applications.argoproj.io", "shop", "shop", kind="Application", spec=spec)
    board.put(FLUX_KINDS[0], "shop", "shop", kind="Kustomization", spec={"interval": "1m"})
