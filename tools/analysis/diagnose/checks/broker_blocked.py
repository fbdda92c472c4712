"""A RabbitMQ that blocks everybody who publishes, because its memory or disk has run short.

Detects: the alarm that the broker logs, where no later line clears it.
Source: RabbitMQ, "Memory and Disk Alarms": while an alarm is in effect all connections that publish are blocked.
Severity: critical
Fix: let consumers drain the queues, or give the broker more memory or disk.
Example: disk resource limit alarm set on node rabbit@rabbitmq-0.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(r"\b(memory|disk) resource limit alarm set\b", ignore_case=True)
_ALARM_CLEARED_PATTERN = compile_linear(r"\b(memory|disk) resource limit alarm cleared\b", ignore_case=True)
_TRUSTED_LINE_COUNT = "3"
"""The number of log lines from which a log finding is trusted although the pods are Ready."""


def _get_alarm_resource(line: WorkloadLogLine, match: Match) -> str:
    return match[1].lower()


def find_blocked_brokers(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each broker whose memory or disk alarm is still set."""
    cleared_times = {
        (group.workload, group.key): group.last_seen
        for group in group_matching_log_lines(context, _ALARM_CLEARED_PATTERN, _get_alarm_resource)
    }
    for group in group_matching_log_lines(context, PATTERN, _get_alarm_resource):
        cleared_at = cleared_times.get((group.workload, group.key))
        if cleared_at and group.last_seen and cleared_at >= group.last_seen:
            continue
        headline = f"{group.subject} blocks all who publish: its {group.key} alarm is set"
        finding = build_log_finding(
            context, "broker_blocked", "resource_exhaustion", group, headline, PATTERN
        )
        # The broker logs the alarm only once, and the alarm stays set until another line clears it.
        lasting_facts = {**finding.facts, "fresh": "yes", "lines": _TRUSTED_LINE_COUNT}
        yield replace(finding, state="active", until=None, facts=lasting_facts)


CHECK = Check(
    find_blocked_brokers,
    Brief(
        "blocks all who publish to it: it ran short of {key}",
        "see which queue has no consumer, or give it more {key}",
    ),
    symptom=Symptom.SATURATED,
    remedy=RemedyKind.FREE_SPACE,
    traits=Trait.LOGGED,
)
