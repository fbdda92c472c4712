"""Says what the checks find in a scope: the problems with their onset, cause and next step, or that they find none.

Every reported cause comes from the diagnosis.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from interlock.agent.investigation.diagnosis import CitedProblem, Diagnosis, has_same_name_and_namespace
from interlock.agent.investigation.objects import CitedObject
from interlock.agent.investigation.reader import Reader
from interlock.agent.report import provenance, wording
from interlock.agent.report.code import fetch_matching_code_section
from interlock.agent.report.reply import (
    Paragraph,
    Reply,
    Section,
    Statement,
    drop_none_statements,
    select_brief,
)
from interlock.agent.report.runbooks import fetch_runbook_section
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.tools.analysis.diagnose.sentences import format_name_with_namespace

READABLE_CLUSTER = "what I can read of the cluster"
_MAX_DETAILED_PROBLEMS, _MAX_OTHER_PROBLEMS = 2, 3


@dataclass(frozen=True)
class Findings:
    """The ongoing problems of a scope, most important first. `diagnosis` found the first of them."""

    diagnosis: Diagnosis
    problems: tuple[CitedProblem, ...]
    scope: str
    """The scope for a sentence, such as `namespace shop`."""
    focus: ObjectRef | None = None
    """The workload that an alert or a question names."""
    namespace: str = ""


def build_problem_reply(findings: Findings, reader: Reader) -> Reply:
    """Lead with the first problem, list the others, and add the evidence, the runbook and the code as sections."""
    diagnosis, problems = findings.diagnosis, findings.problems
    subjects = tuple(dict.fromkeys(cited.problem.subject for cited in problems[:4]))
    is_verdict_about_them = diagnosis.ongoing_problems[0].problem.subject in subjects
    statements = _describe_first_problem(findings, reader)
    next_step = wording.describe_next_step(problems[0])
    parts = list_other_problems(problems[1:], reader)
    if next_step and next_step not in select_brief(Reply(statements)):
        parts = (Paragraph("", (next_step,)), *parts)
    return Reply(
        statements,
        parts=parts,
        sections=_fetch_background_sections(findings, reader),
        subjects=tuple(dict.fromkeys(filter(None, (findings.focus, *subjects)))),
        diagnosis_id=diagnosis.display_id if is_verdict_about_them else "",
        has_problems=True,
    )


def list_other_problems(problems: Sequence[CitedProblem], reader: Reader) -> tuple[Paragraph, ...]:
    """Return a paragraph with the onset and the cause of the first problems, and the names of the others."""
    statements: list[Statement | None] = []
    for cited in problems[:_MAX_OTHER_PROBLEMS]:
        explanation = wording.explain_problem(cited)
        statements.append(wording.join_statements(wording.describe_problem(cited, reader.now), explanation))
    statements.append(wording.name_failing_objects(problems[_MAX_OTHER_PROBLEMS:]))
    return (Paragraph("Other problems", drop_none_statements(*statements)),) if problems else ()


def build_calm_reply(diagnosis: Diagnosis, scope: str, focus: CitedObject | None = None) -> Reply:
    """Say that no check finds a fault, or that the checks reached no result."""
    if not diagnosis.state:
        return Reply((Statement(f"The checks could not run: {diagnosis.error.rstrip('.')}."),))
    paused_state = wording.describe_paused_state(focus) if focus else None
    statements: Sequence[Statement | None]
    if focus and paused_state:
        statements = (paused_state, wording.quote_object_note(focus))
    elif diagnosis.is_inconclusive:
        statements = _describe_missing_result(diagnosis, scope)
    elif diagnosis.state == "unknown" and diagnosis.has_failing_work:
        statements = (Statement(f"No check explains what can be seen in {scope}."),)
    elif focus and focus.display:
        readiness = f": {wording.format_ready_pod_count(focus)}" if focus.ready is not None else ""
        text = f"No check finds a fault in {format_name_with_namespace(focus.ref)}{readiness}."
        statements = (Statement(text, focus.readiness_facts),)
    else:
        statements = (
            Statement(f"No check finds a fault in {scope}.", diagnosis.claims.get("context", ())[:3]),
        )
    caveat = wording.repeat_fact(diagnosis.caveat)
    return Reply(
        drop_none_statements(
            *((caveat, *statements) if diagnosis.state == "unknown" else (*statements, caveat)),
            *map(wording.describe_resolved_problem, diagnosis.recovered[:1]),
            None if focus or diagnosis.state == "unknown" else wording.repeat_fact(diagnosis.coverage),
        ),
        sections=_build_diagnosis_sections(diagnosis),
        subjects=(focus.ref,) if focus else (),
        diagnosis_id=diagnosis.display_id,
    )


def _describe_missing_result(diagnosis: Diagnosis, scope: str) -> tuple[Statement, ...]:
    for fact in diagnosis.claims.get("symptom", ())[:1]:
        symptom = Statement(f"{shorten_with_ellipsis(fact.text, 250)}.", (fact,))
        return (Statement(f"No check explains what can be seen in {scope}."), symptom)
    return (Statement(f"The checks reached no result in {scope}: too little was read."),)


def _describe_first_problem(findings: Findings, reader: Reader) -> tuple[Statement, ...]:
    first = findings.problems[0]
    problem = first.problem
    state = wording.describe_problem(first, reader.now)
    if victim := _find_victim(findings):
        prefix = f"{victim.name} fails because "
        state = wording.describe_problem(first, reader.now, near=victim.namespace, prefix=prefix)
    explanation = wording.explain_problem(first)
    other_subjects = [cited for cited in findings.problems if cited.problem.subject != problem.subject]
    own_problems = [cited for cited in findings.problems[1:] if cited not in other_subjects]
    return drop_none_statements(
        state,
        *map(wording.describe_problem, own_problems[:1]),
        explanation or (None if problem.is_explained else wording.UNKNOWN_CAUSE),
        wording.repeat_fact(findings.diagnosis.caveat),
        None if findings.focus else wording.name_failing_objects(other_subjects),
        provenance.describe_cause_origin(first, findings.diagnosis, reader),
        wording.UNKNOWN_CAUSE if explanation and not problem.is_explained else None,
        wording.describe_next_step(first),
        wording.describe_problem_impact(first),
    )


def _find_victim(findings: Findings) -> ObjectRef | None:
    """Return the workload in scope that fails because of the first problem, if that problem is another's."""
    problem, focus = findings.problems[0].problem, findings.focus
    if problem.subject.kind == "Node":
        return None
    victims = [ref for ref in problem.affects if not has_same_name_and_namespace(ref, problem.subject)]
    if focus and any(has_same_name_and_namespace(focus, ref) for ref in victims):
        return focus
    is_elsewhere = findings.namespace != problem.subject.namespace
    return next((ref for ref in victims if is_elsewhere and ref.namespace == findings.namespace), None)


