"""Triages an incident to find out what is broken, since when, and what to do.

The triage runs as the configured service principal, and the policy applies to it as to any other principal.
Results are stored only while the job's lease is held, so only one of two processes reports. An incident is
triaged again when it fires again, when a more severe alert joins, or when an alert joins from another namespace
that is not known to have the same cause, up to three triages in total.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Protocol

from pydantic import JsonValue
from sqlalchemy import Connection

from interlock.agent.alerts.alert import Alert, build_alert_group
from interlock.agent.incidents.answers import IncidentServices, load_triage_answer
from interlock.agent.incidents.causes import collect_roots
from interlock.agent.incidents.fix import describe_fix, infer_incident_fix
from interlock.agent.incidents.incident import Incident, IncidentAlert
from interlock.agent.incidents.next_step import NO_CLUSTER_STEP, suggest_next_step
from interlock.agent.incidents.recall import describe_past_incident, find_similar_past_incident
from interlock.agent.incidents.rules import NAMESPACE_LABEL, rank_severity
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.question.model import Question
from interlock.agent.routing.target_cluster import find_alert_cluster
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.clock import format_stored_time
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import format_unread
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.messaging.events import AnswerEvent, Event
from interlock.core.store.evidence import EvidenceStore

LeaseCheck = Callable[[Connection], bool]
"""A function that returns whether this process still holds the lease of the incident's job.

It runs in the writing transaction.
"""
NO_SUMMARY_TEXT = "The answer has no summary. Open the incident to read it."
MAX_TRIAGES = 3
MAX_RECALL_CANDIDATES = 500
_MAX_NAMESPACES_PER_CAUSE = 2
MAX_TRIAGED_ALERTS = 20
"""Maximum number of alerts that one triage uses.

