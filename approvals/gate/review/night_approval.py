"""Offers the night rule on a card, and records its use and the review that follows.

Threat: approvals on two replicas pass the cap together. Mechanism: the uses are counted again after the audit
record is written, whose lock lets one transaction through at a time. A refusal then rolls everything back.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from pydantic import JsonValue

from interlock.approvals.client.change_readers import require_change_reader
from interlock.approvals.gate.decisions import Approver, Decision, Signer
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import (
    get_proposal_approval_requirements,
    require_authorized_approver,
)
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.rules.night_gate import (
    NIGHT_RULE,
    NightAttempt,
    NightGate,
    require_night_permission,
)
from interlock.approvals.gate.store import ChangeStore, ChangeTransaction
from interlock.approvals.record.card import Card, parse_stored_card
from interlock.approvals.record.night_approvals import (
    NightApproval,
    NightReview,
    find_night_approval,
    insert_night_approval,
    list_night_approvals,
    store_night_review,
)
from interlock.core.clock import format_stored_time
from interlock.core.errors import BadInput, InterlockError, NotFound, PolicyDenied
from interlock.core.policy.night_rule import FiringAlert
from interlock.core.redaction import Redactor
from interlock.core.text.invisible_chars import escape_invisible_chars

NIGHT_APPROVAL_NOTE = "approved alone under the night rule"
_NIGHT_OFFER = "or the requester alone, under the night rule, while the alert fires"
_MAX_ALERT_NAME_LENGTH = 100
_OVERDUE_EVENT = "overdue"
_OVERDUE_NOTE = "the review is overdue, so the night rule is suspended for the requester"


def add_night_offer(
    card: Card, proposal: Proposal, effective_policy: EffectivePolicy, gate: NightGate
) -> Card:
    """Say on the card that the requester may approve alone, if a fresh sign-in is all that they need now."""
    if effective_policy.changes.night_rule is None or effective_policy.solo:
        return card
    channels = get_proposal_approval_requirements(proposal, effective_policy).channels
    attempt = NightAttempt(
        proposal=proposal,
        person_id=effective_policy.resolve_canonical_id(proposal.requesters[0]),
        channel="web" if "web" in channels else "cli",
        login_at=proposal.made_at,
        at=proposal.made_at,
    )
    try:
        gate.require_permission(attempt, effective_policy, gate.list_firing_alerts(proposal))
    except InterlockError:
        return card
    return replace(
        card,
        quorum=f"{card.quorum}; {_NIGHT_OFFER}",
        quorum_without_night=card.quorum,
        need={**card.need, "night_rule": True},
    )


def remove_night_offer(stored_card: dict[str, JsonValue]) -> dict[str, JsonValue]:
    card = parse_stored_card(stored_card)
    need = {name: value for name, value in card.need.items() if name != "night_rule"}
    return stored_card | {
        "quorum": card.quorum_without_night or card.quorum,
        "quorum_without_night": "",
        "need": need,
    }


def record_night_approval(
    transaction: ChangeTransaction,
    decision: Decision,
    attempt: NightAttempt,
    *,
    alerts: Sequence[FiringAlert],
    effective_policy: EffectivePolicy,
    signer: Signer,
    redactor: Redactor,
) -> None:
    """Approve the change by its requester's decision. Raises as `require_night_permission` does."""
    connection = transaction.connection
    permission = require_night_permission(attempt, effective_policy, alerts, connection, decision.at)
    rule = effective_policy.changes.night_rule
    assert rule is not None
    alert_name = escape_invisible_chars(redactor.clean_text(permission.alert), multiline=False)
    decision = replace(decision, night_alert=alert_name[:_MAX_ALERT_NAME_LENGTH] or "unnamed")
    review_due_at = decision.at + rule.review_within
    reason_fields = transaction.store_decision(decision, signer.sign_decision(decision))
    transaction.apply_transition(
        "approve",
        actor=decision.principal,
        note=NIGHT_APPROVAL_NOTE,
        audit_fields={
            "channel": decision.channel,
            "acr": decision.acr,
            "groups": [*sorted(effective_policy.get_groups(decision.principal))],
            "night_rule": {"alert": decision.night_alert, "review_due_at": format_stored_time(review_due_at)},
            **reason_fields,
        },
    )
    # Only now does this transaction hold the lock, and see every use that came before it.
    require_night_permission(attempt, effective_policy, alerts, connection, decision.at)
    approval = NightApproval(
        change=decision.change,
        principal=decision.principal,
        alias=decision.alias,
        at=decision.at,
        review_due_at=review_due_at,
    )
    insert_night_approval(connection, approval)


def record_night_review(
    transaction: ChangeTransaction, reviewer: Approver, review: NightReview, effective_policy: EffectivePolicy
) -> None:
    """Store the review of a change that its requester approved alone.

    Raises BadInput if the change needs no review, or has not ended. Raises PolicyDenied if the reviewer requested
    the change or may not read or decide on it, and Unauthenticated if their login is too old.
    """
    row = transaction.row
    approval = find_night_approval(transaction.connection, row.id)
    if approval is None:
        raise BadInput(f"{row.id} was not approved under the night rule, so it needs no review")
    if approval.review:
        raise BadInput(f"{row.id} has been reviewed already")
    if row.state in ("APPROVED", "CLAIMED"):
        raise BadInput(f"{row.id} has not ended yet", hint="review it afterwards, or cancel it now")
    proposal = row.load_proposal()
    if review.principal in effective_policy.collect_requester_ids(proposal):
        raise PolicyDenied("nobody reviews their own approval", rule=NIGHT_RULE, hint="ask another approver")
    require_authorized_approver(reviewer, proposal, effective_policy, "review", review.at)
    require_change_reader(effective_policy, reviewer.principal.principal, row)
    store_night_review(transaction.connection, row.id, review)
    transaction.record_event(
        "review",
        actor=review.principal,
        note=f"{review.verdict}: {review.reason}",
        audit_fields={"verdict": review.verdict, "channel": reviewer.channel, "acr": reviewer.acr},
    )


def record_overdue_reviews(change_store: ChangeStore, actor: str) -> None:
    """Record once for each overdue review that it suspends the rule, so that the notifiers tell the team."""
    now = change_store.clock.now()
    with change_store.store.read() as connection:
        approvals = list_night_approvals(connection, since=now)
    for approval in approvals:
        if not approval.is_overdue_at(now):
            continue
        # The first look spares each pass a write lock. The second holds the lock against another replica.
        if any(entry.event == _OVERDUE_EVENT for entry in change_store.read_history(approval.change)):
            continue
        with suppress(NotFound), change_store.open_transaction(approval.change) as transaction:
            if not transaction.has_event(_OVERDUE_EVENT):
                transaction.record_event(_OVERDUE_EVENT, actor=actor, note=_OVERDUE_NOTE, audit_fields={})
                transaction.ensure_notifiers_are_told()
