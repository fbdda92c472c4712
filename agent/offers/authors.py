"""Says whose words stand behind a stored turn and its offers. Where that is unknown, everyone who had spoken counts."""

from __future__ import annotations

from typing import Protocol

from interlock.agent.interfaces import HasConversations, HasStore
from interlock.agent.question.model import read_stored_question
from interlock.core.clock import SystemClock
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store.conversations import Turn

_SERVICE_PREFIX = "svc:"


class AuthorServices(HasStore, HasConversations, Protocol):
    """The stored turns and speakers."""


def is_service_id(principal_id: str) -> bool:
    return principal_id.startswith(_SERVICE_PREFIX)


def list_asker_ids(turn: Turn) -> frozenset[str]:
    """Return every id of the person who asked. It is empty for a turn of version 0.4 or earlier."""
    return frozenset(read_stored_question(turn).asker_ids)


def list_answer_authors(runtime: AuthorServices, turn: Turn) -> frozenset[str]:
    return frozenset(ThreadStore(runtime.store, SystemClock()).list_speakers_until(turn))


def load_offer_sources(runtime: AuthorServices, turn: Turn, offer_index: int) -> list[Turn] | None:
    """Return a turn of each person from whose words an offer follows, or None if that is unknown."""
    numbers = read_stored_question(turn).offer_sources.get(str(offer_index))
    if numbers is None:
        return None
    source_turns = [source for source in map(runtime.conversations.find_turn_by_number, numbers) if source]
    return [turn, *source_turns] if len(source_turns) == len(numbers) else None


def list_offer_authors(runtime: AuthorServices, turn: Turn, offer_index: int) -> frozenset[str]:
    """Return the ids that a press of this offer's button adds to the requesters."""
    speaker_ids = list_answer_authors(runtime, turn)
    source_turns = load_offer_sources(runtime, turn, offer_index)
    if source_turns is None:
        return speaker_ids
    service_ids = filter(is_service_id, speaker_ids)
    return frozenset([turn.principal, *service_ids]).union(*map(list_asker_ids, source_turns))
