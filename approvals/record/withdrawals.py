"""Withdraws a request, or keeps or releases its hold, from the chat side, whose database role may only insert rows.

Threat: a change runs after its requester was told that it is withdrawn.
Mechanism: a withdrawal is an event in the change's history. It, a claim and a step each write an audit record,
which puts them in order, and each then looks for the other.
Guarantee: either the withdrawal fails, or no further write of the change starts.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from sqlalchemy import Row, insert, select

from interlock.approvals.gate.holds import (
    HOLD_EVENT,
    NO_DELIVERY,
    READ_EVENT,
    RELEASE_EVENT,
    list_change_threads,
    read_holding_messages,
)
from interlock.approvals.gate.states import OPEN_STATES, TransitionNotAllowed
from interlock.approvals.gate.store import LEAVE_EVENT, WITHDRAW_EVENT, ChangeRow, ChangeStore
from interlock.approvals.record.earlier_rows import parse_replacing_id
from interlock.approvals.record.outcome import CAUSE_FIELD, Cause
from interlock.core.clock import format_stored_time
from interlock.core.store.tables import change, change_event

REPLACE_EVENT = "replace"
"""Follows the withdrawal of a corrected request. Its note is only the id of the new one, and no history shows it."""
_NOTE_BY_HOLD_EVENT = {
    HOLD_EVENT: "a requester's message was not read",
    READ_EVENT: "a requester's later message was read",
    RELEASE_EVENT: "a requester released the hold",
}
_SELECT_OPEN_WITHDRAWALS = (
    select(change_event.c.change, change_event.c.note)
    .join(change, change.c.id == change_event.c.change)
    .where(change.c.state.in_(OPEN_STATES), change_event.c.event == WITHDRAW_EVENT)
)


def record_withdrawal(
    change_store: ChangeStore,
    change_id: str,
    *,
    actor: str,
    note: str,
    stops_run: bool = False,
    replaced_by: str = "",
) -> None:
    """Keep an open change from running. With `stops_run`, also keep a started one from its next write.

    Raises TransitionNotAllowed if it is too late for that.
    """
    with _record_event(
        change_store, change_id, WITHDRAW_EVENT, actor=actor, note=note, replaced_by=replaced_by
    ) as row:
        may_write_more = row.plan is not None or row.intent is None
        can_stop_run = stops_run and may_write_more and row.state in ("CLAIMED", "OUTCOME_UNKNOWN")
        if row.state not in OPEN_STATES and not can_stop_run:
            raise TransitionNotAllowed(row.state, "revoke")


def find_replacing_id(change_store: ChangeStore, change_id: str) -> str:
    """Return the id of the request that corrects a withdrawn one, or ''."""
    note_by_event = {entry.event: entry.note for entry in change_store.read_history(change_id)}
    return note_by_event.get(REPLACE_EVENT) or parse_replacing_id(note_by_event.get(WITHDRAW_EVENT, ""))


def record_leaving(change_store: ChangeStore, change_id: str, *, actor: str, note: str) -> None:
    """Record once that a joiner no longer asks for a change. Raises TransitionNotAllowed if it is not open."""
    if actor in list_leavers(change_store, change_id):
        return
    with _record_event(change_store, change_id, LEAVE_EVENT, actor=actor, note=note) as row:
        if row.state not in OPEN_STATES:
            raise TransitionNotAllowed(row.state, "revoke")


def list_leavers(change_store: ChangeStore, change_id: str) -> tuple[str, ...]:
    """Return the ids of those who left the change, and have not joined it again."""
    history = change_store.read_history(change_id)
    last_events = {entry.principal: entry.event for entry in history if entry.event in ("join", LEAVE_EVENT)}
    return tuple(
        person_id
        for person_id, event in last_events.items()
        if event == LEAVE_EVENT and person_id.isprintable()
    )


def record_hold_event(change_store: ChangeStore, row: ChangeRow, event: str, *, actor: str) -> None:
    """Keep or end the hold by this Slack id's messages so far, and update the card."""
    with _record_event(change_store, row.id, event, actor=actor, note=_NOTE_BY_HOLD_EVENT[event]):
        pass
    change_store.announce_change(row)


def settle_holds(change_store: ChangeStore, delivery_id: int, *, actor: str, is_read: bool) -> list[str]:
    """Call this before a message leaves the inbox. Return the ids of the changes that it goes on holding.

    A message counts as read only for the changes of its own thread, because its turn can withdraw no others.
    """
    held_ids = []
    for row in change_store.list_changes_in_states({*OPEN_STATES, "CLAIMED"}):
        messages = read_holding_messages(change_store, row)
        own_messages = {message.delivery_id: message for message in messages if message.is_written_by(actor)}
        message = own_messages.get(delivery_id)
        if message is None:
            continue
        with change_store.store.read() as connection:
            threads = list_change_threads(connection, row)
        abandoned_message = own_messages.get(NO_DELIVERY)
        if not is_read or message.thread not in threads:
            record_hold_event(change_store, row, HOLD_EVENT, actor=actor)
            held_ids.append(row.id)
        elif abandoned_message and abandoned_message.received_at <= message.received_at:
            record_hold_event(change_store, row, READ_EVENT, actor=actor)
    return held_ids


@contextmanager
def _record_event(
    change_store: ChangeStore, change_id: str, event: str, *, actor: str, note: str, replaced_by: str = ""
) -> Iterator[Row[*tuple[Any, ...]]]:
    """Yield the change's row after the audit record is written. An error in the block records nothing."""
    timestamp = format_stored_time(change_store.clock.now())
    audit_fields = {"change": change_id, "by": actor, "note": note}
    with change_store.store.write() as connection:
        record = change_store.audit.append_in(connection, f"change.{event}", audit_fields)
        row = connection.execute(select(change).where(change.c.id == change_id)).one()
        yield row
        columns = {"change": change_id, "at": timestamp, "state": row.state, "principal": actor}
        connection.execute(insert(change_event).values(**columns, event=event, note=note))
        if replaced_by:
            connection.execute(insert(change_event).values(**columns, event=REPLACE_EVENT, note=replaced_by))
    change_store.audit.written(record)


def revoke_withdrawn_changes(change_store: ChangeStore) -> int:
    """Close the open changes that were withdrawn, and return their number. The chat's role cannot do this."""
    with change_store.store.read() as connection:
        withdrawals = connection.execute(_SELECT_OPEN_WITHDRAWALS).all()
    revoked_count = 0
    for change_id, note in withdrawals:
        # ValueError: the row is invalid, and must not hold up the others.
        with (
            suppress(TransitionNotAllowed, ValueError),
            change_store.open_transaction(change_id) as transaction,
        ):
            cause: Cause = "replaced" if transaction.has_event(REPLACE_EVENT) else "other"
            transaction.apply_transition("revoke", actor="interlock", note=note, outcome={CAUSE_FIELD: cause})
            revoked_count += 1
    return revoked_count
