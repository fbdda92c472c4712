"""The interface through which surfaces deliver alerts and read the resulting incidents.

Every read returns the view of `view`, which holds only what the reader may see.
"""

from __future__ import annotations

import logging
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING

from pydantic import JsonValue
from sqlalchemy import Connection

from interlock.agent.incidents.fix import Fix, describe_fix
from interlock.agent.incidents.grouping import compute_alert_fingerprint
from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.intake import AlertDelivery, AlertIntake, IntakeSummary
from interlock.agent.incidents.settings import AlertsSettings, TriageRule
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.incidents.view import IncidentViewer, build_incident_request
from interlock.agent.intake.alerts.alert import Alert, AlertStatus
from interlock.agent.intake.alerts.pagerduty import fetch_incident_labels
from interlock.agent.intake.routing.target_cluster import find_alert_cluster
from interlock.core.audit.chain import Record
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError, PolicyDenied
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import Job, JobQueue
from interlock.core.policy import authorize
from interlock.core.store.group_commit import GroupCommitter

if TYPE_CHECKING:
    from interlock.agent.incidents.answers import IncidentServices
    from interlock.agent.incidents.postmortem import Postmortem

_PAGE_SIZE = 200
_LOG = logging.getLogger(__name__)
MAX_FIX_CHARACTERS = 500


