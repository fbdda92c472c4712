"""Finds the fix that ended an incident.

The fix is a change that Interlock executed, or else the last change in the cluster before the incident ended.
The second kind only coincides in time, and is labeled accordingly. A fix that a person wrote takes priority
over both and is not overwritten.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Literal

from pydantic import JsonValue

from interlock.agent.answers.offers import describe_change_request
from interlock.agent.incidents.incident import Incident
from interlock.core.clock import format_time, parse_time
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.identity import Principal

if TYPE_CHECKING:
    from interlock.agent.incidents.answers import IncidentServices
    from interlock.approvals.state.changes import Change

TOOL = "recent_changes"
MAX_LOOKBACK_MINUTES = 43_200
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

    def to_json(self) -> dict[str, JsonValue]:
        """Return the fix in the form in which it is stored and shown."""
        return {"text": self.text, "source": self.source, "principal": self.principal}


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

    These were requested in its conversation, or in its cluster and namespaces while it was open. Only the
    newest 200 changes are searched.
    """
    approvals = runtime.approvals
    if approvals is None:
        return []
    return [
        change
        for change in reversed(approvals.change_client.list_visible_changes(principal, limit=200))
        if is_change_part_of_incident(change, incident)
    ]


def is_change_part_of_incident(change: Change, incident: Incident) -> bool:
    """Return whether a change was requested in the incident's conversation, or in its cluster and namespaces
    while it was open.
    """
    if incident.conversation and change.conversation == incident.conversation:
        return True
    is_same_location = change.cluster == incident.cluster and change.namespace in incident.namespaces
    return is_same_location and incident.opened_at <= change.requested_at <= (
        incident.resolved_at or change.requested_at
    )


def build_fix_from_change(change: Change) -> Fix:
    """Build the `Fix` that names a change as the fix of an incident."""
    return Fix(
        f"{describe_change_request(change.action, change.args)} ({change.id})",
        "change",
        ", ".join(change.requesters),
    )


def _is_possible_fix(change: Change) -> bool:
    """Return whether a change took effect and is not known to have failed to help.

    A pull request has no effect before it is merged.
    """
    stage = change.follow_up.stage if change.follow_up else None
    if change.state != "SUCCEEDED" or stage in ("opened", "closed", "not_helped"):
        return False
    return stage is not None or not (change.outcome and change.outcome.pull_request)


def infer_incident_fix(
    runtime: IncidentServices, incident: Incident, principal: Principal, answer: JsonView
) -> Fix | None:
    """Return the fix that ended a resolved incident, or None if no record shows one.

    `answer` is the answer of its triage.
    """
    executed_changes = [
        change for change in list_incident_changes(runtime, incident, principal) if _is_possible_fix(change)
    ]
    if executed_changes:
        return build_fix_from_change(executed_changes[-1])
    subject_names, ended_at = answer.get_string_list("about"), incident.ended_at
    if ended_at is None or not subject_names:
        return None
    window = runtime.clock.now() - incident.began_at
    minutes = min(max(int(window / timedelta(minutes=1)) + 1, 1), MAX_LOOKBACK_MINUTES)
    try:
        evidence = runtime.calls(principal, incident.conversation, cluster=incident.cluster).call_tool(
            TOOL, {"minutes": minutes}
        )
    except InterlockError:
        return None  # if the cluster does not respond now, the fix stays unknown
    data = view_json(evidence.data)
    known_times = frozenset(moment.get_text("at") for moment in answer.get_children("verdict", "timeline"))
    change_text = find_last_change_in_window(
        data.get_string_list("lines"), incident.began_at, ended_at, subject_names, known_times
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
