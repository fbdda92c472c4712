"""Links a change to its incident.

It checks whether an alert is still firing, and stores what was changed before the incident ended, which
later, similar incidents show.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from sqlalchemy import Connection

from interlock.agent.incidents.answers import IncidentServices, load_triage_answer
from interlock.agent.incidents.causes import is_alert_about_objects
from interlock.agent.incidents.fix import (
    Fix,
    build_executed_fix,
    describe_fix,
    is_change_part_of_incident,
    list_incident_changes,
)
from interlock.agent.incidents.incident import Incident, IncidentAlert, list_fix_change_ids
from interlock.agent.incidents.intake import format_incident_title
from interlock.agent.incidents.jobs import INCIDENT_JOB_KIND
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.approvals.record.changes import Change
from interlock.core.clusters.objects import ObjectRef
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.text.wording import truncate_with_ellipsis

_MAX_INCIDENTS = 200
_MAX_ALERT_NAME_LENGTH = 80


@dataclass(frozen=True)
class IncidentFix:
    """An incident, and what was changed before it ended."""

    incident: Incident
    fix: Fix | None


def list_incident_fixes(
    runtime: IncidentServices, incidents: IncidentStore, change: Change, requester: Principal
) -> list[IncidentFix]:
    """Return the fix of each incident of a change, searching at most `_MAX_INCIDENTS` incidents.

    `change` has a verdict that is not stored yet.
    """
    triaged_by = runtime.settings.get_section(AlertsSettings).principal
    incident_fixes = []
    for listed_incident in incidents.list(limit=_MAX_INCIDENTS):
        if not is_change_part_of_incident(change, listed_incident):
            continue
        incident = incidents.get(listed_incident.id)  # a list has no alerts
        stored_changes = list_incident_changes(runtime, incident, requester)
        changes = [other for other in stored_changes if other.id != change.id]
        changes = sorted([*changes, change], key=lambda other: other.requested_at)
        answer = load_triage_answer(runtime, incident, triaged_by)
        incident_fixes.append(IncidentFix(incident, build_executed_fix(runtime, incident, changes, answer)))
    return incident_fixes


def list_fix_alerts(
    incidents: IncidentStore, change: Change, fix_objects: Sequence[ObjectRef], *, is_fix: bool = True
) -> list[IncidentAlert]:
    """Return the alerts of the change's thread that are about one of `fix_objects`.

    If none is, and the change is meant as a fix, the incident's first alert counts.
    """
    incident_id = incidents.find_id_by_conversation(change.conversation) if change.conversation else None
    if incident_id is None:
        return []
    incident = incidents.get(incident_id)
    fix_alerts = [alert for alert in incident.alerts if is_alert_about_objects(alert, fix_objects)]
    if fix_alerts or not is_fix:
        return fix_alerts
    return [alert for alert in incident.alerts if format_incident_title(alert.to_alert()) == incident.title]


def describe_firing_alert(incidents: IncidentStore, change: Change, fix_objects: Sequence[ObjectRef]) -> str:
    """Name a firing alert of the change's thread that concerns the fix, or return ''."""
    fix_alerts = list_fix_alerts(incidents, change, fix_objects)
    alert = next((alert for alert in fix_alerts if alert.status == "firing"), None)
    if alert is None:
        return ""
    if alert.namespace not in ("", change.namespace):  # a reader of the change may not see that namespace
        return "an alert of another namespace"
    name = truncate_with_ellipsis(" ".join(alert.name.split()), _MAX_ALERT_NAME_LENGTH)
    return f"the alert {name}".rstrip()


def record_incident_fix(connection: Connection, incidents: IncidentStore, incident_fix: IncidentFix) -> None:
    """Store what was changed before the incident ended. What a person wrote is not overwritten."""
    incident = incident_fix.incident
    stored_fix = incident.fix or {}
    new_fix = incident_fix.fix.to_json() if incident_fix.fix else {}
    # A verdict can date the end before a change that was named.
    is_replaceable = bool(list_fix_change_ids(stored_fix)) or (
        new_fix and stored_fix.get("source") != "person"
    )
    if is_replaceable and new_fix != stored_fix:
        incidents.update_fields(connection, incident.id, fix=new_fix or None)
        if new_fix:
            incidents.add_timeline_event(
                connection,
                incident.id,
                "fixed",
                describe_fix(new_fix),
                str(new_fix["principal"]),
                list_fix_change_ids(new_fix),
            )
    schedule_incident_update(connection, incidents, incident.id)


def schedule_incident_update(connection: Connection, incidents: IncidentStore, incident_id: str) -> None:
    """Have the incident's first message brought up to date."""
    jobs = JobQueue(incidents.store, incidents.clock, "")
    jobs.schedule_job(connection, f"{INCIDENT_JOB_KIND}:{incident_id}", incidents.clock.now())
