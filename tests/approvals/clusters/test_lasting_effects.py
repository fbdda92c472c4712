"""An effect is verified when its pods have stayed Ready; otherwise the change is made and not working."""

from __future__ import annotations

import json
from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest

from interlock.approvals.contract.model import WriteIntent
from interlock.approvals.contract.verification import verify_change_effect
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.changes import Change
from interlock.approvals.record.view import build_change_view
from interlock.approvals.registry import find_action
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.messaging.outbox import Outbox
from interlock.surfaces.cli.changes import format_change_details
from interlock.surfaces.slack.changes import build_change_message
from tests.support.gate.runs import WEB, Waiting, ripen
from tests.support.gate.world import World

MINUTE, STEP = timedelta(seconds=60), 5
OOM = {"terminated": {"reason": "OOMKilled", "exitCode": 137}}
Script = dict[int, Callable[[], object]]


@pytest.fixture
def store_kind() -> str:
    """The watch does not depend on the store."""
    return "sqlite"


def pod(
    world: World,
    name: str = "web-1",
    *,
    owner: tuple[str, str] = ("ReplicaSet", "web-h"),
    ready: bool = True,
    since: str = "2026-01-01T00:00:00Z",
    restarts: int = 0,
    ending: bool = False,
    **status: Any,
) -> None:
    """Put a pod of `web` on the board, or replace its status."""
    metadata = {
        "uid": name,
        "labels": {"app": "web", "pod-template-hash": "h"},
        "ownerReferences": [{"kind": owner[0], "name": owner[1], "controller": True}],
    } | ({"deletionTimestamp": since} if ending else {})
    container = {
        "ready": ready,
        "restartCount": restarts,
        "state": {"running": {}},
        "lastState": OOM if restarts else {},
    }
    condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": since}
    status = {"phase": "Running", "conditions": [condition], "containerStatuses": [container]} | status
    world.board.put("pods", "shop", name, kind="Pod", metadata=metadata, status=status)


def passing(world: World, script: Script, *, ends_at: int | None = None) -> Waiting:
    """Let five seconds pass with each wait, and do what the script has for that second."""
    start = world.clock.now()

    def step() -> bool:
        world.clock.pass_by(seconds=STEP)
        second = int((world.clock.now() - start).total_seconds())
        script.get(second, lambda: None)()
        return second == ends_at

    return Waiting(step)


def scaled(world: World, script: Script, **more: Any) -> tuple[Change, float]:
    """Scale `web` through the gate; return the change and the seconds that it took."""
    change, start = world.approved("ana", **more), world.clock.now()
    world.another(stop=passing(world, script), verify_within=5 * MINUTE, stable_for=MINUTE).execute_change(
        change.id
    )
    return world.change_client.get_redacted_change(change.id), (world.clock.now() - start).total_seconds()


def test_pods_that_stay_ready_verify_the_change_after_the_set_time(world: World) -> None:
    pod(world, restarts=7)
    change, seconds = scaled(world, {})
    assert (change.state, change.note, seconds) == ("SUCCEEDED", "applied and read back", 60)
    assert "stable for 60 s" in render_change_text(change, "")
    assert "to undo" not in render_change_text(change, "")


@pytest.mark.parametrize(
    ("status", "words"),
    [
        ({"restarts": 1}, "restarts: 1 (last exit: OOMKilled)"),
        ({"ready": False}, "0 of 1 containers ready"),
        ({"since": "2026-01-01T00:00:09Z"}, "readiness changed at 2026-01-01T00:00:09Z"),
        ({"ready": False, "phase": "Failed", "reason": "Evicted"}, "is Evicted"),
    ],
)
def test_a_pod_that_breaks_after_it_was_ready_fails_the_change(world: World, status: Any, words: str) -> None:
    pod(world)
    change, seconds = scaled(world, {55: lambda: pod(world, **status)})
    assert (change.state, change.note, seconds) == ("FAILED", "made and not working", 55)
    assert change.outcome and change.outcome.changed and not change.outcome.verified
    assert words in change.outcome.evidence


