"""Alerts of one cause become one incident, one thread and one triage; those of another cause stay apart."""

import random
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial

import pytest

from interlock.agent.incidents.causes import find_alert_cause
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.jobs import INCIDENT_JOB_KIND, POST_JOB_KIND, SPLIT_JOB_KIND
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.agent.runtime import open_runtime
from interlock.core.messaging.inbox import Inbox, NewDelivery
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.messaging.unread_messages import QUESTION_KIND
from interlock.core.settings import Settings
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.tools.analysis.diagnose.causes_only import DiagnoseCauses
from interlock.tools.analysis.diagnose.problem import parse_problems
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.small_cluster import SmallCluster, crashing, pod_name
from tests.support.incidents import (
    ANA,
    SENDER,
    make_due,
    pass_grouping_delay,
    post_due_incidents,
    receive_alert,
)
from tests.support.installation import copy_installation
from tests.tools.analysis.diagnose.dump import waiting

pytestmark = pytest.mark.system
CLIENT_NAMESPACES = ("web", "mobile", "partners")
OUTSIDE_NAMESPACES = ("risk", "tax")


@pytest.fixture(scope="module")
def replay(tmp_path_factory):
    """The ledger crashes and its three clients fail. The search cannot pull its image. Two others miss an outside host."""
    cluster = (
        SmallCluster()
        .workload("ledger", "core", **crashing())
        .service("ledger", "core", {"app": "ledger"}, 8080)
    )
    cluster.workload("search", "catalog", ready=False, state=waiting("ImagePullBackOff"))
    for namespace in (*CLIENT_NAMESPACES, *OUTSIDE_NAMESPACES):
        host = "ledger.core:8080" if namespace in CLIENT_NAMESPACES else "bank.example.com:443"
        cluster.workload(
            "api", namespace, 1, container={"env": [{"name": "PEER_URL", "value": f"http://{host}"}]}
        )
        cluster.log(
            namespace,
            pod_name("api"),
            *((age, f"ERROR dial tcp {host}: connect: connection refused") for age in (9, 5, 2, 1, 0.2)),
        )
    return cluster.write(tmp_path_factory.mktemp("storm"))


@contextmanager
def open_incidents(replay, folder, cache, chat, **settings):
    """Yield the client, and a function that delivers alerts one by one and then lets the worker finish."""
    with open_runtime(
        Settings({"alerts": {"channel": "C1", **settings}}), principal=ANA, replay=replay,
        state_dir=copy_installation(folder / "state"), cache_dir=cache, environment={},
    ) as runtime:  # fmt: skip
        client = IncidentClient(runtime)
        worker = create_incident_worker(runtime, client, chat)

        def deliver(*alerts):
            ids = [
                client.receive_alerts(extract_alerts(webhook(sent))[0].members, SENDER).incidents[0]
                for sent in alerts
            ]
            make_due(client)
            while worker.run_next_due_job():
                pass
            return ids

        yield client, deliver


def build_alert(rule, namespace, workload):
    return alert(rule, labels={"namespace": namespace, "pod": pod_name(workload)})


def list_alerted_namespaces(client):
    return sorted(
        sorted({member.namespace for member in client.get(ANA, incident.id).alerts})
        for incident in client.list(ANA)
    )


@pytest.mark.matrix(keep=1)
@pytest.mark.parametrize("seed", [1, 2])
def test_one_cause_is_one_incident_whatever_the_rules_and_their_order(replay, tmp_path, cache, chat, seed):
    alerts = [
        build_alert("KubePodNotReady", "core", "ledger"),
        build_alert("KubePodNotReady", "catalog", "search"),
    ]
    alerts += [build_alert(f"Errors{namespace}", namespace, "api") for namespace in CLIENT_NAMESPACES]
    random.Random(seed).shuffle(alerts)
    with open_incidents(replay, tmp_path, cache, chat) as (client, deliver):
        ids = [*deliver(*alerts[:seed]), *deliver(*alerts[seed:])]
        assert list_alerted_namespaces(client) == [["catalog"], sorted(["core", *CLIENT_NAMESPACES])]
        assert [incident.triages for incident in client.list(ANA)] == [1, 1] and len(chat.roots) == 2
        assert {client.get(ANA, incident_id).id for incident_id in ids} <= {
            incident.id for incident in client.list(ANA)
        }


