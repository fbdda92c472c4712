"""Consumers that stand still: the position in a topic or queue stays, and what waits behind it grows.

Detects: status lines of one workload that name a position (`offset`, `position`, `processed`) and what waits (`lag`,
`backlog`, `pending`), where at least three reports over ten minutes show the same position and more waiting.
Source: Kafka docs, "Monitoring", consumer lag.
Severity: critical
Fix: read the consumer's log at the position where it stands.
Example: topic=orders partition=2 offset=88211 lag=5250.
Elsewhere: none.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import build_log_finding
from interlock.tools.analysis.diagnose.findings.workload_state import is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_NUMBER_VALUE_REGEX = r"[\"']?\s?[=:]\s?[\"']?(\d{1,18})\b"
_POSITION_PATTERN = compile_linear(
    rf"\b(\w{{0,30}}(?:offset|position|processed|consumed|acked)){_NUMBER_VALUE_REGEX}", ignore_case=True
)
_BACKLOG_PATTERN = compile_linear(
    rf"\b(\w{{0,30}}(?:lag|backlog|pending|behind|queued)){_NUMBER_VALUE_REGEX}", ignore_case=True
)
_MIN_REPORTS = 3
_MIN_STALL_DURATION = timedelta(minutes=10)


@dataclass(frozen=True)
class StallReport:
    """One status line of a consumer, with its position and the size of its backlog."""

    line: WorkloadLogLine
    position: str
    backlog: int


def find_stalled_consumers(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload and topic or queue whose consumer makes no progress."""
    for (workload, _), reports in _group_consumer_status_reports(context).items():
        stalled_reports = _select_stalled_reports(reports)
        if stalled_reports and is_recent(context, stalled_reports[-1].line.at):
            yield _build_stalled_consumer_finding(context, workload, stalled_reports)


def _group_consumer_status_reports(
    context: DiagnosisContext,
) -> dict[tuple[ObjectRef, str], list[StallReport]]:
    """Group the status lines by workload and by their text without the two numbers, such as the topic,
    partition and group.
    """
    reports_by_stream: dict[tuple[ObjectRef, str], list[StallReport]] = defaultdict(list)
    for workload, line, position_match in context.search_application_logs(_POSITION_PATTERN):
        backlog_match = _BACKLOG_PATTERN.search(line.text)
        if backlog_match and line.at:
            stream_key = line.body.replace(position_match[0], "").replace(backlog_match[0], "")
            reports_by_stream[(workload, stream_key)].append(
                StallReport(line, f"{position_match[1]} {position_match[2]}", int(backlog_match[2]))
            )
    return reports_by_stream


def _select_stalled_reports(reports: Sequence[StallReport]) -> list[StallReport]:
    """Return the reports with the latest position if they show a stall, otherwise an empty list.

    A stall needs enough reports over a long enough time, and a backlog that has grown.
    """
    same_position_reports = [report for report in reports if report.position == reports[-1].position]
    first_at, newest_at = same_position_reports[0].line.at, same_position_reports[-1].line.at
    is_long_enough = (
        first_at is not None and newest_at is not None and newest_at - first_at >= _MIN_STALL_DURATION
    )
    return (
        same_position_reports
        if len(same_position_reports) >= _MIN_REPORTS
        and is_long_enough
        and same_position_reports[-1].backlog > same_position_reports[0].backlog
        else []
    )


def _build_stalled_consumer_finding(
    context: DiagnosisContext, workload: ObjectRef, reports: Sequence[StallReport]
) -> Finding:
    group = LogLineGroup(workload, reports[-1].position, tuple(report.line for report in reports))
    backlog_match = _BACKLOG_PATTERN.search(reports[-1].line.text)
    growth_clause = f"{backlog_match[1] if backlog_match else 'what waits'} grew from {reports[0].backlog} to {reports[-1].backlog}"
    problem = f"stands still at {group.key} while {growth_clause}"
    headline = f"{group.subject} {problem}"
    finding = build_log_finding(
        context, "consumer_stalled", "unknown", group, headline, _POSITION_PATTERN, facts={"how": problem}
    )
    return replace(finding, state="active")


CHECK = Check(
    find_stalled_consumers,
    Brief("{how}", "look at the record that it does not get past"),
    symptom=Symptom.STALLED,
    remedy=RemedyKind.INVESTIGATE,
)
