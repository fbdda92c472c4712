"""A verdict depends on the series around the write, and not on when it is checked or what else happens later.

Times are seconds after the write. Each check runs in a new worker, as after a restart.
"""

from __future__ import annotations

import random
from dataclasses import replace

import pytest

from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.changes.follow_up.alert_series import parse_threshold_rule
from interlock.agent.changes.follow_up.jobs import start_change_follow_up
from interlock.agent.changes.follow_up.present_state import load_present_state
from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.fix import infer_incident_fix
from interlock.agent.incidents.incident import IncidentEvent
from interlock.approvals.record.follow_ups import FollowUpStore, SymptomToEnd
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from interlock.core.store import tables
from tests.fakes.changing import ANA, BO
from tests.fakes.small_cluster import ago
from tests.support.fix_threads import (
    EDIT_SETTINGS,
    RESTART,
    build_cluster,
    build_diagnosed_symptom,
    compute_age,
    get_last_text,
    open_thread,
)
from tests.support.verdict_courses import (
    RECOVERY,
    WEB,
    convert_to_time,
    judge_restart,
    open_course,
    open_incident,
    read_report,
    run_checks,
    write_change,
)

pytestmark = pytest.mark.system

__all__ = ["open_thread"]

COURSES = {
    "recovery": (RECOVERY, "gone"),
    "recovery before the write": ({-900: 670, -70: 1}, "gone"),
    "relapse": ({-900: 670, 20: 1, 200: 670, 240: 1}, "not_helped"),
    "partial relapse": ({-900: 670, 20: 1, 230: 300, 400: 1}, "not_helped"),
    "early relapse": ({-900: 670, 20: 1, 95: 670}, "not_helped"),
    "late recovery": ({-900: 670, 800: 1}, "not_helped"),
}
BO_READS_NO_METRICS = f"""@id("no-metrics") forbid(principal == Interlock::Person::"{BO}", action, resource)
when {{ context has tool && context.tool == "metrics_query" }};"""


@pytest.mark.parametrize("name", COURSES)
def test_the_times_of_the_checks_do_not_change_the_verdict(open_thread, name):
    course, stage = COURSES[name]
    downtime = random.Random(name).randrange(900, 1200)
    for checks in ((-10, 5, 100, 130, 220, 700), (downtime, downtime + 130, downtime + 700)):
        thread = open_course(open_thread, ({}, course))
        change = judge_restart(thread, checks)
        assert change.follow_up.stage == stage, checks
        if name == "recovery":
            assert "670 before, 1 after 20 seconds" in read_report(thread, change)
        assert bool(change.follow_up.gone_at) is (stage == "gone" or "relapse" in name)
        if name == "recovery before the write":
            assert "before this change was made" in get_last_text(change)


@pytest.mark.parametrize(
    ("second", "is_new", "is_named"),
    [(100, False, False), (51, False, True), (10, True, True), (-280, False, True), (-320, False, False)],
)
def test_a_change_near_the_end_is_listed(open_thread, second, is_new, is_named):
    cluster = build_cluster().settings("routes", "shop", {"URL": "b"}, edit_age=compute_age(second / 60))
    if is_new:
        cluster.objects["shop", "configmaps"][-1]["metadata"]["creationTimestamp"] = ago(
            compute_age(second / 60)
        )
    change = judge_restart(open_course(open_thread, ({}, RECOVERY), cluster=cluster))
    assert change.follow_up.stage == "gone"
    assert ("ConfigMap routes" in get_last_text(change)) is is_named


@pytest.mark.parametrize("failing_path", ["/api/v1/query", "/api/v1/query_range"])
def test_a_failing_source_makes_the_news_no_better(open_thread, failing_path):
    thread = open_course(open_thread, ({}, {-900: 670, -5: 1}), failing_path=failing_path)
    assert judge_restart(thread, (-10, 5, 120, 900)).follow_up.stage == "unknown"


@pytest.mark.parametrize(
    ("label", "other_since", "stage"),
    [("pod", 20, "gone"), ("pod", -900, "unknown"), ("queue", 20, "unknown")],
)
def test_a_series_that_vanishes_counts_as_ended_only_if_a_new_pod_takes_over(
    open_thread, label, other_since, stage
):
    thread = open_course(open_thread, ({label: "a"}, {-900: 670, 20: None}), ({label: "b"}, {other_since: 1}))
    assert judge_restart(thread, (-10, 5, 120, 900)).follow_up.stage == stage


