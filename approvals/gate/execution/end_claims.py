"""Records what a claim means for an end. A change that keeps another is done with its claim, and writes nothing."""

from __future__ import annotations

from datetime import datetime

from pydantic import JsonValue

from interlock.approvals.gate.cancelled_fields import build_audit_entries
from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.gate.rules.signed_return import list_reversal_numbers
from interlock.approvals.gate.store import ChangeTransaction
from interlock.core.clock import format_stored_time


def record_end_at_claim(
    transaction: ChangeTransaction, proposal: Proposal, now: datetime
) -> dict[str, JsonValue]:
    """Call this right before the claim. Return the fields that the claim's audit record needs."""
    audit_fields: dict[str, JsonValue] = {}
    if proposal.cancels:
        audit_fields["cancels"] = build_audit_entries(proposal.cancels)
        for change_id in sorted({field.change for field in proposal.cancels}):
            # The schedule then follows this change, and shows what it cancels.
            earlier_change = transaction.include_change(change_id)
            if earlier_change.row.ending and earlier_change.row.ending.is_awaited:
                earlier_change.store_ending(earlier_change.row.ending, due_at=now)
    if proposal.end:
        end = proposal.end.start_duration(now)
        new_ending = Ending(at=end.at, origin=end.origin, earlier_requesters=end.earlier_requesters)
        transaction.store_ending(new_ending, due_at=now)
        audit_fields["ends_at"] = format_stored_time(end.at)
    if proposal.returns:
        return {"returns": proposal.returns, "reversals": " ".join(map(str, list_reversal_numbers(proposal)))}
    if not proposal.keeps:
        return audit_fields
    kept_change = transaction.include_change(proposal.keeps)
    ending = kept_change.row.ending
    if ending is None or ending.state != "pending":
        raise ProposalInvalid(f"{proposal.keeps} no longer waits for its end", "stale")
    kept_change.store_ending(
        ending.model_copy(update={"state": "kept", "by": proposal.id, "reason": ""}), due_at=None
    )
    kept_change.notify_conversations(kept_change.row.state, "")
    return {**audit_fields, "keeps": proposal.keeps}


def finish_keeping(transaction: ChangeTransaction, proposal: Proposal, actor: str) -> None:
    """The undo of the kept change becomes this one's, which a skipped return then offers."""
    kept_row = transaction.include_change(proposal.keeps).row
    inverse = (kept_row.outcome or {}).get("inverse")
    transaction.apply_transition(
        "succeed",
        actor=actor,
        note=f"{proposal.keeps} is kept",
        audit_fields={"changed": True},
        outcome={"changed": True, "verified": True, "evidence": "", "inverse": inverse},
        intent=dict(kept_row.intent) if kept_row.intent else None,
    )
