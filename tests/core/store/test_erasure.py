"""A person who is forgotten is found in no thread, no incident and no delivery; one on hold stays in all of them."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest
from sqlalchemy import insert

from interlock.agent.incidents.store import IncidentStore
from interlock.core.clock import FixedClock
from interlock.core.errors import NotFound, PolicyDenied, Unauthenticated
from interlock.core.identity.tokens import Tokens
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.inbox import Inbox, NewDelivery
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store import Store
from interlock.core.store.retention import Retention
from interlock.core.store.tables import incident, metadata

AT = datetime(2026, 4, 18, 10, 50, tzinfo=UTC)
ANA, BO = ("person:ana", "slack:T1/UANA"), ("person:bo", "slack:T1/UBO")


def filled(store: Store) -> str:
    """Two people in one thread, in an incident and in the inbox; Ana alone in a direct message."""
    threads = ThreadStore(store, FixedClock(AT))
    shared, alone = (
        threads.get_or_create_conversation(Thread("C1", "1.1")),
        threads.get_or_create_conversation(Thread("DANA", "2.2")),
    )
    threads.record_speaker(shared, ANA)
    ThreadStore(store, FixedClock(AT + timedelta(seconds=1))).record_speaker(shared, BO)
    threads.record_speaker(alone, ANA)
    threads.claim_message_post("answer", Thread("DANA", "2.2"))
    threads.mark_post_sent("answer", "2.3")
    inbox = Inbox(store, FixedClock(AT), "one")
    bodies = {"ana": {"user": "UANA"}, "bo": {"user": "UBO"}, "of ana": {"user": "UBO", "author": "UANA"}}
    inbox.store_new_deliveries([NewDelivery(key, "question", body) for key, body in bodies.items()])
    inbox.request_delivery_stop("bo", "UANA")
    kept = IncidentStore(store, FixedClock(AT))
    values = {"state": "resolved", "opened_at": AT.isoformat(), "joined_at": AT.isoformat(), "cluster": "c", "severity": "", "title": "t", "care": "triage", "channel": "", "triages": 0, "conversation": "", "brief": "", "problem": "", "namespaces": [], "replies": 0}  # fmt: skip
    with store.write() as connection:
        connection.execute(insert(incident).values(id="inc_1", **values))
        fix = {"text": "rolled back", "source": "person", "principal": "person:ana, person:bo"}
        kept.update_fields(connection, "inc_1", fix=fix)
        kept.add_timeline_event(connection, "inc_1", "fixed", "rolled back", "person:ana, person:bo")
    return shared


def everything(store: Store) -> str:
    """All that the database holds."""
    with store.read() as connection:
        rows = [connection.execute(table.select()).all() for table in metadata.sorted_tables]
    return repr(rows)


def test_a_person_goes_from_threads_incidents_and_the_inbox_and_others_stay(either_store: Store) -> None:
    shared = filled(either_store)
    gone = Retention(either_store, FixedClock(AT)).erase_person_data("person:ana")
    assert gone.ids == {*ANA}  # the Slack id is known by what they said in a thread
    assert "ANA" not in everything(either_store).upper()
    threads, clock = ThreadStore(either_store, FixedClock(AT)), FixedClock(AT)
    assert threads.list_speakers(shared) == BO
    assert threads.find_conversation_id(Thread("C1", "1.1")) == ""
    incident = IncidentStore(either_store, clock).get("inc_1")
    assert incident.fix and (incident.fix["principal"], incident.events[0].principal) == (
        "person:bo",
        "person:bo",
    )
    assert Inbox(either_store, clock, "two").count_unfinished_deliveries() == 1


def test_the_tokens_of_a_forgotten_person_end(either_store: Store) -> None:
    tokens = Tokens(either_store, FixedClock(AT))
    gone, kept = (
        tokens.create(who, scopes=["read"], lifetime=timedelta(days=1))[0]
        for who in ("person:ana", "person:bo")
    )
    Retention(either_store, FixedClock(AT)).erase_person_data("person:ana")
    assert tokens.verify_token(kept, "http")[0].id == "person:bo"
    with pytest.raises(Unauthenticated):
        tokens.verify_token(gone, "http")
    assert "person:ana" not in everything(either_store)


def test_what_is_old_goes_unless_somebody_in_it_is_held(either_store: Store) -> None:
    shared = filled(either_store)
    later = FixedClock(AT + timedelta(days=100))
    kept = Retention(either_store, later)
    number = kept.place_legal_hold("person:ana", "case 4711", "local:law").id
    with pytest.raises(PolicyDenied, match="legal hold"):
        kept.erase_person_data("person:ana")
    kept.delete_expired_rows(90)
    assert ThreadStore(either_store, later).list_speakers(shared) == (*ANA[:1], *BO[:1], *ANA[1:], *BO[1:])
    assert IncidentStore(either_store, later).get("inc_1").fix
    kept.release_legal_hold(number)
    kept.delete_expired_rows(90)
    assert ThreadStore(either_store, later).list_speakers(shared) == ()
    with pytest.raises(NotFound):
        IncidentStore(either_store, later).get("inc_1")
    assert Inbox(either_store, later, "two").count_unfinished_deliveries() == 0
