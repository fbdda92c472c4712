"""Converts each independent chain into one `Problem`.

The check of a finding supplies the summary clause and the next step.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import timedelta

from pydantic import JsonValue

from interlock.core.clock import format_time
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.changes.fields import format_field_change_briefly
from interlock.tools.analysis.diagnose.chains import find_probable_downstream_links, list_certain_effects
from interlock.tools.analysis.diagnose.checks.usual_errors import (
    DURING_ROLLOUT_PHRASE,
    format_usual_error_rate,
)
from interlock.tools.analysis.diagnose.findings.log_findings import list_upstream_services
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.stopped_errors import (
    compute_next_error_deadline,
    is_pause_between_errors,
)
from interlock.tools.analysis.diagnose.findings.usual_errors import (
    iter_rollout_only_errors,
    iter_usual_errors,
)
from interlock.tools.analysis.diagnose.findings.workload_state import (
    read_last_job_success_time,
    read_ready_and_desired_counts,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import CausalLink, Chain, Finding, VerdictState
from interlock.tools.analysis.diagnose.problem import (
    Cause,
    Noise,
    Problem,
    Remedy,
    RemedyKind,
    Support,
    Symptom,
)
from interlock.tools.analysis.diagnose.sentences import (
    describe_problem_cause,
    format_name_with_namespace,
    format_remedy_steps,
)
from interlock.tools.analysis.diagnose.triage.advice import build_finding_remedy, choose_chain_remedies
from interlock.tools.analysis.diagnose.triage.briefs import (
    find_problem_start_time,
    get_finding_brief,
    get_finding_symptom,
    get_observed_start_time,
)
from interlock.tools.analysis.diagnose.triage.recovered_problems import (
    find_underlying_fault,
    format_time_range,
)
from interlock.tools.sources.logs.message import extract_log_message

# Kinds that are reported as the subject. Pods, ReplicaSets and monitors are reported as their workload.
_SUBJECT_KINDS = frozenset({"Node", "Service", "PersistentVolumeClaim", "HorizontalPodAutoscaler"})
_PER_POD_SYMPTOMS = frozenset({
    Symptom.OOM_KILLED, Symptom.CRASH, Symptom.CANNOT_START, Symptom.IMAGE_PULL, Symptom.NOT_CREATED, Symptom.UNSCHEDULABLE,
    Symptom.EVICTED, Symptom.NOT_READY, Symptom.STARTING, Symptom.ROLLOUT_STUCK, Symptom.STUCK_DELETION, Symptom.AUTOSCALING,
    Symptom.NONE,
})  # fmt: skip
"""Symptoms that do not stop the Ready pods from working."""
_MAX_NOISE_ENTRIES = 5
_PAST_TENSE_BY_VERB = {
    "is": "was", "are": "were", "has": "had", "cannot": "could not", "fails": "failed", "crashes": "crashed",
    "ends": "ended", "reports": "reported", "restarts": "restarted", "logs": "logged", "runs": "ran", "waits": "waited", "uses": "used",
    "selects": "selected", "gets": "got", "sends": "sent", "forwards": "forwarded", "loses": "lost", "leads": "led",
}  # fmt: skip
_PAST_TENSE_PHRASES = (
    ("cannot ", "could not "),
    ("does not ", "did not "),
    ("refuses ", "refused "),
    ("limits ", "limited "),
)

_MIN_QUIET_TIME = timedelta(minutes=1)
"""A log must be read for this long before a problem's first line, to show that the problem began there."""


def build_problem_from_chain(
    context: DiagnosisContext, chain: Chain, edges: Sequence[CausalLink], state: VerdictState = "active"
) -> Problem:
    """Build the problem of a chain from its root finding and its cause."""
    affected_workloads = {
        effect.workload
        for effect in list_certain_effects(chain.root, edges)
        if not list_upstream_services(effect)
    }
    if get_finding_symptom(chain.root) is Symptom.NODE_DOWN:  # a workload with pods elsewhere is not down
        affected_workloads = {
            ref
            for ref in affected_workloads
            if ref.kind != "DaemonSet" and (read_ready_and_desired_counts(context, ref) or (0, 0))[0] == 0
        }
    statements = (chain.root.headline, *chain.root.details[:2], *chain.statements)
    statements += tuple(change.headline for change in chain.changes)
    started_at = find_problem_start_time(context, chain)
    problem = build_problem_from_finding(context, chain.root, state).model_copy(
        update={
            "since": started_at,
            "may_be_older": started_at == chain.root.since and _begins_with_cut_log(context, chain.root),
            "cause": chain.cause,
            "remedies": choose_chain_remedies(context, chain),
            "affects": tuple(
                sorted(ref for ref in affected_workloads - {chain.root.workload} if ref in context.workloads)
            ),
            "support": tuple(Support(text=statement.text) for statement in statements),
        }
    )
    return _apply_likely_effects(
        context, problem, [edge.effect for edge in find_probable_downstream_links(chain.root, edges)]
    )


