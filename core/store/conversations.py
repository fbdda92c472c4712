"""Stores the turns of conversations and their outbox events. It holds only redacted text.

Threat: a user continues or writes into another user's conversation, and reads data that only the other user
may see.
Mechanism: a conversation belongs to the principal who started it. Reads and writes check the owner, and a
write does so inside its transaction.

A conversation in a chat thread has no single owner. The surface that knows the thread's members opens it with
`shared`, and agent/access/visibility/audience.py decides for each turn who may see it.
"""

from __future__ import annotations

import json
import secrets
from collections.abc import Collection
from dataclasses import dataclass, field
from datetime import timedelta
from hashlib import sha256
from typing import Any

from pydantic import JsonValue
from sqlalchemy import ColumnElement, Connection, Row, func, insert, select

from interlock.core.clock import Clock, parse_time
from interlock.core.errors import Forbidden, StoreAway
from interlock.core.formats.json_view import view_json
from interlock.core.principal import Principal
from interlock.core.store import Store
from interlock.core.store.postgres import lock_until_commit
from interlock.core.store.tables import TURN_FIELD, outbox, thread, turn, turn_subject
from interlock.core.store.text_search import match_all_words

_NEW_TURN_LOCK_KEY = 0x7475726E
_MAX_NUMBER_DIGITS = 10
MAX_CONVERSATION_ID_LENGTH = 64
INCIDENT_CONVERSATION_PREFIX = "cv_of_"
"""With an incident's id, it names that incident's conversation. Only its triage or its thread may start it."""
FIRST_CONTEXT_TURNS = 20
LAST_CONTEXT_TURNS = 80


@dataclass(frozen=True)
class StoredTurn:
    """One question, and its answer as the database holds it. agent/answers/turns.py gives the answer its type.

    `origins` records the clusters and sources whose data the turn may contain, or is None if that was not
    recorded. `number` and `at` are assigned when the turn is stored. `key` identifies the incoming chat
    message (the inbox delivery) that asked the question, or is '' if there is none. A delivery has one turn,
    however often it is processed. `principal` is the requester, and is set when the turn is read.
    """

    conversation: str
    question: str
    answer_json: dict[str, JsonValue]
    origins: dict[str, JsonValue] | None = None
    number: int = 0
    at: str = ""
    key: str = ""
    principal: str = ""
    question_fields: dict[str, JsonValue] | None = None
    """The text, alert and cluster that `question` combines. None in turns of version 0.2 and earlier."""
    subject_keys: tuple[str, ...] = field(default=(), compare=False)
    """The keys under which the turn is filed when it is stored. They are not read back."""

    @property
    def digest(self) -> str:
        """Tells this turn and its offers from whatever gets the same number after a restore or an erasure."""
        offers = view_json(self.answer_json).get_value("offers")
        identity = json.dumps([self.conversation, self.at, offers], sort_keys=True)
        return sha256(identity.encode()).hexdigest()[:16]

    @property
    def reference(self) -> str:
        """Names this turn outside the database, as in a button."""
        return format_turn_reference(self.number, self.digest)


def format_turn_reference(turn_number: int, digest: str) -> str:
    return f"{turn_number}-{digest}"


def generate_conversation_id() -> str:
    """Generate a globally unique conversation id."""
    return "cv_" + secrets.token_hex(8)


