"""Sentences that a model writes in its own words: their facts are looked for, then sentence and lines are read again."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Any

import pytest

from interlock.agent.llm.checking.second_reading import (
    MAX_STATEMENTS,
    REVIEW_SYSTEM_PROMPT,
    ReadingItem,
    review_statements_with_model,
)
from interlock.agent.runtime import Runtime
from tests.fakes.openai_server import FakeOpenAI, Reply, Script, ToolCall, serving

pytestmark = pytest.mark.system

Json = dict[str, Any]
Open = Callable[..., Runtime]
DIAGNOSE = ToolCall.of("diagnose", namespace="shop", kind="deployment", name="cart-api")
FREE = "Memory is too tight: cart-api dies at its limit of {limit}."


@pytest.fixture
def shop(replay):
    """The recording in which cart-api crashes."""
    return replay


def held(items, read):
    verdicts = review_statements_with_model(items, read).verdicts
    return {index for index, verdict in enumerate(verdicts) if verdict and verdict.is_accepted}


def test_only_a_plain_holds_counts() -> None:
    doubts = [ReadingItem(f"sentence {number}") for number in range(1, 6)]
    said = "1. holds\n2: no\n3 - Holds\n4. holds\n4. no\n17. holds\nall the others hold"
    assert held(doubts, lambda _: said) == {0, 2}
    assert held(doubts, lambda _: "") == held(doubts, lambda _: "they all hold") == frozenset()


def test_the_reader_sees_each_sentence_with_its_own_lines_and_nothing_else() -> None:
    seen: list[str] = []
    held(
        [ReadingItem("one", evidence_lines=["a", "b"]), ReadingItem("two", evidence_lines=["c"])],
        lambda text: seen.append(text) or "",
    )
    assert seen == ["1. one\n   | a\n   | b\n2. two\n   | c"]
    held([], lambda _: pytest.fail("nothing to read"))


def test_more_sentences_than_are_read_stay_unverified() -> None:
    every = "\n".join(f"{number}. holds" for number in range(1, 200))
    assert held([ReadingItem("x")] * 150, lambda _: every) == frozenset(range(MAX_STATEMENTS))


def _answers(free: str, verdict: str) -> tuple[Script, list[str]]:
    """A model that looks, answers in free words and gives `verdict` when it is asked to read them again."""
    asked: list[str] = []

    def script(request: Json) -> Reply:
        first, last = request["messages"][0]["content"], request["messages"][-1]["content"]
        if first == REVIEW_SYSTEM_PROMPT:
            asked.append(str(last))
            return Reply(verdict)
        texts = [str(m["content"]) for m in request["messages"] if m["role"] == "tool"]
        return Reply(f"{free} [{texts[0][1 : texts[0].index(']')]}]") if texts else Reply(calls=(DIAGNOSE,))

    return script, asked


def _claims(opened: Open, answered: Callable[..., Json], fake: FakeOpenAI) -> Sequence[bool]:
    runtime = opened(
        environment={"OPENAI_API_KEY": "sk-test-0123456789abcdef"}, model="openai:t", base_url=fake.url
    )
    answer = answered(runtime.ask("why is cart-api in shop crash looping?"))
    assert answer["answer"].startswith("unverified: ") != answer["claims"][0]["verified"]
    return [claim["verified"] for claim in answer["claims"]]


@pytest.mark.parametrize(("verdict", "verified"), [("1. holds", True), ("1. no", False)])
def test_free_words_are_verified_where_facts_and_a_second_reading_agree(
    opened: Open, answered: Callable[..., Json], verdict: str, verified: bool
) -> None:
    script, asked = _answers(FREE.format(limit="256Mi"), verdict)
    with serving(script) as fake:
        assert _claims(opened, answered, fake) == [verified]
        assert fake.refused == []
    (text,) = asked
    assert re.search(r"^1\. Memory is too tight", text, re.MULTILINE) and "256Mi" in text.partition("|")[2]


def test_a_model_that_confirms_whatever_it_said_passes_no_number_that_is_not_there(
    opened: Open, answered: Callable[..., Json]
) -> None:
    script, asked = _answers(FREE.format(limit="999Mi"), "1. holds")
    with serving(script) as fake:
        assert _claims(opened, answered, fake) == [False]
    assert "V1. `999Mi` in statement 1" in asked[0]


@pytest.mark.parametrize(
    ("text", "has_diagnosis"), [(FREE.format(limit="256Mi"), True), ("The nodes look calm to me.", False)]
)
def test_the_reviewer_gets_the_commands_and_only_a_related_diagnosis(opened, text, has_diagnosis):
    def answer_with_command(request):
        if not request.get("tools"):
            return Reply("1 holds")
        if request["messages"][-1]["role"] == "user":
            return Reply(calls=(ToolCall.of("diagnose", namespace="shop"),))
        return Reply(f"{text} [E1]\n```sh\nkubectl get nodes\n```")

    with serving(answer_with_command) as server:
        list(opened(model="openai:t", base_url=server.url).ask("what is wrong in shop?"))
    review_prompt = server.requests[2]["messages"][-1]["content"]
    assert ("\nD.\n" in review_prompt) == has_diagnosis
    assert "| kubectl get nodes" in review_prompt
