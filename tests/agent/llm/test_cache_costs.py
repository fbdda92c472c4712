"""The counted cost and the cache markers follow each provider's documents."""

from itertools import repeat

import pytest
from langchain_core.language_models.fake_chat_models import GenericFakeChatModel
from langchain_core.messages import AIMessage

from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.model_protocols import Answer, nodes
from tests.fakes.model_providers import standing_in
from tests.support.database.migrated import migrated
from tests.support.model_settings import build_agent_section, list_then_answer

QUESTION = "which deployments are there?"


@pytest.mark.parametrize(
    ("provider", "base_model", "prices", "read_price"),
    [
        ("anthropic", "", {}, 0.2),
        ("anthropic", "", {"cached_input": 0}, 0),
        ("azure", "gpt-5.1", {}, 0.2),
        ("azure", "gpt-4o", {}, 2),
    ],
)
def test_two_prices_give_the_bill_of_a_known_model(opened, provider, base_model, prices, read_price):
    with standing_in(list_then_answer) as server:
        section = build_agent_section(provider, server.url, base_model=base_model)
        runtime = opened(**section, prices={section["model"]: {"input": 2, "output": 10, **prices}})
        *_, last_event = runtime.ask(QUESTION)
    surcharge = 0.5 if provider == "anthropic" else 0
    bill = sum(
        2 * (use.input - use.cached) + read_price * use.cached + surcharge * use.written + 10 * use.output
        for use in server.usages
    )
    assert any(use.cached for use in server.usages)
    assert last_event.answer.usage.cost_usd == pytest.approx(bill / 1e6, abs=1e-6)


@pytest.mark.parametrize("api", ["chat", "responses"])
@pytest.mark.parametrize(
    ("base_model", "count"), [("gpt-5.6-sol", 1), ("gpt-6", 1), ("gpt-5.5", 0), ("gpt-35-turbo", 0)]
)
def test_only_a_gpt_that_takes_a_breakpoint_gets_one(opened, api, base_model, count):
    with standing_in(lambda _: Answer("Note: done.")) as server:
        list(
            opened(**build_agent_section("openai", server.url, api=api, base_model=base_model)).ask(QUESTION)
        )
    assert sum("prompt_cache_breakpoint" in node for node in nodes(server.requests[0].body)) == count


@pytest.mark.parametrize("tier", ["priority", "flex"])
def test_the_cache_counts_in_every_service_tier(tmp_path, shop, tier):
    details = {f"{tier}_cache_read": 900, f"{tier}_cache_creation": 50, tier: 100}
    usage = {"input_tokens": 1000, "output_tokens": 1, "total_tokens": 1001, "input_token_details": details}

    class TierModel(GenericFakeChatModel):
        def bind_tools(self, *_, **__):
            return self

    model = TierModel(messages=repeat(AIMessage("Note: done.", usage_metadata=usage)), disable_streaming=True)
    folders = {"replay": shop, "state_dir": migrated(tmp_path / "state"), "cache_dir": tmp_path / "cache"}
    with open_runtime(
        Settings({}), principal=Principal("local:ana"), model=lambda: model, environment={}, **folders
    ) as runtime:
        *_, last_event = runtime.ask(QUESTION)
    assert last_event.answer.usage.cached_input_tokens == 900 * last_event.answer.usage.model_calls > 0
