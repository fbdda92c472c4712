"""`interlock config add` connects a system, and leaves the rest of the file and its trust as they were."""

import os
import shlex
from pathlib import Path

import pytest

from interlock.core.settings import load_settings
from interlock.core.settings_files import is_file_trusted
from interlock.surfaces.cli.commands.config import add_to_settings
from interlock.surfaces.mcp.server import list_configured_default_tools
from interlock.surfaces.mcp.setup_advice import EXAMPLES_BY_TOOL_PREFIX

FILE = Path("interlock.yaml")
ADD_ACCOUNT = ("config", "add", "cloud.sources.prod", "kind=aws", "region=eu-west-1")


@pytest.mark.parametrize("prefix", sorted(EXAMPLES_BY_TOOL_PREFIX.keys() - {"monitors_"}))
def test_the_command_that_a_tool_names_provides_that_tool(interlock, prefix):
    assert interlock("config", "add", *EXAMPLES_BY_TOOL_PREFIX[prefix].split()).code == 0
    settings = load_settings(trusts_current_folder=False)
    assert any(tool.name.startswith(prefix) for tool in list_configured_default_tools(settings))
    assert settings.get_raw_value("mcp", "workspace")


def test_the_examples_of_the_help_add_up_to_valid_settings(interlock):
    for example in add_to_settings.epilog.splitlines()[2:]:
        assert interlock(*shlex.split(example)[1:]).code == 0
    assert interlock("config", "check").code == 0
    assert is_file_trusted(FILE, os.environ)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    "text",
    [
        "",
        "cloud:",
        "cloud: {sources: {}}",
        '{"agent": {}}',
        "cloud:\r\n    sources:  # accounts\r\n        dev: {kind: aws, region: us-east-1}\r\nagent: {}",
        "cloud:\n  sources:\n    prod:\n      profile: reader",
    ],
)
def test_a_file_keeps_its_comments_and_mode_and_gains_no_trust(interlock, text, encoding):
    FILE.write_text(f"# für alle\n{text}", encoding=encoding)
    FILE.chmod(0o600)
    assert "interlock config trust" in interlock(*ADD_ACCOUNT).out
    assert load_settings().get_raw_value("cloud", "sources", "prod", "region") == "eu-west-1"
    assert FILE.read_text().startswith("# für alle\n")
    assert FILE.stat().st_mode & 0o777 == 0o600
    assert not is_file_trusted(FILE, os.environ)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("cloud.sources.dev kind=azure", "name its subscription"),
        ("cloud.sources.prod region=us-east-1", "already set"),
        ("clouds.sources.dev kind=aws", "settings section"),
        ("cloud.sources.dev aws", "KEY=VALUE"),
        ("traces.sources.main kind=tempo", "does not allow an insertion"),
    ],
)
def test_a_mistake_is_named_and_nothing_is_written(interlock, arguments, message):
    text = "cloud: {sources: {prod: {kind: aws, region: eu-west-1}}}\ntraces: &shared {}\nqueues: *shared\n"
    FILE.write_text(text)
    result = interlock("config", "add", *arguments.split())
    assert result.code == 2
    assert message in result.err
    assert FILE.read_text() == text
