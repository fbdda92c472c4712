"""Shared code for actions on Deployments, StatefulSets and DaemonSets.

It reads their pods, templates and revisions.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Literal, TypeVar, override

from pydantic import Field, JsonValue

from interlock.approvals.clusters.blast_radius import BlastRadius, build_blast_radius, is_pod_ready
from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.presets import EditPreset
from interlock.approvals.clusters.rollouts import (
    build_unreplaced_pod_warnings,
    check_rollout_after_write,
    get_first_replaced_ordinal,
    get_rollout_timeout_timestamp,
    has_on_delete_strategy,
)
from interlock.approvals.clusters.stuck_pods import describe_stuck_pod, select_stuck_pods
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import EffectStatus, ObjectArgs, Target, UndoRequest, WriteIntent
from interlock.core.clusters.objects import KubeObject, get_scale_target
from interlock.core.clusters.revisions import REVISION_RESOURCES, find_current_revision
from interlock.core.clusters.selectors import format_label_selector
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView

WorkloadKind = Literal["Deployment", "StatefulSet", "DaemonSet"]
WORKLOAD_RESOURCES: Mapping[str, str] = {
    "Deployment": "deployments.apps",
    "StatefulSet": "statefulsets.apps",
    "DaemonSet": "daemonsets.apps",
}


class WorkloadArgs(ObjectArgs):
    """Arguments that name one workload."""

    kind: WorkloadKind = Field(description="its kind")


W = TypeVar("W", bound=WorkloadArgs)


class WorkloadAction(Action[W]):
    """An action on one workload."""

    @override
    def resolve_target(self, args: W) -> Target:
        return build_workload_target(args)

    @override
    def compute_blast_radius(self, args: W, observed: ObservedState, context: ActionContext) -> BlastRadius:
        return compute_rollout_blast_radius(context, observed)

    @override
    def list_pods_to_monitor(
        self, args: W, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        return list_pods_controlled_by_workload(context, read_workload(args, context))


class TemplateAction(WorkloadAction[W]):
    """An action that changes the pod template and therefore starts a rollout.

    Restoring the earlier template undoes it.
    """

    effect_description = (
        "the template is as asked, its rollout is complete as `kubectl rollout status` judges it, "
        "and the new pods stay Ready"
    )
    undo_description = "rollout-undo to the revision before"

    def fetch_unpaused_workload(self, args: W, context: ActionContext) -> KubeObject:
        """Fetch the workload. Raises BadInput if its rollout is paused."""
        workload = read_workload(args, context)
        reject_paused_rollout(workload)
        return workload

    @override
    def warnings(self, args: W, observed: ObservedState) -> tuple[str, ...]:
        return build_unreplaced_pod_warnings(observed.object)

    @override
    def build_verification_marks(self, args: W, observed: ObservedState) -> dict[str, JsonValue]:
        return {"stuck_before": get_rollout_timeout_timestamp(observed.object)}

    def check_rollout_complete(self, workload: KubeObject, intent: WriteIntent) -> EffectStatus:
        """Report whether the rollout that this change started is complete."""
        return check_rollout_after_write(workload, intent)

    @override
    def list_pods_to_monitor(
        self, args: W, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        return list_replaced_pods(context, read_workload(args, context))

    @override
    def build_undo_request(self, args: W, before: ObservedState, digest: Digest) -> UndoRequest:
        return build_rollback_request(args, before)


class TemplatePreset(TemplateAction[W], EditPreset[W]):
    """A preset that changes fields of the pod template."""

    @override
    def check_progress(self, args: W, live_object: KubeObject, intent: WriteIntent) -> EffectStatus:
        return self.check_rollout_complete(live_object, intent)


def build_container_fields(container: str, fields: Document) -> Document:
    """Return the edit of a workload that sets these fields of one container."""
    return {"spec": {"template": {"spec": {"containers": [{"name": container, **fields}]}}}}


def build_workload_target(args: WorkloadArgs) -> Target:
    """Return the `Target` for the workload that the arguments name."""
    return Target(args.cluster, WORKLOAD_RESOURCES[args.kind], args.namespace, args.name)


def read_workload(args: WorkloadArgs, context: ActionContext) -> KubeObject:
    """Read the current workload from the cluster."""
    return context.cluster.get(WORKLOAD_RESOURCES[args.kind], args.name, args.namespace)


def list_pods_matching_selector(context: ActionContext, workload: KubeObject) -> tuple[KubeObject, ...]:
    """Return the pods that match the workload's selector and have a controller."""
    label_selector = format_label_selector(workload.get_child("spec", "selector"))
    selected_pods = context.cluster.list_objects(
        "pods", workload.namespace, label_selector=label_selector
    ).objects
    return tuple(pod for pod in selected_pods if pod.controller)


