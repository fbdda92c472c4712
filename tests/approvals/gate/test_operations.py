"""What tells two operations apart, and which of them start a program."""

import pytest

from interlock.approvals.contract.command_writes import EXEC_ACTION
from interlock.approvals.contract.model import Target
from interlock.approvals.gate.targets import Operation, list_requested_operations
from interlock.approvals.registry import find_action

POD = Target("prod", "pods", "shop", "web")


def list_operations(action, **args):
    raw_args = {"cluster": "prod", "namespace": "shop", "name": "web", **args}
    return list(list_requested_operations(action, find_action(action).parse_args(raw_args)))


def test_only_a_command_has_a_container_and_arguments():
    assert list_operations("delete-pod") == [Operation("delete-pod", POD, "", ())]
    assert list_operations("exec", container="app", command=["id"]) == [
        Operation(EXEC_ACTION, POD, "app", ("id",))
    ]


@pytest.mark.parametrize("action", ["run-task", "cronjob-run", "rerun-job", "exec", "scale"])
def test_jobs_and_commands_start_a_program(action):
    assert Operation(action, POD).starts_program == (action != "scale")
