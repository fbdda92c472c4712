"""The recorded recovery belongs to the recorded fix, and lasts only while the cluster stays as recorded."""

import json
import os
import re
import shlex
import shutil
import subprocess

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.surfaces.demo.alerts import triage_recorded_alert
from interlock.surfaces.demo.runtime import open_demo_runtime
from interlock.surfaces.http.pages.chat.current_problems import CurrentProblemsCache
from tests.support.command_line import CommandResult
from tests.support.demo import QUESTION, has_recovered, list_changes
from tests.support.preloaded.program import find_preloaded_program
from tests.surfaces.demo.conftest import decide_demo_change, request_demo_change

pytestmark = pytest.mark.system


@pytest.fixture(scope="module")
def fixed_demo(tmp_path_factory):
    """Request the fix, deliver the alert and approve the fix, once. Return the state folder and the result of the approval."""
    home = tmp_path_factory.mktemp("fixed-demo")
    environment = {"PATH": os.environ["PATH"], "HOME": str(home), "INTERLOCK_STATE_DIR": str(home / "state")}

    def run_command(*arguments):
        command = [find_preloaded_program(), *arguments]
        process = subprocess.run(
            command, cwd=home, env=environment, input="", capture_output=True, text=True, check=False
        )
        assert "Traceback" not in process.stderr
        return CommandResult(process.returncode, process.stdout, process.stderr)

    fix = request_demo_change(run_command, "rollout-undo", "acquirer", "revision=1")
    with open_demo_runtime(environment=environment) as runtime:
        triage_recorded_alert(runtime)
    return home / "state", decide_demo_change(run_command, "approve", fix)


@pytest.fixture
def fix_approval(interlock, fixed_demo):
    """Give the test its own copy of the fixed demo, and return the result of the approval."""
    state_dir, approval = fixed_demo
    shutil.copytree(state_dir, os.environ["INTERLOCK_STATE_DIR"])
    return approval


def test_a_rollback_that_was_requested_by_hand_is_measured(fix_approval):
    assert "The symptom is gone: “declined requests in arcades-api”" in fix_approval.out


def count_firing_incidents():
    with open_demo_runtime(environment=os.environ) as runtime:
        return len(IncidentClient(runtime).incidents.list(states=["firing"]))


def test_the_incident_and_its_alert_return_with_another_change_and_with_the_printed_undo(
    interlock, request_change, decide, fix_approval
):
    assert count_firing_incidents() == 0
    decide("approve", request_change("scale", "acquirer", "replicas=2"))
    assert (has_recovered(interlock), count_firing_incidents()) == (False, 1)
    approval = decide("approve", request_change("scale", "acquirer", "replicas=1"))
    assert "is gone" not in approval.out
    assert (has_recovered(interlock), count_firing_incidents()) == (True, 0)

    undo_command = re.search(r"to undo: interlock (.*)", fix_approval.out)[1]
    undo = json.loads(interlock(*shlex.split(undo_command), "--json").out)
    approval = decide("approve", undo)
    assert approval.code == 0, approval.out
    assert "recording of the incident applies" in approval.out
    assert (has_recovered(interlock), count_firing_incidents()) == (False, 1)

    interlock("ask", "--demo", QUESTION)
    (second_fix,) = [change for change in list_changes(interlock) if change["state"] == "PROPOSED"]
    assert "The symptom is gone" in decide("approve", second_fix).out


def test_a_scale_that_completes_the_recorded_state_is_not_the_fix(interlock, request_change, decide):
    decide("approve", request_change("scale", "acquirer", "replicas=2"))
    decide("approve", request_change("rollout-undo", "acquirer", "revision=1"))
    decide("approve", request_change("scale", "acquirer", "replicas=1"))
    assert not has_recovered(interlock)


@pytest.mark.parametrize("command", [("ask", QUESTION), ("triage",)], ids=lambda command: command[0])
def test_after_the_recovery_the_answer_says_when_the_trouble_ended(interlock, fix_approval, command):
    answer = json.loads(interlock(*command, "--demo", "--json").out)
    assert re.search(r"from 13:2[01] UTC to 13:2[56] UTC.* That is over", answer["brief"])
    assert "It ended after a change at 13:25 UTC, the acquirer rollback" in answer["brief"]
    assert ("PaymentsDeclined is resolved" in answer["brief"]) == (command == ("triage",))
    assert not answer.get("offers")
    assert all(claim["verified"] for claim in answer["claims"])


@pytest.mark.matrix
def test_asked_whether_the_fix_worked_the_conversation_gives_the_measured_end(interlock, decide):
    interlock("ask", "--demo", QUESTION)
    decide("approve", list_changes(interlock)[0])
    answer = json.loads(interlock("ask", "--demo", "--continue", "--json", "did it work?").out)
    assert "That is over. It ended after a change at 13:25 UTC" in answer["brief"]
    question = "did the rollback work?"
    assert (
        "That is over"
        in json.loads(interlock("ask", "--demo", "--continue", "--json", question).out)["brief"]
    )


def test_an_incident_stays_visible_when_the_demo_is_opened_again(interlock):
    with open_demo_runtime(environment=os.environ) as first_runtime:
        triage_recorded_alert(first_runtime)
        (incident,) = IncidentClient(first_runtime).list(first_runtime.principal)
        with open_demo_runtime(environment=os.environ) as second_runtime:
            (same_incident,) = IncidentClient(second_runtime).list(second_runtime.principal)
    assert same_incident.id == incident.id


def test_the_home_page_keeps_its_diagnosis_only_until_a_change(request_change, decide):
    change = request_change("scale", "acquirer", "replicas=2")
    with open_demo_runtime(environment=os.environ) as runtime:
        cache = CurrentProblemsCache(runtime)
        cache.get_problems(runtime.principal)
        assert cache.get_cached_problems(runtime.principal)
        decide("approve", change)
        assert cache.get_cached_problems(runtime.principal) is None


def test_after_the_rollback_retried_calls_are_no_outage(interlock, fix_approval):
    answer = json.loads(interlock("ask", "--demo", "--json", "is anything wrong in wisteria?").out)
    checks = " ".join(next(part for part in answer["parts"] if part["title"] == "The checks")["sentences"])
    assert checks.startswith("No check finds a fault")
    assert re.search(r"could not reach acquirer now and then .*; that may not be over", checks)
