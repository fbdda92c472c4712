"""Turns log rules into checks: one for each built-in rule, and one for all rules of a team."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.log_check import build_log_pattern_check
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_rules import TEAM_CHECK_ID, LogRule
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def build_log_rule_check(check_id: str, rule: LogRule) -> Check:
    """Return the check that applies one rule."""
    return build_log_pattern_check(
        check_id,
        rule.category,
        rule.pattern,
        rule.problem,
        rule.next_step,
        symptom=rule.symptom,
        remedy=rule.remedy,
    )


def _apply_team_log_rules(context: DiagnosisContext) -> Iterator[Finding]:
    for name, rule in context.team_rules.items():
        check = build_log_rule_check(TEAM_CHECK_ID, rule)
        for finding in check.find(context):
            brief = replace(check.build_brief(finding), symptom=rule.symptom, remedy=rule.remedy)
            yield replace(finding, brief=brief).with_facts(key=name)


TEAM_CHECK = Check(
    _apply_team_log_rules,
    symptom=Symptom.LOG_ERROR,
    remedy=RemedyKind.INVESTIGATE,
    traits=Trait.LOGGED,
)
