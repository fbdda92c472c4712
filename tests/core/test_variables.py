"""A secret is the same whether a file or a variable holds it."""

import os

import pytest

from interlock.agent.llm.access import collect_model_secrets, resolve_model_access
from interlock.agent.settings import AgentSettings
from interlock.core.settings import load_settings
from interlock.surfaces.cli.main import run_cli


@pytest.mark.parametrize("ending", ["", "\n", "\r\n", "\n\n"])
def test_every_route_gives_the_same_secret(tmp_path, ending):
    secret = f"made-up-secret{ending}"
    (tmp_path / "secret").write_text(secret)
    settings_file = tmp_path / "interlock.yaml"
    settings_file.write_text("slack: {bot_token: {from_env: OPENAI_API_KEY}}")
    environment = {
        "OPENAI_API_KEY": secret,
        "INTERLOCK_SLACK__APP_TOKEN": secret,
        "INTERLOCK_SLACK__SIGNING_SECRET__FILE": str(tmp_path / "secret"),
    }
    section = load_settings(settings_file, environment=environment).get_raw_value("slack")
    assert list(section.values()) == ["made-up-secret"] * 3
    assert resolve_model_access("openai:test", AgentSettings(), environment).key == "made-up-secret"
    assert collect_model_secrets(AgentSettings(), environment) == ["made-up-secret"]


def test_the_program_trims_what_libraries_read_but_no_key_block_or_terraform_input(monkeypatch):
    variables = {"PGPASSWORD": " made up \n", "SSH_KEY": "one\ntwo\n", "TF_VAR_banner": "hello\n"}
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert run_cli(["--version"]) == 0
    assert {name: os.environ[name] for name in variables} == variables | {"PGPASSWORD": " made up "}
