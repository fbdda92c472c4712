"""Submits the change request behind a button, on behalf of the person who pressed it.

Threat: a button press makes a change, or requests something different from its label.

Mechanism: a press identifies only a stored turn and an index into its offers, and this module has access only
to the change client.

Guarantee: the person whose press makes the request, and everyone who contributed to the conversation, are
requesters. A later press requests nothing.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import TYPE_CHECKING, Protocol

from pydantic import JsonValue

from interlock.agent.answers.offers import PULL_REQUEST_DRAFT, parse_answer_offers
from interlock.agent.follow_up.jobs import start_change_follow_up
from interlock.agent.interfaces import HasApprovals, HasConversations, HasStore
from interlock.agent.offers.corrections import add_corrected_proposals
from interlock.agent.visibility.audience import VisibilityServices, can_see_answer
from interlock.approvals.state.follow_ups import FollowUp, SymptomToEnd
from interlock.approvals.state.states import OPEN_STATES
from interlock.core.clock import SystemClock, parse_time
from interlock.core.errors import BadInput, NotFound, NotServed, PolicyDenied
from interlock.core.messaging.thread_store import ThreadStore

if TYPE_CHECKING:
    from interlock.approvals.client import ChangeClient
    from interlock.approvals.state.changes import Change
    from interlock.core.identity import Principal

OFFER_MAX_AGE = timedelta(hours=12)
"""How long an offer stays valid. The evidence behind an older offer says little about the current state."""


class RequestServices(VisibilityServices, HasStore, HasConversations, HasApprovals, Protocol):
    """What requesting a change from a conversation needs."""


def request_offered_change(
    runtime: RequestServices,
    principal: Principal,
    turn_number: int,
    offer_index: int,
    alias_ids: Sequence[str] = (),
) -> tuple[Change, bool]:
    """Request the change of one offer in a stored turn. Return the change and whether it is new.

    A change that is already in progress is not requested again. `principal` is the person who pressed the
    button, and `alias_ids` are that person's other ids. `offer_index` counts from 0.

    Raises NotFound if the turn or the offer does not exist. Raises PolicyDenied if the principal may not see
    the answer or request the change. Raises BadInput if the answer is too old. Raises NotServed if changes
    are off.
    """
    client, turn = _require_change_client(runtime), runtime.conversations.find_turn_by_number(turn_number)
    offers = parse_answer_offers(turn.answer) if turn else []
    if turn is None or not 0 <= offer_index < len(offers):
        raise NotFound("this answer is no longer stored", hint="ask again")
    if turn.principal not in (principal.id, *alias_ids) and not can_see_answer(
        runtime, principal, turn.answer
    ):
        raise PolicyDenied("this rests on things that you may not see", rule="evidence")
    if SystemClock().now() - parse_time(turn.at) > OFFER_MAX_AGE:
        raise BadInput(
            "this answer is more than 12 hours old", hint="ask again, and press what is offered then"
        )
    offer = offers[offer_index]
    existing_change = _find_identical_pending_change(runtime, principal, offer.action, offer.args)
    if existing_change:
        return existing_change, False
    args = offer.args
    if offer.action == PULL_REQUEST_DRAFT:
        args = add_corrected_proposals(
            args, client.list_visible_changes(principal, conversation=turn.conversation)
        )
    participant_ids = _list_conversation_participants(runtime, turn.conversation)
    if client.can_bystanders_approve():  # A later question cannot have shaped the offer.
        participant_ids = ThreadStore(runtime.store, SystemClock()).list_speakers_until(turn)
    change = client.request_change(
        principal,
        offer.action,
        args,
        reason=offer.reason,
        conversation=turn.conversation,
        co_requester_ids=participant_ids,
        alias_ids=alias_ids,
    )
    symptom = SymptomToEnd(
        kind=offer.symptom, subjects=offer.subjects, measured=offer.measured, seen_at=parse_time(turn.at)
    )
    start_change_follow_up(runtime.store, change.id, symptom if symptom.is_checkable else None)
    return change, True


def request_undo(
    runtime: RequestServices, principal: Principal, change_id: str, alias_ids: Sequence[str] = ()
) -> tuple[Change, bool]:
    """Request the undo of a change, in that change's conversation.

    Return the undo change and whether it is new. An undo that is already in progress is not requested again.

    Raises NotServed if changes are off, and the same errors as `ChangeClient.request_undo`.
    """
    client = _require_change_client(runtime)
    change = client.get(principal, change_id)
    inverse = (change.outcome.inverse if change.outcome else None) or {}
    args = inverse.get("args")
    if isinstance(args, dict) and (
        existing_change := _find_identical_pending_change(runtime, principal, str(inverse["action"]), args)
    ):
        return existing_change, False
    reason = f"undoes {change_id}"
    follow_up = change.follow_up or FollowUp()
    if follow_up.is_symptom_gone or follow_up.is_last_check_clean or follow_up.stage in ("gone", "held"):
        reason += ". Warning: the symptom was gone after that change, so the fault may return."
    undo_change = client.request_undo(
        principal,
        change_id,
        reason=reason,
        conversation=change.conversation,
        co_requester_ids=_list_conversation_participants(runtime, change.conversation),
        alias_ids=alias_ids,
    )
    # An undo only restores the earlier state, so it is not evaluated as a fix.
    start_change_follow_up(runtime.store, undo_change.id, SymptomToEnd())
    return undo_change, True


def _require_change_client(runtime: RequestServices) -> ChangeClient:
    if runtime.approvals is None:
        raise NotServed("changes are off", hint="set approvals.enabled")
    return runtime.approvals.change_client


def _list_conversation_participants(runtime: RequestServices, conversation: str) -> tuple[str, ...]:
    return ThreadStore(runtime.store, SystemClock()).list_speakers(conversation) if conversation else ()


def _find_identical_pending_change(
    runtime: RequestServices, principal: Principal, action: str, args: Mapping[str, JsonValue]
) -> Change | None:
    """Return an identical change that is waiting or running, or whose pull request has not reached the
    cluster yet.

    Return None if there is none.
    """
    for change in _require_change_client(runtime).list_visible_changes(
        principal, states=(*OPEN_STATES, "CLAIMED", "SUCCEEDED")
    ):
        is_pending_in_git = change.follow_up is not None and change.follow_up.stage in ("opened", "merged")
        if change.matches_request(action, args) and (change.state != "SUCCEEDED" or is_pending_in_git):
            return change
    return None