def list_pods_controlled_by_workload(context: ActionContext, workload: KubeObject) -> list[KubeObject]:
    """Return the pods that the workload controls.

    Its selector may also match other pods, such as those of a migration Job.
    """

    def get_expected_controller(pod: KubeObject) -> tuple[str, str]:
        if workload.kind == "Deployment":
            return "ReplicaSet", f"{workload.name}-{pod.labels.get('pod-template-hash')}"
        return workload.kind, workload.name

    return [
        pod
        for pod in list_pods_matching_selector(context, workload)
        if pod.controller == get_expected_controller(pod)
    ]


def list_replaced_pods(context: ActionContext, workload: KubeObject) -> Sequence[KubeObject]:
    """Return the pods that a rollout of the workload replaces."""
    if has_on_delete_strategy(workload):
        return ()
    return [
        pod
        for pod in list_pods_controlled_by_workload(context, workload)
        if _parse_pod_ordinal(pod) >= get_first_replaced_ordinal(workload)
    ]


def list_template_containers(template: JsonView) -> list[JsonView]:
    """Return the containers of a pod template, without the init containers."""
    return template.get_children("spec", "containers")


def require_container_index(workload: KubeObject, name: str) -> int:
    """Return the index of the named container in the pod template.

    Raises BadInput if the template has no container with that name.
    """
    names = [
        container.get_text("name")
        for container in list_template_containers(workload.get_child("spec", "template"))
    ]
    if name not in names:
        raise BadInput(f"{workload} has no container {name!r}", hint=f"it has {', '.join(names)}")
    return names.index(name)


def list_revision_objects(context: ActionContext, workload: KubeObject) -> tuple[KubeObject, ...]:
    """Return the objects that store the workload's rollout history."""
    label_selector = format_label_selector(workload.get_child("spec", "selector"))
    candidates = context.cluster.list_objects(
        REVISION_RESOURCES[workload.kind], workload.namespace, label_selector=label_selector
    ).objects
    return tuple(candidate for candidate in candidates if _is_owned_by_workload(candidate, workload))


def build_rollback_request(args: WorkloadArgs, before: ObservedState) -> UndoRequest:
    """Return the request that restores the earlier pod template.

    `before.related_objects` must contain the rollout history. If no revision in it holds that template, the
    request has no action and gives the reason.
    """
    previous_revision = find_current_revision(before.object, before.related_objects)
    if previous_revision is None:
        return UndoRequest(None, reason="the template as it was is in no revision that is kept")
    location_args: dict[str, JsonValue] = {"cluster": args.cluster, "namespace": args.namespace}
    return UndoRequest(
        "rollout-undo",
        location_args | {"kind": args.kind, "name": args.name, "revision": previous_revision.number},
    )


def reject_paused_rollout(workload: KubeObject) -> None:
    """Raise BadInput, with a hint to resume, if the workload's rollout is paused.

    A template change could never be verified in that state.
    """
    if workload.get_bool("spec", "paused"):
        raise BadInput(f"the rollout of {workload} is paused", hint="request rollout-resume first")