class TurnStore[TurnT: StoredTurn]:
    """Reads and writes conversation turns in the database."""

    turn_type: type[TurnT]

    def __init__(self, store: Store, clock: Clock) -> None:
        self._store = store
        self._clock = clock

    def add_turn(self, new_turn: TurnT, principal: Principal, *, shared: bool = False) -> None:
        """Store a finished turn (a question and its answer) and its outbox event in one transaction.

        Raises Forbidden if the conversation belongs to another principal; with `shared`, a conversation in a
        chat thread is exempt. Raises StoreFailed if nothing could be stored.
        """
        timestamp = self._clock.now().isoformat()
        try:
            self._insert_turn(new_turn, principal, timestamp, shared=shared)
        except StoreAway as error:
            if not getattr(error.__cause__, "connection_invalidated", False):
                raise
            # The connection was lost during the transaction, possibly during the commit. Wait for its end.
            with self._store.write() as connection:
                lock_until_commit(connection, _NEW_TURN_LOCK_KEY)
            is_same_turn = (turn.c.conversation == new_turn.conversation) & (turn.c.at == timestamp)
            if self._find_newest_matching_turn(is_same_turn) is None:
                self._insert_turn(new_turn, principal, timestamp, shared=shared)

    def _insert_turn(self, new_turn: TurnT, principal: Principal, timestamp: str, *, shared: bool) -> None:
        with self._store.write() as connection:
            lock_until_commit(connection, _NEW_TURN_LOCK_KEY)
            _require_conversation_owner(connection, new_turn.conversation, principal, shared=shared)
            turn_number = connection.execute(
                insert(turn)
                .values(
                    conversation=new_turn.conversation,
                    principal=principal.id,
                    at=timestamp,
                    question=new_turn.question,
                    answer=new_turn.answer_json,
                    origins=new_turn.origins,
                    key=new_turn.key or None,
                    question_fields=new_turn.question_fields,
                )
                .returning(turn.c.id)
            ).scalar_one()
            if subject_rows := [{"subject": key, "turn": turn_number} for key in new_turn.subject_keys]:
                connection.execute(insert(turn_subject), subject_rows)
            _publish_answer_event(connection, new_turn.conversation, timestamp, turn_number)

    def list_recent_turns(
        self, conversation: str, principal: Principal, *, max_turns: int = 10, shared: bool = False
    ) -> list[TurnT]:
        """Return the last `max_turns` turns of a conversation, oldest first, or an empty list if it has none.

        Raises Forbidden if the conversation belongs to another principal; with `shared`, a conversation in a
        chat thread is exempt.
        """
        with self._store.read() as connection:
            _require_conversation_owner(connection, conversation, principal, shared=shared)
            return self._read_recent_turns(connection, conversation, max_turns)

    def list_context_turns(
        self, conversation: str, principal: Principal, *, shared: bool = False
    ) -> list[TurnT]:
        """Return the first and the last turns, which a follow-up builds on. Raises as `list_recent_turns`."""
        turns = self.list_recent_turns(conversation, principal, max_turns=LAST_CONTEXT_TURNS, shared=shared)
        if len(turns) < LAST_CONTEXT_TURNS:
            return turns
        first_turns = self.list_earliest_turns(
            conversation, last_turn_number=turns[0].number - 1, max_turns=FIRST_CONTEXT_TURNS
        )
        return [*first_turns, *turns]

    def list_turns_of_any_owner(self, conversation: str, *, max_turns: int) -> list[TurnT]:
        """Return the last turns, oldest first. The caller must decide who may see each turn."""
        with self._store.read() as connection:
            return self._read_recent_turns(connection, conversation, max_turns)

    def list_earliest_turns(self, conversation: str, *, last_turn_number: int, max_turns: int) -> list[TurnT]:
        """Return the oldest turns up to `last_turn_number`, from any requester.

        The caller must decide who may see each turn.
        """
        query = select(turn).where(turn.c.conversation == conversation, turn.c.id <= last_turn_number)
        with self._store.read() as connection:
            return [
                self._convert_row_to_turn(row)
                for row in connection.execute(query.order_by(turn.c.id).limit(max_turns))
            ]

    def find_turn_by_delivery_key(self, key: str) -> TurnT | None:
        """Return the turn that answered the inbox delivery with this key, or None if there is none yet."""
        return self._find_newest_matching_turn(turn.c.key == key)

    def find_latest_turn(self, conversation: str) -> TurnT | None:
        """Return the newest turn of a conversation, from any requester, or None if it has no turn.

        The calling surface must check who may see it.
        """
        return self._find_newest_matching_turn(turn.c.conversation == conversation)

    def find_turn_by_number(self, turn_number: int) -> TurnT | None:
        """Return the turn with this number, from any requester, or None if there is none.

        The calling surface must check who may see it.
        """
        return self._find_newest_matching_turn(turn.c.id == turn_number)

    def find_turn_by_reference(self, reference: str) -> TurnT | None:
        """Return exactly the turn that gave this reference, or None. The caller must check who may see it."""
        number = reference.partition("-")[0]
        is_number = number.isascii() and number.isdecimal() and len(number) < _MAX_NUMBER_DIGITS
        stored_turn = self.find_turn_by_number(int(number)) if is_number else None
        return stored_turn if stored_turn and stored_turn.reference == reference else None

    def list_latest_conversation_turns(self, principal: Principal, *, max_turns: int = 10) -> list[TurnT]:
        """Return the last `max_turns` turns of the principal's most recently active conversation.

        They are oldest first, and the list is empty if there is no conversation. Conversations in chat
        threads are excluded, because the principal may not continue other people's messages elsewhere.
        """
        with self._store.read() as connection:
            latest_conversation = connection.execute(
                select(turn.c.conversation)
                .where(turn.c.principal == principal.id)
                .where(turn.c.conversation.notin_(select(thread.c.conversation)))
                .order_by(turn.c.id.desc())
                .limit(1)
            ).scalar()
            return (
                self._read_recent_turns(connection, latest_conversation, max_turns)
                if latest_conversation
                else []
            )

    def has_recent_turn(self, principal: Principal, max_age: timedelta) -> bool:
        """Return whether the principal got an answer within this time, on any surface."""
        query = select(turn.c.at).where(turn.c.principal == principal.id).order_by(turn.c.id.desc()).limit(1)
        with self._store.read() as connection:
            answered_at = connection.execute(query).scalar()
        return answered_at is not None and self._clock.now() - parse_time(answered_at) <= max_age

    def list_recent_conversations(self, principal: Principal, *, max_conversations: int = 20) -> list[TurnT]:
        """Return the first turn of the principal's most recently active conversations."""
        return [first_turn for _, first_turn in self.search_conversations(principal, limit=max_conversations)]

    def search_conversations(
        self, principal: Principal, words: Collection[str] = (), *, before: int | None = None, limit: int
    ) -> list[tuple[int, TurnT]]:
        """Return the number of the newest turn, and the first turn, of conversations whose questions have all words.

        The most recently active conversation comes first. Conversations in chat threads are excluded.
        """
        newest_turn_id = func.max(turn.c.id)
        conditions = [func.count().filter(match_all_words([word], turn.c.question)) > 0 for word in words]
        turn_id_ranges = (
            select(func.min(turn.c.id).label("first"), newest_turn_id.label("newest"))
            .where(
                turn.c.principal == principal.id, turn.c.conversation.notin_(select(thread.c.conversation))
            )
            .group_by(turn.c.conversation)
            .having(*conditions, *([newest_turn_id < before] if before else []))
            .order_by(newest_turn_id.desc())
            .limit(limit)
            .subquery()
        )
        query = select(turn, turn_id_ranges.c.newest).join(
            turn_id_ranges, turn.c.id == turn_id_ranges.c.first
        )
        with self._store.read() as connection:
            rows = connection.execute(query.order_by(turn_id_ranges.c.newest.desc()))
            return [(row.newest, self._convert_row_to_turn(row)) for row in rows]

    def list_recent_questions(self, principal: Principal, *, max_questions: int = 500) -> list[str]:
        """Return the stored text of the principal's most recent questions, newest first."""
        query = select(turn.c.question).where(turn.c.principal == principal.id).order_by(turn.c.id.desc())
        with self._store.read() as connection:
            return list(connection.scalars(query.limit(max_questions)))

    def list_questions(self, conversations: Collection[str]) -> list[str]:
        """Return the questions of these conversations. The caller decides who may see them."""
        with self._store.read() as connection:
            return list(
                connection.scalars(select(turn.c.question).where(turn.c.conversation.in_(conversations)))
            )

    def _find_newest_matching_turn(self, condition: ColumnElement[bool]) -> TurnT | None:
        with self._store.read() as connection:
            row = connection.execute(
                select(turn).where(condition).order_by(turn.c.id.desc()).limit(1)
            ).first()
        return self._convert_row_to_turn(row) if row else None

    def _read_recent_turns(self, connection: Connection, conversation: str, max_turns: int) -> list[TurnT]:
        query = (
            select(turn)
            .where(turn.c.conversation == conversation)
            .order_by(turn.c.id.desc())
            .limit(max_turns)
        )
        rows = connection.execute(query).all()
        return [self._convert_row_to_turn(row) for row in reversed(rows)]

    def _convert_row_to_turn(self, row: Row[Any]) -> TurnT:
        return self.turn_type(
            row.conversation,
            row.question,
            row.answer,
            row.origins,
            row.id,
            row.at,
            key=row.key or "",
            principal=row.principal,
            question_fields=row.question_fields,
        )


