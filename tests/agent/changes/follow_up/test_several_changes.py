"""Each change of a thread gets its own verdict, which lists the others."""

from __future__ import annotations

from contextlib import ExitStack
from copy import deepcopy
from datetime import timedelta
from pathlib import Path

import pytest

from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.incidents.client import IncidentClient
from interlock.approvals.record.change_text import render_change_text
from interlock.core.identity import Principal
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from tests.fakes.changing import ANA, bundle, sections
from tests.fakes.faulty_network import forward_request
from tests.fakes.http_service import served
from tests.fakes.small_cluster import SmallCluster, ago, crashing
from tests.support.demo_runtime import opened
from tests.support.fix_threads import (
    BROKEN,
    EDIT_SETTINGS,
    HEALTHY,
    RAISE_LIMITS,
    RESTART,
    RESTARTED_AT,
    OpenThread,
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

STRANGER_READS_NOTHING = (
    '@id("stranger") forbid(principal == Interlock::Person::"person:stranger", action, resource);'
)


def test_the_scaling_of_an_autoscaler_is_listed_once(open_thread: OpenThread) -> None:
    cluster = build_cluster().scaler("web", "shop", 2, 6, 6)
    cluster.objects["shop", "horizontalpodautoscalers"][0]["status"]["lastScaleTime"] = ago(compute_age(0.5))
    message = "Scaled up replica set web-1 from 2 to 6"
    cluster.event("Deployment", "web", "shop", "ScalingReplicaSet", message, compute_age(0.5), type="Normal")
    thread = open_thread(cluster)
    change_id = thread.execute(RAISE_LIMITS)
    thread.wait(HEALTHY, 2, 1)
    assert list_stages(thread.read(change_id)) == ["applied", "gone"]
    assert get_last_text(thread.read(change_id)).count("the scaling of Deployment web") == 1


def test_an_edit_and_its_restart_get_one_note_that_names_both(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster(restart_minute=3))
    edit_id = thread.execute(EDIT_SETTINGS)
    thread.wait(BROKEN, 3)
    restart_id = thread.execute(RESTART)
    thread.wait(HEALTHY, 0.5, 2, 1)
    thread.wait(HEALTHY, 3, 3, 3, 2)
    assert {thread.read(change_id).follow_up.stage for change_id in (edit_id, restart_id)} == {"held"}
    turns = list_follow_up_turns(thread.runtime, edit_id) + list_follow_up_turns(thread.runtime, restart_id)
    (note,) = [turn.answer_json["note"] for turn in turns if "note" in turn.answer_json]
    assert f"edit ConfigMap settings ({edit_id}); restart web ({restart_id})" in str(note)


@pytest.mark.parametrize(("backlog", "stage"), [(HEALTHY, "gone"), (BROKEN, "not_helped")])
def test_the_symptom_of_a_failed_rollback_is_measured_too(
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
    assert list_stages(rollback) == ["applied", stage]
    assert rollback.should_offer_undo is (backlog == BROKEN)
    assert ("to undo" in render_change_text(rollback, "")) is (backlog == BROKEN)


@pytest.mark.parametrize("backlog", [HEALTHY, None], ids=["ended", "unread"])
def test_a_later_end_is_reported_like_any_other(open_thread: OpenThread, backlog: float | None) -> None:
    thread = open_thread(build_cluster())
    edit_id = thread.execute(EDIT_SETTINGS)
    thread.wait(BROKEN, 12)
    assert thread.read(edit_id).should_offer_undo
    thread.wait(backlog, 2)
    thread.execute(RESTART)
    thread.wait(HEALTHY, 2, 2)
    edit = thread.read(edit_id)
    assert list_stages(edit) == ["applied", "not_helped", "gone"]
    assert get_last_text(edit).startswith("The symptom is gone: ")
    assert not edit.should_offer_undo
    assert set(edit.to_json()["follow_up"]) == {"milestones", "waiting"}


def test_a_symptom_that_ends_while_the_change_waits_is_dated_before_it(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster(), has_metrics=False)
    thread.symptom = build_diagnosed_symptom("web")
    change_id = thread.request(RESTART)
    thread.wait(None, 0.5)
    thread.clock.now += timedelta(seconds=5)
    thread.move(change_id, "propose", "approve", "claim", "succeed")
    thread.wait(None, 0.5, 1)
    assert "before this change was made" in get_last_text(thread.read(change_id))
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
def test_a_stopped_workload_leaves_only_the_symptom_of_another_to_measure(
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


@pytest.mark.parametrize(("web_status", "stage"), [("resolved", "gone"), ("firing", "not_helped")])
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


def test_only_an_edit_of_the_same_key_takes_the_undo_away(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster())
    first_id = thread.execute(EDIT_SETTINGS)
    thread.wait(BROKEN, 3)
    second_id = thread.execute(("patch-object", EDIT_SETTINGS[1] | {"fields": {"data": {"TIMEOUT": "5"}}}))
    thread.wait(HEALTHY, 0.5, 2, 1)
    assert second_id in get_last_text(thread.read(first_id))
    thread.execute(EDIT_SETTINGS)
    thread.wait(HEALTHY, 1)
    assert [thread.read(change_id).can_request_undo for change_id in (first_id, second_id)] == [False, True]


def test_our_restart_does_not_hide_the_rollout_of_a_colleague_before_it(open_thread: OpenThread) -> None:
    cluster = build_cluster(restart_minute=-2)
    replica_sets = cluster.objects["shop", "replicasets"]
    restarted_set = deepcopy(replica_sets[-1])
    restarted_set["metadata"] |= {
        "name": "web-third",
        "uid": "third",
        "creationTimestamp": ago(compute_age(0)),
    }
    restarted_set["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = "3"
    restarted_set["spec"]["template"]["metadata"]["annotations"] = {RESTARTED_AT: "again"}
    replica_sets.append(restarted_set)
    thread = open_thread(cluster)
    change_id = thread.execute(RESTART)
    thread.wait(HEALTHY, 2, 1)
    rolled_out_at = choose_start_time() - timedelta(minutes=2)
    changes = f"UTC: the rollout of Deployment web at {rolled_out_at:%H:%M:%S} and this change at"
    assert changes in get_last_text(thread.read(change_id))


def test_a_workload_that_somebody_else_stopped_cannot_be_measured(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster().workload("batch", "shop", pods=0))
    thread.query = 'orders_waiting{app="batch"}'
    change_id = thread.execute(EDIT_SETTINGS)
    thread.wait(HEALTHY, 2, 11)
    assert (
        get_last_text(thread.read(change_id)) == "I could not measure the symptom: batch is scaled to zero."
    )


def test_a_verdict_names_no_change_that_a_reader_may_not_see(open_thread: OpenThread) -> None:
    thread = open_thread(build_cluster().workload("vault", "bank"), STRANGER_READS_NOTHING)
    scaling = ("scale", {"kind": "Deployment", "namespace": "bank", "name": "vault", "replicas": 3})
    other_id = thread.execute(scaling)
    change_id = thread.execute(RESTART)
    thread.wait(HEALTHY, 2, 1)
    change = thread.read(change_id)
    assert other_id in get_last_text(change) and "vault" not in get_last_text(change)
    client = thread.runtime.approvals.change_client
    assert other_id not in get_last_text(client.select_shared_view(change, [Principal("person:stranger")]))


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
