"""The doctor's long test of a model checks its cache and its closing call."""

import pytest

from interlock.agent.setup.doctor.model_probe import check_model_health
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import standing_in
from tests.support.model_settings import build_agent_section, repeat_test_word


@pytest.mark.parametrize(
    ("provider", "entry", "state"),
    [("anthropic", {}, "ok"), ("gateway", {}, "ok"), ("gateway", {"base_model": "gpt-5"}, "warn")],
)
def test_a_gateway_that_caches_nothing_is_reported(opened, provider, entry, state):
    with standing_in(repeat_test_word) as server:
        runtime = opened(**build_agent_section(provider, server.url, **entry))
        assert check_model_health(runtime, runtime.limits.model, is_long=True).state == state


def test_a_model_that_calls_a_tool_instead_of_closing_fails(opened):
    with standing_in(lambda _request: Answer(call=("read_test_word", {}))) as server:
        runtime = opened(**build_agent_section("openai", server.url))
        assert check_model_health(runtime, runtime.limits.model, is_long=True).state == "fail"
    assert server.requests[-1].body["tool_choice"] == "none"
