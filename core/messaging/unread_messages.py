"""Lists the chat messages that people sent to Interlock and that it has not finished with."""

from __future__ import annotations

from dataclasses import dataclass

from sqlalchemy import Connection, select

from interlock.core.formats.json_view import view_json
from interlock.core.messaging.chat_threads import Thread
from interlock.core.store.tables import inbox

QUESTION_KIND = "slack.question"
STOP_KIND = "slack.stop"
"""A typed "stop" has its own lane and workers, so that it waits for no question."""
PRESS_KIND = "slack.press"
STOP_ACTION = "stop"
"""The press of this button counts as a message."""
SLACK_ID_PREFIX = "slack:"


@dataclass(frozen=True)
class UnreadMessage:
    """Who wrote where and when. It has no text."""

    delivery_id: int
    thread: Thread
    user: str
    received_at: str
    is_direct_opening: bool = False
    """A direct message outside a thread may be about any thread of its channel."""

    def concerns_thread(self, thread: Thread) -> bool:
        return thread == self.thread or (self.is_direct_opening and thread.channel == self.thread.channel)

    def is_written_by(self, person_id: str) -> bool:
        """Compare with an id of the form `slack:TEAM/USER`."""
        return person_id.startswith(SLACK_ID_PREFIX) and person_id.endswith(f"/{self.user}")


def list_unread_messages(connection: Connection) -> list[UnreadMessage]:
    kinds = (QUESTION_KIND, STOP_KIND, PRESS_KIND)
    query = select(inbox).where(inbox.c.finished_at.is_(None), inbox.c.kind.in_(kinds))
    messages = []
    for row in connection.execute(query):
        body = view_json(row.body)
        if row.kind == PRESS_KIND and body.get_text("action") != STOP_ACTION:
            continue
        thread = Thread(body.get_text("channel"), body.get_text("root"))
        is_direct_opening = body.get_text("via") == "direct" and thread.root == body.get_text("message")
        messages.append(
            UnreadMessage(row.id, thread, body.get_text("user"), row.received_at, is_direct_opening)
        )
    return messages
