"""Workloads that say themselves that the data they serve is old, while their pods are ready.

Detects: warnings that speak of stale, outdated or not refreshed data, repeated and not older than a few minutes.
Source: RFC 9111, "HTTP Caching", freshness and staleness; data freshness as a service level indicator.
Severity: warning
Fix: find out what brings the data.
Example: WARN serving stale prices: last import 4 hours ago.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import (
    extract_error_text,
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.findings.workload_state import is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

STALE_DATA_PATTERN = compile_linear(
    r"\b(?:stale(?:ness)?|out ?(?:of ?)?dated?|fresh(?:ness)?|not (?:been )?(?:updated|refreshed)|too old"
    r"|older than|old data|(?:data|features?|rates?|prices?|model|index|snapshot|cache|report)s? (?:\w+ ){0,3}(?:age|old))\b"
    r"|\b(?:is|are) \d+(?:\.\d+)? ?(?:h|hours?|d|days?) old\b"
    r"|\blast (?:import|export|update|refresh|sync|load|write|run)\b.{0,60}\bago\b",
    ignore_case=True,
)
"""Matches the phrases that programs and monitors use to report stale data."""
_NOT_ABOUT_DATA_PATTERN = compile_linear(
    r"\bstale (?:connection|file handle|lock|lease|session|socket|pid|element|peer|branch)|revalidate"
    r"|\b(?:versions?|protocol|client|driver|kernel|browser|certificates?|tokens?|packages?|library|libraries)\b",
    ignore_case=True,
)
"""Matches things other than data that logs call stale or outdated: software, and resources that a program
cleans up itself.
"""
_LOG_LEVEL_PREFIX_PATTERN = compile_linear(r"^(?:WARN(?:ING)?|ERROR|INFO)[: ]+")
_MIN_WARNINGS = 2


def _build_stale_data_group_key(line: WorkloadLogLine, match: Match) -> str | None:
    return "" if line.warns and not _NOT_ABOUT_DATA_PATTERN.search(line.text) else None


def find_stale_data_warnings(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload that warns in its log that its data is stale."""
    for group in group_matching_log_lines(context, STALE_DATA_PATTERN, _build_stale_data_group_key):
        warning_text = _LOG_LEVEL_PREFIX_PATTERN.sub(
            "", extract_error_text(group.sample.body, STALE_DATA_PATTERN)
        )
        text = f"{group.subject} says that its data is old: {quote_excerpt(group.sample.body, 160)}"
        finding = build_log_finding(
            context,
            "stale_data",
            "data_quality",
            group,
            text,
            STALE_DATA_PATTERN,
            facts={"said": warning_text},
        )
        # A program with stale data still does its other work, so normal activity does not show that the
        # problem is over.
        is_still_logged = is_recent(context, group.last_seen)
        finding = replace(finding, severity="warning", state="active" if is_still_logged else finding.state)
        yield (
            finding
            if len(group.lines) >= _MIN_WARNINGS
            else replace(finding, part="context", severity="info")
        )


def build_stale_data_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a workload with stale data."""
    return Brief(
        f"has old data: {quote_excerpt(finding.facts['said'], 100)}", "find out what brings its data"
    )


CHECK = Check(
    find_stale_data_warnings,
    build_stale_data_brief,
    symptom=Symptom.STALE_DATA,
    remedy=RemedyKind.INVESTIGATE,
)
