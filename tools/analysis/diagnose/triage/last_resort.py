"""Handles last-resort findings, which are those with the fact `last_resort`.

Such a finding is a fault only if nothing else explains its workload's problem. Otherwise it is a note.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.tools.analysis.diagnose.model import CausalLink, Finding

_SYMPTOM_ONLY_CHECKS = frozenset(
    {"application_errors", "crash_loop", "failing_requests", "probe_failing", "server_errors"}
)
"""Checks that report that a program fails, but not why."""


def is_last_resort_finding(finding: Finding) -> bool:
    """Return whether any other explanation takes precedence over this finding."""
    return bool(finding.facts.get("last_resort"))


def demote_explained_last_resort(
    finding: Finding, others: Sequence[Finding], edges: Sequence[CausalLink]
) -> Finding:
    """Return a last-resort finding as a note if other active findings explain its workload's problem.

    Otherwise return the finding unchanged.
    """
    if not is_last_resort_finding(finding):
        return finding
    workload = finding.workload
    is_explained = any(
        other_finding.workload == workload
        and other_finding.part == "fault"
        and other_finding.check not in _SYMPTOM_ONLY_CHECKS
        for other_finding in others
    ) or any(edge.effect.workload == workload and edge.cause.workload != workload for edge in edges)
    return (
        replace(finding, part="context", severity="info").with_facts(note_only="yes")
        if is_explained
        else finding
    )
