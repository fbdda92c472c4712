"""A rollout is judged as `kubectl rollout status` judges it: by its kind, its strategy and its own deadline."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from interlock.approvals.clusters.rollouts import check_rollout_status
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import (
    EffectStatus,
    Target,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.verification import verify_change_effect
from interlock.approvals.registry import find_action
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.canonical_json import Digest
from interlock.core.redaction import Redactor
from tests.support.acting.stage import FixedSurroundings, Stage, workload

CPU: dict[str, Any] = {"container": "app", "requests": {"cpu": "10m"}}
ROLLING = {"type": "RollingUpdate", "rollingUpdate": {"partition": 2}}


def said(found: EffectStatus) -> str:
    return Redactor().clean(found.evidence).text


def held(kind: str, status: dict[str, Any], **spec: Any) -> KubeObject:
    metadata = {"namespace": "shop", "name": "web", "generation": 3}
    seen = {"observedGeneration": 3, **status}
    return KubeObject({"kind": kind, "metadata": metadata, "spec": {"replicas": 3, **spec}, "status": seen})


def counted(updated: int, ready: int, replicas: int = 3) -> dict[str, Any]:
    return {
        "replicas": replicas,
        "updatedReplicas": updated,
        "readyReplicas": ready,
        "availableReplicas": ready,
        "currentRevision": "web-1",
        "updateRevision": "web-2",
    }


def progressing(reason: str, status: str = "True") -> dict[str, Any]:
    at = "2026-11-23T12:00:00Z"
    return {"conditions": [{"type": "Progressing", "status": status, "reason": reason, "lastUpdateTime": at}]}


CASES = {
    "all pods of a partition are updated": ("StatefulSet", counted(1, 3), {"updateStrategy": ROLLING}, "verified"),
    "a pod of a partition is not updated": ("StatefulSet", counted(0, 3), {"updateStrategy": ROLLING}, "not yet"),
    "a pod below a partition is not ready": ("StatefulSet", counted(1, 2), {"updateStrategy": ROLLING}, "not yet"),
    "a partition above all pods": (
        "StatefulSet",
        counted(0, 3),
        {"updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 9}}},
        "verified",
    ),
    "a StatefulSet without partition": ("StatefulSet", counted(2, 3), {}, "not yet"),
    "a StatefulSet that waits for deletions": (
        "StatefulSet",
        counted(0, 3),
        {"updateStrategy": {"type": "OnDelete"}},
        "verified",
    ),
    "a DaemonSet that waits for deletions": (
        "DaemonSet",
        {"desiredNumberScheduled": 2, "numberAvailable": 2},
        {"updateStrategy": {"type": "OnDelete"}},
        "verified",
    ),
    "a DaemonSet with an old pod": (
        "DaemonSet",
        {"desiredNumberScheduled": 2, "updatedNumberScheduled": 1, "numberAvailable": 2},
        {"updateStrategy": {"type": "RollingUpdate"}},
        "not yet",
    ),
    "a DaemonSet of which all is updated": (
        "DaemonSet",
        {"desiredNumberScheduled": 2, "updatedNumberScheduled": 2, "numberAvailable": 2},
        {"updateStrategy": {"type": "RollingUpdate"}},
        "verified",
    ),
    "a Deployment of which all is updated": ("Deployment", counted(3, 3), {}, "verified"),
    "a Deployment with an old pod": ("Deployment", counted(3, 3, replicas=4), {}, "not yet"),
    "a Deployment that was paused half way": ("Deployment", counted(1, 3), {"paused": True}, "not yet"),
    "a Deployment that was paused when it was complete": ("Deployment", counted(3, 3), {"paused": True}, "verified"),
    "a change that its controller has not seen": ("Deployment", counted(3, 3) | {"observedGeneration": 2}, {}, "not yet"),
    "a Deployment that ran out of its own deadline": (
        "Deployment",
        counted(1, 3) | progressing("ProgressDeadlineExceeded", "False"),
        {},
        "failed",
    ),
}  # fmt: skip


@pytest.mark.parametrize("case", CASES)
def test_the_status_of_a_rollout_is_what_kubectl_says(case: str) -> None:
    kind, status, spec, state = CASES[case]
    assert check_rollout_status(held(kind, status, **spec)).state == state


def test_what_keeps_a_rollout_from_its_end_is_named() -> None:
    assert "its rollout is paused" in said(
        check_rollout_status(held("Deployment", counted(1, 3), paused=True))
    )
    kept = check_rollout_status(held("StatefulSet", counted(1, 3), updateStrategy=ROLLING))
    assert "1 of 3 updated" in said(kept) and "pods below ordinal 2 stay" in said(kept)


@pytest.mark.parametrize(("kind", "strategy"), [("StatefulSet", "OnDelete"), ("DaemonSet", "OnDelete")])
def test_a_template_of_what_waits_for_deletions_is_set_verified_and_said_so(
    kind: str, strategy: str, stage: Stage
) -> None:
    workload(stage, kind, updateStrategy={"type": strategy})
    before = {pod["metadata"]["uid"] for pod in stage.cluster.list("v1", "Pod", stage.namespace)}
    args = stage.named(kind=kind, name="web", **CPU)
    shown = stage.preview("set-resources", args)
    assert any("a pod gets the new template when it is deleted" in each for each in shown.warnings)
    found = stage.verdict("set-resources", args, stage.apply("set-resources", args, shown))
    assert found.state == "verified", stage.said(found)
    assert {pod["metadata"]["uid"] for pod in stage.cluster.list("v1", "Pod", stage.namespace)} == before


def test_a_partitioned_rollout_replaces_its_pods_and_is_verified(stage: Stage) -> None:
    workload(stage, "StatefulSet", replicas=3, updateStrategy=ROLLING)
    args = stage.named(kind="StatefulSet", name="web", **CPU)
    shown = stage.preview("set-resources", args)
    assert shown.radius.pods == (f"{stage.namespace}/web-2",)
    assert shown.warnings == (
        "pods with an ordinal below 2 keep the old template (updateStrategy partition)",
    )
    found = stage.verdict("set-resources", args, stage.apply("set-resources", args, shown))
    assert found.state == "verified", stage.said(found)
    amounts = {
        pod["metadata"]["name"]: pod["spec"]["containers"][0]["resources"].get("requests")
        for pod in stage.cluster.list("v1", "Pod", stage.namespace)
    }
    assert amounts == {"web-0": None, "web-1": None, "web-2": {"cpu": "10m"}}


class Ticking:
    """A clock that only moves when somebody waits."""

    def __init__(self) -> None:
        self.at = datetime(2026, 11, 23, 12, tzinfo=UTC)

    def now(self) -> datetime:
        return self.at

    def wait(self, seconds: float) -> bool:
        self.at += timedelta(seconds=seconds)
        return False


def judged(verdicts: Sequence[tuple[int, EffectStatus]]) -> tuple[EffectStatus, float]:
    """The verdict on an effect that is so from each second on, and how many seconds it took."""
    clock = Ticking()
    began = clock.now()
    action = find_action("cordon")

    class Slow(type(action)):  # type: ignore[misc]
        """An action of the catalogue whose effect comes slowly."""

        def check_effect(self, args: Any, context: ActionContext, intent: WriteIntent) -> EffectStatus:
            passed = (clock.now() - began).total_seconds()
            return [each for since, each in verdicts if since <= passed][-1]

    slow = Slow()
    intent = WriteIntent(Target("c", "nodes", "", "n"), Digest("0"), "patch", "1", {}, UndoRequest(None))
    args = slow.parse_args({"cluster": "c", "name": "n"})
    found = verify_change_effect(
        slow,
        args,
        ActionContext(clock, FixedSurroundings()),
        intent,
        timeout=timedelta(minutes=5),
        wait=clock.wait,
    )
    return found, (clock.now() - began).total_seconds()


def test_an_effect_without_progress_has_failed_after_five_minutes() -> None:
    found, seconds = judged([(0, build_effect_status("not yet", "0 of 9", progress=0))])
    assert found.state == "failed" and "not after 300 s: 0 of 9" in said(found)
    assert 300 <= seconds <= 305


def test_a_rollout_that_goes_on_for_longer_than_five_minutes_is_waited_for() -> None:
    steps = [(200 * n, build_effect_status("not yet", f"{n} of 9", progress=n)) for n in range(9)]
    found, seconds = judged([*steps, (1800, build_effect_status("verified", "9 of 9"))])
    assert found.state == "verified" and 1800 <= seconds <= 1805


def test_pods_that_come_and_go_are_no_progress() -> None:
    flapping = [(100 * n, build_effect_status("not yet", "?", progress=n % 2)) for n in range(50)]
    found, seconds = judged(flapping)
    assert found.state == "failed" and 400 <= seconds <= 405


def test_a_controller_within_its_own_deadline_is_waited_for_an_hour_at_most() -> None:
    busy = build_effect_status("not yet", "1 of 3", busy=True)
    assert judged([(0, busy), (590, build_effect_status("failed", "out of time"))])[0].state == "failed"
    assert judged([(0, busy), (900, build_effect_status("verified", "3 of 3"))])[0].state == "verified"
    found, seconds = judged([(0, busy)])
    assert found.state == "failed" and 3600 <= seconds <= 3605


@pytest.mark.parametrize(
    ("reason", "paused", "busy"),
    [("ReplicaSetUpdated", False, True), ("NewReplicaSetAvailable", False, False), ("ReplicaSetUpdated", True, False)],
)  # fmt: skip
def test_a_deployment_is_at_work_while_its_progress_deadline_runs(
    reason: str, paused: bool, busy: bool
) -> None:
    status = counted(1, 3) | progressing(reason)
    assert check_rollout_status(held("Deployment", status, paused=paused)).busy is busy
