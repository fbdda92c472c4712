"""Stores the advice on a proposal, and loads it for the people who may read its evidence.

It is a turn of a conversation that belongs to no person, so it has the retention of every other answer.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Protocol

from pydantic import JsonValue, ValidationError

from interlock.agent.access.visibility.audience import can_all_see_answer
from interlock.agent.access.visibility.changes import ChangeVisibilityServices
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.advice.model import Advice
from interlock.agent.settings import AgentSettings
from interlock.approvals.record.advice_keys import ADVICE_KEY_PREFIX
from interlock.core.clock import parse_time
from interlock.core.errors import StoreFailed
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal

if TYPE_CHECKING:
    from interlock.approvals.record.changes import Change

_SURROUNDINGS_KEY_PREFIX = "surroundings:"
_OWNER = Principal("interlock:advice", kind="service")


class StoredAdviceServices(ChangeVisibilityServices, Protocol):
    """What storing and loading advice needs."""

    @property
    def limits(self) -> AgentSettings: ...
    @property
    def has_language_model(self) -> bool: ...


def has_stored_advice(runtime: StoredAdviceServices, change: Change) -> bool:
    return runtime.conversations.find_turn_by_delivery_key(ADVICE_KEY_PREFIX + change.digest) is not None


def store_advice(
    runtime: StoredAdviceServices, change: Change, conversation: str, record: dict[str, JsonValue]
) -> None:
    """Store a record with the field `advice` and its call records."""
    _store_once(runtime, Turn(conversation, change.id, record, key=ADVICE_KEY_PREFIX + change.digest))


def store_surroundings(
    runtime: StoredAdviceServices, change: Change, conversation: str, records: list[JsonValue]
) -> None:
    """Store records with a `title`, a `text` and their own call records."""
    key = _SURROUNDINGS_KEY_PREFIX + change.digest
    _store_once(runtime, Turn(conversation, change.id, {"surroundings": records}, key=key))


def load_advice(runtime: StoredAdviceServices, readers: Sequence[Principal], change: Change) -> Advice | None:
    """Return what to show beside a card that all readers may see. After the decision, only concerns are shown."""
    if not runtime.limits.advice or not change.digest:
        return None
    try:
        advice = _read_advice(runtime, readers, change)
    except StoreFailed, ValidationError:
        advice = Advice(state="unfinished", reason="it cannot be read from the database")
    if advice is None and runtime.has_language_model:
        advice = Advice(state="pending")
    return advice if advice and (advice.concerns or change.state == "PROPOSED") else None


def load_surroundings(runtime: StoredAdviceServices, reader: Principal, change: Change) -> dict[str, str]:
    """Return the text of each object or file that the reader may see, by its title."""
    turn = None
    with suppress(StoreFailed):
        turn = runtime.conversations.find_turn_by_delivery_key(_SURROUNDINGS_KEY_PREFIX + change.digest)
    records = JsonView(turn.answer_json if turn else {}).get_children("surroundings")
    return {
        record.get_text("title"): record.get_text("text")
        for record in records
        if can_all_see_answer(runtime, [reader], parse_stored_answer(record.raw))
    }


def _read_advice(
    runtime: StoredAdviceServices, readers: Sequence[Principal], change: Change
) -> Advice | None:
    turn = runtime.conversations.find_turn_by_delivery_key(ADVICE_KEY_PREFIX + change.digest)
    if turn is None:
        return None
    if not readers or not can_all_see_answer(runtime, readers, turn.answer):
        return Advice(state="hidden")
    advice = Advice.model_validate(turn.answer_json.get("advice"))
    return advice.model_copy(update={"written_at": parse_time(turn.at)})


def _store_once(runtime: StoredAdviceServices, turn: Turn) -> None:
    if runtime.conversations.find_turn_by_delivery_key(turn.key) is None:
        runtime.conversations.add_turn(turn, _OWNER)
