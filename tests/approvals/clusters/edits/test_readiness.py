"""A custom resource, a pod and a Job are verified by what they report."""

from datetime import timedelta

import pytest

from interlock.approvals.clusters.edits.readiness import check_readiness
from interlock.approvals.contract.verification import verify_change_effect
from interlock.approvals.registry import find_action
from interlock.core.clusters.objects import KubeObject
from interlock.core.redaction import Redactor
from tests.approvals.clusters.edits.shop import Shop, build_args

POOL = "pools.example.com"
RESIZE = build_args(POOL, fields={"spec": {"size": 2}})


def build_status(status="True", **fields):
    return {"conditions": [{"type": "Ready", "status": status, "reason": "NoGpu"}], **fields}


def test_a_patch_waits_for_the_ready_condition_of_its_own_generation():
    shop = Shop()
    shop.get_object("Pool")["status"] = build_status(observedGeneration=1)
    intent = shop.apply_action("patch-object", RESIZE)

    def read_state(status):
        shop.get_object("Pool")["status"] = status
        return shop.check_effect("patch-object", RESIZE, intent).state

    assert read_state(build_status(observedGeneration=1)) == "not yet"
    assert read_state(build_status("False", observedGeneration=2)) == "not yet"
    assert read_state(build_status(observedGeneration=2)) == "verified"


def test_a_label_is_verified_on_an_object_that_is_not_ready():
    shop = Shop()
    shop.get_object("Pool")["status"] = build_status("False")
    args = build_args(POOL, fields={"metadata": {"labels": {"team": "ml"}}})
    assert (
        shop.check_effect("patch-object", args, shop.apply_action("patch-object", args)).state == "verified"
    )


def test_a_new_object_is_watched_until_its_controller_reports():
    shop, action = Shop(), find_action("create-object")
    args = build_args(POOL, name="gpu", fields={"spec": {"size": 1}})
    intent = shop.apply_action(action.name, args)
    assert shop.check_effect(action.name, args, intent).state == "verified"
    waits = []

    def report_and_stop(seconds):
        shop.cluster.objects[POOL, "shop", "gpu"]["status"] = build_status("False")
        waits.append(seconds)
        return len(waits) > 1

    minute = timedelta(minutes=1)
    status = verify_change_effect(
        action,
        action.parse_args(args),
        shop.context,
        intent,
        timeout=minute,
        wait=report_and_stop,
        stable_for=minute,
    )
    assert (status.state, str(Redactor().clean(status.evidence).text)) == (
        "not yet",
        "Pool shop/gpu is not Ready: NoGpu",
    )


@pytest.mark.parametrize(
    ("resource", "status", "state"),
    [
        ("pods", {"phase": "Pending"}, "not yet"),
        ("pods", build_status("False", phase="Running"), "not yet"),
        ("pods", build_status(phase="Running"), "verified"),
        ("pods", {"phase": "Succeeded"}, "verified"),
        ("pods", {"phase": "Failed"}, "failed"),
        ("jobs.batch", {"conditions": [{"type": "Failed", "status": "True"}]}, "failed"),
        ("replicasets.apps", {}, "not yet"),
        ("replicationcontrollers", {"readyReplicas": 1}, "verified"),
    ],
)
def test_a_built_in_kind_is_verified_only_if_its_pods_work(resource, status, state):
    assert check_readiness(resource, KubeObject({"status": status}), Shop().context).state == state


def test_a_job_is_verified_once_a_pod_has_started_and_waits_longer_only_without_an_error():
    shop = Shop()
    job = KubeObject({**shop.get_object("Job"), "status": {}})

    def read_state(**pod_status):
        shop.get_object("Pod")["status"] = pod_status
        status = check_readiness("jobs.batch", job, shop.context)
        return status.state, status.busy

    no_image = {"name": "app", "state": {"waiting": {"reason": "ErrImagePull", "message": "not found"}}}
    assert read_state(phase="Pending") == ("not yet", True)
    assert read_state(phase="Pending", containerStatuses=[no_image]) == ("not yet", False)
    assert read_state(phase="Running") == ("verified", False)
