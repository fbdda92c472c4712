"""A model behind a gateway is cached and answers as it does at its vendor."""

from __future__ import annotations

import json
import os
import ssl

import pytest
from langchain_core.messages import AIMessage, ToolMessage

from interlock.agent.llm.models import open_chat_model
from interlock.agent.settings import AgentSettings
from tests.agent.llm.conftest import ENVIRONMENT
from tests.fakes.certificates import Authority
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import KEY, standing_in
from tests.support.model_settings import LIST, build_agent_section, list_then_answer

QUESTION = "which deployments are there?"


def ask_model(opened, provider, script, entry=None, **agent):
    with standing_in(script) as server:
        *_, event = opened(**build_agent_section(provider, server.url, **(entry or {})), **agent).ask(
            QUESTION
        )
    return event.answer.model_dump(mode="json"), server


def open_model(provider, url, **entry):
    section = build_agent_section(provider, url, **entry)
    return open_chat_model(section["model"], AgentSettings(**section), ENVIRONMENT)


def has_marker(value):
    return "cache_control" in json.dumps(value)


@pytest.mark.parametrize(
    ("provider", "entry", "is_marked"),
    [("gateway", {}, True), ("openai", {}, False), ("openai", {"base_model": "claude-opus-5"}, True)],
)
def test_only_claude_gets_cache_markers_and_they_reach_its_last_result(opened, provider, entry, is_marked):
    _, server = ask_model(opened, provider, list_then_answer, entry)
    messages = server.requests[1].body["messages"]
    assert has_marker(messages[0]) == ("cache_control" in messages[-1]) == is_marked
    assert server.usages[1].cached == server.usages[0].input


def test_rejected_markers_are_dropped_once_and_the_reason_is_shown_redacted(opened):
    def reject_markers(request):
        if has_marker(request.body):
            return Answer(f"unknown field for api_key={KEY}", fault=400)
        return list_then_answer(request)

    answer, server = ask_model(opened, "gateway", reject_markers)
    assert [has_marker(request.body) for request in server.requests[:3]] == [True, False, False]
    assert answer["mode"].startswith("openai:") and "unknown field" in str(answer["limits"])
    assert KEY not in str(answer)


def test_a_rejected_tool_choice_is_all_that_the_retry_drops(opened):
    replies = iter([Answer(call=LIST), Answer(call=LIST), Answer("no tool_choice", fault=400)])
    answer, server = ask_model(
        opened,
        "responses",
        lambda request: next(replies, None) or list_then_answer(request),
        max_model_calls=3,
    )
    rejected, retry = (request.body for request in server.requests[2:4])
    assert rejected == {**retry, "tool_choice": "none"} and retry["store"] is False
    assert answer["mode"].startswith("openai:")


@pytest.mark.parametrize(
    ("reason", "request_count"),
    [("bad field", 2), ("litellm.ContentPolicyViolationError", 1), ("Violated guardrail policy", 1)],
)
def test_there_is_one_retry_and_none_after_a_content_filter(opened, reason, request_count):
    answer, server = ask_model(opened, "gateway", lambda _: Answer(reason, fault=400))
    assert len(server.requests) == request_count and reason in str(answer["limits"])


def test_databricks_gets_a_thinking_models_text_and_a_marked_block():
    call = {"name": "read", "args": {}, "id": "call_1"}
    reply = AIMessage([{"type": "reasoning", "summary": []}, "Plan: read."], tool_calls=[call])
    blocks = [{"type": "text", "text": "rows", "cache_control": {"type": "ephemeral"}}]
    with standing_in(lambda _: Answer("done")) as server:
        list(
            open_model("databricks", server.url).stream(
                ["go", reply, ToolMessage(blocks, tool_call_id="call_1")]
            )
        )
    assert [message["content"] for message in server.requests[0].body["messages"]] == [
        "go",
        "Plan: read.",
        blocks,
    ]


def test_ollama_may_not_truncate():
    with standing_in(lambda _: Answer("done")) as server:
        open_model("ollama", server.url).invoke("go")
    assert server.requests[0].body["truncate"] is False


@pytest.mark.parametrize("provider", ["anthropic", "openai", "ollama"])
def test_a_companys_network_works_with_the_defaults_of_python_3_13(provider, tmp_path, monkeypatch):
    create_default_context = ssl.create_default_context

    def create_strict_context(*args, **options):
        context = create_default_context(*args, **options)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    authority = Authority(tmp_path)
    monkeypatch.setattr(ssl, "create_default_context", create_strict_context)
    monkeypatch.setenv("SSL_CERT_FILE", str(authority.file))
    for name in ("NO_PROXY", "no_proxy"):
        monkeypatch.setenv(name, "127.0.0.1,fd12:3456::/64")
    with standing_in(lambda _: Answer("done"), authority.server("model", ["127.0.0.1"])) as server:
        assert "".join(chunk.text for chunk in open_model(provider, server.url).stream("go")) == "done"
    assert os.environ["NO_PROXY"].endswith("/64")
