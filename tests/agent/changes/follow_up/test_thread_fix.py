"""The changes of a thread get one verdict, and a change by someone else is still named."""

from __future__ import annotations

from contextlib import ExitStack
from datetime import timedelta
from pathlib import Path

import pytest

from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.incidents.client import IncidentClient
from interlock.approvals.record.change_text import render_change_text
from interlock.core.identity import Principal
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.slack.changes import build_change_message
from tests.fakes.changing import ANA, bundle, sections
from tests.fakes.faulty_network import forward_request
from tests.fakes.http_service import served
from tests.fakes.small_cluster import SmallCluster, ago, crashing
from tests.support.demo_runtime import opened
from tests.support.fix_threads import (
    BROKEN,
    EDIT_SETTINGS,
    HEALTHY,
    NOBODY_READS_CHANGES,
    RAISE_LIMITS,
    RESTART,
    RESTARTED_AT,
    OpenThread,
    Request,
    Thread,
    build_alert,
    build_cluster,
    build_diagnosed_symptom,
    choose_start_time,
    compute_age,
    get_last_text,
    open_thread,
)
from tests.support.follow_ups import FollowUpClock, list_stages
from tests.support.measured_fixes import Shop

pytestmark = pytest.mark.system

__all__ = ["open_thread"]


@pytest.mark.parametrize(("scaled_size", "stage"), [(6, "gone"), (9, "unknown")])
def test_an_autoscaler_that_obeys_is_part_of_the_change_but_another_scaling_is_not(
    open_thread: OpenThread, scaled_size: int, stage: str
) -> None:
    cluster = build_cluster().scaler("web", "shop", 2, 6, 6)
    cluster.objects["shop", "horizontalpodautoscalers"][0]["status"]["lastScaleTime"] = ago(compute_age(0.5))
    message = f"Scaled up replica set web-1 from 2 to {scaled_size}"
    cluster.event("Deployment", "web", "shop", "ScalingReplicaSet", message, compute_age(0.5), type="Normal")
    thread = open_thread(cluster)
    change_id = thread.execute(RAISE_LIMITS)
    thread.wait(HEALTHY, 2, 1)
    assert list_stages(thread.read(change_id)) == ["applied", stage]
    assert not thread.read(change_id).should_offer_undo


def test_an_edit_and_its_restart_get_one_verdict_and_one_report(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster(restart_minute=3))
    edit_id = thread.execute(EDIT_SETTINGS)
    thread.wait(BROKEN, 3)
    restart_id = thread.execute(RESTART)
    thread.wait(HEALTHY, 0.5, 2, 1)
    assert f"together with {restart_id}" in get_last_text(thread.read(edit_id))
    assert f"together with {edit_id}" in get_last_text(thread.read(restart_id))
    assert list_follow_up_turns(thread.runtime, edit_id) == []
    assert len(list_follow_up_turns(thread.runtime, restart_id)) == 1
    thread.wait(HEALTHY, 3, 3, 3, 2)
    assert {thread.read(change_id).follow_up.stage for change_id in (edit_id, restart_id)} == {"held"}
    message = build_change_message(thread.read(edit_id), "")
    assert message["text"].startswith(f"Fixed, together with {restart_id}: edit ConfigMap settings")
    turns = list_follow_up_turns(thread.runtime, edit_id) + list_follow_up_turns(thread.runtime, restart_id)
    (note,) = [turn.answer_json["note"] for turn in turns if "note" in turn.answer_json]
    assert "edit ConfigMap settings, then restart web" in str(note)


@pytest.mark.parametrize(
    ("restart_minute", "other_edit_minute"),
    [(3, 2), (3, 3.3), (3.3, None)],
    ids=["between", "after", "same workload"],
)
def test_a_change_by_someone_else_is_named_for_the_whole_fix(
    open_thread: OpenThread, restart_minute: float, other_edit_minute: float | None
) -> None:
    cluster = build_cluster(restart_minute)
    if other_edit_minute:
        cluster.settings("routes", "shop", {"URL": "b"}, edit_age=compute_age(other_edit_minute))
    thread = open_thread(cluster)
    edit_id = thread.execute(EDIT_SETTINGS)
    thread.wait(BROKEN, 3)
    restart_id = thread.execute(RESTART)
    thread.wait(HEALTHY, 0.5, 2, 1)
    for change in map(thread.read, (edit_id, restart_id)):
        assert "only after another change" in get_last_text(change)
        assert not change.should_offer_undo


def test_a_fix_gets_no_credit_if_the_other_changes_cannot_be_read(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster(), NOBODY_READS_CHANGES)
    change_id = thread.execute(EDIT_SETTINGS)
    thread.wait(HEALTHY, 2, 1)
    assert (
        "could not read whether something else changed. I try until"
        in thread.read(change_id).follow_up.waiting
    )
    thread.wait(HEALTHY, 15)
    change = thread.read(change_id)
    assert list_stages(change) == ["applied", "unknown"]
    assert "could not read whether something else changed" in get_last_text(change)
    assert not change.should_offer_undo