@pytest.mark.matrix(keep=1)
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_slow_replica_makes_the_same_incidents(replay, tmp_path, cache, chat, seed, monkeypatch):
    alerts = [build_alert(f"Errors{namespace}", namespace, "api") for namespace in CLIENT_NAMESPACES]
    alerts.append(build_alert("NotReady", "core", "ledger"))
    random.Random(seed).shuffle(alerts)
    lost_seconds = [0]
    read_seconds = time.monotonic

    def slow_down_grouping(record):
        if record.kind == "tool.outcome" and not record.body["conversation"]:
            lost_seconds[0] += 60

    monkeypatch.setattr(time, "monotonic", lambda: read_seconds() + lost_seconds[0])
    with open_incidents(replay, tmp_path, cache, chat) as (client, deliver):
        client._runtime.audit.observe(slow_down_grouping)
        for sent_alert in alerts:
            deliver(sent_alert)
        assert lost_seconds[0]
        assert list_alerted_namespaces(client) == [sorted(["core", *CLIENT_NAMESPACES])]


@pytest.mark.parametrize(
    ("namespace", "workload", "stops_early"),
    [("core", "ledger", True), ("catalog", "search", True), ("web", "api", True), ("risk", "api", False)],
)
def test_grouping_stops_at_object_states_and_finds_the_cause_of_a_whole_diagnosis(
    replay, tmp_path, cache, chat, namespace, workload, stops_early
):
    with open_incidents(replay, tmp_path, cache, chat) as (client, _):
        (member,) = client.get(ANA, receive_alert(client, build_alert("Errors", namespace, workload))).alerts
        arguments = {"alert": {"name": "Errors", "labels": dict(member.labels)}}
        runner = client._runtime.calls(ANA, "")
        short_result = runner.call_given_tool(DiagnoseCauses(), arguments)
        whole_result = runner.call_tool("diagnose", arguments)
    cause = find_alert_cause(member, parse_problems(short_result.data))
    assert cause.roots
    assert cause == find_alert_cause(member, parse_problems(whole_result.data))
    assert (not short_result.data["claims"]) == stops_early


def test_an_alert_that_joins_is_posted_before_its_cause_is_known(replay, tmp_path, cache, chat):
    with open_incidents(replay, tmp_path, cache, chat) as (client, _):
        worker = create_incident_worker(client._runtime, client, chat)
        receive_alert(client, build_alert("KubePodNotReady", "core", "ledger"))
        post_due_incidents(worker)
        receive_alert(client, build_alert("KubePodNotReady", "catalog", "search"))
        make_due(client)
        post_due_incidents(worker)
    ((first_text, second_text),) = chat.messages.values()
    assert "2 alerts" in second_text
    assert "2 alerts" not in first_text


def test_workloads_that_miss_one_outside_host_are_one_incident_after_one_diagnosis(
    replay, tmp_path, cache, chat
):
    with open_incidents(replay, tmp_path, cache, chat) as (client, deliver):
        deliver(*(build_alert(f"Errors{namespace}", namespace, "api") for namespace in OUTSIDE_NAMESPACES))
        assert list_alerted_namespaces(client) == [[*OUTSIDE_NAMESPACES]]
        calls = [entry.body for entry in client._runtime.audit.tail(500) if entry.kind == "tool.intent"]
        assert sum(call["tool"] == "diagnose" and not call["conversation"] for call in calls) == 1


@pytest.mark.parametrize(
    "settings",
    [{"group_by_cause": False}, {"rules": [{"namespace": ["web"], "channel": "C2"}]}],
    ids=["off", "other channel"],
)
def test_the_settings_keep_incidents_of_one_cause_apart(replay, tmp_path, cache, chat, settings):
    with open_incidents(replay, tmp_path, cache, chat, **settings) as (client, deliver):
        deliver(build_alert("Crashes", "core", "ledger"), build_alert("Errors", "web", "api"))
        assert list_alerted_namespaces(client) == [["core"], ["web"]]


