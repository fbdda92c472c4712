"""Names, beside a new offer, the requests of its conversation that may no longer be wanted, and an equal one.

Code cannot know whether the offer replaces them, so a person decides with a button.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from interlock.agent.access.visibility.changes import ChangeVisibilityServices, can_all_see_change
from interlock.agent.answers.offers import Offer
from interlock.agent.incidents.fix_readers import list_change_calls
from interlock.agent.incidents.record import list_conversation_changes
from interlock.approvals.gate.states import OPEN_STATES
from interlock.approvals.record.request_phrases import describe_change_request, list_request_targets
from interlock.core.errors import NotServed, PolicyDenied

if TYPE_CHECKING:
    from pydantic import JsonValue

    from interlock.agent.access.interfaces import HasApprovals
    from interlock.agent.intake.model import Question
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.evidence.provenance import CallRecord
    from interlock.core.identity import Principal


@dataclass
class OpenRequests:
    """What an answer adds. It inherits `calls`, so that only readers of the changes see what they would do."""

    offers: list[Offer] = field(default_factory=list)
    """The offers that keep their button."""
    ids: list[str] = field(default_factory=list)
    notices: list[str] = field(default_factory=list)
    calls: list[CallRecord] = field(default_factory=list)


def find_open_requests(
    runtime: ChangeVisibilityServices, question: Question, conversation: str, offers: Sequence[Offer]
) -> OpenRequests:
    """Find the open requests that equal an offer, are the asker's own, or are on a target of the offers."""
    open_requests = OpenRequests(list(offers))
    if not offers or runtime.approvals is None:
        return open_requests
    client = runtime.approvals.change_client
    for offer in offers:
        if change := find_equal_request(client, question.principal, offer.action, offer.args):
            page = client.build_approval_page_url(change) or f"`interlock show {change.id}`"
            notice = f"{change.id} already asks for this, and is open: {page}"
            if needs_approval_of(client, question.principal, change):
                open_requests.offers.remove(offer)
                notice = f"{change.id} already asks for this, and needs your approval: {page}"
            open_requests.notices.append(notice)
            open_requests.calls += list_change_calls(runtime, [change.id])
    for change in list_conversation_changes(runtime, question.principal, conversation):
        if not change.is_open or any(change.matches_request(offer.action, offer.args) for offer in offers):
            continue
        is_own = client.is_change_author(question.principal, change)
        if not (is_own or _shares_target(change, offers)):
            continue
        audience = [*question.list_audience(), *filter(None, [question.group_reader])]
        name = change.id  # The thread's card shows that much to everybody.
        if can_all_see_change(runtime, audience or [question.principal], change):
            name += f" ({describe_change_request(change.action, change.args)})"
            open_requests.calls += list_change_calls(runtime, [change.id])
        whose = "Your request" if is_own else "A colleague's request"
        open_requests.notices.append(
            f"{whose} {name} is still open, and runs once approved unless it is withdrawn."
        )
        open_requests.ids.append(change.id)
    return open_requests


def find_equal_request(
    client: ChangeClient, principal: Principal, action: str, args: Mapping[str, JsonValue]
) -> Change | None:
    """Return the open request for the same that the principal may see, in any conversation."""
    changes = client.list_visible_changes(principal, states=OPEN_STATES)
    return next((change for change in changes if change.matches_request(action, args)), None)


def needs_approval_of(client: ChangeClient, principal: Principal, change: Change) -> bool:
    """Return whether the principal's press would be refused, because it would bar an approver whom it needs."""
    try:
        client.require_spare_approver(principal, change)
    except PolicyDenied:
        return True
    return False


def withdraw_request(runtime: HasApprovals, principal: Principal, change_id: str) -> Change:
    """Withdraw or leave a request at the press of a button. Raises the errors of `ChangeClient.cancel_change`."""
    if runtime.approvals is None:
        raise NotServed("changes are off", hint="set approvals.enabled")
    return runtime.approvals.change_client.cancel_change(principal, change_id, note="a requester withdrew it")


def _shares_target(change: Change, offers: Sequence[Offer]) -> bool:
    targets = list_request_targets(change.action, change.args)
    return any(
        offer.args.get("cluster", change.cluster) == change.cluster
        and targets & list_request_targets(offer.action, offer.args)
        for offer in offers
    )
