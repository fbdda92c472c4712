"""Finds what was changed before an incident ended. The record calls that its fix, but nothing says what ended it.

These are the changes that Interlock made in the incident's thread or for its objects, with the changes of others that
their verdicts list. Without any, it is the cluster's last change of those objects. What a person wrote is not overwritten.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Literal

from pydantic import JsonValue

from interlock.agent.answers.answer import Answer
from interlock.agent.incidents.causes import build_alert_scope
from interlock.agent.incidents.incident import Incident
from interlock.agent.investigation.names import parse_object_ref
from interlock.approvals.record.follow_ups import FollowUp, FollowUpStore
from interlock.approvals.record.request_phrases import describe_change_request, unwrap_pull_request_action
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.clock import format_time, parse_time
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal
from interlock.core.text.wording import join_first_names

if TYPE_CHECKING:
    from interlock.agent.incidents.answers import IncidentServices
    from interlock.approvals.record.changes import Change

FIX_PREFIX = "changed before it ended: "
NOTE_PREFIX = "a person noted: "
TOOL = "recent_changes"
MAX_LOOKBACK_MINUTES = 43_200
_MAX_FOREIGN_CHANGES = 5
_CLOCK_TOLERANCE = timedelta(seconds=2)
_CONTROLLER_EVENT_REASON = "ScalingReplicaSet"
"""The reason of events from the Deployment controller. These events only repeat the line of the rollout."""


@dataclass(frozen=True)
class Fix:
    """What was changed before an incident ended.

    `source` is a person's statement, Interlock's record of changes, or the cluster.
    """

    text: str
    source: Literal["person", "change", "cluster"]
    principal: str = ""
    change_ids: tuple[str, ...] = ()

    def to_json(self) -> dict[str, JsonValue]:
        """Return the fix in the form in which it is stored and shown."""
        fix: dict[str, JsonValue] = {"text": self.text, "source": self.source, "principal": self.principal}
        return {**fix, "changes": [*self.change_ids]} if self.change_ids else fix


def describe_fix(fix: Mapping[str, JsonValue]) -> str:
    """A team note is a person's own sentence, and may name no change at all."""
    return f"{NOTE_PREFIX if 'note' in fix else FIX_PREFIX}{fix['text']}"


def list_incident_changes(
    runtime: IncidentServices, incident: Incident, principal: Principal
) -> list[Change]:
    """Return the changes that belong to an incident and that `principal` may see, oldest first.

    These were requested or joined in its conversation, as on its page, or were requested in its cluster and
    namespaces while it was open. For the latter, only the newest 200 changes are searched.
    """
    if runtime.approvals is None:
        return []
    changes = {change.id: change for change in reversed(list_thread_changes(runtime, incident, principal))}
    for change in reversed(runtime.approvals.change_client.list_visible_changes(principal, limit=200)):
        if change.conversation != incident.thread_conversation and is_change_part_of_incident(
            change, incident
        ):
            changes[change.id] = change
    return sorted(changes.values(), key=lambda change: change.requested_at)


def list_thread_changes(
    runtime: IncidentServices, incident: Incident, principal: Principal
) -> Sequence[Change]:
    """Return the changes of the incident's conversation, newest first. A request gives the change that it joined."""
    if runtime.approvals is None:
        return []
    client = runtime.approvals.change_client
    return client.list_visible_changes(principal, limit=200, conversation=incident.thread_conversation)


def is_change_part_of_incident(change: Change, incident: Incident) -> bool:
    """Return whether a change was requested in the incident's conversation, or in its cluster and namespaces
    while it was open.
    """
    if change.conversation == incident.thread_conversation:
        return True
    is_same_location = change.cluster == incident.cluster and change.namespace in incident.namespaces
    return is_same_location and incident.opened_at <= change.requested_at <= (
        incident.resolved_at or change.requested_at
    )


def describe_fix_change(change: Change) -> str:
    return f"{describe_change_request(change.action, change.args)} ({change.id})"


