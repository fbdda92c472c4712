"""Alerts of real senders, and the incidents that alerts become."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from interlock.agent.incidents.announcer import GROUPING_DELAY
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.jobs import POST_JOB_KIND
from interlock.agent.incidents.worker import IncidentWorker
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.agent.runtime import Runtime
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from interlock.surfaces.alerts.background import create_incident_worker
from tests.agent.incidents.conftest import webhook

ANA, SENDER = Principal("local:ana"), Principal("svc:alertmanager", kind="service", surface="http")
BEGAN = {"startsAt": "2026-11-19T02:40:00Z"}
OVER = {**BEGAN, "status": "resolved", "endsAt": "2026-11-19T02:55:00Z"}
AS_JSON = [{"labels": {"alertname": "Errors", "namespace": "checkout", "pod": pod}} for pod in "ab"]


def make_due(client: IncidentClient) -> None:
    """What waits for further alerts waits no longer."""
    with client.incidents.store.write() as connection:
        connection.exec_driver_sql(
            "UPDATE job SET due_at = '2000-01-01T00:00:00.000000+00:00', leased_until = NULL"
        )


def receive_alert(client: IncidentClient, alert: dict[str, Any]) -> str:
    return client.receive_alerts(extract_alerts(webhook(alert))[0].members, SENDER).incidents[0]


def pass_grouping_delay(client: IncidentClient) -> None:
    client.incidents.clock = FixedClock(client.incidents.clock.now() + GROUPING_DELAY)


def post_due_incidents(worker: IncidentWorker) -> None:
    while worker.run_next_due_job(POST_JOB_KIND):
        pass


def triage_alerts(runtime: Runtime, *alerts: dict[str, Any]) -> Incident:
    """The incident of these alerts once everything is done about it."""
    client = IncidentClient(runtime)
    id = client.receive_alerts(extract_alerts(webhook(*alerts))[0].members, SENDER).incidents[0]
    worker = create_incident_worker(runtime, client)
    while worker.run_next_due_job():
        pass
    return client.get(ANA, id)


def read_payload(name: str) -> Any:
    return json.loads((Path(__file__).parents[1] / "agent/incidents/senders" / f"{name}.json").read_text())