class IncidentClient:
    """Receives alerts and gives policy-checked access to the incidents of a runtime."""

    def __init__(self, runtime: IncidentServices) -> None:
        self._runtime = runtime
        self.settings = runtime.settings.get_section(AlertsSettings)
        self.incidents = IncidentStore(runtime.store, SystemClock())
        jobs = JobQueue(runtime.store, self.incidents.clock, "alerts")
        intake = AlertIntake(self.incidents, jobs, self.settings, self._resolve_alert_cluster)
        self._committer = GroupCommitter(self.incidents.lock_alerts, partial(self._ingest_and_audit, intake))

    def receive_alerts(
        self, alerts: Sequence[Alert], sender: Principal, *, is_authenticated: bool = False
    ) -> IntakeSummary:
        """Store the alerts that `sender` delivered, and write the delivery to the audit log.

        `is_authenticated` says that a service proved its right to send alerts. All further work runs in the background.

        Raises StoreFailed if the alerts could not be stored.
        """
        delivery = AlertDelivery(self._redact_alerts(alerts), sender.id, is_authenticated)
        summary, record = self._committer.commit_request(delivery)
        self._runtime.audit.written(record)
        return summary

    def _ingest_and_audit(
        self, intake: AlertIntake, connection: Connection, deliveries: Sequence[AlertDelivery]
    ) -> list[tuple[IntakeSummary, Record]]:
        summaries = intake.ingest_deliveries(connection, deliveries)
        entries = []
        for delivery, summary in zip(deliveries, summaries, strict=True):
            audit_fields: dict[str, JsonValue] = {
                "principal": delivery.sender,
                "alerts": len(delivery.alerts),
                "incidents": list(summary.incidents),
                "dropped": summary.dropped,
            }
            entries.append(("alerts.received", audit_fields))
        records = self._runtime.audit.append_all_in(connection, entries)
        return list(zip(summaries, records, strict=True))

    def end_silent_group(self, group_id: str, job: Job, jobs: JobQueue) -> None:
        intake = AlertIntake(self.incidents, jobs, self.settings, self._resolve_alert_cluster)
        with self.incidents.lock_alerts() as connection:
            if not jobs.has_lease(connection, job):  # News of the group has just deleted the job.
                return
            incident_ids = intake.end_silent_group(connection, group_id)
            records = [
                self._runtime.audit.append_in(connection, "incident.expired", {"incident": id})
                for id in incident_ids
            ]
        for record in records:
            self._runtime.audit.written(record)

    def store_own_alert(self, alert: Alert, cluster: str, sender: Principal) -> str:
        """Store an alert that Interlock raised itself, without a triage. Return the id of its incident, or ''."""
        settings = self.settings.model_copy(update={"rules": (TriageRule(care="list"),)})
        jobs = JobQueue(self._runtime.store, self.incidents.clock, "alerts")
        intake = AlertIntake(self.incidents, jobs, settings, lambda _: cluster)
        delivery = AlertDelivery(self._redact_alerts([alert]), sender.id)
        with self.incidents.lock_alerts() as connection:
            [(_, record)] = self._ingest_and_audit(intake, connection, [delivery])
        self._runtime.audit.written(record)
        return self.incidents.find_id_by_fingerprint(compute_alert_fingerprint(alert))

    def fetch_pagerduty_labels(self, incident: str) -> Mapping[str, str]:
        """Fetch the labels of a PagerDuty incident.

        The result is empty if `alerts.pagerduty` is not set or the API call fails.
        """
        access = self.settings.pagerduty
        try:
            return (
                fetch_incident_labels(access, self._runtime.environment, incident)
                if access and incident
                else {}
            )
        except InterlockError as error:
            _LOG.warning(
                "an alert is taken without its labels: %s", self._runtime.redactor.clean_text(error.message)
            )
            return {}

    def get(self, principal: Principal, id: str) -> Incident:
        """Return one incident with its alerts and timeline. The id of a merged incident leads to its successor.

        Raises NotFound if there is no such incident. Raises PolicyDenied if the principal may see none of it.
        """
        incident = self.incidents.get(self.incidents.resolve_merged_id(id))
        view = IncidentViewer.from_reader(self._runtime, principal).restrict_incident(incident)
        if view:
            return view
        requests = (build_incident_request(incident.cluster, name) for name in incident.namespaces or ("",))
        decisions = (authorize(self._runtime.policy, principal, request) for request in requests)
        rule = next((decision.rule for decision in decisions if not decision.allowed), "evidence")
        hint = "an incident is shown to those who may read the namespace of one of its alerts"
        raise PolicyDenied(f"you may not see {id}", rule=rule, hint=hint)

    def list(
        self, principal: Principal, *, states: Collection[AlertStatus] = (), limit: int = 50
    ) -> list[Incident]:
        """Return the incidents that the principal may see. Incidents with the newest alerts come first."""
        views = islice(self.iter_views(principal, states=states), limit)
        return sorted(views, key=lambda view: view.joined_at, reverse=True)

    def iter_views(
        self,
        principal: Principal,
        *,
        states: Collection[AlertStatus] = (),
        before: str = "",
        words: Collection[str] = (),
    ) -> Iterator[Incident]:
        """Yield the principal's view of each incident that `IncidentStore.list` selects."""
        viewer = IncidentViewer.from_reader(self._runtime, principal)
        # The reader's alerts may have ended while others still fire.
        stored_states = () if "resolved" in states else states
        while page := self.incidents.list(states=stored_states, limit=_PAGE_SIZE, before=before, words=words):
            yield from filter(None, (viewer.restrict_incident(row, states=states) for row in page))
            if len(page) < _PAGE_SIZE:
                return
            before = page[-1].id

    def get_whole(self, principal: Principal, id: str) -> Incident:
        """Return an incident as `get` does, but raise PolicyDenied if the principal may read only a part."""
        view = self.get(principal, id)
        if not view.is_whole:
            hint = "ask somebody who may read all its namespaces and the evidence of its finding"
            raise PolicyDenied(f"you may not see everything that {id} rests on", rule="evidence", hint=hint)
        return view

    def record_fix(self, principal: Principal, id: str, text: str) -> None:
        """Store a person's description of the fix for an incident.

        The fix is shown when a similar incident occurs.

        Raises BadInput if the text is empty or too long. Raises NotFound or PolicyDenied as `get_whole` does.
        """
        fix_text = self._runtime.redactor.clean_text(" ".join(text.split()))
        if not fix_text or len(fix_text) > MAX_FIX_CHARACTERS:
            raise BadInput(f"say what was changed, in 1 to {MAX_FIX_CHARACTERS} characters")
        id = self.get_whole(principal, id).id
        fix = Fix(fix_text, "person", principal.id).to_json()

        def store_fix(connection: Connection) -> None:
            self.incidents.update_fields(connection, id, fix=fix)
            self.incidents.add_timeline_event(connection, id, "fixed", describe_fix(fix), principal.id)

        self._runtime.audit.append(
            "incident.fixed", {"principal": principal.id, "incident": id}, beside=store_fix
        )

    def build_postmortem(self, principal: Principal, id: str) -> Postmortem:
        """Build the postmortem of an incident from the stored records.

        Raises NotFound or PolicyDenied as `get` does.
        """
        from interlock.agent.incidents.postmortem import assemble_postmortem

        return assemble_postmortem(self._runtime, self.get(principal, id), principal, self.settings.principal)

    def _resolve_alert_cluster(self, alert: Alert) -> str:
        clusters = self._runtime.clusters
        return find_alert_cluster(alert, clusters) or clusters.default

    def _redact_alerts(self, alerts: Sequence[Alert]) -> Sequence[Alert]:
        """Remove secrets from the labels, annotations and payloads of the alerts.

        People and templates write those fields.

        All alerts are redacted as one document, which takes a tenth of the time of redacting each alert
        separately.
        """
        alert_documents: list[JsonValue] = [
            {"labels": {**alert.labels}, "annotations": {**alert.annotations}, "payload": {**alert.payload}}
            for alert in alerts
        ]
        redacted, _ = self._runtime.redactor.clean_value({"alerts": alert_documents})
        redacted_alerts = view_json(redacted).get_children("alerts")
        return [
            _apply_redacted_fields(alert, redacted_alert)
            for alert, redacted_alert in zip(alerts, redacted_alerts, strict=True)
        ]


def _apply_redacted_fields(alert: Alert, redacted: JsonView) -> Alert:
    labels, annotations = redacted.get_string_map("labels"), redacted.get_string_map("annotations")
    return replace(
        alert,
        name=labels.get("alertname", alert.name),
        labels=labels,
        annotations=annotations,
        payload=redacted.get_child("payload").raw,
    )
