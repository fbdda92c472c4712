"""Gives the turns of conversations a typed answer."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

from interlock.core.store.conversations import StoredTurn, TurnStore

if TYPE_CHECKING:
    from interlock.agent.answers.stored import StoredAnswer

STOPPED_KEY_PREFIX = "stopped:"


class Turn(StoredTurn):
    """One question and its answer, which is parsed at its first use."""

    @property
    def is_stopped(self) -> bool:
        """Whether its asker stopped the question, so that it has no answer and no evidence."""
        return self.key.startswith(STOPPED_KEY_PREFIX)

    @cached_property
    def answer(self) -> StoredAnswer:
        from interlock.agent.answers.stored import parse_stored_answer  # Most commands read no answer.

        return parse_stored_answer(self.answer_json)


class Conversations(TurnStore[Turn]):
    """Reads and writes turns."""

    turn_type = Turn
