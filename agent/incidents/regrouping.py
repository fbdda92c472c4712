"""Moves alerts from one incident to another, inside the caller's transaction."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from sqlalchemy import Connection, update

from interlock.agent.incidents.incident import Incident, IncidentAlert
from interlock.agent.incidents.intake import format_alert_names, format_incident_title, insert_incident
from interlock.agent.incidents.rules import choose_incident_channel, find_matching_triage_rule, rank_severity
from interlock.agent.incidents.settings import AlertsSettings, TriageRule
from interlock.agent.incidents.store import (
    MERGED_STATE,
    IncidentStore,
    update_alert_rows,
)
from interlock.core.clock import format_stored_time
from interlock.core.store.tables import incident as incident_table
from interlock.core.store.tables import incident_alert
from interlock.core.text.wording import format_count


@dataclass(frozen=True)
class AlertMover:
    """Moves alerts, and brings the fields and timelines of both incidents up to date."""

    incidents: IncidentStore
    connection: Connection
    settings: AlertsSettings

    def choose_channel(self, alerts: Sequence[IncidentAlert], cluster: str) -> str:
        """Return the channel that an incident of these alerts gets."""
        return choose_incident_channel([alert.to_alert() for alert in alerts], cluster, self.settings)

    def move_alerts(self, alerts: Sequence[IncidentAlert], source: Incident, target: Incident | None) -> str:
        """Move alerts to `target`, or to a new incident if it is None. Return the id of that incident."""
        if target:
            target_id = target.id
            self._add_joined_event(target_id, alerts)
        else:
            target_id = insert_incident(
                self.incidents,
                self.connection,
                alerts[0].to_alert(),
                source.cluster,
                self.incidents.clock.now(),
            )
            self.incidents.update_fields(
                self.connection, target_id, channel=self.choose_channel(alerts, source.cluster)
            )
        update_alert_rows(self.connection, alerts, incident=target_id)
        self._add_alert_fields(target_id, alerts, ())
        self._remove_alert_fields(source.id)
        note = f"{format_count(len(alerts), 'alert')} of another cause moved to {target_id}"
        self.incidents.add_timeline_event(self.connection, source.id, "note", note)
        return target_id

    def merge_incident(self, source: Incident, target: Incident) -> None:
        """Move all remaining alerts of `source` to `target`. The id of `source` then leads to `target`."""
        source = self.incidents.load(self.connection, source.id)
        self.connection.execute(
            update(incident_alert).where(incident_alert.c.incident == source.id).values(incident=target.id)
        )
        is_source = (incident_table.c.id == source.id) | (incident_table.c.merged_into == source.id)
        self.connection.execute(
            update(incident_table).where(is_source).values(state=MERGED_STATE, merged_into=target.id)
        )
        self._add_joined_event(target.id, source.alerts)
        self._add_alert_fields(target.id, source.alerts, source.namespaces)

    def _find_rules(self, alerts: Sequence[IncidentAlert], cluster: str) -> list[TriageRule]:
        return [find_matching_triage_rule(alert.to_alert(), cluster, self.settings.rules) for alert in alerts]

    def _add_joined_event(self, incident_id: str, alerts: Sequence[IncidentAlert]) -> None:
        text = f"{format_count(len(alerts), 'more alert')} of the same cause: {format_alert_names(alert.title for alert in alerts)}"
        self.incidents.add_timeline_event(self.connection, incident_id, "joined", text)

    def _add_alert_fields(
        self, incident_id: str, alerts: Sequence[IncidentAlert], more_namespaces: Sequence[str]
    ) -> None:
        incident = self.incidents.load(self.connection, incident_id)
        cares = {incident.care, *(rule.care for rule in self._find_rules(alerts, incident.cluster))}
        namespaces = (*incident.namespaces, *more_namespaces, *(alert.namespace for alert in alerts))
        self.incidents.update_fields(
            self.connection,
            incident_id,
            joined_at=format_stored_time(max(incident.joined_at, *(alert.joined_at for alert in alerts))),
            severity=min(incident.severity, *(alert.severity for alert in alerts), key=rank_severity),
            care="triage" if "triage" in cares else "list",
            namespaces=[*dict.fromkeys(filter(None, namespaces))],
        )

    def _remove_alert_fields(self, incident_id: str) -> None:
        """Describe an incident by its remaining alerts. Namespaces that its triage may quote are kept."""
        incident = self.incidents.load(self.connection, incident_id)
        titles = [format_incident_title(alert.to_alert()) for alert in incident.alerts]
        namespaces = [*dict.fromkeys(filter(None, (alert.namespace for alert in incident.alerts)))]
        if incident.conversation or incident.firing > len(incident.alerts):
            namespaces = [*incident.namespaces]
        self.incidents.update_fields(
            self.connection,
            incident_id,
            title=incident.title if incident.title in titles else titles[0],
            severity=min((alert.severity for alert in incident.alerts), key=rank_severity),
            namespaces=[*namespaces],
        )
