"""What an earlier release has posted is not posted again after an upgrade."""

from alembic import command
from alembic.config import Config
from sqlalchemy import insert

from interlock.core.clock import SystemClock
from interlock.core.messaging.outbox import Outbox
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store import MIGRATIONS_DIR, tables


def test_the_cursor_and_the_posts_of_a_follow_up_are_carried_over(either_store):
    event = {"type": "proposal", "change": "chg-1", "state": "PROPOSED", "text": ""}
    turn = {
        "conversation": "c1",
        "principal": "ana",
        "question": "",
        "answer": {},
        "key": "follow:chg-1:gone",
    }
    rows = [
        *((tables.outbox, {"id": number, "conversation": "c1", "event": event}) for number in (1, 2, 3)),
        (tables.cursor, {"name": "outbox:slack", "seq": 2}),
        (tables.turn, {"id": 7, **turn}),
        (tables.posted, {"key": "follow-up:7", "channel": "COPS", "root": "1", "message": "2"}),
    ]
    config = Config()
    config.set_main_option("script_location", str(MIGRATIONS_DIR))
    with either_store.engine.begin() as connection:
        config.attributes["connection"] = connection
        command.downgrade(config, "r0029")
        for table, row in rows:
            connection.execute(insert(table).values(at="2026", **row))
        command.upgrade(config, "head")
    assert [entry.id for entry in Outbox(either_store).list_undelivered_events()] == [3]
    assert ThreadStore(either_store, SystemClock()).find_posted_message(turn["key"]).id == "2"
