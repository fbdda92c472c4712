"""Every end is watched, whenever it comes, and only an end with requests counts. Times are seconds after the write."""

from __future__ import annotations

import pytest

from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.surfaces.slack.change_status import describe_setback
from tests.support.fix_threads import EDIT_SETTINGS, get_last_text, open_thread
from tests.support.follow_ups import list_stages
from tests.support.verdict_courses import (
    RECOVERY,
    convert_to_time,
    judge_restart,
    open_course,
    open_incident,
    run_checks,
    write_change,
)

pytestmark = pytest.mark.system

__all__ = ["open_thread"]

LATE_END = {-900: 670, 900: 1}
LATE_CHECKS = (5, 700, 970, 1100)


def list_reports(thread, change):
    turns = list_follow_up_turns(thread.runtime, change.id)
    return [turn.answer.brief for turn in turns if turn.answer_json.get("charts")]


@pytest.mark.parametrize(
    ("course", "stages", "label"),
    [
        (LATE_END, ["not_helped", "gone", "held"], "The symptom stayed gone"),
        (LATE_END | {1200: 670}, ["not_helped", "gone", "not_helped"], "The symptom came back"),
        (
            {-900: 670, 20: None, 900: 1, 1200: 670},
            ["unknown", "gone", "not_helped"],
            "The symptom came back",
        ),
    ],
)
def test_a_late_end_is_watched_like_any_other(open_thread, course, stages, label):
    thread = open_course(open_thread, ({}, course))
    change = judge_restart(thread, (*LATE_CHECKS, 1280, 1460, 1640, 1820))
    assert list_stages(change) == ["applied", *stages]
    assert change.follow_up.verdict_label == label
    assert any("1 after 15 minutes" in report for report in list_reports(thread, change))


def test_a_relapse_between_two_checks_of_a_late_end_is_reported_with_the_present_value(open_thread):
    thread = open_course(open_thread, ({}, LATE_END | {1130: 670, 1170: 1}))
    change = judge_restart(thread, (*LATE_CHECKS, 1260))
    assert list_stages(change) == ["applied", "not_helped", "gone", "not_helped"]
    assert list_reports(thread, change)[-1].startswith("The symptom came back")
    assert "670 before, 1 after 21 minutes" in list_reports(thread, change)[-1]


def test_a_symptom_that_comes_and_goes_is_gone_again_only_after_a_whole_watch(open_thread):
    flaps = {second: 670 if second % 600 else 1 for second in range(300, 2101, 300)}
    thread = open_course(open_thread, ({}, RECOVERY | flaps | {2400: 1}))
    change = judge_restart(thread, (5, *range(120, 2500, 130)))
    assert list_stages(change) == ["applied", "gone", "not_helped"]
    assert change.follow_up.verdict_label == "The last check finds no symptom"
    assert describe_setback(change, hidden=False) == ""
    change = run_checks(thread, change.id, 2700, 2900, 3100)
    assert list_stages(change) == ["applied", "gone", "not_helped", "gone"]
    assert len(list_reports(thread, change)) == 3


def test_a_relapse_lists_the_changes_since_the_end(open_thread):
    thread = open_course(open_thread, ({}, RECOVERY | {330: 670}))
    restart = judge_restart(thread)
    edit_id = thread.request(EDIT_SETTINGS, conversation="cv_2")
    write_change(thread, edit_id, second=300)
    restart = run_checks(thread, restart.id, 345)
    assert edit_id in get_last_text(restart)
    assert "this change" not in get_last_text(restart)
    assert edit_id not in list_reports(thread, restart)[-1]
    assert describe_setback(restart, hidden=False).startswith(
        f"Follow-up of the change {restart.id}: the symptom came back."
    )


def test_an_alert_that_outlasts_the_symptom_is_named_as_the_setback(open_thread):
    thread = open_course(open_thread, ({}, RECOVERY))
    open_incident(thread, is_resolved=False)
    change = judge_restart(thread, (5, 120, 700))
    assert ": an alert fires." in describe_setback(change, hidden=False)


@pytest.mark.parametrize("requests_in_pause", [0, 100])
def test_a_pause_is_an_earlier_end_only_if_requests_arrived(open_thread, requests_in_pause):
    thread = open_course(open_thread, ({}, {-9000: 670, -7200: 0, -5400: 670, 20: 0}))
    thread.shop.request_rates = {-9000: 100, -7200: requests_in_pause, -5400: 100}
    thread.traffic = "request_rate"
    change = judge_restart(thread)
    assert change.follow_up.stage == "gone"
    assert ("It had also ended" in get_last_text(change)) is bool(requests_in_pause)


@pytest.mark.parametrize("pause_end", [200, 1500])
def test_a_number_that_fell_with_its_requests_dates_no_end(open_thread, pause_end):
    thread = open_course(open_thread, ({}, {-900: 670, 30: 0}))
    thread.shop.request_rates = {-9000: 100, 30: 0, pause_end: 100}
    thread.traffic = "request_rate"
    change = judge_restart(thread, (5, 1560, 1700, 1820))
    assert change.follow_up.stage == "gone"
    assert "It ended by" in get_last_text(change)
    assert change.follow_up.symptom_ended_at >= convert_to_time(pause_end)


@pytest.mark.parametrize(
    ("query", "later_rates", "stage"),
    [
        ("orders_waiting", {-40: 0}, "unknown"),
        ("orders_waiting", {-40: 50}, "gone"),
        ("max_over_time(orders_waiting[2m])", {-90: 2}, "unknown"),
    ],
)
def test_requests_that_stopped_before_the_number_fell_confirm_no_end(open_thread, query, later_rates, stage):
    thread = open_course(open_thread, ({}, {-900: 670, 30: 0}))
    thread.shop.request_rates = {-9000: 100} | later_rates
    thread.query = query
    thread.traffic = "request_rate"
    change = judge_restart(thread, (-10, 5, 120, 700))
    assert list_stages(change) == ["applied", stage]


def test_a_symptom_that_returns_after_its_alert_is_reported_once(open_thread):
    thread = open_course(open_thread, ({}, RECOVERY | {800: 670}))
    open_incident(thread, is_resolved=False)
    change = judge_restart(thread, (5, 120, 700, 860, 920))
    assert list_stages(change) == ["applied", "not_helped", "not_helped"]
    assert "outside the healthy range" in get_last_text(change)
