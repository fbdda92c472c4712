"""Recognises errors that a workload logs all the time during normal work, such as declined cards, mistyped
passwords and retries.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_history import LogHistory, MessageGroup
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine

_WINDOW_BEFORE_ROLLOUT, _WINDOW_AFTER_ROLLOUT = timedelta(minutes=1), timedelta(minutes=5)
"""The time window around a rollout. Pods are replaced within minutes."""
_MIN_NORMAL_LINES = 10
_RECENT_RELEASE_AGE = timedelta(days=2)
_STRAY_PATH_PATTERN = compile_linear(
    r"(?:\b(?:GET|POST|HEAD)\]?|Not Found:|\b(?:path|url|uri)\"?[=:]) ?\"?/(?:favicon\.ico|apple-touch-icon|robots\.txt|sitemap\.xml"
    r"|ads\.txt|\.well-known/security\.txt|\.env\b|\.git/|\.aws/|wp-(?:login|admin|content|includes)|xmlrpc\.php|phpmyadmin|cgi-bin/"
    r"|vendor/phpunit|boaform/)",
    ignore_case=True,
)
_NOT_FOUND_PATTERN = compile_whole_word_pattern(r"404|not ?found\w*|no route (?:matches|found)|no such file")


def is_stray_not_found_request(text: str) -> bool:
    """Return whether the line reports "not found" for a path that browsers and scanners request from every
    site.
    """
    return bool(_STRAY_PATH_PATTERN.search(text) and _NOT_FOUND_PATTERN.search(text))


def is_usual_error_line(context: DiagnosisContext, workload: ObjectRef, line: WorkloadLogLine) -> bool:
    """Return whether the workload logs this kind of error all the time, beside as much normal work.

    Return False if an alert or monitor is firing, because the errors then have an impact however usual they
    are. Also return False for an error, but not a warning, if the log that was read begins after a recent
    release.
    """
    history = context.histories.get(workload)
    if (
        history is None
        or line.text not in history.usual_texts
        or context.has_firing_alert_or_monitor(workload)
    ):
        return False
    return not (line.bad and _is_history_after_recent_release(context, history))


def iter_usual_errors(context: DiagnosisContext) -> Iterator[tuple[LogHistory, MessageGroup]]:
    """Yield the errors that each workload logs all the time, most frequent first for each workload.

    Workloads with a firing alert or monitor are skipped. If the log that was read begins after a recent
    release, only warnings count.
    """
    for history in context.histories.values():
        if history.usual_errors and not context.has_firing_alert_or_monitor(history.workload):
            has_recent_release = _is_history_after_recent_release(context, history)
            yield from (
                (history, message_group)
                for message_group in history.usual_errors
                if not (has_recent_release and message_group.bad)
            )


def find_last_release_time(context: DiagnosisContext, workload: ObjectRef) -> datetime | None:
    """Return when the workload's newest ReplicaSet was created, or None if it has no older one."""
    release_times = [replicaset.created_at for replicaset in context.list_workload_replicasets(workload)]
    return max(filter(None, release_times), default=None) if len(release_times) > 1 else None


def _is_history_after_recent_release(context: DiagnosisContext, history: LogHistory) -> bool:
    """Return whether the last release is recent and older than the start of the log history.

    In that case the log cannot show whether the errors existed before the release.
    """
    last_release_at = find_last_release_time(context, history.workload)
    return (
        last_release_at is not None
        and last_release_at <= history.begin
        and context.now - last_release_at <= _RECENT_RELEASE_AGE
    )


def iter_rollout_only_errors(context: DiagnosisContext) -> Iterator[tuple[ObjectRef, WorkloadLogLine]]:
    """Yield workloads that logged warnings or errors only during a recent rollout, with the last one.

    At least ten normal lines must follow the rollout.
    """
    for workload, lines in context.lines_by_workload.items():
        rollout_at = find_last_release_time(context, workload)
        errors = [line for line in lines if line.warns and line.at]
        if not rollout_at or not errors or context.now - rollout_at > context.window:
            continue
        is_only_during_rollout = all(
            rollout_at - _WINDOW_BEFORE_ROLLOUT <= line.at <= rollout_at + _WINDOW_AFTER_ROLLOUT
            for line in errors
            if line.at
        )
        later_normal_lines = [
            line
            for line in lines
            if line.at and line.at > rollout_at + _WINDOW_AFTER_ROLLOUT and not line.warns
        ]
        if is_only_during_rollout and len(later_normal_lines) >= _MIN_NORMAL_LINES:
            yield workload, errors[-1]