def compute_rollout_blast_radius(context: ActionContext, observed: ObservedState) -> BlastRadius:
    """Return the blast radius of a rollout under the workload's update strategy."""
    workload = observed.object
    pods = list_pods_matching_selector(context, workload)
    ready_count = sum(map(is_pod_ready, pods))
    if has_on_delete_strategy(workload):
        return build_blast_radius(
            context,
            workload,
            pods,
            replicas_left=ready_count,
            notes=("no pod is replaced before it is deleted",),
        )
    max_unavailable = _compute_max_unavailable_pods(
        workload, workload.get_int("spec", "replicas") or len(pods)
    )
    notes = (
        f"at most {max_unavailable} pod{'s' if max_unavailable != 1 else ''} unavailable at a time, by its update strategy",
    )
    if not max_unavailable:
        notes = ("a ready pod ends only after its replacement is ready, by its update strategy",)
    replaced_pods = [pod for pod in pods if _parse_pod_ordinal(pod) >= get_first_replaced_ordinal(workload)]
    remaining_ready = max(0, ready_count - min(max_unavailable, len(replaced_pods)))
    stuck_notes = map(describe_stuck_pod, select_stuck_pods(workload, replaced_pods))
    return build_blast_radius(
        context, workload, replaced_pods, replicas_left=remaining_ready, notes=(*stuck_notes, *notes)
    )


def compute_scaling_blast_radius(context: ActionContext, workload: KubeObject, replicas: int) -> BlastRadius:
    """Return the blast radius of setting the replica count."""
    pods = list_pods_matching_selector(context, workload)
    removed_count = max(0, len(pods) - replicas)
    notes = (
        (f"{removed_count} of these {len(pods)} pods end; which ones its controller decides",)
        if removed_count
        else ()
    )
    remaining_ready = min(sum(map(is_pod_ready, pods)), replicas)
    radius = build_blast_radius(
        context,
        workload,
        pods if removed_count else (),
        replicas_left=remaining_ready,
        notes=notes,
    )
    return replace(radius, ended_count=removed_count)


def compute_autoscaler_blast_radius(context: ActionContext, autoscaler: KubeObject) -> BlastRadius | None:
    """Return the blast radius of an autoscaler's new limits, or None if they end no pod."""
    target = get_scale_target(autoscaler)
    if target.kind not in WORKLOAD_RESOURCES:
        return None
    try:
        workload = context.cluster.get(WORKLOAD_RESOURCES[target.kind], target.name, target.namespace)
    except NotFound:
        return None
    radius = compute_scaling_blast_radius(context, workload, autoscaler.get_int("spec", "maxReplicas") or 0)
    return radius if radius.pod_count else None


def _parse_pod_ordinal(pod: KubeObject) -> int:
    """Return the number after the last hyphen of a pod's name, or 0 if there is none.

    For a StatefulSet pod, this is its ordinal.
    """
    suffix = pod.name.rpartition("-")[2]
    return int(suffix) if suffix.isdecimal() else 0


def _compute_max_unavailable_pods(workload: KubeObject, replicas: int) -> int:
    if workload.get_text("spec", "strategy", "type") == "Recreate":
        return replicas
    strategy_key = "strategy" if workload.kind == "Deployment" else "updateStrategy"
    rolling_update = workload.get_child("spec", strategy_key, "rollingUpdate")

    def resolve_pod_count(field_name: str, default: str, *, rounds_up: bool) -> int:
        amount = rolling_update.get_text(field_name) or default
        if not amount.endswith("%"):
            return int(amount)
        return (replicas * int(amount[:-1]) + (99 if rounds_up else 0)) // 100

    # The defaults and the rounding are those of ResolveFenceposts (Deployment), UnavailableCount (DaemonSet) and
    # getStatefulSetMaxUnavailable in Kubernetes' controllers.
    is_deployment = workload.kind == "Deployment"
    max_surge = resolve_pod_count("maxSurge", "25%" if is_deployment else "0", rounds_up=True)
    max_unavailable = resolve_pod_count(
        "maxUnavailable", "25%" if is_deployment else "1", rounds_up=workload.kind == "DaemonSet"
    )
    # Without a surge, a rollout could never start unless one pod may go.
    return min(max_unavailable if max_surge else max(max_unavailable, 1), replicas)


def _is_owned_by_workload(candidate: KubeObject, workload: KubeObject) -> bool:
    return any(
        owner.get_text("uid") == workload.uid
        for owner in candidate.get_children("metadata", "ownerReferences")
    )
