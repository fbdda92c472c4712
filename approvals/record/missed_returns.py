"""Finds the changes that still owe a return, and the later change that makes a skipped return needless.

Threat: a forged row hides a change that did not go back.
Mechanism: only a change whose execution or return was recorded settles another.
"""

from __future__ import annotations

from sqlalchemy import Text, cast, or_, select

from interlock.approvals.gate.proposal import parse_stored_request
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.end_links import find_origin, find_row
from interlock.approvals.record.later_writes import collect_card_fields, is_within_field, iter_later_writes
from interlock.approvals.record.undo_links import is_undo_of
from interlock.core.store.tables import change

_OWED_STATES = ("pending", "returning", "skipped")


def list_rows_owing_returns(change_store: ChangeStore) -> list[ChangeRow]:
    """Return the changes whose return is still to come or was skipped. Some of the latter may be settled."""
    ending_text = cast(change.c.ending, Text)
    query = select(change.c.id).where(or_(*(ending_text.contains(f'"{state}"') for state in _OWED_STATES)))
    with change_store.store.read() as connection:
        change_ids = connection.scalars(query).all()
    rows = (find_row(change_store, change_id) for change_id in change_ids)
    return [row for row in rows if row and row.ending and row.ending.state in _OWED_STATES]


def find_settling_change(change_store: ChangeStore, row: ChangeRow) -> str:
    """Return the id of the change that undid a change, or set the last of its fields for good, or ''."""
    if row.ending is None or row.ending.state != "skipped" or row.ending.settlement:
        return ""
    origin = find_origin(change_store, row)
    remaining_fields = collect_card_fields(origin)
    for write in iter_later_writes(change_store, origin):
        if not write.is_final:
            continue
        if is_undo_of(change_store, parse_stored_request(write.row.request), row.id):
            return write.row.id
        set_fields = {
            field
            for field in remaining_fields
            if any(is_within_field(field, other) for other in write.fields)
        }
        if set_fields and set_fields == remaining_fields:
            return write.row.id
        remaining_fields -= set_fields
    return ""
