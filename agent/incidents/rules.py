"""Decides how an alert is handled.

The team's rules are tried before the built-in rules, and the first matching rule applies. The functions are
pure.
"""

from __future__ import annotations

from collections.abc import Sequence
from fnmatch import fnmatchcase

from interlock.agent.incidents.settings import AlertsSettings, TriageRule
from interlock.agent.intake.alerts.alert import Alert

SEVERITY_LABEL, NAMESPACE_LABEL = "severity", "namespace"
BUILT_IN_RULES = (
    # Alerts of kube-prometheus and Grafana that only show that alerting works.
    TriageRule(name=("Watchdog", "InfoInhibitor", "DeadMan*", "DeadMans*", "Heartbeat"), care="drop"),
    TriageRule(severity=("none",), care="drop"),
    TriageRule(severity=("info", "informational", "debug", "notice"), care="list"),
    TriageRule(),
)
_SEVERITY_RANKS = (
    ("critical", "page", "emergency", "fatal", "p1", "sev1"),
    ("error", "high", "major", "p2", "sev2"),
    ("warning", "warn", "minor", "medium", "", "p3", "sev3"),
    ("low", "info", "informational", "notice", "debug", "none", "p4", "p5"),
)


def find_matching_triage_rule(alert: Alert, cluster: str, rules: Sequence[TriageRule]) -> TriageRule:
    """Return the first rule that matches the alert. The built-in rules are tried after `rules`."""
    return next(rule for rule in (*rules, *BUILT_IN_RULES) if _matches_triage_rule(rule, alert, cluster))


def choose_incident_channel(alerts: Sequence[Alert], cluster: str, settings: AlertsSettings) -> str:
    """The first rule's channel wins. A declared audience gets the alerts only if rules send it all their namespaces."""
    namespaces_by_channel: dict[str, set[str]] = {}
    for alert in alerts:
        channel = find_matching_triage_rule(alert, cluster, settings.rules).channel
        namespaces_by_channel.setdefault(channel, set()).add(alert.label(NAMESPACE_LABEL))
    all_namespaces = {alert.label(NAMESPACE_LABEL) for alert in alerts}
    for channel, namespaces in namespaces_by_channel.items():
        if channel and (channel not in settings.audiences or namespaces == all_namespaces):
            return channel
    return settings.channel


def rank_severity(severity: str) -> int:
    """Return the rank of a severity, where 0 is the most severe. An unknown severity ranks as a warning."""
    lowercase_severity = severity.lower()
    return next((level for level, names in enumerate(_SEVERITY_RANKS) if lowercase_severity in names), 2)


def _matches_triage_rule(rule: TriageRule, alert: Alert, cluster: str) -> bool:
    conditions = (
        (rule.name, alert.name),
        (tuple(map(str.lower, rule.severity)), alert.labels.get(SEVERITY_LABEL, "").lower()),
        (rule.namespace, alert.label(NAMESPACE_LABEL)),
        (rule.cluster, cluster),
    )
    return all(
        not patterns or any(fnmatchcase(value, pattern) for pattern in patterns)
        for patterns, value in conditions
    )
