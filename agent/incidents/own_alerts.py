"""Describes an incident by some of its alerts, as if the others had never fired."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from itertools import groupby

from interlock.agent.incidents.incident import Incident, IncidentAlert, IncidentEvent
from interlock.agent.incidents.intake import END_NOTE, format_incident_title, format_joined_alerts
from interlock.agent.incidents.rules import rank_severity


def narrow_incident(incident: Incident, alerts: Sequence[IncidentAlert]) -> Incident:
    """Derive the title, the severity, the state and the alerts' events from at least one alert."""
    arrivals = sorted(alerts, key=lambda alert: (alert.joined_at, rank_severity(alert.severity)))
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
        alerts=tuple(alerts),
        events=tuple(sorted(events, key=lambda event: event.at)),
    )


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
        is_replaced = event.kind in ("opened", "joined") or (end_event and event.kind == "again")
        if event.kind == "resolved" and event.at >= joined_at:
            end_event = end_event or event
        elif event.at >= opened_at and not is_replaced:
            yield event
    if resolved_at:
        yield IncidentEvent(resolved_at, "resolved", end_event.text if end_event else END_NOTE)
