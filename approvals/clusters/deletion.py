"""The base class of actions that delete their target."""

from __future__ import annotations

from typing import override

from pydantic import JsonValue

from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import ArgsT, EffectStatus, WriteIntent, build_effect_status
from interlock.approvals.contract.writes import Delete
from interlock.core.errors import NotFound


class DeletionAction(Action[ArgsT]):
    """Deletes the object of one uid, and verifies that it is gone."""

    @override
    def write(self, args: ArgsT, observed: ObservedState) -> Delete:
        target = self.resolve_target(args)
        return Delete(target.kind, target.namespace, target.name, observed.object.uid)

    @override
    def build_verification_marks(self, args: ArgsT, observed: ObservedState) -> dict[str, JsonValue]:
        return {"uid": observed.object.uid}

    @override
    def check_effect(self, args: ArgsT, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        return check_target_gone(context, intent)


def check_target_gone(context: ActionContext, intent: WriteIntent) -> EffectStatus:
    """Report whether the object with the intent's mark `uid` no longer exists."""
    target = intent.target
    try:
        live_object = context.cluster.get(target.kind, target.name, target.namespace or None)
    except NotFound:
        return build_effect_status("verified", f"{target} does not exist")
    if live_object.uid != intent.marks["uid"]:
        return build_effect_status("verified", f"{live_object} is another one, of uid {live_object.uid}")
    if live_object.get_text("metadata", "deletionTimestamp"):
        return build_effect_status("not yet", f"{live_object} is ending")
    return build_effect_status("failed", f"{live_object} still exists")
