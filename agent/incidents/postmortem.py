"""Builds the postmortem of an incident from stored records.

It queries no cluster and no model, so the postmortem is the same a month later.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.answers.answer import DiagnosisOut
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.incidents.answers import join_briefs, list_standing_findings, list_turns_since_triage
from interlock.agent.incidents.fix import list_incident_changes, list_thread_changes
from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.ruled_out import list_confirmed_exclusions
from interlock.agent.incidents.store import IncidentStore
from interlock.core.clock import parse_time
from interlock.core.identity import Principal
from interlock.core.identity.display_names import DisplayNames, load_display_names

if TYPE_CHECKING:
    from interlock.agent.incidents.answers import IncidentServices
    from interlock.approvals.record.changes import Change

_LINK_ANNOTATION_KEYS = ("runbook_url", "runbook", "dashboard", "dashboard_url", "link")


@dataclass(frozen=True)
class PostmortemMoment:
    """One entry of the postmortem timeline. `principal` is the actor, or '' if the entry has no actor."""

    at: datetime
    text: str
    principal: str = ""
    is_own_time: bool = False
    """Whether Interlock's clock gave the time. On a recording, that is another clock than the cluster's."""
    change_id: str = ""
    """The change that `text` is about. A surface names it."""


@dataclass(frozen=True)
class Postmortem:
    """An incident with all stored records about it.

    `causes` are statements that the evidence supported at the time. `model_finding` is the summary that a
    language model gave at triage, or ''. `ruled_out` is empty unless the incident confirmed the diagnosis.
    """

    incident: Incident
    causes: Sequence[str]
    ruled_out: Sequence[str]
    timeline: Sequence[PostmortemMoment]
    changes: Sequence[Change]
    links: Mapping[str, str]
    evidence: Sequence[str]
    model_finding: str = ""
    symptom: str = ""
    names: DisplayNames = field(default_factory=DisplayNames)
    is_on_recording: bool = False

    def to_json(self) -> dict[str, JsonValue]:
        """Return the postmortem in the JSON shape that docs/reference/json.md describes."""
        return {
            "incident": self.incident.to_detailed_json(),
            "causes": list(self.causes),
            "ruled_out": list(self.ruled_out),
            "timeline": [
                {
                    "at": moment.at.isoformat(),
                    "text": f"{moment.change_id}: {moment.text}".removeprefix(": "),
                    "principal": moment.principal,
                }
                for moment in self.timeline
            ],
            "changes": [change.to_json() for change in self.changes],
            "links": dict(self.links),
            "evidence": list(self.evidence),
        }


def assemble_postmortem(
    runtime: IncidentServices, incident: Incident, reader: Principal, triaged_by: str
) -> Postmortem:
    """Assemble a postmortem from the records of an incident that `reader` may see, including its changes.

    `triaged_by` is the principal that owns the triage answer.
    """
    turns = list_turns_since_triage(runtime, incident, triaged_by)
    answer = turns[0].answer if turns else parse_stored_answer({})
    verdict = answer.verdict
    finding = answer.finding or Finding(causes=tuple(verdict.cause_chain if verdict else ()))
    concurrent_changes = list_incident_changes(runtime, incident, reader)
    changes = _select_own_changes(runtime, incident, reader, concurrent_changes)
    ruled_out = list_confirmed_exclusions(incident, turns[0], turns[1:], concurrent_changes) if turns else []
    moments = [
        *_iter_diagnosis_timeline_entries(verdict, incident),
        *_iter_suspect_timeline_entries(finding),
        *_iter_alert_timeline_entries(incident),
        *_iter_event_timeline_entries(incident),
        *_iter_change_timeline_entries(changes),
    ]
    standing_findings = list_standing_findings(runtime, incident, triaged_by)
    return Postmortem(
        incident=incident,
        causes=finding.causes,
        symptom=finding.symptom,
        ruled_out=ruled_out,
        names=load_display_names(runtime.store, runtime.people),
        timeline=sorted(moments, key=lambda moment: moment.at),
        changes=changes,
        is_on_recording=runtime.recording is not None,
        links=_collect_alert_links(incident),
        evidence=[f"{citation.id} {citation.tool} {citation.ref}" for citation in answer.evidence],
        model_finding="" if answer.is_built_in else join_briefs(standing_findings),
    )


def _select_own_changes(
    runtime: IncidentServices, incident: Incident, reader: Principal, changes: Sequence[Change]
) -> list[Change]:
    """Leave out the changes that were requested in the conversation of another incident, and not joined in this one's."""
    joined_ids = {change.id for change in list_thread_changes(runtime, incident, reader)}
    incidents = IncidentStore(runtime.store, runtime.clock)
    return [
        change
        for change in changes
        if not change.conversation
        or change.id in joined_ids
        or incidents.find_id_by_conversation(change.conversation) in (None, incident.id)
    ]


