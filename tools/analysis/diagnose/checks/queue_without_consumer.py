"""Queues that fill up while nobody reads them.

Detects: status lines of a broker with messages in a queue and no consumer.
Source: RabbitMQ docs, "Consumers" and `rabbitmqctl list_queues name messages consumers`.
Severity: critical
Fix: scale the consumer back up.
Example: queue boarding-passes: 771 ready, 0 consumers.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import group_matching_log_lines
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.workload_state import is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\bqueue[ =:]{1,2}[\"']?(?P<queue>[\w.:/-]{1,100}\w)\b.{0,60}?\b(?P<waiting>\d{1,12}) (?:ready|messages|waiting)\b.{0,40}?(?:\b0|\bno) consumers\b"
)
_HAS_CONSUMERS_PATTERN = compile_linear(
    r"\bqueue[ =:]{1,2}[\"']?(?P<queue>[\w.:/-]{1,100}\w)\b.{0,120}?\b[1-9]\d{0,5} consumers?\b"
)


def _extract_nonempty_queue_name(line: WorkloadLogLine, match: Match) -> str | None:
    return match["queue"] if match["waiting"].strip("0") else None


def find_queues_without_consumers(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each queue that a broker's log shows with waiting messages and no consumer."""
    last_consumed_by_queue = {
        (group.workload, group.key): group.last_seen
        for group in group_matching_log_lines(
            context, _HAS_CONSUMERS_PATTERN, lambda _, match: match["queue"]
        )
    }
    for group in group_matching_log_lines(context, PATTERN, _extract_nonempty_queue_name):
        last_consumed_at = last_consumed_by_queue.get((group.workload, group.key))
        if not is_recent(context, group.last_seen) or (
            last_consumed_at and group.last_seen and last_consumed_at > group.last_seen
        ):
            continue
        latest_match = PATTERN.search(group.lines[-1].text)
        waiting_count = latest_match["waiting"] if latest_match else "messages"
        backlog_statement = Statement(
            f"{group.workload} reports {waiting_count} waiting",
            (group.lines[-1].build_evidence_call(group.key),),
        )
        problem = f"has {waiting_count} waiting in queue {group.key}, and no consumer"
        next_step = f"start what reads queue {group.key}"
        yield build_object_finding(
            "queue_without_consumer",
            group.workload,
            problem,
            next_step,
            since=group.first_seen,
            details=[backlog_statement],
            key=group.key,
        )


CHECK = Check(find_queues_without_consumers, symptom=Symptom.STALLED, remedy=RemedyKind.SCALE)
