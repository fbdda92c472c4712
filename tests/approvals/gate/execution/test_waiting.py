"""A change that waits says for what and until when, and waiting for a cap does not touch the cluster."""

from __future__ import annotations

import threading
from datetime import timedelta
from types import SimpleNamespace

import pytest

from interlock.approvals.clusters.actions.scale import Scale
from interlock.approvals.contract.model import build_effect_status
from interlock.approvals.contract.verification import verify_change_effect
from interlock.approvals.gate.rules.checks import RetryLater
from interlock.core.messaging.outbox import Outbox
from interlock.surfaces.slack.changes import build_change_message
from tests.approvals.tasks.gate import build_edit_step, build_scale_step, build_task_step
from tests.fakes.slack_rules import shown


def use_up_cap(gate):
    """Make two executions ten minutes apart, and return ten minutes after the second."""
    gate.changes(caps=[{"name": "calm", "executions_per_hour": 2}])
    first_execution_at = gate.clock.now()
    for replicas in (4, 5):
        assert gate.run_change(gate.scale(replicas=replicas)).state == "SUCCEEDED"
        gate.clock.pass_by(minutes=10)
    return first_execution_at


def show_in_slack(gate, change, *, hidden=False):
    current_change = gate.change_client.get(gate.who("ben"), change.id)
    return shown(dict(build_change_message(current_change, "", hidden=hidden)))


def list_event_texts(gate, state):
    events = Outbox(gate.store).list_conversation_events("cv_1")
    return [event.text for event in events if event.state == state]


def test_a_cap_is_announced_with_its_start_time_before_anybody_approves(gate):
    starts_at = use_up_cap(gate) + timedelta(hours=1)
    change = gate.scale(replicas=6)
    assert (change.state, change.cap_delay.starts_at) == ("PROPOSED", starts_at)
    message = show_in_slack(gate, change)
    assert f"Waits for approval until {change.expires_at:%H:%M} UTC." in message
    assert "Even if approved, it must wait: cap calm allows 2 executions an hour" in message
    assert f"it can start at {starts_at:%H:%M} UTC." in message
    hidden_message = show_in_slack(gate, change, hidden=True)
    assert f"{starts_at:%H:%M}" not in hidden_message
    assert "calm" not in hidden_message


def test_a_change_of_two_steps_waits_for_room_for_both(gate):
    first_execution_at = use_up_cap(gate)
    change = gate.request_steps(build_edit_step("new"), build_scale_step(6))
    assert change.cap_delay.starts_at == first_execution_at + timedelta(minutes=70)


def test_approvers_learn_that_a_change_would_expire_before_the_cap_ends(gate):
    gate.changes(caps=[{"name": "calm", "executions_per_hour": 1}])
    change = gate.scale(replicas=6)
    assert change.cap_delay is None
    gate.clock.pass_by(minutes=1)
    gate.run_change(gate.request_action(build_edit_step("new")))
    assert f"it expires at {change.expires_at:%H:%M} UTC, before it can start" in show_in_slack(gate, change)


def test_waiting_for_a_cap_sends_nothing_to_the_cluster_and_is_told_once(gate):
    starts_at = use_up_cap(gate) + timedelta(hours=1)
    change = gate.approved(replicas=6, conversation="cv_1")
    cluster_calls = []
    gate.board.reached = cluster_calls.append
    gate.rights.asked.clear()
    for _ in range(3):
        with pytest.raises(RetryLater):
            gate.executor.execute_change(change.id)
        gate.clock.pass_by(seconds=5)
    assert cluster_calls == gate.rights.asked == []
    _, waiting_text = list_event_texts(gate, "APPROVED")
    assert f"it can start at {starts_at:%H:%M} UTC" in waiting_text
    assert "Approved, but it waits: cap calm" in show_in_slack(gate, change)
    gate.clock.at = starts_at
    assert gate.executor.execute_change(change.id) == "SUCCEEDED"
    assert "dry run" in cluster_calls


def test_a_target_that_changed_during_the_wait_is_not_written(gate):
    starts_at = use_up_cap(gate) + timedelta(hours=1)
    change = gate.approved(replicas=6)
    with pytest.raises(RetryLater):
        gate.executor.execute_change(change.id)
    gate.board.edit("deployments.apps", "shop", "web", {"spec": {"replicas": 9}})
    gate.clock.at = starts_at
    assert gate.executor.execute_change(change.id) == "STALE"


def test_a_running_change_names_its_step_and_its_deadline(gate):
    change = gate.approve_change(gate.request_steps(build_edit_step("new"), build_scale_step(6)))
    gate.board.slow = True
    gate.board.landed = lambda _: None
    deadline = gate.clock.now() + timedelta(minutes=5)
    messages = []

    class PassingTime(threading.Event):
        def wait(self, timeout=None):
            messages.append(show_in_slack(gate, change))
            gate.clock.pass_by(minutes=2)
            return False

    executor = gate.another(verify_within=timedelta(minutes=5), stop=PassingTime())
    assert executor.execute_change(change.id) == "FAILED"
    assert messages[0].startswith(
        "Running: step 2 of 2 (scale deployments.apps shop/web in prod) is made; "
        f"waits for its effect until {deadline:%H:%M} UTC."
    )


def test_a_task_whose_pod_has_not_started_is_not_called_made(gate):
    change = gate.approve_change(gate.request_action(build_task_step()))
    gate.board.landed = lambda _: None
    messages = []

    class PassingTime(threading.Event):
        def wait(self, timeout=None):
            messages.append(show_in_slack(gate, change))
            gate.clock.pass_by(minutes=30)
            return False

    gate.another(stop=PassingTime(), verify_within=timedelta(minutes=5)).execute_change(change.id)
    assert messages[0].startswith("Running: the Job of the change was created; Interlock waits for it to end")


def test_the_deadline_of_a_busy_rollout_only_moves_forward(gate):
    started_at = gate.clock.now()
    statuses = [build_effect_status("not yet", "", busy=is_busy) for is_busy in (True, False, True, True)]
    statuses.append(build_effect_status("verified", ""))
    deadlines = []

    class SlowAction(Scale):
        def check_effect(self, args, context, intent):
            return statuses.pop(0)

    def pass_two_minutes(seconds):
        gate.clock.pass_by(minutes=2)
        return False

    verify_change_effect(
        SlowAction(),
        None,
        gate.open_connection("prod").context,
        SimpleNamespace(marks={}),
        timeout=timedelta(minutes=5),
        wait=pass_two_minutes,
        report_deadline=deadlines.append,
    )
    assert deadlines == [started_at + timedelta(minutes=5), started_at + timedelta(minutes=10)]
