"""An incident names what changed before it ended, and the undo of such a change carries a warning."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from sqlalchemy import delete

from interlock.agent.answers.turns import Turn
from interlock.agent.changes.follow_up.jobs import start_change_follow_up
from interlock.agent.changes.offers.requests import request_offered_change, request_undo
from interlock.agent.incidents.answers import load_triage_turn
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.recall import describe_past_incident
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.agent.runtime import Runtime
from interlock.agent.team.memory import IncidentMemory
from interlock.approvals.contract.model import Target, UndoRequest, WriteIntent
from interlock.approvals.gate.store import ChangeStore, serialize_write_intent
from interlock.approvals.record.follow_ups import FollowUpStore, Progress
from interlock.core.clock import SystemClock
from interlock.core.formats.canonical_json import Digest
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store import tables
from interlock.surfaces.incidents import format_incident_headline
from interlock.surfaces.postmortem import render_postmortem_markdown
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.changing import ANA
from tests.support.demo_runtime import opened, settings_in
from tests.support.follow_ups import FollowUpClock, build_seen_symptom, record_execution
from tests.support.incidents import BEGAN, OVER, triage_alerts

DEPLOYMENT = {"cluster": "replay", "kind": "Deployment", "namespace": "checkout"}
LABELS = {"service": "checkout-api"}
READER = '@id("reader") permit(principal == Interlock::Person::"local:ana", action == Interlock::Action::"read", resource);'
SENDER = '@id("sender") permit(principal == Interlock::Service::"svc:alertmanager", action, resource);'


@pytest.fixture
def runtime(tmp_path: Path, cache: Path) -> Iterator[Runtime]:
    settings = settings_in(tmp_path, READER + SENDER)
    settings["approvals"]["watch_seconds"] = 30
    with opened(tmp_path, cache, settings) as product:
        yield product


def scale_deployment(runtime: Runtime, name: str, conversation: str, namespace: str = "checkout") -> str:
    args = {**DEPLOYMENT, "namespace": namespace, "name": name, "replicas": 5}
    change = runtime.approvals.change_client.request_change(
        Principal(ANA), "scale", args, reason="load", conversation=conversation
    )
    record_execution(runtime, change.id)
    return change.id


def hold_change(runtime: Runtime, change_id: str) -> None:
    symptom = build_seen_symptom()
    start_change_follow_up(runtime.store, change_id, symptom)
    clock = FollowUpClock(runtime)
    for minutes in (0.1, 1, 0.6):
        change = clock.passes(minutes, change_id)
    assert change.follow_up.stage == "held"


def reload_incident(runtime: Runtime, incident: Incident) -> Incident:
    return IncidentClient(runtime).incidents.get(incident.id)


@pytest.mark.system
def test_an_edit_of_another_service_from_another_thread_is_not_named(runtime: Runtime) -> None:
    incident = triage_alerts(runtime, alert(labels=LABELS, **BEGAN))
    related_id = scale_deployment(runtime, "checkout-api", "cv_other")
    thread_id = scale_deployment(runtime, "feature-store", incident.conversation, "ml-platform")
    unrelated_id = scale_deployment(runtime, "ledger-api", "cv_other")
    incident = triage_alerts(runtime, alert(labels=LABELS, **OVER))
    hold_change(runtime, unrelated_id)
    expected_text = f"changed before it ended: scale checkout-api to 5 ({related_id}); scale feature-store to 5 ({thread_id})"
    assert describe_past_incident(reload_incident(runtime, incident)).endswith(expected_text)


@pytest.mark.system
def test_an_unrelated_change_alone_only_coincides_with_the_end(runtime: Runtime) -> None:
    incident = triage_alerts(runtime, alert(labels=LABELS, **BEGAN))
    change_id = scale_deployment(runtime, "ledger-api", "cv_other")
    hold_change(runtime, change_id)
    assert reload_incident(runtime, incident).fix is None
    incident = triage_alerts(runtime, alert(labels=LABELS, **OVER))
    assert describe_past_incident(incident).endswith(
        f"changed before it ended: scale ledger-api to 5 ({change_id})"
    )


@pytest.mark.system
def test_a_good_verdict_gives_a_change_no_credit(runtime: Runtime) -> None:
    incident = triage_alerts(runtime, alert(labels=LABELS, **BEGAN))
    change_id = scale_deployment(runtime, "checkout-api", incident.conversation)
    start_change_follow_up(runtime.store, change_id, build_seen_symptom())
    clock = FollowUpClock(runtime)
    clock.passes(0.1, change_id)
    incident = triage_alerts(runtime, alert(labels=LABELS, **OVER))
    assert "changed before it ended: scale checkout-api" in describe_past_incident(incident)
    for minutes in (1, 1, 0.6):
        clock.passes(minutes, change_id)
    assert "changed before it ended: scale checkout-api" in describe_past_incident(
        reload_incident(runtime, incident)
    )
    (occurrence,) = IncidentMemory(runtime, Principal(ANA)).list_occurrences()
    progress, _ = FollowUpStore(runtime.store, SystemClock()).get(change_id)
    assert change_id in occurrence.fix and progress.verdict_text in occurrence.changes[0]


def test_the_headline_names_the_alerts_that_fire_now(runtime: Runtime) -> None:
    client = IncidentClient(runtime)

    def receive_and_format_headline(*alerts: dict) -> str:
        (group,) = extract_alerts(webhook(*alerts))
        client.receive_alerts(group.members, Principal(ANA))
        (incident,) = client.incidents.list(limit=5)
        return format_incident_headline(client.incidents.get(incident.id))

    warning = alert("CertificateExpiresSoon", labels={"severity": "warning"})
    headline = receive_and_format_headline(alert("WebDown", **BEGAN), warning)
    assert headline.startswith("Firing: WebDown") and headline.endswith("also CertificateExpiresSoon")
    headline = receive_and_format_headline(warning, alert("WebDown", **OVER))
    assert headline.startswith("Firing: CertificateExpiresSoon in checkout (warning)")
    assert "WebDown" not in headline


def test_only_the_undo_of_a_change_that_ended_its_symptom_warns(runtime: Runtime) -> None:
    clock = SystemClock()
    for stage, replicas in (("held", 3), ("not_helped", 4)):
        change_id = scale_deployment(runtime, "ledger-api", "cv_1")
        inverse = UndoRequest("scale", {**DEPLOYMENT, "name": "ledger-api", "replicas": replicas})
        intent = WriteIntent(
            Target("replay", "deployments.apps", "", ""), Digest("0"), "patch", "1", {}, inverse
        )
        follow_ups = FollowUpStore(runtime.store, clock)
        with ChangeStore(runtime.store, runtime.audit, clock).open_transaction(change_id) as transaction:
            transaction.update_columns(intent=serialize_write_intent(intent))
            follow_ups.create_follow_up(transaction.connection, change_id)
            progress = Progress().copy_with_milestone(stage, clock.now(), "Verdict.")
            follow_ups.save(transaction.connection, change_id, progress, ended=True)
        undo, _ = request_undo(runtime, Principal(ANA), change_id)
        assert ("the fault may return" in undo.reason) is (stage == "held")


@pytest.mark.system
def test_a_postmortem_rules_causes_out_only_while_the_incident_confirms_the_diagnosis(
    runtime: Runtime,
) -> None:
    incident = triage_alerts(runtime, alert(labels=LABELS, **BEGAN))
    client = IncidentClient(runtime)
    triage_turn = load_triage_turn(runtime, incident, client.settings.principal)
    ThreadStore(runtime.store, SystemClock()).get_or_create_conversation(
        Thread("C1", "1"), incident.conversation
    )

    def list_ruled_out() -> list[str]:
        return list(client.build_postmortem(Principal(ANA), incident.id).ruled_out)

    def record_stage(change_id: str, stage: str) -> None:
        follow_ups = FollowUpStore(runtime.store, SystemClock())
        progress = Progress().copy_with_milestone(stage, SystemClock().now(), "Verdict.")
        with runtime.store.write() as connection:
            follow_ups.create_follow_up(connection, change_id)
            follow_ups.save(connection, change_id, progress, ended=True)

    def add_answer(**fields: object) -> None:
        turn = Turn(incident.conversation, "why?", {**triage_turn.answer_json, **fields})
        runtime.conversations.add_turn(turn, Principal(ANA), shared=True)

    def delete_later_answers() -> None:
        with runtime.store.write() as connection:
            connection.execute(delete(tables.turn).where(tables.turn.c.question == "why?"))

    assert list_ruled_out() == []
    offered_change, _ = request_offered_change(runtime, Principal(ANA), triage_turn.reference, 0)
    record_execution(runtime, offered_change.id)
    record_stage(offered_change.id, "not_helped")
    assert list_ruled_out() == []
    record_stage(offered_change.id, "held")
    add_answer()
    assert any("ledger-api" in statement for statement in list_ruled_out())

    other_verdict = {**triage_turn.answer_json["verdict"], "category": "network"}
    for fields in (
        {"about": ["Deployment checkout/ledger-api"]},
        {"verdict": other_verdict},
        {"mode": "model"},
    ):
        add_answer(**fields)
        assert list_ruled_out() == []
        delete_later_answers()
    assert list_ruled_out()

    record_stage(scale_deployment(runtime, "ledger-api", incident.conversation), "held")
    markdown = render_postmortem_markdown(client.build_postmortem(Principal(ANA), incident.id))
    assert markdown.partition("## Ruled out")[2].strip().startswith("Nothing is listed")
