"""Shared code for actions on a single pod. It finds the pod, its controller and the replicas that remain."""

from __future__ import annotations

from datetime import timedelta
from typing import override

from pydantic import JsonValue

from interlock.approvals.clusters.blast_radius import BlastRadius, build_blast_radius, is_pod_ready
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    EffectStatus,
    ObjectArgs,
    Target,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest

MIRROR_POD_ANNOTATION = "kubernetes.io/config.mirror"
_KUBELET_CLEANUP_TIME = timedelta(minutes=1)
"""The time that a kubelet may need after the grace period to stop the containers and remove the pod."""
_NO_UNDO_REASON = "a deleted pod does not come back; its controller made another, or nothing did"


class PodArgs(ObjectArgs):
    """Arguments that name a pod."""


class PodRemovalAction(Action[PodArgs]):
    """Base class for actions that remove one pod."""

    effect_description = "no pod of that uid exists any more"
    undo_description = "nothing: the pod's controller replaces it"
    args = PodArgs

    @override
    def resolve_target(self, args: PodArgs) -> Target:
        return Target(args.cluster, "pods", args.namespace, args.name)

    @override
    def read_current_state(self, args: PodArgs, context: ActionContext) -> ObservedState:
        pod = context.cluster.get("pods", args.name, args.namespace)
        require_replaceable_pod(pod)
        if pod.get_text("metadata", "deletionTimestamp"):
            raise BadInput(f"{pod} is ending already")
        return ObservedState(
            pod, {"controller": list(pod.controller or ()), "node": pod.get_text("spec", "nodeName")}
        )

    @override
    def build_verification_marks(self, args: PodArgs, observed: ObservedState) -> dict[str, JsonValue]:
        return {"uid": observed.object.uid}

    @override
    def check_effect(self, args: PodArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        return check_pod_removed(context, args, str(intent.marks["uid"]))

    @override
    def build_undo_request(self, args: PodArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(None, reason=_NO_UNDO_REASON)

    @override
    def compute_blast_radius(
        self, args: PodArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        return build_pod_blast_radius(context, observed.object)


def build_pod_blast_radius(context: ActionContext, pod: KubeObject) -> BlastRadius:
    other_pods = [other for other in list_pods_with_same_controller(context, pod) if other.uid != pod.uid]
    return build_blast_radius(context, pod, [pod], replicas_left=sum(map(is_pod_ready, other_pods)))


def list_pods_with_same_controller(context: ActionContext, pod: KubeObject) -> list[KubeObject]:
    """Return the pods that have the same controller as `pod`, including `pod` itself."""
    namespace_pods = context.cluster.list_objects("pods", pod.namespace).objects
    return [candidate for candidate in namespace_pods if candidate.controller == pod.controller]


def require_replaceable_pod(pod: KubeObject) -> None:
    """Raise BadInput unless a controller would replace the pod."""
    reject_mirror_pod(pod)
    if not pod.controller:
        raise BadInput(
            f"{pod} has no controller: nothing would replace it",
            hint="request delete-object in an open namespace, or delete it by hand",
        )


def reject_mirror_pod(pod: KubeObject) -> None:
    """Raise BadInput if the pod is the mirror of a static pod.

    A file on the node controls such a pod, not the API.
    """
    if MIRROR_POD_ANNOTATION in pod.annotations:
        raise BadInput(f"{pod} is the mirror of a static pod", hint="its manifest is on the node")


def is_within_termination_grace(context: ActionContext, pod: KubeObject) -> bool:
    """Return whether a terminating pod still has time to stop.

    `deletionTimestamp` is the end of its grace period.
    """
    grace_end = pod.get_time("metadata", "deletionTimestamp")
    return grace_end is not None and context.clock.now() < grace_end + _KUBELET_CLEANUP_TIME


def check_pod_removed(context: ActionContext, args: ObjectArgs, uid: str) -> EffectStatus:
    """Report whether the pod with this uid no longer exists."""
    try:
        pod = context.cluster.get("pods", args.name, args.namespace)
    except NotFound:
        return build_effect_status("verified", f"Pod {args.namespace}/{args.name} does not exist")
    if pod.uid != uid:
        return build_effect_status("verified", f"{pod} is another one, of uid {pod.uid}")
    if pod.get_text("metadata", "deletionTimestamp"):
        return build_effect_status(
            "not yet", f"{pod} is ending", busy=is_within_termination_grace(context, pod)
        )
    return build_effect_status("failed", f"{pod} still exists, and nothing asks it to end")
