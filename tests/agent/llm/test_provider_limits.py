"""A question survives a provider that throttles, pings, cuts a call or writes a malformed one."""

from __future__ import annotations

import json
import re
from contextvars import copy_context
from itertools import islice

import pytest
from langchain_core.messages import AIMessage

from interlock.agent.llm.corrections import CORRECTION_PROMPTS
from interlock.agent.llm.failures import (
    Failure,
    classify_provider_error,
    has_broken_off,
    is_output_truncated,
    parse_retry_delay,
)
from interlock.agent.llm.models import open_chat_model
from interlock.agent.llm.response_watch import CURRENT_WATCHER
from interlock.agent.llm.waiting import RetrySchedule
from interlock.agent.settings import AgentSettings
from interlock.core.messaging.events import StatusEvent
from tests.agent.llm.conftest import ENVIRONMENT
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import standing_in
from tests.support.model_settings import LIST, build_agent_section, list_then_answer

QUESTION = "which deployments are there?"


def ask_after_replies(opened, provider, first_replies, *, entry=None, **agent_settings):
    """Return the answer, the statuses and the server of a question whose model begins with these replies."""
    replies = iter(first_replies)
    with standing_in(lambda request: next(replies, None) or list_then_answer(request)) as server:
        section = build_agent_section(provider, server.url, **(entry or {}))
        events = list(opened(**section, **agent_settings).ask(QUESTION))
    assert server.refused == []
    return (
        events[-1].answer.model_dump(mode="json"),
        [event.text for event in events if isinstance(event, StatusEvent)],
        server,
    )


def list_waits(failure, retry_after=None, *, outlasts_throttling=True):
    schedule = RetrySchedule(max_retries=2, outlasts_throttling=outlasts_throttling)
    return list(islice(iter(lambda: schedule.plan_next_wait(failure, retry_after), None), 2000))


@pytest.mark.parametrize("retry_after", [None, 0, 1, 45])
@pytest.mark.parametrize("failure", [Failure.RATE_LIMIT, Failure.OVERLOADED])
def test_outside_the_queue_throttling_is_retried_for_a_minute(failure, retry_after):
    waits = list_waits(failure, retry_after)
    assert sum(waits[:-1]) <= 60 < sum(waits)
    assert len(waits) <= 10
    assert min(waits) >= (retry_after or 0)


@pytest.mark.parametrize(("provider", "status"), [("anthropic", 529), ("openai", 503)])
def test_an_overload_is_retried_more_than_twice(opened, provider, status):
    answer, _, _ = ask_after_replies(opened, provider, [Answer(fault=status)] * 3)
    assert answer["mode"].startswith(provider)


def test_other_failures_and_counted_retries_end_early():
    assert list_waits(Failure.BUSY) == [0.5, 1]
    assert list_waits(Failure.RATE_LIMIT, outlasts_throttling=False) == [0.5, 1]
    assert list_waits(classify_provider_error(ValueError("rate limit: insufficient_quota"))) == []


@pytest.mark.parametrize(
    ("text", "seconds"),
    [("{'retryDelay': '37s'}", 37), ("Please retry after 6 seconds.", 6), ("Try again in 20ms.", None)],
)
def test_a_wait_is_read_from_the_text_of_an_error(text, seconds):
    assert parse_retry_delay(ValueError(text)) == seconds


@pytest.mark.system
def test_a_rate_limit_inside_a_stream_is_waited_out_and_shown(opened):
    refusals = [Answer(stream_error="failed", retry_after="0")] * 3
    answer, statuses, _ = ask_after_replies(opened, "responses", refusals)
    assert (answer["mode"], answer["notices"]) == ("openai:gpt-5", [])
    pattern = r"waiting until \d\d:\d\d:\d\d UTC for openai:gpt-5: its rate limit"
    assert sum(bool(re.match(pattern, status)) for status in statuses) == 3


@pytest.mark.system
def test_retry_after_on_a_stream_is_obeyed(opened):
    answer, _, server = ask_after_replies(
        opened, "responses", [Answer(stream_error="failed", retry_after="3600")]
    )
    assert (answer["mode"], len(server.requests)) == ("built-in", 1)


@pytest.mark.system
def test_retries_that_the_user_has_set_are_not_exceeded(opened):
    answer, _, server = ask_after_replies(opened, "openai", [Answer(fault=429)] * 2, retries=1)
    assert (answer["mode"], len(server.requests)) == ("built-in", 2)


