"""A verdict reports the symptom and lists the changes near its end. No change gets credit or blame.

Times are seconds after the write.
"""

from __future__ import annotations

import random
import re

import pytest

from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.incidents.fix import describe_fix, infer_incident_fix
from interlock.core.identity import Principal
from interlock.surfaces.http.pages.change_progress import render_change_progress
from interlock.surfaces.slack.change_status import describe_setback
from interlock.surfaces.slack.changes import build_change_message
from tests.fakes.changing import ANA
from tests.support.fix_threads import (
    EDIT_SETTINGS,
    NOBODY_READS_CHANGES,
    RESTART,
    build_cluster,
    compute_age,
    get_last_text,
    open_thread,
)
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

CHECKS = (5, 120, 150, 330, 510, 690, 760)
COURSES = {
    "recovery": (RECOVERY, ["applied", "gone", "held"]),
    "earlier recovery": ({-900: 670, -70: 1}, ["applied", "gone", "held"]),
    "no recovery": ({-900: 670}, ["applied", "not_helped"]),
    "improvement": ({-900: 670, 20: 60}, ["applied", "not_helped"]),
    "relapse": ({-900: 670, 20: 1, 300: 670}, ["applied", "gone", "not_helped"]),
    "no data": ({-900: 670, 20: None}, ["applied", "unknown"]),
}
CREDIT_OR_BLAME = re.compile(
    r"help|fixed|the fix\b|credit|blame|caused|because of|thanks to|worked", re.IGNORECASE
)
SCALE = ("scale", {"kind": "Deployment", "name": "web", "replicas": 3})
CYCLE = {
    second: value
    for turn in range(-6, 4)
    for second, value in ((turn * 1200 - 360, 670), (turn * 1200 + 20, 1))
}


def list_rendered_texts(thread, change):
    texts = [
        *change.follow_up.format_lines(change.requested_at),
        build_change_message(change, "")["text"],
        describe_setback(change, hidden=False),
        str(render_change_progress(change)),
    ]
    for turn in list_follow_up_turns(thread.runtime, change.id):
        texts += [turn.question, turn.answer.brief, str(turn.answer_json.get("note", ""))]
    return texts


def get_gone_text(change):
    return next(milestone.text for milestone in change.follow_up.milestones if milestone.stage == "gone")


@pytest.mark.parametrize("name", COURSES)
def test_other_changes_and_waiting_requests_change_no_stage_and_get_no_credit(open_thread, name):
    course, stages = COURSES[name]
    rng = random.Random(name)
    quiet_thread = open_course(open_thread, ({}, course))
    quiet_change = judge_restart(quiet_thread, CHECKS)

    edit_age = compute_age(rng.randrange(-60, -15) / 60)
    cluster = build_cluster().settings("routes", "shop", {"URL": "b"}, edit_age=edit_age)
    busy_thread = open_course(open_thread, ({}, course), cluster=cluster)
    change_id = busy_thread.request(RESTART)
    other_id = busy_thread.request(EDIT_SETTINGS, conversation=rng.choice(["cv_1", "cv_2"]))
    busy_thread.request(SCALE)
    write_change(busy_thread, other_id, second=rng.randrange(-60, -15))
    write_change(busy_thread, change_id)
    busy_change = run_checks(busy_thread, change_id, *CHECKS)

    assert list_stages(quiet_change) == list_stages(busy_change) == stages
    if "gone" in stages:
        assert busy_change.follow_up.symptom_ended_at == quiet_change.follow_up.symptom_ended_at
        for mention in (other_id, "ConfigMap routes"):
            assert mention in get_gone_text(busy_change)
            assert mention not in get_gone_text(quiet_change)
    for text in list_rendered_texts(quiet_thread, quiet_change) + list_rendered_texts(
        busy_thread, busy_change
    ):
        assert not CREDIT_OR_BLAME.search(text), text


@pytest.mark.parametrize("name", ["no recovery", "relapse", "no data"])
def test_a_failing_source_gives_no_better_news(open_thread, name):
    course, stages = COURSES[name]
    failing_path = random.Random(name).choice(["/api/v1/query", "/api/v1/query_range"])
    change = judge_restart(open_course(open_thread, ({}, course), failing_path=failing_path), CHECKS)
    assert change.follow_up.stage in (stages[-1], "unknown")
    assert not change.follow_up.is_symptom_gone


def test_changes_that_cannot_be_read_are_not_reported_as_none(open_thread):
    change = judge_restart(open_course(open_thread, ({}, RECOVERY), policy=NOBODY_READS_CHANGES))
    assert change.follow_up.stage == "gone"
    assert "I could not read the changes of others." in get_last_text(change)


def test_a_symptom_that_outlasts_the_deadline_is_reported_while_another_request_waits(open_thread):
    thread = open_course(open_thread, ({}, {-900: 670, 920: 1}))
    edit_id = thread.request(EDIT_SETTINGS)
    restart = judge_restart(thread, (5, 300, 670))
    assert restart.follow_up.stage == "not_helped"
    assert get_last_text(restart).startswith("The symptom still shows")

    write_change(thread, edit_id, second=900)
    restart = run_checks(thread, restart.id, 905, 1020, 1150)
    assert list_stages(restart) == ["applied", "not_helped", "gone"]
    assert f"It ended at {convert_to_time(920):%H:%M:%S} UTC." in get_last_text(restart)
    assert edit_id in get_last_text(restart)
    assert build_change_message(restart, "")["text"].startswith("The symptom is gone")


