"""Defines the event that ends a question's stream."""

from __future__ import annotations

from typing import Literal

from interlock.agent.answers.answer import Answer
from interlock.core.messaging.events import Event
from interlock.core.strict_model import StrictModel


class AnswerEvent(StrictModel):
    """The finished answer."""

    type: Literal["answer"] = "answer"
    answer: Answer


TurnEvent = Event | AnswerEvent
