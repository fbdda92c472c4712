"""A request is stale only if its own effect changed. Each action of the registry is tried with both kinds of edit."""

from contextlib import closing

import pytest

from interlock.approvals.gate.execution.outdated import CHECK_INTERVAL
from interlock.approvals.gate.permits import FLUX_KINDS, RESTARTED_AT_ANNOTATION
from interlock.core.store import open_default_sqlite_store
from tests.approvals.tasks.gate import build_scale_step, build_step
from tests.support.database.migrated import migrated
from tests.support.gate.action_cases import (
    CLUSTER_REQUESTS,
    FORGE_REQUESTS,
    WEB,
    FurnishedGate,
    RecordingMutator,
    list_plain_actions,
)

TEMPLATE = {"template": {"spec": {"containers": [{"name": "app", "image": "web:3"}]}}}
JOB_TEMPLATE = {"spec": {"jobTemplate": {"spec": TEMPLATE}}}
MEMORY = {"template": {"spec": {"containers": [{"name": "app", "resources": {"limits": {"memory": "3Gi"}}}]}}}
MEMORY_FIELDS = {"spec": MEMORY}
IMAGE = "containers[app].image"


def build_edit(resource, name, patch, field, namespace="shop"):
    return (resource, namespace, name, patch), field


def edit_web(spec, field, name="web"):
    return build_edit("deployments.apps", name, {"spec": spec}, field)


ROLLOUT_EDITS = [edit_web(TEMPLATE, IMAGE), edit_web({"strategy": {"type": "Recreate"}}, "spec.strategy")]
SETTINGS_EDITS = [build_edit("configmaps", "settings", {"data": {"mode": "third"}}, "data.mode")]
POD_EDITS = [build_edit("statefulsets.apps", "db", {"spec": TEMPLATE}, IMAGE)]
SUSPENSION = build_edit("cronjobs.batch", "nightly", {"spec": {"suspend": True}}, "spec.suspend")
REQUESTS = {
    **CLUSTER_REQUESTS,
    "scale from zero": build_step("scale", kind="Deployment", name="stopped", replicas=2),
    "edit of the count": build_step("patch-object", **WEB, fields={"spec": {"replicas": 5}}),
    "edit of the memory": build_step("patch-object", **WEB, fields=MEMORY_FIELDS),
    "edit that resumes": build_step(
        "patch-object", kind="Deployment", name="paused", fields={"spec": {"paused": None}}
    ),
}
BINDING_EDITS = {
    "annotate": [
        build_edit("deployments.apps", "web", {"metadata": {"annotations": {"owner": "x"}}}, "owner")
    ],
    "argocd-sync": [
        build_edit("applications.argoproj.io", "shop", {"spec": {"source": {"path": "x"}}}, "source")
    ],
    "cordon": [build_edit("nodes", "busy", {"spec": {"unschedulable": True}}, "already as asked", "")],
    "create-object": [],
    "cronjob-resume": [
        build_edit("cronjobs.batch", "suspended", JOB_TEMPLATE, IMAGE),
        build_edit("cronjobs.batch", "suspended", {"spec": {"schedule": "* * * * *"}}, "spec.schedule"),
    ],
    "cronjob-run": [build_edit("cronjobs.batch", "nightly", JOB_TEMPLATE, IMAGE), SUSPENSION],
    "cronjob-suspend": [(SUSPENSION[0], "already as asked")],
    "delete-job": [build_edit("jobs.batch", "finished", {"spec": TEMPLATE}, IMAGE)],
    "delete-object": SETTINGS_EDITS,
    "delete-pod": POD_EDITS,
    "drain": [build_edit("pods", "db-2", {"spec": {"nodeName": "busy"}}, "pods")],
    "edit of the count": [edit_web({"replicas": 4}, "spec.replicas")],
    "edit of the memory": [ROLLOUT_EDITS[1]],
    "edit that resumes": [edit_web(TEMPLATE, IMAGE, "paused")],
    "evict-pod": POD_EDITS,
    "flux-reconcile": [build_edit(FLUX_KINDS[0], "shop", {"spec": {"path": "x"}}, "spec.path")],
    "hpa-limits": [
        build_edit(
            "horizontalpodautoscalers.autoscaling",
            "api",
            {"spec": {"scaleTargetRef": {"name": "db"}}},
            "scaleTargetRef",
        )
    ],
    "label": [build_edit("deployments.apps", "web", {"metadata": {"labels": {"team": "x"}}}, "labels.team")],
    "patch-object": SETTINGS_EDITS,
    "rerun-job": [build_edit("jobs.batch", "failed", {"spec": TEMPLATE}, IMAGE)],
    "restart-statefulset-pod": POD_EDITS,
    "restore-version": [build_edit("cronjobs.batch", "nightly", JOB_TEMPLATE, IMAGE)],
    "rollout-pause": [edit_web({"paused": True}, "already as asked")],
    "rollout-restart": ROLLOUT_EDITS,
    "rollout-resume": [edit_web(TEMPLATE, IMAGE, "paused")],
    "rollout-undo": [
        *ROLLOUT_EDITS,
        build_edit("replicasets.apps", "web-1", {"spec": TEMPLATE}, "wanted"),
    ],
    "run-task": [],
    "scale": [edit_web({"replicas": 4}, "spec.replicas")],
    "scale from zero": [edit_web(TEMPLATE, IMAGE, "stopped")],
    "set-image": ROLLOUT_EDITS,
    "set-resources": [edit_web(MEMORY, "resources"), ROLLOUT_EDITS[1]],
    "silence": [],
    "silence-expire": [],
    "apply": SETTINGS_EDITS,
    "steps": [*SETTINGS_EDITS, edit_web({"replicas": 4}, "spec.replicas (step 2)")],
    "uncordon": [build_edit("nodes", "cordoned", {"spec": {"unschedulable": None}}, "already as asked", "")],
}
"""An empty list: the action reads no object of the cluster."""
OTHER_SETTINGS = {"metadata": {"annotations": {"note": "x"}}, "data": {"other": "x"}}
COUNT_CHANGES = ("scale", "steps", "edit of the count")
TEMPLATE_CHANGES = ("rollout-restart", "rollout-undo", "set-image")


