"""The base class of named actions that are an edit of fixed fields.

A preset needs no grant in `approvals.edits`, because `permits` lists its fields.
"""

from __future__ import annotations

from abc import abstractmethod
from typing import override

from interlock.approvals.clusters.field_merge import Document, list_unmet_fields, merge_fields
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import ArgsT, EffectStatus, WriteIntent, build_effect_status
from interlock.approvals.contract.writes import Patch
from interlock.core.clusters.objects import KubeObject


class EditPreset(Action[ArgsT]):
    """Turns its arguments into the `fields` of an edit. The write and its verification follow from those."""

    can_end = True

    @abstractmethod
    def build_fields(self, args: ArgsT) -> Document:
        """Return the change as `patch-object` takes it."""

    def check_progress(self, args: ArgsT, live_object: KubeObject, intent: WriteIntent) -> EffectStatus:
        """Report whether the controller has acted on the fields, which the object is known to have."""
        return build_effect_status("verified", f"{live_object} is as asked")

    @override
    def write(self, args: ArgsT, observed: ObservedState) -> Patch:
        target = self.resolve_target(args)
        fields = self.build_fields(args)
        body = _expand_lists(fields, merge_fields(observed.object.raw, fields))
        return Patch(target.kind, target.namespace, target.name, body)

    @override
    def check_effect(self, args: ArgsT, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        live_object = self.fetch_target(args, context)
        if unmet_paths := list_unmet_fields(live_object.raw, self.build_fields(args)):
            return build_effect_status(
                "failed", f"{live_object} is not as asked: {', '.join(unmet_paths)} was set by somebody else"
            )
        return self.check_progress(args, live_object, intent)


def _expand_lists(fields: Document, merged: Document) -> Document:
    """Return the fields as a JSON merge patch, which can only replace a list whole."""
    body: Document = {}
    for key, value in fields.items():
        merged_value = merged.get(key)
        if isinstance(value, dict) and isinstance(merged_value, dict):
            merged_value = _expand_lists(value, merged_value)
        body[key] = merged_value
    return body
