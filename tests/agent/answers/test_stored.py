"""A stored answer keeps its private records to itself, and a damaged one fails closed."""

import json

import pytest

from evals.places import ROOT
from interlock.agent.access.visibility.audience import can_open_turn
from interlock.agent.answers.events import AnswerEvent
from interlock.agent.answers.stored import UNREADABLE_TEXT, parse_stored_answer
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import Question
from interlock.core.identity import Principal

BO = Principal("local:bo")
RECORD = {
    "answer": "The safe is locked.",
    "uncited": [{"tool": "kubernetes_get", "args": {"namespace": "vault"}}],
    "finding": {"symptom": "vault is down"},
}


def test_the_json_of_a_stored_answer_has_no_private_record():
    answer = parse_stored_answer(RECORD)
    assert (answer.calls[0].args, answer.finding.symptom) == ({"namespace": "vault"}, "vault is down")
    assert "vault" not in answer.model_dump_json() + AnswerEvent(answer=answer).model_dump_json()


@pytest.mark.parametrize(
    "damaged_record",
    [
        RECORD | {"uncited": "lost"},
        RECORD | {"uncited": [7]},
        RECORD | {"uncited": [{"tool": "kubernetes_get", "reads": 7}]},
        RECORD | {"evidence": "lost"},
        RECORD | {"finding": {"onset": "soon"}},
        ["The safe is locked."],
    ],
)
def test_a_damaged_answer_is_shared_with_nobody_and_its_conversation_goes_on(opened, damaged_record):
    runtime = opened()
    for record in ({"answer": "Hello."}, damaged_record):
        runtime.conversations.add_turn(Turn("cv_1", "why?", record), runtime.principal)
    turns = runtime.conversations.list_recent_turns("cv_1", runtime.principal)
    assert [turn.answer.answer for turn in turns] == ["Hello.", UNREADABLE_TEXT]
    assert [can_open_turn(runtime, BO, turn) for turn in turns] == [True, False]
    assert runtime.conversations.find_turn_by_reference(turns[1].reference) == turns[1]
    *_, event = runtime.ask(Question("why is web failing in shop?", runtime.principal, "cv_1"))
    assert event.answer.answer and "safe is locked" not in json.dumps(event.model_dump(mode="json"))


def test_no_surface_reads_the_json_of_a_turn():
    assert [path for path in (ROOT / "surfaces").rglob("*.py") if ".answer_json" in path.read_text()] == []
