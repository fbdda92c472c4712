"""Lists the answers of a chat thread that one member of its channel may see."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Protocol

from interlock.agent.access.interfaces import HasConversations
from interlock.agent.access.visibility.audience import VisibilityServices, can_see_answer
from interlock.agent.answers.turns import Turn
from interlock.core.identity import Principal


class ThreadAnswerServices(VisibilityServices, HasConversations, Protocol):
    """What reading a thread's answers needs."""


@dataclass(frozen=True)
class ThreadAnswers:
    """The visible turns, oldest first, and the number of those that the policy hides."""

    turns: tuple[Turn, ...]
    hidden_count: int


def load_thread_answers(runtime: ThreadAnswerServices, conversation: str, reader: Principal) -> ThreadAnswers:
    """Load the answers, without proposals of notes. The caller must know that the reader is in the channel.

    Raises Forbidden if the conversation is another person's and has no thread.
    """
    turns = runtime.conversations.list_context_turns(conversation, reader, shared=True)
    answer_turns = [turn for turn in turns if not turn.answer.note]
    visible_turns = tuple(turn for turn in answer_turns if can_see_answer(runtime, reader, turn.answer))
    return ThreadAnswers(visible_turns, hidden_count=len(answer_turns) - len(visible_turns))
