"""Says whether the chat side has stored a second opinion on a proposal. It reads nothing of that opinion."""

from __future__ import annotations

from sqlalchemy import select

from interlock.approvals.record.changes import Change
from interlock.core.store import Store
from interlock.core.store.tables import turn

ADVICE_KEY_PREFIX = "advice:"


def has_advice(store: Store, change: Change) -> bool:
    query = select(turn.c.id).where(turn.c.key == ADVICE_KEY_PREFIX + change.digest)
    with store.read() as connection:
        return connection.execute(query).first() is not None
