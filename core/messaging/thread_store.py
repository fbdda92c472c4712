"""Stores the conversation of each chat thread, the people who wrote in it, and the messages that Interlock
posted.

Threat: a person's erasure misses a conversation that holds their words, or a message is posted twice after a crash.
Mechanism: every speaker is recorded under each of their ids before their message is used. Every outgoing
message has a key, which is stored before the message is sent.
"""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime
from typing import Any

from sqlalchemy import Connection, Row, delete, insert, select, update
from sqlalchemy.exc import IntegrityError

from interlock.core.clock import Clock
from interlock.core.errors import StoreFailed
from interlock.core.messaging.chat_threads import PostedMessage, Thread
from interlock.core.store import Store
from interlock.core.store.conversations import StoredTurn, generate_conversation_id
from interlock.core.store.tables import change, posted, speaker, thread, turn


class ThreadStore:
    """Reads and writes chat threads, their speakers and posted messages in the database."""

    def __init__(self, store: Store, clock: Clock) -> None:
        self._store = store
        self._clock = clock

    def find_conversation_id(self, chat_thread: Thread) -> str:
        """Return the id of the thread's conversation, or '' if none was started there."""
        with self._store.read() as connection:
            return _read_thread_conversation_id(connection, chat_thread)

    def get_or_create_conversation(self, chat_thread: Thread, conversation: str = "") -> str:
        """Return the id of the thread's conversation, starting one if there is none.

        If the thread has no conversation and `conversation` is given, that conversation continues in the
        thread.
        """
        new_id = conversation or generate_conversation_id()
        row = {
            "conversation": new_id,
            "channel": chat_thread.channel,
            "root": chat_thread.root,
            "at": self._format_current_time(),
        }
        try:
            with self._store.write() as connection:
                existing_id = _read_thread_conversation_id(connection, chat_thread)
                if not existing_id:
                    connection.execute(insert(thread).values(**row))
        except StoreFailed as error:
            if not isinstance(error.__cause__, IntegrityError):
                raise
            # another request started the conversation at the same time.
            existing_id = self.find_conversation_id(chat_thread)
        return existing_id or new_id

    def find_conversation_thread(self, conversation: str) -> Thread | None:
        """Return the thread in which a conversation began, or None if it is in no thread."""
        return next(iter(self.list_conversation_threads(conversation)), None)

    def list_conversation_threads(self, conversation: str) -> list[Thread]:
        """Return the threads of a conversation, oldest first. A private answer continues it in a direct message."""
        query = select(thread).where(thread.c.conversation == conversation).order_by(thread.c.at)
        with self._store.read() as connection:
            return [Thread(row.channel, row.root) for row in connection.execute(query)]

    def list_answered_conversations(self, channel: str, roots: Iterable[str]) -> dict[str, str]:
        """Return the conversation of each of these threads that has a turn or a change, by the thread's root."""
        has_turn = select(turn.c.id).where(turn.c.conversation == thread.c.conversation).exists()
        has_change = select(change.c.id).where(change.c.conversation == thread.c.conversation).exists()
        query = select(thread).where(
            thread.c.channel == channel, thread.c.root.in_(list(roots)), has_turn | has_change
        )
        with self._store.read() as connection:
            return {row.root: row.conversation for row in connection.execute(query)}

    def list_conversations_with_requests(self, channel: str, *, max_requests: int = 100) -> list[str]:
        """Return the conversations of a channel's newest change requests."""
        conversations = select(thread.c.conversation).where(thread.c.channel == channel)
        query = select(change.c.conversation).where(change.c.conversation.in_(conversations))
        query = query.order_by(change.c.requested_at.desc()).limit(max_requests)
        with self._store.read() as connection:
            return list(dict.fromkeys(connection.scalars(query)))

    def record_speaker(self, conversation: str, principal_ids: Iterable[str]) -> None:
        """Record that one person wrote in a conversation, under all of the person's ids.

        The ids get the same timestamp, which `erasure` uses to link them to one person.
        """
        timestamp = self._format_current_time()
        with self._store.write() as connection:
            speakers_query = select(speaker.c.principal).where(speaker.c.conversation == conversation)
            recorded_ids = {*connection.execute(speakers_query).scalars()}
            for new_id in {principal_id for principal_id in principal_ids if principal_id} - recorded_ids:
                connection.execute(
                    insert(speaker).values(conversation=conversation, principal=new_id, at=timestamp)
                )

    def restore_speakers(self, conversation: str, earlier_ids: Iterable[str]) -> None:
        """Forget the speakers of a question that left nothing in the conversation."""
        is_new = speaker.c.principal.not_in(list(earlier_ids))
        with self._store.write() as connection:
            connection.execute(delete(speaker).where(speaker.c.conversation == conversation, is_new))

    def list_speakers(self, conversation: str) -> tuple[str, ...]:
        """Return the sorted ids of everyone who wrote in a conversation or asked one of its questions."""
        with self._store.read() as connection:
            return _read_conversation_speakers(connection, conversation)

    def list_speakers_until(self, last_turn: StoredTurn) -> tuple[str, ...]:
        """Return the sorted ids of everyone whose words could have shaped this turn."""
        speakers_query = select(speaker.c.principal).where(
            speaker.c.conversation == last_turn.conversation, speaker.c.at <= last_turn.at
        )
        askers_query = select(turn.c.principal).where(
            turn.c.conversation == last_turn.conversation, turn.c.id <= last_turn.number
        )
        with self._store.read() as connection:
            return tuple(sorted(connection.scalars(speakers_query.union(askers_query))))

    def claim_message_post(
        self, key: str, chat_thread: Thread
    ) -> tuple[PostedMessage | None, datetime | None]:
        """Record that the message with this key is about to be sent. The caller holds the lease of its work.

        Return the message if it was already sent, and the time of the first attempt if there was one.
        """
        with self._store.write() as connection:
            row = connection.execute(select(posted).where(posted.c.key == key)).first()
            if row is None:
                new_row = {
                    "key": key,
                    "channel": chat_thread.channel,
                    "root": chat_thread.root,
                    "at": self._format_current_time(),
                }
                connection.execute(insert(posted).values(**new_row))
                return None, None
        return _convert_row_to_posted_message(row), datetime.fromisoformat(row.at)

    def find_posted_message(self, key: str) -> PostedMessage | None:
        """Return the message that was sent under a key, or None if no such message is recorded."""
        with self._store.read() as connection:
            row = connection.execute(select(posted).where(posted.c.key == key)).first()
        return _convert_row_to_posted_message(row) if row else None

    def find_post_attempt(self, key: str) -> tuple[Thread, datetime] | None:
        """Return the thread and the time of the first attempt to send the message with this key."""
        with self._store.read() as connection:
            row = connection.execute(select(posted).where(posted.c.key == key)).first()
        return (Thread(row.channel, row.root), datetime.fromisoformat(row.at)) if row else None

    def find_post_threads_by_prefix(self, prefix: str) -> dict[str, Thread]:
        """Return, by key, the thread of each sent or started message whose key begins with `prefix`."""
        query = select(posted).where(posted.c.key.startswith(prefix, autoescape=True))
        with self._store.read() as connection:
            return {row.key: Thread(row.channel, row.root) for row in connection.execute(query)}

    def transfer_post(self, old_key: str, new_key: str) -> None:
        """Give a sent message another key, unless that key is in use."""
        with self._store.write() as connection:
            if connection.execute(select(posted).where(posted.c.key == new_key)).first() is None:
                sent_post_update = update(posted).where(
                    posted.c.key == old_key, posted.c.message.is_not(None)
                )
                connection.execute(sent_post_update.values(key=new_key))

    def mark_post_sent(self, key: str, message_id: str) -> None:
        """Record that the post was sent, and store its message id."""
        with self._store.write() as connection:
            connection.execute(update(posted).where(posted.c.key == key).values(message=message_id))

    def delete_unsent_post(self, key: str) -> None:
        """Delete the record of a post that was refused and not sent."""
        with self._store.write() as connection:
            connection.execute(delete(posted).where(posted.c.key == key, posted.c.message.is_(None)))

    def _format_current_time(self) -> str:
        return self._clock.now().isoformat()


def _convert_row_to_posted_message(row: Row[Any]) -> PostedMessage | None:
    if row.message is None:
        return None
    return PostedMessage(Thread(row.channel, row.root or row.message), row.message, was_already_posted=True)


def _read_thread_conversation_id(connection: Connection, chat_thread: Thread) -> str:
    query = select(thread.c.conversation).where(
        thread.c.channel == chat_thread.channel, thread.c.root == chat_thread.root
    )
    return str(connection.execute(query).scalar() or "")


def _read_conversation_speakers(connection: Connection, conversation: str) -> tuple[str, ...]:
    """Return the recorded speakers and the requesters of a conversation's turns.

    Requesters are included because an alert may have started the conversation before it moved into a thread.
    """
    speakers_query = select(speaker.c.principal).where(speaker.c.conversation == conversation)
    requesters_query = select(turn.c.principal).where(turn.c.conversation == conversation)
    return tuple(
        sorted(
            {*connection.execute(speakers_query).scalars(), *connection.execute(requesters_query).scalars()}
        )
    )