def _build_diagnosis_sections(diagnosis: Diagnosis) -> tuple[Section, ...]:
    titles = {"cause": "Cause", "symptom": "Symptoms", "context": "State now", "timeline": "Timeline"}
    claims = dict(diagnosis.claims)
    if diagnosis.coverage:
        claims["context"] = (*claims.get("context", ()), diagnosis.coverage)
    ruled_out = Section("Ruled out", claims.get("ruled_out", ())[:8])
    return (*(Section(title, claims.get(role, ())) for role, title in titles.items()), ruled_out)


def _fetch_background_sections(findings: Findings, reader: Reader) -> tuple[Section, ...]:
    diagnosis, problems = findings.diagnosis, findings.problems
    revision_facts = [
        fact
        for cited in problems[:_MAX_DETAILED_PROBLEMS]
        for revision in reader.list_rollout_revisions(cited.problem.subject)[:2]
        if revision.change.fields
        for fact in revision.facts
    ]
    cause = problems[0].problem.cause
    changed_fields = cause.change.fields if cause and cause.change else ()
    changed_values = [field.new for field in changed_fields if field.new]
    unlisted_problems = problems[1 + _MAX_OTHER_PROBLEMS :]
    return (
        Section("Problems", tuple(fact for cited in unlisted_problems for fact in cited.facts[:1])),
        *_build_diagnosis_sections(diagnosis),
        Section("What changed", tuple(revision_facts[:12])),
        fetch_runbook_section(reader, diagnosis.runbook_query),
        fetch_matching_code_section(reader, diagnosis.code_query, changed_values),
    )