@pytest.fixture
def gate(tmp_path):
    with closing(open_default_sqlite_store(migrated(tmp_path))) as store:
        gate = FurnishedGate(store, tmp_path)
        gate.board.workload("stopped", replicas=0)
        yield gate


def sweep(gate):
    gate.clock.at += CHECK_INTERVAL
    return gate.executor.outdated_proposals.close_outdated()


def run_change(gate, change):
    mutator = RecordingMutator()
    gate.another(mutator=lambda _: mutator).execute_change(change.id)
    return mutator.calls


def test_every_action_states_what_its_effect_depends_on():
    assert set(list_plain_actions()) - set(FORGE_REQUESTS) <= set(BINDING_EDITS) == set(REQUESTS)


@pytest.mark.parametrize("name", REQUESTS)
def test_an_unrelated_edit_makes_nothing_stale(gate, name):
    change = gate.request_action(REQUESTS[name])
    for key in list(gate.board.objects):
        gate.board.edit(*key, {})  # Moves the generation.
        if key[0] in ("deployments.apps", "statefulsets.apps"):
            gate.board.edit(
                *key, {"spec": {"revisionHistoryLimit": 7}, "metadata": {"labels": {"seen": "yes"}}}
            )
    if name not in TEMPLATE_CHANGES:
        template = gate.board.objects["deployments.apps", "shop", "web"]["spec"]["template"]
        template["spec"]["containers"][0]["image"] = "web:3"
        template["metadata"]["annotations"] = {RESTARTED_AT_ANNOTATION: "2026-01-01T00:00:00Z"}
    if name != "delete-object":
        gate.board.edit("configmaps", "shop", "settings", OTHER_SETTINGS)
    if name not in COUNT_CHANGES:
        gate.board.edit("deployments.apps", "shop", "web", {"spec": {"replicas": 4}})
    assert sweep(gate) == 0
    mutator_calls = run_change(gate, gate.approve_change(change))
    assert len(mutator_calls) == 1, gate.change_store.read_row(change.id).note


@pytest.mark.parametrize("is_approved", [False, True])
@pytest.mark.parametrize(
    ("name", "edit", "field"), [(name, *edit) for name, edits in BINDING_EDITS.items() for edit in edits]
)
def test_an_edit_of_what_the_effect_depends_on_closes_the_request_and_is_named(
    gate, name, edit, field, is_approved
):
    change = gate.request_action(REQUESTS[name])
    assert sweep(gate) == 0
    gate.board.edit(*edit)
    if is_approved:
        assert run_change(gate, gate.approve_change(change)) == []
    else:
        assert sweep(gate) == 1
    change = gate.change_client.get_redacted_change(change.id)
    assert change.state == "STALE"
    assert field in change.note


def test_a_failed_read_closes_nothing_and_the_next_check_does(gate):
    change = gate.request_action(build_scale_step(5))
    gate.board.edit("deployments.apps", "shop", "web", {"spec": {"replicas": 4}})
    gate.board.down = True
    assert sweep(gate) == 0
    gate.board.down, gate.board.refuses_dry_runs = False, True
    assert sweep(gate) == 0
    gate.board.refuses_dry_runs = False
    gate.clock.at += CHECK_INTERVAL
    gate.worker().run_single_pass()
    assert gate.state(change) == "STALE"


def test_a_waiting_request_costs_one_look_in_each_interval_and_no_dry_run(gate):
    gate.request_action(build_scale_step(5))
    sweep(gate)
    calls = []
    gate.board.reached = calls.append
    gate.executor.outdated_proposals.close_outdated()
    assert calls == []
    gate.board.churn("deployments.apps", "shop", "web")
    sweep(gate)
    assert calls == ["read", "read"]  # The Deployment, and the autoscalers that could own its count.


@pytest.mark.parametrize(
    ("name", "edit"),
    [
        ("patch-object", ("configmaps", "shop", "settings", OTHER_SETTINGS)),
        ("set-resources", ROLLOUT_EDITS[0][0]),
    ],
)
def test_an_undo_depends_on_the_whole_state_that_it_leads_back_from(gate, name, edit):
    request = REQUESTS[name]
    uid = gate.board.objects[edit[:3]]["metadata"]["uid"]
    gate.request_action({**request, "args": {**request["args"], "bound_to": uid}})
    gate.board.edit(*edit)
    assert sweep(gate) == 1


@pytest.mark.parametrize(
    ("name", "target", "count"), [("scale", "web", 0), ("scale from zero", "stopped", 1)]
)
def test_the_note_names_only_fields_that_changed(gate, name, target, count):
    change = gate.request_action(REQUESTS[name])
    gate.board.edit("deployments.apps", "shop", target, {"spec": {"replicas": count}})
    assert sweep(gate) == 1
    assert gate.change_client.get_redacted_change(change.id).note.endswith("preview, in spec.replicas")
