"""Each provider's own LangChain package against its stand-in: a whole conversation, and every way in which a call fails."""

from __future__ import annotations

import json
import re
from collections.abc import Callable

import pytest

from interlock.agent.answers.events import AnswerEvent
from interlock.agent.runtime import Runtime
from interlock.core.messaging.events import TextEvent
from tests.fakes.model_protocols import Answer, Json, nodes
from tests.fakes.model_providers import standing_in
from tests.support.model_settings import (
    KEYED,
    MODELS,
    build_agent_section,
    list_then_answer,
    repeat_test_word,
)

pytestmark = pytest.mark.system
Open = Callable[..., Runtime]
every_provider = pytest.mark.parametrize("provider", MODELS)


@pytest.mark.matrix("provider")
@every_provider
def test_a_question_with_tools_streams_and_takes_a_follow_up(provider: str, opened: Open) -> None:
    price = {"input": 10, "cached_input": 1, "cache_write": 10, "output": 100}
    with standing_in(list_then_answer) as fake:
        runtime = opened(**build_agent_section(provider, fake.url), prices={MODELS[provider][0]: price})
        events = list(runtime.ask("which deployments are there?"))
        *_, follow_up = runtime.ask("and now?", continued=True)
    assert fake.refused == []
    assert isinstance(events[-1], AnswerEvent) and isinstance(follow_up, AnswerEvent)
    answer: Json = events[-1].answer.model_dump(mode="json")
    assert (answer["mode"], answer["notices"]) == (MODELS[provider][0], [])
    assert [claim["verified"] for claim in answer["claims"]] == [True]
    pieces = [event.text for event in events if isinstance(event, TextEvent)]
    assert "".join(pieces).strip() == answer["answer"]
    first_call, second_call = fake.usages[:2]
    assert (first_call.cached, second_call.cached) == (0, first_call.input)
    cached = 0 if provider == "ollama" else second_call.cached
    assert answer["usage"].get("cached_input_tokens", 0) == cached
    full_cost = sum(call.input * 10 + call.output * 100 for call in (first_call, second_call))
    assert answer["usage"]["cost_usd"] == pytest.approx((full_cost - cached * 9) / 1e6)
    assert follow_up.answer.mode == answer["mode"]
    assert "which deployments are there?" in json.dumps(fake.requests[-1].body)
    prefixes = {
        json.dumps([one.body.get(key) for key in ("tools", "toolConfig", "system")]) for one in fake.requests
    }
    assert len(prefixes) == 1
    marks = sum("cache_control" in node or "cachePoint" in node for node in nodes(fake.requests[1].body))
    assert (marks >= 2) == (provider in ("anthropic", "foundry", "bedrock", "gateway"))


FAULTS = (
    (Answer(fault=401), "its login was refused, HTTP 401", 1),
    (Answer(fault=429), "its rate limit or quota is used up, HTTP 429", 3),
    (Answer(fault=529), "the provider is overloaded or failing, HTTP 529", 3),
    (Answer(fault="overflow"), "do not fit its context", 2),
    (Answer("half of an ans", ending="filter"), "content filter|it refused", 1),
    (Answer(ending="cut"), "limit of output", 3),
    (Answer("the test word is"), "did not call the tool", 1),
)


@pytest.mark.matrix("provider")
@every_provider
def test_the_doctor_makes_a_round_trip_and_names_each_failure(provider: str, opened: Open) -> None:
    from interlock.agent.setup.doctor.model_probe import check_model_health

    name = MODELS[provider][0]
    with standing_in(repeat_test_word) as fake:
        runtime = opened(**build_agent_section(provider, fake.url))
        assert check_model_health(runtime, name).state == "ok"
        for answer, reason, attempts in FAULTS:
            if answer.ending == "filter" and provider == "ollama":
                continue
            fake.requests.clear()
            fake.script = lambda _, answer=answer: answer
            health = check_model_health(runtime, name)
            assert health.state == "fail" and re.search(reason, health.detail) and health.hint, health
            assert len(fake.requests) == attempts, reason
        fake.script = lambda _: Answer("half of an ans", fault="broken")
        assert (
            "its answer broke off"
            in check_model_health(opened(**build_agent_section(provider, fake.url), retries=0), name).detail
        )
        fake.script = lambda _: Answer(fault="hang")
        assert (
            "its time ran out"
            in check_model_health(
                opened(**build_agent_section(provider, fake.url), call_seconds=0.2), name
            ).detail
        )
    assert fake.refused == []


@pytest.mark.parametrize(
    "name", ["openai:gpt-6", "azure_openai:gpt-6-mini", "openai:gpt-5.5-pro", "openai:gpt-5-codex"]
)
def test_a_model_that_needs_the_responses_api_is_told_to_store_nothing(name: str, opened: Open) -> None:
    with standing_in(list_then_answer) as fake:
        url = f"{fake.url}/v1" if name.startswith("openai") else fake.url
        list(opened(model=name, models={name: {"url": url, **KEYED}}).ask("which deployments are there?"))
    assert "input" in fake.requests[0].body
    assert {request.body.get("store") for request in fake.requests} == {False}
