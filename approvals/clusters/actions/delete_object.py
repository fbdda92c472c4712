"""The action that deletes one object."""

from __future__ import annotations

from dataclasses import replace
from typing import override

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.deletion import DeletionAction
from interlock.approvals.clusters.edits.arguments import EditArgs
from interlock.approvals.clusters.edits.content import read_content
from interlock.approvals.clusters.edits.field_rules import WORKLOADS
from interlock.approvals.clusters.edits.grants import (
    reject_gitops_setting,
    reject_own_object,
    require_granted_kind,
)
from interlock.approvals.clusters.edits.inventory import Inventory
from interlock.approvals.clusters.edits.removals import (
    DELETE_ACTION,
    ObservedRemoval,
    assess_removal,
    compute_removal_radius,
)
from interlock.approvals.clusters.edits.undo import build_deletion_undo
from interlock.approvals.clusters.ownership import find_gitops_owner_in_metadata
from interlock.approvals.clusters.pods import reject_mirror_pod, require_replaceable_pod
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    Assessment,
    Target,
    UndoRequest,
)
from interlock.approvals.edit_settings import OPEN_GRANT
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest


class DeleteObject(DeletionAction[EditArgs]):
    """Delete an object that `approvals.edits` allows, such as a running Job, with the objects that it owns.

    In an open namespace, the card lists them. The change is stale if one is added that no controller would recreate.
    """

    name = DELETE_ACTION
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
        grant = require_granted_kind("delete", args, context)
        live_object = self.fetch_target(args, context)
        reject_own_object(live_object)
        reject_gitops_setting(live_object, context.edits)
        if args.resource == "pods":
            reject_mirror_pod(live_object)
            if grant is not OPEN_GRANT:
                require_replaceable_pod(live_object)
        if live_object.get_text("metadata", "deletionTimestamp"):
            raise BadInput(f"{live_object} is ending already", hint="look at its finalizers")
        return ObservedRemoval(
            live_object, read_content(live_object.raw), inventory=Inventory(live_object, context)
        )

    @override
    def find_owner(self, observed: ObservedState, context: ActionContext) -> ManagedBy | None:
        assert isinstance(observed, ObservedRemoval)
        owner = super().find_owner(observed, context)
        if (owner and owner.reverts) or not observed.inventory.is_namespace:
            return owner
        content_owners = map(find_gitops_owner_in_metadata, observed.inventory.objects)
        return next(filter(None, content_owners), owner)

    @override
    def assess_preview(
        self, args: EditArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        assert isinstance(observed, ObservedRemoval)
        reason = build_deletion_undo(args, observed.object).reason
        is_open = context.edits.is_open(args.namespace)
        if not reason and not is_open and not context.edits.find_grant("create", args.resource):
            reason = f"create of {args.resource} is not enabled"
        assessment = assess_removal(args.target, observed.inventory)
        has_ended = any(map(observed.object.has_condition, ("Complete", "Failed")))
        if context.rates_by_effect and args.resource == "jobs.batch" and has_ended:  # as `delete-job`
            assessment = replace(assessment, risk="low", replaces_action_risk=True)
        if reason:
            return replace(assessment, reasons=(f"this cannot be undone: {reason}",), is_removal_final=True)
        if args.resource in WORKLOADS and not is_open:
            return replace(
                assessment, reasons=("an undo needs its images, account and Secrets in approvals.edits",)
            )
        return assessment

    @override
    def compute_blast_radius(
        self, args: EditArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        assert isinstance(observed, ObservedRemoval)
        return compute_removal_radius(args.target, observed.inventory)

    @override
    def build_undo_request(self, args: EditArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return build_deletion_undo(args, before.object)


ACTIONS = (DeleteObject(),)