@pytest.mark.parametrize("is_posted", [True, False])
def test_a_merged_incident_leaves_at_most_a_pointer(replay, tmp_path, cache, chat, is_posted):
    with open_incidents(replay, tmp_path, cache, chat) as (client, deliver):
        worker = create_incident_worker(client._runtime, client, chat)
        first_id = receive_alert(client, build_alert("Crashes", "core", "ledger"))
        second_id = receive_alert(client, build_alert("Errors", "web", "api"))
        if is_posted:
            pass_grouping_delay(client)
            post_due_incidents(worker)
        deliver()
        post_due_incidents(worker)
        assert [(incident.id, incident.triages) for incident in client.list(ANA)] == [(first_id, 1)]
    last_texts = chat.messages.get(f"incident:{second_id}:first", [])[-1:]
    assert last_texts == ([f"Merged: Errors in web is part of incident {first_id}."] if is_posted else [])


@pytest.mark.parametrize("is_queued", [False, True])
def test_an_incident_in_whose_thread_somebody_asked_is_not_merged(replay, tmp_path, cache, chat, is_queued):
    with open_incidents(replay, tmp_path, cache, chat) as (client, deliver):
        incidents = client.incidents
        receive_alert(client, build_alert("Crashes", "core", "ledger"))
        second_id = receive_alert(client, build_alert("Errors", "web", "api"))
        pass_grouping_delay(client)
        post_due_incidents(create_incident_worker(client._runtime, client, chat))
        second = incidents.get(second_id)
        if is_queued:
            message = NewDelivery("1", QUESTION_KIND, {"channel": "C1", "root": second.message["id"]})
            Inbox(incidents.store, incidents.clock, "receiver").store_new_deliveries([message])
        else:
            ThreadStore(incidents.store, incidents.clock).record_speaker(second.thread_conversation, [ANA.id])
        deliver()
        assert list_alerted_namespaces(client) == [["core"], ["web"]]


def test_another_cause_gets_its_thread_while_the_first_triage_runs(replay, tmp_path, cache, chat):
    with open_incidents(replay, tmp_path, cache, chat) as (client, _):
        worker = create_incident_worker(client._runtime, client, chat)
        first_id = receive_alert(client, build_alert("KubePodNotReady", "core", "ledger"))
        assert JobQueue(client.incidents.store, client.incidents.clock, "busy").lease_next_job(
            kinds=["incident"]
        )
        assert receive_alert(client, build_alert("KubePodNotReady", "catalog", "search")) == first_id
        assert worker.run_next_due_job(SPLIT_JOB_KIND)
        pass_grouping_delay(client)
        post_due_incidents(worker)
        assert list_alerted_namespaces(client) == [["catalog"], ["core"]]
        assert len(chat.roots) == 2


@pytest.mark.matrix(keep=1)
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_two_replicas_that_run_all_jobs_at_once_end_with_one_finding_a_cause(
    replay, tmp_path, cache, chat, seed
):
    alerts = [build_alert("NotReady", "core", "ledger"), build_alert("NotReady", "catalog", "search")]
    alerts += [build_alert(f"Errors{namespace}", namespace, "api") for namespace in CLIENT_NAMESPACES]
    random.Random(seed).shuffle(alerts)
    with open_incidents(replay, tmp_path, cache, chat) as (client, _), ThreadPoolExecutor(8) as pool:
        runners = []
        for _replica in range(2):
            worker = create_incident_worker(client._runtime, client, chat)
            runners += [
                partial(worker.run_next_due_job, kind)
                for kind in (POST_JOB_KIND, SPLIT_JOB_KIND, INCIDENT_JOB_KIND, INCIDENT_JOB_KIND)
            ]
        for sent_alert in alerts:
            receive_alert(client, sent_alert)
        while sum(pool.map(lambda run_next_job: run_next_job(), runners)):
            make_due(client)
        assert list_alerted_namespaces(client) == [["catalog"], sorted(["core", *CLIENT_NAMESPACES])]
        assert [incident.triages for incident in client.list(ANA)] == [1, 1]
    open_texts = [texts[-1] for texts in chat.messages.values() if not texts[-1].startswith("Merged: ")]
    assert len(open_texts) == 2 and not any("Looking into it." in text for text in open_texts)
