"""The action that deletes one object of a kind that the team has listed."""

from __future__ import annotations

from dataclasses import replace
from typing import override

from interlock.approvals.clusters.blast_radius import BlastRadius, build_blast_radius
from interlock.approvals.clusters.deletion import DeletionAction
from interlock.approvals.clusters.edits.arguments import EditArgs
from interlock.approvals.clusters.edits.content import read_content
from interlock.approvals.clusters.edits.field_rules import WORKLOADS, assess_deletion
from interlock.approvals.clusters.edits.grants import (
    reject_gitops_setting,
    reject_own_object,
    require_granted_kind,
)
from interlock.approvals.clusters.edits.undo import build_deletion_undo
from interlock.approvals.clusters.pods import require_replaceable_pod
from interlock.approvals.clusters.workloads import (
    list_pods_matching_selector,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    Assessment,
    Target,
    UndoRequest,
)
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest


class DeleteObject(DeletionAction[EditArgs]):
    """Delete an object whose kind `approvals.edits` lists, such as a running Job, with the objects that it owns."""

    name = "delete-object"
    title = "Delete an object"
    effect_description = "no object of that uid exists any more"
    undo_description = "create-object with the earlier content, unless a warning says otherwise"
    risks = ("high",)
    args = EditArgs

    @override
    def resolve_target(self, args: EditArgs) -> Target:
        return args.target

    @override
    def read_current_state(self, args: EditArgs, context: ActionContext) -> ObservedState:
        require_granted_kind("delete", args, context)
        live_object = self.fetch_target(args, context)
        reject_own_object(live_object)
        reject_gitops_setting(live_object, context.edits)
        if args.resource == "pods":
            require_replaceable_pod(live_object)
        if live_object.get_text("metadata", "deletionTimestamp"):
            raise BadInput(f"{live_object} is ending already", hint="look at its finalizers")
        return ObservedState(live_object, read_content(live_object.raw))

    @override
    def assess_preview(
        self, args: EditArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        reason = build_deletion_undo(args, observed.object).reason
        if not reason and not context.edits.find_grant("create", args.resource):
            reason = f"create of {args.resource} is not enabled"
        assessment = assess_deletion(args.target)
        has_ended = any(map(observed.object.has_condition, ("Complete", "Failed")))
        if context.rates_by_effect and args.resource == "jobs.batch" and has_ended:  # as `delete-job`
            assessment = replace(assessment, risk="low", replaces_action_risk=True)
        if reason:
            return replace(assessment, reasons=(f"this cannot be undone: {reason}",), is_removal_final=True)
        if args.resource in WORKLOADS:
            return replace(
                assessment, reasons=("an undo needs its images, account and Secrets in approvals.edits",)
            )
        return assessment

    @override
    def compute_blast_radius(
        self, args: EditArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        # A dry run does not list what the garbage collector deletes afterwards.
        pods: tuple[KubeObject, ...] = ()
        if args.resource == "pods":
            pods = (observed.object,)
        elif args.resource in (*WORKLOADS, "jobs.batch", "replicasets.apps"):
            pods = list_pods_matching_selector(context, observed.object)
        return build_blast_radius(
            context, observed.object, pods, notes=("any object that it owns is deleted too",)
        )

    @override
    def build_undo_request(self, args: EditArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return build_deletion_undo(args, before.object)


ACTIONS = (DeleteObject(),)
