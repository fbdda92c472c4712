"""Holds a change while one of its authors has an unread message in one of its threads.

Threat: a change runs while its author's "wrong cluster" waits in the queue.
Mechanism: a hold follows from the inbox, which stores each message before Slack gets its acknowledgement. No wording
is judged. A release is an event in the change's history, and covers only that person's earlier messages.
Guarantee: a held change starts neither its run nor its next step. A release replaces no approval.
"""

from __future__ import annotations

from sqlalchemy import Connection, select

from interlock.approvals.state.store import ChangeRow, ChangeStore
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.unread_messages import SLACK_ID_PREFIX, UnreadMessage, list_unread_messages
from interlock.core.store.tables import change_event, thread

RELEASE_EVENT = "release"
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
    if not messages:
        return []
    conversations = [row.conversation, *row.request_fields.get_string_map("joined_conversations")]
    threads_query = select(thread).where(thread.c.conversation.in_(conversations))
    threads = [Thread(entry.channel, entry.root) for entry in connection.execute(threads_query)]
    releases_query = select(change_event).where(
        change_event.c.change == row.id, change_event.c.event == RELEASE_EVENT
    )
    releases = connection.execute(releases_query).all()

    def is_released(message: UnreadMessage) -> bool:
        return any(
            message.is_written_by(release.principal) and message.received_at <= release.at
            for release in releases
        )

    return [message for message in messages if message.thread in threads and not is_released(message)]


def _list_slack_authors(row: ChangeRow) -> list[str]:
    request = row.request_fields
    author_ids = [*request.get_string_list("requesters")[:1], *request.get_string_list("co_authors")]
    return [author_id for author_id in author_ids if author_id.startswith(SLACK_ID_PREFIX)]
