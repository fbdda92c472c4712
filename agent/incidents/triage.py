"""Triages an incident to find out what is broken, since when, and what to do.

The triage runs as the configured service principal, and the policy applies to it as to any other principal.
Results are stored only while the job's lease is held, so only one of two processes reports. An incident is
triaged again when it fires again, when an alert with a new name or a higher severity joins, or when an alert joins
from another namespace that is not known to have the same cause. Alerts that arrive together share a triage.

In a storm, which has several namespaces or over 20 alerts, a triage also covers the names of the next five
minutes that the checks trace to the same cause. The earlier finding stays, and further ones are added as
"Later".
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Protocol

from sqlalchemy import Connection

from interlock.agent.access.visibility.audience import UNCHECKED_RIGHTS, can_all_read_namespace
from interlock.agent.access.visibility.call_records import compact_call_records
from interlock.agent.access.visibility.places import list_answer_places, omit_place_calls
from interlock.agent.answers.answer import Answer
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.agent.incidents.answers import (
    IncidentServices,
    append_brief,
    join_briefs,
    list_standing_findings,
    load_triage_answer,
)
from interlock.agent.incidents.causes import collect_roots
from interlock.agent.incidents.fix import describe_fix, infer_incident_fix
from interlock.agent.incidents.incident import Incident, IncidentAlert, list_fix_change_ids
from interlock.agent.incidents.intake import format_alert_names
from interlock.agent.incidents.next_step import NO_CLUSTER_STEP, suggest_next_step
from interlock.agent.incidents.recall import describe_past_incident, find_similar_past_incident
from interlock.agent.incidents.rules import NAMESPACE_LABEL, find_matching_triage_rule, rank_severity
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.incidents.view import IncidentViewer
from interlock.agent.intake.alerts.alert import Alert, build_alert_group
from interlock.agent.intake.model import Question
from interlock.agent.intake.routing.target_cluster import find_alert_cluster
from interlock.core.clock import format_stored_time
from interlock.core.errors import InterlockError, Unreachable
from interlock.core.evidence.gaps import capture_gaps, format_unread
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.store.erasure import PRIVATE_FINDING_TEXT
from interlock.core.store.evidence import EvidenceStore

LeaseCheck = Callable[[Connection], bool]
"""A function that returns whether this process still holds the lease of the incident's job.

It runs in the writing transaction.
"""
NO_SUMMARY_TEXT = "The answer has no summary. Open the incident to read it."
_WORSENED_TEXT = "A later finding, after the alerts worsened or spread."
MAX_HOURLY_TRIAGES = 5
"""The share of `alerts.triages_per_hour` that one storm or flapping alert can use."""
_STORM_DURATION = timedelta(minutes=5)
MAX_RECALL_CANDIDATES = 500
_MAX_NAMESPACES_PER_CAUSE = 2
MAX_TRIAGED_ALERTS = 20
"""Maximum number of alerts that one triage uses.

