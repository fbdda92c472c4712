"""Each surface of the demo says that it is the demo, and how to go on in it."""

import json
import os
import shlex
import subprocess

import pytest

from interlock.surfaces.cli.demo import format_shell_lines
from interlock.surfaces.demo.runtime import open_demo_runtime
from interlock.surfaces.demo.wording import RECORDING_NOTICE, list_approval_arguments
from interlock.surfaces.http.demo_roles import _find_page_of_role
from tests.support.demo import QUESTION
from tests.support.preloaded.program import find_preloaded_program

pytestmark = pytest.mark.system


def test_a_request_names_the_recording_and_the_command_that_approves(interlock):
    arguments = ["--arg=kind=Deployment", "--arg=namespace=wisteria", "--arg=name=acquirer"]
    result = interlock("request", "rollout-restart", "--demo", "--reason=try", *arguments)
    assert RECORDING_NOTICE in result.err
    assert "interlock approve --demo chg-" in result.out.splitlines()[-1]


def test_a_piped_plan_is_refused(interlock):
    command = [find_preloaded_program(), "review", "--demo"]
    result = subprocess.run(command, input="{}", capture_output=True, text=True, check=False)
    assert (result.returncode, "name nothing else" in result.stderr) == (2, True)


def test_the_ide_gets_a_server_of_its_own_name_without_cluster_credentials(interlock):
    servers = json.loads(interlock("mcp", "install", "--demo", "--client=vscode").out)["servers"]
    assert list(servers) == ["interlock-demo"]
    assert "INTERLOCK_STATE_DIR" in servers["interlock-demo"]["env"]
    assert not {"KUBECONFIG", "AWS_PROFILE"} & servers["interlock-demo"]["env"].keys()


def test_the_health_checks_ask_for_no_setting_that_the_demo_ignores(interlock):
    with open_demo_runtime(environment=os.environ) as runtime:
        findings = {finding.name: finding for finding in runtime.doctor()}
    assert "the demo's own" in findings["settings"].detail
    assert not any("index build" in finding.hint for finding in findings.values())
    assert "--model" in findings["model"].hint
    assert "roles stand in for a login" in findings["changes"].detail


def test_a_command_that_is_wider_than_the_terminal_breaks_between_its_options():
    parts = ["interlock", *list_approval_arguments("chg-0123456789ab", "3fa9c1d20b7e")]
    text = format_shell_lines(parts, 60)
    assert max(map(len, text.splitlines())) < 60
    assert shlex.split(text.replace("\\\n", "")) == shlex.split(" ".join(parts))


def test_a_question_requests_nothing_beside_an_open_change_or_during_a_halt(
    interlock, request_change, decide
):
    change = request_change("rollout-restart", "acquirer")
    assert "Nothing was requested: a change is" in interlock("ask", "--demo", "is wisteria healthy?").out
    assert "Requested: " in interlock("ask", "--demo", QUESTION).out
    with open_demo_runtime(environment=os.environ) as runtime:
        assert _find_page_of_role(runtime, "requester").endswith("#newest")

    assert "interlock resume --demo" in interlock("halt", "--demo", "--reason=test").out
    result = interlock("ask", "--demo", QUESTION)
    assert result.code == 0
    assert "Nothing was requested: changes are halted" in result.out
    assert "interlock history --demo ID" in decide("approve", change).err
