"""The public data model of an incident. The same shape is used for display, `--json` output and HTTP."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Literal

from pydantic import JsonValue

from interlock.agent.incidents.settings import Care
from interlock.agent.intake.alerts.alert import Alert, AlertStatus, format_alert_title
from interlock.core.formats.json_view import JsonView
from interlock.core.store.conversations import INCIDENT_CONVERSATION_PREFIX

STORED_PAYLOAD_KEY = "__payload__"
"""The key of an alert's payload, as JSON text, in the column of its annotations."""
STORED_GROUP_KEY = "__group__"
"""The key of the id of an alert's group at its sender, in the same column."""
STORED_NAMESPACE_KEY = "__namespace__"
"""The key of the namespace that all unlisted alerts of a group have, in the same column."""
UNLISTED = "unlisted"
"""The `place` of the row that stands for the alerts beyond a cut list, and the annotation that counts them."""
SILENCE_HOURS = 25
"""A group that still fires repeats its webhook. This outlasts a daily repeat."""
UNCONFIRMED_END_NOTE = (
    f"unlisted alerts count as firing until their sender is silent for {SILENCE_HOURS} hours"
)
EventKind = Literal[
    "opened", "joined", "triaged", "revised", "not_triaged", "recalled", "resolved", "again", "fixed", "note",
    "new_names", "earlier_fix", "unconfirmed_end",
]  # fmt: skip


def list_fix_change_ids(fix: Mapping[str, JsonValue] | None) -> tuple[str, ...]:
    """A fix has no ids if a person typed it, the cluster showed it, or version 0.7 or earlier stored it."""
    return tuple(JsonView(fix or {}).get_string_list("changes"))


@dataclass(frozen=True)
class AlertCause:
    """What the checks found behind an alert. `roots` are objects as `namespace/name`, or an unreachable host; none means not found.

    `signature` names the way of failing if no change explains it. Alerts that fail in the same way may have a
    common cause outside the cluster.
    """

    roots: tuple[str, ...] = ()
    signature: str = ""


@dataclass(frozen=True)
class IncidentAlert:
    """One redacted alert of an incident. `cause` is None until it has been looked for."""

    fingerprint: str
    name: str
    status: AlertStatus
    severity: str
    starts_at: datetime
    joined_at: datetime
    ends_at: datetime | None
    labels: Mapping[str, str]
    annotations: Mapping[str, str]
    cause: AlertCause | None = None
    payload: Mapping[str, JsonValue] = field(default_factory=dict)
    count: int = 1
    """How many alerts this one stands for; see `cut_groups`."""
    may_be_anybodys: bool = False
    """True for unlisted alerts of unknown namespaces. Their labels are only those of a listed alert."""

    @property
    def title(self) -> str:
        return format_alert_title(self.name, self.labels)

    @property
    def namespace(self) -> str:
        return self.to_alert().label("namespace")

    def to_alert(self) -> Alert:
        return Alert(
            name=self.name,
            status=self.status,
            summary=self.annotations.get("summary", ""),
            description=self.annotations.get("description", ""),
            starts_at=self.starts_at,
            ends_at=self.ends_at,
            labels=dict(self.labels),
            annotations=dict(self.annotations),
            fingerprint=self.fingerprint,
            payload=self.payload,
        )

    def to_json(self) -> dict[str, JsonValue]:
        """Return the alert in the JSON shape that docs/reference/json.md describes."""
        return {
            "fingerprint": self.fingerprint,
            "name": self.name,
            "status": self.status,
            "severity": self.severity,
            "starts_at": self.starts_at.isoformat(),
            "ends_at": self.ends_at.isoformat() if self.ends_at else None,
            "labels": dict(self.labels),
            "annotations": dict(self.annotations),
        }


@dataclass(frozen=True)
class IncidentEvent:
    """One event in the timeline of an incident. `principal` is the actor, or '' if the event has no actor."""

    at: datetime
    kind: EventKind
    text: str
    principal: str = ""
    change_ids: tuple[str, ...] = ()
    """The changes that the text names. Only their readers may see it."""

    def to_json(self) -> dict[str, JsonValue]:
        """Return the event in its documented JSON shape."""
        return {"at": self.at.isoformat(), "kind": self.kind, "text": self.text, "principal": self.principal}


