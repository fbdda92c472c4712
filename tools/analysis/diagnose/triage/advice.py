"""Chooses the next step for a problem.

The step removes the cause and avoids stopping the last pod that serves requests.
"""

from __future__ import annotations

from pydantic import JsonValue

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Trait
from interlock.tools.analysis.diagnose.checks.registry import select_check_ids
from interlock.tools.analysis.diagnose.findings.workload_state import read_desired_pod_count
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.references import list_workload_config_references
from interlock.tools.analysis.diagnose.model import Chain, Finding
from interlock.tools.analysis.diagnose.problem import Remedy, RemedyKind
from interlock.tools.analysis.diagnose.relations.rollouts import can_field_change_cause_finding
from interlock.tools.analysis.diagnose.triage.briefs import get_finding_brief, get_finding_remedy

CHECKSUM_ANNOTATION = ".annotations.checksum"
"""Part of the path of the annotation that by convention holds a ConfigMap's or Secret's checksum.

A rollback of the pod template does not restore their content.
"""
_SETTING_NAME_PATTERN = compile_linear(r"\b[A-Z][A-Z0-9]*_[A-Z0-9_]+\b")
_ACTION_BY_REMEDY_AND_KIND = {
    (RemedyKind.RESTART, "Deployment"): "rollout-restart",
    (RemedyKind.RESTART, "StatefulSet"): "rollout-restart",
    (RemedyKind.RESTART, "DaemonSet"): "rollout-restart",
    (RemedyKind.DELETE_POD, "Pod"): "evict-pod",
    (RemedyKind.RESUME, "Deployment"): "rollout-resume",
    (RemedyKind.RESUME, "CronJob"): "cronjob-resume",
    (RemedyKind.UNCORDON, "Node"): "uncordon",
}


def build_finding_remedy(finding: Finding, *, may_move_pods: bool = True) -> tuple[Remedy, ...]:
    """Return the remedy that the finding's check suggests, or an empty tuple if there is none.

    If only one pod is affected, the remedy is to delete that pod first. The remedy includes the action from
    the action catalogue if the finding supplies all its arguments.
    """
    brief = get_finding_brief(finding)
    step, kind, target = brief.next_step, get_finding_remedy(finding), finding.workload
    if brief.next_step_in_place and not may_move_pods:
        step = brief.next_step_in_place
    if only_pod := finding.facts.get("only"):
        step = f"delete that pod; if the new one fails too, {step}" if step else "delete that pod"
        kind, target = RemedyKind.DELETE_POD, ObjectRef("Pod", target.namespace, only_pod)
    elif kind in (RemedyKind.UNCORDON, RemedyKind.DELETE_POD):
        target_kind = "Node" if kind is RemedyKind.UNCORDON else "Pod"
        target = next((ref for ref in finding.related if ref.kind == target_kind), target)
    elif kind is RemedyKind.RESTART:
        target = next(
            (ref for ref in finding.related if (kind, ref.kind) in _ACTION_BY_REMEDY_AND_KIND), target
        )
    action = _ACTION_BY_REMEDY_AND_KIND.get((kind, target.kind), "")
    arguments: dict[str, JsonValue] = {"name": target.name} if action else {}
    if action and target.namespace:
        arguments["namespace"] = target.namespace
    if action == "rollout-restart":
        arguments["kind"] = target.kind
    return (
        (Remedy(kind=kind, target=target, summary=step, action=action, arguments=arguments),) if step else ()
    )


