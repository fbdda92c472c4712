"""Resolves the objects of an `apply` into the steps that its proposal signs. An offer and its request share this."""

from __future__ import annotations

from typing import Any

from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import ActionArgs
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.gate.decisions import Signer
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.rules.cancelling import allow_same_values, list_cancelled_fields
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.record.undo_links import is_undo_of
from interlock.approvals.sequences.arguments import ApplyArgs
from interlock.approvals.sequences.manifest_steps import (
    AccessCheck,
    omit_unchanged_objects,
    plan_object_steps,
)
from interlock.core.errors import BadInput


def resolve_manifest_steps(
    action: Action[Any],
    args: ActionArgs,
    context: ActionContext,
    change_store: ChangeStore,
    *,
    signer: Signer | None = None,
    previewer: Previewer | None = None,
    require_access: AccessCheck = lambda _: None,
) -> ActionArgs:
    """Return the arguments of an `apply` with steps in place of its objects, and any others as they are."""
    if not isinstance(args, ApplyArgs) or args.steps:
        return args
    args = plan_object_steps(args, context)
    # An object that has its value only for a while is written, so that the value lasts.
    cancelled_fields = list_cancelled_fields(action, args, context, change_store, signer=signer)
    return omit_unchanged_objects(
        args, allow_same_values(context, cancelled_fields), previewer, require_access
    )


def reject_chosen_steps(request: ChangeRequest, args: ApplyArgs, change_store: ChangeStore) -> None:
    """Raise BadInput if an `apply` names its own steps, unless they are exactly the undo that a run has stored.

    Otherwise anybody could run a hundred steps of any action, where `approvals.steps` allows none or eight.
    """
    if args.steps and not is_undo_of(change_store, request, request.undoes):
        raise BadInput(
            "only the unchanged undo of an apply names its steps",
            hint="give `manifest`, or request the action steps",
        )
