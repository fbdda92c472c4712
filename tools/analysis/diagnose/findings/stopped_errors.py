"""Detects errors that have stopped: the workload continues its work, and the next error is long overdue.

Overdue means absent for five times the longest earlier gap, and for at least five minutes. Errors beside
successful calls are over after twice their longest pause. After the pods were replaced, one gap suffices.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta
from itertools import pairwise

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.diagnose.findings.workload_state import has_all_pods_ready
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_history import PERSISTENT_ERROR_PATTERN
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine

_MIN_SAMPLE_SIZE, _MIN_NORMAL_LINES, _RECENT_ERROR_COUNT = 3, 10, 10
_OVERDUE_GAP_FACTOR = 5
"""An error is overdue after this multiple of the longest gap between two errors."""
_PAUSE_GAP_FACTOR = 2
_DEFAULT_QUIET_PERIOD, _MIN_OVERDUE_DELAY = timedelta(minutes=5), timedelta(seconds=30)


def has_stopped_logging_errors(
    context: DiagnosisContext,
    workload: ObjectRef,
    lines: Sequence[WorkloadLogLine],
    quiet_period: timedelta = _DEFAULT_QUIET_PERIOD,
) -> bool:
    """Return whether a healthy workload has worked long enough without the errors in `lines`.

    Less work is needed if its pods were replaced since the last error. Otherwise, errors that do not end by
    themselves never count as stopped. Return False if there are fewer than three errors.
    """
    error_times = sorted(line.at for line in lines if line.at)
    if len(error_times) < _MIN_SAMPLE_SIZE or not has_all_pods_ready(context, workload):
        return False
    later_work_times = [
        at for at in context.get_normal_log_activity(workload).normal_line_times if at > error_times[-1]
    ]
    longest_gap = max(next_at - previous_at for previous_at, next_at in pairwise(error_times))
    if _has_replaced_pods_since(context, workload, error_times[-1]):
        return (
            len(later_work_times) >= _MIN_SAMPLE_SIZE
            and later_work_times[-1] - error_times[-1] >= longest_gap
        )
    is_persistent = PERSISTENT_ERROR_PATTERN.search(lines[-1].text) is not None
    return (
        not is_persistent
        and len(later_work_times) >= _MIN_NORMAL_LINES
        and later_work_times[-1] - error_times[-1] >= max(quiet_period, _OVERDUE_GAP_FACTOR * longest_gap)
    )


def is_pause_between_errors(
    context: DiagnosisContext, workload: ObjectRef, lines: Sequence[WorkloadLogLine]
) -> bool:
    """Return whether the time since the last error is like the earlier pauses between the errors."""
    error_times = sorted(line.at for line in lines if line.at and not line.previous)[-_RECENT_ERROR_COUNT:]
    if len(error_times) < _MIN_SAMPLE_SIZE or _has_replaced_pods_since(context, workload, error_times[-1]):
        return False
    longest_gap = max(next_at - previous_at for previous_at, next_at in pairwise(error_times))
    return context.now - error_times[-1] <= _PAUSE_GAP_FACTOR * longest_gap


def compute_next_error_deadline(
    context: DiagnosisContext, workload: ObjectRef, lines: Sequence[WorkloadLogLine]
) -> datetime | None:
    """Return the time at which the next of a healthy workload's repeated errors is long overdue, or None if
    it cannot be predicted.

    Only the newest errors count, so that one stray error an hour before an outage does not distort the
    interval.
    """
    error_times = sorted(line.at for line in lines if line.at)[-_RECENT_ERROR_COUNT:]
    if (
        len(error_times) < _MIN_SAMPLE_SIZE
        or not has_all_pods_ready(context, workload)
        or PERSISTENT_ERROR_PATTERN.search(lines[-1].text)
    ):
        return None
    return error_times[-1] + max(
        _MIN_OVERDUE_DELAY,
        _OVERDUE_GAP_FACTOR * max(next_at - previous_at for previous_at, next_at in pairwise(error_times)),
    )


def _has_replaced_pods_since(context: DiagnosisContext, workload: ObjectRef, timestamp: datetime) -> bool:
    """Return whether the workload has serving pods and all of them were created after the timestamp."""
    serving_pods = [
        pod for pod in context.list_workload_pods(workload) if pod.ready and pod.deletion_time is None
    ]
    return bool(serving_pods) and all(
        pod.raw.created_at and pod.raw.created_at > timestamp for pod in serving_pods
    )
