"""Work that ends well each time and brings nothing any more: a count that was never 0 is 0 since then.

Detects: a number in lines of one kind (`rows=48211`, `sent 43 mails`) that was above 0 for long and is 0 in all newer lines.
Source: Google SRE workbook, "Data Processing Pipelines", correctness and freshness of what a pipeline brings.
Severity: critical
Fix: look at what comes in.
Example: import finished rows=0 rejected=0, before rows=48211.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from statistics import median

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_numbers import Series, extract_number_series
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_first_log_timeline_entry
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_history import MessageGroup
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.message import extract_bare_message

_IGNORED_COUNTER_PATTERN = compile_linear(
    r"(?:^|[_.-])(?:err(?:or)?s?|fail\w*|reject\w*|retr(?:y|ies|ied)|lag|backlog|pending|queue\w*|wait\w*|drop\w*|miss\w*|skip\w*"
    r"|bounce\w*|behind|delay\w*|warn\w*|invalid|conflicts?|stale|expired?|timeouts?|left|remain\w*|status|code|exit\w*|abort\w*"
    r"|cancel\w*|duplicates?|usage|load|cpu|offset|id|conns?|connections?|sessions?|threads?|idle|free)(?:$|[_.-])",
    ignore_case=True,
)
"""Matches the names of numbers that should be 0, or that do not count work."""
_USAGE_REPORT_PATTERN = compile_linear(
    r"\bmax_connections\b|\b(?:connection|session|pool) (?:report|stat\w+|usage)\b", ignore_case=True
)
"""Matches lines that report current connection or session usage, and not the output of work."""
_MIN_NONZERO_SAMPLES, _MIN_ZERO_SAMPLES = 8, 5
_MIN_USUAL_COUNT, _MIN_FINAL_TO_USUAL_RATIO = 5, 0.3


@dataclass(frozen=True)
class CountDrop:
    """A logged count that fell to 0 and stayed there."""

    message_group: MessageGroup
    counter_name: str
    usual_count: float
    since: datetime


def find_counts_dropped_to_zero(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload with a logged count of work that suddenly fell to 0.

    If several counts fell, the finding is about the count that was highest.
    """
    for history in context.histories.values():
        drops = [
            drop
            for message_group in history.message_groups
            if not message_group.warns and not _USAGE_REPORT_PATTERN.search(message_group.last_line.text)
            for counter in extract_number_series(message_group)
            # A number that is named after a workload is that workload's share of something, not a count of
            # work.
            if counter.name not in context.workload_names
            and (drop := _detect_drop_to_zero(message_group, counter))
        ]
        if drops:
            yield _build_zero_count_finding(
                history.workload, max(drops, key=lambda candidate: candidate.usual_count)
            )


def _detect_drop_to_zero(message_group: MessageGroup, counter: Series) -> CountDrop | None:
    if counter.milliseconds or _IGNORED_COUNTER_PATTERN.search(counter.name) or counter.values[-1]:
        return None
    nonzero_indexes = [index for index, value in enumerate(counter.values) if value]
    if len(nonzero_indexes) < _MIN_NONZERO_SAMPLES:
        return None
    first_zero_index = nonzero_indexes[-1] + 1
    longest_zero_run = max(
        later - earlier - 1 for earlier, later in zip([-1, *nonzero_indexes], nonzero_indexes, strict=False)
    )
    if len(counter.values) - first_zero_index < max(_MIN_ZERO_SAMPLES, 5 * longest_zero_run):
        return None
    usual_count, final_count = (
        median(counter.values[:first_zero_index]),
        median([counter.values[index] for index in nonzero_indexes[-3:]]),
    )
    # Work that declines gradually, as in the evening, reaches 0 without any fault.
    is_sudden = usual_count >= _MIN_USUAL_COUNT and final_count >= _MIN_FINAL_TO_USUAL_RATIO * usual_count
    return (
        CountDrop(message_group, counter.name, usual_count, counter.times[first_zero_index])
        if is_sudden
        else None
    )


def _build_zero_count_finding(workload: ObjectRef, drop: CountDrop) -> Finding:
    line = drop.message_group.last_line
    problem = f"brings nothing any more: {drop.counter_name} is 0, before it was about {drop.usual_count:.0f}"
    text = f"{workload} {problem}; it logged {quote_excerpt(extract_bare_message(line.text), 120)}"
    return Finding(
        "no_result", "data_quality", workload, workload, Statement(text, (line.build_evidence_call(line.body[:40]),)),
        since=drop.since, moments=build_first_log_timeline_entry([line]), facts={"what": problem}, is_certain=False,
    )  # fmt: skip


CHECK = Check(
    find_counts_dropped_to_zero,
    Brief("{what}", "look at what comes in"),
    symptom=Symptom.STALE_DATA,
    remedy=RemedyKind.INVESTIGATE,
)
