"""Selects the turns of a shared conversation that a question may continue."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import dropwhile

from interlock.agent.access.visibility.audience import (
    VisibilityServices,
    can_all_see_call_results,
    can_see_answer,
)
from interlock.agent.access.visibility.call_records import append_call_record
from interlock.agent.access.visibility.places import build_place_call, list_answer_places
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import Question, read_stored_question
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.clock import parse_time


def select_earlier_turns(
    runtime: VisibilityServices, question: Question, turns: Sequence[Turn]
) -> list[Turn]:
    asker = question.principal
    if question.alert and asker.surface == TRIAGE_SURFACE:
        if recurred_at := question.recurred_at:
            turns = [turn for turn in turns if parse_time(turn.at) >= recurred_at]
        # The first finding is for all readers of the incident, so it gets nobody's words.
        turns = list(dropwhile(lambda turn: turn.principal != asker.id, turns))
    turns = [_add_missing_place(runtime, turn) for turn in turns]
    return [turn for turn in turns if _can_continue_turn(runtime, question, turn)]


def _can_continue_turn(runtime: VisibilityServices, question: Question, turn: Turn) -> bool:
    asker = question.principal
    if question.group_reader and not can_see_answer(runtime, question.group_reader, turn.answer):
        return False
    if turn.principal != asker.id or asker.audience:
        return can_see_answer(runtime, asker, turn.answer)
    return not asker.channel or can_all_see_call_results(runtime, [asker], list_answer_places(turn.answer))


def _add_missing_place(runtime: VisibilityServices, turn: Turn) -> Turn:
    """Version 0.6 stored the place of a Slack message only beside its question."""
    question = read_stored_question(turn)
    is_private = turn.key.startswith("slack:") and question.channel and not question.is_public
    if not is_private or list_answer_places(turn.answer):
        return turn
    place_call = build_place_call(runtime, question.channel, turn.principal)
    return replace(turn, answer_json=append_call_record(turn.answer_json, place_call))
