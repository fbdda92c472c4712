"""A harmful effect gets the same finding as an action, an edit, a step and a draft, and is signed."""

from contextlib import nullcontext

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.approvals.gate.rules.checks import RetryLater
from tests.approvals.tasks.gate import build_step
from tests.core.assessment.objects import build_object, build_workload, list_findings, patch_object
from tests.support.change_routes import (
    RESOURCE_BY_KIND,
    Effect,
    build_edit,
    open_gate,
    put_object,
    request_as_draft,
)

names = st.from_regex(r"[a-z]{3,8}", fullmatch=True).map("app-{}".format)
workload_kinds = st.sampled_from(["Deployment", "StatefulSet", "DaemonSet", "CronJob", "Rollout"])


@st.composite
def draw_container_effect(draw):
    old_container, new_container = draw(
        st.sampled_from(
            [
                ({}, {"securityContext": {"privileged": True}}),
                ({}, {"securityContext": {"runAsUser": 0}}),
                ({}, {"securityContext": {"capabilities": {"add": ["SYS_ADMIN"]}}}),
                ({"securityContext": {"allowPrivilegeEscalation": False}}, {}),
                ({"securityContext": {"readOnlyRootFilesystem": True}}, {}),
                ({}, {"envFrom": [{"secretRef": {"name": draw(names)}}]}),
                ({}, {"image": f"other.example/{draw(names)}:1"}),
                ({"readinessProbe": {"tcpSocket": {"port": 80}}}, {}),
            ]
        )
    )
    kind = draw(workload_kinds)
    name = draw(names)
    return Effect(
        build_workload(kind, name, container=old_container),
        build_workload(kind, name, container=new_container),
    )


@st.composite
def draw_scaling_effect(draw):
    name = draw(names)
    old_count = draw(st.integers(12, 45))
    new_count = draw(st.integers(0, 3))
    workload = build_workload(name=name, replicas=old_count)
    if new_count and draw(st.booleans()):
        limits = {
            "minReplicas": 1,
            "maxReplicas": old_count,
            "scaleTargetRef": {"kind": "Deployment", "name": name},
        }
        autoscaler = build_object("HorizontalPodAutoscaler", name, spec=limits)
        action = build_step("hpa-limits", name=name, max_replicas=new_count)
        return Effect(
            autoscaler,
            patch_object(autoscaler, spec={"maxReplicas": new_count}),
            (build_workload(name=name, replicas=1),),
            action,
        )
    action = build_step("scale", kind="Deployment", name=name, replicas=new_count)
    return Effect(workload, patch_object(workload, spec={"replicas": new_count}), named_action=action)


@st.composite
def draw_traffic_effect(draw):
    name = draw(names)
    rule = {
        "from": [{"podSelector": {"matchLabels": {"app": draw(names)}}}],
        "ports": [{"port": draw(st.integers(80, 9000))}],
    }
    policy = build_object(
        "NetworkPolicy", name, spec={"podSelector": {"matchLabels": {"app": name}}, "ingress": [rule]}
    )
    service = build_object("Service", name, spec={"selector": {"app": name}, "ports": [{"port": 80}]})
    before, spec = draw(
        st.sampled_from(
            [
                (policy, {"ingress": [{}]}),
                (policy, {"ingress": []}),
                (policy, {"ingress": [{"from": rule["from"]}]}),
                (policy, None),
                (service, {"type": "LoadBalancer"}),
                (service, {"selector": None}),
                (service, None),
            ]
        )
    )
    return Effect(before, spec and patch_object(before, spec=spec), (build_workload(name=name),))


def collect_harms(findings):
    return {
        (finding.rule, finding.subject, finding.key)
        for finding in findings
        if finding.is_harm and not finding.is_measured
    }


@pytest.mark.matrix(keep=20)
@pytest.mark.system
@settings(max_examples=60, deadline=None)
@given(st.one_of(draw_container_effect(), draw_scaling_effect(), draw_traffic_effect()))
def test_a_harmful_effect_has_the_same_findings_and_is_high_risk_on_every_route(effect):
    harms = collect_harms(list_findings(effect.before, effect.after, effect.neighbours))
    assert harms
    edit = build_edit(effect.before, effect.after)
    label = build_step("annotate", kind="Deployment", name="web", annotations={"ticket": "1"})
    with open_gate(effect.before, *effect.neighbours) as gate:
        changes = [gate.request_action(edit), gate.request_steps(label, edit)]
        if effect.named_action:
            changes += [
                gate.request_action(effect.named_action),
                gate.request_steps(effect.named_action, label),
            ]
    for change in (*changes, request_as_draft(effect)):
        assert change.state == "PROPOSED", change.note
        assert collect_harms(change.card.findings) == harms, change.action
        assert (change.card.risk, change.card.need["quorum"]) == ("high", 2)


def test_small_steps_that_add_up_to_a_harm_are_high_risk():
    with open_gate(build_workload(replicas=16)) as gate:
        change = gate.request_steps(
            *(build_step("scale", kind="Deployment", name="api", replicas=count) for count in (9, 5, 3))
        )
    assert change.card.risk == "high"
    assert change.card.findings[0].text == "Ends 13 of the 16 pods of the Deployment api, and leaves 3."


def test_a_later_step_sees_the_object_that_an_earlier_one_creates():
    reader = build_workload(container={"envFrom": [{"configMapRef": {"name": "flags"}}]})
    creation = build_step("create-object", kind="ConfigMap", name="flags", fields={"data": {"a": "b"}})
    edit = build_edit(build_workload(), reader)
    with open_gate(build_workload()) as gate:
        assert [finding.rule for finding in gate.request_action(edit).card.findings] == ["missing-reference"]
        assert gate.request_steps(creation, edit).card.findings == ()


