"""Reads a cluster to find the causes of many alerts, with as few diagnoses as possible.

A diagnosis takes seconds, and a storm may cover a hundred workloads. Their newest error lines are cheap to read.
If a diagnosis traced one workload's problem to something else, every workload whose errors name the same peers
gets that cause without a diagnosis of its own.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from pydantic import JsonValue

from interlock.agent.incidents.causes import build_alert_scope, find_alert_cause, get_alert_subject
from interlock.agent.incidents.incident import AlertCause, IncidentAlert
from interlock.core.cancellation import map_in_threads
from interlock.core.errors import suppress_read_errors
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.formats.mappings import group_items
from interlock.tools.analysis.diagnose.causes_only import DiagnoseCauses
from interlock.tools.analysis.diagnose.inputs.scope import MAX_ALERTS, AlertIn
from interlock.tools.analysis.diagnose.problem import Problem, parse_problems
from interlock.tools.registry import ToolRunner, find_tool
from interlock.tools.sources.logs.hosts import iter_hosts_in_text
from interlock.tools.tool import Tool

MAX_DIAGNOSES, MAX_NAMESPACES = 8, 32
"""The work of one turn, after which the incident goes on to its triage. The remaining alerts get another turn.

A time limit would let a slow replica triage two incidents before it knows that they have one cause.
"""
_REUSE_PERIOD = timedelta(minutes=5)
_ERROR_MINUTES, _ERROR_LINES = 5, 20
_PARALLEL_NAMESPACES = 8
_ErrorSample = tuple[dict[str, IncidentAlert], dict[str, frozenset[str]]]
"""By subject: an alert without a known cause, and the peers that its errors name."""


@dataclass
class CauseFinder:
    """Finds the causes of one cluster's alerts, and remembers what it found for a few minutes."""

    _started_at: datetime | None = None
    _diagnosis_count: int = 0
    _problems_by_namespace: dict[str, tuple[Problem, ...]] = field(default_factory=dict)
    _cause_by_peers: dict[frozenset[str], AlertCause] = field(default_factory=dict)

    def find_causes(
        self, runner: ToolRunner, alerts: Sequence[IncidentAlert], now: datetime
    ) -> list[tuple[IncidentAlert, AlertCause]]:
        """Return the alerts with their causes. Those that must wait for the next turn are missing."""
        if self._started_at is None or now - self._started_at > _REUSE_PERIOD:
            self._started_at, self._problems_by_namespace, self._cause_by_peers = now, {}, {}
        alerts_by_namespace = group_items(
            alerts, lambda alert: next(iter(build_alert_scope(alert).namespaces), "")
        )
        causes: list[tuple[IncidentAlert, AlertCause]] = []
        groups = list(alerts_by_namespace.items())[:MAX_NAMESPACES]
        self._diagnosis_count = 0
        for start in range(0, len(groups), _PARALLEL_NAMESPACES):
            batch = groups[start : start + _PARALLEL_NAMESPACES]
            samples = map_in_threads(lambda group: self._sample_errors(runner, *group), batch, len(batch))
            for (namespace, namespace_alerts), sample in zip(batch, samples, strict=True):
                namespace_causes = self._find_namespace_causes(runner, namespace, namespace_alerts, sample)
                causes += zip(namespace_alerts, namespace_causes, strict=True)
                if self._diagnosis_count >= MAX_DIAGNOSES:
                    return causes
        return causes

    def _sample_errors(
        self, runner: ToolRunner, namespace: str, alerts: Sequence[IncidentAlert]
    ) -> _ErrorSample:
        known_problems = self._problems_by_namespace.get(namespace, ())
        open_alerts = {
            _build_subject_key(alert): alert
            for alert in alerts
            if namespace and not find_alert_cause(alert, known_problems).roots
        }
        sampled_alerts = dict(list(open_alerts.items())[:MAX_ALERTS])
        peers_by_subject = {
            subject: _read_failing_peers(runner, namespace, alert)
            for subject, alert in sampled_alerts.items()
        }
        return sampled_alerts, peers_by_subject

    def _find_namespace_causes(
        self, runner: ToolRunner, namespace: str, alerts: Sequence[IncidentAlert], sample: _ErrorSample
    ) -> list[AlertCause]:
        known_problems = self._problems_by_namespace.get(namespace, ())
        sampled_alerts, peers_by_subject = sample
        shared_causes = {
            subject: self._cause_by_peers[peers]
            for subject, peers in peers_by_subject.items()
            if peers in self._cause_by_peers
        }
        if unexplained_alerts := {
            subject: alert for subject, alert in sampled_alerts.items() if subject not in shared_causes
        }:
            self._diagnosis_count += 1
            new_problems = _diagnose_alerts(runner, [*unexplained_alerts.values()])
            known_problems = self._problems_by_namespace[namespace] = (*new_problems, *known_problems)
            for subject, alert in unexplained_alerts.items():
                self._remember_outside_cause(
                    namespace, peers_by_subject[subject], find_alert_cause(alert, new_problems)
                )
        return [
            shared_causes.get(_build_subject_key(alert)) or find_alert_cause(alert, known_problems)
            for alert in alerts
        ]

    def _remember_outside_cause(self, namespace: str, peers: frozenset[str], cause: AlertCause) -> None:
        outside_roots = tuple(root for root in cause.roots if not root.startswith(f"{namespace}/"))
        if peers and outside_roots:
            self._cause_by_peers[peers] = AlertCause(outside_roots, cause.signature)


