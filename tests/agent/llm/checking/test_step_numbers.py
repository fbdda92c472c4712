"""The number of a step is no statement."""

import pytest

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.checking.outline import parse_answer_outline


def list_statements(text):
    return [placed.statement for placed in parse_answer_outline(text, EvidenceList()).statements]


@pytest.mark.parametrize(
    "template", ["**{}.** {}", "**{}. {}**", "### {}. {}", "- **Step {}.** {}", "__{})__ {}"]
)
@pytest.mark.parametrize("first_number", [1, 4])
def test_a_step_number_is_no_statement(template, first_number):
    steps = ["Drain the node.", "Restart the node."]
    text = "\n\n".join(template.format(*step) for step in enumerate(steps, first_number))
    assert [statement.text for statement in list_statements(text)] == steps


def test_a_bold_number_outside_a_sequence_is_still_checked():
    assert list_statements("**14.** That many pods crashed.")[0].text == "14."
