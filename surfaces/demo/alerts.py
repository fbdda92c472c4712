"""Delivers the recorded alert to the demo's incidents, as a webhook would."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from interlock.agent.incidents.client import IncidentClient
from interlock.surfaces.alerts.background import create_incident_worker

if TYPE_CHECKING:
    from interlock.agent.intake.alerts.alert import Alert, AlertStatus
    from interlock.agent.runtime import Runtime


def has_alert_to_triage(runtime: Runtime) -> bool:
    """Return whether the recording has an alert that fires, while no incident does."""
    if runtime.recording is None or runtime.recording.alert is None:
        return False
    is_fixed = runtime.demo is not None and runtime.demo.state_file.read().is_fixed
    states: list[AlertStatus] = ["firing"] if runtime.demo else []
    return not is_fixed and not IncidentClient(runtime).incidents.list(states=states, limit=1)


def triage_recorded_alert(runtime: Runtime) -> None:
    """Deliver and triage the alert. Raises BadInput if it cannot be read."""
    client = IncidentClient(runtime)
    # Only a later start tells an alert that fires again from a repeated delivery.
    alerts = _list_deliveries(client, runtime.recorded_alert(), delay=timedelta(seconds=1))
    intake = client.receive_alerts(alerts, runtime.principal)
    worker = create_incident_worker(runtime, client)
    for _ in intake.incidents:
        worker.run_next_due_job()


def resolve_recorded_alert(runtime: Runtime, resolved_at: datetime) -> None:
    """Deliver the end of the alert, if its incident is firing."""
    client = IncidentClient(runtime)
    if not client.incidents.list(states=["firing"], limit=1):
        return
    alert = runtime.recorded_alert().copy_as_resolved(resolved_at)
    client.receive_alerts(_list_deliveries(client, alert, delay=timedelta()), runtime.principal)


def align_alert_with_recording(runtime: Runtime) -> None:
    """Let a delivered alert fire while the incident's recording applies, and end it while the recovery does."""
    assert runtime.demo
    if runtime.demo.state_file.read().is_fixed:
        resolve_recorded_alert(runtime, runtime.demo.recording.fix.alert_resolved_at)
    elif IncidentClient(runtime).incidents.list(limit=1) and has_alert_to_triage(runtime):
        triage_recorded_alert(runtime)


def _list_deliveries(client: IncidentClient, alert: Alert, *, delay: timedelta) -> list[Alert]:
    """Return the members of the alert. After an earlier delivery, they start `delay` after the newest start."""
    members = alert.members or (alert,)
    start_times = [
        known_alert.starts_at
        for incident in client.incidents.list(limit=1)
        for known_alert in client.incidents.get(incident.id).alerts
    ]
    if not start_times:
        return list(members)
    return [replace(member, starts_at=max(start_times) + delay) for member in members]
