"""Decides what one reader sees of an incident. Every page, API, tool and memory shows only this view.

Threat: an incident joins alerts, findings and fixes of several teams.
Mechanism: each alert needs its namespace, each finding its sources and its alerts, and each fix its changes.
Guarantee: whoever may read one of its alerts sees the incident. A namespace group's view is always
built from its own alerts, so it does not show whether there are others.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial
from typing import Self

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.agent.access.visibility.call_records import build_namespace_call
from interlock.agent.access.visibility.places import omit_place_calls
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.answers import (
    IncidentServices,
    append_brief,
    find_hidden_findings,
    hide_expired_triage,
    is_revision,
    join_briefs,
    list_findings,
    select_standing_findings,
)
from interlock.agent.incidents.fix_readers import CallCheck, FixFilter
from interlock.agent.incidents.incident import Incident, IncidentEvent
from interlock.agent.incidents.own_alerts import narrow_incident
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.model import read_stored_question
from interlock.core.clock import SystemClock, parse_time
from interlock.core.clusters.namespace_labels import read_namespace_label
from interlock.core.evidence.provenance import CallRecord
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.policy.groups import is_among_readers, resolve_groups
from interlock.core.store.erasure import PRIVATE_FINDING_TEXT
from interlock.tools.sources.metrics.known_owners import Owner, has_known_owner
from interlock.tools.sources.metrics.sources import MetricSources

TOOL = "incidents"
HIDDEN_FINDING_TEXT = "The finding is not shown, because it rests on something that you may not read."
HIDDEN_REVISION_TEXT = "This was revised by a finding that you may not read."
_FINDING_KINDS = ("triaged", "revised", "new_names")


def build_incident_request(cluster: str, namespace: str) -> AuthzRequest:
    return AuthzRequest(TOOL, cluster or "*", namespace=namespace)


def list_incident_calls(cluster: str, namespaces: Sequence[str]) -> list[CallRecord]:
    """State the right to an incident's alerts without its id, so that a later answer outlives it."""
    return [
        replace(build_namespace_call(cluster, name), permits=(build_incident_request(cluster, name),))
        for name in namespaces or ("",)
    ]


def _read_alert_namespace(labels: Mapping[str, str]) -> str:
    """The label that groups the alert comes first."""
    alert = Alert(name="", status="firing", labels=dict(labels))
    return alert.label("namespace") or read_namespace_label(labels)


