"""Submits the change requests of a conversation. Each is the press of a button.

Threat: a button press makes a change, or requests something different from its label.

Mechanism: a press names a stored turn, the digest of its offers and an index into them. This module has access only
to the change client. With a `change_id`, a repeated call finds what its first attempt requested.

Guarantee: the person whose press makes the request is its requester, and nobody's words make them one. A colleague's
later press joins the request, unless it needs their approval.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from itertools import chain
from typing import TYPE_CHECKING, Protocol

from pydantic import JsonValue

from interlock.agent.access.interfaces import HasApprovals, HasConversations, HasStore
from interlock.agent.access.visibility.audience import (
    VisibilityServices,
    can_all_see_call_results,
    can_open_turn,
)
from interlock.agent.access.visibility.restricted_text import restrict_text
from interlock.agent.answers.offers import Offer
from interlock.agent.changes.follow_up.jobs import start_change_follow_up
from interlock.agent.changes.offers.corrections import (
    is_correction,
    is_offer_replaced,
    link_corrected_drafts,
    replaces_request,
)
from interlock.agent.incidents.record import OFFER_MAX_AGE, IncidentRecord, load_incident_record
from interlock.agent.intake.model import read_stored_question
from interlock.approvals.gate.states import OPEN_STATES, TransitionNotAllowed
from interlock.approvals.record.changes import generate_change_id
from interlock.approvals.record.follow_ups import FollowUp, FollowUpStore, SymptomToEnd
from interlock.approvals.record.request_phrases import (
    PULL_REQUEST_DRAFT,
    list_request_targets,
    unwrap_pull_request_action,
)
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.cancellation import poll_for_stop
from interlock.core.clock import SystemClock, parse_time
from interlock.core.errors import BadInput, NotFound, NotServed, PolicyDenied
from interlock.core.evidence.provenance import CallRecord
from interlock.core.store.erasure import find_linked_principal_ids

if TYPE_CHECKING:
    from interlock.agent.answers.turns import Turn
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal


class RequestServices(VisibilityServices, HasStore, HasConversations, HasApprovals, Protocol):
    """What requesting a change from a conversation needs."""


def request_offered_change(
    runtime: RequestServices,
    principal: Principal,
    turn_reference: str,
    offer_index: int,
    alias_ids: Sequence[str] = (),
    *,
    audience: Sequence[Principal] = (),
    change_id: str = "",
) -> tuple[Change, bool]:
    """Request the change of one offer in a stored turn. Return the change and whether it is new.

    A change that is already in progress is not requested again. `principal` is the person who pressed the
    button, and `alias_ids` are that person's other ids. `offer_index` counts from 0.

    Raises NotFound if the turn or the offer does not exist. Raises PolicyDenied if the principal may not see
    the answer or request the change. Raises BadInput if the answer is too old. Raises NotServed if changes
    are off.
    """
    client = require_change_client(runtime)
    client.require_press_rule()
    turn, offer = load_offer(runtime, principal, turn_reference, offer_index, alias_ids, audience=audience)
    pending_change = _find_identical_pending_change(runtime, principal, offer.action, offer.args)
    if (
        pending_change
        and pending_change.id != change_id
        and pending_change.conversation == turn.conversation
        and not _can_join(client, principal, pending_change)
    ):
        return pending_change, False
    record = load_incident_record(runtime, principal, turn.conversation)
    asker_ids = (turn.principal, principal.id, *alias_ids)
    own_turns = [own_turn for own_turn in record.turns if own_turn.principal in asker_ids]
    if is_offer_replaced(offer, [later for later in own_turns if later.number > turn.number]):
        raise BadInput("a later answer replaced this offer", hint="press its button, or ask again")
    with runtime.store.read() as connection:  # After a press on a page, their Slack messages hold it too.
        alias_ids = (*alias_ids, *sorted(find_linked_principal_ids(connection, [principal.id])))
    if offer.is_fix is None and read_stored_question(turn).alert:  # A triage's offer should end its alert.
        offer = offer.model_copy(update={"is_fix": True})
    offered_at = parse_time(turn.at)
    earlier_offers = [entry for entry in record.iter_current_offers() if entry[1] < offered_at]
    # A corrected value has the purpose of the offer that it corrects.
    earlier_offers.sort(key=lambda entry: not replaces_request(offer, entry[0]))
    symptom = find_offered_symptom(offer, chain([(offer, offered_at)], earlier_offers))
    return _submit_request(
        runtime,
        record,
        offer,
        read_calls=_list_offer_calls(turn),
        symptom=symptom,
        alias_ids=alias_ids,
        change_id=change_id,
    )


def load_offer(
    runtime: RequestServices,
    principal: Principal,
    turn_reference: str,
    offer_index: int,
    alias_ids: Sequence[str],
    *,
    audience: Sequence[Principal] = (),
) -> tuple[Turn, Offer]:
    """Return a stored offer and its turn. Raises NotFound, PolicyDenied or BadInput, as its press would.

    `audience` stands for the channel that showed the whole offer to the principal.
    """
    turn = runtime.conversations.find_turn_by_reference(turn_reference)
    offers = turn.answer.offers if turn else []
    if turn is None or not 0 <= offer_index < len(offers):
        raise NotFound(
            "this button is older than an upgrade, or its answer is no longer stored",
            hint="ask again, and press what is offered then",
        )
    offer = offers[offer_index]
    if turn.principal not in (principal.id, *alias_ids) and not can_open_turn(runtime, principal, turn):
        if not (audience and can_all_see_call_results(runtime, audience, _list_offer_calls(turn))):
            raise PolicyDenied("this rests on things that you may not see", rule="evidence")
        # The follow-up reads with the presser's rights, under which a hidden symptom could seem gone.
        offer = offer.model_copy(update={"symptom": "", "subjects": (), "measured": None})
    if SystemClock().now() - parse_time(turn.at) > OFFER_MAX_AGE:
        raise BadInput(
            "this answer is more than 12 hours old", hint="ask again, and press what is offered then"
        )
    return turn, offer


def _list_offer_calls(turn: Turn) -> list[CallRecord]:
    return [*turn.answer.calls, *read_stored_question(turn).reason_calls]


def find_offered_symptom(request: Offer, offers: Iterable[tuple[Offer, datetime]]) -> SymptomToEnd | None:
    """Return the symptom that a request should end. It is empty for no fix, and None for a fix that names none.

    A fix takes the symptom of the first offer for its object. A request that states no purpose has that of
    the first offer with its action and object.
    """
    is_fix = request.is_fix
    targets = list_request_targets(request.action, request.args)
    for offer, offered_at in offers:
        if _get_cluster(offer) != _get_cluster(request):
            continue
        symptom = SymptomToEnd(
            kind=offer.symptom, subjects=offer.subjects, measured=offer.measured, seen_at=offered_at
        )
        shares_object = offer.args == request.args or targets & list_request_targets(offer.action, offer.args)
        if is_fix is None and shares_object and _list_actions(request) <= _list_actions(offer):
            is_fix = symptom.is_checkable or offer.is_fix
        if is_fix and symptom.is_checkable and shares_object:
            return symptom
    return None if is_fix else SymptomToEnd()


def _list_actions(offer: Offer) -> set[str]:
    return {unwrap_pull_request_action(*step)[0] for step in list_request_steps(offer.action, offer.args)}


def _submit_request(
    runtime: RequestServices,
    record: IncidentRecord,
    request: Offer,
    *,
    read_calls: Sequence[CallRecord],
    symptom: SymptomToEnd | None,
    alias_ids: Sequence[str],
    change_id: str,
) -> tuple[Change, bool]:
    """Request a change as the record's reader, and withdraw their open requests that it corrects.

    Only those who may see the results of `read_calls` get its reason.
    Without `symptom`, the follow-up diagnoses the target. Raises the errors of `ChangeClient.request_change`.
    """
    client = require_change_client(runtime)
    first_attempt = find_first_attempt(client, record.reader, change_id)
    change = first_attempt or _find_identical_pending_change(
        runtime, record.reader, request.action, request.args
    )
    is_new = change is not None and change.id == change_id
    old_drafts: list[Change] = []
    args = request.args
    if request.action == PULL_REQUEST_DRAFT:
        own_changes = [
            earlier
            for earlier in record.changes
            if _is_own_request(runtime, record.reader, earlier, record.conversation)
        ]
        args, old_drafts = link_corrected_drafts(args, own_changes, change)
    if change is None or (not first_attempt and _should_join(runtime, change, record)):
        poll_for_stop()
        _require_spare_approver(client, record.reader, request.action, request.args)
        change = client.request_change(
            record.reader,
            request.action,
            args,
            reason=restrict_text(runtime, request.reason, record.reader, read_calls),
            conversation=record.conversation,
            alias_ids=alias_ids,
            change_id=change_id,
        )
        known_ids = {earlier.id for earlier in record.changes}
        is_new = change.conversation == record.conversation and change.id not in known_ids
    if is_new:  # A change that was joined keeps its own symptom.
        start_change_follow_up(runtime.store, change.id, symptom)
    corrected_changes = [earlier for earlier in record.changes if is_correction(change, earlier)]
    corrected_changes += old_drafts
    replacing_id = change.id if change.is_open else ""
    note = f"replaced by {replacing_id}" if replacing_id else "its requester wants another value"
    for earlier in corrected_changes:
        withdraw_own_request(
            runtime, record.reader, earlier, record.conversation, note=note, replaced_by=replacing_id
        )
    return change, is_new


def withdraw_own_request(
    runtime: RequestServices,
    principal: Principal,
    change: Change,
    conversation: str,
    *,
    note: str,
    replaced_by: str = "",
) -> bool:
    """Return whether the change was withdrawn. One that somebody else began in another conversation stays open."""
    if not _is_own_request(runtime, principal, change, conversation):
        return False
    try:
        require_change_client(runtime).withdraw_change(
            principal, change.id, note=note, stops_run=True, replaced_by=replaced_by
        )
    except PolicyDenied, TransitionNotAllowed:
        return False
    return True


def request_undo(
    runtime: RequestServices,
    principal: Principal,
    earlier_id: str,
    alias_ids: Sequence[str] = (),
    *,
    change_id: str = "",
) -> tuple[Change, bool]:
    """Request the undo of a change, in that change's conversation.

    Return the undo change and whether it is new. An undo that is already in progress is not requested again.

    Raises NotServed if changes are off, and the same errors as `ChangeClient.request_undo`.
    """
    client = require_change_client(runtime)
    client.require_press_rule()
    change_id = change_id or generate_change_id()
    if first_attempt := find_first_attempt(client, principal, change_id):
        return follow_new_request(runtime, first_attempt, change_id, SymptomToEnd())
    change = client.get(principal, earlier_id)
    inverse = (change.outcome.inverse if change.outcome else None) or {}
    args = inverse.get("args")
    pending_change = None
    if isinstance(args, dict):
        pending_change = _find_identical_pending_change(runtime, principal, str(inverse["action"]), args)
        if pending_change and not _can_join(client, principal, pending_change):
            return pending_change, False
        _require_spare_approver(client, principal, str(inverse["action"]), args)
    reason = "undoes an earlier change"
    follow_up = change.follow_up or FollowUp()
    if follow_up.is_symptom_gone or follow_up.is_last_check_clean or follow_up.stage in ("gone", "held"):
        reason += ". Warning: the symptom was gone after that change, so the fault may return."
    undo_change = client.request_undo(
        principal,
        earlier_id,
        reason=reason,
        conversation=change.conversation,
        alias_ids=alias_ids,
        request_id=change_id,
    )
    # An undo only restores the earlier state, so it is not evaluated as a fix.
    return follow_new_request(runtime, undo_change, change_id, SymptomToEnd())


def request_stale_change_again(
    runtime: RequestServices,
    principal: Principal,
    earlier_id: str,
    alias_ids: Sequence[str] = (),
    *,
    change_id: str = "",
) -> tuple[Change, bool]:
    """Return the new request and whether it is new. Raises the errors of `ChangeClient.request_again`."""
    client = require_change_client(runtime)
    client.require_press_rule()
    change_id = change_id or generate_change_id()
    _, symptom = FollowUpStore(runtime.store, SystemClock()).get(earlier_id)
    if first_attempt := find_first_attempt(client, principal, change_id):
        return follow_new_request(runtime, first_attempt, change_id, symptom)
    stale_change = client.get(principal, earlier_id)
    pending_change = _find_identical_pending_change(
        runtime, principal, stale_change.action, stale_change.args
    )
    if pending_change:
        if not _can_join(client, principal, pending_change):
            return pending_change, False
        client.require_spare_approver(principal, pending_change)
    change = client.request_again(principal, earlier_id, alias_ids=alias_ids, request_id=change_id)
    return follow_new_request(runtime, change, change_id, symptom)


def find_first_attempt(client: ChangeClient, principal: Principal, change_id: str) -> Change | None:
    try:
        return client.get_requested_change(principal, change_id) if change_id else None
    except NotFound:
        return None


def follow_new_request(
    runtime: RequestServices, change: Change, requested_id: str, symptom: SymptomToEnd | None
) -> tuple[Change, bool]:
    """Return the change and whether it is new. A request that joined another gets that one's id."""
    if change.id == requested_id:
        start_change_follow_up(runtime.store, change.id, symptom)
    return change, change.id == requested_id


