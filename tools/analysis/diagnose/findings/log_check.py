"""Builds a check from one log pattern that has one meaning and one next step."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from interlock.core.text.linear_regex import Match, Pattern
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Category, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def build_log_pattern_check(
    check_id: str,
    category: Category,
    pattern: Pattern,
    problem: str,
    next_step: str,
    *,
    symptom: Symptom,
    remedy: RemedyKind,
    refine: Callable[[DiagnosisContext, Finding], Finding] = lambda _context, finding: finding,
) -> Check:
    """Build a check that reports the log lines that match `pattern`.

    `problem` follows the workload's name and begins with a verb; the matched text is appended to it. Lines at
    level info or debug are ignored. `refine` may replace the facts `what` and `next` with more specific text
    from the workload's objects.
    """

    def get_line_group_key(line: WorkloadLogLine, _match: Match) -> str | None:
        return None if line.is_informational else ""

    def find_log_pattern_matches(context: DiagnosisContext) -> Iterator[Finding]:
        for group in group_matching_log_lines(context, pattern, get_line_group_key):
            match = pattern.search(group.sample.text)
            quoted_match = quote_excerpt(match[0] if match else group.sample.body, 110)
            finding = build_log_finding(
                context, check_id, category, group, f"{group.subject} {problem}: {quoted_match}", pattern
            )
            finding = finding.with_facts(what=f"{problem}: {quoted_match}", next=next_step)
            yield refine(context, finding)

    return Check(
        find_log_pattern_matches,
        pattern=pattern,
        symptom=symptom,
        remedy=remedy,
    )
