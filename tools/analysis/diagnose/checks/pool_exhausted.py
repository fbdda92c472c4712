"""Pools and limits that ran out: connections, threads, file descriptors.

Detects: "too many connections", "pool exhausted", "Too many open files", "remaining connection slots" in logs.
Source: PostgreSQL error 53300 too_many_connections; MySQL error 1040; POSIX EMFILE.
Severity: critical
Fix: raise the limit, or close what holds it.
Example: FATAL: remaining connection slots are reserved for superuser connections.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import Match, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.checks.registry import list_check_log_patterns
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_whole_word_pattern(
    r"too many (connections|clients|open files)|remaining connection slots|pool (is )?exhausted|EMFILE"
    r"|(connection )?pool (timeout|limit)s?|Connection is not available, request timed out|unable to acquire connection|can'?t start new thread|OutOfMemoryError",
)


def _build_group_key_unless_explained(line: WorkloadLogLine, _match: Match) -> str | None:
    """Return an empty group key, or None to skip a line that a more specific check matches."""
    return None if any(pattern.search(line.text) for pattern in list_check_log_patterns()) else ""


def find_exhausted_pools(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload that logs an exhausted pool or limit."""
    for group in group_matching_log_lines(context, PATTERN, _build_group_key_unless_explained):
        match = PATTERN.search(group.sample.text)
        text = f"{group.subject} ran out of a limited resource: {match[0] if match else ''}"
        yield build_log_finding(
            context,
            "pool_exhausted",
            "resource_exhaustion",
            group,
            text,
            PATTERN,
            facts={"said": match[0] if match else ""},
        )


CHECK = Check(
    find_exhausted_pools,
    Brief("runs out of a limited resource: {said}", "raise the limit or close what holds it"),
    symptom=Symptom.SATURATED,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.LOGGED,
)
