"""The default settings work with the rules of real providers and gateways."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
from langchain_core.messages import AIMessageChunk, HumanMessage, message_chunk_to_message

from interlock.agent.llm.models import open_chat_model
from interlock.agent.settings import AgentSettings
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import KEY, standing_in
from tests.support.model_settings import LIST, build_agent_section, list_then_answer

pytestmark = pytest.mark.system


def ask_question(runtime):
    *_, event = runtime.ask("which deployments are there?")
    return event.answer.model_dump(mode="json")


def test_the_responses_api_keeps_arguments_optional(opened):
    with standing_in(list_then_answer) as server:
        ask_question(opened(**build_agent_section("responses", server.url)))
    assert {tool.get("strict") for tool in server.requests[0].body["tools"]} == {False}


@pytest.mark.parametrize("api", ["responses", "auto"])
def test_an_azure_version_without_the_responses_api_is_replaced(opened, api):
    def refuse_chat_api(request):
        if "completions" in request.path:
            return Answer("Use /v1/responses.", fault=400)
        return list_then_answer(request)

    with standing_in(refuse_chat_api) as server:
        ask_question(opened(**build_agent_section("azure-classic", server.url, api=api)))
    assert server.requests[-1].path == "/openai/v1/responses"


def test_bedrock_gets_the_effort_of_a_model_newer_than_its_library(opened):
    with standing_in(list_then_answer) as server:
        ask_question(
            opened(
                **build_agent_section(
                    "bedrock", server.url, name="eu.anthropic.claude-sonnet-5-6", effort="low"
                )
            )
        )
    assert server.requests[0].body["additionalModelRequestFields"]["output_config"] == {"effort": "low"}


@pytest.mark.parametrize(
    "refusal", ["max_tokens is too large", "maximum context length is 8192 (16384 in the completion)"]
)
def test_a_self_hosted_model_gets_an_output_limit_until_it_refuses_it(opened, refusal):
    def refuse_output_limit(request):
        if "max_completion_tokens" in request.body:
            return Answer(refusal, fault=400)
        return list_then_answer(request)

    with standing_in(refuse_output_limit) as server:
        answer = ask_question(opened(**build_agent_section("openai", server.url)))
    assert [request.body.get("max_completion_tokens") for request in server.requests] == [16_384, None, None]
    assert not any("context was full" in limit for limit in answer["limits"])


@pytest.mark.parametrize(
    ("field", "fragments", "whole"),
    [
        ("reasoning_content", ["List ", "pods."], "List pods."),
        ("reasoning", ["List ", "pods."], "List pods."),
        (
            "reasoning_details",
            [
                [{"index": 0, "format": "v1", "text": "List "}],
                [{"index": 0, "format": "v1", "text": "pods."}],
            ],
            [{"index": 0, "format": "v1", "text": "List pods."}],
        ),
        (
            "thinking_blocks",
            [[{"thinking": "A"}], [{"thinking": "", "signature": "s"}], [{"thinking": "B"}]],
            [{"thinking": "A", "signature": "s"}, {"thinking": "B"}],
        ),
    ],
)
def test_a_gateway_gets_the_streamed_reasoning_back(field, fragments, whole):
    with standing_in(lambda _: Answer("Done.")) as server:
        settings = AgentSettings(**build_agent_section("openai", server.url))
        model = open_chat_model(settings.model, settings, {"MODEL_KEY": KEY})
        reply = AIMessageChunk("Yes.")
        for fragment in fragments:
            raw_chunk = {"choices": [{"delta": {field: fragment}}]}
            reply += model._convert_chunk_to_generation_chunk(raw_chunk, AIMessageChunk, {}).message
        payload = model._get_request_payload([HumanMessage("Pods?"), message_chunk_to_message(reply)])
    assert payload["messages"][1][field] == whole


def test_the_longest_investigation_is_still_checked(opened):
    def read_until_stopped(request):
        if not request.body.get("tools"):
            return Answer("1 holds")
        if "No more tools" in json.dumps(request.body["messages"][-1]):
            return Answer("As far as I see, cart-api is doing its work [E1].")
        return Answer(call=(LIST[0], {**LIST[1], "limit": len(request.results) + 1}))

    with standing_in(read_until_stopped) as server:
        answer = ask_question(opened(**build_agent_section("openai", server.url)))
    assert len(server.requests) == AgentSettings().max_model_calls
    assert [claim["verified"] for claim in answer["claims"]] == [True]


def test_an_unreadable_review_is_reported_once_and_marks_nothing(opened):
    def review_in_prose(request):
        if request.body.get("tools") and "[E1] kubernetes_list" not in str(request.body):
            return Answer(call=("kubernetes_list", {"kind": "deployments"}))
        if request.body.get("tools"):
            return Answer("As far as I see, cart-api is doing its work [E1]. It looks calm to me [E1].")
        return Answer("1. The first statement seems right.\n2. So does the second.")

    with standing_in(review_in_prose) as server:
        answer = ask_question(opened(**build_agent_section("openai", server.url)))
    assert "unverified" not in answer["answer"]
    assert not any(claim["verified"] for claim in answer["claims"])
    assert ["review could not be read" in notice for notice in answer["notices"]] == [True]


def test_a_timeout_names_the_setting_to_raise(opened):
    with standing_in(lambda _: Answer(fault="hang")) as server:
        answer = ask_question(opened(**build_agent_section("openai", server.url), call_seconds=0.2))
    assert "agent.call_seconds" in answer["notices"][0]


def test_the_doctor_names_the_chat_template_if_a_model_forgets_its_call(opened):
    with standing_in(lambda _: Answer(call=("read_test_word", {}))) as server:
        findings = opened(**build_agent_section("openai", server.url)).doctor(ask_models=True)
    assert any("chat template" in finding.hint for finding in findings)


def test_a_repeated_question_sends_the_same_request(opened):
    with standing_in(list_then_answer) as server:
        runtime = opened(**build_agent_section("openai", server.url))
        ask_question(runtime)
        ask_question(runtime)
    assert server.requests[0].body == server.requests[2].body
    assert server.requests[1].results == server.requests[3].results


@pytest.mark.parametrize("turn_count", [39, 150])
def test_an_instruction_from_the_first_turn_reaches_every_later_request(opened, turn_count):
    with standing_in(list_then_answer) as server:
        runtime = opened(**build_agent_section("openai", server.url))
        list(runtime.ask("never restart pg"))
        (first_turn,) = runtime.continue_last()
        for number in range(2, turn_count + 1):
            runtime.conversations.add_turn(
                replace(first_turn, question=f"question {number}"), runtime.principal
            )
        *_, event = runtime.ask("and now?", continued=True)
    assert server.requests[-1].body["messages"][1]["content"] == "never restart pg"
    (notice,) = event.answer.notices
    assert "but only the last" in notice
    assert ("the first 20" in notice) == (turn_count > 100)
