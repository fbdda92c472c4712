"""Stores and reads when each write of a change was sent. The times are only shown, and decide nothing.

They lie in the journal's table of steps, which only the approvals role may write. The executor stores a time in the
transaction that comes right before the write.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection, bindparam, delete, insert, select

from interlock.core.clock import format_stored_time, parse_time
from interlock.core.store.tables import change_step

SENT_STATE = "sent"
"""The state of a row that only holds a time. The steps of a drain or a pull request have rows of their own."""
_IS_OWN_ROW = change_step.c.change == bindparam("change_id")
_SELECT_WRITES = select(change_step.c.key, change_step.c.at).where(_IS_OWN_ROW)
_DELETE_WRITE = delete(change_step).where(_IS_OWN_ROW, change_step.c.key == bindparam("step"))
_INSERT_WRITE = insert(change_step)


@dataclass(frozen=True, order=True)
class SentWrite:
    """`step` is the number of one of several steps, the key of an action's own step, or '' for a single write."""

    at: datetime
    step: str = ""


def store_sent_write(connection: Connection, change_id: str, write: SentWrite) -> None:
    """A write that is tried again after a conflict keeps only its last time."""
    forget_sent_write(connection, change_id, write.step)
    at = format_stored_time(write.at)
    connection.execute(
        _INSERT_WRITE, {"change": change_id, "key": write.step, "state": SENT_STATE, "note": "", "at": at}
    )


def forget_sent_write(connection: Connection, change_id: str, step: str) -> None:
    connection.execute(_DELETE_WRITE, {"change_id": change_id, "step": step})


def list_sent_writes(connection: Connection, change_id: str) -> tuple[SentWrite, ...]:
    """Return the writes of a change, oldest first."""
    rows = connection.execute(_SELECT_WRITES, {"change_id": change_id})
    return tuple(sorted(SentWrite(parse_time(row.at), row.key) for row in rows))