@pytest.mark.parametrize("early_checks", [(), (3,)])
def test_simultaneous_changes_list_each_other_whenever_the_first_check_comes(open_thread, early_checks):
    thread = open_course(open_thread, ({}, RECOVERY), cluster=build_cluster(restart_minute=0))
    restart_id = thread.request(RESTART)
    edit_id = thread.request(EDIT_SETTINGS)
    write_change(thread, restart_id)
    run_checks(thread, restart_id, *early_checks)
    write_change(thread, edit_id, second=8)
    run_checks(thread, edit_id, 30, 120, 150)
    assert f"{edit_id} (edit ConfigMap settings) at" in get_last_text(thread.read(restart_id))
    assert f"{restart_id} (restart web) at" in get_last_text(thread.read(edit_id))
    assert "the rollout of" not in get_last_text(thread.read(edit_id))


@pytest.mark.parametrize("is_diagnosed", [False, True])
def test_an_alert_is_judged_by_its_own_series_of_the_rule(open_thread, is_diagnosed):
    thread = open_course(open_thread, (WEB, RECOVERY), (WEB | {"deployment": "mail"}, {-900: 5000}))
    open_incident(thread)
    thread.symptom = SymptomToEnd(seen_at=thread.clock.now)
    if is_diagnosed:
        thread.symptom = build_diagnosed_symptom("web", seen_minute=-2)
    change_id = thread.request(RESTART)
    run_checks(thread, change_id, 0)
    write_change(thread, change_id)
    change = run_checks(thread, change_id, 5, 120, 150, 300, 450, 600, 760)
    assert change.follow_up.stage == "held", change.follow_up
    assert (
        read_report(thread, change)
        == "Backlog: 670 before, 1 after 20 seconds (healthy is below 50). Requests were not counted."
    )


@pytest.mark.parametrize(
    "rule", ["", "up", "up == 0", "a > b", "a > 1 and b > 2", "a > bool 1", "a > 2 * 3", "a > Inf"]
)
def test_a_rule_without_one_plain_threshold_gives_no_series(rule):
    assert parse_threshold_rule("Alert", rule) is None


def test_an_open_request_tells_the_readers_of_its_source_how_it_stands(open_thread):
    course = {-900: 670, -110: 680, -85: 1, -10: None}
    thread = open_course(open_thread, ({}, course), policy=BO_READS_NO_METRICS)
    change_id = thread.request(RESTART)
    texts = []
    event_counts = []
    for second in (-120, -100, -20, 0):
        change = run_checks(thread, change_id, second)
        texts.append(load_present_state(thread.runtime, [Principal(ANA)], change).text)
        assert load_present_state(thread.runtime, [Principal(ANA), Principal(BO)], change) is None
        with thread.runtime.store.read() as connection:
            event_counts.append(len(connection.execute(tables.outbox.select()).all()))
    assert texts[0].startswith("Waiting orders: 670 (healthy is at most 10), at ")
    assert texts[2].startswith("The trouble has ended. Waiting orders: 1 ")
    assert texts[3].startswith("Waiting orders: not read")
    assert [count - event_counts[0] for count in event_counts] == [0, 0, 1, 2]


@pytest.mark.parametrize(("second", "is_fix"), [(0, True), (180, False)])
def test_a_change_that_ran_after_the_incident_is_not_named(open_thread, second, is_fix):
    thread = open_course(open_thread, ({}, RECOVERY))
    change_id = thread.request(RESTART)
    incident = open_incident(thread)
    write_change(thread, change_id, second)
    fix = infer_incident_fix(thread.runtime, incident, Principal(ANA), parse_stored_answer({}))
    assert (fix is not None) is is_fix
    recurrence = replace(incident, events=(IncidentEvent(convert_to_time(10), "again", "fires again"),))
    assert infer_incident_fix(thread.runtime, recurrence, Principal(ANA), parse_stored_answer({})) is None


@pytest.mark.parametrize(
    ("course", "stage", "text"),
    [
        ({160: None, 740: 1}, "unknown", "had no data for"),
        ({200: 300, 240: 1, 400: 300, 440: 1}, "not_helped", "far outside"),
    ],
)
def test_a_gap_or_short_partial_relapses_prevent_that_it_stayed_gone(open_thread, course, stage, text):
    thread = open_course(open_thread, ({}, RECOVERY | course))
    change = judge_restart(thread, (5, 120, 150, 750, 1500))
    assert change.follow_up.stage == stage
    assert text in get_last_text(change)
    assert "670 before" in list_follow_up_turns(thread.runtime, change.id)[-1].answer.brief