Further alerts of a storm add nothing for a diagnosis or a model. One alert of each name and namespace is
selected first.
"""


class TriageServices(IncidentServices, Protocol):
    """A triage also asks questions."""

    def ask(self, question: Question) -> Iterator[TurnEvent]: ...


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
        return self.settings.build_triage_principal()

    def is_triage_due(self, incident: Incident) -> bool:
        """Return whether the incident needs a first or a repeated triage."""
        if incident.care != "triage" or incident.state != "firing":
            return False
        triaged_at = incident.triaged_at
        if triaged_at is None:
            return True
        with suppress(Unreachable):  # `run` stores the reason, and is tried again
            incident = self._drop_hidden_alerts(incident)
        return _has_worsened_since_triage(incident, triaged_at) or bool(
            self._list_newly_named_alerts(incident)
        )

    def run(self, incident: Incident, holds_lease: LeaseCheck) -> None:
        """Triage the incident and store the result while the lease is held.

        If a budget is used up, or the audience may read no alert, skip the triage and store that reason on the incident.

        Raises LeaseLost if another process took over. Raises InterlockError if the triage failed; the reason
        is then stored on the incident.
        """
        started_at = self.incidents.clock.now()
        try:
            incident = self._drop_hidden_alerts(incident)
        except Unreachable as error:
            self._store_triage_failure(incident, holds_lease, format_unread(error.message))
            raise
        if reason := self._explain_skipped_triage(incident, started_at):
            self._store_triage_failure(incident, holds_lease, format_unread(reason))
            return
        conversation = incident.thread_conversation
        kept_findings = list_standing_findings(self.runtime, incident, self.settings.principal)
        if len(kept_findings) == 1 and not self._list_newly_named_alerts(incident):
            kept_findings = []
        self._running_ids.add(incident.id)
        try:
            answer = self._ask_triage_question(incident, conversation)
        except InterlockError as error:
            hint = f"; {error.hint}" if error.hint else ""
            self._store_triage_failure(incident, holds_lease, format_unread(f"{error.message}{hint}"))
            raise
        finally:
            self._running_ids.discard(incident.id)
        self._store_triage_result(incident, holds_lease, join_briefs(kept_findings), answer, started_at)

    def find_and_store_fix(self, incident: Incident, holds_lease: LeaseCheck) -> None:
        """Store what was changed before a resolved incident ended. Do nothing if no record shows anything.

        Changes that were named earlier are named anew, because later ones or their verdicts may differ.
        """
        if incident.fix and incident.fix["source"] == "person":
            return
        answer = load_triage_answer(self.runtime, incident, self.settings.principal)
        principal = self.settings.build_triage_principal(incident.channel)
        fix = infer_incident_fix(self.runtime, incident, principal, answer)
        if fix is None or fix.to_json() == incident.fix or (incident.fix and fix.source != "change"):
            return
        with self.incidents.store.write() as connection:
            if holds_lease(connection):
                self.incidents.update_fields(connection, incident.id, fix=fix.to_json())
                self.incidents.add_timeline_event(
                    connection,
                    incident.id,
                    "fixed",
                    describe_fix(fix.to_json()),
                    fix.principal,
                    fix.change_ids,
                )

    def _explain_skipped_triage(self, incident: Incident, now: datetime) -> str:
        if not incident.alerts:
            return "the channel's group may not read these alerts' namespaces (alerts.audiences)"
        since = now - timedelta(hours=1)
        triage_count = self.incidents.count_triages_since(since) + len(self._running_ids)
        if triage_count >= self.settings.triages_per_hour:
            return f"{triage_count} triages in the last hour (alerts.triages_per_hour)"
        own_count = sum(event.kind == "triaged" and event.at >= since for event in incident.events)
        if own_count >= MAX_HOURLY_TRIAGES:
            return f"this incident had {own_count} triages in the last hour; ask in its thread"
        return ""

    def _drop_hidden_alerts(self, incident: Incident) -> Incident:
        """Keep the alerts whose namespaces the channel's declared audience may read. Raises Unreachable."""
        principal = self.settings.build_triage_principal(incident.channel)
        if principal.audience is None or incident.cluster not in self.runtime.clusters.names:
            return incident
        with capture_gaps() as gap_log:
            hidden_namespaces = {
                namespace
                for namespace in incident.namespaces
                if not can_all_read_namespace(self.runtime, [principal], incident.cluster, namespace)
            }
        if UNCHECKED_RIGHTS in gap_log.list_gaps():
            raise Unreachable(
                f"cluster {incident.cluster} is unreachable or rejects the credentials, so the channel's rights are unknown"
            )
        alerts = tuple(alert for alert in incident.alerts if alert.namespace not in hidden_namespaces)
        return replace(incident, alerts=alerts)

    def _list_newly_named_alerts(self, incident: Incident) -> list[IncidentAlert]:
        """Return a firing alert of each name that this recurrence's triages have not covered.

        A triage also covers the first minutes of a storm, as far as the checks trace it to the same cause.
        """
        triaged_at = incident.triaged_at
        if triaged_at is None or not incident.brief:
            return []
        end_times = [event.at for event in incident.events if event.kind == "resolved"]
        alerts = [alert for alert in incident.alerts if not end_times or alert.joined_at > end_times[-1]]
        triaged_alerts = [alert for alert in alerts if alert.joined_at <= triaged_at]
        triaged_names = {alert.title for alert in triaged_alerts}
        is_storm = len(alerts) > MAX_TRIAGED_ALERTS or len({alert.namespace for alert in alerts}) > 1
        storm_roots = collect_roots(triaged_alerts) if is_storm else set()
        alert_by_name: dict[str, IncidentAlert] = {}
        for alert in alerts:
            is_covered = (
                alert.joined_at - triaged_at < _STORM_DURATION and collect_roots([alert]) & storm_roots
            )
            if is_covered or alert.status != "firing" or alert.title in triaged_names:
                continue
            rule = find_matching_triage_rule(alert.to_alert(), incident.cluster, self.settings.rules)
            if rule.care == "triage":
                alert_by_name.setdefault(alert.title, alert)
        return list(alert_by_name.values())

    def _find_similar_incident(self, incident: Incident) -> Incident | None:
        """Recall for the fixed report. A language model gets the earlier incidents before it answers."""
        candidates = self.incidents.list(states=["resolved"], limit=MAX_RECALL_CANDIDATES)
        principal = self.settings.build_triage_principal(incident.channel)
        while similar_incident := find_similar_past_incident(incident, candidates):
            if not principal.audience:
                return similar_incident
            view = IncidentViewer.from_reader(self.runtime, principal).restrict_incident(similar_incident)
            if view and view.is_whole:
                return view
            candidates.remove(similar_incident)
        return None

    def _ask_triage_question(self, incident: Incident, conversation: str) -> Answer:
        # The timeline keeps the earlier briefs, and the newest answer decides who sees them.
        earlier_answer = load_triage_answer(self.runtime, incident, self.settings.principal)
        earlier_calls = compact_call_records(earlier_answer.calls)
        if not incident.brief:  # A recurrence gets none of the earlier words.
            earlier_calls = omit_place_calls(earlier_calls)
        question = Question(
            "",
            self.settings.build_triage_principal(incident.channel),
            conversation,
            alert=combine_incident_alerts(incident, self._list_newly_named_alerts(incident)),
            source_calls=tuple(earlier_calls),
            recurred_at=incident.recurred_at,
            earlier_ended_at=incident.earlier_ended_at,
            is_automatic=True,
            cluster=self._resolve_incident_cluster(incident),
            channel=incident.channel,
            shared=True,
        )
        (answer,) = (event.answer for event in self.runtime.ask(question) if isinstance(event, AnswerEvent))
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
        kept_brief: str,
        answer: Answer,
        started_at: datetime,
    ) -> None:
        step = suggest_next_step(answer, EvidenceStore(self.incidents.store), self.principal)
        if step and not self.runtime.clusters.names:
            step = NO_CLUSTER_STEP
        # An incident without a brief counts as not yet triaged.
        brief = " ".join(filter(None, [answer.brief or NO_SUMMARY_TEXT, step]))
        namespaces = tuple(dict.fromkeys([*incident.namespaces, *_iter_evidence_namespaces(answer)]))
        similar_incident = None
        if answer.is_built_in:
            kept_brief = ""  # the fixed checks cover all alerts each time
            similar_incident = self._find_similar_incident(
                replace(incident, brief=brief, namespaces=namespaces)
            )
        new_names = [alert.title for alert in self._list_newly_named_alerts(incident)]
        triaged_incident = replace(incident, conversation=incident.thread_conversation)
        stored_answer = load_triage_answer(self.runtime, triaged_incident, self.settings.principal)
        finding_text = PRIVATE_FINDING_TEXT if list_answer_places(stored_answer) else brief
        with self.incidents.lock_alerts() as connection:
            if not holds_lease(connection):
                raise LeaseLost(f"another process triages {incident.id}")
            # Alerts may have joined during the triage, and their namespaces also decide who sees the incident.
            current_namespaces = self.incidents.load(connection, incident.id).namespaces
            self.incidents.update_fields(
                connection,
                incident.id,
                brief=append_brief(kept_brief, brief),
                problem="",
                conversation=incident.thread_conversation,
                triages=incident.triages + 1,
                triaged_at=format_stored_time(started_at),
                namespaces=[*dict.fromkeys([*namespaces, *current_namespaces])],
            )
            self.incidents.add_timeline_event(
                connection, incident.id, "triaged", finding_text, self.settings.principal
            )
            if new_names or kept_brief:
                event_text = f"Also firing: {format_alert_names(new_names)}." if new_names else _WORSENED_TEXT
                self.incidents.add_timeline_event(connection, incident.id, "new_names", event_text)
            if similar_incident:
                self.incidents.add_timeline_event(
                    connection,
                    incident.id,
                    "recalled",
                    describe_past_incident(similar_incident),
                    change_ids=list_fix_change_ids(similar_incident.fix),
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


def combine_incident_alerts(incident: Incident, leading_alerts: Sequence[IncidentAlert] = ()) -> Alert:
    """Combine up to `MAX_TRIAGED_ALERTS` alerts of an incident into one alert group for the diagnosis.

    Only firing alerts are used, unless none is firing. One alert of each name and namespace comes first.
    """
    firing_alerts = [alert for alert in incident.alerts if alert.status == "firing"] or [*incident.alerts]
    sorted_alerts = sort_distinct_alerts_first(_drop_repeated_effects(firing_alerts))[:MAX_TRIAGED_ALERTS]
    other_alerts = [alert for alert in sorted_alerts if alert not in leading_alerts]
    selected_alerts = [*leading_alerts, *other_alerts][:MAX_TRIAGED_ALERTS]
    return build_alert_group(
        [alert.to_alert() for alert in selected_alerts],
        omitted_count=max(sum(alert.count for alert in firing_alerts) - len(selected_alerts), 0),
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


def sort_distinct_alerts_first(alerts: Sequence[IncidentAlert]) -> list[IncidentAlert]:
    """Sort alerts so that the first alert of each name and namespace comes before all others."""
    first_by_key = {(alert.title, alert.labels.get(NAMESPACE_LABEL)): alert for alert in reversed(alerts)}
    return sorted(
        alerts, key=lambda alert: first_by_key[alert.title, alert.labels.get(NAMESPACE_LABEL)] is not alert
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


def _iter_evidence_namespaces(answer: Answer) -> Iterable[str]:
    """Yield the namespaces from which the evidence of an answer was read."""
    for citation in answer.evidence:
        yield from filter(None, [JsonView(citation.args).get_text("namespace")])
        for locator in citation.locators:
            if locator.kind == "object" and locator.namespace:
                yield locator.namespace
