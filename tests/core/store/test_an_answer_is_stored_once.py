"""An answer lies in its turn alone; whoever reads the events of its conversation gets it whole."""

from __future__ import annotations

from datetime import UTC, datetime

from sqlalchemy import insert, text

from interlock.agent.answers.turns import Conversations, Turn
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from interlock.core.messaging.outbox import Outbox, StoredAnswerEvent
from interlock.core.store import Store, key_value
from interlock.core.store.tables import outbox

CLOCK = FixedClock(datetime(2026, 4, 18, tzinfo=UTC))
ANA = Principal("local:ana")
ANSWER = {"mode": "built-in", "answer": "because " * 5_000}


def test_the_event_of_an_answer_names_its_turn_and_reads_whole(either_store: Store) -> None:
    Conversations(either_store, CLOCK).add_turn(Turn("cv_1", "why?", dict(ANSWER)), ANA)
    with either_store.read() as connection:
        stored = str(connection.execute(text("SELECT event FROM outbox")).scalar_one())
    assert len(stored) < 100
    ((_, event),) = Outbox(either_store).list_events_after("cv_1", 0)
    assert event == StoredAnswerEvent(answer=dict(ANSWER))


def test_an_event_of_an_earlier_version_holds_its_answer_itself(either_store: Store) -> None:
    event = {"type": "answer", "answer": ANSWER}
    with either_store.write() as connection:
        connection.execute(insert(outbox).values(conversation="cv_1", at="2026", event=event))
    assert Outbox(either_store).list_conversation_events("cv_1")[0] == StoredAnswerEvent(answer=dict(ANSWER))


def test_an_answer_that_passed_its_retention_is_said_to_have_passed_it(either_store: Store) -> None:
    Conversations(either_store, CLOCK).add_turn(Turn("cv_1", "why?", dict(ANSWER)), ANA)
    with either_store.write() as connection:
        connection.execute(text("DELETE FROM turn"))
    (event,) = Outbox(either_store).list_conversation_events("cv_1")
    assert isinstance(event, StoredAnswerEvent)
    assert event.answer["limits"] == ["this answer has passed its retention"]


def test_what_is_noted_again_replaces_what_was(either_store: Store) -> None:
    for value in ({"a": [1, None]}, "x", None, "größer"):
        key_value.write_stored_value(either_store, "name", value)
        assert key_value.read_stored_value(either_store, "name") == value
