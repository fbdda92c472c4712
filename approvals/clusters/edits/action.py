"""What patching and creating an object share: the checks, the rating and the wait for a rollout."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeVar, override

from pydantic import JsonValue

from interlock.approvals.clusters.edits.arguments import EditArgs
from interlock.approvals.clusters.edits.content import build_readable_diff
from interlock.approvals.clusters.edits.effect_risk import assess_effect
from interlock.approvals.clusters.edits.field_rules import assess_changed_fields, run_field_checks
from interlock.approvals.clusters.edits.grants import reject_gitops_setting, reject_own_object
from interlock.approvals.clusters.edits.privileges import reject_new_privileges
from interlock.approvals.clusters.field_merge import list_unmet_fields
from interlock.approvals.clusters.rollouts import check_rollout_after_write
from interlock.approvals.clusters.workloads import list_replaced_pods
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    Assessment,
    EffectStatus,
    Target,
    WriteIntent,
    build_effect_status,
)
from interlock.core.clusters.object_diff import Diff, Object
from interlock.core.clusters.objects import KubeObject

EditArgsT = TypeVar("EditArgsT", bound=EditArgs)


class ContentEdit(Action[EditArgsT]):
    """An edit that writes content. The mark `rolls_out` says that its pods have to become Ready."""

    @override
    def resolve_target(self, args: EditArgsT) -> Target:
        return args.target

    @override
    def assess_preview(
        self, args: EditArgsT, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        # A default or a mutating webhook may have added a right that the request does not name.
        if objects := diff.changes[0].objects:
            reject_new_privileges(args.target, *objects, context.edits)
        if context.rates_by_effect and observed.object.uid:  # An object to create has none.
            return assess_effect(
                args.target, diff, observed.related_objects, accepts_variables=context.accepts_variables
            )
        return assess_changed_fields(args.target, diff, accepts_variables=context.accepts_variables)

    @override
    def reduce_diff(self, args: EditArgsT, diff: Diff) -> Diff:
        return build_readable_diff(diff)

    @override
    def list_pods_to_monitor(
        self, args: EditArgsT, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        if not intent.marks["rolls_out"]:
            return ()
        return list_replaced_pods(context, self.fetch_target(args, context))


def require_allowed_content(
    args: EditArgs, observed: ObservedState, after: Object, context: ActionContext
) -> None:
    """Raise PolicyDenied or BadInput if the object may not become `after`."""
    reject_own_object(KubeObject(after))
    for version in (observed.object, KubeObject(after)):
        reject_gitops_setting(version, context.edits)
    reject_new_privileges(args.target, observed.object.raw, after, context.edits)
    run_field_checks(args.resource, observed, KubeObject(after), context)


def check_written_fields(
    live_object: KubeObject, fields: dict[str, JsonValue], intent: WriteIntent
) -> EffectStatus:
    """Report whether the object has the fields, and whether the rollout that they started is complete."""
    if unmet_paths := list_unmet_fields(live_object.raw, fields, allow_defaults=True):
        return build_effect_status("failed", f"{live_object} is not as asked at {', '.join(unmet_paths[:5])}")
    if intent.marks["rolls_out"]:
        return check_rollout_after_write(live_object, intent)
    return build_effect_status("verified", f"{live_object} is as asked")
