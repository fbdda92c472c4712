"""Stores the events that other processes send to a conversation.

An event is written in the same transaction as the fact that it reports, and is stored until the retention period
of its conversation ends. Row numbers can be reused or committed late, so each event records its own delivery.

An answer is stored only once, in its turn (the row for one question and its answer). The event refers to the
turn, and a reader receives the full answer. Rows written by earlier versions contain the answer itself.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import Any, Literal, NamedTuple

from pydantic import JsonValue, TypeAdapter
from sqlalchemy import Connection, Row, func, literal, select, update

from interlock.core.clock import format_stored_time
from interlock.core.messaging.events import Event
from interlock.core.store import Store
from interlock.core.store.postgres import lock_until_commit
from interlock.core.store.tables import TURN_FIELD, job, outbox, turn
from interlock.core.strict_model import StrictModel, defer_type_adapter


class StoredAnswerEvent(StrictModel):
    """An answer as the database holds it. A reader parses it before anybody sees it."""

    type: Literal["answer"] = "answer"
    answer: dict[str, JsonValue]


StoredEvent = Event | StoredAnswerEvent
_EVENT_ADAPTER: TypeAdapter[StoredEvent] = defer_type_adapter(StoredEvent)
_EXPIRED_ANSWER: dict[str, JsonValue] = {"answer": "", "limits": ["this answer has passed its retention"]}
_POSITIONS_LOCK_KEY = 0x6F7574626F78


class OutboxEntry(NamedTuple):
    """A stored event. Its `id` and its time `at` identify it together."""

    id: int
    at: str
    conversation: str
    event: StoredEvent


class Outbox:
    """Reads conversation events from the outbox table."""

    def __init__(self, store: Store) -> None:
        self._store = store

    def list_conversation_events(self, conversation: str) -> list[StoredEvent]:
        """Return the events of one conversation, oldest first."""
        query = select(outbox).where(outbox.c.conversation == conversation).order_by(outbox.c.id)
        with self._store.read() as connection:
            return _load_events_with_answers(connection, connection.execute(query).all())

    def list_events_after(
        self, conversation: str, position: int, *, limit: int = 100
    ) -> list[tuple[int, StoredEvent]]:
        """Return up to `limit` events of one conversation, as (position, event), for a reader who comes again."""
        self._assign_positions(conversation)
        query = select(outbox).where(outbox.c.conversation == conversation, outbox.c.position > position)
        with self._store.read() as connection:
            rows = connection.execute(query.order_by(outbox.c.position).limit(limit)).all()
            events = _load_events_with_answers(connection, rows)
        return [(row.position, event) for row, event in zip(rows, events, strict=True)]

    def list_undelivered_events(self, *, conversation: str | None = None) -> list[OutboxEntry]:
        """Return the events of one conversation, or of all, that the chat has not got. The oldest is first."""
        query = select(outbox).where(outbox.c.delivered_at.is_(None)).order_by(outbox.c.id)
        if conversation is not None:
            query = query.where(outbox.c.conversation == conversation)
        with self._store.read() as connection:
            rows = connection.execute(query).all()
        return [
            OutboxEntry(row.id, row.at, row.conversation, _EVENT_ADAPTER.validate_python(row.event))
            for row in rows
        ]

    def list_waiting_conversations(self, job_prefix: str, *, limit: int = 100) -> list[str]:
        """Return conversations that have undelivered events, but no job that is named after them."""
        has_job = select(job.c.name).where(job.c.name == literal(job_prefix) + outbox.c.conversation).exists()
        query = select(outbox.c.conversation).where(outbox.c.delivered_at.is_(None), ~has_job)
        with self._store.read() as connection:
            return list(connection.scalars(query.distinct().limit(limit)))

    def mark_event_delivered(self, entry: OutboxEntry, now: datetime) -> None:
        statement = update(outbox).where(outbox.c.id == entry.id, outbox.c.at == entry.at)
        with self._store.write() as connection:
            connection.execute(statement.values(delivered_at=format_stored_time(now)))

    def _assign_positions(self, conversation: str) -> None:
        """An event gets its position when it is first read: its row number, or a higher one if it came late."""
        is_own = outbox.c.conversation == conversation
        new_ids_query = select(outbox.c.id).where(is_own, outbox.c.position.is_(None)).order_by(outbox.c.id)
        with self._store.read() as connection:
            if connection.scalar(new_ids_query) is None:
                return
        with self._store.write() as connection:
            lock_until_commit(connection, _POSITIONS_LOCK_KEY)
            position = connection.scalar(select(func.max(outbox.c.position)).where(is_own)) or 0
            for event_id in connection.scalars(new_ids_query).all():
                position = max(event_id, position + 1)
                connection.execute(update(outbox).where(outbox.c.id == event_id).values(position=position))


def _load_events_with_answers(connection: Connection, rows: Sequence[Row[Any]]) -> list[StoredEvent]:
    """Parse the events in `rows`, and load the answers of the turns that they refer to.

    An answer that is no longer stored is replaced by a notice that it has expired.
    """
    events = [_EVENT_ADAPTER.validate_python(row.event) for row in rows]
    turn_ids = {turn_id for event in events if (turn_id := _get_referenced_turn_id(event)) is not None}
    turn_rows = (
        connection.execute(select(turn.c.id, turn.c.answer).where(turn.c.id.in_(turn_ids)))
        if turn_ids
        else ()
    )
    answers = {row.id: row.answer for row in turn_rows if isinstance(row.answer, dict)}
    return [
        event
        if (turn_id := _get_referenced_turn_id(event)) is None
        else StoredAnswerEvent(answer=answers.get(turn_id) or _EXPIRED_ANSWER)
        for event in events
    ]


def _get_referenced_turn_id(event: StoredEvent) -> int | None:
    if not isinstance(event, StoredAnswerEvent) or event.answer.keys() != {TURN_FIELD}:
        return None
    turn_id = event.answer[TURN_FIELD]
    return turn_id if isinstance(turn_id, int) else None