def put_pods(gate, count):
    for number in range(count):
        owners = [{"kind": "ReplicaSet", "name": "api-1", "controller": True}]
        gate.board.put(
            "pods",
            "shop",
            f"api-{number}",
            kind="Pod",
            metadata={"labels": {"app": "api"}, "ownerReferences": owners},
        )


def test_the_pod_cap_counts_the_pods_that_end():
    with open_gate(build_workload(replicas=60)) as gate:
        put_pods(gate, 60)
        assert (
            gate.request_action(build_step("scale", kind="Deployment", name="api", replicas=59)).card.risk
            == "medium"
        )
        put_object(
            gate,
            build_object(
                "HorizontalPodAutoscaler",
                spec={"maxReplicas": 80, "scaleTargetRef": {"kind": "Deployment", "name": "api"}},
            ),
        )
        assert (
            gate.request_action(build_step("hpa-limits", name="api", max_replicas=59)).card.risk == "medium"
        )
        patch = build_step("patch-object", kind="hpa", name="api", fields={"spec": {"maxReplicas": 1}})
        for request in (build_step("hpa-limits", name="api", max_replicas=1), patch):
            assert "would touch 59" in gate.request_action(request).note


def put_revisions(gate, *workloads):
    uid = gate.board.objects["deployments.apps", "shop", "api"]["metadata"]["uid"]
    for number, workload in enumerate(workloads, 1):
        metadata = {
            "labels": {"app": "api"},
            "annotations": {"deployment.kubernetes.io/revision": str(number)},
            "ownerReferences": [{"uid": uid}],
        }
        gate.board.put(
            "replicasets.apps",
            "shop",
            f"api-{number}",
            kind="ReplicaSet",
            metadata=metadata,
            spec={"template": workload["spec"]["template"]},
        )


@pytest.mark.parametrize(
    ("old_container", "risk", "level"),
    [
        ({"envFrom": [{"secretRef": {"name": "login"}}]}, "medium", "note"),
        ({"securityContext": {"privileged": True}}, "high", "review"),
    ],
)
def test_a_rollback_may_bring_back_a_secret_with_one_approver_but_not_the_node(old_container, risk, level):
    with open_gate(build_workload()) as gate:
        put_revisions(gate, build_workload(container=old_container), build_workload())
        card = gate.request_action(build_step("rollout-undo", kind="Deployment", name="api", revision=1)).card
    assert (card.risk, card.findings[0].level) == (risk, level)


def test_a_harm_that_appears_after_the_approval_makes_the_change_stale():
    policies = [build_object("NetworkPolicy", name, spec={"podSelector": {}}) for name in ("first", "second")]
    with open_gate(build_workload(), *policies) as gate:
        change = gate.approve_change(gate.request_action(build_edit(policies[0], None)))
        del gate.board.objects[RESOURCE_BY_KIND["NetworkPolicy"], "shop", "second"]
        gate.executor.execute_change(change.id)
        assert gate.state(change) == "STALE"
        assert "did not see" in gate.change_client.get_redacted_change(change.id).note


@pytest.mark.parametrize("as_step", [False, True])
def test_a_live_figure_that_moves_after_the_approval_voids_nothing(as_step):
    autoscaler = build_object(
        "HorizontalPodAutoscaler",
        spec={"maxReplicas": 20, "scaleTargetRef": {"kind": "Deployment", "name": "api"}},
    )
    with open_gate(build_workload(), autoscaler) as gate:
        request = build_step("hpa-limits", name="api", max_replicas=8)
        label = build_step("annotate", kind="Deployment", name="web", annotations={"ticket": "1"})
        change = gate.approve_change(
            gate.request_steps(request, label) if as_step else gate.request_action(request)
        )
        gate.board.edit("deployments.apps", "shop", "api", {"spec": {"replicas": 20}})
        assert gate.request_action(build_step("hpa-limits", name="api", max_replicas=7)).card.risk == "high"
        gate.executor.execute_change(change.id)
        assert (change.card.risk, gate.state(change)) == ("medium", "SUCCEEDED")


def build_autoscaler(maximum):
    return build_object(
        "HorizontalPodAutoscaler",
        spec={"maxReplicas": maximum, "scaleTargetRef": {"kind": "Deployment", "name": "api"}},
    )


@pytest.mark.parametrize(
    ("request_", "replicas", "state", "note"),
    [
        (build_step("rollout-restart", kind="Deployment", name="api"), 81, "APPROVED", "would touch 81"),
        (build_step("rollout-restart", kind="Deployment", name="api"), 80, "APPROVED", "would touch 80"),
        (
            build_step("hpa-limits", name="api", max_replicas=21),
            60,
            "APPROVED",
            "the change would now end 39 pods",
        ),
        (build_step("hpa-limits", name="api", max_replicas=21), 22, "SUCCEEDED", ""),
    ],
)
def test_a_change_waits_while_it_would_hit_far_more_pods_than_its_approvers_saw(
    request_, replicas, state, note
):
    with open_gate(build_workload(), build_autoscaler(80)) as gate:
        change = gate.approve_change(gate.request_action(request_))
        gate.board.edit("deployments.apps", "shop", "api", {"spec": {"replicas": replicas}})
        put_pods(gate, replicas)
        with pytest.raises(RetryLater, match=note) if state == "APPROVED" else nullcontext():
            gate.executor.execute_change(change.id)
        assert gate.state(change) == state


def test_a_signed_harm_does_not_make_its_own_change_stale():
    with open_gate(build_workload(replicas=20), build_autoscaler(80)) as gate:
        put_pods(gate, 20)
        assert (
            gate.run_change(gate.request_action(build_step("hpa-limits", name="api", max_replicas=2))).state
            == "SUCCEEDED"
        )
