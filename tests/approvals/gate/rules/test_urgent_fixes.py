"""Under `urgent_fixes`, a large workload, a variable and an undo need no more people than a small team has."""

from typing import get_args

import pytest

from interlock.core.errors import PolicyDenied
from interlock.core.policy.change_rules import STARTING_SWITCHES, NightAction
from tests.approvals.tasks.gate import build_edit_step, build_scale_step, build_step
from tests.support.change_routes import open_store
from tests.support.gate.action_cases import CLUSTER_REQUESTS, WEB
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import DEPLOYMENTS, Shop, build_edit, build_sequence, wrap_in_steps
from tests.support.night_rule import build_alert, deliver_alert

ROLLBACK = CLUSTER_REQUESTS["rollout-undo"]
RESTART = CLUSTER_REQUESTS["rollout-restart"]
NIGHT_RULE = {"group": "on-call", "actions": list(get_args(NightAction))}


@pytest.fixture
def gate():
    with open_store() as place:
        shop = Shop(*place)
        set_policy(shop)
        container = shop.board.objects[DEPLOYMENTS, "shop", "web"]["spec"]["template"]["spec"]["containers"][
            0
        ]
        container["env"] = [{"name": "POOL", "value": "2"}]
        resize_web(shop, 4)
        yield shop


def set_policy(gate, **changes):
    activate_signed_bundle(gate, STARTING_SWITCHES | changes)


def add_pods(gate, count):
    for number in range(count):
        owner = {"kind": "ReplicaSet", "name": "web-1", "controller": True}
        metadata = {"labels": {"app": "web"}, "ownerReferences": [owner]}
        gate.board.put("pods", "shop", f"web-{number}", kind="Pod", metadata=metadata)


def resize_web(gate, count):
    web = gate.board.objects[DEPLOYMENTS, "shop", "web"]
    web["spec"]["replicas"] = count
    web["status"].update(replicas=count, readyReplicas=count)
    add_pods(gate, count)


def build_variable_edit(value="10", name="POOL", **fields):
    container = {"name": "app", "env": [{"name": name, "value": value}], **fields}
    return build_edit(DEPLOYMENTS, "web", template={"spec": {"containers": [container]}})


def count_people(gate, request):
    """Count the requester and the approvers, or return None for a refusal."""
    change = gate.request_action(request)
    if change.state == "DENIED":
        return None
    gate.workflow.revoke_change(gate.decider("ana").principal, change.id, "counted")
    return 1 + change.card.need["quorum"]


def run_request(gate, request):
    change = gate.run_change(gate.request_action(request))
    assert change.outcome.changed
    return change


def test_eleven_of_fifteen_ordinary_fixes_need_two_people(gate):
    gate.board.put("jobs.batch", "shop", "running", kind="Job", status={"active": 1})
    fixes = {
        "rollback": (ROLLBACK, 2),
        "restart": (RESTART, 2),
        "scale up": (build_scale_step(12), 2),
        "memory limit": (build_step("set-resources", **WEB, container="app", limits={"memory": "16Gi"}), 2),
        "ConfigMap value with restart": (build_sequence(build_edit_step("new"), RESTART), 2),
        "cordon": (CLUSTER_REQUESTS["cordon"], 2),
        "suspend a CronJob": (CLUSTER_REQUESTS["cronjob-suspend"], 2),
        "autoscaler maximum": (build_step("hpa-limits", name="api", max_replicas=100), 2),
        "grow a claim": (
            build_edit("persistentvolumeclaims", "web", resources={"requests": {"storage": "200Gi"}}),
            2,
        ),
        "variable": (build_variable_edit(), 2),
        "stuck pod": (CLUSTER_REQUESTS["evict-pod"], 2),
        "delete a running Job": (build_step("delete-object", kind="jobs.batch", name="running"), 3),
        "scale to zero": (build_scale_step(0), 3),
        "drain": (CLUSTER_REQUESTS["drain"], 3),
        "new image tag": (build_step("set-image", **WEB, container="app", image="web:3"), None),
    }
    counts = {name: count_people(gate, request) for name, (request, _) in fixes.items()}
    assert counts == {name: count for name, (_, count) in fixes.items()}


