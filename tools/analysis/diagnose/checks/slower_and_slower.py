"""Work that takes several times as long as hours ago, though nothing fails.

Detects: a span of time in lines of one kind (`duration_ms=2522`, `took 1.2s`) whose median grew threefold over hours, and
another number of the same lines that grew along.
Source: Google SRE book, "Monitoring Distributed Systems", latency as one of four golden signals.
Severity: critical
Fix: look at what grew along, or at what the work waits for.
Example: status=200 segments=1963 duration_ms=2522, at seven o'clock segments=14 duration_ms=38.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from statistics import median

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_numbers import Series, extract_number_series
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_first_log_timeline_entry
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_history import TIME_BUCKET_COUNT, LogHistory, MessageGroup
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.message import extract_bare_message

_MIN_LINES, _MIN_LOG_SPAN = 60, timedelta(hours=1)
_MIN_GROWTH_FACTOR, _MIN_GROWTH_MS, _MEDIAN_WINDOW_LINES = 3.0, 100.0, 15
"""The minimum growth as a factor, the minimum growth in milliseconds, and the number of lines in a rolling
median.
"""
_MS_PER_SECOND = 1000.0


def find_growing_logged_durations(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for the logged duration that grew most in each workload.

    Its median must have grown at least threefold and by at least 100 ms.
    """
    for history in context.histories.values():
        growing_durations = [
            (final / baseline, message_group, all_series, durations, baseline, final)
            for message_group in _iter_frequent_log_messages(history)
            for all_series in [extract_number_series(message_group)]
            for durations in all_series
            if durations.milliseconds and (growth := _measure_median_growth(durations, history))
            for baseline, final in [growth]
            if (final - baseline) * durations.milliseconds >= _MIN_GROWTH_MS
        ]
        if growing_durations:
            _, message_group, all_series, durations, baseline, final = max(
                growing_durations, key=lambda candidate: candidate[0]
            )
            growth_text = f"from {_format_series_duration(baseline, durations)} to {_format_series_duration(final, durations)}"
            correlated_growth = _describe_fastest_growing_number(
                history, [number_series for number_series in all_series if not number_series.milliseconds]
            )
            yield _build_slowdown_finding(
                history.workload,
                message_group,
                growth_text,
                correlated_growth,
                _find_slowdown_start_time(durations, baseline),
            )


def _iter_frequent_log_messages(history: LogHistory) -> Iterator[MessageGroup]:
    if history.span >= _MIN_LOG_SPAN:
        yield from (
            message_group
            for message_group in history.message_groups
            if not message_group.warns and len(message_group.lines) >= _MIN_LINES
        )


def _measure_median_growth(number_series: Series, history: LogHistory) -> tuple[float, float] | None:
    """Return the medians of the first and last period if the series grew strongly, otherwise None.

    The last median must be at least 80 % of the highest one and at least `_MIN_GROWTH_FACTOR` times the
    first. At most one period may be without values.
    """
    medians = number_series.compute_bucket_medians(history)
    if len(medians) < TIME_BUCKET_COUNT - 1 or medians[-1] < max(medians) * 0.8:
        return None
    return (
        (medians[0], medians[-1])
        if medians[0] > 0 and medians[-1] >= _MIN_GROWTH_FACTOR * medians[0]
        else None
    )


def _describe_fastest_growing_number(history: LogHistory, all_series: Sequence[Series]) -> str:
    """Describe the logged number that grew most, or return '' if none at least tripled.

    Numbers whose median fell at any time do not count.
    """
    candidates = []
    for number_series in all_series:
        medians = number_series.compute_bucket_medians(history)
        if (growth := _measure_median_growth(number_series, history)) and medians == sorted(medians):
            candidates.append(
                (growth[1] / growth[0], f"{number_series.name} grew from {growth[0]:.0f} to {growth[1]:.0f}")
            )
    return max(candidates, default=(0.0, ""))[1]


def _find_slowdown_start_time(durations: Series, baseline: float) -> datetime:
    """Return the time at which the rolling median first reached twice the baseline.

    If it never did, return the time of the first value.
    """
    window_starts = range(max(1, len(durations.values) - _MEDIAN_WINDOW_LINES))
    slow_window_starts = (
        start
        for start in window_starts
        if median(durations.values[start : start + _MEDIAN_WINDOW_LINES]) >= 2 * baseline
    )
    return durations.times[next(slow_window_starts, 0)]


def _format_series_duration(duration: float, durations: Series) -> str:
    milliseconds = duration * durations.milliseconds
    return (
        f"{milliseconds / _MS_PER_SECOND:.1f} s"
        if milliseconds >= _MS_PER_SECOND
        else f"{milliseconds:.0f} ms"
    )


def _build_slowdown_finding(
    workload: ObjectRef,
    message_group: MessageGroup,
    growth_text: str,
    correlated_growth: str,
    since: datetime,
) -> Finding:
    line = message_group.last_line
    log_quote = quote_excerpt(extract_bare_message(line.text), 60)
    problem = (
        f"takes longer and longer, {growth_text}{f', while {correlated_growth}' if correlated_growth else ''}"
    )
    text = f"{workload} {problem}: half of its lines like {log_quote} say more than that"
    return Finding(
        "slower_and_slower", "unknown", workload, workload, Statement(text, (line.build_evidence_call(line.body[:40]),)),
        since=since, moments=build_first_log_timeline_entry([line]), facts={"what": problem, "along": correlated_growth.partition(" ")[0]}, is_certain=False,
    )  # fmt: skip


def build_slowdown_brief(finding: Finding) -> Brief:
    """Return the summary and next step for work that takes longer and longer."""
    growing_number_name = finding.facts["along"]
    return Brief(
        finding.facts["what"],
        f"find out what makes {growing_number_name} grow"
        if growing_number_name
        else "see what its work waits for",
    )


CHECK = Check(
    find_growing_logged_durations,
    build_slowdown_brief,
    symptom=Symptom.SLOW,
    remedy=RemedyKind.INVESTIGATE,
)