def choose_chain_remedies(context: DiagnosisContext, chain: Chain) -> tuple[Remedy, ...]:
    """Return the remedies of the chain's cause, or else the remedy of the root finding's check.

    In the second case, a rollback comes first if a change to the pod template caused the problem, unless a
    rollout would stop all serving pods. If the relevant change is only a configuration checksum, the advice
    is to restore the configuration instead.
    """
    root, root_remedies = chain.root, build_finding_remedy(chain.root)
    if chain.remedies:
        return chain.remedies
    has_one_ready_pod = (
        root.check == "evicted_pods"
        and sum(pod.ready for pod in context.list_workload_pods(root.workload)) == 1
    )
    if has_one_ready_pod or (
        root.subject.kind == "Node" and _has_last_ready_pod_on_node(context, root.subject.name)
    ):
        return build_finding_remedy(root, may_move_pods=False)
    if root.subject.kind == "Node":
        return root_remedies
    rollout = next((finding.change for finding in chain.changes if finding.change), None)
    relevant_paths = (
        [field.path for field in rollout.fields if can_field_change_cause_finding(field.path, root.check)]
        if rollout
        else []
    )
    stops_all_pods = _would_rollout_stop_all_pods(context, root.workload)
    if relevant_paths and all(CHECKSUM_ANNOTATION in path for path in relevant_paths):
        if step := _suggest_restoring_setting(context, root):
            root_remedies = (Remedy(kind=RemedyKind.REVERT_EDIT, target=root.workload, summary=step),)
    elif rollout and rollout.previous_revision and not stops_all_pods:
        previous_revision = rollout.previous_revision
        # A new pod has the same template, so deleting one would bring the fault back.
        useless_kinds = (RemedyKind.INVESTIGATE, RemedyKind.DELETE_POD)
        fixes = (remedy for remedy in root_remedies if remedy.kind not in useless_kinds)
        return (
            build_rollback_remedy(
                rollout.subject, previous_revision, f"roll back to revision {previous_revision}"
            ),
            *fixes,
        )
    if stops_all_pods and root.check in select_check_ids(Trait.FIX_REPLACES_PODS):
        caution = "at a time when it may stop, because a rollout stops every pod that serves"
        return tuple(
            remedy.model_copy(update={"summary": f"{remedy.summary} {caution}"}) for remedy in root_remedies
        )
    return root_remedies


def build_rollback_remedy(workload: ObjectRef, revision: int | None, summary: str) -> Remedy:
    """Build the remedy that rolls back to a revision.

    It includes the catalogue action if the revision number is known.
    """
    if not revision:
        return Remedy(kind=RemedyKind.ROLLBACK, target=workload, summary=summary)
    return Remedy(
        kind=RemedyKind.ROLLBACK, target=workload, summary=summary, action="rollout-undo",
        arguments={"kind": workload.kind, "namespace": workload.namespace, "name": workload.name, "revision": revision},
    )  # fmt: skip


def _suggest_restoring_setting(context: DiagnosisContext, root: Finding) -> str:
    """Return the step that restores a setting that a program lacks since its configuration changed.

    Return '' for a `missing_reference` finding, which already names the setting.
    """
    if root.check == "missing_reference":
        return ""
    setting_match = _SETTING_NAME_PATTERN.search(root.facts.get("said") or root.facts.get("line", ""))
    sources = list(
        dict.fromkeys(
            f"{reference.kind} {reference.name}"
            for reference in list_workload_config_references(context, root.workload)
        )
    )
    location = sources[0] if len(sources) == 1 else "its configuration"
    return (
        f"put {setting_match[0]} back in {location}"
        if setting_match
        else f"put back what {location} held before"
    )


def _would_rollout_stop_all_pods(context: DiagnosisContext, ref: ObjectRef) -> bool:
    """Return whether a new pod template would stop all serving pods before a new pod is serving."""
    workload = context.workloads.get(ref)
    serving_pods = [pod for pod in context.list_workload_pods(ref) if pod.ready and pod.deletion_time is None]
    if workload is None or not serving_pods:
        return False
    if ref.kind != "Deployment":
        return read_desired_pod_count(workload) == 1
    max_unavailable = workload.get_text("spec", "strategy", "rollingUpdate", "maxUnavailable")
    max_unavailable_count = int(max_unavailable) if max_unavailable.isdecimal() else 0
    return (
        workload.get_text("spec", "strategy", "type") == "Recreate"
        or max_unavailable == "100%"
        or max_unavailable_count >= (read_desired_pod_count(workload) or 1)
    )


def _has_last_ready_pod_on_node(context: DiagnosisContext, node: str) -> bool:
    """Return whether any workload has its only ready pod on this node."""
    workloads_on_node = {pod.workload for pod in context.pods if pod.node == node and pod.ready}
    return any(sum(pod.ready for pod in context.list_workload_pods(ref)) == 1 for ref in workloads_on_node)