@pytest.mark.parametrize(
    ("pods", "policy", "people"),
    [
        (50, {}, 2),
        (51, {}, 3),
        (60, {"defaults": {"high": {"quorum": 3}}}, 4),
        (60, {"urgent_fixes": False}, None),
        (60, {"caps": [{"name": "own", "pods": 50}]}, None),
        (60, {"caps": [{"name": "own", "pods": 100}]}, 3),
        (60, {"defaults": {"pods": 55}}, None),
    ],
)
def test_a_large_workload_raises_the_quorum_and_a_teams_cap_denies(gate, pods, policy, people):
    set_policy(gate, **policy)
    resize_web(gate, pods)
    assert count_people(gate, ROLLBACK) == people


def test_a_large_rollback_runs_and_its_card_explains_the_quorum(gate):
    resize_web(gate, 60)
    assert "large workload" in run_request(gate, ROLLBACK).card.quorum


def test_one_approval_does_not_cover_a_workload_that_has_become_large(gate):
    change = gate.request_action(RESTART)
    add_pods(gate, 60)
    ended_change = gate.run_change(change)
    assert ended_change.state == "STALE"
    assert "needs more approvers" in ended_change.note
    assert not gate.board.written


@pytest.mark.parametrize("rate_by_effect", [True, False])
def test_only_a_literal_value_of_an_existing_variable_is_medium_risk(gate, rate_by_effect):
    set_policy(gate, rate_by_effect=rate_by_effect)
    assert count_people(gate, build_variable_edit()) == 2
    assert count_people(gate, wrap_in_steps(build_variable_edit())) == 2
    assert count_people(gate, build_variable_edit(name="NEW")) == 3
    assert count_people(gate, build_variable_edit("")) == 3
    assert count_people(gate, build_variable_edit("$(OTHER)")) == 3
    assert count_people(gate, build_variable_edit(args=["--drop"])) == 3
    set_policy(gate, rate_by_effect=rate_by_effect, urgent_fixes=False)
    assert count_people(gate, build_variable_edit()) == 3


def test_the_night_rule_covers_a_rollback_but_no_new_value(gate):
    set_policy(gate, night_rule=NIGHT_RULE)
    deliver_alert(gate.store, gate.clock, build_alert())
    for request in (build_variable_edit(), wrap_in_steps(build_variable_edit())):
        with pytest.raises(PolicyDenied, match="gives a variable a new value"):
            gate.say("ana", gate.request_action(request))
    assert gate.say("ana", gate.request_action(ROLLBACK)).state == "APPROVED"


def test_the_night_rule_does_not_cover_a_large_undo(gate):
    set_policy(gate, night_rule=NIGHT_RULE)
    deliver_alert(gate.store, gate.clock, build_alert())
    change = run_request(gate, build_step("set-resources", **WEB, container="app", limits={"memory": "9Gi"}))
    resize_web(gate, 60)
    with pytest.raises(PolicyDenied, match="it is an undo"):
        gate.say("ana", gate.request_undo(change))


@pytest.mark.parametrize(
    "request_",
    [
        build_scale_step(12),
        wrap_in_steps(build_scale_step(12)),
        build_step("set-resources", **WEB, container="app", limits={"memory": "800Gi"}),
    ],
)
def test_an_exact_undo_runs_with_the_quorum_of_its_change(gate, request_):
    del gate.board.objects[
        "replicasets.apps", "shop", "web-1"
    ]  # A kept revision would excuse the lower limit.
    undo = gate.request_undo(run_request(gate, request_))
    assert (undo.card.risk, undo.card.need["quorum"]) == ("high", 1)
    assert "; one approver is enough, because it exactly undoes" in undo.card.quorum
    assert gate.run_change(undo).outcome.changed


