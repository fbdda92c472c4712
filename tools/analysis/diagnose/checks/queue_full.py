"""Queues and buffers that are full, so that new work is rejected.

Detects: rejected tasks and full queues in logs, with the length that the line names.
Source: java.util.concurrent.RejectedExecutionException; Python queue.Full; Kafka BufferExhaustedException.
Severity: critical
Fix: speed up or add consumers.
Example: RejectedExecutionException: Task rejected from ThreadPoolExecutor[active threads = 8, queued tasks = 500].
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\b(?:Rejected(?:Execution)?|TaskRejected|BufferExhausted|QueueFull)(?:Exception|Error)\b|\bqueue\.Full\b"
    r"|\b(?:queue|buffer|mailbox|backlog|channel)(?: \S{1,60})? (?:is|was|are) full\b|\b(?:queue|buffer) full\b",
    ignore_case=True,
)
_QUEUE_LENGTH_PATTERN = compile_linear(
    r"\bqueued tasks ?[=:] ?\d+|\b\d+ (?:of|/) ?\d+\b|\b(?:length|limit|capacity) ?[=:]? ?\d+",
    ignore_case=True,
)


def find_full_queues(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload that logs a full queue or buffer."""
    for group in group_matching_log_lines(context, PATTERN):
        match = _QUEUE_LENGTH_PATTERN.search(group.sample.text)
        length_text = match[0] if match else ""
        text = f"{group.subject} rejects work because its queue is full{f': {length_text}' if length_text else ''}"
        yield build_log_finding(
            context, "queue_full", "resource_exhaustion", group, text, PATTERN, facts={"length": length_text}
        )


def build_full_queue_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a full queue."""
    length_text = finding.facts["length"]
    return Brief(
        f"rejects work: its queue is full{f' ({length_text})' if length_text else ''}",
        "find out what holds up its workers",
    )


CHECK = Check(
    find_full_queues,
    build_full_queue_brief,
    symptom=Symptom.SATURATED,
    remedy=RemedyKind.SCALE,
    traits=Trait.LOGGED,
)