def _require_conversation_owner(
    connection: Connection, conversation: str, principal: Principal, *, shared: bool = False
) -> None:
    thread_query = select(thread.c.conversation).where(thread.c.conversation == conversation)
    if shared and connection.execute(thread_query).first():
        return
    other_principal_conditions = turn.c.conversation == conversation, turn.c.principal != principal.id
    other_turn = connection.execute(select(turn.c.id).where(*other_principal_conditions).limit(1)).first()
    is_reserved = not shared and conversation.startswith(INCIDENT_CONVERSATION_PREFIX)
    own_turn_query = select(turn.c.id).where(turn.c.conversation == conversation).limit(1)
    if other_turn or (is_reserved and not connection.execute(own_turn_query).first()):
        raise Forbidden(
            f"conversation {conversation!r} belongs to another principal",
            hint="ask in a conversation of your own",
        )


def _publish_answer_event(connection: Connection, conversation: str, timestamp: str, turn_id: int) -> None:
    """Add an event that tells a conversation that a turn has its answer.

    Call this in the transaction that stores the turn.
    """
    # Use the form of an answer event, so that a replica of an earlier version can read the row.
    event: JsonValue = {"type": "answer", "answer": {TURN_FIELD: turn_id}}
    connection.execute(insert(outbox).values(conversation=conversation, at=timestamp, event=event))
