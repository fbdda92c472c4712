"""A declared request can wait for days, cheaply, and with one useful reminder."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from pydantic import ValidationError

from interlock.agent.changes.follow_up.follower import MAX_FOLLOW_UP_DURATION, ChangeFollower
from interlock.agent.changes.follow_up.reminder import compute_reminder_time
from interlock.approvals.record.follow_ups import Progress, SymptomToEnd
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from interlock.core.policy.bundle import load_policy_bundle
from interlock.core.policy.change_rules import MAX_APPROVAL_DAYS, ChangeSwitches
from interlock.core.policy.loosening import iter_change_rule_loosenings
from interlock.surfaces.slack.changes import build_change_message
from tests.fakes.changing import ANA, bundle
from tests.support.declared_requests import IMAGE, open_harness
from tests.support.follow_ups import FollowUpClock

__all__ = ["open_harness"]

THREE_DAYS = "  approval_days: 3\n"
SHORT_RULE = "  rules: [{name: short, actions: [run-task], max_age: 5h}]\n"
MONDAY = datetime(2026, 1, 5, 15, tzinfo=UTC)


def count_lifetime_hours(change):
    assert change.state == "PROPOSED", change.note
    return (change.expires_at - change.requested_at) // timedelta(hours=1)


@pytest.mark.parametrize(("changes", "hours"), [("", 1), (THREE_DAYS, 72), (THREE_DAYS + SHORT_RULE, 5)])
def test_a_request_gets_days_only_as_far_as_the_policy_allows(open_harness, changes, hours):
    assert count_lifetime_hours(open_harness(changes=changes).request_retry()) == hours


def test_the_days_also_apply_in_solo_mode(open_harness):
    def work_alone(settings):
        settings["approvals"]["solo"] = True
        settings["policy"] = {"changes": {"approval_days": 3}}
        del settings["platforms"]["sources"]["airflow"]["readers"]

    assert count_lifetime_hours(open_harness(work_alone).request_retry()) == 72


def test_another_task_and_an_emergency_keep_their_expiry(open_harness):
    def add_task(settings):
        template = {"description": "Clean up.", "image": IMAGE, "command": ["true"]}
        settings["approvals"]["tasks"]["clean"] = {"namespace": "ops-tasks", "template": template}

    glass_rule = '@id("glass") permit(principal, action == Interlock::Action::"breakGlass", resource);'
    desk = open_harness(add_task, changes=THREE_DAYS, extra_policy=glass_rule)
    assert count_lifetime_hours(desk.request_retry(task="clean", parameters={})) == 1
    args = desk.request_retry().args
    args = {name: args[name] for name in ("cluster", "namespace", "task", "parameters")}
    emergency = desk.client.request_change(Principal(ANA), "run-task", args, reason="now", break_glass=True)
    assert count_lifetime_hours(emergency) == 0


def test_the_days_are_bounded_and_more_days_loosen_a_bundle(tmp_path):
    assert timedelta(days=MAX_APPROVAL_DAYS) < MAX_FOLLOW_UP_DURATION
    assert ChangeSwitches().model_dump() == {}
    with pytest.raises(ValidationError):
        ChangeSwitches(approval_days=MAX_APPROVAL_DAYS + 1)
    folders = [bundle(tmp_path / str(days), changes=f"  approval_days: {days}\n") for days in (0, 2, 3)]
    off, two_days, three_days = (load_policy_bundle(folder).header for folder in folders)
    assert list(iter_change_rule_loosenings(off, two_days))
    assert list(iter_change_rule_loosenings(two_days, three_days))
    assert not list(iter_change_rule_loosenings(three_days, two_days))


def test_the_reminder_comes_on_the_last_weekday_at_the_hour_of_the_request(open_harness):
    change = open_harness().request_retry()
    cases = [(0, 3, "Wed 15:00"), (0, 7, "Fri 15:00"), (4, 3, "Mon 13:00"), (0, 1, "Tue 13:00")]
    for weekday, days, expected_time in cases:
        requested_at = MONDAY + timedelta(days=weekday)
        change = replace(change, requested_at=requested_at, expires_at=requested_at + timedelta(days=days))
        assert f"{compute_reminder_time(change):%a %H:%M}" == expected_time


def test_waiting_reads_nothing_and_later_lines_name_their_day(open_harness):
    desk = open_harness(changes=THREE_DAYS)
    change = desk.request_retry()
    clock = FollowUpClock(desk.runtime)
    clock.passes(1, change.id)
    read_count = len(desk.airflow.requests)
    clock.passes(71 * 60, change.id)
    assert (clock.calls, len(desk.airflow.requests)) == (["ask", "remind"], read_count)
    follower = ChangeFollower(desk.runtime, desk.client, FixedClock(clock.now))
    assert follower.advance_follow_up(change, Progress(), SymptomToEnd()).pause == timedelta(minutes=2)
    desk.run_change(change)
    text = build_change_message(clock.passes(3, change.id), "")["text"]
    assert f"UTC on {clock.now.day} {clock.now:%b}  The call was sent once" in text
