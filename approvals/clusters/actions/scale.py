"""The action that sets the replica count of a Deployment or StatefulSet."""

from __future__ import annotations

from typing import Literal, override

from pydantic import Field

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.field_checks import get_desired_replicas, require_settable_replicas
from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.presets import EditPreset
from interlock.approvals.clusters.workloads import (
    WorkloadAction,
    WorkloadArgs,
    compute_scaling_blast_radius,
    read_workload,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    EffectStatus,
    Risk,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.core.assessment.checks.replicas import MAX_REPLICAS
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.canonical_json import Digest


class ScaleArgs(WorkloadArgs):
    """Arguments that name a workload and its new replica count."""

    kind: Literal["Deployment", "StatefulSet"] = Field(description="its kind")
    replicas: int = Field(ge=0, le=MAX_REPLICAS, description="how many replicas it is to have")


class Scale(WorkloadAction[ScaleArgs], EditPreset[ScaleArgs]):
    """Set the replica count of a workload that is not managed by an autoscaler."""

    name = "scale"
    title = "Scale a workload"
    effect_description = "as many pods as asked are Ready and stay so, and no more exist"
    undo_description = "scale to the number before"
    risks = ("medium", "high")
    args = ScaleArgs

    @override
    def assess_risk(self, args: ScaleArgs) -> Risk:
        return "medium" if args.replicas else "high"

    @override
    def read_current_state(self, args: ScaleArgs, context: ActionContext) -> ObservedState:
        workload = read_workload(args, context)
        require_settable_replicas(workload, args.replicas, context)
        return ObservedState(workload, workload.get_value("spec", "replicas"), path="spec.replicas")

    @override
    def build_fields(self, args: ScaleArgs) -> Document:
        return {"spec": {"replicas": args.replicas}}

    @override
    def check_progress(self, args: ScaleArgs, live_object: KubeObject, intent: WriteIntent) -> EffectStatus:
        generation = live_object.get_int("metadata", "generation")
        is_observed = live_object.get_int("status", "observedGeneration") == generation
        pod_count = live_object.get_int("status", "replicas") or 0
        ready_count = live_object.get_int("status", "readyReplicas") or 0
        distance = abs(pod_count - args.replicas) + abs(ready_count - args.replicas)
        message = f"{live_object}: {pod_count} pods, {ready_count} ready, of {args.replicas}"
        return build_effect_status(
            "verified" if is_observed and not distance else "not yet", message, progress=-distance
        )

    @override
    def build_undo_request(self, args: ScaleArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(self.name, args.model_dump() | {"replicas": get_desired_replicas(before.object)})

    @override
    def compute_blast_radius(
        self, args: ScaleArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        return compute_scaling_blast_radius(context, observed.object, args.replicas)


ACTIONS = (Scale(),)