def test_only_the_exact_way_back_within_a_day_is_an_undo(gate):
    run_request(gate, build_scale_step(12))
    assert count_people(gate, build_edit(DEPLOYMENTS, "web", replicas=4)) == 2
    assert count_people(gate, build_scale_step(3)) == 3
    assert count_people(gate, build_sequence(build_scale_step(0), build_scale_step(4))) == 3
    assert count_people(gate, build_sequence(build_scale_step(4), CLUSTER_REQUESTS["delete-pod"])) == 3
    assert count_people(gate, build_sequence(build_scale_step(4), CLUSTER_REQUESTS["evict-pod"])) == 3
    gate.clock.pass_by(hours=25)
    assert count_people(gate, build_scale_step(4)) == 3


@pytest.mark.parametrize(
    "policy",
    [
        {"urgent_fixes": False},
        {"rules": [{"name": "own", "risks": ["high"], "quorum": 2}]},
        {"defaults": {"medium": {"quorum": 2}}},
    ],
)
def test_a_stricter_policy_holds_for_an_undo_and_ends_an_approved_one(gate, policy):
    undo = gate.approve_change(gate.request_undo(run_request(gate, build_scale_step(12))))
    set_policy(gate, **policy)
    assert gate.executor.execute_change(undo.id) == "REVOKED"
    assert count_people(gate, build_scale_step(4)) == 3


def test_a_change_that_never_ran_has_no_undo(gate):
    gate.request_action(build_scale_step(12))
    resize_web(gate, 12)
    assert count_people(gate, build_scale_step(4)) == 3


def test_a_new_object_of_the_same_name_has_no_undo(gate):
    run_request(gate, build_scale_step(12))
    gate.board.objects[DEPLOYMENTS, "shop", "web"]["metadata"]["uid"] = "another"
    assert count_people(gate, build_sequence(build_scale_step(4))) == 3
    assert count_people(gate, build_scale_step(4)) == 3


def test_a_drain_is_no_undo_of_an_uncordon(gate):
    run_request(gate, CLUSTER_REQUESTS["uncordon"])
    assert count_people(gate, {"action": "drain", "args": {"name": "cordoned"}}) == 3


@pytest.mark.parametrize(("retention", "quorum"), [("Retain", 1), ("Delete", 2)])
def test_an_undo_that_loses_data_keeps_its_quorum(gate, retention, quorum):
    spec = gate.board.objects["statefulsets.apps", "shop", "db"]["spec"]
    spec.update(gate.board.workload("db")["spec"], volumeClaimTemplates=[{"metadata": {"name": "data"}}])
    spec["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": retention}
    change = run_request(gate, build_step("scale", kind="StatefulSet", name="db", replicas=12))
    assert gate.request_undo(change).card.need["quorum"] == quorum


def test_a_change_is_undone_only_once_with_its_quorum(gate):
    run_request(gate, build_scale_step(12))
    run_request(gate, build_scale_step(4))
    resize_web(gate, 12)
    assert count_people(gate, build_scale_step(4)) == 3


@pytest.mark.parametrize(
    ("fields", "people"),
    [
        ({"command": ["sh", "-c", "$(POOL)"]}, 3),
        ({"args": ["$(OUTER)"]}, 3),
        ({"livenessProbe": {"exec": {"command": ["sh", "-c", "$(echo $POOL)"]}}}, 3),
        ({"lifecycle": {"preStop": {"exec": {"command": ["sh", "-c", "${POOL:-1}"]}}}}, 3),
        ({"args": ["$(POOL_NAME)"]}, 2),
    ],
)
def test_a_variable_that_a_command_expands_is_rated_like_the_command(gate, fields, people):
    pod_spec = gate.board.objects[DEPLOYMENTS, "shop", "web"]["spec"]["template"]["spec"]
    container = pod_spec["containers"][0]
    container.update(fields)
    container["env"].append({"name": "OUTER", "value": "run $(POOL)"})
    assert count_people(gate, build_variable_edit()) == people
