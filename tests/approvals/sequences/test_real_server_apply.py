"""Ordinary manifests that need more than a merge, in an open cluster of a real API server."""

import re

import pytest

from tests.support.acting.stage import NAME, workload
from tests.support.gate.real_edits import POD_SPEC, make_edit, open_real_gate
from tests.support.gate.sqlite_only import store_kind  # noqa: F401

gate = pytest.fixture(open_real_gate)
LEVEL = "pod-security.kubernetes.io/enforce"


def request_object(gate, api_version, kind, metadata, **content):
    document = {"apiVersion": api_version, "kind": kind, "metadata": metadata, **content}
    return gate.ask("apply", {"cluster": NAME, "namespace": gate.stage.namespace, "objects": [document]})


def apply_object(gate, *identity, **content):
    request = request_object(gate, *identity, **content)
    assert request.state == "PROPOSED", request.note
    change = gate.done(request)
    assert change.state == "SUCCEEDED", change.note
    return change


def test_an_object_in_another_served_version_is_converted(gate):
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": workload(gate.stage, replicas=0)}
    identity = ("autoscaling/v1", "HorizontalPodAutoscaler", {"name": "web"})
    path = f"/apis/autoscaling/v1/namespaces/{gate.stage.namespace}/horizontalpodautoscalers/web"
    for percentage in (60, 70):
        spec = {"scaleTargetRef": target, "maxReplicas": 3, "targetCPUUtilizationPercentage": percentage}
        change = apply_object(gate, *identity, spec=spec)
        assert "from autoscaling/v1 to autoscaling/v2" in change.card.render_text()
        assert gate.stage.cluster.must("GET", path)["spec"] == spec | {"minReplicas": 1}
    assert "already as asked" in request_object(gate, *identity, spec=spec).note
    assert "not as autoscaling/v9" in request_object(gate, "autoscaling/v9", *identity[1:], spec=spec).note


def test_a_generated_name_is_signed_and_new_each_time(gate):
    spec = {"template": {"spec": POD_SPEC}}
    changes = [apply_object(gate, "batch/v1", "Job", {"generateName": "fill-"}, spec=spec) for _ in range(2)]
    names = {change.card.objects[0].subject.rpartition("/")[2] for change in changes}
    assert len(names) == 2
    for name in names:
        assert re.fullmatch("fill-[a-z0-9]{5}", name)
        assert gate.stage.object("jobs.batch", name)


def test_a_new_strategy_removes_the_settings_of_the_old_one(gate):
    name = workload(gate.stage, replicas=0)
    spec = {"strategy": {"type": "Recreate"}}
    change = apply_object(gate, "apps/v1", "Deployment", {"name": name}, spec=spec)
    undo = gate.done(gate.change_client.request_undo(gate.who("ana"), change.id, reason="it is slow"))
    assert undo.state == "SUCCEEDED", undo.note
    make_edit(gate, "patch", "Deployment", name, fields={"spec": spec})
    assert gate.stage.object("deployments.apps", name)["spec"]["strategy"] == spec["strategy"]


def test_a_namespace_gets_labels_and_annotations_but_no_weaker_pod_security(gate):
    name = gate.stage.namespace
    metadata = {"name": name, "labels": {LEVEL: "restricted"}, "annotations": {"team": "shop"}}
    assert apply_object(gate, "v1", "Namespace", metadata).card.risk == "high"
    for labels in ({LEVEL: "baseline"}, {LEVEL: None}, {f"{LEVEL}-version": "v1.0"}):
        assert (
            "never weakens" in request_object(gate, "v1", "Namespace", {"name": name, "labels": labels}).note
        )
    refusal = request_object(gate, "v1", "Namespace", {"name": name, "finalizers": ["example.com/hold"]})
    assert "only the labels and annotations" in refusal.note
    refusal = request_object(gate, "v1", "Namespace", {"name": "kube-system", "labels": {"team": "shop"}})
    assert "protected_namespaces" in refusal.note
    creation = request_object(
        gate, "v1", "Namespace", {"name": f"{name}-new", "labels": {LEVEL: "privileged"}}
    )
    assert any(finding.is_harm and "privileged" in finding.text for finding in creation.card.findings)