def test_a_pod_that_never_gets_ready_is_named_when_the_time_is_over(world: World) -> None:
    pod(world, ready=False, restarts=4)
    change, seconds = scaled(world, {})
    assert (change.note, seconds) == ("made and not working", 300)
    assert "not Ready: Pod shop/web-1" in render_change_text(change, "")


def test_a_pod_that_was_never_scheduled_is_named_without_a_time_of_readiness(world: World) -> None:
    pod(world, phase="Pending", conditions=[], containerStatuses=[])
    change, _ = scaled(world, {})
    assert change.outcome and "not Ready: Pod shop/web-1 is Pending" in change.outcome.evidence
    assert "readiness changed" not in change.outcome.evidence


def test_every_surface_says_that_it_is_not_working_and_offers_the_undo(world: World) -> None:
    pod(world)
    change, _ = scaled(world, {5: lambda: pod(world, restarts=1)}, conversation="c1")
    *_, (*_, event) = Outbox(world.store).list_undelivered_events()
    texts = [
        "\n".join(format_change_details(change.to_json())),
        json.dumps(build_change_message(change, "")),
        render_change_text(change, ""),
        event.model_dump_json(),
    ]
    for text in texts:
        assert "made and not working" in text and "OOMKilled" in text
        assert "to undo: interlock request scale" in text and "replicas=3" in text
    assert build_change_view(change).standing == "Failed: made and not working"
    assert "web" not in json.dumps(build_change_message(change, "", hidden=True))


def test_pods_that_come_go_or_belong_to_others_do_not_count(world: World) -> None:
    pod(world)
    pod(world, "web-2")
    pod(world, "evicted-long-ago", ready=False, phase="Failed")
    pod(world, "migration", owner=("Job", "migrate"), ready=False)
    script = {
        10: lambda: pod(world, "web-2", ready=False, ending=True),
        15: lambda: pod(world, "web-3", ready=False),
        30: lambda: pod(world, "web-3"),
    }
    change, seconds = scaled(world, script)
    assert (change.state, seconds) == ("SUCCEEDED", 60)


@pytest.mark.parametrize(("times", "state", "expected"), [(1, "SUCCEEDED", 90), (99, "FAILED", 360)])
def test_the_time_starts_again_when_all_pods_were_replaced_but_not_for_ever(
    world: World, times: int, state: str, expected: int
) -> None:
    def replace(number: int) -> None:
        del world.board.objects["pods", "shop", f"web-{number}"]
        pod(world, f"web-{number + 1}")

    pod(world)
    change, seconds = scaled(world, {30 * n: lambda n=n: replace(n) for n in range(1, times + 1)})
    assert (change.state, seconds) == (state, expected)


def test_a_last_pod_that_is_being_deleted_does_not_end_the_watch(world: World) -> None:
    pod(world)
    script = {10: lambda: pod(world, ending=True), 20: lambda: pod(world, "web-2")}
    change, seconds = scaled(world, script)
    assert (change.state, seconds) == ("SUCCEEDED", 80)


def test_a_cluster_that_cannot_be_read_verifies_nothing(world: World) -> None:
    pod(world)
    change, _ = scaled(world, {30: lambda: setattr(world.board, "down", True)})
    assert (change.state, change.note) == ("FAILED", "made, but its effect is not there")


def test_an_effect_without_pods_is_verified_at_once(world: World) -> None:
    change, seconds = scaled(world, {})
    assert (change.state, seconds) == ("SUCCEEDED", 0)


@pytest.mark.parametrize("halted", [False, True])
def test_the_claim_is_held_for_longer_than_a_lease(world: World, halted: bool) -> None:
    pod(world)
    change, moved = world.approved("ana"), []
    halt: Script = {10: lambda: world.workflow.halt_all_changes(world.who("ana"), "stop")} if halted else {}
    rival = passing(world, halt | {400: lambda: moved.append(world.another().recover_abandoned_changes())})
    assert world.another(stop=rival, stable_for=10 * MINUTE).execute_change(change.id) == "SUCCEEDED"
    assert moved == [0]


