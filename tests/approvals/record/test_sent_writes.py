"""A change knows when each of its writes was sent, however long it then waited for the effect."""

from datetime import timedelta

import pytest

from tests.approvals.tasks.gate import build_edit_step, build_scale_step
from tests.support.change_routes import open_store
from tests.support.gate.action_cases import CLUSTER_REQUESTS, FurnishedGate


@pytest.fixture
def gate():
    with open_store() as place:
        yield FurnishedGate(*place)


@pytest.mark.parametrize("action", ["scale", "steps", "drain"])
def test_each_write_has_the_time_at_which_the_cluster_got_it(gate, action):
    arrival_times = []

    def pass_time(point):
        if point == "landed":
            arrival_times.append(gate.clock.now())
        if point in ("landed", "dry run"):
            gate.clock.pass_by(seconds=7)

    change = gate.request_action(CLUSTER_REQUESTS[action])
    assert change.written_at is None
    gate.board.reached = pass_time
    change = gate.run_change(change)
    assert [write.at for write in change.writes] == arrival_times
    assert change.written_at == arrival_times[0] < gate.clock.now() - timedelta(seconds=6)


def test_a_refused_write_has_no_time(gate):
    change = gate.request_action(build_scale_step(5))
    gate.board.fault = "answered"
    assert gate.run_change(change).writes == ()


def test_a_refused_step_has_no_time(gate):
    def refuse_next_write(_):
        gate.board.fault = "answered"

    change = gate.request_steps(build_edit_step("new"), build_scale_step(5))
    gate.board.landed = refuse_next_write
    change = gate.run_change(change)
    assert [write.step for write in change.writes] == ["1"]
    assert [step.stage for step in change.outcome.steps] == ["done", "not made"]
