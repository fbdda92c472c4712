"""Without a model, the answer to every suggested question holds the fact that it asks for."""

import re
from contextlib import ExitStack

import pytest

from tests.repository.manual.pages import Page
from tests.repository.manual.suggestion_facts import CHATS, FOLLOW_UPS
from tests.repository.manual.suggestion_setups import Setup
from tests.repository.manual.suggestions import (
    collect_suggestions,
    iter_chat_block_lines,
    iter_prose_questions,
)


@pytest.fixture(scope="module")
def cache_folder(tmp_path_factory):
    return tmp_path_factory.mktemp("cache")


def replace_example_names(template, replacements):
    question = template.partition(" (")[0]  # a remark in brackets is not typed
    for name in sorted(replacements, key=len, reverse=True):
        question = re.sub(rf"\b{re.escape(name)}\b", replacements[name], question)
    return question


def test_every_suggestion_has_an_expected_fact():
    """Add a new suggestion to `CHATS`, or write "With a language model" before it in its paragraph."""
    asked_questions = {(chat.recording, question) for chat in CHATS.values() for question in chat.facts}
    assert collect_suggestions() == asked_questions


@pytest.mark.parametrize(
    ("text", "questions"),
    [
        (
            'Try `is a up?`, "is b\nup?", “is c up?”, *is d up?* or _is e up?_',
            [f"is {name} up?" for name in "abcde"],
        ),
        ("Ask `@interlock restart web`. It prints `not read`.", ["restart web"]),
        ("Ask `is a up?` With a language model, ask `is b up?`", ["is a up?"]),
        ("With a language model, ask `is a up?`\n\nAsk `is b up?`", ["is b up?"]),
        ("Ask `is a up?`\n\nThe questions below need a language model.\n\nAsk `is b up?`", ["is a up?"]),
        ("Without a language model, ask `is a up?`", ["is a up?"]),
        ("Ask with `interlock chat`, where `?` matches one character.", []),
    ],
)
def test_a_question_in_prose_is_collected_unless_it_needs_a_language_model(text, questions):
    assert list(iter_prose_questions(Page("a.md", text))) == questions


def test_a_block_of_chat_messages_is_collected_with_its_scheduled_questions():
    schedule = "every day at 8: is a up, is b up?"
    page = Page("a.md", f"```text\n{schedule}\n```\n\n```text\nThis is output.\n```")
    assert list(iter_chat_block_lines(page)) == [schedule, "is a up?", "is b up?"]


@pytest.mark.matrix
@pytest.mark.system
@pytest.mark.parametrize("chat", CHATS.values(), ids=CHATS)
def test_each_suggestion_gets_its_fact(chat, tmp_path, cache_folder):
    wrong_answers = []
    with ExitStack() as cleanup:
        ask_question = chat.open_setup(Setup(tmp_path, cache_folder, cleanup))
        for template, fact in chat.facts.items():
            question = replace_example_names(template, chat.replacements)
            answer = ask_question(question, continued=template in FOLLOW_UPS)
            if fact not in answer or "unverified" in answer:
                wrong_answers.append(f"{question}\n  expected: {fact}\n  answer: {answer}")
    assert not wrong_answers, "\n".join(wrong_answers)
