"""A unit neither hides the end of a sentence nor turns a number into a name."""

from interlock.agent.answers.citations.sentences import split_sentences
from interlock.agent.answers.citations.values import extract_checkable_values


def test_a_sentence_can_end_with_a_unit_of_one_letter():
    sentences = split_sentences("It waits 30 s. Then it fails at 3 a.m. in zone b. again.")
    assert [sentence.text for sentence in sentences] == [
        "It waits 30 s.",
        "Then it fails at 3 a.m. in zone b. again.",
    ]


def test_a_number_with_a_separator_stays_whole_before_a_hyphen():
    values = extract_checkable_values("It scans the 600,000-row table.")
    assert [value.kind for value in values] == ["number"]
    assert values[0].text.startswith("600,000")
