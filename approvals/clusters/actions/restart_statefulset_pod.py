"""The action that restarts one pod of a StatefulSet, selected by its ordinal."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import override

from pydantic import Field, JsonValue

from interlock.approvals.clusters.blast_radius import BlastRadius, is_pod_ready
from interlock.approvals.clusters.pods import (
    build_pod_blast_radius,
    check_pod_removed,
)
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
from interlock.approvals.contract.writes import Evict
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest


class StatefulSetPodArgs(ObjectArgs):
    """Arguments that name a StatefulSet and the ordinal of one of its pods."""

    ordinal: int = Field(ge=0, le=9999, description="the pod's number in the StatefulSet")


class RestartStatefulSetPod(Action[StatefulSetPodArgs]):
    """Evict one pod of a StatefulSet if its disruption budgets allow it.

    The new pod has the same name and volumes.
    """

    name = "restart-statefulset-pod"
    title = "Restart one pod of a StatefulSet"
    effect_description = "a new pod of that name is Ready and stays so"
    undo_description = "nothing: the pod is replaced by one like it"
    risks = ("medium",)
    args = StatefulSetPodArgs

    @override
    def resolve_target(self, args: StatefulSetPodArgs) -> Target:
        return Target(args.cluster, "pods", args.namespace, f"{args.name}-{args.ordinal}")

    @override
    def read_current_state(self, args: StatefulSetPodArgs, context: ActionContext) -> ObservedState:
        pod = _fetch_statefulset_pod(args, context)
        if pod.controller != ("StatefulSet", args.name):
            raise BadInput(f"{pod} is no pod of StatefulSet {args.name}")
        if pod.get_text("metadata", "deletionTimestamp"):
            raise BadInput(f"{pod} is ending already")
        return ObservedState(pod, {"controller": args.name, "node": pod.get_text("spec", "nodeName")})

    @override
    def write(self, args: StatefulSetPodArgs, observed: ObservedState) -> Evict:
        return Evict(args.namespace, observed.object.name, observed.object.uid)

    @override
    def build_verification_marks(
        self, args: StatefulSetPodArgs, observed: ObservedState
    ) -> dict[str, JsonValue]:
        return {"uid": observed.object.uid}

    @override
    def check_effect(
        self, args: StatefulSetPodArgs, context: ActionContext, intent: WriteIntent
    ) -> EffectStatus:
        old_pod_status = check_pod_removed(
            context, args.model_copy(update={"name": intent.target.name}), str(intent.marks["uid"])
        )
        if old_pod_status.state != "verified":
            return replace(old_pod_status, progress=0)
        ready = any(map(is_pod_ready, self.list_pods_to_monitor(args, context, intent)))
        message = f"Pod {intent.target.name}: {'ready' if ready else 'not ready'} since it was replaced"
        return build_effect_status("verified" if ready else "not yet", message, progress=1)

    @override
    def list_pods_to_monitor(
        self, args: StatefulSetPodArgs, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        return context.cluster.list_objects(
            "pods", args.namespace, field_selector=f"metadata.name={intent.target.name}"
        ).objects

    @override
    def build_undo_request(
        self, args: StatefulSetPodArgs, before: ObservedState, digest: Digest
    ) -> UndoRequest:
        return UndoRequest(None, reason="the pod was replaced by one like it, with the same name and volumes")

    @override
    def compute_blast_radius(
        self, args: StatefulSetPodArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        return build_pod_blast_radius(context, observed.object)


def _fetch_statefulset_pod(args: StatefulSetPodArgs, context: ActionContext) -> KubeObject:
    return context.cluster.get("pods", f"{args.name}-{args.ordinal}", args.namespace)


ACTIONS = (RestartStatefulSetPod(),)