def _begins_with_cut_log(context: DiagnosisContext, finding: Finding) -> bool:
    """Return whether the finding's first line is among the oldest that the checks saw of a longer log."""
    if not finding.lines or finding.since is None:
        return False
    first_line = min(finding.lines, key=lambda line: line.at or context.now)
    pod = ObjectRef("Pod", first_line.namespace, first_line.pod)
    log = context.log_tails.get(finding.workload, {}).get((pod, first_line.container))
    if log is None:
        return False
    checked_from = min(
        (
            line.at
            for line in context.lines
            if line.at and line.pod == first_line.pod and line.container == log.container
        ),
        default=finding.since,
    )
    # The comparison may have read further back than the checks.
    has_older_lines = log.is_cut or (log.lines[0].at or checked_from) < checked_from
    return has_older_lines and finding.since - checked_from < _MIN_QUIET_TIME


def _apply_likely_effects(context: DiagnosisContext, cause: Problem, effects: Sequence[Finding]) -> Problem:
    """Return the problem with its unproven effects marked as likely.

    If the user asked about an affected workload and not about the cause, the returned problem describes that
    effect. Otherwise it describes the cause.
    """
    target_effects = [effect for effect in effects if effect.workload in context.target_workloads]
    if not target_effects or cause.subject in context.target_workloads:
        return cause.model_copy(update={"may_affect": tuple(sorted({effect.workload for effect in effects}))})
    effect_problem = build_problem_from_finding(context, target_effects[0], cause.state)
    cause_name = format_name_with_namespace(cause.subject, implied_namespace=effect_problem.subject.namespace)
    step = (
        f"repair {cause_name} first: {format_remedy_steps(cause)}"
        if cause.remedies
        else f"repair {cause_name} first"
    )
    return effect_problem.model_copy(
        update={
            "summary": f"{effect_problem.summary}, probably because {cause_name} {cause.summary}",
            "since": effect_problem.since or cause.since,
            "may_be_older": _begins_with_cut_log(context, target_effects[0]),
            "cause": _get_traced_cause(cause)
            or Cause(certainty="likely", edge="address", subject=cause.subject),
            "remedies": (Remedy(kind=RemedyKind.REPAIR_DEPENDENCY, target=cause.subject, summary=step),),
            "support": (*effect_problem.support, *cause.support),
        }
    )


def _get_traced_cause(problem: Problem) -> Cause | None:
    """Return the problem's cause as a likely cause for a workload that depends on the failing one.

    Return None unless the origin of the cause is known.
    """
    cause = problem.cause
    if cause is None or not (cause.origin or cause.signed):
        return None
    return cause.model_copy(update={"certainty": "likely", "edge": "address"})


def get_reported_subject(finding: Finding) -> ObjectRef:
    """Return the object that a finding is reported for: its own subject or its workload."""
    return (
        finding.subject
        if finding.subject.kind in _SUBJECT_KINDS or finding.facts.get("own")
        else finding.workload
    )


def build_problem_from_finding(context: DiagnosisContext, finding: Finding, state: VerdictState) -> Problem:
    subject, symptom = get_reported_subject(finding), get_finding_symptom(finding)
    ready_count, desired_count = read_ready_and_desired_counts(context, subject) or (None, None)
    only_pod, pod = finding.facts.get("only"), context.pod_by_ref.get(finding.subject)
    lines = () if symptom in _PER_POD_SYMPTOMS else finding.lines
    return Problem(
        check=finding.check,
        symptom=symptom,
        subject=subject,
        state=state,
        since=get_observed_start_time(finding),
        last_logged=max((line.at for line in lines if line.at), default=None),
        overdue_at=compute_next_error_deadline(context, finding.workload, lines),
        ready=ready_count,
        wanted=desired_count,
        serving=(symptom in _PER_POD_SYMPTOMS and not finding.lines)
        or bool(only_pod)
        or (pod is not None and not pod.ready),
        summary=f"{get_finding_brief(finding).problem}{f', only in pod {only_pod}' if only_pod else ''}",
        quote=finding.facts.get("line", ""),
        remedies=build_finding_remedy(finding),
        related=finding.related,
        support=tuple(Support(text=statement.text) for statement in (finding.headline, *finding.details[:2])),
    )