def _iter_diagnosis_timeline_entries(
    verdict: DiagnosisOut | None, incident: Incident
) -> Iterator[PostmortemMoment]:
    """Yield the timeline entries that the diagnosis read from the cluster.

    Its entry for the start of the alert is skipped, because the incident already has one.
    """
    alert_starts = {alert.starts_at.replace(microsecond=0) for alert in incident.alerts}
    for event in verdict.timeline if verdict else ():
        at = parse_time(event.at) if event.at else None
        is_alert_start = at in alert_starts and any(alert.name in event.text for alert in incident.alerts)
        if at and not is_alert_start:
            yield PostmortemMoment(at, event.text)


def _iter_suspect_timeline_entries(finding: Finding) -> Iterator[PostmortemMoment]:
    if finding.suspect:
        yield PostmortemMoment(finding.suspect.at, f"Suspect change: {finding.suspect.label}")
    if finding.suspect and finding.onset:
        yield PostmortemMoment(finding.onset, "The symptom began")


def _iter_alert_timeline_entries(incident: Incident) -> Iterator[PostmortemMoment]:
    for started_at in sorted({alert.starts_at for alert in incident.alerts}):
        names = dict.fromkeys(alert.title for alert in incident.alerts if alert.starts_at == started_at)
        yield PostmortemMoment(started_at, f"Alert {', '.join(names)} began")


def _iter_event_timeline_entries(incident: Incident) -> Iterator[PostmortemMoment]:
    for event in incident.events:
        if event.kind == "fixed" and event.change_ids:
            continue  # The changes have their own entries, and a later verdict can outdate this one.
        # Only the first sentence is needed, because the cause has its own section.
        text = f"triaged: {event.text.partition('. ')[0]}" if event.kind == "triaged" else event.text
        if event.kind == "earlier_fix":
            text = f"the previous time, {text}"
        yield PostmortemMoment(event.at, text, event.principal, is_own_time=True)


def _iter_change_timeline_entries(changes: Sequence[Change]) -> Iterator[PostmortemMoment]:
    for change in changes:
        build_moment = partial(PostmortemMoment, change_id=change.id)
        if change.is_scheduled:
            yield build_moment(change.requested_at, "Started by itself", is_own_time=True)
        else:
            yield build_moment(
                change.requested_at, "Requested", ", ".join(change.requesters), is_own_time=True
            )
        for decision in change.decisions:
            verdict = "Approved" if decision.verdict == "approve" else "Denied"
            yield build_moment(decision.at, verdict, decision.principal, is_own_time=True)
        opening = "Before the undo: " if change.was_undone else ""
        for milestone in change.follow_up.milestones if change.follow_up else ():
            yield build_moment(milestone.at, opening + milestone.text)


def _collect_alert_links(incident: Incident) -> dict[str, str]:
    named_urls = (
        (alert.name, alert.annotations.get(key)) for alert in incident.alerts for key in _LINK_ANNOTATION_KEYS
    )
    return {url: name for name, url in named_urls if url}
