"""Words the reason of an offered change, which tells approvers the symptom that the change should end.

Readers of the namespace and of the repository see a reason. It therefore contains no log line, and names no
other namespace.
"""

from __future__ import annotations

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.changes.follow_up.symptom import describe_symptom_kind
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.whole_values import contains_whole_value
from interlock.tools.analysis.changes.fields import describe_field_change
from interlock.tools.analysis.compare.model import ComparisonReport, Difference
from interlock.tools.analysis.diagnose.problem import Problem


def format_diagnosis_reason(problem: Problem, target: ObjectRef) -> str:
    """Format the reason for a change to `target` that a diagnosis advises."""
    subject_name = _name_workload(problem.subject, target)
    reason = f"The diagnosis finds {describe_symptom_kind(problem.symptom)} in {subject_name}."
    change = problem.cause.change if problem.cause and problem.is_caused_by("rollout") else None
    if change and change.fields and change.subject == target:
        revision = f"Revision {change.revision}" if change.revision else "A rollout"
        reason += f" {revision} of {target.name} {describe_field_change(change.fields[0])}."
    return reason


def format_suggestion_reason(
    reply: CheckedReply, evidence: EvidenceList, target: ObjectRef, cluster: str
) -> str:
    """Format the reason for a change that no diagnosis advises.

    It starts with the strongest difference of the newest cited comparison that concerns `target`.
    """
    difference = find_cited_difference(reply, evidence, target, cluster)
    if difference is None:
        return reply.suggestion_reason
    from interlock.tools.analysis.compare.headline import describe_difference_kind

    symptom = describe_difference_kind(difference)
    workload_name = _name_workload(difference.workload, target)
    return f"The comparison shows {symptom} in {workload_name}. {reply.suggestion_reason}"


def find_cited_difference(
    reply: CheckedReply, evidence: EvidenceList, target: ObjectRef, cluster: str
) -> Difference | None:
    """Return the strongest difference of the newest cited comparison that concerns `target`."""
    cited_ids = {evidence_id for claim in reply.claims for evidence_id in claim.evidence}
    for display_id, entry in reversed(evidence.list_with_display_ids()):
        is_same_cluster = (entry.args.get("cluster") or cluster) == cluster
        if entry.tool != "compare" or display_id not in cited_ids or not is_same_cluster:
            continue
        if difference := _find_related_difference(entry.parse_data(ComparisonReport), target, reply.brief):
            return difference
    return None


def _find_related_difference(report: ComparisonReport, target: ObjectRef, brief: str) -> Difference | None:
    """Return the strongest difference if it is the target's, or if both were compared and the brief names it."""
    difference = report.find_strongest_difference()
    if difference is None or difference.workload == target:
        return difference
    is_target_compared = any(observation.workload == target for observation in report.observations)
    if is_target_compared and contains_whole_value(brief, difference.workload.name):
        return difference
    return None


def _name_workload(workload: ObjectRef, target: ObjectRef) -> str:
    if workload.namespace == target.namespace:
        return workload.name
    return "a workload of another namespace"
