"""Decides who may open a stored turn from outside its conversation. Its evidence has readers of its own.

Threat: memory carries a direct message, a private channel or an unshared page to other people.
Mechanism: a turn stays where it was asked, unless its channel was public or its owner has shared it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from sqlalchemy import ColumnElement, exists, func

from interlock.agent.answers.turns import STOPPED_KEY_PREFIX
from interlock.core.store.tables import share, turn

if TYPE_CHECKING:
    from interlock.agent.intake.model import Question
    from interlock.core.identity import Principal

# No read shows which namespaces a stopped question is about, so sharing leaves it out.
_IS_STOPPED = func.coalesce(turn.c.key, "").startswith(STOPPED_KEY_PREFIX)
_IS_SHARED = (
    exists().where(share.c.conversation == turn.c.conversation, share.c.last_turn >= turn.c.id) & ~_IS_STOPPED
)
IS_OPEN_TO_ALL: ColumnElement[bool] = turn.c.question_fields["is_public"].as_boolean() | _IS_SHARED


def build_reader_condition(reader: Principal) -> ColumnElement[bool]:
    """Select the turns that one reader may open. A triage owns none, because it serves many channels."""
    if reader.kind != "person":
        return IS_OPEN_TO_ALL
    return IS_OPEN_TO_ALL | (turn.c.principal == reader.id)


def build_answer_condition(question: Question) -> ColumnElement[bool]:
    """Select the turns that everybody who gets the question's answer may open."""
    if not (question.shared or question.channel):
        return build_reader_condition(question.principal)
    if question.principal.kind != "person":  # Private words would hide a finding from the incident's readers.
        return IS_OPEN_TO_ALL
    is_same_channel: ColumnElement[bool] = turn.c.question_fields["channel"].as_string() == question.channel
    return IS_OPEN_TO_ALL | is_same_channel
