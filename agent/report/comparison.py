"""Leads a reply with the strongest difference and the suspect change. Neither is shown as a cause."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime, timedelta

from interlock.agent.answers.charts.marks import label_activity
from interlock.agent.investigation.comparison import SubjectComparison
from interlock.agent.investigation.reader import Reader
from interlock.agent.investigation.suspect_change import (
    get_value_in_code,
    read_suspect_sources,
    suggest_rollback,
)
from interlock.agent.investigation.suspects import is_only_logged_warning
from interlock.agent.report.code import fetch_matching_code_section
from interlock.agent.report.problems import Findings
from interlock.agent.report.reply import Reply, Section, Statement
from interlock.agent.report.runbooks import fetch_runbook_section
from interlock.agent.report.wording import UNKNOWN_CAUSE
from interlock.core.text.wording import format_name_list, format_time_of_day, truncate_words_with_ellipsis
from interlock.tools.analysis.compare.headline import describe_difference, list_derived_values
from interlock.tools.analysis.dependencies.activity import Activity
from interlock.tools.analysis.dependencies.candidates import RankingReport
from interlock.tools.analysis.dependencies.tool import render_activity
from interlock.tools.analysis.diagnose.problem import COMPARISON_CHECK_ID, Symptom

RANKING_TOOL = "metrics_rank"
_MAX_NAMED_CANDIDATES = 3
_MAX_EFFECT_DELAY = timedelta(minutes=5)


def name_suspect_change(reply: Reply, findings: Findings, reader: Reader) -> Reply:
    """Lead with the comparison if it finds harm in the first problem's workload, and the checks only that or a warning."""
    problem = findings.problems[0].problem
    comparison = SubjectComparison(reader, problem.subject.namespace)
    is_unexplained = problem.check == COMPARISON_CHECK_ID or is_only_logged_warning(problem)
    if not (is_unexplained and comparison.finds_harm_in(problem.subject)):
        return reply
    # The sections of the checks explain a warning that the reply does not report.
    reply = lead_with_comparison(replace(reply, sections=()), comparison)
    suspect = comparison.find_suspect()
    sources = read_suspect_sources(suspect, comparison)
    new_value = get_value_in_code(suspect.change) if suspect and suspect.change else ""
    code_query = suspect.subject.name if suspect and new_value else ""
    sections = (
        fetch_runbook_section(reader, sources.runbook_query),
        fetch_matching_code_section(reader, code_query, [new_value], needs_value=True),
        Section("Sources", sources.facts),
    )
    other_problems = (part for part in reply.parts if part.title)  # without the next step of the checks
    return replace(
        reply, parts=(*sources.build_parts(), *other_problems), sections=(*reply.sections, *sections)
    )


def lead_with_comparison(reply: Reply, comparison: SubjectComparison) -> Reply:
    """Replace the first statement with the strongest difference, and the change that came before it."""
    difference = comparison.report.find_strongest_difference()
    if difference is None:
        return reply
    now = comparison.reader.now
    facts = tuple(comparison.list_significant_differences())
    derived_values: tuple[datetime | str, ...] = (
        *list_derived_values(difference),
        difference.at or now,
        difference.ended_at or now,
    )
    statements = [Statement(describe_difference(difference, now), facts[:1], derived_values)]
    if change := _find_ending_change(comparison) or comparison.find_suspect():
        lead = "The main suspect is" if change == comparison.find_suspect() else "It ended after"
        text = f"{lead} a change at {format_time_of_day(change.at, now)}, the {label_activity(change)}."
        statements.append(Statement(text, (comparison.dependencies.build_fact(render_activity(change)),)))
        statements.append(Statement("Its timing points to it; no check confirms it."))
        actions = () if difference.is_over else suggest_rollback(change, comparison.reader)
        subjects = tuple(dict.fromkeys((*reply.subjects, change.workload)))
        reply = replace(reply, subjects=subjects, suggested_actions=actions)
    else:
        statements.append(Statement("No change near that time stands out, so I cannot tell the cause."))
        for fact in facts[1:2]:
            statements.append(Statement(f"Also: {truncate_words_with_ellipsis(fact.text, 170)}.", (fact,)))
    sections = (
        Section("What differs", facts),
        Section("What happened nearby", tuple(comparison.iter_activity_facts())),
    )
    statements += (statement for statement in reply.statements[1:] if statement != UNKNOWN_CAUSE)
    return replace(
        reply, statements=tuple(statements), sections=(*sections, *reply.sections), diagnosis_id=""
    )


def has_harm_ended(comparison: SubjectComparison) -> bool:
    """Return whether the strongest difference is a harm that is over, and no other harm lasts."""
    difference = comparison.report.find_strongest_difference()
    has_lasting_harm = any(other.is_current_harm for other in comparison.report.differences)
    return bool(difference and difference.ended_at) and not has_lasting_harm


def _find_ending_change(comparison: SubjectComparison) -> Activity | None:
    """Return the last change during the strongest difference, if that ended soon afterwards."""
    difference = comparison.report.find_strongest_difference()
    if difference is None or difference.at is None or difference.ended_at is None:
        return None
    earliest = max(difference.at, difference.ended_at - _MAX_EFFECT_DELAY)
    candidates = [row for row in comparison.activities if earliest < row.at <= difference.ended_at]
    return max(candidates, key=lambda activity: activity.at, default=None)


def add_metric_candidates(reply: Reply, findings: Findings, reader: Reader) -> Reply:
    """Name the workloads whose metrics shifted, unless a check explains a problem other than slowness."""
    problem = findings.problems[0].problem if findings.problems else None
    is_slow = problem is not None and problem.symptom in (Symptom.SLOW, Symptom.SATURATED)
    if not findings.namespace or (problem and problem.is_explained and not is_slow):
        return reply
    call = reader.calls.call_tool(RANKING_TOOL, namespace=findings.namespace)
    candidates = call.parse_data(RankingReport).candidates
    if not candidates:
        return reply
    facts = tuple(call.build_fact(candidate.text) for candidate in candidates)
    names = format_name_list([candidate.name for candidate in candidates[:_MAX_NAMED_CANDIDATES]])
    statement = Statement(
        f"Candidates by their metrics, not a cause: {names}.", facts[:_MAX_NAMED_CANDIDATES]
    )
    return replace(
        reply,
        statements=(*reply.statements[:2], statement, *reply.statements[2:]),
        sections=(Section("Candidates by their metrics", facts), *reply.sections),
    )
