"""The action that sets the minimum and maximum replicas of an autoscaler."""

from __future__ import annotations

from typing import Self, override

from pydantic import Field, model_validator

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.field_checks import get_replica_limits, require_valid_replica_limits
from interlock.approvals.clusters.field_merge import Document, merge_fields
from interlock.approvals.clusters.presets import EditPreset
from interlock.approvals.clusters.workloads import compute_autoscaler_blast_radius
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    ObjectArgs,
    Target,
    UndoRequest,
)
from interlock.core.assessment.checks.replicas import MAX_REPLICAS
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.canonical_json import Digest

_KIND = "horizontalpodautoscalers.autoscaling"


class HpaLimitsArgs(ObjectArgs):
    """The autoscaler and its new limits. A limit that is omitted stays unchanged."""

    min_replicas: int | None = Field(default=None, ge=1, le=MAX_REPLICAS, description="at least so many")
    max_replicas: int | None = Field(default=None, ge=1, le=MAX_REPLICAS, description="at most so many")

    @model_validator(mode="after")
    def _require_min_or_max_replicas(self) -> Self:
        if self.min_replicas is None and self.max_replicas is None:
            raise ValueError("name min_replicas, max_replicas or both")
        return self


class HpaLimits(EditPreset[HpaLimitsArgs]):
    """Set the minimum and maximum replicas of a HorizontalPodAutoscaler."""

    name = "hpa-limits"
    title = "Set an autoscaler's limits"
    effect_description = "the autoscaler has these limits"
    undo_description = "hpa-limits to what was"
    risks = ("medium",)
    args = HpaLimitsArgs

    @override
    def resolve_target(self, args: HpaLimitsArgs) -> Target:
        return Target(args.cluster, _KIND, args.namespace, args.name)

    @override
    def read_current_state(self, args: HpaLimitsArgs, context: ActionContext) -> ObservedState:
        autoscaler = context.cluster.get(_KIND, args.name, args.namespace)
        current_min, current_max = get_replica_limits(autoscaler)
        require_valid_replica_limits(
            autoscaler, args.min_replicas or current_min or 1, args.max_replicas or current_max
        )
        return ObservedState(autoscaler, {"min": current_min, "max": current_max})

    @override
    def build_fields(self, args: HpaLimitsArgs) -> Document:
        limits = {"minReplicas": args.min_replicas, "maxReplicas": args.max_replicas}
        return {"spec": {key: replicas for key, replicas in limits.items() if replicas is not None}}

    @override
    def compute_blast_radius(
        self, args: HpaLimitsArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        autoscaler = KubeObject(merge_fields(observed.object.raw, self.build_fields(args)))
        radius = compute_autoscaler_blast_radius(context, autoscaler)
        return radius or super().compute_blast_radius(args, observed, context)

    @override
    def build_undo_request(self, args: HpaLimitsArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        previous_min, previous_max = get_replica_limits(before.object)
        previous_limits = {
            "min_replicas": None if args.min_replicas is None else max(previous_min, 1),
            "max_replicas": None if args.max_replicas is None else previous_max,
        }
        return UndoRequest(self.name, args.model_dump() | previous_limits)


ACTIONS = (HpaLimits(),)
