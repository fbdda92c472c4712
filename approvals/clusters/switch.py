"""Actions that switch one field of an object on or off, such as `suspend` of a CronJob."""

from __future__ import annotations

from typing import ClassVar, override

from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.presets import EditPreset
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    ObjectArgs,
    Target,
    UndoRequest,
)
from interlock.core.formats.canonical_json import Digest


class SwitchAction(EditPreset[ObjectArgs]):
    """Sets the boolean `spec.FIELD` of one object to `target_value`.

    `inverse_action` is the name of the action that sets it back.
    """

    kind: ClassVar[str]
    field: ClassVar[str]
    target_value: ClassVar[bool]
    omits_false: ClassVar[bool] = False
    """Whether the server omits the field instead of storing `FIELD: false`."""
    inverse_action: ClassVar[str]

    @override
    def resolve_target(self, args: ObjectArgs) -> Target:
        return Target(args.cluster, self.kind, args.namespace, args.name)

    @override
    def read_current_state(self, args: ObjectArgs, context: ActionContext) -> ObservedState:
        subject = context.cluster.get(self.kind, args.name, args.namespace)
        return ObservedState(subject, bool(subject.get_bool("spec", self.field)), path=f"spec.{self.field}")

    @override
    def build_fields(self, args: ObjectArgs) -> Document:
        value = None if self.omits_false and not self.target_value else self.target_value
        return {"spec": {self.field: value}}

    @override
    def build_undo_request(self, args: ObjectArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(self.inverse_action, args.model_dump())