def build_recovered_problem(
    context: DiagnosisContext, finding: Finding, edges: Sequence[CausalLink]
) -> Problem:
    """Build a problem that has ended.

    Its summary is in the past tense and gives the reason, the time and the duration.
    """
    cause = find_underlying_fault(context, finding, edges)
    problem = build_problem_from_finding(context, cause, "recovered")
    clause, colon, reason = convert_clause_to_past_tense(problem.summary).partition(": ")
    comes_and_goes = is_pause_between_errors(context, cause.workload, cause.lines)
    frequency = " now and then" if comes_and_goes else ""
    period = format_time_range(cause.since, cause.until, context.now)
    summary = f"{clause}{frequency}{period}{colon}{_convert_reason_to_past_tense(reason)}"
    return problem.model_copy(
        update={
            "summary": summary,
            "since": cause.since,
            "until": cause.until,
            "comes_and_goes": comes_and_goes,
        }
    )


def list_harmless_log_errors(context: DiagnosisContext, findings: Iterable[Finding]) -> list[Noise]:
    """Return up to five logged errors that are not faults, each with the reason.

    If there are target workloads, only their errors count. The report contains each of these sentences.
    """
    clauses = [
        (
            workload,
            f"logged errors only{DURING_ROLLOUT_PHRASE}, the last: {quote_excerpt(extract_log_message(line.body), 100)}",
        )
        for workload, line in iter_rollout_only_errors(context)
    ]
    clauses += [(finding.workload, _describe_harmless_error(finding)) for finding in findings]
    clauses += [
        (history.workload, format_usual_error_rate(history, usual_error))
        for history, usual_error in iter_usual_errors(context)
    ]
    target_clauses = [
        (ref, clause)
        for ref, clause in clauses
        if not context.target_workloads or ref in context.target_workloads
    ]
    return [
        Noise(subject=ref, summary=clause, support=(Support(text=f"{ref} {clause}", evidence=("self",)),))
        for ref, clause in list(dict.fromkeys(target_clauses))[:_MAX_NOISE_ENTRIES]
    ]


def _describe_harmless_error(finding: Finding) -> str:
    return f"logs {quote_excerpt(extract_log_message(finding.lines[-1].body), 130)}, which no check counts: {finding.facts['noise']}"


def build_healthy_workload_summaries(
    context: DiagnosisContext, workloads: Iterable[ObjectRef]
) -> tuple[Problem, ...]:
    """Build a `Problem` in the state `healthy` for each workload."""
    healthy = []
    for ref in workloads:
        ready_count, desired_count = read_ready_and_desired_counts(context, ref) or (None, None)
        summary = "is scaled to 0 replicas" if desired_count == 0 else "has all its pods Ready"
        summary = "succeeded when it last ran" if read_last_job_success_time(context, ref) else summary
        healthy.append(
            Problem(check="", symptom=Symptom.NONE, subject=ref, state="healthy", ready=ready_count, wanted=desired_count, summary=summary)
        )  # fmt: skip
    return tuple(healthy)


def convert_clause_to_past_tense(clause: str) -> str:
    """Return the clause with its first word in the past tense, if that word is a known verb."""
    verb, space, rest = clause.partition(" ")
    return f"{_PAST_TENSE_BY_VERB.get(verb, verb)}{space}{rest}"


def _convert_reason_to_past_tense(reason: str) -> str:
    """Return the reason in the past tense, unless it is a quotation."""
    converted = reason if reason[:1] not in ('"', "“") else ""
    for present, past in _PAST_TENSE_PHRASES:
        converted = converted.replace(present, past)
    return converted or reason


def build_brief_facts_json(problem: Problem) -> dict[str, JsonValue]:
    """Return the problem as JSON, with the keys of `verdict.brief_facts`."""
    cause, subject = problem.cause, problem.subject
    change: JsonValue = None
    if cause and cause.edge == "own" and cause.change and cause.change.kind == "rollout":
        rollout = cause.change
        changed_at = format_time(rollout.at) if rollout.at else None
        change = {
            "what": format_field_change_briefly(rollout.fields[0]),
            "revision": rollout.revision,
            "at": changed_at,
            "who": rollout.note,
        }
    return {
        "subject": {"kind": subject.kind, "namespace": subject.namespace, "name": subject.name},
        "what": problem.summary,
        "ready": problem.ready,
        "wanted": problem.wanted,
        "since": format_time(problem.since) if problem.since else None,
        "until": format_time(problem.until) if problem.until else None,
        "change": change,
        "affects": list[JsonValue](sorted({ref.name for ref in problem.affects})),
        "may_affect": list[JsonValue](sorted({ref.name for ref in problem.may_affect})),
        "check": problem.check,
        "next": format_remedy_steps(problem),
        "cause": describe_problem_cause(problem),
        "serving": problem.serving,
        "state": problem.state,
    }
