"""Requests to a model only append. The stand-in fails a test whose signed reasoning comes back after a change."""

import json
import os
from collections import deque

import pytest
from langchain.agents.middleware import wrap_model_call
from langchain_core.messages import SystemMessage

from interlock.core.settings.load import resolve_cache_dir
from interlock.surfaces.demo.runtime import open_demo_runtime
from interlock.tools.summaries import load_tool_summaries
from tests.agent.llm.conftest import ENVIRONMENT
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import standing_in
from tests.fakes.model_signatures import CHANGED_PREFIX
from tests.support.model_conversation import (
    ScriptedConversation,
    list_tool_names,
    read_system_prompt,
    read_tools,
)
from tests.support.model_settings import LIST, build_agent_section
from tests.support.offered_tools import list_callable_tools

QUESTION = "which deployments are there?"
DONE = Answer("Note: done.")
READ = Answer(call=("kubernetes_get", {"kind": "deployment", "namespace": "shop", "name": "cart-api"}))
OVERFLOW = Answer(fault="overflow")


def build_script(*replies):
    remaining_replies = deque(replies)

    def choose_reply(request):
        if not read_tools(request.body):
            return Answer("1 advice")
        return remaining_replies.popleft() if remaining_replies else DONE

    return choose_reply


def ask_question(runtime, question=QUESTION, **options):
    *_, last_event = runtime.ask(question, **options)
    return last_event.answer.model_dump(mode="json")


def list_investigation_requests(server):
    return [request for request in server.requests if read_tools(request.body)]


@pytest.mark.sandbox
def test_the_model_of_the_readme_gives_every_answer_of_a_conversation(tmp_path):
    conversation = ScriptedConversation()
    folders = {
        "INTERLOCK_STATE_DIR": str(tmp_path),
        "INTERLOCK_CACHE_DIR": str(resolve_cache_dir(os.environ)),
    }
    environment = {**ENVIRONMENT, **folders, "PATH": os.environ["PATH"]}
    with standing_in(conversation.choose_reply) as server:
        flags = {"agent": build_agent_section("anthropic", server.url)}
        with open_demo_runtime(flags, environment=environment) as runtime:
            assert conversation.ask_questions(runtime) == []


def test_no_wording_and_no_new_note_changes_the_tools_or_the_prompt(opened):
    questions = [
        QUESTION,
        "why is cart-api failing?",
        "remember that cart-api belongs to the basket team",
        "how many declines does Splunk have for today?",
        f"how do I use {' '.join(load_tool_summaries())}?",
    ]
    with standing_in(build_script()) as server:
        runtime = opened(**build_agent_section("anthropic", server.url))
        for number, question in enumerate(questions):
            ask_question(runtime, question, continued=bool(number))
    bodies = [request.body for request in list_investigation_requests(server)]
    assert len({json.dumps([read_tools(body), read_system_prompt(body)]) for body in bodies}) == 1
    cached_tokens = [usage.cached for usage in server.usages if usage.cached]
    assert len(cached_tokens) == len(bodies) - 1
    assert cached_tokens[-1] > cached_tokens[0], "the earlier turns come from the cache"


@pytest.mark.parametrize("provider", ["anthropic", "bedrock", "gateway"])
def test_a_full_context_drops_only_the_thinking_before_it(opened, provider):
    cut_call = Answer(call=LIST, ending="cut")
    script = build_script(READ, OVERFLOW, cut_call, Answer(call=LIST, thinking="Later thought."))
    with standing_in(script) as server:
        runtime = opened(**build_agent_section(provider, server.url))
        assert ask_question(runtime)["answer"] == DONE.text
    last_messages = json.dumps(list_investigation_requests(server)[-1].body["messages"])
    assert last_messages.count('"signature"') == 1
    assert "Later thought." in last_messages


@pytest.mark.parametrize(
    ("provider", "fallback"),
    [("anthropic", "responses"), ("responses", "anthropic"), ("bedrock", "gateway"), ("gateway", "ollama")],
)
def test_a_fallback_gets_the_evidence_and_no_foreign_reasoning(opened, provider, fallback):
    with (
        standing_in(build_script(READ, Answer(fault=401))) as first_server,
        standing_in(build_script(Answer(call=LIST))) as second_server,
    ):
        section = build_agent_section(provider, first_server.url)
        fallback_section = build_agent_section(fallback, second_server.url)
        section["models"] |= fallback_section["models"]
        answer = ask_question(opened(**section, fallbacks=[fallback_section["model"]]))
    assert second_server.refused == []
    assert answer["mode"] == fallback_section["model"]
    assert "cart-api" in second_server.requests[0].results[0]


@pytest.mark.parametrize("provider", ["anthropic", "bedrock", "gateway"])
def test_the_model_answers_although_something_else_changes_each_request(opened, provider):
    @wrap_model_call
    def change_system_prompt(request, handler):
        return handler(request.override(system_message=SystemMessage(f"Round {len(request.messages)}.")))

    with standing_in(build_script(READ, Answer(call=LIST))) as server:
        runtime = opened(middleware=[change_system_prompt], **build_agent_section(provider, server.url))
        assert ask_question(runtime)["answer"] == DONE.text
        assert server.signature_errors.pop() == CHANGED_PREFIX


def test_a_short_list_reaches_the_same_tools_with_the_same_result(opened):
    name, arguments = READ.call
    calls_by_name = [
        {"name": name, "arguments": json.dumps(arguments)},
        {"name": name},
        {"name": "call_tool", "arguments": {}},
    ]
    with standing_in(build_script(READ)) as large_server:
        ask_question(opened(**build_agent_section("openai", large_server.url)))
    replies = [Answer(call=("call_tool", call)) for call in calls_by_name]
    with standing_in(build_script(*replies)) as small_server:
        ask_question(opened(**build_agent_section("openai", small_server.url, max_tools=2)))
    large_request = list_investigation_requests(large_server)[-1]
    small_request = list_investigation_requests(small_server)[-1]
    assert len(list_tool_names(small_request.body)) == 2
    assert list_callable_tools(small_request.body) == list_callable_tools(large_request.body)
    evidence, manual, refusal = small_request.results
    assert evidence.split("\n")[2:-1] == large_request.results[0].split("\n")[2:-1]
    assert manual.startswith("Not run.")
    assert '"namespace"' in manual
    assert refusal.startswith("error: `name` must")