def test_an_edit_two_minutes_before_a_rollback_is_listed_beside_it(open_thread):
    cluster = build_cluster().settings("routes", "shop", {"URL": "b"}, edit_age=compute_age(-2))
    change = judge_restart(open_course(open_thread, ({}, RECOVERY), cluster=cluster))
    assert change.follow_up.stage == "gone"
    assert (
        f"the edit of ConfigMap routes at {convert_to_time(-120):%H:%M:%S} "
        f"and this change at {convert_to_time(0):%H:%M:%S}"
    ) in get_last_text(change)


@pytest.mark.parametrize("edit_second", [-60, -150], ids=["after the offer", "before the offer"])
def test_an_incident_names_all_that_changed_before_it_ended_and_nobody_for_the_edit_of_another(
    open_thread, edit_second
):
    cluster = build_cluster().settings("routes", "shop", {"URL": "b"}, edit_age=compute_age(edit_second / 60))
    thread = open_course(open_thread, ({}, RECOVERY), cluster=cluster)
    incident = open_incident(thread)
    edit_id = thread.request(EDIT_SETTINGS)
    write_change(thread, edit_id, second=-30)
    restart = judge_restart(thread, (5, 120, 150))
    fix = infer_incident_fix(thread.runtime, incident, Principal(ANA), parse_stored_answer({}))
    assert sorted(fix.change_ids) == sorted([edit_id, restart.id])
    assert describe_fix(fix.to_json()).startswith("changed before it ended: ")
    assert fix.text.count("the edit of ConfigMap routes") == 1
    assert fix.principal == ""


def test_an_incident_leaves_out_what_changed_before_its_symptom_began(open_thread):
    cluster = build_cluster().settings("routes", "shop", {"URL": "b"}, edit_age=compute_age(-4))
    thread = open_course(open_thread, ({}, {-900: 1, -200: 670, 20: 1}), cluster=cluster)
    incident = open_incident(thread)
    assert "ConfigMap routes" in get_last_text(judge_restart(thread))
    fix = infer_incident_fix(thread.runtime, incident, Principal(ANA), parse_stored_answer({}))
    assert "ConfigMap routes" not in fix.text
    assert fix.principal == ANA


def test_a_long_list_keeps_this_change_and_says_what_was_read(open_thread):
    cluster = build_cluster()
    for number in range(25):
        cluster.settings(f"flags-{number}", "shop", {"A": "b"}, edit_age=compute_age((5 + number) / 60))
    text = get_last_text(judge_restart(open_course(open_thread, ({}, RECOVERY), cluster=cluster)))
    assert "UTC: this change at" in text
    assert text.endswith("and 14 more. Not read: nodes and overwritten edits.")


@pytest.mark.parametrize(("course", "end_count"), [(CYCLE, 6), ({-7200: 670, 20: 1}, 0)])
def test_a_verdict_says_if_the_symptom_had_ended_before(open_thread, course, end_count):
    thread = open_course(open_thread, ({}, course))
    change = judge_restart(thread, (-10, *CHECKS))
    assert change.follow_up.stage == "held"
    for text in (get_gone_text(change), get_last_text(change)):
        assert ("It had also ended" in text) is bool(end_count)
        assert not end_count or f"ended {end_count} times since" in text
    (chart,) = list_follow_up_turns(thread.runtime, change.id)[0].answer_json["charts"]
    assert len(chart["series"][0]["values"]) * chart["step_seconds"] > 7200


def test_the_chart_reaches_back_six_hours(open_thread):
    thread = open_course(open_thread, ({}, {-90_000: 670, 20: 1}))
    change = judge_restart(thread)
    (chart,) = list_follow_up_turns(thread.runtime, change.id)[0].answer_json["charts"]
    values = chart["series"][0]["values"]
    assert 6 * 3600 <= len(values) * chart["step_seconds"] < 6.1 * 3600
    assert (values[0], values[-1]) == (670, 1)


def test_an_end_long_before_the_write_is_dated(open_thread):
    change = judge_restart(open_course(open_thread, ({}, {-9000: 670, -1800: 1})))
    end_sentence = f"It ended at {convert_to_time(-1800):%H:%M:%S} UTC, before this change was made."
    assert end_sentence in get_last_text(change)


def test_an_incident_keeps_the_doubt_about_changes_that_could_not_be_read(open_thread):
    policy = """@id("no-changes") forbid(principal, action, resource)
    when { context has tool && context.tool == "recent_changes" };"""
    thread = open_course(open_thread, ({}, RECOVERY), policy=policy)
    incident = open_incident(thread)
    judge_restart(thread)
    fix = infer_incident_fix(thread.runtime, incident, Principal(ANA), parse_stored_answer({}))
    assert "could not be read" in fix.text
    assert fix.principal == ""
