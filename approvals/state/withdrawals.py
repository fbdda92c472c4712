"""Withdraws a request from the chat side, whose database role may only insert rows.

Threat: a change runs after its requester was told that it is withdrawn.
Mechanism: a withdrawal is an event in the change's history. It and a claim both write their audit record first, which
puts them in order, and each then looks for the other.
Guarantee: either the withdrawal fails, or the change is never claimed.
"""

from __future__ import annotations

from contextlib import suppress

from sqlalchemy import insert, select

from interlock.approvals.state.states import OPEN_STATES, TransitionNotAllowed
from interlock.approvals.state.store import WITHDRAW_EVENT, ChangeStore
from interlock.core.clock import format_stored_time
from interlock.core.store.tables import change, change_event


def record_withdrawal(change_store: ChangeStore, change_id: str, *, actor: str, note: str) -> None:
    """Keep an open change from running. Raises TransitionNotAllowed if it has started or ended."""
    timestamp = format_stored_time(change_store.clock.now())
    audit_fields = {"change": change_id, "by": actor, "note": note}
    with change_store.store.write() as connection:
        record = change_store.audit.append_in(connection, "change.withdraw", audit_fields)
        state = connection.execute(select(change.c.state).where(change.c.id == change_id)).scalar_one()
        if state not in OPEN_STATES:
            raise TransitionNotAllowed(state, "revoke")
        connection.execute(
            insert(change_event).values(
                change=change_id, at=timestamp, event=WITHDRAW_EVENT, state=state, principal=actor, note=note
            )
        )
    change_store.audit.written(record)


def revoke_withdrawn_changes(change_store: ChangeStore) -> int:
    """Close the open changes that were withdrawn, and return their number. The chat's role cannot do this."""
    query = (
        select(change_event.c.change, change_event.c.note)
        .join(change, change.c.id == change_event.c.change)
        .where(change.c.state.in_(OPEN_STATES), change_event.c.event == WITHDRAW_EVENT)
    )
    with change_store.store.read() as connection:
        withdrawals = connection.execute(query).all()
    revoked_count = 0
    for change_id, note in withdrawals:
        # ValueError: the row is invalid, and must not hold up the others.
        with (
            suppress(TransitionNotAllowed, ValueError),
            change_store.open_transaction(change_id) as transaction,
        ):
            transaction.apply_transition("revoke", actor="interlock", note=note)
            revoked_count += 1
    return revoked_count
