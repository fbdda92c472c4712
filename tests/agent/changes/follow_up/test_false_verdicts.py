"""A symptom is called gone only if nothing newly fails, and it was watched."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from interlock.agent.changes.follow_up.follower import ChangeFollower
from interlock.agent.changes.follow_up.side_effects import check_touched_workloads
from interlock.approvals.record.follow_ups import Progress
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clock import FixedClock, format_time
from interlock.core.identity import Principal
from interlock.surfaces.slack.change_status import describe_setback
from tests.approvals.tasks.gate import IMAGE
from tests.fakes.changing import ANA
from tests.fakes.small_cluster import crashing
from tests.support.fix_threads import (
    EDIT_SETTINGS,
    HEALTHY,
    RESTART,
    USES_SETTINGS,
    build_cluster,
    build_diagnosed_symptom,
    choose_start_time,
    get_last_text,
    open_thread,
)
from tests.support.follow_ups import list_stages
from tests.tools.analysis.diagnose.dump import NOW

pytestmark = pytest.mark.system

__all__ = ["open_thread"]


def build_cluster_with_crash(crash_minute):
    """Count the minutes from now, because a request has the time of the real clock."""
    crash_age = (NOW - datetime.now(UTC)) / timedelta(minutes=1) - crash_minute
    pod_state = crashing("Error", minutes=crash_age)
    pod_state["last"]["terminated"]["finishedAt"] = pod_state["conditions"][0]["lastTransitionTime"]
    return build_cluster().workload("back", "shop", container=USES_SETTINGS, **pod_state)


@pytest.mark.parametrize(("crash_minute", "stage"), [(2, "not_helped"), (-60, "gone")])
def test_a_fix_that_breaks_a_workload_is_no_success(open_thread, crash_minute, stage):
    thread = open_thread(build_cluster_with_crash(crash_minute))
    change_id = thread.execute(EDIT_SETTINGS)
    thread.wait(HEALTHY, 2, 11)
    change = thread.read(change_id)
    assert list_stages(change) == ["applied", stage]
    is_broken = stage == "not_helped"
    assert ("back, which the change touched, now has crashes" in get_last_text(change)) is is_broken
    assert ("back, which the change touched, has 0 of 2 pods ready" in get_last_text(change)) is not is_broken
    assert ("a workload newly fails" in describe_setback(change, hidden=False)) is is_broken
    assert not change.should_offer_undo


def test_a_helm_rollback_touches_every_workload_of_its_release(open_thread):
    cluster = build_cluster_with_crash(2)
    for deployment in cluster.objects["shop", "deployments"]:
        metadata = deployment["metadata"]
        metadata.setdefault("labels", {})["app.kubernetes.io/managed-by"] = "Helm"
        metadata["annotations"]["meta.helm.sh/release-name"] = "duo"
        metadata["annotations"]["meta.helm.sh/release-namespace"] = "shop"
    thread = open_thread(cluster)
    args = {"namespace": "shop", "task": "rollback", "parameters": {"release": "duo"}}
    rollback = replace(thread.read(thread.request(RESTART)), action="run-task", args=args)
    tasks = {"rollback": {"uses": "helm-rollback", "namespace": "shop"}}
    settings = ApprovalsSettings.model_validate({"task_image": IMAGE, "tasks": tasks})
    observation = check_touched_workloads(
        thread.runtime.calls(Principal(ANA), ""), rollback, settings, now=NOW
    )
    assert observation.description == "back, which the change touched, now has crashes"


@pytest.mark.parametrize(
    ("earlier_minutes", "seconds", "state"), [(0, 10, "unread"), (0, 90, "there"), (60, 10, "there")]
)
def test_a_pod_that_has_just_started_is_no_new_failure(open_thread, earlier_minutes, seconds, state):
    started_at = datetime.now(UTC) + timedelta(minutes=5)
    condition = {"type": "Ready", "status": "False", "lastTransitionTime": started_at.isoformat()}
    age = (NOW - started_at) / timedelta(minutes=1) + earlier_minutes
    cluster = build_cluster().workload(
        "back", "shop", container=USES_SETTINGS, age=age, ready=False, conditions=[condition]
    )
    thread = open_thread(cluster)
    change = thread.read(thread.request(EDIT_SETTINGS))
    tool_runner = thread.runtime.calls(Principal(ANA), "")
    now = started_at + timedelta(seconds=seconds)
    assert check_touched_workloads(tool_runner, change, ApprovalsSettings(), now=now).state == state


@pytest.mark.parametrize("is_measured", [True, False])
def test_the_watch_begins_again_after_a_time_without_checks(open_thread, is_measured):
    thread = open_thread(build_cluster(), has_metrics=is_measured)
    thread.symptom = None if is_measured else build_diagnosed_symptom("web")
    change_id = thread.execute(RESTART)
    thread.wait(HEALTHY, 2, 1, 11)
    assert list_stages(thread.read(change_id)) == ["applied", "gone"]
    assert "began again" in thread.read(change_id).follow_up.waiting
    thread.wait(HEALTHY, 3, 3, 3, 1.5)
    assert get_last_text(thread.read(change_id)).startswith("It has stayed gone for 10 minutes")


@pytest.mark.parametrize(
    ("backlogs", "stage"), [([HEALTHY, None, HEALTHY, HEALTHY], "held"), ([None] * 3 + [HEALTHY], "gone")]
)
def test_failed_reads_interrupt_the_watch_only_if_they_leave_a_gap(open_thread, backlogs, stage):
    thread = open_thread(build_cluster())
    change_id = thread.execute(RESTART)
    thread.wait(HEALTHY, 2, 1, 3, 3)
    for backlog in backlogs:
        thread.wait(backlog, 1.2)
    assert thread.read(change_id).follow_up.stage == stage


@pytest.mark.parametrize(("restart_minute", "is_listed"), [(-600, True), (0.2, False)])
def test_a_new_pod_is_listed_unless_a_rollout_made_it(open_thread, restart_minute, is_listed):
    cluster = build_cluster(restart_minute)
    created_at = choose_start_time() + timedelta(minutes=0.3)
    cluster.objects["shop", "pods"][0]["metadata"]["creationTimestamp"] = format_time(created_at)
    thread = open_thread(cluster, has_metrics=False)
    thread.symptom = build_diagnosed_symptom("web")
    change_id = thread.request(EDIT_SETTINGS)
    thread.move(change_id, "propose", "approve", "claim", "succeed")
    thread.wait(HEALTHY, 0.4, 1, 1)
    assert list_stages(thread.read(change_id)) == ["applied", "gone"]
    assert ("a new pod of Deployment web" in get_last_text(thread.read(change_id))) is is_listed


def advance_follow_up(thread, change):
    follower = ChangeFollower(
        thread.runtime, thread.runtime.approvals.change_client, FixedClock(change.requested_at)
    )
    return follower.advance_follow_up(change, Progress(), build_diagnosed_symptom("web"))


@pytest.mark.parametrize("action", ["run-task", "steps"])
def test_a_failed_task_is_not_called_made(open_thread, action):
    thread = open_thread(build_cluster())
    change_id = thread.request(RESTART)
    thread.move(change_id, "propose", "approve", "claim", "fail")
    args = {"cluster": "replay", "steps": [{"action": "run-task", "args": {}}]}
    step = advance_follow_up(thread, replace(thread.read(change_id), action=action, args=args))
    assert (step.progress.milestones, step.pause) == ((), None)


def test_a_recent_change_with_an_unknown_outcome_is_read_again_soon(open_thread):
    thread = open_thread(build_cluster())
    change = replace(thread.read(thread.request(RESTART)), state="OUTCOME_UNKNOWN")
    assert advance_follow_up(thread, change).pause == timedelta(seconds=15)
