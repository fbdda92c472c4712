"""The action that changes fields of one object."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from typing import override

from pydantic import JsonValue

from interlock.approvals.clusters.autoscaling import omit_autoscaled_fields
from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.deletion import check_target_gone
from interlock.approvals.clusters.edits.action import (
    ContentEdit,
    check_written_fields,
    require_allowed_content,
)
from interlock.approvals.clusters.edits.addresses import reject_addresses
from interlock.approvals.clusters.edits.alternatives import names_choice, remove_excluded_fields
from interlock.approvals.clusters.edits.arguments import PatchObjectArgs
from interlock.approvals.clusters.edits.content import apply_edit, read_content, require_visible_edit
from interlock.approvals.clusters.edits.field_rules import WORKLOADS
from interlock.approvals.clusters.edits.grants import (
    reject_own_object,
    require_granted_kind,
)
from interlock.approvals.clusters.edits.inventory import Inventory
from interlock.approvals.clusters.edits.namespace_rules import LABEL_WARNING
from interlock.approvals.clusters.edits.readiness import READINESS_MARK, can_report_readiness
from interlock.approvals.clusters.edits.removals import (
    ObservedRemoval,
    assess_new_owners,
    assess_removal,
    compute_removal_radius,
    imply_deletion,
)
from interlock.approvals.clusters.edits.text import read_text_field
from interlock.approvals.clusters.edits.undo import build_patch_undo
from interlock.approvals.clusters.field_checks import get_desired_replicas
from interlock.approvals.clusters.field_merge import iter_patch_operations
from interlock.approvals.clusters.rollouts import (
    build_unreplaced_pod_warnings,
    get_rollout_timeout_timestamp,
)
from interlock.approvals.clusters.workloads import (
    compute_autoscaler_blast_radius,
    compute_rollout_blast_radius,
    compute_scaling_blast_radius,
    list_revision_objects,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    Assessment,
    EffectStatus,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.writes import Patch
from interlock.approvals.edit_settings import NAMESPACES, OPEN_GRANT
from interlock.core.clusters.object_diff import Diff, Object, diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest, compute_json_digest
from interlock.core.formats.json_view import JsonView


class PatchObject(ContentEdit[PatchObjectArgs]):
    """Change fields of an object that `approvals.edits` allows.

    The dry run's difference decides the risk. The checks and rules of the named actions apply to their fields.
    Removing the last finalizer of an object that is ending deletes it, and is rated as a deletion.
    """

    name = "patch-object"
    title = "Edit an object"
    effect_description = "the fields are as asked; a workload's rollout is complete and its pods stay Ready"
    undo_description = "patch-object with the earlier values, or rollout-undo"
    risks = ("medium", "high")
    can_end = True
    args = PatchObjectArgs

    @override
    def describe_undo(self, args: PatchObjectArgs) -> str:
        return self.undo_description if args.resource in WORKLOADS else "patch-object with the earlier values"

    @override
    def normalize_args(self, args: PatchObjectArgs, context: ActionContext) -> PatchObjectArgs:
        if not (context.edits.is_open(args.namespace) and names_choice(args.fields)):
            return args
        fields = remove_excluded_fields(args.fields, self.fetch_target(args, context).raw)
        if fields == args.fields:
            return args
        # The executor reads the arguments from canonical JSON, whose keys are sorted.
        return args.model_copy(update={"fields": json.loads(json.dumps(fields, sort_keys=True))})

    @override
    def read_current_state(self, args: PatchObjectArgs, context: ActionContext) -> ObservedState:
        grant = require_granted_kind("patch", args, context)
        live_object = self.fetch_target(args, context)
        reject_own_object(live_object)
        is_open = grant is OPEN_GRANT
        if not is_open:
            reject_addresses(args.model_dump(mode="json"), args.namespace)
        require_visible_edit(args, live_object.raw, shows_addresses=is_open)
        after = apply_edit(args, live_object.raw)
        diff = diff_objects(live_object.raw, after)
        self.require_effect(args, diff, context)
        old_values = {change.dotted_path: change.before for change in diff.changes}
        observed: ObservedState
        if _is_released(KubeObject(after)) and not _is_released(live_object):
            if args.until or context.has_end:
                raise BadInput(f"this deletes {live_object}, so it cannot go back", hint="leave `until` out")
            inventory = Inventory(live_object, context)
            observed = ObservedRemoval(live_object, read_content(live_object.raw), inventory=inventory)
        elif args.resource in WORKLOADS:
            observed = ObservedState(live_object, old_values, list_revision_objects(context, live_object))
        elif args.resource == "configmaps":
            observed = ObservedState(live_object, read_content(live_object.raw), own_fields=old_values)
        else:  # Of other kinds, it is not known which fields work together.
            observed = ObservedState(live_object, read_content(live_object.raw))
        require_allowed_content("patch", args, observed, after, context)
        return observed

    @override
    def write(self, args: PatchObjectArgs, observed: ObservedState) -> Patch:
        operations = iter_patch_operations(observed.object.raw, apply_edit(args, observed.object.raw))
        return Patch(args.resource, args.namespace, args.name, list(operations), "edit")

    @override
    def removes_target(self, args: PatchObjectArgs, observed: ObservedState) -> bool:
        return isinstance(observed, ObservedRemoval)

    @override
    def assess_preview(
        self, args: PatchObjectArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        assessment = super().assess_preview(args, observed, diff, context)
        if isinstance(observed, ObservedRemoval):
            removal = assess_removal(args.target, observed.inventory)
            return replace(imply_deletion(assessment, args.target, removal), is_removal_final=True)
        after = KubeObject(apply_edit(args, observed.object.raw))
        if adoption := assess_new_owners(args.target, observed.object, after):
            return imply_deletion(assessment, args.target, adoption)
        return assessment

    @override
    def warnings(self, args: PatchObjectArgs, observed: ObservedState) -> tuple[str, ...]:
        if isinstance(observed, ObservedRemoval):
            return ("without its last finalizer the object is deleted, and its controller cleans nothing up",)
        if observed.changes_no_value:
            return ()
        warnings: list[str] = []
        if args.resource == "configmaps":
            warnings.append("running pods may need a restart to read this")
        if args.resource == NAMESPACES and JsonView(args.fields).get_child("metadata", "labels"):
            warnings.append(LABEL_WARNING)
        if "template" in _list_changed_workload_fields(args, observed):
            warnings += build_unreplaced_pod_warnings(observed.object)
        if reason := build_patch_undo(args, observed).reason:
            warnings.append(f"this cannot be undone: {reason}")
        return tuple(warnings)

    @override
    def compute_blast_radius(
        self, args: PatchObjectArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        if isinstance(observed, ObservedRemoval):
            return compute_removal_radius(args.target, observed.inventory)
        changed_fields = _list_changed_workload_fields(args, observed)
        after = KubeObject(apply_edit(args, observed.object.raw))
        replicas = get_desired_replicas(after)
        is_resumed = "paused" in changed_fields and not after.get_bool("spec", "paused")
        # A new strategy, such as a lower partition, replaces the pods that the old one held back.
        if replicas and (is_resumed or changed_fields & {"template", "updateStrategy"}):
            return compute_rollout_blast_radius(context, replace(observed, object=after))
        if "replicas" in changed_fields:
            return compute_scaling_blast_radius(context, observed.object, replicas)
        if after.kind == "HorizontalPodAutoscaler" and (
            radius := compute_autoscaler_blast_radius(context, after)
        ):
            return radius
        return super().compute_blast_radius(args, observed, context)

    @override
    def build_verification_marks(
        self, args: PatchObjectArgs, observed: ObservedState
    ) -> dict[str, JsonValue]:
        if isinstance(observed, ObservedRemoval):
            return {"rolls_out": False, "uid": observed.object.uid}
        after = apply_edit(args, observed.object.raw)
        moves_pods = not _list_changed_workload_fields(args, observed).isdisjoint(
            {"template", "replicas", "paused"}
        )
        content_digest = _compute_content_digest(observed.object, observed.autoscaled_path)
        return {
            "rolls_out": moves_pods and not JsonView(after).get_bool("spec", "paused"),
            READINESS_MARK: _changes_ready_object(args, observed.object, after),
            "stuck_before": get_rollout_timeout_timestamp(observed.object),
            "content_before": "" if observed.changes_no_value else content_digest,
            "texts_after": _compute_texts_digest(args, after),
        }

    @override
    def check_effect(
        self, args: PatchObjectArgs, context: ActionContext, intent: WriteIntent
    ) -> EffectStatus:
        if "uid" in intent.marks:
            return check_target_gone(context, intent)
        live_object = self.fetch_target(args, context)
        autoscaled_path = JsonView(intent.marks).get_string_list("autoscaled_path")
        if _compute_content_digest(live_object, autoscaled_path) == intent.marks["content_before"]:
            return build_effect_status("failed", f"{live_object} was changed back")
        if _compute_texts_digest(args, live_object.raw) != intent.marks["texts_after"]:
            return build_effect_status("failed", f"{live_object} has another text than was asked")
        return check_written_fields(live_object, args.fields, intent, context)

    @override
    def build_undo_request(self, args: PatchObjectArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        if isinstance(before, ObservedRemoval):
            return UndoRequest(None, reason="the object was deleted with its last finalizer")
        return build_patch_undo(args, before)


def _is_released(subject: KubeObject) -> bool:
    """Return whether an object is ending, and no finalizer keeps it."""
    is_ending = bool(subject.get_text("metadata", "deletionTimestamp"))
    return is_ending and not subject.get_string_list("metadata", "finalizers")


def _list_changed_workload_fields(args: PatchObjectArgs, observed: ObservedState) -> set[str]:
    """Return the changed keys of a workload's spec. The set is empty for other kinds."""
    if args.resource not in WORKLOADS or observed.changes_no_value:
        return set()
    diff = diff_objects(observed.object.raw, apply_edit(args, observed.object.raw))
    return {key for change in diff.changes if change.path[0] == "spec" for key in change.path[1:2]}


def _changes_ready_object(args: PatchObjectArgs, before: KubeObject, after: Object) -> bool:
    """Return whether the edit adds replicas, or changes more than the metadata of what has a Ready condition."""
    if not can_report_readiness(args.resource):
        return False
    if not before.get_condition("Ready"):
        return get_desired_replicas(KubeObject(after)) > get_desired_replicas(before)
    return any(change.path[0] != "metadata" for change in diff_objects(before.raw, after).changes)


def _compute_content_digest(subject: KubeObject, autoscaled_path: Sequence[str]) -> str:
    return compute_json_digest(omit_autoscaled_fields(read_content(subject.raw), autoscaled_path))


def _compute_texts_digest(args: PatchObjectArgs, document: Object) -> str:
    try:
        return compute_json_digest(
            [read_text_field(dict(document), replacement.field) for replacement in args.replace_text]
        )
    except BadInput:
        return ""


ACTIONS = (PatchObject(),)
