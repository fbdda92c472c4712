"""Describes an incident by some of its alerts, as if the others had never fired."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from itertools import dropwhile, groupby

from pydantic import JsonValue

from interlock.agent.incidents.cut_groups import KEPT_LABELS, UNLISTED_SUMMARY
from interlock.agent.incidents.fix import Fix
from interlock.agent.incidents.incident import Incident, IncidentAlert, IncidentEvent
from interlock.agent.incidents.intake import END_NOTE, format_incident_title, format_joined_alerts
from interlock.agent.incidents.rules import rank_severity
from interlock.agent.incidents.store import MAX_LOADED_ALERTS


def narrow_incident(
    incident: Incident, own_alerts: Sequence[IncidentAlert], unlisted_alerts: Sequence[IncidentAlert]
) -> Incident:
    """Derive the title, the severity, the state and the alerts' events from at least one own alert.

    Unlisted alerts that may be anybody's keep the incident firing.
    """
    arrivals = sorted(own_alerts, key=lambda alert: (alert.joined_at, rank_severity(alert.severity)))
    alerts = [*(_mask_unlisted_alerts(alert, arrivals[0]) for alert in unlisted_alerts), *own_alerts]
    opened_at = arrivals[0].joined_at
    joined_at = arrivals[-1].joined_at
    firing_count = sum(alert.count for alert in alerts if alert.status == "firing")
    resolved_at = None
    if not firing_count:
        resolved_at = max(
            joined_at, *(alert.ends_at or incident.resolved_at or joined_at for alert in alerts)
        )
    events = [
        *_iter_arrival_events(arrivals),
        *_iter_other_events(incident, opened_at, joined_at, resolved_at),
    ]
    return replace(
        incident,
        state="firing" if firing_count else "resolved",
        title=format_incident_title(arrivals[0].to_alert()),
        severity=min((alert.severity for alert in alerts), key=rank_severity),
        opened_at=opened_at,
        joined_at=joined_at,
        resolved_at=resolved_at,
        firing=firing_count,
        alerts=tuple(alerts[:MAX_LOADED_ALERTS]),
        events=tuple(sorted(events, key=lambda event: event.at)),
        fix=_find_own_fix(incident, joined_at) if resolved_at and not incident.is_whole else incident.fix,
    )


def _mask_unlisted_alerts(unlisted_alert: IncidentAlert, own_alert: IncidentAlert) -> IncidentAlert:
    """Keep only the state. The number and the labels may be those of others."""
    return replace(
        own_alert,
        fingerprint=unlisted_alert.fingerprint,
        status=unlisted_alert.status,
        ends_at=unlisted_alert.ends_at,
        labels={name: value for name, value in own_alert.labels.items() if name in KEPT_LABELS},
        annotations={"summary": UNLISTED_SUMMARY, "description": unlisted_alert.annotations["description"]},
        payload={},
    )


def _find_own_fix(incident: Incident, joined_at: datetime) -> Mapping[str, JsonValue] | None:
    """A recurrence of other alerts has moved the fix to the timeline. `FixFilter` writes its text anew."""
    for event in dropwhile(lambda event: event.kind != "resolved" or event.at < joined_at, incident.events):
        if event.kind == "earlier_fix" and event.change_ids:
            return Fix("", "cluster", event.principal, event.change_ids).to_json()
    return incident.fix


def _iter_arrival_events(arrivals: Sequence[IncidentAlert]) -> Iterator[IncidentEvent]:
    first_alert, *later_alerts = arrivals
    yield IncidentEvent(
        first_alert.joined_at, "opened", f"{format_incident_title(first_alert.to_alert())} fires"
    )
    for joined_at, batch in groupby(later_alerts, key=lambda alert: alert.joined_at):
        yield IncidentEvent(joined_at, "joined", format_joined_alerts([alert.title for alert in batch]))


def _iter_other_events(
    incident: Incident, opened_at: datetime, joined_at: datetime, resolved_at: datetime | None
) -> Iterator[IncidentEvent]:
    """The ends and recurrences after the last of these alerts arrived may be those of others."""
    end_event = None
    for event in incident.events:
        is_replaced = event.kind in ("opened", "joined") or (
            end_event and event.kind in ("again", "earlier_fix")
        )
        if event.kind == "resolved" and event.at >= joined_at:
            end_event = end_event or event
        elif event.at >= opened_at and not is_replaced:
            yield event
    if resolved_at:
        yield IncidentEvent(resolved_at, "resolved", end_event.text if end_event else END_NOTE)
