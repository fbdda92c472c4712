"""A workload that began something and writes nothing any more, while its pods are Ready and others go on writing.

Detects: a last line that was always followed by another one at once, and no line since, while others write as before.
Source: Kubernetes docs, "Liveness probes": a process can hang and keep its port open.
Severity: critical
Fix: look what it waits for, then restart it.
Example: sending invoice 88412907 ... and no line for six hours, after several a minute.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta
from itertools import pairwise

from interlock.core.text.wording import format_duration
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_first_log_timeline_entry
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_history import LogHistory
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.message import extract_bare_message

_MIN_SIMILAR_LINES, _MIN_SILENCE = 40, timedelta(minutes=15)
_HANG_FACTOR = 50
"""The silence counts as a hang if it is this many times longer than the longest earlier gap after a line like
the last one.
"""
_PAIRED_LINE_FACTOR = 5
"""The longest gap in the log must be this many times longer than any gap after a line like the last one.

This shows that the last line marks the start of a task.
"""
_MIN_LOG_RATE_SHARE = 0.5


def find_silent_workloads(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload that seems to hang because its log stops after starting a task.

    It must have Ready pods and be silent for at least 15 minutes while another workload still logs. Jobs and
    CronJobs are skipped.
    """
    for history in context.histories.values():
        last_logged_at = history.last_line.at
        ready_pod_names = {
            pod.raw.name
            for pod in context.list_workload_pods(history.workload)
            if pod.ready and pod.deletion_time is None
        }
        if (
            last_logged_at is None
            or not ready_pod_names
            or not ready_pod_names <= history.pods
            or history.workload.kind in ("Job", "CronJob")
        ):
            continue
        silence = context.now - last_logged_at
        if (
            silence < _MIN_SILENCE
            or not _is_silence_a_hang(history, silence)
            or not _is_other_workload_still_logging(context, history)
        ):
            continue
        line = history.last_line
        quoted_line, duration_text = (
            quote_excerpt(extract_bare_message(line.text), 110),
            format_duration(silence),
        )
        headline = f"{history.workload} has written nothing to its log for {duration_text}; its last line is {quoted_line}"
        yield Finding(
            "fell_silent", "unknown", history.workload, history.workload,
            Statement(headline, (line.build_evidence_call(line.body[:60]),)), since=last_logged_at, moments=build_first_log_timeline_entry([line]),
            facts={"what": f"has logged nothing for {duration_text}, its last line is {quoted_line}"}, is_certain=False,
        )  # fmt: skip


def _is_silence_a_hang(history: LogHistory, silence: timedelta) -> bool:
    """Return whether a line like the last one was always followed quickly by another line, but is not now.

    Silence alone proves nothing, because a program that only answers requests is silent while it gets none.
    """
    similar_line_times = {line.at for line in history.message_group_by_text[history.last_line.text].lines}
    gaps = [(earlier, later - earlier) for earlier, later in pairwise(_list_sorted_log_times(history))]
    gaps_after_similar = [gap for earlier, gap in gaps if earlier in similar_line_times]
    if len(gaps_after_similar) < _MIN_SIMILAR_LINES:
        return False
    longest_usual_gap = max(gaps_after_similar)
    return silence >= _HANG_FACTOR * longest_usual_gap and _PAIRED_LINE_FACTOR * longest_usual_gap <= max(
        gap for _, gap in gaps
    )


def _list_sorted_log_times(history: LogHistory) -> list[datetime]:
    return sorted(logged_at for saying in history.message_groups for logged_at in saying.times)


def _is_other_workload_still_logging(context: DiagnosisContext, history: LogHistory) -> bool:
    """Return whether another workload still logs as before.

    If none does, the silence may mean that the recording ends there, that no logs are collected, or that all
    work has paused.
    """
    silent_since = history.last_line.at or context.now
    for ref, other_history in context.histories.items():
        if ref == history.workload:
            continue
        times = [at for at in _list_sorted_log_times(other_history) if at >= other_history.begin]
        recent_times = [logged_at for logged_at in times if logged_at > silent_since]
        silent_share = (context.now - silent_since) / other_history.span
        if (
            recent_times
            and context.now - recent_times[-1] <= _MIN_SILENCE
            and len(recent_times) >= _MIN_LOG_RATE_SHARE * silent_share * len(times)
        ):
            return True
    return False


CHECK = Check(
    find_silent_workloads,
    Brief("{what}", "see what it waits for, then restart it"),
    symptom=Symptom.STALLED,
    remedy=RemedyKind.RESTART,
)
