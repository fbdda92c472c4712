"""Each model has its own address, key, headers, login and TLS, and none of them shows anywhere."""

from __future__ import annotations

import json
import ssl
from collections.abc import Callable
from pathlib import Path

import pytest

from interlock.agent.llm.access import resolve_model_access
from interlock.agent.llm.models import validate_model_configuration
from interlock.agent.llm.schemas import to_portable_schema
from interlock.agent.runtime import Runtime
from interlock.agent.settings import AgentSettings
from interlock.agent.setup.composition.own_secrets import collect_own_secrets
from interlock.core.errors import BadInput
from interlock.core.settings import Settings
from interlock.tools.registry import build_tool_schema, load_all_tools
from tests.fakes.certificates import Authority
from tests.fakes.model_protocols import Answer, Json, nodes
from tests.fakes.model_providers import ENTRA_TOKEN, KEY, standing_in
from tests.support.model_options import resolve_model_options
from tests.support.model_settings import KEYED, build_agent_section, repeat_test_word

Open = Callable[..., Runtime]
KEYS = {"OPENAI_API_KEY": "of-openai", "ANTHROPIC_API_KEY": "of-anthropic"}


def health_of(runtime: Runtime) -> str:
    from interlock.agent.setup.doctor.model_probe import check_model_health

    health = check_model_health(runtime, runtime.limits.model)
    return f"{health.state} {health.detail} {health.hint}"


@pytest.mark.parametrize(
    ("name", "url", "key"),
    [
        ("openai:first", "https://gateway.test/v1", "of-openai"),
        ("openai:second", "https://gateway.test/v1", "of-openai"),
        ("anthropic:claude", "https://api.anthropic.com", "of-anthropic"),
        ("openai:own", "https://own.test/v1", ""),
        ("openai:vendor", "https://api.openai.com/v1", "of-openai"),
    ],
)
def test_a_fallback_inherits_no_address_or_key_of_another_server(name: str, url: str, key: str) -> None:
    models = {"openai:own": {"url": "https://own.test/v1"}, "openai:vendor": {}}
    settings = AgentSettings.model_validate(
        {"model": "openai:first", "base_url": "https://gateway.test/v1", "models": models}
    )
    access = resolve_model_access(name, settings, KEYS)
    assert (access.url, access.key) == (url, key)


@pytest.mark.parametrize(
    ("name", "entry", "problem"),
    [
        ("azure_openai:chat", {}, "needs an address"),
        ("azure_openai:chat", {"url": "https://a.test"}, "needs a key"),
        ("openai:m", {"key_variable": "ABSENT"}, "ABSENT is not set"),
        ("openai:m", {"login": "entra"}, "cannot use an Entra login"),
        ("openai:m", {"url": "https://a.test", "ca_file": "/absent.pem"}, "/absent.pem"),
        ("bedrock_converse:arn:aws:bedrock:eu-west-1:1:application-inference-profile/x1", {}, "which model"),
    ],
)
def test_an_incomplete_entry_is_named_with_its_fix(name: str, entry: Json, problem: str) -> None:
    settings = AgentSettings.model_validate({"model": name, "models": {name: entry}})
    with pytest.raises(BadInput, match=problem) as raised:  # noqa: PT012 - either step may notice it
        validate_model_configuration(name, settings, KEYS)
        resolve_model_options(name, settings, KEYS)
    assert raised.value.hint


def test_keys_and_headers_are_masked_and_known_to_the_redactor(tmp_path: Path) -> None:
    (tmp_path / "key").write_text("key-from-a-file\n")
    entry = {
        "key_file": str(tmp_path / "key"),
        "headers": {"X-Auth": "Bearer written-in-the-file", "X-Team": "payments-team"},
        "header_variables": {"X-Gate": "GATE"},
    }
    settings = Settings({"agent": {"models": {"openai:m": entry}}})
    secrets = collect_own_secrets(settings, {"GATE": "from-a-variable", "DATABRICKS_TOKEN": "of-databricks"})
    assert {"key-from-a-file", "written-in-the-file", "from-a-variable", "of-databricks"} <= set(secrets)
    assert "payments-team" not in secrets
    assert "written-in-the-file" not in json.dumps(settings.dump_with_masked_secrets())


