"""Asks the gate which buttons of a change would work for a person. It grants nothing: each press is checked again."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, cast

from interlock.core.errors import InterlockError
from interlock.surfaces.auth.approver import require_approver
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.http.change_backends import ChangeBackends
from interlock.surfaces.http.pages.change_story import list_next_requests

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.contract.model import Risk
    from interlock.approvals.gate.review.workflow import ApprovalWorkflow
    from interlock.approvals.record.changes import Change

Refusals = dict[str, InterlockError | None]
"""The buttons that a change has in its state, each with the error that this person's press would get."""


def find_refusal(check: Callable[[], object]) -> InterlockError | None:
    """Return the error that a check raises or returns."""
    try:
        result = check()
    except InterlockError as error:
        return error
    return result if isinstance(result, InterlockError) else None


def predict_refusals(
    backends: ChangeBackends, caller: Caller, change: Change, *, has_session: bool
) -> Refusals:
    """Without a browser session, only the requests that follow a change can work."""
    client, workflow = backends.require_change_client(), backends.workflow
    refusals = _predict_verdict_refusals(workflow, caller, change) if workflow and has_session else {}
    if not caller.has_scope("request"):
        return refusals
    refusals |= dict.fromkeys(list_allowed_requests(client, caller, change))
    if not has_session or not client.can_be_cancelled(change):
        return refusals
    if client.can_only_leave(caller.principal, change):
        return refusals if client.has_left_change(caller.principal, change) else {**refusals, "leave": None}
    if client.is_change_author(caller.principal, change):
        refusals["revoke"] = None
    elif workflow and (
        "deny" not in refusals or refusals["deny"]
    ):  # Who can deny needs no second way to end it.
        refusals["revoke"] = find_refusal(
            lambda: workflow.require_permission_to_revoke(caller.identity, change.id)
        )
    return refusals


def list_allowed_requests(client: ChangeClient, caller: Caller, change: Change) -> list[str]:
    """Return the routes of the requests that follow a change, and that this person may make."""
    routes = list_next_requests(change) if caller.has_scope("request") else {}
    return [route for route in routes if _can_request_next(client, caller, change, route)]


def _predict_verdict_refusals(workflow: ApprovalWorkflow, caller: Caller, change: Change) -> Refusals:
    require_permission = workflow.require_permission_to_answer
    refusals: Refusals = {}
    if change.state == "PROPOSED":
        refusals["approve"] = find_refusal(
            lambda: workflow.find_approval_blocker(require_approver(caller), change.id)
        )
        has_decided = any(decision.principal == caller.principal.id for decision in change.decisions)
        has_only_cancel = caller.principal.id == change.requesters[0] and refusals["approve"]
        if not (has_decided or has_only_cancel):
            refusals["deny"] = find_refusal(
                lambda: require_permission(require_approver(caller), change.id, "deny")
            )
    if change.awaits_settling:
        refusals["settle"] = find_refusal(
            lambda: require_permission(require_approver(caller), change.id, "settle")
        )
    if (
        change.night_approval
        and not change.night_approval.review
        and caller.principal.id not in change.requesters
    ):
        refusals["review"] = find_refusal(
            lambda: require_permission(require_approver(caller), change.id, "review")
        )
    return refusals


def _can_request_next(client: ChangeClient, caller: Caller, change: Change, route: str) -> bool:
    from interlock.approvals.gate.rules.effective_policy import ActionScope

    if route == "continue":
        return client.command_outputs.can_hand_over(caller.principal, change)
    if client.read_halt_reason() or find_refusal(client.require_press_rule):
        return False
    if route == "end":
        return not find_refusal(
            lambda: client.complete_end_args(caller.principal, "end-change", {"change": change.id})
        )
    inverse = change.outcome.inverse if route == "undo" and change.outcome else None
    action = str(inverse["action"]) if inverse else change.action
    risk = cast("Risk", change.card.risk if change.card else "high")
    try:
        return client.can_request_change(
            caller.principal, ActionScope(action, risk, change.cluster, change.namespace)
        )
    except InterlockError:
        return False
