"""How the executor runs a command, and what it says of each ending. The cluster is in memory."""

from threading import Event

import pytest

from interlock.approvals.contract.errors import OutcomeUnknown
from interlock.approvals.gate.targets import list_operations
from tests.support.gate.commands import DEBUG_IMAGE, POD_PASSWORD, RUNNING, build_result, open_pod_gate

gate = pytest.fixture(open_pod_gate)


class PassingTime(Event):
    """Moves the clock at each wait. `on_wait` returns whether the process must end."""

    def __init__(self, gate, on_wait=lambda: False):
        super().__init__()
        self.gate = gate
        self.on_wait = on_wait
        self.timeouts = []

    def wait(self, timeout=None):
        self.timeouts.append(timeout)
        self.gate.clock.pass_by(seconds=60)
        return self.on_wait()


def run_with_slow_container(gate, stop):
    gate.debug_state = {}
    gate.executor = gate.another(stop=stop)
    return gate.run_command(image=DEBUG_IMAGE)


def test_a_command_runs_once_and_its_output_is_stored_without_the_password_of_the_pod(gate):
    gate.result = build_result(f"hello {POD_PASSWORD}\n".encode())
    change = gate.run_command("df", "-h")
    assert (change.state, change.note) == ("SUCCEEDED", "the command exited with code 0")
    assert [(write.container, write.command) for write in gate.commands] == [("app", ("df", "-h"))]
    row = gate.change_store.read_row(change.id)
    assert (row.intent["verb"], row.outcome["changed"], row.outcome["cause"]) == ("exec", True, "command_ran")
    assert row.outcome["inverse"]["reason"] == "a command has no undo"
    assert row.outcome["output"]["stdout"]["text"].startswith("hello <secret:")
    assert "ephemeralContainers" not in gate.pod["spec"]


@pytest.mark.parametrize(
    ("result", "note"),
    [
        (build_result(exit_code=1), "the command exited with code 1"),
        (build_result(end="time limit"), "the command had not ended after 30 s; Interlock closed"),
        (
            build_result(end="output limit"),
            "the command had not ended after 16 MB of output; Interlock closed",
        ),
    ],
)
def test_any_other_ending_is_a_failure_that_says_why(gate, result, note):
    gate.result = result
    change = gate.run_command("df", "-h")
    assert change.state == "FAILED"
    assert change.note.startswith(note)


@pytest.mark.parametrize("args", [{}, {"image": DEBUG_IMAGE}])
def test_a_lost_connection_leaves_the_intent_and_an_unknown_outcome(gate, args):
    gate.result = OutcomeUnknown("lost")
    change = gate.run_command("df", "-h", **args)
    assert (change.state, len(gate.commands)) == ("OUTCOME_UNKNOWN", 1)
    assert gate.change_store.read_row(change.id).intent["verb"] == "exec"


def test_the_command_waits_for_its_debug_container(gate):
    def start_container():
        gate.debug_state.update(RUNNING)

    stop = PassingTime(gate, start_container)
    change = run_with_slow_container(gate, stop)
    assert (change.state, stop.timeouts) == ("SUCCEEDED", [0.5])
    assert [write.container for write in gate.commands] == [f"interlock-{change.digest[:10]}"]


def test_a_debug_container_gets_two_minutes_under_a_lease_that_is_renewed(gate):
    leases = []

    def record_lease():
        (row,) = gate.change_store.list_changes_in_states({"CLAIMED"})
        leases.append(row.lease_until)

    change = run_with_slow_container(gate, PassingTime(gate, record_lease))
    assert (change.state, change.outcome.changed, change.outcome.verified) == ("FAILED", True, False)
    assert change.note == (
        f"no command ran, and the container interlock-{change.digest[:10]} stays in the pod's spec: "
        "it did not start within 120 s"
    )
    assert change.outcome.inverse["reason"] == "a command has no undo"
    assert (len(leases), len(set(leases)), gate.commands) == (2, 2, [])


def test_a_process_that_ends_stops_waiting_and_sends_no_command(gate):
    change = run_with_slow_container(gate, PassingTime(gate, lambda: True))
    assert (change.note.endswith("this process ends"), gate.commands) == (True, [])


@pytest.mark.parametrize("field", ["uid", "image"])
def test_a_pod_that_changes_during_the_wait_gets_no_command(gate, field):
    def change_pod():
        section = gate.pod["metadata"] if field == "uid" else gate.pod["spec"]["containers"][0]
        section[field] = "another"
        gate.debug_state.update(RUNNING)

    change = run_with_slow_container(gate, PassingTime(gate, change_pod))
    assert (change.state, gate.commands) == ("FAILED", [])


def test_of_two_waiting_requests_for_one_command_only_the_first_runs(gate):
    changes = [
        gate.request_command("df", "-h"),
        gate.request_command("df", "-h", container="app"),
        gate.request_command("uptime"),
    ]
    (operation,) = list_operations(gate.load_proposal(changes[0]))
    assert (operation.container, operation.command) == ("app", ("df", "-h"))
    assert [gate.run_change(change).state for change in changes] == ["SUCCEEDED", "STALE", "SUCCEEDED"]
    assert gate.run_command("df", "-h").state == "SUCCEEDED"
