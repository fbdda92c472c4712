"""The actions that cordon and uncordon a node."""

from __future__ import annotations

from typing import override

from pydantic import Field

from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.presets import EditPreset
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    ActionArgs,
    Name,
    Target,
    UndoRequest,
)
from interlock.core.formats.canonical_json import Digest


class NodeArgs(ActionArgs):
    """The node to change."""

    name: Name = Field(description="the node")


class _NodeSchedulingAction(EditPreset[NodeArgs]):
    """Base class for cordon and uncordon. It sets the node's `spec.unschedulable` to `unschedulable`."""

    unschedulable: bool
    inverse_action: str
    args = NodeArgs

    @override
    def resolve_target(self, args: NodeArgs) -> Target:
        return Target(args.cluster, "nodes", "", args.name)

    @override
    def read_current_state(self, args: NodeArgs, context: ActionContext) -> ObservedState:
        node = context.cluster.get("nodes", args.name)
        return ObservedState(node, bool(node.get_bool("spec", "unschedulable")), path="spec.unschedulable")

    @override
    def build_fields(self, args: NodeArgs) -> Document:
        return {"spec": {"unschedulable": self.unschedulable or None}}

    @override
    def build_undo_request(self, args: NodeArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(self.inverse_action, args.model_dump())


class Cordon(_NodeSchedulingAction):
    """Stop new pods from being scheduled on a node. Existing pods keep running."""

    name = "cordon"
    title = "Cordon a node"
    effect_description = "the node is unschedulable"
    undo_description = "uncordon"
    risks = ("medium",)
    unschedulable = True
    inverse_action = "uncordon"


class Uncordon(_NodeSchedulingAction):
    """Allow new pods to be scheduled on a node again."""

    name = "uncordon"
    title = "Uncordon a node"
    effect_description = "the node is schedulable"
    undo_description = "cordon"
    risks = ("low",)
    unschedulable = False
    inverse_action = "cordon"


ACTIONS = (Cordon(), Uncordon())