@dataclass(frozen=True)
class IncidentViewer:
    """One reader, for one request. `can_read_namespace` gets a cluster and a namespace."""

    runtime: IncidentServices
    reader: Principal
    can_see: CallCheck
    can_read_namespace: Callable[[str, str], bool]

    @classmethod
    def from_reader(cls, runtime: IncidentServices, reader: Principal) -> Self:
        @cache
        def can_read_namespace(cluster: str, namespace: str) -> bool:
            return authorize(runtime.policy, reader, build_incident_request(cluster, namespace)).allowed

        return cls(runtime, reader, partial(can_all_see_call_results, runtime, [reader]), can_read_namespace)

    def restrict_incident(
        self, incident: Incident, findings: Sequence[Turn] | None = None, *, states: Collection[str] = ()
    ) -> Incident | None:
        """Return the reader's view of a stored incident or its summary. `findings` saves a query.

        Return None if the reader may see none of it, or sees it in none of the `states`.
        """
        view = self._restrict_alerts(incident)
        if view is None or (states and view.state not in states):
            return None
        if findings is None:
            findings = list_findings(self.runtime, incident, self._settings.principal)
        if findings:
            view = self._restrict_findings(view, findings)
        elif incident.conversation:
            view = hide_expired_triage(view)
        if not view.is_whole and view.problem:  # An error may name whatever the triage read.
            view = replace(view, problem="" if view.brief else HIDDEN_FINDING_TEXT)
        events = tuple(event for event in view.events if self._can_show_remark(view, event))
        return FixFilter(self.runtime, self.can_see, view.is_whole).restrict_incident(
            replace(view, events=events)
        )

    def is_node_alert(self, cluster: str, labels: Mapping[str, str]) -> bool:
        """Judge an alert without a namespace as the tools do."""
        return has_known_owner(labels, (), partial(self._list_node_owners, cluster))

    def _restrict_alerts(self, incident: Incident) -> Incident | None:
        asked_namespaces = incident.namespaces or ("",)
        namespaces = [name for name in asked_namespaces if self.can_read_namespace(incident.cluster, name)]
        has_all_namespaces = len(namespaces) == len(asked_namespaces)
        if has_all_namespaces and not self._is_in_namespace_group:
            return incident
        if not (namespaces or self.can_read_namespace(incident.cluster, "")):
            return None
        alerts = self._store.list_all_alerts(incident.id)
        known_alerts = [alert for alert in alerts if not alert.may_be_anybodys]
        own_alerts = [alert for alert in known_alerts if self._can_read_alert(incident, alert.labels)]
        if not own_alerts:
            return None
        namespaces += (_read_alert_namespace(alert.labels) for alert in own_alerts)
        view = replace(
            incident,
            namespaces=tuple(dict.fromkeys(filter(None, namespaces))),
            events=self._store.get_with_timeline(incident.id).events,
            is_whole=has_all_namespaces and len(own_alerts) == len(known_alerts),
        )
        return narrow_incident(view, own_alerts, [alert for alert in alerts if alert.may_be_anybodys])

    def _can_read_alert(self, view: Incident, labels: Mapping[str, str]) -> bool:
        """A group gets an alert without a namespace if it is about a node, or was sent to the group's channel."""
        namespace = _read_alert_namespace(labels)
        if not self.can_read_namespace(view.cluster, namespace):
            return False
        if namespace or not self._is_in_namespace_group:
            return True
        audience = self._settings.audiences.get(view.channel)
        return bool(audience and audience.group in self._groups) or self.is_node_alert(view.cluster, labels)

    def _restrict_findings(self, view: Incident, findings: Sequence[Turn]) -> Incident:
        """Keep the findings before the first that the reader may not see. Each later one may repeat it."""
        readable_findings = list(findings)
        if not view.is_whole:
            foreign_indexes = (
                index for index, turn in enumerate(findings) if self._has_foreign_alert(view, turn)
            )
            del readable_findings[next(foreign_indexes, len(findings)) :]
        while readable_findings and not self.can_see(omit_place_calls(readable_findings[-1].answer.calls)):
            readable_findings.pop()
        unreadable_findings = findings[len(readable_findings) :]
        hidden_turns = find_hidden_findings(readable_findings, self.can_see)
        view = replace(view, hidden_turns=hidden_turns | {turn.number for turn in unreadable_findings})
        if not (view.is_whole or view.brief or unreadable_findings):  # Other alerts may have fired again.
            return replace(view, brief=self._join_present_briefs(view, findings))
        if not view.hidden_turns:
            return view
        view = replace(view, events=view.events or self._store.get_with_timeline(view.id).events)
        if unreadable_findings:
            return self._end_findings_before(view, readable_findings, unreadable_findings)
        if not view.brief:
            return view
        return replace(view, brief=self._join_standing_briefs(view, findings) or PRIVATE_FINDING_TEXT)

    def _end_findings_before(
        self, view: Incident, readable_findings: Sequence[Turn], unreadable_findings: Sequence[Turn]
    ) -> Incident:
        end = parse_time(unreadable_findings[0].at)
        events = tuple(event for event in view.events if event.kind not in _FINDING_KINDS or event.at < end)
        view = replace(view, events=events, is_whole=False)
        brief = self._join_present_briefs(view, readable_findings)
        if brief and any(map(is_revision, unreadable_findings)):  # A refuted cause must not seem to stand.
            brief = append_brief(brief, HIDDEN_REVISION_TEXT)
        return replace(view, brief=brief, problem=HIDDEN_FINDING_TEXT if view.brief else view.problem)

    def _join_present_briefs(self, view: Incident, findings: Sequence[Turn]) -> str:
        recurred_at = view.recurred_at
        present_findings = [
            turn for turn in findings if not recurred_at or parse_time(turn.at) >= recurred_at
        ]
        return self._join_standing_briefs(view, present_findings)

    def _join_standing_briefs(self, view: Incident, findings: Sequence[Turn]) -> str:
        triaged_by = self._settings.principal
        return join_briefs(
            select_standing_findings(findings, view.present_events, triaged_by, view.hidden_turns)
        )

    def _has_foreign_alert(self, view: Incident, finding: Turn) -> bool:
        """A finding may repeat the alerts that it was asked about, without citing anything."""
        alert = JsonView(read_stored_question(finding).alert or {})
        members = alert.get_children("others") or ([alert] if alert else [])
        return not all(self._can_read_alert(view, member.get_string_map("labels")) for member in members)

    def _can_show_remark(self, view: Incident, event: IncidentEvent) -> bool:
        if (
            event.kind == "note" and not event.change_ids
        ):  # It may tell of alerts that have left the incident.
            return not self._is_in_namespace_group
        return view.is_whole or event.kind not in ("not_triaged", "unconfirmed_end")

    @cached_property
    def _is_in_namespace_group(self) -> bool:
        return not is_among_readers(self.runtime.policy, self.reader, ())

    @cached_property
    def _list_node_owners(self) -> Callable[[str], list[Owner]]:
        backends = (source.find_backend(MetricSources) for source in self.runtime.sources)
        stores = next(filter(None, backends), None)
        return cache(stores.fetch_node_owners) if stores else lambda _cluster: []

    @cached_property
    def _groups(self) -> frozenset[str]:
        return resolve_groups(self.runtime.policy, self.reader.audience or self.reader)

    @cached_property
    def _settings(self) -> AlertsSettings:
        return self.runtime.settings.get_section(AlertsSettings)

    @cached_property
    def _store(self) -> IncidentStore:
        return IncidentStore(self.runtime.store, SystemClock())
