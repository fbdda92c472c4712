"""Builds the verdict of a diagnosis: category, state, summary, cause chain, timeline and ruled-out causes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Literal

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.diagnose.chains import find_probable_downstream_links
from interlock.tools.analysis.diagnose.engine import CheckedDiagnosis, list_unrelated_node_faults
from interlock.tools.analysis.diagnose.findings.onset import find_problem_onset
from interlock.tools.analysis.diagnose.findings.phrases import format_at_time, quote_excerpt
from interlock.tools.analysis.diagnose.findings.workload_state import (
    has_all_pods_ready,
    is_recent,
    list_current_serving_pods,
    read_last_job_success_time,
    read_ready_and_desired_counts,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import (
    Category,
    CausalLink,
    Chain,
    Claim,
    Finding,
    Moment,
    Role,
    Statement,
    VerdictState,
    build_get_object_call,
    build_list_events_call,
)
from interlock.tools.analysis.diagnose.problem import Problem
from interlock.tools.analysis.diagnose.report.alert_status import describe_alert_status, is_heartbeat_alert
from interlock.tools.analysis.diagnose.report.problems import (
    build_healthy_workload_summaries,
    build_problem_from_chain,
    build_problem_from_finding,
    build_recovered_problem,
)
from interlock.tools.analysis.diagnose.report.ruled_out import list_ruled_out_causes
from interlock.tools.analysis.diagnose.triage.recovered_problems import find_pod_recovery_moment

Confidence = Literal["high", "medium", "low"]
_MAX_RECOVERED_AGE = timedelta(hours=24)
_MIN_OK_MONITORS = 2


@dataclass(frozen=True)
class Diagnosis:
    """The verdict of a diagnosis, with its claims."""

    category: Category
    state: VerdictState
    summary: tuple[str, ...]
    chain: tuple[str, ...]
    timeline: tuple[Moment, ...]
    ruled_out: tuple[str, ...]
    confidence: Confidence
    claims: tuple[Claim, ...]
    problems: tuple[Problem, ...] = ()
    """One problem for each chain, in the same order.

    Recovered, healthy or unexplained entries follow, or are the only entries if there are no chains.
    """
    caveat: str = ""
    """The missing read or changed behaviour that speaks against an all-clear, and that no problem reports."""
    doubts_only_neighbours: bool = False


def build_diagnosis_verdict(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> Diagnosis:
    """Build the verdict from the findings. Statements about the alert itself come first."""
    verdict = _build_verdict_from_findings(context, diagnosed)
    if is_heartbeat_alert(context):
        verdict = _mark_verdict_as_healthy(verdict)
    alert_statements = tuple(describe_alert_status(context, verdict.state))
    claims = tuple(
        Claim(statement.text, "context", statement.evidence_calls) for statement in alert_statements
    )
    return replace(
        verdict,
        summary=(
            *(_ensure_final_punctuation(statement.text) for statement in alert_statements),
            *verdict.summary,
        ),
        claims=(*claims, *verdict.claims),
    )


def _mark_verdict_as_healthy(verdict: Diagnosis) -> Diagnosis:
    """Adjust the verdict for an alert that always fires.

    Such an alert has no cause, so the cluster's problems become context and do not explain it.
    """
    context_claims = tuple(
        replace(claim, role="context") if claim.role != "ruled_out" else claim for claim in verdict.claims
    )
    return replace(verdict, category="healthy", state="healthy", claims=context_claims, confidence="high")


def _build_verdict_from_findings(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> Diagnosis:
    if diagnosed.chains and diagnosed.chains[0].root.part != "effect":
        return _build_active_problem_verdict(context, diagnosed)
    if _can_report_healthy(context, diagnosed):
        return _build_healthy_or_recovered_verdict(context, diagnosed)
    return _build_unknown_cause_verdict(context, diagnosed)


# -- active problem -----------------------------------------------------------------------------------------


def _build_active_problem_verdict(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> Diagnosis:
    main_chain, *other_chains = diagnosed.chains
    claims = [claim for chain in diagnosed.chains for claim in _iter_chain_claims(chain)]
    problems = tuple(build_problem_from_chain(context, chain, diagnosed.edges) for chain in diagnosed.chains)
    likely_links = find_probable_downstream_links(main_chain.root, diagnosed.edges)
    context_statements = list(_describe_likely_causes(likely_links))
    claims += [Claim(statement.text, "context", statement.evidence_calls) for statement in context_statements]
    chain_texts = [claim.text for claim in claims if claim.role in ("cause", "symptom")]
    ruled_out_sentences = list_ruled_out_causes(context, diagnosed)
    return Diagnosis(
        _categorize_root_cause(main_chain, problems[0]),
        "active",
        (
            *_iter_summary_sentences(main_chain, other_chains),
            *(_ensure_final_punctuation(statement.text) for statement in context_statements[:2]),
        ),
        tuple(dict.fromkeys(chain_texts)),
        _build_timeline(
            context,
            [finding for chain in diagnosed.chains for finding in chain.findings],
            _list_chain_onsets(context, diagnosed.chains),
        ),
        ruled_out_sentences,
        _rate_confidence(main_chain, problems[0], likely_links),
        (*_deduplicate_claims(claims), *(Claim(text, "ruled_out") for text in ruled_out_sentences)),
        problems,
    )


def _describe_likely_causes(edges: Sequence[CausalLink]) -> Iterator[Statement]:
    """Yield a statement with the supporting reason for each of the first two unproven causes."""
    reason_by_pair = {(edge.cause.workload, edge.effect.workload): edge.reason for edge in edges}
    for (cause, effect), reason in list(reason_by_pair.items())[:2]:
        yield Statement(f"The problem of {cause} is the likely cause of that of {effect}: {reason}")


def _iter_summary_sentences(main_chain: Chain, other_chains: list[Chain]) -> Iterator[str]:
    yield _ensure_final_punctuation(main_chain.root.headline.text)
    for change in main_chain.changes[:1]:
        yield _ensure_final_punctuation(change.headline.text)
    if not main_chain.changes and main_chain.root.details and not _is_first_detail_redundant(main_chain.root):
        yield _ensure_final_punctuation(main_chain.root.details[0].text)
    if len(main_chain.path) > 1:
        yield _ensure_final_punctuation(main_chain.path[-1].headline.text)
    for chain in other_chains[:1]:
        yield _ensure_final_punctuation(chain.root.headline.text)


def _is_first_detail_redundant(finding: Finding) -> bool:
    """Return whether the first detail only repeats a quote from the headline."""
    detail = finding.details[0]
    return (detail.quote or detail.text) in finding.headline.text


def _iter_chain_claims(chain: Chain) -> Iterator[Claim]:
    for change in chain.changes:
        for statement in (change.headline, *change.details[:2]):
            yield Claim(statement.text, "cause", statement.evidence_calls)
    yield from (Claim(statement.text, "cause", statement.evidence_calls) for statement in chain.statements)
    for finding in chain.path:
        role: Role = "cause" if finding is chain.root else "symptom"
        details = finding.details[:3] if finding.part == "fault" else finding.details[:1]
        for statement in (finding.headline, *details):
            yield Claim(statement.text, role, statement.evidence_calls)


def _categorize_root_cause(chain: Chain, problem: Problem) -> Category:
    """Return the category of the chain's root finding.

    An unexplained code defect becomes `unknown`, unless a programming language error shows it.
    """
    root = chain.root
    is_untested = root.category == "code_defect" and not problem.is_explained and not root.facts.get("bug")
    return "unknown" if is_untested else root.category


def _rate_confidence(chain: Chain, problem: Problem, likely_links: Sequence[CausalLink]) -> Confidence:
    """Return `high` if objects prove the cause, `medium` if a log or a likely link shows it, and `low` if
    there is no cause.
    """
    if chain.root.category == "unknown" or not problem.is_explained:
        return "low"
    is_guessed = bool({edge.effect.key for edge in likely_links} & {finding.key for finding in chain.path})
    return "high" if chain.root.is_certain and not is_guessed else "medium"


# -- healthy or recovered -----------------------------------------------------------------------------------


def _build_healthy_or_recovered_verdict(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> Diagnosis:
    ended_findings = sorted(
        (finding for finding in diagnosed.inactive_findings if _is_finding_recent(context, finding)),
        key=lambda finding: _rank_finding_for_report(context, finding),
        reverse=True,
    )
    remnants = [finding for finding in ended_findings if finding.state == "expected"]
    past_causes = (
        []
        if remnants
        else [finding for finding in diagnosed.recovered_causes if _is_finding_recent(context, finding)]
    )
    reported_findings = [*past_causes[:2], *(remnants or ended_findings)[: 1 if past_causes else 2]]
    reported_findings += [
        finding
        for finding in ended_findings
        if finding.facts.get("rollback") and finding not in reported_findings
    ][:1]
    state: VerdictState = "recovered" if ended_findings and not remnants else "healthy"
    reasons = list(_describe_signs_of_health(context))
    is_uncorroborated = _is_firing_monitor_contradicted(context, diagnosed)
    ruled_out_sentences = list_ruled_out_causes(context, diagnosed)
    statements = [
        statement for finding in reported_findings for statement in (finding.headline, *finding.details[:2])
    ]
    statements += reasons
    if is_uncorroborated:
        statements += [chain.root.headline for chain in diagnosed.chains]
    claims = [Claim(statement.text, "context", statement.evidence_calls) for statement in statements]
    chain_texts = [claim.text for claim in claims]
    claims += [
        Claim(f"not in this scope: {finding.headline.text}", "context")
        for finding in list_unrelated_node_faults(context, diagnosed)[:2]
    ]
    problems = _list_recovered_or_healthy_problems(context, diagnosed, reported_findings, state)
    # These claims come first, so that an answer that repeats the time and duration can cite them.
    recovery_claims = [
        Claim(f"{problem.subject} {problem.summary}", "context")
        for problem in problems
        if problem.state == "recovered"
    ]
    return Diagnosis(
        "healthy",
        state,
        (
            *(_ensure_final_punctuation(finding.headline.text) for finding in reported_findings),
            *(_ensure_final_punctuation(statement.text) for statement in reasons[:2]),
            *_quote_alert_summary(
                context, "which nothing else bears out" if is_uncorroborated else "which does not hold now"
            ),
        ),
        tuple(dict.fromkeys(chain_texts)),
        _build_timeline(
            context,
            reported_findings,
            [
                moment
                for finding in reported_findings
                for moment in find_pod_recovery_moment(context, finding)
            ],
        ),
        ruled_out_sentences,
        "medium",  # checks without findings do not confirm any cause
        (
            *recovery_claims,
            *_deduplicate_claims(claims),
            *(Claim(text, "ruled_out") for text in ruled_out_sentences),
        ),
        problems,
    )


def _list_recovered_or_healthy_problems(
    context: DiagnosisContext, diagnosed: CheckedDiagnosis, findings: list[Finding], state: VerdictState
) -> tuple[Problem, ...]:
    """Return one recovered problem for each subject, or else a healthy entry for each target workload."""
    recovered_faults = (
        [finding for finding in findings if finding.state == "recovered" and finding.part == "fault"]
        if state == "recovered"
        else []
    )
    by_subject: dict[ObjectRef, Problem] = {}
    for problem in (
        build_recovered_problem(context, finding, diagnosed.recovered_edges) for finding in recovered_faults
    ):
        by_subject.setdefault(problem.subject, problem)
    return tuple(by_subject.values()) or build_healthy_workload_summaries(
        context, sorted(context.target_workloads)
    )


def _quote_alert_summary(context: DiagnosisContext, caveat: str) -> Iterator[str]:
    """Yield a sentence that quotes the summary of a firing alert and attributes it to the alert."""
    alert = context.scope.alert
    if alert and alert.summary and alert.firing:
        yield _ensure_final_punctuation(f"The alert says {quote_excerpt(alert.summary)}, {caveat}")


def _can_report_healthy(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> bool:
    """Return whether the targets are healthy and the collected data contradicts any firing alert.

    Pods can contradict an alert about state. Monitors can contradict any alert. Clean logs can contradict an
    alert about traffic if there are no monitors.
    """
    workloads = context.target_workloads or () if context.targets else context.workloads
    if not context.live_target_pods and not any(
        read_ready_and_desired_counts(context, ref) or read_last_job_success_time(context, ref)
        for ref in workloads
    ):
        return False
    has_named_target = context.scope.requested_name or (
        context.scope.alert and context.scope.alert.firing and context.scope.names_by_kind
    )
    real_problem_chains = [
        chain
        for chain in diagnosed.chains
        if chain.root.check != "monitors_firing"
        or not (
            _is_state_alert_outdated(context, chain) or _is_firing_monitor_contradicted(context, diagnosed)
        )
    ]
    if real_problem_chains or (has_named_target and not context.targets):
        return False
    all_healthy = all(
        has_all_pods_ready(context, ref) or read_last_job_success_time(context, ref)
        for ref in context.target_workloads
    ) and all(pod.ready for pod in list_current_serving_pods(context))
    alert = context.scope.alert
    if not all_healthy:
        return False
    if alert is None or not alert.firing or alert.topic == "state":
        return True
    refs = context.target_workloads or {ObjectRef("", "", "")}
    if all(context.has_only_ok_monitors(ref) for ref in refs):
        return True
    if _is_firing_monitor_contradicted(context, diagnosed):
        return True
    target_lines = _list_target_log_lines(context)
    return (
        alert.topic == "traffic"
        and not context.monitors
        and bool(target_lines)
        and not any(line.bad for line in target_lines)
    )


def _list_target_log_lines(context: DiagnosisContext) -> list[WorkloadLogLine]:
    return [line for line in context.lines if line.workload in context.target_workloads]


def _is_firing_monitor_contradicted(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> bool:
    """Return whether only one monitor fires, a monitor of the targets, against their other monitors and log.

    At least two other monitors must be OK. Silence is no contradiction. The alert remains valid if the log
    has no line from the last minutes, has a recent warning or any error, or if a target workload was changed.
    """
    target_monitors = [
        monitor
        for monitor in context.monitors or ()
        if any(monitor.mentions_workload(ref) for ref in context.target_workloads)
    ]
    firing = [monitor for monitor in context.monitors or () if monitor.state == "firing"]
    is_lone = len(firing) == 1 and firing[0] in target_monitors
    ok_count = sum(monitor.state == "ok" for monitor in target_monitors)
    lines = _list_target_log_lines(context)
    recent_lines = [line for line in lines if is_recent(context, line.at)]
    has_changed = any(
        finding.part == "change" and finding.workload in context.target_workloads
        for finding in diagnosed.findings
    )
    is_log_clean = (
        bool(recent_lines)
        and not any(line.warns for line in recent_lines)
        and not any(line.bad for line in lines)
    )
    return is_lone and ok_count >= _MIN_OK_MONITORS and is_log_clean and not has_changed


def _is_state_alert_outdated(context: DiagnosisContext, chain: Chain) -> bool:
    """Return whether the alert and the firing monitor at the chain's root are both about object state.

    The objects themselves can contradict such an alert.
    """
    is_state_alert = context.scope.alert is not None and context.scope.alert.topic == "state"
    firing_monitors = [
        monitor
        for monitor in context.monitors or ()
        if monitor.name == chain.root.subject.name and monitor.state == "firing"
    ]
    return is_state_alert and all(monitor.tracks_object_state for monitor in firing_monitors)


def _is_finding_recent(context: DiagnosisContext, finding: Finding) -> bool:
    if finding.part == "context":
        return True
    ended_at = finding.until or finding.since
    return finding.state == "expected" or (
        ended_at is not None and context.now - ended_at <= _MAX_RECOVERED_AGE
    )


def _rank_finding_for_report(context: DiagnosisContext, finding: Finding) -> tuple[object, ...]:
    is_named_target = finding.subject in context.targets and finding.subject.kind in ("Pod", "Node")
    ended_at = finding.until or finding.since
    return (
        finding.part != "context",
        is_named_target,
        finding.severity != "info",
        ended_at is not None,
        ended_at or context.now,
    )


def _describe_signs_of_health(context: DiagnosisContext) -> Iterator[Statement]:
    """Yield the statements that show that the targets are healthy: replicas, pods, monitors and the last
    warning event.
    """
    for ref in sorted(context.target_workloads)[:2]:
        replica_counts = read_ready_and_desired_counts(context, ref)
        if replica_counts:
            yield Statement(
                f"{ref} has {replica_counts[0]} of {replica_counts[1]} replicas ready",
                (build_get_object_call(ref),),
            )
        if succeeded_at := read_last_job_success_time(context, ref):
            yield Statement(
                f"{ref} last succeeded{format_at_time(succeeded_at)}", (build_get_object_call(ref),)
            )
    pods = list_current_serving_pods(context)
    if pods:
        yield Statement(f"{sum(pod.ready for pod in pods)} of {len(pods)} pods are Ready")
    if context.monitors:
        ok_count = sum(monitor.state == "ok" for monitor in context.monitors)
        yield Statement(f"monitors are OK: {ok_count} of {len(context.monitors)}")
    yield from _describe_last_warning_event(context)


def _describe_last_warning_event(context: DiagnosisContext) -> Iterator[Statement]:
    """Yield a statement that quotes the last warning event about the targets and names its object."""
    targets = context.targets | context.target_workloads
    warnings = [warning for warning in context.events if warning.is_warning and warning.last_seen]
    target_warnings = [
        warning
        for warning in warnings
        if not targets
        or warning.subject in targets
        or context.resolve_owning_workload(warning.subject) in targets
    ]
    if target_warnings:
        event = max(target_warnings, key=lambda warning: str(warning.last_seen))
        text = f"The last warning event was{format_at_time(event.last_seen)}: {event.subject} reported {quote_excerpt(event.message, 160)}"
        yield Statement(text, (build_list_events_call(event.subject),))


# -- unknown cause ------------------------------------------------------------------------------------------


def _build_unknown_cause_verdict(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> Diagnosis:
    symptoms = [finding for chain in diagnosed.chains for finding in chain.path]
    claims = [
        Claim(finding.headline.text, "symptom", finding.headline.evidence_calls) for finding in symptoms
    ]
    # Facts about the requested objects are reported even though they explain nothing.
    context_findings = [
        finding
        for finding in diagnosed.findings
        if finding.part == "context" and finding.state == "active" and finding.subject in context.targets
    ]
    claims += [
        Claim(statement.text, "context", statement.evidence_calls)
        for finding in context_findings
        for statement in (finding.headline, *finding.details)
    ]
    problems = [
        build_problem_from_chain(context, chain, diagnosed.edges, "unknown") for chain in diagnosed.chains
    ]
    target_names = (
        ", ".join(str(ref) for ref in sorted(context.target_workloads or context.targets)[:2])
        or ", ".join(context.namespaces[:3])
        or "what was asked"
    )
    opening_sentence = (
        f"No check explains the problem of {target_names}"
        if symptoms or context.scope.alert
        else f"Nothing could be concluded about {target_names}"
    )
    ruled_out_sentences = list_ruled_out_causes(context, diagnosed)
    return Diagnosis(
        "unknown",
        "unknown",
        (
            _ensure_final_punctuation(opening_sentence),
            *(
                _ensure_final_punctuation(finding.headline.text)
                for finding in (*context_findings, *symptoms)[:2]
            ),
            *(
                _ensure_final_punctuation(limit[0].upper() + limit[1:])
                for limit in context.list_limitations()[:2]
            ),
        ),
        tuple(finding.headline.text for finding in symptoms),
        _build_timeline(context, symptoms),
        ruled_out_sentences,
        "low",
        (
            Claim(opening_sentence, "context"),
            *_deduplicate_claims(claims),
            *(Claim(text, "ruled_out") for text in ruled_out_sentences),
        ),
        (
            *problems,
            *(build_problem_from_finding(context, finding, "unknown") for finding in context_findings),
        ),
    )


# -- shared -------------------------------------------------------------------------------------------------


def _list_chain_onsets(context: DiagnosisContext, chains: Sequence[Chain]) -> list[Moment]:
    """Return the timeline entry of the first pod that stopped being ready in each chain's workload."""
    return [
        first_failure
        for chain in chains
        if (first_failure := find_problem_onset(context, chain.root.workload))
    ]


def _build_timeline(
    context: DiagnosisContext, findings: list[Finding], extra_moments: Sequence[Moment] = ()
) -> tuple[Moment, ...]:
    moments = [*extra_moments, *(moment for finding in findings for moment in finding.moments)]
    alert = context.scope.alert
    if alert and alert.starts_at:
        moments.append(
            Moment(alert.starts_at, Statement(f"The alert {alert.name} started".replace("  ", " ")))
        )
    return tuple(sorted(dict.fromkeys(moments), key=lambda moment: moment.at))


def _deduplicate_claims(claims: list[Claim]) -> list[Claim]:
    claim_by_text: dict[str, Claim] = {}
    for claim in claims:
        claim_by_text.setdefault(claim.text, claim)
    return list(claim_by_text.values())


def _ensure_final_punctuation(text: str) -> str:
    return text if text.rstrip('"”').endswith((".", "!", "?")) else text + "."
