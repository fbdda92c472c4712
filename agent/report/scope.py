"""Reports the problems of whole namespaces, or of the cluster. This is the lead of every report."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.agent.investigation.comparison import SubjectComparison
from interlock.agent.investigation.diagnosis import CitedProblem, Diagnosis
from interlock.agent.investigation.reader import Reader
from interlock.agent.report import wording, workloads
from interlock.agent.report.comparison import (
    add_metric_candidates,
    has_harm_ended,
    lead_with_comparison,
    name_suspect_change,
)
from interlock.agent.report.problems import (
    READABLE_CLUSTER,
    Findings,
    build_calm_reply,
    build_problem_reply,
    list_other_problems,
)
from interlock.agent.report.reply import (
    Paragraph,
    Reply,
    drop_none_statements,
)
from interlock.agent.report.subject import Subject
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.diagnose.problem import Symptom


def report_problems(subject: Subject, reader: Reader) -> Reply:
    """Report the problems of the subject's whole namespaces. Those of its workloads come first."""
    workload_diagnoses = [reader.diagnose(ref) for ref in subject.workloads[: workloads.MAX_WORKLOADS]]
    diagnosis_by_namespace = {name: reader.diagnose(namespace=name) for name in subject.namespaces or ("",)}
    diagnoses = [*workload_diagnoses, *diagnosis_by_namespace.values()]
    problems = _merge_problems([*diagnosis_by_namespace.values(), *workload_diagnoses], subject)
    namespace = subject.namespaces[0] if len(subject.namespaces) == 1 else ""
    diagnosis = _find_diagnosis_of(problems[0], diagnoses) if problems else diagnoses[-1]
    focus = next((ref for ref in subject.workloads if problems and problems[0].involves_object(ref)), None)
    findings = Findings(diagnosis, problems, subject.describe_scope(), focus, namespace)
    if problems:
        reply = name_suspect_change(build_problem_reply(findings, reader), findings, reader)
        reply = replace(reply, diagnosis_id=diagnosis.display_id)
    else:
        reply = _report_calm_scope(diagnosis_by_namespace, workload_diagnoses)
        if namespace and reply.diagnosis_id:
            reply = _add_difference(reply, SubjectComparison(reader, namespace))
    reply = add_metric_candidates(reply, findings, reader)
    return replace(
        reply, subjects=tuple(dict.fromkeys(filter(None, (focus, *subject.objects, *reply.subjects))))
    )


def _merge_problems(diagnoses: Sequence[Diagnosis], subject: Subject) -> tuple[CitedProblem, ...]:
    problems: dict[tuple[ObjectRef, Symptom], CitedProblem] = {}
    for diagnosis in diagnoses:
        problems |= {
            (cited.problem.subject, cited.problem.symptom): cited for cited in diagnosis.ongoing_problems
        }
    return tuple(
        sorted(problems.values(), key=lambda cited: not any(map(cited.involves_object, subject.workloads)))
    )


def _find_diagnosis_of(cited: CitedProblem, diagnoses: Sequence[Diagnosis]) -> Diagnosis:
    return next(diagnosis for diagnosis in diagnoses if cited in diagnosis.problems)


def _report_calm_scope(
    diagnosis_by_namespace: dict[str, Diagnosis], workload_diagnoses: Sequence[Diagnosis]
) -> Reply:
    """Lead with the namespace of which least is known, so that its verdict is the answer's."""
    states = ("", "unknown", "recovered")
    ranked = sorted(
        diagnosis_by_namespace.items(),
        key=lambda entry: states.index(entry[1].state) if entry[1].state in states else len(states),
    )
    replies = [
        build_calm_reply(diagnosis, f"namespace {name}" if name else READABLE_CLUSTER)
        for name, diagnosis in ranked
    ]
    statements = drop_none_statements(
        *(wording.repeat_fact(entry.caveat) for entry in workload_diagnoses if entry.state == "unknown"),
        *(reply.statements[0] for reply in replies),
        *(wording.repeat_fact(entry.caveat) for entry in workload_diagnoses if entry.state != "unknown"),
        *(
            wording.describe_resolved_problem(cited)
            for entry in workload_diagnoses
            for cited in entry.recovered[:1]
        ),
        *(statement for reply in replies for statement in reply.statements[1:]),
    )
    distinct_statements = {statement.text: statement for statement in statements}
    return replace(replies[0], statements=tuple(distinct_statements.values()))


def _add_difference(reply: Reply, comparison: SubjectComparison) -> Reply:
    """Add what differs from before. No check calls it a fault, so no fix is offered."""
    difference_reply = lead_with_comparison(Reply(()), comparison)
    if not difference_reply.statements:
        return reply
    reply = replace(reply, sections=(*difference_reply.sections, *reply.sections))
    if has_harm_ended(comparison):
        return replace(
            reply,
            statements=difference_reply.statements[:3],
            parts=(Paragraph("The checks", reply.statements),),
        )
    lead_texts = {statement.text for statement in reply.statements}
    statements = difference_reply.statements[: 3 if comparison.find_suspect() else 1]
    if all(statement.text in lead_texts for statement in statements):
        return reply
    return replace(reply, parts=(Paragraph("What differs from before", statements),))


def add_problems_elsewhere(reply: Reply, reader: Reader) -> Reply:
    """Name the cluster's problems after a subject without any. A common word can be a name, and so hide an outage."""
    problems = reader.diagnose().ongoing_problems
    names = wording.name_failing_objects(problems, "Elsewhere in the cluster, the checks find problems in")
    if names is None:
        return reply
    statements = (*reply.statements[:1], names, *reply.statements[1:])
    return replace(reply, statements=statements, parts=(*reply.parts, *list_other_problems(problems, reader)))
