"""Holds a change while one of its authors has an unread message in one of its threads.

Threat: a change runs while its author's "wrong cluster" waits in the queue.
Mechanism: a hold follows from the inbox, which stores each message before Slack gets its acknowledgement. No wording
is judged. A release is an event in the change's history, and covers only that person's earlier messages.
If Interlock gives up on a message, another event keeps its hold.
Guarantee: a held change starts neither its run nor its next step. A release replaces no approval.
"""

from __future__ import annotations

from sqlalchemy import Connection, select

from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.unread_messages import SLACK_ID_PREFIX, UnreadMessage, list_unread_messages
from interlock.core.store.tables import change_event, thread

RELEASE_EVENT = "release"
HOLD_EVENT = "hold"
READ_EVENT = "read"
NO_DELIVERY = 0
"""The delivery id of a message that left the inbox unread."""
HOLD_REASON = "it is held until Interlock has read a requester's message"


def read_holding_messages(change_store: ChangeStore, row: ChangeRow) -> list[UnreadMessage]:
    """Do the same as `list_holding_messages`, outside a transaction."""
    if not _list_slack_authors(row):
        return []
    with change_store.store.read() as connection:
        return list_holding_messages(connection, row)


def list_holding_messages(connection: Connection, row: ChangeRow) -> list[UnreadMessage]:
    author_ids = _list_slack_authors(row)
    if not author_ids:
        return []
    messages = [
        message for message in list_unread_messages(connection) if any(map(message.is_written_by, author_ids))
    ]
    # Read the events second: a hold is recorded before its message leaves the inbox.
    events_query = select(change_event).where(
        change_event.c.change == row.id, change_event.c.event.in_((HOLD_EVENT, READ_EVENT, RELEASE_EVENT))
    )
    events = connection.execute(events_query.order_by(change_event.c.id)).all()
    last_event_by_author = {entry.principal: entry for entry in events}
    abandoned_messages = [
        UnreadMessage(NO_DELIVERY, Thread(""), author_id.rpartition("/")[2], entry.at)
        for author_id, entry in last_event_by_author.items()
        if entry.event == HOLD_EVENT
    ]
    threads = list_change_threads(connection, row) if messages else []
    releases = [entry for entry in events if entry.event == RELEASE_EVENT]

    def is_holding(message: UnreadMessage) -> bool:
        is_released = any(
            message.is_written_by(release.principal) and message.received_at <= release.at
            for release in releases
        )
        return not is_released and any(map(message.concerns_thread, threads))

    return [*abandoned_messages, *filter(is_holding, messages)]


def list_change_threads(connection: Connection, row: ChangeRow) -> list[Thread]:
    conversations = [row.conversation, *row.request_fields.get_string_map("joined_conversations")]
    query = select(thread).where(thread.c.conversation.in_(conversations))
    return [Thread(entry.channel, entry.root) for entry in connection.execute(query)]


def _list_slack_authors(row: ChangeRow) -> list[str]:
    request = row.request_fields
    author_ids = [*request.get_string_list("requesters")[:1], *request.get_string_list("co_authors")]
    return [author_id for author_id in author_ids if author_id.startswith(SLACK_ID_PREFIX)]
