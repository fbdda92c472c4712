"""Findings that are a fault only while nothing else explains the trouble of their workload; else they are notes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.tools.diagnose.model import CausalLink, Finding

_NO_REASON = frozenset(
    {"application_errors", "crash_loop", "failing_requests", "probe_failing", "server_errors", "slow_service"}
)
"""These say that a program fails, and not why."""


def is_last_resort(finding: Finding) -> bool:
    """Whether it yields to any other explanation."""
    return bool(finding.facts.get("last_resort"))


def weighed(finding: Finding, others: Sequence[Finding], edges: Sequence[CausalLink]) -> Finding:
    """The finding, as a note where it is a last resort and the other active findings explain its workload's trouble."""
    if not is_last_resort(finding):
        return finding
    own = finding.workload
    explained = any(
        f.workload == own and f.part == "fault" and f.check not in _NO_REASON for f in others
    ) or any(edge.effect.workload == own and edge.cause.workload != own for edge in edges)
    return (
        replace(finding, part="context", severity="info").with_facts(note_only="yes")
        if explained
        else finding
    )
