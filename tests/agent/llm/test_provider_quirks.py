"""Where a provider behaves differently from what its library assumes."""

from __future__ import annotations

import pytest
from langchain_core.messages import AIMessage

from interlock.agent.llm.model_calls import extract_answer_text, extract_progress_note
from interlock.agent.settings import AgentSettings
from interlock.agent.setup.doctor.model_probe import check_model_health
from interlock.core.messaging.events import StatusEvent
from tests.fakes.model_protocols import Answer, nodes
from tests.fakes.model_providers import standing_in
from tests.support.model_options import resolve_model_options
from tests.support.model_settings import (
    KEYED,
    LIST,
    MODELS,
    build_agent_section,
    list_then_answer,
    repeat_test_word,
)

pytestmark = pytest.mark.system
QUESTION = "which deployments are there?"


def list_block_types(request):
    return {node.get("type") for node in nodes(request.body["messages"]) if isinstance(node.get("type"), str)}


@pytest.mark.parametrize(("api", "state", "chat_requests"), [("auto", "ok", 1), ("chat", "fail", 2)])
def test_a_deployment_that_takes_tools_only_through_responses_is_moved_there_once(
    opened, api, state, chat_requests
):
    def refuse_chat_completions(request):
        refusal = Answer("This model takes function tools only through /v1/responses.", fault=400)
        return refusal if request.path.endswith("completions") else repeat_test_word(request)

    with standing_in(refuse_chat_completions) as fake:
        runtime = opened(**build_agent_section("azure", fake.url, api=api))
        assert [check_model_health(runtime, "azure_openai:chat").state for _ in range(2)] == [state] * 2
    assert sum(request.path.endswith("completions") for request in fake.requests) == chat_requests
    assert all(
        request.body["store"] is False for request in fake.requests if request.path.endswith("responses")
    )


@pytest.mark.parametrize(
    ("name", "path", "entry", "limit"),
    [
        ("anthropic:claude-sonnet-9", "", KEYED, 32_000),
        ("azure_ai:ops-chat", "/anthropic", KEYED, 32_000),
        ("azure_ai:ops-chat", "/anthropic", {**KEYED, "max_output_tokens": 900}, 900),
        ("anthropic:small-model-behind-a-gateway", "", KEYED, 4_096),
        ("bedrock_converse:eu.anthropic.claude-sonnet-4-6", "", {"region": "eu-west-1"}, 16_384),
    ],
)
def test_claude_has_room_to_think(opened, name, path, entry, limit):
    with standing_in(repeat_test_word) as fake:
        check_model_health(opened(model=name, models={name: {"url": fake.url + path, **entry}}), name)
    body = fake.requests[0].body
    assert (body.get("max_tokens") or body["inferenceConfig"]["maxTokens"]) == limit


def test_a_fallback_gets_no_reasoning_of_the_model_before_it(opened):
    def throttle_bedrock_after_a_call(request):
        if "converse" not in request.path:
            return list_then_answer(request)
        return Answer(fault=429) if request.results else Answer(call=LIST, thinking="Look at the pods.")

    with standing_in(throttle_bedrock_after_a_call) as fake:
        first, second = build_agent_section("bedrock", fake.url), build_agent_section("foundry", fake.url)
        runtime = opened(
            model=first["model"],
            fallbacks=[second["model"]],
            models=first["models"] | second["models"],
            retries=0,
        )
        *_, event = runtime.ask(QUESTION)
    assert event.answer.mode == second["model"]
    assert "reasoningContent" in str(fake.requests[1].body)
    assert list_block_types(fake.requests[2]) <= {"text", "tool_use", "tool_result", "ephemeral"}


