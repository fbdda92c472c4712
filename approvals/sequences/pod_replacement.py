"""Pairs a change of a StatefulSet's template with the steps that replace its stuck pods.

The added steps are ordinary ones: they are previewed, shown on the card and signed like any other.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import takewhile

from pydantic import JsonValue

from interlock.approvals.clusters.blast_radius import list_disruption_budgets
from interlock.approvals.clusters.rollouts import get_first_replaced_ordinal, has_on_delete_strategy
from interlock.approvals.clusters.stuck_pods import select_stuck_pods
from interlock.approvals.clusters.workloads import (
    WORKLOAD_RESOURCES,
    TemplateAction,
    list_pods_matching_selector,
    list_revision_objects,
)
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Target
from interlock.approvals.contract.steps import StepsAction
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import (
    APPLY_ACTION,
    MAX_STEPS,
    SEQUENCE_ACTION,
    SequenceArgs,
    SequenceStep,
    StepRequest,
    parse_steps,
)
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.revisions import list_revisions
from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.errors import InterlockError, StoreFailed
from interlock.core.formats.json_view import JsonView

_STATEFUL_SETS = WORKLOAD_RESOURCES["StatefulSet"]
_POD_REMOVALS = ("restart-statefulset-pod", "evict-pod", "delete-pod")
_POD_BOUND_VOLUMES = frozenset({"emptyDir", "ephemeral", "csi"})


def add_pod_replacements(
    action: str, args: Mapping[str, JsonValue], context: ActionContext
) -> tuple[str, dict[str, JsonValue]]:
    """Return the request with a step for each pod that would stop one of its rollouts.

    The request stays as it is if there is no such pod, or if several steps are not enabled. It also stays if it
    is invalid or its objects cannot be read, which its preview then reports.
    """
    if not context.allows_steps or args.get("until"):  # A removed pod cannot go back.
        return action, dict(args)
    try:
        requests = _list_completed_requests(action, args, context)
    except StoreFailed:
        raise
    except InterlockError:
        return action, dict(args)
    if not len(list_request_steps(action, args)) < len(requests) <= MAX_STEPS:
        return action, dict(args)
    steps: list[JsonValue] = [request.model_dump(mode="json") for request in requests]
    return SEQUENCE_ACTION, {"cluster": args["cluster"], "steps": steps}


def list_replacement_steps(step: SequenceStep, steps: Sequence[SequenceStep]) -> list[SequenceStep]:
    """Return the steps right after a change of a StatefulSet that remove its pods."""
    return list(takewhile(lambda later: _is_removal_of_pod(later, step.target), steps[step.number :]))


def find_step_blocked_by_idle_pod(
    pod_target: Target, steps: Sequence[SequenceStep], context: ActionContext
) -> SequenceStep | None:
    """Return the step whose rollout waits for the removal of this pod, if that removal loses no data."""
    for step in filter(_is_template_change, steps):
        if pod_target not in [removal.target for removal in list_replacement_steps(step, steps)]:
            continue
        # A rolling update deletes the pod anyway, should it become Ready before its step runs.
        if has_on_delete_strategy(step.action.fetch_target(step.args, context)):
            continue
        idle_names = [pod.name for pod in _find_stuck_pods(step, context) if not _may_hold_data(pod)]
        if pod_target.name in idle_names:
            return step
    return None


def _may_hold_data(pod: KubeObject) -> bool:
    """Return whether a container runs, and so has memory and files, or a volume ends with the pod."""
    statuses = [
        *pod.get_children("status", "initContainerStatuses"),
        *pod.get_children("status", "containerStatuses"),
    ]
    if any("running" in status.get_child("state").raw for status in statuses):
        return True
    volumes = pod.get_children("spec", "volumes")
    return any(volume.raw.keys() & _POD_BOUND_VOLUMES for volume in volumes)


def _list_completed_requests(
    action: str, args: Mapping[str, JsonValue], context: ActionContext
) -> list[StepRequest]:
    known_action = find_action(action)
    if isinstance(known_action, StepsAction) or action == APPLY_ACTION:
        return []
    typed_args = known_action.parse_args(args)
    if isinstance(typed_args, SequenceArgs):
        given_requests = typed_args.steps
    else:
        given_requests = [StepRequest(action=action, args=dict(args))]
    steps = parse_steps(SequenceArgs(cluster=typed_args.cluster, steps=given_requests))
    last_template_steps = {step.target: step for step in steps if _is_template_change(step)}
    removed_pods = {step.target for step in steps if step.action.name in _POD_REMOVALS}
    requests = []
    for step, request in zip(steps, given_requests, strict=True):
        requests.append(request)
        if last_template_steps.get(step.target) is not step:
            continue
        for pod in _find_stuck_pods(step, context):
            if Target(step.target.cluster, "pods", pod.namespace, pod.name) not in removed_pods:
                requests.append(_build_replacement_request(pod, context))
    return requests


def _is_template_change(step: SequenceStep) -> bool:
    if step.target.kind != _STATEFUL_SETS:
        return False
    if isinstance(step.action, TemplateAction) or step.action.name == "restore-version":
        return True
    edit = JsonView(step.args.model_dump(mode="json"))
    replaced_fields = [replacement.get_text("field") for replacement in edit.get_children("replace_text")]
    has_replaced_text = any(field.startswith("spec.template.") for field in replaced_fields)
    return has_replaced_text or bool(edit.get_child("fields", "spec", "template").raw)


def _is_removal_of_pod(step: SequenceStep, workload: Target) -> bool:
    if workload.kind != _STATEFUL_SETS or step.action.name not in _POD_REMOVALS:
        return False
    owner_name, _, ordinal = step.target.name.rpartition("-")
    return ordinal.isdecimal() and (step.target.namespace, owner_name) == (workload.namespace, workload.name)


def _find_stuck_pods(step: SequenceStep, context: ActionContext) -> list[KubeObject]:
    """Return the stuck pods to which the step brings another template."""
    workload = step.action.fetch_target(step.args, context)
    stuck_pods = select_stuck_pods(workload, list_pods_matching_selector(context, workload))
    restored_number = JsonView(step.args.model_dump(mode="json")).get_int("revision")
    revisions = list_revisions(list_revision_objects(context, workload)) if restored_number else []
    restored_names = [revision.holder.name for revision in revisions if revision.number == restored_number]
    return [
        pod
        for pod in stuck_pods
        if _parse_ordinal(pod) >= get_first_replaced_ordinal(workload)
        and pod.labels.get("controller-revision-hash") not in restored_names
    ]


def _parse_ordinal(pod: KubeObject) -> int:
    return int(pod.name.rpartition("-")[2])


def _build_replacement_request(pod: KubeObject, context: ActionContext) -> StepRequest:
    if _is_eviction_blocked(pod, context):
        return StepRequest(action="delete-pod", args={"namespace": pod.namespace, "name": pod.name})
    workload_name = pod.name.rpartition("-")[0]
    return StepRequest(
        action="restart-statefulset-pod",
        args={"namespace": pod.namespace, "name": workload_name, "ordinal": _parse_ordinal(pod)},
    )


def _is_eviction_blocked(pod: KubeObject, context: ActionContext) -> bool:
    """Return whether a budget keeps a pod that is not Ready, by the rules of `unhealthyPodEvictionPolicy`."""
    if pod.get_text("status", "phase") != "Running":
        return False
    for budget in list_disruption_budgets(context, pod.namespace):
        is_selected = matches_label_selector(budget.get_child("spec", "selector"), pod.labels)
        if not is_selected or budget.get_text("spec", "unhealthyPodEvictionPolicy") == "AlwaysAllow":
            continue
        healthy_count = budget.get_int("status", "currentHealthy") or 0
        desired_count = budget.get_int("status", "desiredHealthy") or 0
        if not 0 < desired_count <= healthy_count and not budget.get_int("status", "disruptionsAllowed"):
            return True
    return False
