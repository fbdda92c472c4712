"""An autoscaler's work makes no proposal stale, not even one that depends on the object's whole content."""

from __future__ import annotations

from datetime import timedelta

import pytest

from interlock.approvals.clusters.rollouts import check_rollout_status
from interlock.approvals.clusters.stability import StabilityWindow
from interlock.approvals.contract.model import build_effect_status
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.objects import KubeObject
from tests.approvals.tasks.gate import build_edit_step, build_scale_step, build_step
from tests.support.gate.world import START

pytestmark = pytest.mark.system

WEB = ("deployments.apps", "shop", "web")
POOL = ("pools.example.com", "shop", "web")
REPLICA_SET = ("replicasets.apps", "shop", "web-1")
AUTOSCALER = ("horizontalpodautoscalers.autoscaling", "shop", "web")
ALL_VERBS = {"verbs": ["patch", "create", "delete"]}


def build_app_fields(**container):
    return {"spec": {"template": {"spec": {"containers": [{"name": "app", **container}]}}}}


def build_web_step(action, **args):
    return build_step(action, kind="Deployment", name="web", **args)


EDIT = build_web_step("patch-object", fields=build_app_fields(env=[{"name": "POOL", "value": "4"}]))
RESTART = build_web_step("rollout-restart")
FIXES = {
    "edit": EDIT,
    "restart": RESTART,
    "resources": build_web_step("set-resources", container="app", limits={"memory": "1Gi"}),
    "label": build_web_step("label", labels={"tier": "gold"}),
    "pause": build_step("rollout-pause", name="web"),
    "deletion": build_web_step("delete-object"),
    "steps": {"action": "steps", "args": {"steps": [build_edit_step("new"), EDIT, RESTART]}},
}


@pytest.fixture
def scaled_gate(gate):
    kinds = dict.fromkeys(("configmaps", WEB[0], POOL[0]), ALL_VERBS)
    kinds[REPLICA_SET[0]] = {"verbs": ["delete"]}
    gate.settings = ApprovalsSettings.model_validate({"steps": True, "edits": {"kinds": kinds}})
    gate.board.objects[WEB]["apiVersion"] = "apps/v1"
    add_autoscaler(gate)
    return gate


def add_autoscaler(gate, *, metadata=None, **target):
    spec = {"maxReplicas": 99, "scaleTargetRef": {"kind": "Deployment", "name": "web", **target}}
    gate.board.put(*AUTOSCALER, kind="HorizontalPodAutoscaler", spec=spec, metadata=metadata or {})


def run_after_change(gate, request, other_change, key=WEB):
    change = gate.approve_change(gate.request_action(request))
    gate.board.edit(*key, other_change)
    return gate.executor.execute_change(change.id)


@pytest.mark.parametrize("fix", FIXES)
def test_a_fix_runs_after_the_autoscaler_and_keeps_its_count(scaled_gate, fix):
    assert run_after_change(scaled_gate, FIXES[fix], {"spec": {"replicas": 5}}) == "SUCCEEDED"
    assert fix == "deletion" or scaled_gate.board.objects[WEB]["spec"]["replicas"] == 5


def test_another_change_of_the_spec_makes_a_deletion_stale(scaled_gate):
    other_change = {"spec": {"replicas": 5, "minReadySeconds": 9}}
    assert run_after_change(scaled_gate, FIXES["deletion"], other_change) == "STALE"


def test_another_object_of_the_same_content_makes_a_fix_stale(scaled_gate):
    assert run_after_change(scaled_gate, RESTART, {"metadata": {"uid": "other"}}) == "STALE"


@pytest.mark.parametrize("target", [{"name": "api"}, {"kind": "StatefulSet"}, {"apiVersion": "other.io/v1"}])
def test_replicas_that_no_autoscaler_owns_make_a_deletion_stale(scaled_gate, target):
    add_autoscaler(scaled_gate, **target)
    assert run_after_change(scaled_gate, FIXES["deletion"], {"spec": {"replicas": 5}}) == "STALE"


def test_a_change_that_sets_replicas_is_stale_after_the_autoscaler(scaled_gate):
    assert run_after_change(scaled_gate, build_scale_step(0), {"spec": {"replicas": 5}}) == "STALE"


@pytest.mark.parametrize(("owner", "state"), [("ScaledObject", "SUCCEEDED"), ("Other", "STALE")])
def test_only_keda_may_scale_to_zero_meanwhile(scaled_gate, owner, state):
    add_autoscaler(scaled_gate, metadata={"ownerReferences": [{"kind": owner, "name": "web"}]})
    assert run_after_change(scaled_gate, FIXES["deletion"], {"spec": {"replicas": 0}}) == state


@pytest.mark.parametrize(("field", "state"), [("instances", "SUCCEEDED"), ("replicas", "STALE")])
def test_the_definition_of_a_custom_resource_names_its_autoscaled_field(scaled_gate, field, state):
    versions = [{"name": "v1", "subresources": {"scale": {"specReplicasPath": ".spec.instances"}}}]
    board = scaled_gate.board
    board.put("customresourcedefinitions.apiextensions.k8s.io", "", POOL[0], spec={"versions": versions})
    board.put(*POOL, apiVersion="example.com/v1", kind="Pool", spec={"instances": 2, "replicas": 2})
    add_autoscaler(scaled_gate, kind="Pool", apiVersion="example.com/v1")
    edit = build_step("patch-object", kind=POOL[0], name="web", fields={"spec": {"mode": "fast"}})
    assert run_after_change(scaled_gate, edit, {"spec": {field: 3}}, POOL) == state


