"""Lets a later answer replace the finding of its conversation. The model judges whether the cause is another.

An incident has readers outside its thread. So it takes only an answer that its own triage could have given, and that
its whole channel sees. A revision in a private channel is only for its members.

An answer that cites chat messages, or that was given in a direct message, revises no incident. The timeline
keeps both findings.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace

from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.access.visibility.places import list_answer_places
from interlock.agent.answers.answer import Answer
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.stored import FINDING_FIELD
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.follow_up.incident_link import schedule_incident_update
from interlock.agent.incidents.answers import join_briefs, list_standing_findings, load_triage_turn
from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.intake.quotes import CHAT_TOOL
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.services import TurnServices
from interlock.core.clock import SystemClock
from interlock.core.errors import StoreFailed
from interlock.core.store.erasure import PRIVATE_FINDING_TEXT

KEPT_FINDING_NOTICE = (
    "the incident keeps its earlier finding: this answer is unverified, or not for all its readers"
)


def mark_as_revision(
    runtime: TurnServices, inquiry: Inquiry, finding: Finding, answer: Answer, stored_turn: Turn
) -> Turn | None:
    """Return the turn to store as a revision, or None if it may not be one."""
    if not (answer.claims and answer.claims[0].verified):
        return None
    with suppress(StoreFailed):
        incident = _find_incident(runtime, inquiry)
        if incident is None or _can_publish(runtime, inquiry, incident, stored_turn):
            finding_json = finding.model_dump(mode="json", exclude_defaults=True) | {"is_revision": True}
            return replace(stored_turn, answer_json={**stored_turn.answer_json, FINDING_FIELD: finding_json})
    return None


def revise_incident(runtime: TurnServices, inquiry: Inquiry, answer: Answer) -> None:
    """Give the conversation's incident the brief of a stored revision. Raises StoreFailed."""
    incident = _find_incident(runtime, inquiry)
    if incident is None:
        return
    incidents = IncidentStore(runtime.store, SystemClock())
    triaged_by = runtime.settings.get_section(AlertsSettings).principal
    findings = list_standing_findings(runtime, incident, triaged_by)
    brief = join_briefs(findings)
    is_private = any(list_answer_places(finding.answer) for finding in findings)
    event_text = PRIVATE_FINDING_TEXT if is_private else f"Revised: {answer.brief}"
    with incidents.store.write() as connection:
        incidents.update_fields(connection, incident.id, brief=brief)
        incidents.add_timeline_event(connection, incident.id, "revised", event_text, inquiry.asker.id)
        schedule_incident_update(connection, incidents, incident.id)


def _find_incident(runtime: TurnServices, inquiry: Inquiry) -> Incident | None:
    incidents = IncidentStore(runtime.store, SystemClock())
    incident_id = incidents.find_id_by_conversation(inquiry.conversation)
    return incidents.get(incident_id) if incident_id else None


def _can_publish(runtime: TurnServices, inquiry: Inquiry, incident: Incident, stored_turn: Turn) -> bool:
    triage_principal = runtime.settings.get_section(AlertsSettings).build_triage_principal(incident.channel)
    # The timeline keeps the earlier brief. The answer inherits that one's readers only if it has seen it.
    if load_triage_turn(runtime, incident, triage_principal.id) not in inquiry.previous_turns:
        return False
    cites_chat = any(
        citation.tool == CHAT_TOOL and not (locator.kind == "query" and locator.system == "changes")
        for citation in stored_turn.answer.evidence
        for locator in citation.locators
    )
    if cites_chat:
        return False
    readers = [triage_principal, *inquiry.question.list_audience()]
    return all(can_see_answer(runtime, reader, stored_turn.answer) for reader in readers)
