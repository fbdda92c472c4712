"""Moves the messages that hold a change to the front of the queue, and keeps the change's card current.

The executor finds a hold by itself, so nothing here keeps a change from running.

Such a message passes the waiting questions, but not the running one. The hold ends when the message is
answered or ignored. If the model fails or a colleague stops the answer, it stays until its author releases
it, or until a later message of theirs in the thread is answered.
"""

from __future__ import annotations

from typing import Final

from interlock.agent.runtime import Runtime
from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.gate.holds import NO_DELIVERY, read_holding_messages
from interlock.approvals.gate.store import ChangeStore
from interlock.core.messaging.inbox import Delivery, Inbox

_UNFINISHED_STATES: Final = ("PROPOSED", "APPROVED", "CLAIMED")


def is_holding_change(runtime: Runtime, delivery: Delivery) -> bool:
    if runtime.approvals is None:
        return False
    change_store = runtime.approvals.change_store
    rows = change_store.list_changes_in_states(_UNFINISHED_STATES)
    messages = (message for row in rows for message in read_holding_messages(change_store, row))
    return any(message.delivery_id == delivery.id for message in messages)


class HoldTracker:
    """Each replica has one. A card that two of them announce is only updated twice."""

    def __init__(self, change_store: ChangeStore, client: ChangeClient, inbox: Inbox) -> None:
        self._change_store = change_store
        self._client = client
        self._inbox = inbox
        self._shown_ids: set[str] = set()

    def refresh_holds(self) -> None:
        if not self._shown_ids and not self._inbox.count_unfinished_deliveries():
            return
        shown_ids = set()
        for row in self._change_store.list_changes_in_states(_UNFINISHED_STATES):
            if messages := read_holding_messages(self._change_store, row):
                if delivery_ids := {message.delivery_id for message in messages} - {NO_DELIVERY}:
                    self._inbox.mark_deliveries_urgent(delivery_ids)
                if self._client.should_show_hold(row):
                    shown_ids.add(row.id)
            if (row.id in shown_ids) != (row.id in self._shown_ids):
                self._change_store.announce_change(row)
        self._shown_ids = shown_ids

    def note_shown_hold(self, change_id: str) -> None:
        """Remember a card that shows a hold, which may end before the next refresh."""
        self._shown_ids.add(change_id)
