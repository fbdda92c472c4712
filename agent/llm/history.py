"""Turns the earlier turns of a conversation into model messages, and says what it leaves out.

A finished turn becomes its question and its answer. Its reasoning is not stored, because it cannot be redacted,
so no signature binds one question to another. The user's words stay, because they hold instructions.
Old answers go in blocks, so that most requests begin like the one before and the provider's cache applies.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from langchain_core.messages import AIMessage, AnyMessage, HumanMessage

from interlock.agent.answers.citations.sentences import strip_citations
from interlock.agent.answers.turns import Turn
from interlock.agent.llm.messages import OMITTED_ANSWER
from interlock.core.redaction.marker_numbers import remove_counted_numbers
from interlock.core.store.conversations import FIRST_CONTEXT_TURNS, LAST_CONTEXT_TURNS
from interlock.core.text.wording import shorten_with_ellipsis

_MIN_ANSWERS = 6
_ANSWERS_PER_BLOCK = 5
_MAX_OLD_QUESTIONS_LENGTH = 32_000


@dataclass(frozen=True)
class History:
    """The messages of the earlier turns. The notices are for the user and the model."""

    messages: list[AnyMessage]
    notices: list[str]


def build_history(turns: Sequence[Turn], name_speaker: Callable[[str], str] = lambda _: "") -> History:
    """Build the messages. Answers lose their citations, because display ids restart with each question."""
    all_questions = [name_speaker(turn.principal) + remove_counted_numbers(turn.question) for turn in turns]
    old_count = max(len(turns) - _MIN_ANSWERS, 0) // _ANSWERS_PER_BLOCK * _ANSWERS_PER_BLOCK
    old_questions = all_questions[:old_count]
    max_length = _MAX_OLD_QUESTIONS_LENGTH
    while sum(min(len(question), max_length) for question in old_questions) > _MAX_OLD_QUESTIONS_LENGTH:
        max_length //= 2
    messages: list[AnyMessage] = []
    for question in old_questions:
        messages += [HumanMessage(shorten_with_ellipsis(question, max_length)), AIMessage(OMITTED_ANSWER)]
    for turn, question in zip(turns[old_count:], all_questions[old_count:], strict=True):
        answer = strip_citations(turn.answer.answer or "(no answer)")
        messages += [HumanMessage(question), AIMessage(remove_counted_numbers(answer))]
    if not old_count:
        return History(messages, [])
    questions = "the earlier questions"
    if len(turns) >= FIRST_CONTEXT_TURNS + LAST_CONTEXT_TURNS:
        questions = f"the first {FIRST_CONTEXT_TURNS} and the last {LAST_CONTEXT_TURNS} questions"
    if max(map(len, old_questions)) > max_length:
        questions += f" (old ones cut at {max_length:,} characters)"
    answer_count = len(turns) - old_count
    return History(
        messages,
        [f"a long conversation: the model gets {questions}, but only the last {answer_count} answers"],
    )
