"""Loads the triage answer that an incident's brief (short summary) came from."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from datetime import datetime
from functools import reduce
from typing import Protocol

from interlock.agent.access.interfaces import CallsTools, HasApprovals, HasConversations, HasStore
from interlock.agent.access.visibility.audience import VisibilityServices
from interlock.agent.access.visibility.places import list_answer_places
from interlock.agent.answers.stored import StoredAnswer, parse_stored_answer
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.incident import Incident, IncidentEvent
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.clock import parse_time
from interlock.core.errors import Forbidden
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal

MAX_TURNS = 200
ANSWER_NOT_STORED_MESSAGE = "The answer of the triage is no longer stored, so nobody can say who may see it."


class IncidentServices(VisibilityServices, HasStore, HasConversations, HasApprovals, CallsTools, Protocol):
    """What showing an incident with its answers and fixes needs."""


def load_triage_answer(runtime: IncidentServices, incident: Incident, triaged_by: str) -> StoredAnswer:
    """Return the answer of the newest triage, or the later answer that revised it.

    The result is empty if the answer is no longer stored.
    """
    turns = _list_turns_since_last_triage(runtime, incident, triaged_by)
    return turns[0].answer if turns else parse_stored_answer({})


def load_triage_turn(runtime: IncidentServices, incident: Incident, triaged_by: str) -> Turn | None:
    """Return the conversation turn of the newest triage, or None if it is no longer stored."""
    turns = list_turns_since_triage(runtime, incident, triaged_by)
    return turns[0] if turns else None


def list_turns_since_triage(runtime: IncidentServices, incident: Incident, triaged_by: str) -> list[Turn]:
    """Return the newest triage or revision and the later turns of its thread, for any reader.

    Empty if it is not stored, or if the incident has fired again since.
    """
    return _list_turns_since_last_triage(runtime, incident, triaged_by) if incident.brief else []


def list_standing_findings(runtime: IncidentServices, incident: Incident, triaged_by: str) -> list[Turn]:
    """Return the findings that nothing has replaced, oldest first. The newest decides who sees them all."""
    turns = _list_turns(runtime, incident, triaged_by) if incident.brief else []
    return select_standing_findings(turns, incident.present_events, triaged_by, incident.hidden_turns)


def rewind_incident(runtime: IncidentServices, incident: Incident, at: datetime, triaged_by: str) -> Incident:
    """Return the incident with the timeline and the brief of the recurrence that includes `at`."""
    end = min(
        (event.at for event in incident.events if event.kind == "again" and event.at > at), default=None
    )
    if end is None:
        return incident
    incident = replace(incident, events=tuple(event for event in incident.events if event.at < end))
    start = incident.recurred_at or incident.opened_at
    turns = [
        turn for turn in _list_turns(runtime, incident, triaged_by) if start <= parse_time(turn.at) < end
    ]
    findings = select_standing_findings(turns, incident.present_events, triaged_by, incident.hidden_turns)
    return replace(incident, brief=join_briefs(findings))


def select_standing_findings(
    turns: Sequence[Turn], events: Sequence[IncidentEvent], triaged_by: str, hidden_turns: Collection[int]
) -> list[Turn]:
    """Return the findings of the recurrence that has these events.

    A model's triage of new alert names adds a finding. Another triage or a revision replaces a single finding. It is
    added to several, because nothing says which one it replaces. The fixed checks cover all alerts each time.
    """
    turns = [turn for turn in turns if _is_finding(turn, triaged_by)]
    event_times = [event.at for event in events if event.kind == "new_names"]
    added_numbers = {
        max((turn.number for turn in turns if parse_time(turn.at) <= at), default=0) for at in event_times
    }
    findings: list[Turn] = []
    for turn in turns:
        if turn.number in hidden_turns:
            continue
        is_added = len(findings) > 1 or turn.number in added_numbers
        if not is_added or turn.answer.mode == BUILT_IN_MODEL:
            findings.clear()
        findings.append(turn)
    return findings


def join_briefs(findings: Sequence[Turn]) -> str:
    """A repeated brief takes its last place, so that the newest finding ends the text."""
    briefs = dict.fromkeys(turn.answer.brief for turn in reversed(findings))
    return reduce(append_brief, reversed(briefs), "")


def append_brief(earlier_brief: str, later_brief: str) -> str:
    return " Later: ".join(filter(None, [earlier_brief, later_brief]))


def _list_turns_since_last_triage(
    runtime: IncidentServices, incident: Incident, triaged_by: str
) -> list[Turn]:
    turns = _list_turns(runtime, incident, triaged_by)
    turns = [turn for turn in turns if turn.number not in incident.hidden_turns]
    triage_positions = [position for position, turn in enumerate(turns) if _is_finding(turn, triaged_by)]
    return turns[triage_positions[-1] :] if triage_positions else []


def _is_finding(turn: Turn, triaged_by: str) -> bool:
    return turn.principal == triaged_by or is_revision(turn)


def is_revision(turn: Turn) -> bool:
    return bool(turn.answer.finding and turn.answer.finding.is_revision)


def _list_turns(runtime: IncidentServices, incident: Incident, triaged_by: str) -> list[Turn]:
    if not incident.conversation:
        return []
    owner = Principal(triaged_by, kind="service", surface=TRIAGE_SURFACE)
    try:
        return runtime.conversations.list_recent_turns(
            incident.conversation, owner, max_turns=MAX_TURNS, shared=True
        )
    except Forbidden:  # `alerts.principal` had another value at the time of the triage
        return []


def list_findings(runtime: IncidentServices, incident: Incident, triaged_by: str) -> list[Turn]:
    """Return the stored triages and revisions of all recurrences, oldest first, for any reader."""
    return [turn for turn in _list_turns(runtime, incident, triaged_by) if _is_finding(turn, triaged_by)]


def find_hidden_findings(
    findings: Sequence[Turn], can_see: Callable[[Sequence[CallRecord]], bool]
) -> frozenset[int]:
    """Return the numbers of the findings whose places `can_see` refuses."""
    places_by_number = {turn.number: list_answer_places(turn.answer) for turn in findings}
    return frozenset(number for number, places in places_by_number.items() if places and not can_see(places))


def hide_expired_triage(incident: Incident) -> Incident:
    """Hide the brief from everybody, because its evidence is unknown once its answer is no longer stored."""
    fix = incident.fix if incident.fix and incident.fix["source"] != "cluster" else None
    events = tuple(
        replace(event, text=ANSWER_NOT_STORED_MESSAGE) if _is_event_from_triage_answer(event) else event
        for event in incident.events
    )
    return replace(incident, brief="", problem=ANSWER_NOT_STORED_MESSAGE, fix=fix, events=events)


def _is_event_from_triage_answer(event: IncidentEvent) -> bool:
    """Return whether an event contains data that the triage read from a cluster.

    A fix that has a principal does not: a person wrote it, or it is a recorded change.
    """
    return event.kind in ("triaged", "revised", "recalled") or (
        event.kind in ("fixed", "earlier_fix") and not event.principal
    )
