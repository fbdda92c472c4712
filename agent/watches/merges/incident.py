"""Opens the incident of a harmful merge, and resolves it when its workloads have recovered.

The incident is not triaged, because a triage could request a change. A real alert that joins it is triaged as usual.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime

from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.answers import IncidentServices
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.watches import Watch
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.identity import Principal
from interlock.core.store.conversations import generate_conversation_id


def build_alerts_principal(runtime: IncidentServices) -> Principal:
    principal_id = runtime.settings.get_section(AlertsSettings).principal
    return Principal(principal_id, kind="service", surface=TRIAGE_SURFACE)


def open_merge_incident(runtime: IncidentServices, recovery_watch: Watch, report: Turn) -> str:
    """Open or join an incident, once, and return its id. The alerts' principal must be able to see the report."""
    principal = build_alerts_principal(runtime)
    client = IncidentClient(runtime)
    incident_id = client.store_own_alert(_build_alert(recovery_watch), recovery_watch.cluster, principal)
    incident = client.incidents.get(incident_id)
    if incident.care == "list" and not incident.conversation:
        # A copy, because the incident's readers may not see what people write in the report's thread.
        conversation = generate_conversation_id()
        runtime.conversations.add_turn(replace(report, conversation=conversation, key=""), principal)
        with runtime.store.write() as connection:
            client.incidents.update_fields(
                connection, incident_id, conversation=conversation, brief=report.answer.brief
            )
    return incident_id


def resolve_merge_incident(runtime: IncidentServices, recovery_watch: Watch, now: datetime) -> None:
    alert = _build_alert(recovery_watch).copy_as_resolved(now)
    IncidentClient(runtime).store_own_alert(alert, recovery_watch.cluster, build_alerts_principal(runtime))


def _build_alert(watch: Watch) -> Alert:
    """It names no pull request, because whoever may read the namespace sees an alert."""
    assert watch.merge
    ref = watch.merge.harmed[0]
    name = f"{ref} got worse after a merge"  # alerts with one name would be grouped as a storm
    labels = {"alertname": name, "severity": "warning", "namespace": ref.namespace}
    return Alert(
        name=name,
        status="firing",
        labels={**labels, ref.kind.lower(): ref.name},
        fingerprint=watch.id,
    )
