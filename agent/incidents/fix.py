"""Finds the fix that ended an incident.

The fix consists of the changes that Interlock executed in the incident's thread or for its objects. Without
any, it is a change that only coincides in time, and is labeled accordingly. A fix that a person wrote takes
priority over both and is not overwritten.

A change that ran after the incident's end is left out.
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
from interlock.approvals.record.follow_ups import FollowUpStore, SymptomToEnd
from interlock.approvals.record.request_phrases import describe_change_request, unwrap_pull_request_action
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.clock import format_time, parse_time
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal

if TYPE_CHECKING:
    from interlock.agent.incidents.answers import IncidentServices
    from interlock.approvals.record.changes import Change

TOOL = "recent_changes"
MAX_LOOKBACK_MINUTES = 43_200
_CLOCK_TOLERANCE = timedelta(seconds=2)
_CONTROLLER_EVENT_REASON = "ScalingReplicaSet"
"""The reason of events from the Deployment controller. These events only repeat the line of the rollout."""


@dataclass(frozen=True)
class Fix:
    """The fix that ended an incident.

    `source` shows how reliable it is: a person's statement, an executed change, or a cluster change that
    happened before the end.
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
    """Describe a fix in one line.

    The wording shows whether the fix is certain or only coincided with the end of the incident.
    """
    prefix = "changed before it ended" if fix["source"] == "cluster" else "fixed by"
    return f"{prefix}: {fix['text']}"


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


def build_executed_fix(
    runtime: IncidentServices, incident: Incident, changes: Sequence[Change], answer: Answer
) -> Fix | None:
    """Name those of the incident's changes that may have ended it, the thread's first. None if there are none.

    `changes` are oldest first. One from another conversation counts only if it concerns an object that
    the alerts or `answer`, the answer of the triage, name. If the answer names none, a good verdict is enough.
    Without a good verdict, the changes only coincide with the incident's end.
    """
    subject_names = _collect_subject_names(incident, answer)
    thread_changes = []
    other_changes = []
    for change in _select_possible_fixes(runtime, incident, changes):
        needs_no_subject = not subject_names or (has_good_verdict(change) and not answer.about)
        if change.conversation == incident.thread_conversation:
            thread_changes.append(change)
        elif needs_no_subject or not subject_names.isdisjoint(_collect_change_names(runtime, change)):
            other_changes.append(change)
    fix_changes = [*thread_changes, *other_changes]
    is_confirmed = any(map(has_good_verdict, fix_changes))
    if is_confirmed:  # A change that was meant to end nothing gets no share of the credit.
        follow_ups = FollowUpStore(runtime.store, runtime.clock)
        fix_changes = [change for change in fix_changes if follow_ups.get(change.id)[1] != SymptomToEnd()]
    return build_fix_from_changes(fix_changes, "change" if is_confirmed else "cluster")


def infer_incident_fix(
    runtime: IncidentServices, incident: Incident, principal: Principal, answer: Answer
) -> Fix | None:
    """Return the fix that ended a resolved incident, or None if no record shows one.

    `answer` is the answer of its triage.
    """
    changes = list_incident_changes(runtime, incident, principal)
    changes = [change for change in changes if not has_run_before_recurrence(runtime, incident, change)]
    if executed_fix := build_executed_fix(runtime, incident, changes, answer):
        return executed_fix
    if cluster_fix := _find_cluster_fix(runtime, incident, principal, answer, changes):
        return cluster_fix
    return build_fix_from_changes(_select_possible_fixes(runtime, incident, changes), "cluster")


def has_good_verdict(change: Change) -> bool:
    return change.follow_up is not None and change.follow_up.stage in ("gone", "held")


def build_fix_from_changes(changes: Sequence[Change], source: Literal["change", "cluster"]) -> Fix | None:
    if not changes:
        return None
    requesters = dict.fromkeys(requester for change in changes for requester in change.requesters)
    text = "; ".join(map(describe_fix_change, changes))
    return Fix(text, source, ", ".join(requesters), tuple(change.id for change in changes))


def _select_possible_fixes(
    runtime: IncidentServices, incident: Incident, changes: Sequence[Change]
) -> list[Change]:
    changes = [change for change in changes if not has_run_before_recurrence(runtime, incident, change)]
    if incident.resolved_at is None:
        return [change for change in changes if change.follow_up and change.follow_up.stage == "held"]
    possible_fixes = filter(_is_possible_fix, changes)
    return [change for change in possible_fixes if not _find_late_write(runtime, incident, change)]


def has_run_before_recurrence(runtime: IncidentServices, incident: Incident, change: Change) -> bool:
    if incident.recurred_at is None:
        return False
    written_at = FollowUpStore(runtime.store, runtime.clock).find_write_time(change.id)
    merged_at = change.follow_up.find_stage_time("merged", "synced") if change.follow_up else None
    return (merged_at or written_at or change.requested_at) < incident.recurred_at


def _find_late_write(runtime: IncidentServices, incident: Incident, change: Change) -> datetime | None:
    """Return when a change ran, if the incident or its symptom had ended by then."""
    follow_ups = FollowUpStore(runtime.store, runtime.clock)
    written_at = follow_ups.find_write_time(change.id)
    ended_at = incident.ended_at
    if ended_at and ended_at < incident.opened_at:  # the sender's clock is behind ours
        ended_at = incident.resolved_at
    if written_at is None or ended_at is None:
        return None
    progress, _ = follow_ups.get(change.id)
    follow_up = change.follow_up or progress
    written_at = min(written_at, follow_up.changed_at or written_at)
    if follow_up.gone_at:
        return written_at if written_at > ended_at else None
    written_at = follow_up.find_stage_time("merged") or written_at
    was_seen_ended = progress.present_state is not None and progress.present_state.has_ended
    is_late = follow_up.ran_after_recovery or (was_seen_ended and not follow_up.has_bad_verdict)
    return written_at if is_late or written_at > ended_at else None


def _is_possible_fix(change: Change) -> bool:
    """Return whether a change took effect, and nothing shows that something else ended the symptom.

    A pull request has no effect before it is merged. A failed change counts once a later one has completed it.
    """
    follow_up = change.follow_up
    if follow_up is None:
        return change.state == "SUCCEEDED" and not (change.outcome and change.outcome.pull_request)
    if follow_up.gone_at and follow_up.stage != "not_helped":
        return True
    if follow_up.replaced_by or follow_up.is_symptom_gone:
        return False
    return follow_up.stage not in ("opened", "closed", "not_helped")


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
        if written_at := _find_late_write(runtime, incident, change):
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
