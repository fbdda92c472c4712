"""The actions that pause and resume the rollout of a Deployment."""

from __future__ import annotations

from collections.abc import Sequence
from typing import override

from pydantic import JsonValue

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.rollouts import check_rollout_after_write, get_rollout_timeout_timestamp
from interlock.approvals.clusters.switch import SwitchAction
from interlock.approvals.clusters.workloads import (
    compute_rollout_blast_radius,
    list_pods_controlled_by_workload,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import EffectStatus, ObjectArgs, WriteIntent
from interlock.core.clusters.objects import KubeObject


class RolloutArgs(ObjectArgs):
    """Arguments that name a Deployment."""


class RolloutPause(SwitchAction):
    """Pause a rollout, so that no more pods are replaced."""

    name = "rollout-pause"
    title = "Pause a rollout"
    effect_description = "the Deployment is paused"
    undo_description = inverse_action = "rollout-resume"
    risks = ("low",)
    kind, field, target_value = "deployments.apps", "paused", True
    args = RolloutArgs


class RolloutResume(SwitchAction):
    """Resume a paused rollout."""

    name = "rollout-resume"
    title = "Resume a rollout"
    effect_description = "the Deployment is not paused, its rollout is complete, and its pods stay Ready"
    undo_description = inverse_action = "rollout-pause"
    risks = ("medium",)
    kind, field, target_value, omits_false = "deployments.apps", "paused", False, True
    args = RolloutArgs

    @override
    def compute_blast_radius(
        self, args: ObjectArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        """All pods count, because a change of the template during the pause now replaces them."""
        return compute_rollout_blast_radius(context, observed)

    @override
    def build_verification_marks(self, args: ObjectArgs, observed: ObservedState) -> dict[str, JsonValue]:
        return {"stuck_before": get_rollout_timeout_timestamp(observed.object)}

    @override
    def check_progress(self, args: ObjectArgs, live_object: KubeObject, intent: WriteIntent) -> EffectStatus:
        return check_rollout_after_write(live_object, intent)

    @override
    def list_pods_to_monitor(
        self, args: ObjectArgs, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        return list_pods_controlled_by_workload(
            context, context.cluster.get(self.kind, args.name, args.namespace)
        )


ACTIONS = (RolloutPause(), RolloutResume())