def _can_join(client: ChangeClient, principal: Principal, change: Change) -> bool:
    return change.is_open and not client.is_change_author(principal, change)


def _require_spare_approver(
    client: ChangeClient, principal: Principal, action: str, args: Mapping[str, JsonValue]
) -> None:
    """Raise PolicyDenied if an equal proposal is open, and needs the principal's approval."""
    for change in client.list_visible_changes(principal, states=OPEN_STATES):
        if change.matches_request(action, args):
            client.require_spare_approver(principal, change)


def _is_own_request(
    runtime: RequestServices, principal: Principal, change: Change, conversation: str
) -> bool:
    if change.is_open and not require_change_client(runtime).is_change_author(principal, change):
        return False
    began_here = bool(conversation) and change.conversation == conversation
    return began_here or change.requesters[0] in runtime.people.list_ids_of_person(principal.id)


def _should_join(runtime: RequestServices, change: Change, record: IncidentRecord) -> bool:
    """Return whether an open change lacks this conversation, or the presser as a requester and author."""
    requester_ids = {
        *change.requesters,
        *chain.from_iterable(map(runtime.people.list_ids_of_person, change.requesters)),
    }
    is_requester = record.reader.id in requester_ids
    is_in_record = any(known.id == change.id for known in record.changes)
    is_author = require_change_client(runtime).is_change_author(record.reader, change)
    return change.is_open and not (is_requester and is_in_record and is_author)


def _get_cluster(offer: Offer) -> JsonValue:
    _, direct_args = unwrap_pull_request_action(offer.action, offer.args)
    return offer.args.get("cluster") or direct_args.get_text("cluster")


def require_change_client(runtime: HasApprovals) -> ChangeClient:
    if runtime.approvals is None:
        raise NotServed("changes are off", hint="set approvals.enabled")
    return runtime.approvals.change_client


def _find_identical_pending_change(
    runtime: RequestServices, principal: Principal, action: str, args: Mapping[str, JsonValue]
) -> Change | None:
    """Return an identical change that is waiting or running, or whose pull request has not reached the
    cluster yet.

    Return None if there is none.
    """
    client = require_change_client(runtime)
    for change in client.list_visible_changes(principal, states=(*OPEN_STATES, "CLAIMED", "SUCCEEDED")):
        is_pending_in_git = change.follow_up is not None and change.follow_up.stage in ("opened", "merged")
        is_pending = change.state != "SUCCEEDED" or is_pending_in_git
        if is_pending and change.matches_request(action, args) and not client.is_change_withdrawn(change):
            return change
    return None
