"""The action that restarts a workload, as `kubectl rollout restart` does.

The workload's update strategy replaces every pod.
"""

from __future__ import annotations

from datetime import datetime
from typing import override

from pydantic import Field

from interlock.approvals.clusters.field_checks import require_restartable_workload
from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.workloads import (
    TemplatePreset,
    WorkloadArgs,
    list_revision_objects,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.core.clock import format_time


class RolloutRestartArgs(WorkloadArgs):
    """Arguments that name the workload to restart. The restart time is set when the change is requested."""

    restarted_at: str = Field(
        default="",
        pattern=r"^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)?$",
        description="the time written into the template; left out, the time of the request",
    )


class RolloutRestart(TemplatePreset[RolloutRestartArgs]):
    """Replace every pod of a workload, a few at a time."""

    name = "rollout-restart"
    title = "Restart a workload"
    risks = ("medium",)
    args = RolloutRestartArgs

    @override
    def resolve_time_args(self, args: RolloutRestartArgs, now: datetime) -> RolloutRestartArgs:
        return args if args.restarted_at else args.model_copy(update={"restarted_at": format_time(now)})

    @override
    def read_current_state(self, args: RolloutRestartArgs, context: ActionContext) -> ObservedState:
        workload = self.fetch_unpaused_workload(args, context)
        require_restartable_workload(workload)
        return ObservedState(
            workload,
            workload.get_value("spec", "template"),
            list_revision_objects(context, workload),
            path="spec.template",
        )

    @override
    def build_fields(self, args: RolloutRestartArgs) -> Document:
        return {
            "spec": {"template": {"metadata": {"annotations": {RESTARTED_AT_ANNOTATION: args.restarted_at}}}}
        }


ACTIONS = (RolloutRestart(),)