@pytest.mark.system
@pytest.mark.parametrize("provider", ["openai", "azure-classic", "anthropic", "foundry", "bedrock", "gemini"])
def test_a_ping_is_noticed_although_the_library_drops_it(provider):
    signs = []

    class Watcher:
        def note_headers(self, headers):
            pass

        def note_bytes(self):
            signs.append("bytes")
            server.closing.set()  # ends the pause

    def stream_reply():
        CURRENT_WATCHER.set(Watcher())
        settings = AgentSettings(**build_agent_section(provider, server.url))
        for _ in open_chat_model(settings.model, settings, ENVIRONMENT).stream("Hello"):
            signs.append("chunk")

    with standing_in(lambda _: Answer("Hello.", pause_seconds=5)) as server:
        copy_context().run(stream_reply)
    assert signs[:2] == ["bytes", "bytes"]


@pytest.mark.system
@pytest.mark.parametrize("provider", ["anthropic", "bedrock"])
def test_claude_streams_tool_arguments_unless_a_gateway_refuses_that(opened, provider):
    refusal = Answer("eager_input_streaming: Extra inputs are not permitted", fault=400)
    answer, _, server = ask_after_replies(opened, provider, [refusal])
    is_eager = [bool(re.search("eager_input|fine-grained", str(request.body))) for request in server.requests]
    assert is_eager[:2] == [True, False]
    assert answer["notices"] == []


@pytest.mark.system
@pytest.mark.parametrize("provider", ["anthropic", "bedrock"])
def test_unchecked_arguments_that_are_not_json_go_back_to_claude(opened, provider):
    replies = [Answer(call=(LIST[0], "kind=pods")), Answer("Note: done.")]
    answer, _, server = ask_after_replies(opened, provider, replies)
    assert "not valid JSON" in server.requests[1].results[0]
    assert answer["answer"] == "Note: done."


@pytest.mark.system
@pytest.mark.parametrize(
    ("provider", "failure"),
    [
        ("anthropic", Failure.CUT),
        ("responses", Failure.CUT),
        ("bedrock", Failure.MALFORMED),
        ("gemini", Failure.MALFORMED),
    ],
)
def test_an_unusable_call_does_not_run_and_the_model_is_asked_again(opened, provider, failure):
    reply = Answer("Plan: list", ending="malformed")
    if failure is Failure.CUT:
        reply = Answer(call=(LIST[0], {"kind": "pods", "labels": "x" * 5_000}))
    answer, _, server = ask_after_replies(opened, provider, [reply], entry={"max_output_tokens": 500})
    assert (answer["notices"], answer["usage"]["tool_calls"]) == ([], 1)
    corrections = [json.dumps(request.body).count(CORRECTION_PROMPTS[failure]) for request in server.requests]
    assert corrections[:3] == [0, 1, 1]


@pytest.mark.system
@pytest.mark.parametrize("provider", ["openai", "responses", "anthropic", "bedrock"])
def test_a_call_that_is_cut_without_notice_is_not_completed(opened, provider):
    reply = Answer(call=(LIST[0], '{"kind": "pods", "limit": 2'))
    answer, _, server = ask_after_replies(opened, provider, [reply])
    assert answer["usage"]["tool_calls"] == 1
    assert CORRECTION_PROMPTS[Failure.MALFORMED] in json.dumps(server.requests[1].body)


@pytest.mark.parametrize(
    ("reason", "is_cut", "is_broken"),
    [
        ("model_length", True, False),
        ("MAX_TOKENS", True, False),
        ("error", False, True),
        ("abort", False, True),
        ("eos_token", False, False),
        ("tool_calls", False, False),
    ],
)
def test_a_gateways_finish_reason_tells_whether_the_reply_is_whole(reason, is_cut, is_broken):
    message = AIMessage("kubectl scale web --replicas=2", response_metadata={"finish_reason": reason})
    assert (is_output_truncated(message), has_broken_off(message)) == (is_cut, is_broken)


def test_a_request_that_exceeds_a_whole_minute_of_tokens_is_made_smaller():
    error = ValueError("Request too large for gpt-5 on tokens per min (TPM): Limit 30000, Requested 41000")
    error.status_code = 429
    assert classify_provider_error(error) is Failure.OVERFLOW


@pytest.mark.system
@pytest.mark.parametrize(
    ("provider", "choices"),
    [("openai", [None, None, "none"]), ("anthropic", [None, None, {"type": "none"}])],
)
def test_the_closing_call_forbids_tools(opened, provider, choices):
    replies = [Answer(call=LIST)] * (len(choices) - 1)
    answer, _, server = ask_after_replies(opened, provider, replies, max_model_calls=3)
    assert [request.body.get("tool_choice") for request in server.requests] == choices
    assert "cart-api" in answer["brief"]
