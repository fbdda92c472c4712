"""A model offers a fix with a number, and the follow-up judges the fix by that number."""

from __future__ import annotations

import pytest

from evals.scripted import ScriptedModel
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.changes.follow_up.measurement import measure_baseline
from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.changes.follow_up.worker import FollowUpWorker
from interlock.approvals.record.symptoms import SymptomProbe
from interlock.core.clock import FixedClock
from interlock.core.errors import NotFound
from interlock.core.identity import Principal
from interlock.surfaces.slack.answerer import build_answer_message
from tests.fakes.changing import ANA, BO, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.http_service import served
from tests.support.demo_runtime import opened
from tests.support.due_jobs import run_next_second_look
from tests.support.follow_ups import list_stages
from tests.support.measured_fixes import STEP, SYMPTOM, Shop

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("fixes-measured-fix")]

STRANGER_READS_NOTHING = (
    """@id("stranger") forbid(principal == Interlock::Person::"person:stranger", action, resource);"""
)


@pytest.fixture
def shop(tmp_path, cache):
    shop = Shop()
    with changing_kube() as kube, served(shop.answer_query) as url:
        settings = sections(kube.url, bundle(tmp_path, extra=STRANGER_READS_NOTHING)) | {
            "metrics": {"sources": {"main": {"url": url}}}
        }
        with opened(
            tmp_path, cache, settings, None, lambda: ScriptedModel(script=shop.reply)
        ) as shop.runtime:
            yield shop


def test_a_fix_that_ends_the_symptom_is_reported_with_its_chart(shop):
    change, _ = shop.follow_fix([900, 950], [800, 3, 2])
    assert list_stages(change) == ["applied", "gone"]
    (report,) = list_follow_up_turns(shop.runtime, change.id)
    (chart,) = report.answer.charts
    assert (chart.series[0].values[0], chart.series[0].values[-1]) == (900, 2)
    assert "950 before, 3 after 4 minutes" in str(build_answer_message(shop.runtime, report))
    assert can_see_answer(shop.runtime, Principal(BO), report.answer)
    assert not can_see_answer(shop.runtime, Principal("person:stranger"), report.answer)


@pytest.mark.parametrize(
    ("before", "after", "verdict"),
    [
        ([900], [None] * 4, "could read no value"),
        ([900], [700, 400, 200, 100], "better than before"),
        ([900, 1, 1], [1] * 3, "before this change was made"),
        ([900], [0, 0, 0, 900], "came back"),
    ],
)
def test_a_verdict_tells_what_the_values_show(shop, before, after, verdict):
    change, _ = shop.follow_fix(before, after)
    assert verdict in change.follow_up.milestones[-1].text
    assert change.should_offer_undo is (verdict != "before this change was made")


def test_a_useless_fix_is_investigated_again_and_nothing_more_is_requested(shop):
    change, clock = shop.follow_fix([900], [900] * 4)
    assert list_stages(change) == ["applied", "not_helped"]
    shop.call = ("request_change", {**STEP, "reason": "once more"})
    client = shop.runtime.approvals.change_client
    worker = FollowUpWorker(shop.runtime, client, FixedClock(clock.now))
    assert [run_next_second_look(worker), run_next_second_look(worker)] == [True, False]
    assert "still failing" in list_follow_up_turns(shop.runtime, change.id)[-1].question
    assert "nobody asked for a change" in shop.tool_results[-1]
    assert len(client.list_visible_changes(Principal(ANA))) == 1


def test_a_fix_that_fails_its_check_gets_no_button(shop):
    log_count = {"title": "errors", "namespace": "shop", "workload": "web", "lines": "ERROR", "at_most": 0}
    overrides_by_error = {
        "does not show the symptom": {"symptom": SYMPTOM | {"at_most": 1000}},
        "logs no errors either": {"symptom": log_count},
        "wob": {"steps": [STEP | {"args": STEP["args"] | {"name": "wob"}}]},
        "is no step": {"steps": [{"action": "pull-request-draft", "args": {}}]},
        "approvals.steps": {"steps": [STEP, STEP]},
    }
    for error, overrides in overrides_by_error.items():
        assert "offers" not in shop.offer_fix(**overrides).answer_json
        assert error in shop.tool_results[-1]


def test_a_count_without_countable_requests_is_offered_once_the_model_has_judged_it(shop):
    count = SYMPTOM | {"query": "sum(rate(orders_waiting_total[1m]))"}
    assert "offers" not in shop.offer_fix(symptom=count).answer_json
    assert "add traffic" in shop.tool_results[-1]
    for answer in ({"traffic": "orders_waiting"}, {"needs_requests": False}, {"needs_requests": True}):
        assert "offers" in shop.offer_fix(symptom=count | answer).answer_json


def test_a_share_of_log_lines_needs_lines(demo):
    call_tool = demo.calls(Principal(ANA), "").call_tool
    workload = {"title": "errors", "namespace": "checkout", "workload": "checkout-api", "at_most": 0.01}
    symptom = measure_baseline(SymptomProbe(**workload, lines="(?i)error", among="."), "replay", call_tool)
    assert 0.01 < symptom.baseline.value < 1
    with pytest.raises(NotFound, match="logged no such line"):
        measure_baseline(SymptomProbe(**workload, lines="zebra", among="zoo"), "replay", call_tool)
