"""A Redis or memcached that takes no more data: it has reached its own memory limit and may drop nothing.

Detects: what Redis and memcached answer to writes at their limit, in the logs of who writes.
Source: Redis, "Key eviction" (maxmemory, noeviction); memcached protocol, SERVER_ERROR.
Severity: critical
Fix: find what fills it, let keys expire, or raise its memory limit.
Example: OOM command not allowed when used memory > 'maxmemory'.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\bcommand not allowed when used memory|\bSERVER_ERROR out of memory storing object", ignore_case=True
)


def _identify_cache_product(line: WorkloadLogLine, match: Match) -> str | None:
    if line.is_informational:
        return None
    return "memcached" if "SERVER_ERROR" in match[0] else "Redis"


def find_full_caches(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload and kind of cache that refuses its writes."""
    for group in group_matching_log_lines(context, PATTERN, _identify_cache_product):
        headline = f"{group.key} refuses what {group.subject} writes: it has reached its memory limit"
        yield build_log_finding(context, "cache_full", "resource_exhaustion", group, headline, PATTERN)


CHECK = Check(
    find_full_caches,
    Brief(
        "cannot write to its {key}: that has reached its own memory limit and may drop nothing",
        "find what fills the {key}, let its keys expire, or raise its maxmemory",
    ),
    symptom=Symptom.SATURATED,
    remedy=RemedyKind.FREE_SPACE,
    traits=Trait.LOGGED,
)
