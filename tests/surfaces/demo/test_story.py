"""The demo in the terminal: only the recorded fix is followed by the recorded recovery."""

import json
import os
import shlex
import shutil
import subprocess

import anyio
import pytest
from mcp import Client, StdioServerParameters
from mcp.client.stdio import stdio_client

from interlock.surfaces.cli.demo import OTHER_COMMANDS
from interlock.surfaces.demo.folder import DemoFolder
from tests.fakes import openai_server
from tests.support.demo import QUESTION, has_recovered, list_changes
from tests.support.preloaded.program import find_preloaded_program

pytestmark = pytest.mark.system


def test_a_denied_fix_shows_no_recovery(interlock, request_change, decide):
    change = request_change("rollout-undo", "acquirer", "revision=1")
    denial = decide("deny", change)
    assert (denial.code, "DENIED" in denial.out, "is gone" in denial.out) == (0, True, False)
    assert decide("approve", change).code != 0
    assert not has_recovered(interlock)


@pytest.mark.parametrize(
    "useless_change",
    [
        ("rollout-restart", "acquirer"),
        ("rollout-undo", "arcades-scoring", "revision=1"),
        ("scale", "arcades-api", "replicas=3"),
    ],
    ids=lambda arguments: arguments[0],
)
def test_a_useless_change_is_written_and_shows_no_recovery(interlock, request_change, decide, useless_change):
    approval = decide("approve", request_change(*useless_change))
    assert "no recovery is shown" in approval.out
    assert "is gone" not in approval.out
    assert not has_recovered(interlock)
    deployment = interlock(
        "tools",
        "call",
        "--demo",
        "kubernetes_get",
        "kind=deployment",
        "namespace=wisteria",
        f"name={useless_change[1]}",
    )
    assert "interlock" in deployment.out


def test_the_fix_gets_no_recovery_in_a_cluster_that_differs_from_the_recorded_one(
    interlock, request_change, decide
):
    decide("approve", request_change("scale", "arcades-api", "replicas=1"))
    approval = decide("approve", request_change("rollout-undo", "acquirer", "revision=1"))
    assert "no recovery is shown" in approval.out
    assert not has_recovered(interlock)


def test_the_demo_does_not_start_anew_while_it_is_in_use(interlock):
    with DemoFolder.from_environment(os.environ).use():
        result = interlock("proposals", "--reset-demo")
    assert (result.code, "another command uses it" in result.err) == (2, True)


def test_the_demo_and_the_users_own_settings_and_data_stay_apart(interlock, request_change, tmp_path):
    (tmp_path / "interlock.yaml").write_text("not: [valid")
    request_change("rollout-restart", "acquirer")
    assert interlock("audit", "verify", "--demo").code == 0
    assert [path.name for path in (tmp_path / "state").iterdir()] == ["interlock-demo"]
    assert interlock("proposals", "--demo", "--config=interlock.yaml").code == 2
    assert "role of the demo" in interlock("approve", "chg-0123456789ab", "--as=approver").err


@pytest.mark.parametrize(
    ("title", "fact"),
    [
        ("A runbook", "3. Send the list to the acquiring team"),
        ("Logs", '"reply":{"status":"approved"}'),
        ("Terraform", "replaced by an empty one [terraform/main.tf:13]"),
        ("An IDE", '"--demo"'),
    ],
)
def test_each_suggested_command_shows_a_fact(interlock, title, fact):
    result = interlock(*shlex.split(OTHER_COMMANDS[title]))
    assert result.code == 0, result.err
    assert fact in result.out


@pytest.mark.sandbox
def test_the_alert_is_explained_by_the_rollout_and_not_by_a_few_retried_calls(interlock):
    answer = json.loads(interlock("triage", "--demo", "--json").out)
    assert "the acquirer rollout" in answer["brief"]
    assert "503" not in answer["brief"]
    assert [part["title"] for part in answer["parts"]] == ["Commit", "Runbook"]
    assert all(claim["verified"] for claim in answer["claims"])
    assert answer["offers"][0]["measured"]["baseline"]["value"] > 0.9


def test_without_a_sandbox_the_demo_says_why_it_cites_no_commit(tmp_path):
    (tmp_path / "git").symlink_to(shutil.which("git"))
    environment = {**os.environ, "PATH": str(tmp_path), "INTERLOCK_STATE_DIR": str(tmp_path / "state")}
    environment["INTERLOCK_LANDLOCK_MAX_VERSION"] = "0"
    command = [find_preloaded_program(), "ask", "--demo", QUESTION]
    output = subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout
    assert "No commit can be cited" in output
    assert "approve --demo" in output


def test_a_language_model_gets_the_demos_evidence(interlock, monkeypatch):
    with openai_server.serving(lambda _: openai_server.Reply("I cannot tell.")) as model:
        monkeypatch.setenv("OPENAI_BASE_URL", model.url)
        monkeypatch.setenv("OPENAI_API_KEY", "test-key")
        result = interlock("ask", "--demo", "--model=openai:test", "--json", QUESTION)
    assert json.loads(result.out)["mode"] == "openai:test"
    assert "declined_issuer" in json.dumps(model.requests[0])


def test_an_ides_other_action_with_the_same_result_recovers_until_the_demo_starts_anew(
    interlock, decide, tmp_path
):
    program = find_preloaded_program()
    server = StdioServerParameters(command=program, args=["mcp", "--demo"], env=dict(os.environ))
    target = {
        "cluster": "demo",
        "kind": "Deployment",
        "namespace": "wisteria",
        "name": "acquirer",
        "container": "acquirer",
        "image": "registry.example.com/payments/services:3.4.0",
    }

    async def request_earlier_image():
        with (tmp_path / "stderr").open("w") as log:
            async with Client(stdio_client(server, errlog=log), mode="legacy") as client:
                assert client.instructions.startswith("Demo: the cluster is a recording")
                return await client.call_tool(
                    "request_change", {"action": "set-image", "args": target, "reason": "declines"}
                )

    result = anyio.run(request_earlier_image)
    assert not result.is_error, result.content
    (change,) = list_changes(interlock)
    assert f"interlock approve --demo {change['id']}" in str(result)
    assert "interlock show chg" not in str(result)
    assert change["requesters"][0] == "demo:requester"
    assert not has_recovered(interlock)
    assert decide("approve", change).code == 0
    assert has_recovered(interlock)

    assert interlock("show", "--reset-demo", change["id"]).code != 0
    assert not has_recovered(interlock)
