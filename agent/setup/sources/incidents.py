"""The data source for past incidents. A reader must be allowed to open each incident."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from interlock.agent.access.source_contract.source import Source
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.team.access import INCIDENTS_SYSTEM, can_read_incident
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins
from interlock.core.services.settings import collect_service_secrets
from interlock.core.settings import Settings


class IncidentSource(Source):
    """The source for the incidents in Interlock's own database."""

    name = INCIDENTS_SYSTEM
    tool_names = frozenset({"past_incidents"})

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the PagerDuty credentials."""
        pagerduty = settings.get_section(AlertsSettings).pagerduty
        return collect_service_secrets([pagerduty], environment) if pagerduty else ()

    def list_origins(self) -> Origins:
        """Return no origins. An incident has the origins of its triage, and the tool reports those itself."""
        return Origins()

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether the reader may open each incident that the calls read."""
        incident_ids = {incident_id for call in calls for incident_id in call.find_queries(INCIDENTS_SYSTEM)}
        return all(can_read_incident(self.runtime, reader, incident_id) for incident_id in incident_ids)


SOURCE = IncidentSource