@dataclass(frozen=True)
class Incident:
    """A group of alerts about one problem, with everything that is known about that problem.

    `brief` summarizes the triage answer, and the full answer is stored in `conversation`. If there is no
    brief, `problem` gives the reason. `namespaces` lists the namespaces in the alerts and the answer.
    `view` says what a reader sees of it.
    """

    id: str
    state: AlertStatus
    title: str
    severity: str
    cluster: str
    namespaces: tuple[str, ...]
    opened_at: datetime
    joined_at: datetime
    resolved_at: datetime | None
    care: Care
    channel: str
    triages: int
    triaged_at: datetime | None
    conversation: str
    brief: str
    problem: str
    fix: Mapping[str, JsonValue] | None
    message: Mapping[str, JsonValue] | None
    replies: int
    firing: int
    alerts: tuple[IncidentAlert, ...] = field(default=())
    events: tuple[IncidentEvent, ...] = field(default=())
    hidden_turns: frozenset[int] = frozenset()
    """In one reader's view, the numbers of the findings that they may not see."""
    is_whole: bool = True
    """False in the view of a reader who may not read all its alerts, or the sources of all its findings."""

    @property
    def alert_count(self) -> int:
        return max(sum(alert.count for alert in self.alerts), self.firing)

    @property
    def thread_conversation(self) -> str:
        """The conversation of the thread and the triage. Unlike `conversation`, it is known before the triage."""
        return self.conversation or INCIDENT_CONVERSATION_PREFIX + self.id

    @property
    def recurred_at(self) -> datetime | None:
        """When the incident last fired again after an end. None if it never did, or the timeline is not loaded."""
        return max((event.at for event in self.events if event.kind == "again"), default=None)

    @property
    def present_events(self) -> list[IncidentEvent]:
        """The timeline since the incident last fired again."""
        recurred_at = self.recurred_at
        return [event for event in self.events if recurred_at is None or event.at >= recurred_at]

    @property
    def earlier_ended_at(self) -> datetime | None:
        """When the occurrence before the present one ended, if there is one."""
        ended_at = None
        earlier_ended_at = None
        for event in self.events:
            if event.kind == "resolved":
                ended_at = event.at
            elif event.kind == "again":
                earlier_ended_at = ended_at
        return earlier_ended_at

    @property
    def present_alerts(self) -> list[IncidentAlert]:
        """The alerts that joined since the earlier occurrence ended."""
        ended_at = self.earlier_ended_at
        return [alert for alert in self.alerts if ended_at is None or alert.joined_at > ended_at]

    @property
    def present_began_at(self) -> datetime:
        """The start of the present occurrence."""
        start_times = (alert.starts_at for alert in self.present_alerts)
        return min(start_times, default=self.recurred_at or self.opened_at)

    @property
    def began_at(self) -> datetime:
        """The start time of the first alert.

        If the alerts are not loaded, the time at which the first alert was received.
        """
        return min((alert.starts_at for alert in self.alerts), default=self.opened_at)

    @property
    def ended_at(self) -> datetime | None:
        """The end time of the last alert, or None while an alert is firing.

        If the alerts are not loaded, the time at which the incident was marked as resolved.
        """
        end_times = (alert.ends_at for alert in self.alerts if alert.ends_at)
        return max(end_times, default=self.resolved_at) if self.resolved_at else None

    def to_json(self) -> dict[str, JsonValue]:
        """Return the documented JSON shape of an incident in a list, without alerts and timeline."""
        return {
            "id": self.id,
            "state": self.state,
            "title": self.title,
            "severity": self.severity,
            "cluster": self.cluster,
            "namespaces": list(self.namespaces),
            "opened_at": self.opened_at.isoformat(),
            "resolved_at": self.resolved_at.isoformat() if self.resolved_at else None,
            "firing": self.firing,
            "brief": self.brief,
            "problem": self.problem,
            "fix": dict(self.fix) if self.fix else None,
            "conversation": self.conversation,
        }

    def to_detailed_json(self) -> dict[str, JsonValue]:
        """Return the documented JSON shape of a single incident, with its alerts and timeline."""
        return {
            **self.to_json(),
            "alerts": [alert.to_json() for alert in self.alerts],
            "timeline": [event.to_json() for event in self.events],
        }
