"""An incident is triaged in the background and told in one thread, whoever dies on the way."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.incidents.answers import ANSWER_NOT_STORED_MESSAGE
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.jobs import INCIDENT_JOB_KIND, POST_JOB_KIND
from interlock.agent.incidents.next_step import NO_CLUSTER_STEP
from interlock.agent.incidents.thread import HIDDEN_ANSWER_MESSAGE
from interlock.agent.incidents.triage import NO_SUMMARY_TEXT, IncidentTriage, LeaseLost
from interlock.agent.incidents.worker import IncidentWorker
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.errors import PolicyDenied
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.settings import Settings
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.incidents import format_incident_headline
from tests.agent.incidents.conftest import DEMO, Chat, alert, on_small_cluster, webhook
from tests.support.incidents import ANA, SENDER, make_due
from tests.support.installation import copy_installation

pytestmark = pytest.mark.system


@pytest.fixture
def client(runtime: Runtime) -> IncidentClient:
    return IncidentClient(runtime)


def bring(client: IncidentClient, *alerts: dict[str, Any]) -> str:
    return client.receive_alerts(extract_alerts(webhook(*alerts))[0].members, SENDER).incidents[0]


def worked(worker: IncidentWorker, client: IncidentClient, id: str) -> Incident:
    while worker.run_next_due_job():
        pass
    return client.get(ANA, id)


def test_a_thread_begins_with_the_cause_and_ends_with_the_end(
    runtime: Runtime, client: IncidentClient, chat: Chat
) -> None:
    worker = create_incident_worker(runtime, client, chat)
    id = bring(client, alert())
    incident = worked(worker, client, id)
    (first,) = chat.messages[f"incident:{id}:first"]
    assert first.split("\n")[1].startswith("checkout-api fails because feature-store (ml-platform) is killed")
    assert "since 02:49 utc" in first.lower() and "Next: roll back" in first
    assert incident.namespaces == ("checkout", "ml-platform")
    assert [event.kind for event in incident.events] == ["opened", "triaged"]
    bring(client, alert(status="resolved", endsAt="2026-11-19T03:20:00Z"))
    assert worked(worker, client, id).state == "resolved"
    assert chat.messages[f"incident:{id}:reply:1"][0].startswith("Resolved at")
    assert chat.messages[f"incident:{id}:first"][-1].startswith("Resolved: CheckoutErrorRateHigh in checkout")
    assert "Next: " in chat.messages[f"incident:{id}:first"][0]
    assert "Next: " not in chat.messages[f"incident:{id}:first"][-1]
    assert "\nWhile it fired: " in chat.messages[f"incident:{id}:first"][-1]
    assert chat.roots == {f"incident:{id}:first"}


def test_an_alert_is_posted_before_any_read_and_its_answer_takes_that_place(
    runtime: Runtime, client: IncidentClient, chat: Chat
) -> None:
    id = bring(client, alert())
    worker = create_incident_worker(runtime, client, chat)
    assert worker.run_next_due_job(POST_JOB_KIND)
    assert chat.messages and not runtime.audit.of_kind("tool.intent", after=0)
    worked(worker, client, id)
    ((looking, found),) = chat.messages.values()
    assert "Looking into it." in looking and "killed for memory" in found


@on_small_cluster
def test_names_that_arrive_together_share_one_triage_and_one_reply(
    runtime: Runtime, client: IncidentClient, chat: Chat
) -> None:
    worker = create_incident_worker(runtime, client, chat)
    id = bring(client, alert())
    worked(worker, client, id)
    bring(client, *(alert(f"More{n}") for n in range(9)))
    make_due(client)
    incident = worked(worker, client, id)
    assert incident.triages == 2
    assert [*chat.messages] == [f"incident:{id}:first", f"incident:{id}:reply:1"]
    assert "10 alerts" in chat.messages[f"incident:{id}:first"][-1].split("\n")[0]


@on_small_cluster
def test_what_a_dead_process_left_is_finished_and_not_said_again(
    runtime: Runtime, client: IncidentClient, chat: Chat
) -> None:
    id = bring(client, alert())
    lost = JobQueue(client.incidents.store, client.incidents.clock, "dies")
    work = lost.lease_next_job(kinds=(INCIDENT_JOB_KIND,))
    assert work is not None
    worker = create_incident_worker(runtime, client, chat)
    assert not worker.run_next_due_job()
    make_due(client)
    assert worked(worker, client, id).triages == 1
    with client.incidents.store.write() as connection:
        assert not lost.has_lease(connection, work)
        lost.schedule_job(connection, work.name, client.incidents.clock.now())
    worked(worker, client, id)
    assert {key: len(texts) for key, texts in chat.messages.items()} == {f"incident:{id}:first": 1}


@on_small_cluster
def test_a_chat_that_is_down_is_told_later_without_another_triage(
    runtime: Runtime, client: IncidentClient, chat: Chat
) -> None:
    worker = create_incident_worker(runtime, client, chat)
    id = bring(client, alert())
    chat.down = True
    assert worked(worker, client, id).brief
    chat.down = False
    make_due(client)
    assert worked(worker, client, id).triages == 1
    assert len(chat.messages) == 1


def test_above_the_cap_an_incident_is_listed_and_says_why(runtime: Runtime, chat: Chat) -> None:
    client = IncidentClient(runtime)
    client.settings = client.settings.model_copy(update={"triages_per_hour": 0})
    incident = worked(create_incident_worker(runtime, client, chat), client, bring(client, alert()))
    assert incident.brief == "" and "alerts.triages_per_hour" in incident.problem
    assert "alerts.triages_per_hour" in chat.messages[f"incident:{incident.id}:first"][0]


def test_who_may_not_read_there_does_not_see_the_incident(client: IncidentClient) -> None:
    id = bring(client, alert())
    stranger = Principal("svc:other", kind="service", surface="http")
    assert client.list(stranger) == []
    with pytest.raises(PolicyDenied, match="services-need-a-rule"):
        client.get(stranger, id)
    assert [each.id for each in client.list(ANA)] == [id]


def test_secrets_in_an_alert_are_not_kept(client: IncidentClient) -> None:
    secret = "ghp_" + "a1B2" * 9
    id = bring(client, alert(annotations={"summary": f"login failed with token {secret}"}))
    assert secret not in str(client.get(ANA, id).to_detailed_json())


@on_small_cluster
def test_what_is_found_without_the_lease_is_dropped(runtime: Runtime, client: IncidentClient) -> None:
    id = bring(client, alert())
    triage = IncidentTriage(runtime, client.incidents, client.settings)
    with pytest.raises(LeaseLost):
        triage.run(client.get(ANA, id), lambda _: False)
    incident = client.get(ANA, id)
    assert (incident.brief, incident.triages, [e.kind for e in incident.events]) == ("", 0, ["opened"])


def test_a_channel_whose_readers_may_not_see_it_hears_of_the_alert_alone(
    runtime: Runtime, client: IncidentClient, chat: Chat
) -> None:
    worker = create_incident_worker(runtime, client, chat, can_channel_see=lambda _channel, _answer: False)
    incident = worked(worker, client, bring(client, alert()))
    ((first,),) = chat.messages.values()
    assert first.split("\n")[:2] == [format_incident_headline(incident), HIDDEN_ANSWER_MESSAGE]
    assert "feature-store" in incident.brief and "feature-store" not in first


def test_a_first_message_whose_answer_was_lost_does_not_keep_its_old_words(
    runtime: Runtime, client: IncidentClient, chat: Chat
) -> None:
    id = bring(client, alert())
    chat.loses_answers = True
    assert create_incident_worker(runtime, client, chat).run_next_due_job(POST_JOB_KIND)
    incident = worked(create_incident_worker(runtime, client, chat), client, id)
    assert incident.triages == 1, "the triage goes on while the chat is away"
    chat.loses_answers = False
    make_due(client)
    assert worked(create_incident_worker(runtime, client, chat), client, id).triages == 1
    ((looking, *_, last),) = chat.messages.values()
    assert "Looking into it." in looking and "killed for memory" in last


def test_where_the_answer_is_not_kept_nobody_is_shown_the_brief(
    runtime: Runtime, client: IncidentClient, chat: Chat
) -> None:
    worker = create_incident_worker(runtime, client, chat)
    id = bring(client, alert())
    assert "feature-store" in worked(worker, client, id).brief
    with client.incidents.store.write() as connection:
        connection.exec_driver_sql("DELETE FROM turn")
    bring(client, alert("Another"))
    make_due(client)
    incident = worked(worker, client, id)
    assert (incident.brief, incident.problem) == ("", ANSWER_NOT_STORED_MESSAGE)
    assert "feature-store" not in str(incident.to_detailed_json())
    assert [(each.id, each.brief) for each in client.list(ANA)] == [(id, "")]
    last = chat.messages[f"incident:{id}:first"][-1]
    assert HIDDEN_ANSWER_MESSAGE in last and "feature-store" not in last


def test_of_many_names_the_timeline_keeps_as_many_as_the_database_holds(client: IncidentClient) -> None:
    id = bring(client, alert())
    with client.incidents.store.write() as connection:
        client.incidents.add_timeline_event(
            connection, id, "fixed", "a change", ", ".join(["person:somebody"] * 40)
        )
    assert len(client.get(ANA, id).events[-1].principal) == 256


def test_without_a_cluster_the_next_step_is_to_name_one(tmp_path: Path, cache: Path) -> None:
    with open_runtime(
        Settings({}),
        principal=ANA,
        state_dir=copy_installation(tmp_path / "state"),
        cache_dir=cache,
        environment={"KUBECONFIG": str(tmp_path / "none")},
    ) as runtime:
        client = IncidentClient(runtime)
        incident = worked(create_incident_worker(runtime, client), client, bring(client, alert()))
    assert incident.brief.endswith(NO_CLUSTER_STEP)


def test_an_answer_without_an_opening_sentence_still_ends_the_triage(tmp_path, cache, chat):
    with open_runtime(
        Settings({"alerts": {"channel": "C1"}}),
        principal=ANA,
        replay=DEMO,
        state_dir=copy_installation(tmp_path / "state"),
        cache_dir=cache,
        environment={},
        model=lambda: ScriptedModel(
            script=lambda _messages, _tools: Says("Note: I could not read the logs.")
        ),
    ) as runtime:
        client = IncidentClient(runtime)
        worker = create_incident_worker(runtime, client, chat)
        incident = worked(worker, client, bring(client, alert()))
    assert incident.brief.startswith(NO_SUMMARY_TEXT)
    assert NO_SUMMARY_TEXT in chat.messages[f"incident:{incident.id}:first"][-1].replace("\n", " ")


@on_small_cluster
def test_a_namespace_that_joins_during_the_triage_still_limits_the_readers(
    runtime: Runtime, client: IncidentClient
) -> None:
    incident = client.get(ANA, bring(client, alert()))
    assert bring(client, alert(labels={"namespace": "payroll"})) == incident.id
    IncidentTriage(runtime, client.incidents, client.settings).run(incident, lambda _: True)
    assert "payroll" in client.get(ANA, incident.id).namespaces
