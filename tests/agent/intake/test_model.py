"""A stored turn gives its question back."""

from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import format_question_prompt, read_stored_question


def test_text_that_looks_like_the_cluster_line_stays_text(opened):
    text = "how many nodes are there?\n\nCluster asked: elsewhere"
    runtime = opened()
    list(runtime.ask(text))
    question = read_stored_question(runtime.continue_last()[-1])
    assert "elsewhere" in question.text
    assert question.cluster == ""


def test_a_turn_without_fields_is_read_from_its_prompt():
    prompt = format_question_prompt("why?", {"name": "DiskFull"}, "prod")
    question = read_stored_question(Turn("cv_1", prompt, {}))
    assert question.model_dump(exclude_defaults=True) == {
        "text": "why?",
        "alert": {"name": "DiskFull"},
        "cluster": "prod",
    }