def test_thinking_is_dropped_when_the_evidence_before_it_is_shortened(opened):
    overflows = [Answer(fault="overflow")]

    def overflow_once(request):
        if not request.results:
            return Answer(call=LIST, thinking="Look at the pods.")
        return overflows.pop() if overflows else Answer("It runs.")

    with standing_in(overflow_once) as fake:
        list(opened(**build_agent_section("anthropic", fake.url)).ask(QUESTION))
    assert ["thinking" in list_block_types(request) for request in fake.requests[1:3]] == [True, False]


def test_databricks_gets_no_stream_options_and_its_usage_is_counted_once(opened):
    with standing_in(list_then_answer) as fake:
        *_, event = opened(**build_agent_section("databricks", fake.url)).ask(QUESTION)
    assert fake.refused == []
    assert event.answer.model_dump(mode="json")["usage"]["input_tokens"] == sum(
        usage.input for usage in fake.usages
    )


@pytest.mark.parametrize(
    "path",
    [
        "/models/chat/completions?api-version=2024-05-01-preview",
        "/models",
        "/api/projects/ops",
        "/openai/v1/",
    ],
)
def test_every_address_that_foundry_shows_leads_to_the_resource(path):
    settings = AgentSettings(
        models={"azure_ai:chat": {"url": f"https://shop.services.ai.azure.com{path}", **KEYED}}
    )
    options = resolve_model_options("azure_ai:chat", settings, {"MODEL_KEY": "made-up"})
    assert options["base_url"] == "https://shop.services.ai.azure.com/openai/v1/"


@pytest.mark.parametrize(
    ("provider", "error", "reason"),
    [
        ("bedrock", "throttlingException", "its rate limit or quota is used up"),
        ("bedrock", "serviceUnavailableException", "the provider is overloaded"),
        ("anthropic", "overloaded_error", "the provider is overloaded"),
        ("responses", "nested", "its rate limit or quota is used up"),
        ("responses", "rate_limit_exceeded", "its rate limit or quota is used up"),
        ("responses", "failed", "the provider is overloaded or failing"),
        ("openai", "server_error", "the provider is overloaded or failing"),
    ],
)
def test_an_error_inside_a_stream_keeps_its_meaning(opened, provider, error, reason):
    with standing_in(lambda _: Answer(stream_error=error)) as fake:
        health = check_model_health(
            opened(**build_agent_section(provider, fake.url), retries=0), MODELS[provider][0]
        )
    assert reason in health.detail


def test_only_the_final_phase_of_a_reply_is_the_answer():
    texts = {"commentary": "I will sum this up.", "final_answer": "The limit is too low."}
    reply = AIMessage([{"type": "text", "text": text, "phase": phase} for phase, text in texts.items()])
    assert extract_answer_text(reply) == texts["final_answer"]
    assert extract_progress_note(reply, thinks_aloud=False) == texts["commentary"]


@pytest.mark.parametrize(
    ("name", "entry", "is_refused", "plans"),
    [
        ("anthropic:claude-opus-5-5", KEYED, False, ["plan: list them"]),
        ("bedrock_converse:eu.anthropic.claude-fable-5", {"region": "eu-west-1"}, False, ["plan: list them"]),
        ("anthropic:claude-fable-5-1", KEYED, True, []),
        ("anthropic:claude-sonnet-4-6", KEYED, False, []),
    ],
)
def test_thinking_is_shown_only_where_it_was_asked_for_as_a_note(opened, name, entry, is_refused, plans):
    def think_before_a_call(request):
        if is_refused and "thinking" in request.body:
            return Answer("thinking.adaptive.display: Input should be 'summarized' or 'omitted'", fault=400)
        return list_then_answer(request) if request.results else Answer(call=LIST, thinking="Plan: list them")

    with standing_in(think_before_a_call) as fake:
        *events, last_event = opened(model=name, models={name: {"url": fake.url, **entry}}).ask(QUESTION)
    assert [event.text for event in events if isinstance(event, StatusEvent) and event.by_model] == plans
    assert any(node.get("display") == "updates" for node in nodes(fake.requests[-1].body)) == bool(plans)
    assert last_event.answer.mode == name
