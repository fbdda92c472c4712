"""The action that restores the pod template of a given revision, as `kubectl rollout undo --to-revision`
does.
"""

from __future__ import annotations

from typing import override

from pydantic import Field, JsonValue

from interlock.approvals.clusters.patches import build_json_patch_operation
from interlock.approvals.clusters.workloads import (
    TemplateAction,
    WorkloadArgs,
    build_workload_target,
    list_revision_objects,
    read_workload,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import EffectStatus, WriteIntent, build_effect_status
from interlock.approvals.contract.writes import Patch
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.revisions import Revision, find_current_revision, list_revisions
from interlock.core.errors import BadInput


class RolloutUndoArgs(WorkloadArgs):
    """Arguments that name a workload and the revision to roll back to."""

    revision: int = Field(ge=1, description="the revision, as `kubectl rollout history` numbers it")


class RolloutUndo(TemplateAction[RolloutUndoArgs]):
    """Restore the pod template of a revision in the rollout history.

    The request must give the revision number, never just "the previous one".
    """

    name = "rollout-undo"
    title = "Roll back to a revision"
    risks = ("medium",)
    args = RolloutUndoArgs

    @override
    def read_current_state(self, args: RolloutUndoArgs, context: ActionContext) -> ObservedState:
        workload = self.fetch_unpaused_workload(args, context)
        revision_objects = list_revision_objects(context, workload)
        target_template = dict(_require_revision(workload, revision_objects, args.revision).template)
        return ObservedState(
            workload,
            {"template": workload.get_value("spec", "template"), "wanted": target_template},
            revision_objects,
            path="spec",
        )

    @override
    def write(self, args: RolloutUndoArgs, observed: ObservedState) -> Patch:
        target = build_workload_target(args)
        template = dict(_require_revision(observed.object, observed.related_objects, args.revision).template)
        replace_operation = build_json_patch_operation("replace", ("spec", "template"), template)
        return Patch(target.kind, target.namespace, target.name, [replace_operation], "json")

    @override
    def build_verification_marks(
        self, args: RolloutUndoArgs, observed: ObservedState
    ) -> dict[str, JsonValue]:
        # A revision gets a new number when it is rolled out again, so identify it by the object that stores
        # it.
        holder_name = _require_revision(observed.object, observed.related_objects, args.revision).holder.name
        return super().build_verification_marks(args, observed) | {"kept_by": holder_name}

    @override
    def check_effect(
        self, args: RolloutUndoArgs, context: ActionContext, intent: WriteIntent
    ) -> EffectStatus:
        workload = read_workload(args, context)
        expected_holder = intent.marks["kept_by"]
        active_revision = find_current_revision(workload, list_revision_objects(context, workload))
        if active_revision is None:
            return build_effect_status("not yet", f"{workload}: no revision holds its template yet")
        if active_revision.holder.name != expected_holder:
            return build_effect_status(
                "failed", f"{workload} is of {active_revision.holder.name}, not of {expected_holder}"
            )
        return self.check_rollout_complete(workload, intent)


def _require_revision(
    workload: KubeObject, revision_objects: tuple[KubeObject, ...], number: int
) -> Revision:
    numbered_revisions = [revision for revision in list_revisions(revision_objects) if revision.number]
    for revision in numbered_revisions:
        if revision.number == number:
            return revision
    available_numbers = ", ".join(str(revision.number) for revision in numbered_revisions) or "none"
    raise BadInput(f"{workload} keeps no revision {number}", hint=f"kept: {available_numbers}")


ACTIONS = (RolloutUndo(),)