def test_a_restart_from_another_thread_is_another_change(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster(restart_minute=3))
    edit_id = thread.execute(EDIT_SETTINGS)
    thread.wait(BROKEN, 3)
    thread.execute(RESTART, conversation="cv_2")
    thread.wait(HEALTHY, 2, 1)
    assert "only after another change" in get_last_text(thread.read(edit_id))


@pytest.mark.parametrize(
    ("annotation", "stage"), [("reloader.stakater.com/last-reloaded-from", "gone"), (RESTARTED_AT, "unknown")]
)
def test_a_controllers_reload_is_part_of_an_edit_but_a_persons_restart_is_not(
    open_thread: OpenThread, annotation: str, stage: str
) -> None:
    thread = open_thread(build_cluster(restart_minute=0.5, annotation=annotation))
    edit_id = thread.execute(EDIT_SETTINGS)
    thread.wait(HEALTHY, 2, 1)
    assert list_stages(thread.read(edit_id)) == ["applied", stage]


@pytest.mark.parametrize(("backlog", "stage"), [(HEALTHY, "gone"), (BROKEN, "not_helped")])
def test_a_failed_rollback_is_judged_again_after_its_pod_is_replaced(
    open_thread: OpenThread, backlog: float, stage: str
) -> None:
    thread = open_thread(build_cluster().stateful("db", "shop"))
    rollback_id = thread.execute(
        ("rollout-undo", {"kind": "StatefulSet", "name": "db", "revision": 1}), "fail"
    )
    assert thread.read(rollback_id).should_offer_undo
    thread.wait(BROKEN, 3)
    thread.execute(("restart-statefulset-pod", {"name": "db", "ordinal": 0}))
    thread.wait(backlog, 0.5, 12, 2)
    rollback = thread.read(rollback_id)
    assert list_stages(rollback) == ["not_helped", "applied", stage]
    assert rollback.should_offer_undo is (backlog == BROKEN)
    assert ("to undo" in render_change_text(rollback, "")) is (backlog == BROKEN)


def test_no_verdict_comes_while_the_next_change_waits_or_runs(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster(restart_minute=12))
    edit_id = thread.execute(EDIT_SETTINGS)
    restart_id = thread.request(RESTART)
    thread.wait(BROKEN, 12)
    assert f"I wait for {restart_id}" in thread.read(edit_id).follow_up.waiting
    thread.move(restart_id, "propose", "approve", "claim")
    thread.wait(HEALTHY, 2, 2)
    assert list_stages(thread.read(edit_id)) == ["applied"]


@pytest.mark.parametrize(
    ("useless_request", "minutes", "stage"),
    [(EDIT_SETTINGS, 3, "unknown"), (RESTART, 12, "not_helped")],
    ids=["overwritten edit", "restart"],
)
def test_a_replaced_change_takes_no_credit_and_suggests_no_undo(
    open_thread: OpenThread, useless_request: Request, minutes: float, stage: str
) -> None:
    thread = open_thread(build_cluster())
    useless_id = thread.execute(useless_request)
    thread.wait(BROKEN, minutes)
    edit_id = thread.execute(EDIT_SETTINGS)
    thread.wait(HEALTHY, 2, 1)
    assert list_stages(thread.read(useless_id)) == ["applied", stage]
    assert not thread.read(useless_id).should_offer_undo
    assert thread.read(edit_id).follow_up.stage == "gone"
    assert not thread.read(edit_id).follow_up.together_with


@pytest.mark.parametrize("backlog", [HEALTHY, None], ids=["ended", "unread"])
def test_a_bad_verdict_stays_unless_the_symptom_was_seen_before_the_next_change(
    open_thread: OpenThread, backlog: float | None
) -> None:
    thread = open_thread(build_cluster())
    edit_id = thread.execute(EDIT_SETTINGS)
    thread.wait(BROKEN, 12)
    assert thread.read(edit_id).should_offer_undo
    thread.wait(backlog, 2)
    thread.execute(RESTART)
    thread.wait(HEALTHY, 2, 2)
    edit = thread.read(edit_id)
    assert edit.follow_up.stage == "not_helped"
    assert get_last_text(edit) == "The symptom is gone now. I cannot tell what ended it."
    assert not edit.should_offer_undo
    assert set(edit.to_json()["follow_up"]) == {"milestones", "waiting"}


@pytest.mark.parametrize(
    ("seen_minute", "edit_minute", "verdict"),
    [(-0.4, -2, "The symptom is gone: "), (-0.4, -0.2, "another change"), (-30, -40, "no check shows")],
)
def test_a_diagnosis_credits_a_change_only_if_the_symptom_was_there_when_it_ran(
    open_thread: OpenThread, seen_minute: float, edit_minute: float, verdict: str
) -> None:
    cluster = build_cluster().settings("routes", "shop", {"URL": "b"}, edit_age=compute_age(edit_minute))
    thread = open_thread(cluster, has_metrics=False)
    thread.symptom = build_diagnosed_symptom("web", seen_minute=seen_minute)
    change_id = thread.execute(RESTART)
    thread.wait(None, 1)
    change = thread.read(change_id)
    assert verdict in "".join(change.follow_up.format_lines(change.requested_at))
    assert not thread.read(change_id).should_offer_undo


