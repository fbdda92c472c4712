"""Dates the end of a symptom, from its series, its log lines or its pods.

Where they do not show it, the end is the first check that found no symptom.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import pairwise
from math import ceil

from interlock.agent.changes.follow_up.measurement import MIN_TELLING_FAILURES, search_probe_lines
from interlock.agent.changes.follow_up.presence import get_last_seen_time
from interlock.agent.changes.follow_up.request_course import compute_failing_share
from interlock.agent.changes.follow_up.series import MAX_HEALTHY_GAP, SETTLING_TIME
from interlock.agent.changes.follow_up.side_effects import POD_FAILURES, list_workload_pods, read_object
from interlock.agent.changes.follow_up.symptom import list_symptom_objects
from interlock.approvals.record.follow_ups import Progress, SymptomToEnd
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.core.clock import parse_time
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import suppress_read_errors
from interlock.tools.registry import ToolRunner

_MAX_READ_PODS = 20
_NEXT_POD_DELAY = timedelta(seconds=5)
"""A rollout creates its next pod as soon as the one before is ready."""
_MAX_UNCHECKED_TIME = timedelta(minutes=3)
_TOLERATED_PART_OF_RISE = 0.1


@dataclass(frozen=True)
class SymptomEnd:
    """Without `is_exact`, the symptom ended by that time."""

    at: datetime
    is_exact: bool = True


def date_recovery(
    probe: SymptomProbe,
    samples: Sequence[SymptomSample],
    recovery: SymptomSample,
    idle_times: Collection[datetime],
) -> SymptomEnd:
    """Return the first healthy value after the last unhealthy one before a recovery.

    A gap leaves the time open, and so do the `idle_times`, at which requests were missing.
    """
    first_healthy = recovery
    for sample in reversed(
        [sample for sample in samples if sample.at < recovery.at and sample.at not in idle_times]
    ):
        if probe.compute_excess(sample.value):
            return SymptomEnd(first_healthy.at, is_exact=first_healthy.at - sample.at <= MAX_HEALTHY_GAP)
        first_healthy = sample
    return SymptomEnd(first_healthy.at, is_exact=False)


def measure_symptom_end(
    tool_runner: ToolRunner, symptom: SymptomToEnd, progress: Progress, written_at: datetime, now: datetime
) -> SymptomEnd:
    """Return when a symptom ended that the last check did not find."""
    seen_at = get_last_seen_time(progress, symptom) or written_at
    clean_at = progress.absent_since or progress.clean_since or now
    end = None
    with suppress_read_errors():
        if measured := symptom.measured:
            clean_at = next((sample.at for sample in progress.samples if sample.at > seen_at), clean_at)
            if measured.probe.lines:
                end = _find_end_in_log(tool_runner, measured, written_at, seen_at=seen_at, clean_at=clean_at)
            if measured.probe.among:
                ended_at = min(end.at, clean_at) if end else clean_at
                if resumed_at := _find_end_of_silence(tool_runner, measured, ended_at, now):
                    return SymptomEnd(resumed_at, is_exact=False)
        else:
            end_times = (
                [progress.last_logged] if progress.last_logged and progress.last_logged > seen_at else []
            )
            for workload in list_symptom_objects(symptom) if symptom.kind in POD_FAILURES else ():
                end_times += _list_ready_times(tool_runner, workload, seen_at)
            if end_times:
                # After a long time without a check, the pods that recovered first may be gone.
                end = SymptomEnd(max(end_times), is_exact=max(end_times) - seen_at <= _MAX_UNCHECKED_TIME)
    return end if end and end.at <= clean_at else SymptomEnd(clean_at, is_exact=False)


def _find_end_in_log(
    tool_runner: ToolRunner,
    symptom: MeasuredSymptom,
    written_at: datetime,
    *,
    seen_at: datetime,
    clean_at: datetime,
) -> SymptomEnd | None:
    window = timedelta(seconds=symptom.window_seconds)
    start = min(written_at, clean_at) - window - SETTLING_TIME
    lines = search_probe_lines(tool_runner.call_tool, symptom.probe, start, clean_at)
    healthy_index = _find_healthy_start(symptom, lines, start)
    if healthy_index >= len(lines):
        return None
    ended_at = lines[healthy_index][0]
    if healthy_index == 0:
        # A pod's log goes with the pod. If all lines are new, the symptom had ended by the first one.
        return SymptomEnd(max(ended_at, seen_at), is_exact=False) if ended_at > written_at else None
    if ended_at < seen_at - window:
        return None  # A later sample saw lines that are gone now.
    return SymptomEnd(ended_at)


def _find_end_of_silence(
    tool_runner: ToolRunner, symptom: MeasuredSymptom, ended_at: datetime, now: datetime
) -> datetime | None:
    """Return when lines resumed, if the log fell silent before it had enough good ones to show an end."""
    telling_count = ceil(MIN_TELLING_FAILURES / compute_failing_share(symptom))
    window = timedelta(seconds=symptom.window_seconds)
    # Of a loud log, a read until now would keep only the newest lines.
    lines = search_probe_lines(tool_runner.call_tool, symptom.probe, ended_at, min(ended_at + window, now))
    if len(lines) < telling_count:
        lines = search_probe_lines(tool_runner.call_tool, symptom.probe, ended_at, now)
    usual_gap = timedelta(minutes=1 / symptom.attempts_per_minute) if symptom.attempts_per_minute else window
    max_gap = max(MAX_HEALTHY_GAP, usual_gap * MIN_TELLING_FAILURES)
    times = [ended_at, *(at for at, _ in lines[:telling_count])]
    return max((at for previous_at, at in pairwise(times) if at - previous_at > max_gap), default=None)


def _find_healthy_start(
    symptom: MeasuredSymptom, lines: Sequence[tuple[datetime, bool]], start: datetime
) -> int:
    """Return the index of the line before which the most excess over the bound has added up."""
    probe = symptom.probe
    limit = probe.bound + (symptom.baseline.value - probe.bound) * _TOLERATED_PART_OF_RISE
    sign = 1 if probe.at_least is None else -1
    counted_lines = 0
    excesses = []
    for index, (at, is_counted) in enumerate([*lines, *lines[-1:]]):
        extent = index if probe.among else (at - start) / timedelta(minutes=1)
        excesses.append(sign * (counted_lines - limit * extent))
        counted_lines += is_counted
    return excesses.index(max(excesses)) if excesses else 0


def _list_ready_times(tool_runner: ToolRunner, workload: ObjectRef, seen_at: datetime) -> list[datetime]:
    """Return when pods became ready after `seen_at`. A pod that was added after the recovery does not count."""
    ready_times: list[datetime] = []
    for row in sorted(list_workload_pods(tool_runner, workload), key=lambda row: row.created)[
        -_MAX_READ_PODS:
    ]:
        if ready_times and parse_time(row.created) > max(ready_times) + _NEXT_POD_DELAY:
            break
        pod = read_object(tool_runner, ObjectRef("Pod", row.namespace, row.name))
        for condition in pod.get_children("status", "conditions") if pod else ():
            ready_at = condition.get_time("lastTransitionTime")
            is_ready = (condition.get_text("type"), condition.get_text("status")) == ("Ready", "True")
            if is_ready and ready_at and ready_at > seen_at:
                ready_times.append(ready_at)
    return ready_times
