"""Says whose words could have shaped a stored answer."""

from __future__ import annotations

from typing import Protocol

from interlock.agent.access.interfaces import HasConversations, HasStore
from interlock.agent.answers.turns import Turn
from interlock.core.clock import SystemClock
from interlock.core.messaging.thread_store import ThreadStore

LEFT_OUT_TEXT = "left out, because people's unconfirmed words shaped it"
_SERVICE_PREFIX = "svc:"


class AuthorServices(HasStore, HasConversations, Protocol):
    """The stored turns and speakers."""


def is_service_id(principal_id: str) -> bool:
    return principal_id.startswith(_SERVICE_PREFIX)


def list_answer_authors(runtime: AuthorServices, turn: Turn) -> frozenset[str]:
    return frozenset(ThreadStore(runtime.store, SystemClock()).list_speakers_until(turn))
