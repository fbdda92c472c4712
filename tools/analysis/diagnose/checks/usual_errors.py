"""Errors that are no news: a workload logs them as often as hours ago, beside its ordinary work.

Detects: nothing by itself. It names the errors that the other checks leave out: declined cards, mistyped passwords,
retries that succeed.
Source: Google SRE book, "Monitoring Distributed Systems": a page for what nobody has to act on teaches to ignore pages.
Severity: info
Fix: log what users do wrong at a lower level.
Example: login failed for user 54779: Bad credentials, a hundred times an hour on any day.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clock import format_time
from interlock.core.text.wording import format_duration
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.usual_errors import (
    iter_rollout_only_errors,
    iter_usual_errors,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_history import LogHistory, MessageGroup
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.message import extract_bare_message

ALL_THE_TIME_PHRASE = " all the time, about "
DURING_ROLLOUT_PHRASE = " while a rollout replaced its pods"
"""Fixed phrases in the messages of `describe_harmless_errors`."""
_SECONDS_PER_HOUR = 3600


def yield_no_findings(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield nothing, because usual errors are not a problem."""
    yield from ()


def describe_harmless_errors(context: DiagnosisContext) -> str:
    """Describe the most frequent error that a workload logs all the time beside its normal work.

    If there is none, describe an error that was logged only during a rollout. Return '' if there is neither.
    If the user asked about certain workloads, only those count.
    """
    for history, message_group in iter_usual_errors(context):
        if not context.target_workloads or history.workload in context.target_workloads:
            return f"{history.workload.name} {format_usual_error_rate(history, message_group)}"
    for workload, line in iter_rollout_only_errors(context):
        if line.at and (not context.target_workloads or workload in context.target_workloads):
            return f"{workload.name} logged its last error{DURING_ROLLOUT_PHRASE}, at {format_time(line.at)}: {quote_excerpt(extract_bare_message(line.text), 100)}"
    return ""


def format_usual_error_rate(history: LogHistory, message_group: MessageGroup) -> str:
    """Return a clause that quotes the error and says how often and for how long the workload has logged it."""
    hourly_rate = len(message_group.lines) * _SECONDS_PER_HOUR / history.span.total_seconds()
    return f"logs {quote_excerpt(extract_bare_message(message_group.last_line.text), 130)}{ALL_THE_TIME_PHRASE}{hourly_rate:.0f} times an hour for {format_duration(history.span)}"


CHECK = Check(
    yield_no_findings,
    Brief("logs errors that are no news"),
    symptom=Symptom.NONE,
    remedy=RemedyKind.INVESTIGATE,
)