def test_a_symptom_that_ends_while_the_change_waits_is_not_fixed_by_it(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster(), has_metrics=False)
    thread.symptom = build_diagnosed_symptom("web")
    change_id = thread.request(RESTART)
    thread.wait(None, 0.5)
    thread.clock.now += timedelta(seconds=5)
    thread.move(change_id, "propose", "approve", "claim", "succeed")
    thread.wait(None, 0.5, 1)
    assert "it had ended before the change" in get_last_text(thread.read(change_id))
    assert not thread.read(change_id).should_offer_undo


@pytest.mark.parametrize(
    ("subject_names", "query", "stage"),
    [
        (["batch"], "", "unknown"),
        (["batch", "web"], "", "gone"),
        ([], 'orders_waiting{pod=~"batch-.*"}', "unknown"),
        ([], "orders_waiting", "unknown"),
        ([], 'orders_waiting{app="web"}', "gone"),
    ],
)
def test_stopping_a_workload_is_a_fix_only_for_the_symptom_of_another(
    open_thread: OpenThread, subject_names: list[str], query: str, stage: str
) -> None:
    thread = open_thread(build_cluster().workload("batch", "shop", pods=0), has_metrics=bool(query))
    thread.symptom = build_diagnosed_symptom(*subject_names) if subject_names else None
    thread.query = query or thread.query
    change_id = thread.execute(("scale", {"kind": "Deployment", "name": "batch", "replicas": 0}))
    thread.wait(HEALTHY, 2, 11)
    change = thread.read(change_id)
    assert list_stages(change)[1] == stage
    assert stage == "gone" or "batch is scaled to zero" in get_last_text(change)


@pytest.mark.parametrize(("web_status", "stage"), [("resolved", "gone"), ("firing", "unknown")])
def test_only_an_alert_about_the_fix_holds_back_its_verdict_and_none_brings_an_undo(
    open_thread: OpenThread, web_status: str, stage: str
) -> None:
    thread = open_thread(build_cluster())
    client = IncidentClient(thread.runtime)
    alerts = [
        build_alert("CertificateExpiresSoon", "firing"),
        build_alert("WebDown", "firing", deployment="web"),
    ]
    (incident_id,) = set(client.receive_alerts(alerts, Principal(ANA)).incidents)
    client.receive_alerts([build_alert("WebDown", web_status, deployment="web")], Principal(ANA))
    with thread.runtime.store.write() as connection:
        client.incidents.update_fields(connection, incident_id, conversation="cv_1")
    change_id = thread.execute(RESTART)
    thread.wait(HEALTHY, 2, 11)
    change = thread.read(change_id)
    assert list_stages(change) == ["applied", stage]
    assert ("the alert WebDown still fires" in get_last_text(change)) is (web_status == "firing")
    assert not change.should_offer_undo


def test_edits_of_two_keys_of_one_object_are_one_fix(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster())
    first_id = thread.execute(EDIT_SETTINGS)
    thread.wait(BROKEN, 3)
    second_id = thread.execute(("patch-object", EDIT_SETTINGS[1] | {"fields": {"data": {"TIMEOUT": "5"}}}))
    thread.wait(HEALTHY, 0.5, 2, 1)
    assert f"together with {second_id}" in get_last_text(thread.read(first_id))


def test_a_fix_that_is_approved_minutes_after_its_request_holds(tmp_path: Path, cache: Path) -> None:
    broken_cluster = SmallCluster().node("node-a").workload("web", "shop", **crashing())
    with ExitStack() as stack:
        cluster_urls = []
        for name, cluster in (("healthy", build_cluster()), ("broken", broken_cluster)):
            replay = Replay.load(cluster.write(tmp_path / name))
            cluster_urls.append(stack.enter_context(create_replay_server(replay)).url)
        url = stack.enter_context(served(lambda request: forward_request(cluster_urls[-1], request)))
        settings = sections(url, bundle(tmp_path), split=True)
        runtime = stack.enter_context(opened(tmp_path, cache, settings, replay=None))
        thread = Thread(
            runtime, Shop(), FollowUpClock(runtime, choose_start_time()), build_diagnosed_symptom("web")
        )
        change_id = thread.request(RESTART)
        thread.wait(None, 8)
        thread.clock.now += timedelta(seconds=30)
        thread.move(change_id, "propose", "approve", "claim", "succeed")
        cluster_urls.pop()
        thread.wait(None, 0.5, 1, 3, 3, 3, 2)
        assert list_stages(thread.read(change_id)) == ["applied", "gone", "held"]