Further alerts of a storm add nothing for a diagnosis or a model. One alert of each name and namespace is
selected first.
"""


class TriageServices(IncidentServices, Protocol):
    """A triage also asks questions."""

    def ask(self, question: Question) -> Iterator[Event]: ...


class LeaseLost(InterlockError):
    """Another process has taken over this job. The results of this process are discarded."""


@dataclass(frozen=True)
class IncidentTriage:
    """Asks the runtime to diagnose incidents, and stores the answers."""

    runtime: TriageServices
    incidents: IncidentStore
    settings: AlertsSettings
    _running_ids: set[str] = field(default_factory=set, compare=False, repr=False)

    @property
    def principal(self) -> Principal:
        """The service principal that runs the triage."""
        return Principal(self.settings.principal, kind="service", surface=TRIAGE_SURFACE)

    def is_triage_due(self, incident: Incident) -> bool:
        """Return whether the incident needs a first or a repeated triage."""
        if incident.care != "triage" or incident.state != "firing" or incident.triages >= MAX_TRIAGES:
            return False
        return incident.triaged_at is None or _has_worsened_since_triage(incident, incident.triaged_at)

    def run(self, incident: Incident, holds_lease: LeaseCheck) -> None:
        """Triage the incident and store the result while the lease is held.

        If `alerts.triages_per_hour` is reached, skip the triage and store that reason on the incident.

        Raises LeaseLost if another process took over. Raises InterlockError if the triage failed; the reason
        is then stored on the incident.
        """
        started_at = self.incidents.clock.now()
        recent_triage_count = self.incidents.count_triages_since(started_at - timedelta(hours=1))
        recent_triage_count += len(self._running_ids)
        if recent_triage_count >= self.settings.triages_per_hour:
            reason = format_unread(
                f"{recent_triage_count} triages in the last hour (alerts.triages_per_hour)"
            )
            self._store_triage_failure(incident, holds_lease, reason)
            return
        conversation = incident.thread_conversation
        self._running_ids.add(incident.id)
        try:
            answer = self._ask_triage_question(incident, conversation)
        except InterlockError as error:
            hint = f"; {error.hint}" if error.hint else ""
            self._store_triage_failure(incident, holds_lease, format_unread(f"{error.message}{hint}"))
            raise
        finally:
            self._running_ids.discard(incident.id)
        self._store_triage_result(incident, holds_lease, conversation, answer, started_at)

    def find_and_store_fix(self, incident: Incident, holds_lease: LeaseCheck) -> None:
        """Find the fix that ended a resolved incident and store it. Do nothing if no record shows a fix.

        Changes that were named earlier are named anew, because later ones or their verdicts may differ.
        """
        if incident.fix and incident.fix["source"] == "person":
            return
        answer = JsonView(load_triage_answer(self.runtime, incident, self.settings.principal))
        fix = infer_incident_fix(self.runtime, incident, self.principal, answer)
        if fix is None or fix.to_json() == incident.fix or (incident.fix and fix.source != "change"):
            return
        with self.incidents.store.write() as connection:
            if holds_lease(connection):
                self.incidents.update_fields(connection, incident.id, fix=fix.to_json())
                self.incidents.add_timeline_event(
                    connection, incident.id, "fixed", describe_fix(fix.to_json()), fix.principal
                )

    def _ask_triage_question(self, incident: Incident, conversation: str) -> Mapping[str, JsonValue]:
        question = Question(
            "",
            self.principal,
            conversation,
            alert=combine_incident_alerts(incident),
            cluster=self._resolve_incident_cluster(incident),
            channel=incident.channel,
            shared=True,
            retry_key=f"triage:{incident.id}:{incident.triaged_at}",
        )
        answer: Mapping[str, JsonValue] = {}
        for event in self.runtime.ask(question):
            if isinstance(event, AnswerEvent):
                answer = event.answer
        return answer

    def _resolve_incident_cluster(self, incident: Incident) -> str:
        """Return the name of the incident's cluster.

        A cluster that is no longer configured is not replaced by the default cluster. For such a cluster,
        return '' if no cluster names are configured or the alerts have their own cluster label.
        """
        clusters = self.runtime.clusters
        if name := clusters.resolve_alias(incident.cluster):
            return name
        # An alert that has its own cluster label is rejected later by that label, with a hint about aliases.
        if not clusters.has_configured_names or find_alert_cluster(
            combine_incident_alerts(incident), clusters
        ):
            return ""
        return incident.cluster

    def _store_triage_result(
        self,
        incident: Incident,
        holds_lease: LeaseCheck,
        conversation: str,
        answer: Mapping[str, JsonValue],
        started_at: datetime,
    ) -> None:
        step = suggest_next_step(JsonView(answer), EvidenceStore(self.incidents.store), self.principal)
        if step and not self.runtime.clusters.names:
            step = NO_CLUSTER_STEP
        # An incident without a brief counts as not yet triaged.
        brief = " ".join(filter(None, [str(answer.get("brief") or NO_SUMMARY_TEXT), step]))
        namespaces = tuple(dict.fromkeys([*incident.namespaces, *_iter_evidence_namespaces(answer)]))
        triaged_incident = replace(incident, brief=brief, namespaces=namespaces)
        similar_incident = find_similar_past_incident(
            triaged_incident, self.incidents.list(states=["resolved"], limit=MAX_RECALL_CANDIDATES)
        )
        with self.incidents.lock_alerts() as connection:
            if not holds_lease(connection):
                raise LeaseLost(f"another process triages {incident.id}")
            # Alerts may have joined during the triage, and their namespaces also decide who sees the incident.
            current_namespaces = self.incidents.load(connection, incident.id).namespaces
            self.incidents.update_fields(
                connection,
                incident.id,
                brief=brief,
                problem="",
                conversation=conversation,
                triages=incident.triages + 1,
                triaged_at=format_stored_time(started_at),
                namespaces=[*dict.fromkeys([*namespaces, *current_namespaces])],
            )
            self.incidents.add_timeline_event(
                connection, incident.id, "triaged", brief, self.settings.principal
            )
            if similar_incident:
                self.incidents.add_timeline_event(
                    connection, incident.id, "recalled", describe_past_incident(similar_incident)
                )

    def _store_triage_failure(self, incident: Incident, holds_lease: LeaseCheck, reason: str) -> None:
        if incident.problem == reason:
            return
        with self.incidents.lock_alerts() as connection:
            if not holds_lease(connection):
                raise LeaseLost(f"another process triages {incident.id}")
            self.incidents.update_fields(connection, incident.id, problem=reason)
            self.incidents.add_timeline_event(
                connection, incident.id, "not_triaged", reason, self.settings.principal
            )


def combine_incident_alerts(incident: Incident) -> Alert:
    """Combine up to `MAX_TRIAGED_ALERTS` alerts of an incident into one alert group for the diagnosis.

    Only firing alerts are used, unless none is firing. One alert of each name and namespace comes first.
    """
    firing_alerts = [alert for alert in incident.alerts if alert.status == "firing"] or [*incident.alerts]
    selected_alerts = _sort_distinct_alerts_first(_drop_repeated_effects(firing_alerts))[:MAX_TRIAGED_ALERTS]
    return build_alert_group(
        [alert.to_alert() for alert in selected_alerts],
        omitted_count=len(firing_alerts) - len(selected_alerts),
    )


def _drop_repeated_effects(alerts: Sequence[IncidentAlert]) -> list[IncidentAlert]:
    """Of the alerts with one known cause, keep those of its own namespace and of a few others."""
    namespaces_by_root: dict[str, list[str]] = {}
    selected_alerts = []
    for alert in alerts:
        root = alert.cause.roots[0] if alert.cause and alert.cause.roots else ""
        namespaces = namespaces_by_root.setdefault(root, [])
        if not root or root.startswith(f"{alert.namespace}/") or alert.namespace in namespaces:
            selected_alerts.append(alert)
        elif len(namespaces) < _MAX_NAMESPACES_PER_CAUSE:
            namespaces.append(alert.namespace)
            selected_alerts.append(alert)
    return selected_alerts


def _sort_distinct_alerts_first(alerts: Sequence[IncidentAlert]) -> list[IncidentAlert]:
    """Sort alerts so that the first alert of each name and namespace comes before all others."""
    first_by_key = {(alert.name, alert.labels.get(NAMESPACE_LABEL)): alert for alert in reversed(alerts)}
    return sorted(
        alerts, key=lambda alert: first_by_key[alert.name, alert.labels.get(NAMESPACE_LABEL)] is not alert
    )


def _has_worsened_since_triage(incident: Incident, triaged_at: datetime) -> bool:
    """Return whether, since the last triage, the incident fired again or got a firing alert that is more
    severe, or is in a new namespace and not known to have the same cause.
    """
    if any(event.kind == "again" and event.at > triaged_at for event in incident.events):
        return True
    triaged_alerts = [alert for alert in incident.alerts if alert.joined_at <= triaged_at]
    triaged_roots = collect_roots(triaged_alerts)
    new_alerts = [
        alert for alert in incident.alerts if alert.joined_at > triaged_at and alert.status == "firing"
    ]
    worst_rank = min((rank_severity(alert.severity) for alert in triaged_alerts), default=99)
    triaged_namespaces = {alert.labels.get(NAMESPACE_LABEL) for alert in triaged_alerts}
    return any(
        rank_severity(alert.severity) < worst_rank
        or (
            alert.labels.get(NAMESPACE_LABEL) not in triaged_namespaces
            and not collect_roots([alert]) & triaged_roots
        )
        for alert in new_alerts
    )


def _iter_evidence_namespaces(answer: Mapping[str, JsonValue]) -> Iterable[str]:
    """Yield the namespaces from which the evidence of an answer was read."""
    for citation in JsonView(answer).get_children("evidence"):
        yield from filter(None, [citation.get_text("args", "namespace")])
        yield from (
            locator.get_text("namespace")
            for locator in citation.get_children("locators")
            if locator.get_text("namespace")
        )
