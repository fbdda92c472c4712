"""What patching and creating an object share: the checks, the rating and the wait for a rollout."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TypeVar, override

from pydantic import JsonValue

from interlock.approvals.clusters.assessment import add_findings
from interlock.approvals.clusters.edits.arguments import EditArgs
from interlock.approvals.clusters.edits.content import build_readable_diff
from interlock.approvals.clusters.edits.effect_risk import assess_effect
from interlock.approvals.clusters.edits.field_rules import assess_changed_fields
from interlock.approvals.clusters.edits.grants import (
    reject_gitops_setting,
    reject_own_object,
    require_granted_fields,
    require_granted_kind,
)
from interlock.approvals.clusters.edits.named_checks import list_check_harms, run_field_checks
from interlock.approvals.clusters.edits.namespace_rules import (
    list_new_namespace_harms,
    require_allowed_namespace_edit,
)
from interlock.approvals.clusters.edits.privileges import list_closed_node_access, reject_new_privileges
from interlock.approvals.clusters.edits.readiness import READINESS_MARK, check_readiness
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
from interlock.approvals.edit_settings import NAMESPACES, OPEN_GRANT, EditVerb, KindGrant
from interlock.core.clusters.object_diff import Diff, Object, diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import PolicyDenied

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
        before, after = diff.changes[0].objects or ({}, {})
        reject_new_privileges(args.target, before, after, context.edits)
        is_new = not observed.object.uid
        is_namespace = args.resource == NAMESPACES  # Its annotations can steer admission, so none is routine.
        if context.rates_by_effect and not is_new and not is_namespace:
            assessment = assess_effect(
                args.target, diff, observed.related_objects, accepts_variables=context.accepts_variables
            )
        else:
            assessment = assess_changed_fields(args.target, diff, accepts_variables=context.accepts_variables)
        if is_namespace and is_new:
            assessment = add_findings(assessment, list_new_namespace_harms(KubeObject(after)))
        return add_findings(
            assessment, list_check_harms(args.resource, observed.object, KubeObject(after), context)
        )

    @override
    def reduce_diff(self, args: EditArgsT, diff: Diff) -> Diff:
        return build_readable_diff(diff)

    @override
    def list_pods_to_monitor(
        self, args: EditArgsT, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        if intent.marks.get(READINESS_MARK):
            return (self.fetch_target(args, context),)
        if not intent.marks["rolls_out"]:
            return ()
        return list_replaced_pods(context, self.fetch_target(args, context))


def require_allowed_content(
    verb: EditVerb, args: EditArgs, observed: ObservedState, after: Object, context: ActionContext
) -> None:
    """Raise PolicyDenied or BadInput if the object may not become `after`."""
    before = observed.object.raw
    context = _close_node_access(verb, args, before, after, context)
    grant = require_granted_kind(verb, args, context)
    if verb == "create" and grant is not OPEN_GRANT:
        grant = KindGrant()  # A kind's `fields` limit only patches.
    require_granted_fields(args.resource, grant, diff_objects(before, after), is_new=verb == "create")
    if verb == "patch" and args.resource == NAMESPACES:
        require_allowed_namespace_edit(observed.object, KubeObject(after))
    reject_own_object(KubeObject(after))
    for version in (observed.object, KubeObject(after)):
        reject_gitops_setting(version, context.edits)
    reject_new_privileges(args.target, before, after, context.edits)
    run_field_checks(args.resource, observed, KubeObject(after), context)


def _close_node_access(
    verb: EditVerb, args: EditArgs, before: Object, after: Object, context: ActionContext
) -> ActionContext:
    """Return the context in which only the team's lists count, if the edit concerns pods with access to their node."""
    if not context.edits.is_open(args.namespace):
        return context
    node_access = list_closed_node_access(args.target, before, after, context.edits)
    if not node_access:
        return context
    if not context.edits.find_grant(verb, args.resource):
        raise PolicyDenied(
            f"access to a node stays closed, and {KubeObject(after)} would have {node_access[0]}",
            rule="edit-privileges",
            hint=f"leave that out, or add {args.namespace}/{args.name} to approvals.edits.host_access",
        )
    return replace(context, edits=context.edits.close_namespaces())


def check_written_fields(
    live_object: KubeObject, fields: dict[str, JsonValue], intent: WriteIntent, context: ActionContext
) -> EffectStatus:
    """Report whether the object has the fields, and whether the work that they started is complete."""
    if unmet_paths := list_unmet_fields(live_object.raw, fields, allow_defaults=True):
        return build_effect_status("failed", f"{live_object} is not as asked at {', '.join(unmet_paths[:5])}")
    if intent.marks["rolls_out"]:
        return check_rollout_after_write(live_object, intent)
    if intent.marks.get(READINESS_MARK):
        return check_readiness(intent.target.kind, live_object, context)
    return build_effect_status("verified", f"{live_object} is as asked")