def test_tool_schemas_keep_their_arguments_and_lose_what_providers_reject() -> None:
    for tool in load_all_tools().values():
        full = build_tool_schema(tool)
        plain = to_portable_schema(full)
        assert plain["properties"].keys() == full["properties"].keys()
        assert plain.get("required") == full.get("required")
        for node in nodes(plain):
            assert "$ref" not in node and "" not in node.get("enum", ()) and node.get("type") != "null"


@pytest.mark.system
@pytest.mark.parametrize(
    "provider",
    [
        "azure",
        "azure-classic",
        "anthropic",
        "bedrock",
        "ollama",
        "gemini",
    ],
)
def test_a_private_authority_a_client_certificate_and_headers(
    provider: str, opened: Open, tmp_path: Path
) -> None:
    authority = Authority(tmp_path)
    tls, (certificate, key) = authority.server("gateway", ["127.0.0.1"]), authority.issue("interlock")
    tls.verify_mode = ssl.CERT_REQUIRED
    files = {"ca_file": str(authority.file), "client_certificate": str(certificate), "client_key": str(key)}
    with standing_in(repeat_test_word, tls) as fake:
        assert "TLS handshake failed" in health_of(opened(**build_agent_section(provider, fake.url)))
        assert health_of(
            opened(**build_agent_section(provider, fake.url, **files, headers={"X-Team": "sre"}))
        ).startswith("ok")
    assert [request.headers["x-team"] for request in fake.requests] == ["sre", "sre"]


@pytest.mark.system
@pytest.mark.parametrize(
    ("provider", "proof"),
    [
        ("azure", "client_secret"),
        ("azure-classic", "client_assertion"),
        ("foundry", "client_secret"),
        ("databricks", "client_secret"),
    ],
)
def test_an_entra_login_sends_its_token(
    provider: str, proof: str, opened: Open, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    authority = Authority(tmp_path)
    monkeypatch.setenv("REQUESTS_CA_BUNDLE", str(authority.file))
    (tmp_path / "token").write_text("stand-in-proof")
    login = {
        "client_secret": {"AZURE_CLIENT_SECRET": "stand-in-proof"},
        "client_assertion": {"AZURE_FEDERATED_TOKEN_FILE": str(tmp_path / "token")},
    }[proof]
    with standing_in(repeat_test_word, authority.server("entra", ["127.0.0.1"])) as fake:
        login |= {"AZURE_TENANT_ID": "tenant", "AZURE_CLIENT_ID": "client", "AZURE_AUTHORITY_HOST": fake.url}
        settings = build_agent_section(
            provider, fake.url, key_variable="", login="entra", ca_file=str(authority.file)
        )
        health = health_of(opened(login, **settings))
    assert health.startswith("ok"), health
    assert [form[proof] for form in fake.logins] == [["stand-in-proof"]]
    assert {request.headers["authorization"] for request in fake.requests} == {f"Bearer {ENTRA_TOKEN}"}


@pytest.mark.system
def test_bedrock_takes_an_api_key_and_an_inference_profile(opened: Open) -> None:
    arn = "arn:aws:bedrock:eu-west-1:123456789012:application-inference-profile/x1"
    with standing_in(repeat_test_word) as fake:
        settings = build_agent_section(
            "bedrock", fake.url, **KEYED, name=arn, region="", base_model="anthropic.claude-sonnet-4-6"
        )
        assert health_of(opened(**settings)).startswith("ok")
        assert "needs a region" in health_of(opened(**build_agent_section("bedrock", fake.url, region="")))
    assert {(one.path, one.headers["authorization"]) for one in fake.requests} == {
        (f"/model/{arn}/converse-stream", f"Bearer {KEY}")
    }


@pytest.mark.system
def test_only_the_doctor_that_is_told_to_asks_a_model_and_it_shows_no_key(opened: Open) -> None:
    with standing_in(lambda _: Answer(f"Incorrect API key provided: {KEY}", fault=401)) as fake:
        runtime = opened(**build_agent_section("openai", fake.url), fallbacks=["nonsense"])
        runtime.doctor()
        assert fake.requests == []
        models = [health for health in runtime.doctor(ask_models=True) if health.name == "model"]
    assert [health.state for health in models] == ["fail", "fail"]
    assert "Incorrect API key" in models[0].detail and KEY not in models[0].detail
    assert "cart-api" not in json.dumps(fake.requests[0].body)