def test_an_executor_that_takes_over_watches_for_the_whole_time_and_writes_nothing(world: World) -> None:
    pod(world)
    change = world.approved("ana")
    assert (
        world.another(stop=passing(world, {}, ends_at=55), stable_for=MINUTE).execute_change(change.id)
        == "CLAIMED"
    )
    ripen(world)
    world.another(
        stop=passing(world, {50: lambda: pod(world, restarts=1)}), stable_for=MINUTE
    ).recover_abandoned_changes()
    assert world.change_client.get_redacted_change(change.id).note == "made and not working"
    assert len(world.board.written) == 1


def intent_of(name: str, args: Any, marks: dict[str, Any]) -> WriteIntent:
    action = find_action(name)
    return WriteIntent(action.resolve_target(args), "digest", "patch", "1", marks, None)  # type: ignore[arg-type]


def watched(world: World, name: str, **given: Any) -> list[str]:
    action = find_action(name)
    args = action.parse_args({"cluster": "prod", "namespace": "shop", "name": "web", **given})
    return [
        each.name
        for each in action.list_pods_to_monitor(
            args, world.open_connection("prod").context, intent_of(name, args, {})
        )
    ]


@pytest.mark.parametrize(
    ("name", "given"),
    [
        ("set-image", {"kind": "Deployment", "container": "app", "image": "app:2"}),
        ("set-resources", {"kind": "Deployment", "container": "app", "limits": {"memory": "64Mi"}}),
        ("rollout-restart", {"kind": "Deployment"}),
        ("rollout-undo", {"kind": "Deployment", "revision": 1}),
        ("rollout-resume", {}),
        ("restart-statefulset-pod", {"ordinal": 1}),
    ],
)
def test_each_action_that_starts_pods_watches_them(world: World, name: str, given: Any) -> None:
    pod(world)
    assert watched(world, name, **given) == ["web-1"]


@pytest.mark.parametrize(
    ("strategy", "names"), [({"rollingUpdate": {"partition": 1}}, ["web-1"]), ({"type": "OnDelete"}, [])]
)
def test_pods_that_keep_the_old_template_are_not_watched(
    world: World, strategy: Any, names: list[str]
) -> None:
    spec = world.board.objects[WEB]["spec"] | {"updateStrategy": strategy}
    world.board.put("statefulsets.apps", "shop", "web", kind="StatefulSet", spec=spec)
    for name in ("web-0", "web-1"):
        pod(world, name, owner=("StatefulSet", "web"))
    assert watched(world, "rollout-restart", kind="StatefulSet") == names


@pytest.mark.parametrize(("paused", "state"), [(False, "not yet"), (True, "failed")])
def test_a_resumed_rollout_is_not_verified_before_it_is_complete(
    world: World, paused: bool, state: str
) -> None:
    world.board.objects[WEB]["spec"]["paused"] = paused
    action = find_action("rollout-resume")
    args = action.parse_args({"cluster": "prod", "namespace": "shop", "name": "web"})
    intent = intent_of("rollout-resume", args, {})
    assert action.check_effect(args, world.open_connection("prod").context, intent).state == state


@pytest.mark.parametrize(
    ("condition", "state", "seconds"),
    [("Failed", "failed", 10), ("Complete", "verified", 10), ("", "verified", 60)],
)
def test_a_job_is_watched_until_it_ends(world: World, condition: str, state: str, seconds: int) -> None:
    job = world.board.put(
        "jobs.batch",
        "shop",
        "report-1",
        kind="Job",
        metadata={"annotations": {PROPOSAL_ANNOTATION: "digest"}},
    )
    action, start = find_action("cronjob-run"), world.clock.now()
    args = action.parse_args({"cluster": "prod", "namespace": "shop", "name": "report"})
    waiting = passing(
        world, {10: lambda: job.update(status={"conditions": [{"type": condition, "status": "True"}]})}
    )
    intent, context = intent_of("cronjob-run", args, {}), world.open_connection("prod").context
    status = verify_change_effect(
        action, args, context, intent, timeout=MINUTE, wait=waiting.wait, stable_for=MINUTE
    )
    assert (status.state, (world.clock.now() - start).total_seconds()) == (state, seconds)
