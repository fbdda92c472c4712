"""A change from chat gets a verdict only on the symptom that it should end. Others are watched for harm."""

import random
from datetime import UTC, datetime

import pytest

from interlock.agent.answers.offers import Offer
from interlock.agent.changes.follow_up.second_look import investigate_again
from interlock.agent.changes.offers.requests import find_offered_symptom
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.approvals.record.request_phrases import describe_change_request
from interlock.core.clock import format_time
from interlock.core.identity import Principal
from interlock.surfaces.slack.change_status import describe_setback
from tests.fakes.changing import ANA
from tests.fakes.small_cluster import HASH, SmallCluster
from tests.support.demo_runtime import ask
from tests.support.fix_threads import (
    WEB,
    build_cluster,
    build_diagnosed_symptom,
    compute_age,
    get_last_text,
    open_thread,
)
from tests.support.follow_ups import list_stages

__all__ = ["open_thread"]
SCALE = ("scale", WEB | {"replicas": 2})
NOBODY_READS_OBJECTS = """@id("no-objects") forbid(principal, action, resource)
when { context has tool && context.tool == "kubernetes_get" };"""


def build_offer(action, name="web", **fields):
    return Offer(label="", action=action, args={"name": name, action: 1}, reason="", **fields)


@pytest.mark.parametrize("seed", range(10))
def test_other_offered_fixes_give_a_change_no_purpose(seed):
    generator = random.Random(seed)
    choices = [("rollout-undo", "web"), ("rollout-restart", "web"), ("scale", "api")]
    offers = [
        (build_offer(action, name, symptom="crash", subjects=(name,)), datetime.now(UTC))
        for action, name in generator.sample(choices, seed % 4)
    ]
    assert find_offered_symptom(build_offer("scale"), offers) == SymptomToEnd()
    assert find_offered_symptom(build_offer("rollout-undo", is_fix=False), offers) == SymptomToEnd()
    assert find_offered_symptom(build_offer("scale", is_fix=True), offers) != SymptomToEnd()


def follow_change(thread, symptom, conversation="cv_1"):
    thread.symptom = symptom
    return thread.clock.watch_change(24, thread.execute(SCALE, conversation=conversation))


def build_cluster_in_scale_down():
    cluster = build_cluster()
    name = f"web-{HASH}-zzzzz"
    cluster.pod(
        name, "shop", "web", HASH, ready=False, meta={"deletionTimestamp": format_time(datetime.now(UTC))}
    )
    cluster.event(
        "Pod", name, "shop", "Unhealthy", "Readiness probe failed: connection refused", compute_age(240)
    )
    cluster.log("shop", name, (1, "INFO served"))
    return cluster


@pytest.mark.system
def test_a_planned_change_is_read_back_and_gets_no_verdict(open_thread):
    change = follow_change(open_thread(build_cluster_in_scale_down()), SymptomToEnd())
    assert list_stages(change) == ["applied", "applied"]
    assert "no new failure" in get_last_text(change)
    assert not describe_setback(change, hidden=False)


@pytest.mark.system
def test_a_change_that_a_later_one_overwrites_has_no_undo(open_thread):
    thread = open_thread(build_cluster())
    thread.symptom = SymptomToEnd()
    change_id = thread.execute(SCALE)
    assert thread.read(change_id).can_request_undo
    thread.execute(("patch-object", WEB | {"kind": "deployments.apps", "fields": {"spec": {"replicas": 4}}}))
    change = thread.clock.passes(1, change_id)
    assert not change.can_request_undo


@pytest.mark.system
def test_pods_that_end_in_a_scale_down_bring_no_symptom_back(open_thread):
    change = follow_change(
        open_thread(build_cluster_in_scale_down(), has_metrics=False), build_diagnosed_symptom("web")
    )
    assert list_stages(change) == ["applied", "gone", "held"], get_last_text(change)


@pytest.mark.system
def test_harm_is_reported_in_chat_and_a_direct_request_keeps_its_stages(open_thread):
    cluster = SmallCluster().node("node-a").workload("web", "shop", age=compute_age(1), ready=False)
    thread = open_thread(cluster)
    change = follow_change(thread, SymptomToEnd())
    assert "a workload newly fails" in describe_setback(change, hidden=False)
    assert change.should_offer_undo
    assert follow_change(thread, SymptomToEnd(), conversation="").follow_up is None


@pytest.mark.system
def test_unread_pods_are_not_called_unharmed(open_thread):
    change = follow_change(open_thread(build_cluster(), NOBODY_READS_OBJECTS), SymptomToEnd())
    assert "could not watch its pods" in get_last_text(change)


@pytest.mark.system
def test_the_audit_log_marks_only_an_automatic_question(open_thread):
    thread = open_thread(build_cluster())
    ask(thread.runtime, "help")
    investigate_again(thread.runtime, Principal(ANA), thread.read(thread.request(SCALE)))
    records = thread.runtime.audit.of_kind("question.answered", after=0)
    assert [record.body.get("automatic") for record in records] == [None, True]


@pytest.mark.system
@pytest.mark.parametrize("is_new", [True, False])
def test_ready_pods_count_as_harmed_if_they_restarted_after_the_change(open_thread, is_new):
    age = compute_age(1 if is_new else -86_400)
    cluster = SmallCluster().node("node-a").workload("web", "shop", age=age, restarts=(9, 9))
    thread = open_thread(cluster)
    change = thread.clock.watch_change(6, follow_change(thread, SymptomToEnd()).id)
    assert ("New failure" if is_new else "no new failure") in get_last_text(change)


@pytest.mark.system
@pytest.mark.parametrize("watched_minutes", [0, 3])
def test_a_watch_with_a_gap_gives_no_all_clear(open_thread, watched_minutes):
    thread = open_thread(build_cluster())
    thread.symptom = SymptomToEnd()
    change_id = thread.execute(SCALE)
    thread.clock.passes(watched_minutes, change_id)
    assert "My watch had a gap" in get_last_text(thread.clock.passes(180, change_id))


def test_a_silence_is_named_by_its_matchers():
    matchers = [{"name": "alertname", "value": "WebDown"}, {"name": "pod", "value": "a", "is_equal": False}]
    assert describe_change_request("silence", {"matchers": matchers}) == "silence alertname=WebDown, pod!=a"