@pytest.mark.parametrize(
    ("course", "other_course", "is_firing", "has_ended"),
    [
        ({-900: 670, -65: 1}, {-900: 1}, False, False),
        ({-900: 670, -90: None}, {-900: 1}, False, False),
        ({-900: 670, -90: None}, {-900: 670, -75: 1}, False, True),
        ({-900: 670, -90: 1}, {-900: 1}, True, False),
    ],
)
def test_an_open_request_says_that_the_trouble_has_ended_only_if_nothing_contradicts(
    open_thread, course, other_course, is_firing, has_ended
):
    thread = open_course(open_thread, ({"pod": "a"}, course), ({"pod": "b"}, other_course))
    open_incident(thread, is_resolved=not is_firing)
    change = run_checks(thread, thread.request(RESTART), -100, -10)
    assert load_present_state(thread.runtime, [Principal(ANA)], change).has_ended is has_ended


def test_a_manual_change_of_the_alerted_workload_outranks_an_unrelated_request(open_thread):
    thread = open_course(open_thread, ({}, RECOVERY), cluster=build_cluster(restart_minute=0.2))
    change_id = thread.request(EDIT_SETTINGS, conversation="cv_other")
    incident = replace(open_incident(thread), cluster="toy")
    write_change(thread, change_id)
    assert (
        "shop/web"
        in infer_incident_fix(thread.runtime, incident, Principal(ANA), parse_stored_answer({})).text
    )


def test_a_record_is_retracted_when_the_series_shows_an_earlier_recovery(open_thread):
    thread = open_course(open_thread, ({}, {-900: 670, -70: 1}))
    incidents = IncidentClient(thread.runtime).incidents
    incident = open_incident(thread)
    with thread.runtime.store.write() as connection:
        fix = {"text": "restart web", "source": "change", "principal": ANA, "changes": ["chg-1"]}
        incidents.update_fields(connection, incident.id, fix=fix)
    judge_restart(thread)
    assert incidents.get(incident.id).fix is None


def test_samples_of_the_alert_are_dropped_when_the_offer_brings_its_own_number(open_thread):
    thread = open_course(open_thread, (WEB, RECOVERY))
    open_incident(thread)
    follow_ups = FollowUpStore(thread.runtime.store, FixedClock(thread.clock.now))
    _, offered_symptom = follow_ups.get(thread.request(EDIT_SETTINGS, conversation="cv_other"))
    thread.symptom = SymptomToEnd(seen_at=thread.clock.now)
    change_id = thread.request(RESTART)
    run_checks(thread, change_id, -100)
    assert follow_ups.get(change_id)[0].samples
    start_change_follow_up(thread.runtime.store, change_id, offered_symptom, FixedClock(thread.clock.now))
    run_checks(thread, change_id, -95)
    progress, _ = follow_ups.get(change_id)
    assert [sample.at for sample in progress.samples] == [convert_to_time(-95)]
    assert progress.present_state.text.startswith("Waiting orders")


def test_a_follow_up_of_an_earlier_release_opens_with_its_old_texts(open_thread):
    thread = open_course(open_thread, ({}, RECOVERY))
    change_id = thread.request(RESTART)
    write_change(thread, change_id)
    milestone = {"stage": "unknown", "at": "2026-10-01T12:00:00Z", "text": "So this change was not the fix."}
    old_fields = {"together_with": ["chg-1"], "ran_after_recovery": True, "known_change_ids": []}
    with thread.runtime.store.write() as connection:
        connection.execute(
            tables.follow_up.update().values(progress={"milestones": [milestone], **old_fields})
        )
    assert get_last_text(thread.read(change_id)) == milestone["text"]


@pytest.mark.parametrize(
    ("kind", "old_text", "text"),
    [
        ("fixed", "fixed by: restart web", "changed before it ended: restart web"),
        ("note", "did not help: restart web", "a problem still showed after: restart web"),
        (
            "recalled",
            "like inc_1 of 2026-10-01; fixed by: restart web",
            "like inc_1 of 2026-10-01; changed before it ended: restart web",
        ),
    ],
)
def test_an_incident_of_an_earlier_release_gets_the_new_words(open_thread, kind, old_text, text):
    thread = open_course(open_thread, ({}, RECOVERY))
    incidents = IncidentClient(thread.runtime).incidents
    incident = open_incident(thread)
    with thread.runtime.store.write() as connection:
        incidents.add_timeline_event(connection, incident.id, kind, old_text, ANA, ["chg-1"])
    assert incidents.get_with_timeline(incident.id).events[-1].text == text
