"""Decides whether a diagnosis without a problem may say that all is well.

A failed read prevents that only if the question needs it. A workload needs its namespace's pods, events,
Services and autoscalers, the lists of its own and its dependencies' kinds, its volume claims, and the logs of
its pods, dependencies and ingress controller. A namespace needs the lists and logs of its workloads. Only a
question about the cluster needs the nodes. A log that the kubelet cannot deliver is a failed read, unless the
container has not started, its pod is gone, or a previous or recorded log is missing.

A failing node condition that no check judges, such as `NetworkingReady=False`, prevents the all-clear too.
Another true condition is only named. A configured dependency without a ready pod or that was not read prevents it
as well, and so does a caller whose errors name the workload, or a workload whose recent requests have all failed.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.core.evidence.good_news import Unproven, conclude_good_news
from interlock.core.text.wording import capitalize_sentence, truncate_words_with_ellipsis
from interlock.tools.analysis.compare.headline import describe_difference, describe_onset
from interlock.tools.analysis.compare.model import Difference
from interlock.tools.analysis.diagnose.checks.node_pressure import PROBLEM_CONDITIONS
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.neighbours import find_failing_caller, iter_configured_services
from interlock.tools.analysis.diagnose.model import Chain, Moment, Statement
from interlock.tools.analysis.diagnose.report.alert_status import is_heartbeat_alert
from interlock.tools.analysis.diagnose.report.verdict import Diagnosis
from interlock.tools.analysis.diagnose.triage.current_harm import is_background_problem
from interlock.tools.sources.kubernetes.columns import find_suspect_node_conditions

_MAX_GAP_LENGTH = 200


def find_neighbour_doubt(context: DiagnosisContext, verdict: Diagnosis) -> str:
    """Read the dependencies and callers before an all-clear, and return a sentence about one that fails, or ''."""
    if verdict.state not in ("healthy", "recovered") or not (context.targets or context.scope.namespaces):
        return ""
    for service in iter_configured_services(context):
        if service.fault:
            return f"{service.origin}, and {service.ref} {service.fault}."
    if failing_caller := find_failing_caller(context):
        caller, errors = failing_caller
        return f"Its caller {caller} logs errors that name it, last {quote_excerpt(errors[-1].body, 160)}."
    return ""


def qualify_all_clear(context: DiagnosisContext, verdict: Diagnosis, neighbour_doubt: str) -> Diagnosis:
    """Add the one thing that speaks against an all-clear, if there is one.

    Harm or a missing read makes the state `unknown`. A change that may be harmless keeps the state.
    """
    news = conclude_good_news("healthy")
    if isinstance(news, Unproven) and _lacks_only_data(context, verdict):
        return _add_missing_read(replace(verdict, problems=()), news)
    if verdict.state not in ("healthy", "recovered") or is_heartbeat_alert(context):
        return verdict
    behaviour = context.behaviour
    if behaviour and behaviour.harms:
        return _withdraw_all_clear(_add_change(context, verdict, behaviour.harms[0]))
    if behaviour and behaviour.failed_requests:
        return _withdraw_all_clear(_add_caveat(verdict, behaviour.failed_requests[0].describe()))
    if isinstance(news, Unproven):
        return _withdraw_all_clear(_add_missing_read(verdict, news))
    if conditions := list_unjudged_conditions(context, only_failing=True):
        return _withdraw_all_clear(_add_caveat(verdict, f"{conditions[0]}."))
    if neighbour_doubt:
        return replace(
            _withdraw_all_clear(_add_caveat(verdict, neighbour_doubt)), doubts_only_neighbours=True
        )
    if behaviour and behaviour.changes:
        return _add_change(context, verdict, behaviour.changes[0])
    if context.targets and context.replica_coverage:
        return _add_caveat(verdict, f"{capitalize_sentence(context.replica_coverage.describe())}.")
    return verdict


def list_unjudged_conditions(context: DiagnosisContext, *, only_failing: bool = False) -> list[str]:
    """Describe what monitoring agents report about the nodes in question. A true condition may be harmless."""
    pods = [pod for pod in context.pods if not context.targets or pod.workload in context.target_workloads]
    names = {pod.node for pod in pods} | {ref.name for ref in context.targets if ref.kind == "Node"}
    return [
        f"Node {node.name} has the condition {name}={status}, which no check judges"
        for node in context.list_objects("nodes")
        if node.name in names or not (context.targets or context.scope.namespaces)
        for name, status in find_suspect_node_conditions(node).items()
        if name not in PROBLEM_CONDITIONS and not (only_failing and status == "True")
    ]


def add_change_beside_old_noise(
    context: DiagnosisContext, verdict: Diagnosis, chains: Sequence[Chain]
) -> Diagnosis:
    """Name the strongest change if all problems are older, so that they do not pass for the whole picture."""
    if not (chains and context.behaviour and context.behaviour.changes):
        return verdict
    change = context.behaviour.changes[0]
    if all(is_background_problem(context, chain, change.at or context.now) for chain in chains):
        return _add_change(context, verdict, change)
    return verdict


def _lacks_only_data(context: DiagnosisContext, verdict: Diagnosis) -> bool:
    """Return whether the requested workloads show no symptom, so that notes would pass for their problem."""
    has_symptom = bool(verdict.chain or context.scope.alert)
    return verdict.state == "unknown" and bool(context.target_workloads) and not has_symptom


def _add_missing_read(verdict: Diagnosis, news: Unproven) -> Diagnosis:
    limit = truncate_words_with_ellipsis(news.gap.limit, _MAX_GAP_LENGTH)
    return _add_caveat(verdict, f"{capitalize_sentence(limit).rstrip('.')}.")


def _withdraw_all_clear(verdict: Diagnosis) -> Diagnosis:
    problems = tuple(problem for problem in verdict.problems if problem.state != "healthy")
    return replace(verdict, category="unknown", state="unknown", confidence="low", problems=problems)


def _add_change(context: DiagnosisContext, verdict: Diagnosis, change: Difference) -> Diagnosis:
    if change.at:
        onset = Moment(change.at, Statement(describe_onset(change)))
        timeline = sorted((*verdict.timeline, onset), key=lambda moment: moment.at)
        verdict = replace(verdict, timeline=tuple(timeline))
    return _add_caveat(verdict, describe_difference(change, context.now))


def _add_caveat(verdict: Diagnosis, caveat: str) -> Diagnosis:
    return replace(verdict, caveat=caveat, summary=(*verdict.summary, caveat))
