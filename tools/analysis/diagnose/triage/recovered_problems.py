"""Determines the start, the end and the underlying cause of problems that are over."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from interlock.core.text.wording import format_duration, format_time_of_day
from interlock.tools.analysis.diagnose.chains import list_upstream_causes
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_condition_timeline_entry
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import CausalLink, Finding, Moment

_MAX_READY_DELAY = timedelta(minutes=15)
"""Longest time between a pod's last event and its recovery.

A pod becomes ready within its probe period, so a later transition has another cause.
"""


def find_underlying_fault(
    context: DiagnosisContext, observed_finding: Finding, edges: Sequence[CausalLink]
) -> Finding:
    """Return the deepest fault of the same workload behind the observed finding, or else that finding.

    The returned finding spans the combined time range of the observed finding and these faults.
    """
    causing_faults = [
        finding
        for finding in list_upstream_causes(observed_finding, edges)
        if finding.part == "fault" and finding.workload == observed_finding.workload
    ]
    cause = causing_faults[-1] if causing_faults else observed_finding
    started_at = min(
        (finding.since for finding in (observed_finding, *causing_faults) if finding.since), default=None
    )
    ended_at = max(
        (
            at
            for finding in (observed_finding, *causing_faults)
            if (at := _find_problem_end_time(context, finding))
        ),
        default=None,
    )
    return replace(cause, since=started_at, until=ended_at)


def find_pod_recovery_moment(context: DiagnosisContext, finding: Finding) -> tuple[Moment, ...]:
    """Return the timeline entry for when the finding's pod became ready again, or `()`.

    It counts only within 15 minutes after the last sign of the problem.
    """
    pod = context.pod_by_ref.get(finding.subject)
    if pod is None or not pod.ready:
        return ()
    moments = build_condition_timeline_entry(finding.subject, pod.get_condition("Ready"))
    last_problem_at = finding.until or finding.since
    if moments and last_problem_at and timedelta(0) <= moments[0].at - last_problem_at <= _MAX_READY_DELAY:
        return moments
    return ()


def _find_problem_end_time(context: DiagnosisContext, finding: Finding) -> datetime | None:
    return next((moment.at for moment in find_pod_recovery_moment(context, finding)), finding.until)


def format_time_range(started_at: datetime | None, ended_at: datetime | None, now: datetime) -> str:
    """Format the known parts of a time range, such as ` from 13:08 to 13:20 UTC (12 minutes)`."""
    if started_at and ended_at and ended_at > started_at:
        start_text, end_text = format_time_of_day(started_at, now), format_time_of_day(ended_at, now)
        duration_text = f"({format_duration(ended_at - started_at)})"
        if start_text == end_text:
            return f" at {start_text} {duration_text}"
        return f" from {start_text.removesuffix(' UTC')} to {end_text} {duration_text}"
    known_time = ended_at or started_at
    return f" {'until' if ended_at else 'at'} {format_time_of_day(known_time, now)}" if known_time else ""
