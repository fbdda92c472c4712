"""The offer of tools, paging, the repair round, a cheaper checker, follow-ups, drafts and thought signatures."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest

from interlock.agent.answers.events import AnswerEvent
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.checking.repair import check_and_repair_answer
from interlock.agent.llm.checking.statements import StatementChecker
from interlock.agent.llm.draft import Draft
from interlock.agent.llm.evidence_text import PageArgs, format_evidence_for_model, format_evidence_page
from interlock.agent.runtime import Runtime
from interlock.core.evidence.model import Evidence, EvidenceId
from interlock.core.messaging.events import Event, StatusEvent, TextEvent
from interlock.core.redaction import Redactor
from interlock.core.text.truncation import truncate_middle_lines
from tests.fakes import model_protocols
from tests.fakes.http_service import Reply as HttpReply
from tests.fakes.http_service import Request as HttpRequest
from tests.fakes.http_service import served
from tests.fakes.openai_server import Json, Reply, ToolCall, serving

Open = Callable[..., Runtime]
QUESTION = "which deployments are there?"
LIST = ToolCall.of("kubernetes_list", kind="deployments")
PODS = Evidence(
    EvidenceId("a"),
    "kubernetes_list",
    {},
    "table",
    "",
    "NAME  RESTARTS\ncart-1  14\nweb-1  0",
    datetime(2026, 3, 1, tzinfo=UTC),
    "ana",
)


def answer_of(events: Iterator[Event]) -> Json:
    return next(event.answer.model_dump(mode="json") for event in events if isinstance(event, AnswerEvent))


def results(request: Json) -> list[str]:
    return [message["content"] for message in request["messages"] if message["role"] == "tool"]


def in_free_words(request: Json) -> Reply:
    """Lists, answers with a false number, mends it when told, and agrees as a reader."""
    if not request.get("tools"):
        return Reply("1. holds")
    if not results(request):
        return Reply("Plan: list them; answer", calls=(LIST,))
    mends = "failed the check" in request["messages"][-1]["content"]
    return Reply(f"The shop runs {'just' if mends else '77 of'} cart-api {results(request)[0].split()[0]}.")


def test_a_tool_that_others_cover_is_hidden_and_can_be_called(opened: Open) -> None:
    def script(request: Json) -> Reply:
        return Reply("Note: done.") if results(request) else Reply(calls=(ToolCall.of("kubernetes_summary"),))

    with serving(script) as fake:
        answer_of(opened(model="openai:t", base_url=fake.url).ask(QUESTION))
    tools = fake.requests[0]["tools"]
    assert "kubernetes_summary" not in str(tools) and '"cluster"' not in json.dumps(tools)
    assert re.match(r"\[E\d+\] kubernetes_summary", results(fake.requests[1])[0])


def test_a_false_sentence_is_mended_once_and_the_draft_comes_before_the_last_call(opened: Open) -> None:
    with serving(in_free_words) as fake, serving(in_free_words) as cheap:
        models = {"openai:small": {"url": cheap.url}}
        runtime = opened(model="openai:t", base_url=fake.url, check_model="openai:small", models=models)
        seen = [(event, len(cheap.requests)) for event in runtime.ask(QUESTION)]
    answer = answer_of(event for event, _ in seen)
    assert (answer["brief"], answer["claims"][0]["verified"]) == ("The shop runs just cart-api.", True)
    assert "No evidence and no calculation gives `77`" in fake.requests[-1]["messages"][-1]["content"]
    assert (len(fake.requests), len(cheap.requests)) == (3, 2)
    assert "kubernetes_list(kind=deployments)" in cheap.requests[0]["messages"][1]["content"]
    assert [readings for event, readings in seen if isinstance(event, TextEvent)] == [0]
    assert (StatusEvent(text="plan: list them; answer", by_model=True), 0) in seen


def test_without_repair_the_sentence_is_marked(opened: Open) -> None:
    with serving(in_free_words) as fake:
        answer = answer_of(opened(model="openai:t", base_url=fake.url, repair=False).ask(QUESTION))
    assert answer["brief"].startswith("unverified: The shop runs 77")
    assert [bool(request.get("tools")) for request in fake.requests] == [True, True, False]


@pytest.mark.parametrize(
    "again", ["cart-1 keeps dying [E1].", "Note: nothing.", "web-1 has 99 restarts [E1].", ""]
)
def test_a_repair_cannot_launder_a_sentence_or_empty_the_answer(again: str) -> None:
    evidence, verdicts, told = EvidenceList(), iter(["1. no: it restarts", "1. holds"]), []
    evidence.add(PODS)
    reply = check_and_repair_answer(
        "cart-1 keeps dying [E1].",
        StatementChecker(evidence, lambda _: next(verdicts)),
        lambda why: told.append(why) or again,
    )
    assert reply.text == "unverified: cart-1 keeps dying [E1]."
    assert len(told) == 1 and "it restarts" in told[0]


def test_a_follow_up_cites_earlier_evidence(opened: Open) -> None:
    def script(request: Json) -> Reply:
        earlier = re.search(r"(\[E\d+\]) kubernetes_list: table, read at", request["messages"][-1]["content"])
        return Reply(f"The shop has but cart-api {earlier[1]}.") if earlier else in_free_words(request)

    with serving(script) as fake:
        runtime = opened(model="openai:t", base_url=fake.url)
        first = answer_of(runtime.ask(QUESTION))
        second = answer_of(runtime.ask("only that one?", continued=True))
    assert (second["usage"]["tool_calls"], second["claims"][0]["verified"]) == (0, True)
    assert second["evidence"][0]["ref"] == first["evidence"][0]["ref"]


def test_what_was_cut_can_be_paged_to_its_end() -> None:
    lines = [f"line {number} {'x' * 90}" for number in range(1, 601)]
    item = replace(PODS, text=truncate_middle_lines("\n".join(lines)).text, uncut="\n".join(lines))
    shown = format_evidence_for_model("E1", item)
    read = set(shown.split("\n"))
    while more := re.search(r"from_line=(\d+)", shown):
        shown = format_evidence_page("E1", item, PageArgs(id="E1", from_line=int(more[1])))
        read |= set(shown.split("\n"))
    assert read >= set(lines)
    assert "1 of 600 lines" in format_evidence_page("E1", item, PageArgs(id="E1", contains="LINE 300 "))


@pytest.mark.parametrize("size", [1, 3, 7, 1000])
def test_a_draft_is_redacted_however_the_stream_is_cut(size: int) -> None:
    text = "It failed. It logs in at postgres://shop:hunter2hunter2@db/shop now.\n```\npassword:\n  x\n```\nThe end"
    events: list[Any] = []
    draft = Draft(Redactor().clean_text, events.append)
    for start in range(0, len(text), size):
        draft.append_chunk(text[start : start + size])
    assert events[0].text.startswith("It failed. ")
    draft.flush_remaining_text()
    shown = "".join(event.text for event in events)
    assert shown == Redactor().clean_text(text) and "hunter2" not in shown


@pytest.mark.parametrize("stream", [True, False])
def test_a_thought_signature_goes_back_with_its_call(opened: Open, stream: bool) -> None:
    """As ai.google.dev/gemini-api/docs/thought-signatures describes the OpenAI-compatible API."""
    signed = {"extra_content": {"google": {"thought_signature": "c2lnbmVk"}}}
    function = {"name": LIST.name, "arguments": LIST.arguments}

    def gateway(request: HttpRequest) -> HttpReply:
        calls = [call for one in json.loads(request.body)["messages"] for call in one.get("tool_calls", ())]
        if any(call.get("extra_content") != signed["extra_content"] for call in calls):
            return HttpReply(400, b'{"error": {"message": "Function call is missing a thought_signature"}}')
        call = {"index": 0, "id": "call_1", "type": "function", "function": function, **signed}
        message = {"role": "assistant", **({"content": "Note: done."} if calls else {"tool_calls": [call]})}
        choice = {"index": 0, "delta" if stream else "message": message, "finish_reason": "stop"}
        body = json.dumps({"id": "1", "created": 1, "model": "gemini", "choices": [choice]})
        kind = model_protocols.ChatCompletions.content_type if stream else "application/json"
        return HttpReply(
            200, (f"data: {body}\n\ndata: [DONE]\n\n" if stream else body).encode(), {"content-type": kind}
        )

    with served(gateway) as url:
        models = {"openai:gemini": {"url": f"{url}/v1", "stream": stream}}
        answer = answer_of(opened(model="openai:gemini", models=models).ask(QUESTION))
    assert (answer["mode"], answer["usage"]["tool_calls"]) == ("openai:gemini", 1)


CALL_AS_TEXT = '{"name": "kubernetes_list", "arguments": {"kind": "deployments"}}'


@pytest.mark.parametrize(
    "text",
    [
        CALL_AS_TEXT,
        f"<tool_call>\n{CALL_AS_TEXT}\n</tool_call>",
        f"```json\n[{CALL_AS_TEXT.replace('arguments', 'parameters')}]\n```",
    ],
)
def test_a_call_that_a_model_writes_as_text_is_made(opened: Open, text: str) -> None:
    with serving(lambda request: Reply("Note: done." if results(request) else text)) as fake:
        answer_of(opened(model="openai:t", base_url=fake.url).ask(QUESTION))
    assert "cart-api" in results(fake.requests[1])[0] and fake.refused == []


def test_a_broken_call_in_the_text_is_a_failure_of_the_model_and_not_the_answer(opened: Open) -> None:
    with serving(lambda _: Reply(CALL_AS_TEXT[:-5])) as fake:
        answer = answer_of(opened(model="openai:t", base_url=fake.url, retries=0).ask(QUESTION))
    assert answer["mode"] == "built-in" and "kubernetes_list" not in answer["brief"]


def test_the_work_of_streaming_grows_no_faster_than_the_text() -> None:
    def count_redacted_characters(line_count: int) -> int:
        lengths, events = [], []

        def redact(text: str) -> str:
            lengths.append(len(text))
            return text

        draft = Draft(redact, events.append)
        lines = [f"line {number} of a very long answer\n" for number in range(line_count)]
        for line in lines:
            draft.append_chunk(line)
        draft.flush_remaining_text()
        assert "".join(event.text for event in events) == "".join(lines)
        return sum(lengths)

    assert count_redacted_characters(5_000) < 10 * count_redacted_characters(500)
