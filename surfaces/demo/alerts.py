"""Delivers the recorded alert to the demo's incidents, as a webhook would."""

from __future__ import annotations

from datetime import datetime
from typing import TYPE_CHECKING

from interlock.agent.incidents.client import IncidentClient
from interlock.surfaces.alerts.background import create_incident_worker

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime


def has_alert_to_triage(runtime: Runtime) -> bool:
    """Return whether the recording has an alert that still fires and was never delivered."""
    if runtime.recording is None or runtime.recording.alert is None:
        return False
    is_fixed = runtime.demo is not None and runtime.demo.state_file.read().is_fixed
    return not is_fixed and not IncidentClient(runtime).incidents.list(limit=1)


def triage_recorded_alert(runtime: Runtime) -> None:
    """Deliver and triage the alert. Raises BadInput if it cannot be read."""
    alert = runtime.recorded_alert()
    client = IncidentClient(runtime)
    intake = client.receive_alerts(alert.members or (alert,), runtime.principal)
    worker = create_incident_worker(runtime, client)
    for _ in intake.incidents:
        worker.run_next_due_job()


def resolve_recorded_alert(runtime: Runtime, resolved_at: datetime) -> None:
    """Deliver the end of the alert, if its incident is firing."""
    client = IncidentClient(runtime)
    if not client.incidents.list(states=["firing"], limit=1):
        return
    alert = runtime.recorded_alert().copy_as_resolved(resolved_at)
    client.receive_alerts(alert.members or (alert,), runtime.principal)
