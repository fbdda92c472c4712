"""Hold the rollout of a Deployment, and let it go on."""

from __future__ import annotations

from collections.abc import Sequence

from pydantic import JsonValue
from typing_extensions import override

from interlock.approvals.framework.context import ActionContext, ObservedState
from interlock.approvals.framework.model import EffectStatus, ObjectArgs, WriteIntent
from interlock.approvals.framework.rollouts import rolled_out, stuck_since
from interlock.approvals.framework.switch import SwitchAction
from interlock.approvals.framework.workloads import own_pods
from interlock.core.clusters.objects import KubeObject


class RolloutArgs(ObjectArgs):
    """Which Deployment."""


class RolloutPause(SwitchAction):
    """Hold a rollout where it is: no more pods are replaced."""

    name = "rollout-pause"
    title = "Pause a rollout"
    effect_is = "the Deployment is paused"
    undone_by = other = "rollout-resume"
    risks = ("low",)
    kind, field, on = "deployments.apps", "paused", True
    args = RolloutArgs


class RolloutResume(SwitchAction):
    """Let a paused rollout go on."""

    name = "rollout-resume"
    title = "Resume a rollout"
    effect_is = "the Deployment is not paused, its rollout is complete, and its pods stay Ready"
    undone_by = other = "rollout-pause"
    risks = ("medium",)
    kind, field, on, off_is_absent = "deployments.apps", "paused", False, True
    args = RolloutArgs

    @override
    def marks(self, args: ObjectArgs, seen: ObservedState) -> dict[str, JsonValue]:
        return {"stuck_before": stuck_since(seen.object)}

    @override
    def effect(self, args: ObjectArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        resumed = super().effect(args, context, intent)
        if resumed.state != "verified":
            return resumed
        # An intent that an earlier version stored has no marks.
        stuck_before = str(intent.marks.get("stuck_before", ""))
        return rolled_out(context.cluster.get(self.kind, args.name, args.namespace), stuck_before)

    @override
    def running(self, args: ObjectArgs, context: ActionContext, intent: WriteIntent) -> Sequence[KubeObject]:
        return own_pods(context, context.cluster.get(self.kind, args.name, args.namespace))


ACTIONS = (RolloutPause(), RolloutResume())