def have_one_subject(alerts: Sequence[IncidentAlert]) -> bool:
    """Return whether all alerts name one workload or its pods."""
    subjects = {(alert.namespace, _build_subject_key(alert)) for alert in alerts}
    return len(subjects) == 1 and all(map(get_alert_subject, alerts))


def _build_subject_key(alert: IncidentAlert) -> str:
    """Return a key that is equal for the alerts about one workload, or about its pods."""
    return alert.labels.get("pod", "").rpartition("-")[0] or get_alert_subject(alert) or alert.name


def _read_failing_peers(runner: ToolRunner, namespace: str, alert: IncidentAlert) -> frozenset[str]:
    """Return the hosts, with their ports, that the newest errors of the alert's pod or workload name."""
    if not (subject := get_alert_subject(alert)):
        return frozenset()
    search: dict[str, JsonValue] = {
        "source": "pods", "namespace": namespace, "workload": subject, "level": "warning",
        "since_minutes": _ERROR_MINUTES, "limit": _ERROR_LINES,
    }  # fmt: skip
    lines = _call_tool_or_skip(runner, find_tool("log_search"), search).get_text("text").splitlines()
    # A host without a dot is another Service in each namespace.
    return frozenset(
        f"{host if '.' in host else f'{host}.{namespace}'}:{port}"
        for line in lines
        for host, port in iter_hosts_in_text(line)
        if port or ".svc" in host
    )


def _diagnose_alerts(runner: ToolRunner, alerts: Sequence[IncidentAlert]) -> tuple[Problem, ...]:
    first, *others = [
        AlertIn(name=alert.name, starts_at=alert.starts_at, labels=dict(alert.labels)) for alert in alerts
    ]
    group = first.model_copy(update={"others": tuple(others)}).model_dump(mode="json", exclude_defaults=True)
    return parse_problems(dict(_call_tool_or_skip(runner, DiagnoseCauses(), {"alert": group}).raw))


def _call_tool_or_skip(runner: ToolRunner, tool: Tool[Any], args: dict[str, JsonValue]) -> JsonView:
    """Return a tool's data, or an empty view if it cannot be read. The labels then group the alerts alone."""
    data = None
    with suppress_read_errors():
        data = None if runner.unreachable_clusters else runner.call_given_tool(tool, args).data
    return view_json(data)