def describe_changes(changes: Sequence[Change]) -> str:
    """Name our changes, and those of others that their verdicts list."""
    foreign_changes: dict[str, None] = {}
    for change in changes:
        foreign_changes |= dict.fromkeys(change.follow_up.foreign_changes if change.follow_up else ())
    foreign_text = join_first_names([*reversed(foreign_changes)], _MAX_FOREIGN_CHANGES)
    has_unread_changes = any(change.follow_up and change.follow_up.has_unread_changes for change in changes)
    doubt = "perhaps changes that could not be read" if has_unread_changes else ""
    return "; ".join(filter(None, [*map(describe_fix_change, changes), foreign_text, doubt]))


def find_made_time(change: Change) -> datetime | None:
    """Return when a change reached its target, or None if it has not. A pull request does so when it is synced."""
    follow_up = change.follow_up or FollowUp()
    if change.outcome and change.outcome.pull_request:
        return follow_up.find_stage_time("synced")
    if change.outcome and change.outcome.changed is False:
        return None
    # The follow-up never dates a write after its own clock, which in the demo is that of the recording.
    return min(filter(None, [change.written_at, follow_up.changed_at]), default=None)


def select_changes_before(changes: Sequence[Change], ended_at: datetime) -> list[Change]:
    """Return the changes that were made before an end, and before the measured end of their own symptom."""
    start_by_id = {change.id: _find_effect_start(change) for change in changes}
    earlier_changes = [
        change for change in changes if start_by_id[change.id] and not _is_late(change, ended_at)
    ]
    return sorted(earlier_changes, key=lambda change: start_by_id[change.id] or change.requested_at)


def build_executed_fix(
    runtime: IncidentServices, incident: Incident, changes: Sequence[Change], answer: Answer
) -> Fix | None:
    """Name those of the incident's changes that were made before it ended. None if there are none.

    One from another conversation counts only if it concerns an object that the alerts or `answer`, the answer of the
    triage, name.
    """
    subject_names = _collect_subject_names(incident, answer)
    related_changes = []
    for change in _select_incident_changes(incident, changes):
        is_in_thread = change.conversation == incident.thread_conversation
        if is_in_thread or not subject_names or subject_names & _collect_change_names(runtime, change):
            related_changes.append(change)
    return build_fix_from_changes(related_changes)


def infer_incident_fix(
    runtime: IncidentServices, incident: Incident, principal: Principal, answer: Answer
) -> Fix | None:
    """Return what was changed before a resolved incident ended, or None if no record shows anything.

    `answer` is the answer of its triage.
    """
    changes = list_incident_changes(runtime, incident, principal)
    changes = [change for change in changes if not has_run_before_recurrence(incident, change)]
    if executed_fix := build_executed_fix(runtime, incident, changes, answer):
        return executed_fix
    if cluster_fix := _find_cluster_fix(runtime, incident, principal, answer, changes):
        return cluster_fix
    return build_fix_from_changes(_select_incident_changes(incident, changes))


def build_fix_from_changes(changes: Sequence[Change]) -> Fix | None:
    if not changes:
        return None
    requesters = dict.fromkeys(requester for change in changes for requester in change.requesters)
    # The principal stands for the whole text, and the cluster does not record who made a change.
    has_foreign_changes = any(
        change.follow_up and change.follow_up.may_have_foreign_changes for change in changes
    )
    principal = "" if has_foreign_changes else ", ".join(requesters)
    return Fix(describe_changes(changes), "change", principal, tuple(change.id for change in changes))


def has_run_before_recurrence(incident: Incident, change: Change) -> bool:
    if incident.recurred_at is None:
        return False
    return (_find_effect_start(change) or change.requested_at) < incident.recurred_at


def _select_incident_changes(incident: Incident, changes: Sequence[Change]) -> list[Change]:
    ended_at = _find_incident_end(incident)
    changes = [change for change in changes if not has_run_before_recurrence(incident, change)]
    return select_changes_before(changes, ended_at) if ended_at else []


def _find_incident_end(incident: Incident) -> datetime | None:
    is_sender_behind = incident.ended_at is not None and incident.ended_at < incident.opened_at
    return incident.resolved_at if is_sender_behind else incident.ended_at


def _find_effect_start(change: Change) -> datetime | None:
    """A pull request can act from its merge on, before its sync is seen."""
    merged_at = change.follow_up.find_stage_time("merged") if change.follow_up else None
    return merged_at or find_made_time(change)