def test_the_counts_that_a_deployment_copies_to_its_replica_set_void_nothing(scaled_gate):
    def build_counts(replicas):
        annotations = {
            f"deployment.kubernetes.io/{name}-replicas": str(replicas) for name in ("desired", "max")
        }
        return {"metadata": {"annotations": annotations}, "spec": {"replicas": replicas}}

    owners = [{"kind": "Deployment", "name": "web", "controller": True}]
    scaled_gate.board.put(*REPLICA_SET, kind="ReplicaSet", metadata={"ownerReferences": owners})
    scaled_gate.board.edit(*REPLICA_SET, build_counts(3))
    deletion = build_step("delete-object", kind="ReplicaSet", name="web-1")
    assert run_after_change(scaled_gate, deletion, build_counts(4), REPLICA_SET) == "SUCCEEDED"


def test_the_status_that_an_old_autoscaler_keeps_in_annotations_voids_nothing(scaled_gate):
    def build_status(text):
        names = ("conditions", "current-metrics")
        return {f"autoscaling.alpha.kubernetes.io/{name}": text for name in names}

    scaled_gate.settings = ApprovalsSettings.model_validate({"edits": {"kinds": {AUTOSCALER[0]: {}}}})
    add_autoscaler(scaled_gate, metadata={"annotations": build_status("low")})
    edit = build_step("patch-object", kind="hpa", name="web", fields={"spec": {"maxReplicas": 12}})
    change = scaled_gate.approve_change(scaled_gate.request_action(edit))
    scaled_gate.board.objects[AUTOSCALER]["metadata"]["annotations"] = build_status("high")
    assert scaled_gate.executor.execute_change(change.id) == "SUCCEEDED"


@pytest.mark.parametrize("point", ["dry run", "arriving"])
def test_steps_run_although_the_autoscaler_wins_most_races(scaled_gate, point):
    board = scaled_gate.board
    counts = [3]
    points = []

    def scale_often(reached_point):
        points.append(reached_point)
        if reached_point == point and points.count(point) % 6:
            counts.append(counts[-1] + 1)
            board.edit(*WEB, {"spec": {"replicas": counts[-1]}})

    change = scaled_gate.approve_change(scaled_gate.request_steps(EDIT, RESTART))
    board.reached = scale_often
    assert scaled_gate.executor.execute_change(change.id) == "SUCCEEDED"
    assert board.objects[WEB]["spec"]["replicas"] == counts[-1] > 3


def test_a_removal_that_is_changed_back_fails_although_the_replicas_moved(scaled_gate):
    board = scaled_gate.board
    board.edit(*WEB, {"spec": {"minReadySeconds": 9}})

    def change_back(_):
        board.edit(*WEB, {"spec": {"minReadySeconds": 9, "replicas": 5}})

    board.landed = change_back
    removal = build_web_step("patch-object", fields={"spec": {"minReadySeconds": None}})
    assert "was changed back" in scaled_gate.run_change(scaled_gate.request_action(removal)).outcome.evidence


def test_a_write_that_never_arrived_is_known_as_such_after_the_autoscaler(scaled_gate):
    scaled_gate.board.fault = "lost before"
    change = scaled_gate.run_change(scaled_gate.request_action(RESTART))
    scaled_gate.board.edit(*WEB, {"spec": {"replicas": 5}})
    assert scaled_gate.recover_change(change).outcome.changed is False


def test_an_undo_runs_after_the_autoscaler_and_keeps_its_count(scaled_gate):
    change = scaled_gate.run_change(scaled_gate.request_action(EDIT))
    undo = scaled_gate.approve_change(scaled_gate.request_undo(change))
    scaled_gate.board.edit(*WEB, {"spec": {"replicas": 5}})
    assert scaled_gate.executor.execute_change(undo.id) == "SUCCEEDED"
    assert scaled_gate.board.objects[WEB]["spec"]["replicas"] == 5


@pytest.mark.parametrize(("available", "state"), [(3, "verified"), (2, "not yet")])
def test_a_rollout_does_not_wait_for_the_pods_that_the_autoscaler_added(available, state):
    status = {"replicas": 6, "updatedReplicas": 6, "availableReplicas": available}
    workload = KubeObject({"kind": "Deployment", "spec": {"replicas": 6}, "status": status})
    assert check_rollout_status(workload, required_ready=3).state == state


@pytest.mark.parametrize(
    ("required_ready", "restarts", "state"), [(1, 0, "verified"), (1, 1, "not yet"), (2, 0, "not yet")]
)
def test_an_added_pod_may_be_starting_but_not_crashing(required_ready, restarts, state):
    def build_pod(uid, is_ready, restart_count):
        status = {
            "conditions": [{"type": "Ready", "status": str(is_ready)}],
            "containerStatuses": [{"name": "app", "restartCount": restart_count}],
        }
        return KubeObject({"kind": "Pod", "metadata": {"uid": uid}, "status": status})

    window = StabilityWindow(timedelta(0), required_ready=required_ready)
    pods = [build_pod("first", True, 0), build_pod("added", False, restarts)]
    assert window.evaluate_stability(build_effect_status("verified"), pods, START).state == state
