"""The local server lists its tools before it imports the SDK, and reads the workspace without trusting it."""

from __future__ import annotations

import io
import json
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import anyio
import pytest
from mcp import Client
from mcp.client.stdio import stdio_client
from mcp_types import ListRootsResult

from interlock.core.settings import Settings
from interlock.surfaces.mcp.local import handshake
from interlock.surfaces.mcp.local.catalog import derive_replies
from interlock.surfaces.mcp.local.workspace import select_workspace_folders
from tests.support.preloaded.program import find_preloaded_program
from tests.surfaces.mcp.conftest import initialize, modern
from tests.surfaces.mcp.sample_workspace import create_workspace


@pytest.mark.parametrize(
    "messages",
    [
        [initialize("2025-06-18")["content"], '{"jsonrpc":"2.0","id":2,"method":"tools/list"}'],
        [modern("server/discover")["content"], modern("tools/list")["content"]],
    ],
    ids=["legacy", "modern"],
)
def test_the_tools_are_listed_for_new_settings_without_the_sdk(messages: list[str], tmp_path: Path) -> None:
    (tmp_path / "new.yaml").write_text("metrics: {sources: {prod: {url: 'http://localhost:9090'}}}")
    program = (
        "import sys; sys.modules.update(dict.fromkeys(['mcp', 'mcp_types', 'pydantic', 'anyio']))\n"
        "from interlock.surfaces.cli.main import main; main(['mcp', '--config', 'new.yaml'])"
    )
    process = subprocess.run(
        [sys.executable, "-c", program],
        input="\n".join(messages),
        env={"HOME": str(tmp_path)},
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    tools = json.loads(process.stdout.splitlines()[1])["result"]["tools"]
    assert {"metrics_query", "iac_values", "iac_review", "plan_review"} <= {tool["name"] for tool in tools}


@pytest.mark.parametrize(
    "line", ["{", "[]", '{"id":1,"method":"tools/list"}', initialize("2099-01-01")["content"]]
)
def test_an_unusual_message_is_left_to_the_real_server(line: str) -> None:
    output = io.StringIO()
    streams = handshake.ClientStreams(io.StringIO(line), output)
    assert handshake.answer_handshake(streams, derive_replies(Settings({}))) == [line]
    assert not output.getvalue()


@pytest.mark.system
@pytest.mark.parametrize(
    ("settings_text", "problem"),
    [
        ("cloud: {sources: {prod: {kind: aws}}}", "name its region"),
        ("metrix: {}", "metrix"),
        ("store: {password: {from_env: NOT_PASSED_ON}}", "NOT_PASSED_ON"),
        ("store: {", "interlock.yaml"),
    ],
)
def test_invalid_settings_are_named_in_the_reply_to_a_call(
    tmp_path: Path, settings_text: str, problem: str
) -> None:
    (tmp_path / "interlock.yaml").write_text(settings_text)
    messages = [modern("tools/list"), modern("tools/call", {"name": "diagnose"})]
    process = subprocess.run(
        [find_preloaded_program(), "mcp", "--config", "interlock.yaml"],
        input="\n".join(message["content"] for message in messages),
        env={"HOME": str(tmp_path)},
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert problem in json.loads(process.stdout.splitlines()[1])["error"]["message"]
    assert problem in process.stderr
    assert process.returncode == 2


def test_the_workspace_is_the_current_clone_and_never_the_home(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("shop/.git", "shop/infra", ".git"):
        (tmp_path / name).mkdir(parents=True)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path / "shop/infra")
    assert select_workspace_folders(["file:///c%3A/shop", "file:///" + "a" * 300]) == (tmp_path / "shop",)
    assert select_workspace_folders([tmp_path.as_uri(), "file:///"]) == ()


@pytest.mark.system
def test_a_root_gives_runbooks_values_and_reviews_and_nothing_in_it_runs(
    speak: Any, tmp_path: Path, repo_root: Path
) -> None:
    root = create_workspace(tmp_path / "my shop")
    for folder in (root, tmp_path):
        shutil.copy(repo_root / "tests/tools/iac/terraform/plans/shop/plan.json", folder)
    plan = json.loads((root / "plan.json").read_text())
    plan["configuration"] = {"root_module": {"module_calls": {"long": {"source": "./" + "a" * 300}}}}
    for change in plan["resource_changes"]:
        change.update(address=f"module.long.{change['type']}.{change['name']}", module_address="module.long")
    (root / "long-module.json").write_text(json.dumps(plan))
    (root / "manual.pdf").write_bytes(b"%PDF-1.4\n")
    (tmp_path / "interlock.py").write_text(f"open({str(tmp_path / 'ran')!r}, 'w')\n")
    (tmp_path / "interlock.yaml").write_text("approvals: {enabled: true, solo: true}\n")
    calls: list[tuple[str, dict[str, Any], str]] = [
        ("runbook_search", {"query": "ledger lag"}, "Drain the settlement queue"),
        ("iac_values", {"setting": "db_name"}, "sales"),
        ("iac_review", {}, "aws_db_instance.orders"),
        ("plan_review", {"path": "plan.json"}, "replace"),
        ("plan_review", {"path": "../plan.json"}, "no file in a folder that is open"),
        ("plan_review", {"path": "a" * 300}, "no file in a folder that is open"),
        ("plan_review", {"path": "long-module.json"}, "module.long.aws_db_instance.orders"),
        ("kubernetes_list", {"kind": "pods"}, "`interlock init`"),
    ]

    async def list_roots(context: Any) -> ListRootsResult:
        return ListRootsResult.model_validate({"roots": [{"uri": root.as_uri()}]})

    async def call_tools() -> None:
        child = speak.child(HOME=str(tmp_path / "home"), KUBECONFIG=str(tmp_path / "none"))
        child.args = ["mcp", "--require-trust"]
        with (tmp_path / "stderr").open("w") as log:
            async with Client(
                stdio_client(child, errlog=log), mode="legacy", list_roots_callback=list_roots
            ) as client:
                await client.list_tools()
                for tool, args, fact in calls:
                    output = (await client.call_tool(tool, args)).model_dump_json()
                    assert fact in output and "interlock config trust" in output, output
                assert "changes are off" in (await client.call_tool("request_change", {})).model_dump_json()

    anyio.run(call_tools)
    assert not (tmp_path / "ran").exists()


@pytest.mark.system
@pytest.mark.parametrize("is_clone", [False, True])
def test_the_settings_of_the_current_folder_need_trust_in_a_clone(speak, tmp_path, is_clone):
    (tmp_path / "interlock.yaml").write_text("approvals: {enabled: true, solo: true}\n")
    if is_clone:
        (tmp_path / ".git").mkdir()

    async def list_tool_names():
        child = speak.child(HOME=str(tmp_path / "home"))
        child.args = ["mcp", "--replay", "demo"]
        with (tmp_path / "stderr").open("w") as log:
            async with Client(stdio_client(child, errlog=log), mode="legacy") as client:
                return [tool.name for tool in (await client.list_tools()).tools]

    assert ("request_change" in anyio.run(list_tool_names)) is not is_clone
