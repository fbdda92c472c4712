"""Warnings that a workload did not log before: something changed for it, though its pods are ready.

Detects: a warning of one kind that began in the middle of the log, came again at least five times, and still comes; one
that all pods logged once and at the same time, after hours without it.
Source: the log itself, before against after; what is logged all the time is how the program always talks.
Severity: info
Fix: read what the program warns of since then.
Example: WARN feature merchant_risk is missing, using 0.0.
Elsewhere: none.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.checks import application_errors
from interlock.tools.analysis.diagnose.checks.stale_data import STALE_DATA_PATTERN
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.usual_errors import is_stray_not_found_request
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(r"\bWARN(?:ING)?\b|\blevel=warn\w*", ignore_case=True)
_VARIABLE_TOKEN_PATTERN = re.compile(r"[0-9a-f]{8,}|[\w.-]*\d[\w.-]*")
_MIN_OCCURRENCES = 5
_ERROR_LEAD_TIME = timedelta(hours=1)
_MIN_QUIET_FRACTION = 0.25
"""The fraction of the log's time span, from its start, in which the warning must not appear."""
_MAX_WARNING_AGE = timedelta(minutes=30)
_MIN_PODS, _SIMULTANEOUS_WINDOW, _MIN_QUIET_PERIOD = 2, timedelta(minutes=10), timedelta(hours=2)


def _build_warning_group_key(line: WorkloadLogLine, _match: Match) -> str | None:
    is_known_message = STALE_DATA_PATTERN.search(line.text) or application_errors.is_matched_by_other_check(
        line.text
    )
    return (
        None
        if line.bad or is_known_message
        else " ".join(_VARIABLE_TOKEN_PATTERN.sub("#", line.body).split()[:8])
    )


def find_new_log_warnings(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for the most frequent new kind of warning of each workload.

    Such a warning is skipped unless it began more than an hour after the workload's repeated errors, if there
    are any. A workload without such a warning is reported if all its pods logged the same warning at the same
    time.
    """
    log_spans = _compute_log_time_spans(context)
    top_group_by_workload: dict[ObjectRef, LogLineGroup] = {}
    first_error_times = _find_first_error_times(context)
    for group in group_matching_log_lines(context, PATTERN, _build_warning_group_key):
        first_error_at = first_error_times.get(group.workload)
        if first_error_at and group.first_seen and first_error_at - group.first_seen >= -_ERROR_LEAD_TIME:
            continue  # errors are more informative than the warnings that come with them
        top_group = top_group_by_workload.get(group.workload)
        if _is_new_recurring_warning(context, group, log_spans) and (
            top_group is None or len(group.lines) > len(top_group.lines)
        ):
            top_group_by_workload[group.workload] = group
    for group in top_group_by_workload.values():
        yield _build_new_warning_finding(context, group)
    for group in _find_simultaneous_pod_warnings(context):
        if group.workload not in top_group_by_workload:
            yield replace(_build_new_warning_finding(context, group), state="active", until=None)


def _find_first_error_times(context: DiagnosisContext) -> dict[ObjectRef, datetime]:
    """Return the time of the first error of each workload that logs errors repeatedly."""
    error_times_by_workload: dict[ObjectRef, list[datetime]] = {}
    for workload, line in context.spoken:
        if line.bad and line.at:
            error_times_by_workload.setdefault(workload, []).append(line.at)
    return {
        workload: min(error_times)
        for workload, error_times in error_times_by_workload.items()
        if len(error_times) >= _MIN_OCCURRENCES
    }


def _build_new_warning_finding(context: DiagnosisContext, group: LogLineGroup) -> Finding:
    line = group.sample
    text = f"{group.subject} logged {quote_excerpt(line.body, 160)}"
    finding = build_log_finding(
        context, "new_warning", "unknown", group, text, compile_linear(re.escape(line.body[:40]))
    )
    return replace(finding, part="effect", severity="info", details=()).with_facts(said=line.body)


def _find_simultaneous_pod_warnings(context: DiagnosisContext) -> Iterator[LogLineGroup]:
    """Yield the warnings that all pods of a workload logged once and at the same time, after hours without
    them.
    """
    for history in context.histories.values():
        for message_group in history.message_groups:
            first_at, last_at = message_group.first_line.at, message_group.last_line.at
            if (
                first_at
                and last_at
                and len(message_group.lines) == len(message_group.pods) == len(history.pods) >= _MIN_PODS
                and last_at - first_at <= _SIMULTANEOUS_WINDOW
                and first_at - history.begin >= _MIN_QUIET_PERIOD
                and PATTERN.search(message_group.last_line.text)
                and not message_group.bad
                and not is_stray_not_found_request(message_group.last_line.text)
                and not application_errors.is_matched_by_other_check(message_group.last_line.text)
            ):
                yield LogLineGroup(history.workload, message_group.template, message_group.lines)


def _compute_log_time_spans(context: DiagnosisContext) -> dict[ObjectRef, tuple[datetime, datetime]]:
    """Return the first and last timestamp of each workload's log."""
    spans: dict[ObjectRef, tuple[datetime, datetime]] = {}
    for workload, line in context.spoken:
        if line.at:
            first_at, last_at = spans.get(workload, (line.at, line.at))
            spans[workload] = (min(first_at, line.at), max(last_at, line.at))
    return spans


def _is_new_recurring_warning(
    context: DiagnosisContext, group: LogLineGroup, log_spans: dict[ObjectRef, tuple[datetime, datetime]]
) -> bool:
    if group.workload not in log_spans or group.first_seen is None or group.last_seen is None:
        return False
    log_start, log_end = log_spans[group.workload]
    return (
        len(group.lines) >= _MIN_OCCURRENCES
        and group.first_seen - log_start >= (log_end - log_start) * _MIN_QUIET_FRACTION
        and context.now - group.last_seen <= _MAX_WARNING_AGE
    )


CHECK = Check(
    find_new_log_warnings,
    application_errors.build_application_error_brief,
    symptom=Symptom.LOG_ERROR,
    remedy=RemedyKind.INVESTIGATE,
    traits=Trait.LOGGED | Trait.UNSPECIFIC,
)
