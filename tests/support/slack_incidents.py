"""Posts an alert's incident to the Slack stand-in."""

from __future__ import annotations

from typing import Any

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.agent.runtime import Runtime
from interlock.core.identity import Principal
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.slack.audience import ChannelAudience
from interlock.surfaces.slack.poster import open_slack_poster
from tests.agent.incidents.conftest import webhook

CHANNEL = {"alerts": {"channel": "COPS"}}


def post_alerts(runtime: Runtime, *alerts: dict[str, Any], has_chat: bool = True) -> None:
    """Bring alerts, and do everything that follows at once."""
    client = IncidentClient(runtime)
    client.receive_alerts(extract_alerts(webhook(*alerts))[0].members, Principal("svc:am", kind="service"))
    with client.incidents.store.write() as connection:
        connection.exec_driver_sql(
            "UPDATE job SET due_at = '2000-01-01T00:00:00.000000+00:00' WHERE name LIKE 'inc%'"
        )
    audience = ChannelAudience(runtime)
    worker = create_incident_worker(
        runtime,
        client,
        open_slack_poster(runtime) if has_chat else None,
        can_channel_see=audience.can_all_readers_see,
        explain_hidden_triage=audience.explain_hidden_triage,
    )
    while worker.run_next_due_job():
        pass
