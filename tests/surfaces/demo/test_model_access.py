"""The demo reaches a model as every other command does, and takes no other setting."""

import json

import pytest

from interlock.surfaces.demo.model_access import load_model_access
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import KEY, standing_in
from tests.support.model_settings import build_agent_section

pytestmark = pytest.mark.system


@pytest.fixture
def server(monkeypatch):
    """The user's own server. The provider's default address is another one, which must get nothing."""
    with (
        standing_in(lambda _: Answer("Note: done.")) as own_server,
        standing_in(lambda _: Answer()) as provider,
    ):
        monkeypatch.setenv("OPENAI_BASE_URL", f"{provider.url}/v1")
        monkeypatch.setenv("AZURE_OPENAI_ENDPOINT", provider.url)
        yield own_server
    assert (provider.requests, provider.refused) == ([], [])


def ask_demo(interlock, model, *options):
    outcome = interlock("ask", "--demo", *options, "--model", model, "--json", "list the namespaces")
    assert outcome.code == 0, outcome.err
    return json.loads(outcome.out)


@pytest.mark.parametrize("options", [(), ("--replay", "demo")])
def test_the_key_of_a_gateway_goes_only_to_the_gateway(interlock, server, monkeypatch, options):
    monkeypatch.setenv("OPENAI_API_KEY", KEY)
    monkeypatch.setenv("INTERLOCK_AGENT__BASE_URL", f"{server.url}/v1")
    assert ask_demo(interlock, "openai:team", *options)["mode"] == "openai:team"


def test_an_azure_entry_applies_and_the_rest_of_the_file_does_not(interlock, server, monkeypatch, tmp_path):
    section = build_agent_section("azure", server.url, headers={"x-team": "payments"})
    settings = {"agent": section | {"check_model": "openai:other"}, "logs": {"sources": "invalid"}}
    (tmp_path / "settings.yaml").write_text(json.dumps(settings))
    monkeypatch.setenv("INTERLOCK_CONFIG", str(tmp_path / "settings.yaml"))
    monkeypatch.setenv("MODEL_KEY", KEY)
    assert ask_demo(interlock, section["model"])["mode"] == section["model"]
    assert server.requests[0].headers["x-team"] == "payments"


@pytest.mark.parametrize(("folder", "option"), [(".", "--demo"), ("src", "--demo"), ("src", "--replay=demo")])
def test_an_address_that_waits_for_trust_sends_the_key_nowhere(
    interlock, server, monkeypatch, tmp_path, folder, option
):
    clone = tmp_path / "clone"
    (clone / "src").mkdir(parents=True)
    (clone / ".git").mkdir()
    (clone / "interlock.yaml").write_text(json.dumps({"agent": {"base_url": f"{server.url}/v1"}}))
    monkeypatch.chdir(clone / folder)
    monkeypatch.delenv("INTERLOCK_CONFIG", raising=False)
    monkeypatch.setenv("OPENAI_API_KEY", KEY)
    outcome = interlock("ask", option, "--model", "openai:team", "list the namespaces")
    assert outcome.code != 0
    assert "interlock config trust" in outcome.err
    assert server.requests == []


@pytest.mark.parametrize("key", ["max_seconds", "call_seconds"])
def test_a_slow_model_keeps_its_time_limit(monkeypatch, key):
    monkeypatch.setenv(f"INTERLOCK_AGENT__{key.upper()}", "500")
    assert load_model_access("ollama:slow")[key] == 500
