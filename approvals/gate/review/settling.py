"""Records an approver's word on an unknown outcome, or on a change that did not go back. Nothing is run."""

from __future__ import annotations

from pydantic import JsonValue

from interlock.approvals.gate.endings import Settlement
from interlock.approvals.gate.store import ChangeRow, ChangeTransaction
from interlock.approvals.record.outcome import CAUSE_FIELD
from interlock.core.errors import BadInput


def can_be_settled(row: ChangeRow) -> bool:
    has_missed_return = row.ending is not None and row.ending.state == "skipped" and not row.ending.settlement
    return row.state == "OUTCOME_UNKNOWN" or has_missed_return


def record_settlement(transaction: ChangeTransaction, actor: str, *, is_applied: bool, reason: str) -> None:
    """The caller has checked the actor and `can_be_settled`. An unknown outcome is settled before the return."""
    ending = transaction.row.ending
    if transaction.row.state == "OUTCOME_UNKNOWN" or ending is None:
        _record_outcome(transaction, actor, is_applied=is_applied, reason=reason)
        return
    if not reason:
        raise BadInput("say why: the reason is written to the audit log")
    ending = ending.model_copy(update={"settlement": Settlement(principal=actor, stays=is_applied)})
    # The time of the next look stays, because a pause that outlives its end is still announced.
    transaction.update_columns(ending=ending.model_dump(mode="json"))
    transaction.record_event("settle", actor=actor, note=reason, audit_fields={"stays": is_applied})


def _record_outcome(transaction: ChangeTransaction, actor: str, *, is_applied: bool, reason: str) -> None:
    outcome: dict[str, JsonValue] = {
        "changed": is_applied,
        "verified": False,
        "evidence": f"a person settled it: {reason}",
        "inverse": None,
        CAUSE_FIELD: "other",
    }
    transaction.apply_transition(
        "succeed" if is_applied else "fail",
        actor=actor,
        note=f"settled by hand: {reason}",
        audit_fields={"changed": is_applied},
        outcome=outcome,
    )
