"""`interlock doctor --investigate` tries the user's model on the demo, with the real tools."""

from __future__ import annotations

import json
import re

import pytest

from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import KEY, standing_in
from tests.support.model_settings import build_agent_section, repeat_test_word

pytestmark = pytest.mark.system


def run_investigation(interlock):
    result = interlock("doctor", "--replay", "demo", "--investigate", "--json")
    rows = [row for row in map(json.loads, result.out.splitlines()) if row["name"] == "investigation"]
    return [f"{row['state']} {row['detail']}" for row in rows]


def test_the_report_names_the_tokens_and_what_failed(interlock, tmp_path, monkeypatch):
    def choose_reply(request):
        if "read_test_word" in json.dumps(request.body):
            return repeat_test_word(request)
        if request.results:
            return Answer("Note: done.")
        if "Which image tag" in json.dumps(request.body):
            return Answer(call=("iac_read", {"paths": ["releases/wisteria/acquirer.yaml"]}))
        return Answer(call=("offer_fix", {}))

    monkeypatch.setenv("MODEL_KEY", KEY)
    with standing_in(choose_reply) as server:
        section = build_agent_section("openai", server.url, headers={"x-team": "payments"})
        (tmp_path / "settings.yaml").write_text(json.dumps({"agent": section}))
        monkeypatch.setenv("INTERLOCK_CONFIG", str(tmp_path / "settings.yaml"))
        summary, failed_call, missing_fix, follow_up = run_investigation(interlock)
    assert summary.startswith("ok openai:gpt-5 answered in")
    assert follow_up.startswith("ok follow-up: openai:gpt-5 answered in")
    token_counts = re.findall(r"input tokens (\d+)", (summary + follow_up).replace(",", ""))
    assert sum(map(int, token_counts)) == sum(usage.input for usage in server.usages[2:])
    assert any("tag: 3.6.0" in result for request in server.requests for result in request.results)
    assert failed_call.startswith("warn a call of offer_fix failed")
    assert missing_fix == "warn openai:gpt-5 offered no fix"
    assert "declined_issuer" in json.dumps(server.requests[2].body)
    assert server.requests[2].headers["x-team"] == "payments"
    records = map(json.loads, interlock("audit", "tail", "--json").out.splitlines())
    assert sum(record["kind"] == "model.call" for record in records) == len(server.requests)


def test_a_model_that_only_calls_tools_fails(interlock, tmp_path, monkeypatch):
    def choose_reply(request):
        if "read_test_word" in json.dumps(request.body):
            return repeat_test_word(request)
        return Answer(call=("kubernetes_list", {"kind": f"nonsense{len(request.results)}"}))

    monkeypatch.setenv("MODEL_KEY", KEY)
    with standing_in(choose_reply) as server:
        section = build_agent_section("openai", server.url) | {"max_model_calls": 4}
        (tmp_path / "settings.yaml").write_text(json.dumps({"agent": section}))
        monkeypatch.setenv("INTERLOCK_CONFIG", str(tmp_path / "settings.yaml"))
        assert run_investigation(interlock)[0].startswith("fail openai:gpt-5 gave no answer")


def test_without_a_model_nothing_is_investigated(interlock):
    assert run_investigation(interlock) == ["fail not run: it needs a language model that passes its check"]
