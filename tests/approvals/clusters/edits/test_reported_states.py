"""What the verification says of each state that a pod, a Job or a custom resource reports."""

from types import SimpleNamespace

import pytest

from interlock.approvals.clusters.edits.readiness import can_report_readiness, check_readiness
from interlock.core.clusters.objects import KubeObject
from interlock.core.redaction import Redactor
from tests.support.gate.board import Board

SELECTOR = {"selector": {"matchLabels": {"app": "web"}}}
NO_IMAGE = [{"name": "app", "state": {"waiting": {"reason": "ErrImagePull", "message": "not found"}}}]


def build_status(status="True", condition_type="Ready", **fields):
    return {"conditions": [{"type": condition_type, "status": status, **fields}]}


def check_object(resource, status, *, spec=SELECTOR, pods=(), generation=2):
    board = Board()
    metadata = {
        "labels": {"app": "web"},
        "ownerReferences": [{"kind": "Job", "name": "web", "controller": True}],
    }
    for number, pod_status in enumerate(pods):
        board.put("pods", "shop", f"web-{number}", kind="Pod", metadata=metadata, status=pod_status)
    subject = board.put(
        resource, "shop", "it", kind="A", metadata={"generation": generation}, spec=spec, status=status
    )
    return check_readiness(resource, KubeObject(subject), SimpleNamespace(cluster=board))


def describe_status(status):
    return f"{status.state}: {Redactor().clean(status.evidence).text}"


def test_pods_their_simple_controllers_and_custom_resources_report_readiness():
    assert all(map(can_report_readiness, ("pods", "jobs.batch", "replicasets.apps", "pools.example.com")))
    assert not any(map(can_report_readiness, ("configmaps", "deployments.apps")))


@pytest.mark.parametrize(
    ("status", "description"),
    [
        ({}, "verified: A shop/it is as asked, and has no Ready condition"),
        (build_status(), "verified: A shop/it is as asked, and Ready"),
        (build_status(observedGeneration=2), "verified: A shop/it is as asked, and Ready"),
        (build_status(observedGeneration=1), "not yet: the controller of A shop/it has not seen the change"),
        (
            build_status() | {"observedGeneration": 1},
            "not yet: the controller of A shop/it has not seen the change",
        ),
        (
            build_status("False", reason="NoGpu", message="wait"),
            "not yet: A shop/it is not Ready: NoGpu: wait",
        ),
    ],
)
def test_a_custom_resource_is_verified_by_the_condition_of_its_generation(status, description):
    assert describe_status(check_object("pools.example.com", status)) == description


def test_an_object_without_a_generation_is_verified_by_its_condition():
    assert (
        check_object("pools.example.com", build_status(observedGeneration=1), generation=None).state
        == "verified"
    )


@pytest.mark.parametrize("resource", ["replicasets.apps", "replicationcontrollers"])
def test_a_replica_set_counts_its_ready_pods(resource):
    status = check_object(resource, {})
    assert (describe_status(status), status.progress) == ("not yet: A shop/it has 0 of 1 pods Ready", 0)
    assert check_object(resource, {"readyReplicas": 1}).state == "verified"


def test_a_pod_is_verified_once_it_is_ready_or_has_succeeded():
    assert describe_status(check_object("pods", {"phase": "Pending"})) == "not yet: A shop/it is Pending"
    assert (
        check_object("pods", {"phase": "Succeeded"}).state
        == check_object("pods", build_status()).state
        == "verified"
    )
    status = check_object("pods", {"phase": "Failed"})
    assert (status.state, status.not_working) == ("failed", True)


@pytest.mark.parametrize(("condition_type", "state"), [("Complete", "verified"), ("Failed", "failed")])
def test_an_ended_job_is_reported_with_its_ending(condition_type, state):
    status = check_object("jobs.batch", build_status(condition_type=condition_type))
    assert (status.state, status.job.name) == (state, "it")


@pytest.mark.parametrize(
    ("options", "description", "is_busy"),
    [
        (
            {"spec": {"suspend": True}},
            "verified: A shop/it is suspended, and starts when its queue admits it",
            False,
        ),
        ({}, "not yet: A shop/it has no pod", False),
        ({"pods": [{"phase": "Pending"}]}, "not yet: Pod shop/web-0 is Pending", True),
        (
            {"pods": [{"phase": "Pending"}, {"phase": "Running"}]},
            "verified: A shop/it has started, and has not",
            False,
        ),
        (
            {"pods": [{"phase": "Pending", "containerStatuses": NO_IMAGE}]},
            "not yet: Pod shop/web-0 is Err",
            False,
        ),
        (
            {"pods": [{"phase": "Pending", "initContainerStatuses": NO_IMAGE}]},
            "not yet: Pod shop/web-0 is",
            False,
        ),
    ],
)
def test_a_running_job_is_verified_once_a_pod_has_started(options, description, is_busy):
    status = check_object("jobs.batch", {}, **options)
    assert describe_status(status).startswith(description)
    assert status.busy == is_busy
