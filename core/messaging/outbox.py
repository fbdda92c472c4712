"""Stores the events that other processes send to a conversation.

An event is written in the same transaction as the fact that it reports, and events are read in order. Each
event is stored until the retention period of its conversation ends. Readers remember how far they have read.

An answer is stored only once, in its turn (the row for one question and its answer). The event refers to the
turn, and a reader receives the full answer. Rows written by earlier versions contain the answer itself.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from pydantic import JsonValue, TypeAdapter
from sqlalchemy import Connection, Row, delete, insert, select

from interlock.core.messaging.events import AnswerEvent, Event
from interlock.core.store import Store
from interlock.core.store.tables import TURN_FIELD, cursor, outbox, turn
from interlock.core.strict_model import defer_type_adapter

_EVENT_ADAPTER: TypeAdapter[Event] = defer_type_adapter(Event)
CALL_RECORDS_FIELD = "uncited"
"""The field of a stored answer that holds the records of its tool calls, whether cited or not.

The records decide who may see the answer. Events never contain this field.
"""
FINDING_FIELD = "finding"
"""The field of a stored answer that holds what it found. Events never contain it either."""
_EXPIRED_ANSWER: dict[str, JsonValue] = {"answer": "", "limits": ["this answer has passed its retention"]}


class Outbox:
    """Reads conversation events from the outbox table."""

    def __init__(self, store: Store) -> None:
        self._store = store

    def list_conversation_events(
        self, conversation: str, after_id: int = 0, *, limit: int = 100
    ) -> list[tuple[int, Event]]:
        """Return up to `limit` events of one conversation after `after_id`, oldest first, as (id, event)."""
        query = select(outbox).where(outbox.c.conversation == conversation, outbox.c.id > after_id)
        with self._store.read() as connection:
            rows = connection.execute(query.order_by(outbox.c.id).limit(limit)).all()
            return [
                (row.id, event)
                for row, event in zip(rows, _load_events_with_answers(connection, rows), strict=True)
            ]

    def list_unread_events(self, reader: str, *, limit: int = 100) -> list[tuple[int, str, Event]]:
        """Return up to `limit` events, of any conversation, that `reader` has not read yet.

        They are oldest first, each as (id, conversation, event).
        """
        cursor_query = select(cursor.c.seq).where(cursor.c.name == _format_cursor_name(reader))
        with self._store.read() as connection:
            after_id = connection.execute(cursor_query).scalar() or 0
            rows = connection.execute(
                select(outbox).where(outbox.c.id > after_id).order_by(outbox.c.id).limit(limit)
            ).all()
            events = _load_events_with_answers(connection, rows)
        return [(row.id, row.conversation, event) for row, event in zip(rows, events, strict=True)]

    def mark_events_read(self, reader: str, last_event_id: int, timestamp: str) -> None:
        """Record that `reader` has read all events up to `last_event_id`."""
        with self._store.write() as connection:
            connection.execute(delete(cursor).where(cursor.c.name == _format_cursor_name(reader)))
            connection.execute(
                insert(cursor).values(name=_format_cursor_name(reader), seq=last_event_id, at=timestamp)
            )


def remove_internal_fields(stored_answer: dict[str, JsonValue]) -> dict[str, JsonValue]:
    return {
        key: value for key, value in stored_answer.items() if key not in (CALL_RECORDS_FIELD, FINDING_FIELD)
    }


def _load_events_with_answers(connection: Connection, rows: Sequence[Row[Any]]) -> list[Event]:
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
    answers = {row.id: remove_internal_fields(row.answer) for row in turn_rows}
    return [
        event
        if (turn_id := _get_referenced_turn_id(event)) is None
        else AnswerEvent(answer=answers.get(turn_id) or _EXPIRED_ANSWER)
        for event in events
    ]


def _get_referenced_turn_id(event: Event) -> int | None:
    if not isinstance(event, AnswerEvent) or event.answer.keys() != {TURN_FIELD}:
        return None
    turn_id = event.answer[TURN_FIELD]
    return turn_id if isinstance(turn_id, int) else None


def _format_cursor_name(reader: str) -> str:
    return f"outbox:{reader}"
