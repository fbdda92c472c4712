"""Records which conversations their owners have shared, each up to its last turn at the time of sharing.

This module only says which turns are shared. `agent/access/visibility/audience.py` decides from a turn's evidence
whether a reader may see it.
"""

from __future__ import annotations

from sqlalchemy import Connection, delete, insert, select

from interlock.core.store import Store
from interlock.core.store.tables import share


def get_last_shared_turn(store: Store, conversation: str) -> int:
    """Return the number of the last shared turn, or 0 if the conversation is not shared."""
    with store.read() as connection:
        return (
            connection.execute(select(share.c.last_turn).where(share.c.conversation == conversation)).scalar()
            or 0
        )


def share_conversation_up_to_turn(connection: Connection, conversation: str, last_turn: int) -> None:
    """Share the turns up to `last_turn`, or stop sharing if it is 0. The caller must check the owner first."""
    connection.execute(delete(share).where(share.c.conversation == conversation))
    if last_turn:
        connection.execute(insert(share).values(conversation=conversation, last_turn=last_turn))