def _is_late(change: Change, ended_at: datetime) -> bool:
    """A merge is noticed minutes later, so its time is not compared with a measured end."""
    symptom_ended_at = change.follow_up.symptom_ended_at if change.follow_up else None
    is_merge = bool(change.outcome and change.outcome.pull_request)
    if symptom_ended_at and change.follow_up and change.follow_up.is_symptom_gone and not is_merge:
        ended_at = min(ended_at, symptom_ended_at + _CLOCK_TOLERANCE)
    started_at = _find_effect_start(change)
    return started_at is not None and started_at > ended_at


def _collect_subject_names(incident: Incident, answer: Answer) -> set[tuple[str, str]]:
    """Return the namespace and name of the incident's objects. It is empty if no triage or alert names one."""
    subject_names = _parse_object_names(answer.about) or list_alerted_names(incident)
    if not subject_names:
        return set()
    return subject_names | {
        (alert.namespace, value) for alert in incident.alerts for value in alert.labels.values()
    }


def list_alerted_names(incident: Incident) -> set[tuple[str, str]]:
    return {
        (alert.namespace, name)
        for alert in incident.alerts
        for names in build_alert_scope(alert).names_by_kind.values()
        for name in names
    }


def _parse_object_names(subjects: Sequence[str]) -> set[tuple[str, str]]:
    return {(ref.namespace, ref.name) for ref in map(parse_object_ref, subjects) if ref}


def _collect_change_names(runtime: IncidentServices, change: Change) -> set[tuple[str, str]]:
    """Return the namespace and name of the objects that a change writes, and of those with its symptom."""
    change_names = set()
    for step in list_request_steps(change.action, change.args):
        _, args = unwrap_pull_request_action(*step)
        change_names.add((args.get_text("namespace"), args.get_text("name")))
    _, symptom = FollowUpStore(runtime.store, runtime.clock).get(change.id)
    if symptom:
        change_names |= _parse_object_names(symptom.subjects)
    if symptom and symptom.measured:
        change_names.add((symptom.measured.probe.namespace, symptom.measured.probe.workload))
    return change_names


def _find_cluster_fix(
    runtime: IncidentServices,
    incident: Incident,
    principal: Principal,
    answer: Answer,
    changes: Sequence[Change],
) -> Fix | None:
    alerted_names = [f" {namespace}/{name} " for namespace, name in list_alerted_names(incident)]
    subject_names = answer.about or alerted_names
    ended_at = incident.ended_at
    if ended_at is None or not subject_names:
        return None
    for change in changes:  # The cluster shows Interlock's own late write too.
        if (written_at := _find_effect_start(change)) and _is_late(change, ended_at):
            ended_at = min(ended_at, written_at - _CLOCK_TOLERANCE)
    began_at = incident.recurred_at or incident.began_at
    window = runtime.clock.now() - began_at
    minutes = min(max(int(window / timedelta(minutes=1)) + 1, 1), MAX_LOOKBACK_MINUTES)
    try:
        evidence = runtime.calls(principal, incident.conversation, cluster=incident.cluster).call_tool(
            TOOL, {"minutes": minutes}
        )
    except InterlockError:
        return None  # if the cluster does not respond now, the fix stays unknown
    data = view_json(evidence.data)
    known_times = frozenset(moment.at for moment in (answer.verdict.timeline if answer.verdict else ()))
    change_text = find_last_change_in_window(
        data.get_string_list("lines"), began_at, ended_at, subject_names, known_times
    )
    return Fix(change_text, "cluster") if change_text else None


def find_last_change_in_window(
    lines: Sequence[str],
    began_at: datetime,
    ended_at: datetime,
    subject_names: Collection[str],
    known_times: Collection[str],
) -> str:
    """Return the newest change to one of the named objects between `began_at` and `ended_at`, or ''.

    `lines` has a heading and then the changes, newest first. A change at one of `known_times` is skipped,
    because it led to the problem and did not end it. `ScalingReplicaSet` events are skipped too.
    """
    for line in lines[1:]:
        at, _, text = line.partition(" ")
        is_relevant = (
            _CONTROLLER_EVENT_REASON not in text
            and any(name in text for name in subject_names)
            and at not in known_times
        )
        if is_relevant and began_at <= parse_time(at) <= ended_at:
            return f"{text}, at {format_time(parse_time(at))}"
    return ""
