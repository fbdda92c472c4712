"""The undo of a temporary change never writes a field that a later change, a drain or a return has set since."""

from __future__ import annotations

from contextlib import suppress

import pytest

from interlock.core.errors import BadInput
from tests.approvals.tasks.gate import build_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import (
    PAUSE,
    build_limits,
    build_scale,
    build_steps,
    make_lasting,
    open_end_gate,
    read_limits,
)

gate = pytest.fixture(open_end_gate)
SCALE_UP = build_scale("ranker", 4)


def assert_undo_is_refused(gate, temporary, later_change):
    undo = gate.request_undo(temporary)
    assert undo.state == "DENIED"
    assert f"which {later_change.id} has set since" in undo.note
    assert "request the values that you want" in undo.note


@pytest.mark.parametrize("is_skipped", [False, True])
@pytest.mark.parametrize("is_written_back", [False, True])
def test_an_undo_never_overwrites_a_lasting_change(gate, is_skipped, is_written_back):
    _, earlier_max = read_limits(gate)
    temporary = gate.make_until(build_limits(min_replicas=3, max_replicas=70))
    gate.wait(hours=4 if is_skipped else 0)
    if is_written_back:
        make_lasting(gate, build_limits(max_replicas=earlier_max))
    make_lasting(gate, build_limits(max_replicas=80))
    gate.wait(seconds=1)
    undo = gate.request_undo(temporary)
    if undo.state == "PROPOSED":
        gate.run_change(undo)
    else:
        assert ("interlock settle" in undo.note) == is_skipped
        make_lasting(gate, build_limits(min_replicas=2))
    assert (read_limits(gate), gate.reload(temporary).awaits_settling) == ((2, 80), False)


def test_the_refusal_names_the_later_change_and_the_same_value_can_be_requested(gate):
    temporary = gate.make_until(SCALE_UP)
    assert_undo_is_refused(gate, temporary, make_lasting(gate, build_scale("ranker", 6)))
    make_lasting(gate, build_scale("ranker", 2))


def test_an_undo_overwrites_no_field_that_its_change_only_repeated(gate):
    temporary = gate.make_until(build_limits(min_replicas=read_limits(gate)[0], max_replicas=70))
    assert_undo_is_refused(gate, temporary, make_lasting(gate, build_limits(min_replicas=5)))


def test_a_lasting_change_that_was_undone_does_not_hinder_the_undo(gate):
    temporary = gate.make_until(SCALE_UP)
    gate.run_change(gate.request_undo(make_lasting(gate, build_scale("ranker", 6))))
    gate.run_change(gate.request_undo(temporary))
    assert gate.count_replicas() == 2


@pytest.mark.parametrize("is_skipped", [False, True])
@pytest.mark.parametrize("is_step", [False, True])
@pytest.mark.parametrize("is_redone", [False, True])
def test_an_undo_has_a_field_again_once_the_change_that_set_it_for_good_is_undone(
    gate, is_skipped, is_step, is_redone
):
    earlier_limits = read_limits(gate)
    request = build_limits(min_replicas=3, max_replicas=70)
    temporary = gate.make_until(build_steps(SCALE_UP, request) if is_step else request)
    lasting = make_lasting(gate, build_limits(max_replicas=80))
    gate.wait(hours=4 if is_skipped else 0, seconds=1)
    undo_of_lasting = gate.run_change(gate.request_undo(lasting))
    if is_redone:
        gate.run_change(gate.request_undo(undo_of_lasting))
    assert ("max_replicas" in str(gate.reload(temporary).outcome.inverse)) != is_redone
    undo = gate.run_change(gate.request_undo(temporary))
    assert read_limits(gate) == ((earlier_limits[0], 80) if is_redone else earlier_limits)
    assert gate.reload(temporary).undone_by == undo.id


def test_an_undo_leaves_a_field_that_was_set_for_good_a_second_time(gate):
    temporary = gate.make_until(build_limits(min_replicas=3, max_replicas=70))
    first_lasting = make_lasting(gate, build_limits(max_replicas=80))
    gate.wait(seconds=1)
    gate.run_change(gate.request_undo(first_lasting))
    make_lasting(gate, build_limits(max_replicas=90))
    gate.run_change(gate.request_undo(temporary))
    assert read_limits(gate) == (2, 90)


def test_a_refusal_announces_no_return_that_was_cancelled(gate):
    gate.make_until(build_steps(SCALE_UP, build_limits(max_replicas=70)))
    make_lasting(gate, build_scale("ranker", 7))
    refusal = gate.request_action(build_scale("ranker", 7))
    assert refusal.state == "DENIED" and "goes back" not in refusal.note


def test_a_change_that_ran_just_before_does_not_hinder_the_undo(gate):
    make_lasting(gate, build_scale("ranker", 3))
    assert gate.run_change(gate.request_undo(gate.make_until(SCALE_UP))).state == "SUCCEEDED"


@pytest.mark.parametrize("is_undone", [False, True])
def test_a_later_temporary_change_hinders_the_undo_until_it_is_back(gate, is_undone):
    outer = gate.make_until(SCALE_UP, "4h")
    inner = gate.make_until(build_scale("ranker", 6), "1h")
    assert_undo_is_refused(gate, outer, inner)
    if is_undone:
        gate.run_change(gate.request_undo(inner))
    gate.wait(hours=1)
    assert gate.run_change(gate.request_undo(outer)).state == "SUCCEEDED"


@pytest.mark.parametrize("is_skipped", [False, True])
def test_an_undo_that_a_drain_overtook_is_stale(gate, is_skipped):
    drain = CLUSTER_REQUESTS["drain"]
    cordon = {"action": "cordon", "args": {"name": drain["args"]["name"]}}
    temporary = gate.make_until(build_steps(cordon, SCALE_UP))
    gate.wait(hours=4 if is_skipped else 0)
    undo = gate.request_undo(temporary)
    drained = gate.run_change(gate.request_action(drain))
    gate.wait(seconds=1)
    undo = gate.run_change(undo)
    assert (undo.state, drained.id in undo.note) == ("STALE", True)
    with suppress(BadInput):
        assert gate.change_client.request_again(gate.who("ana"), undo.id).state == "DENIED"
    make_lasting(gate, build_scale("ranker", 2))
    assert not gate.reload(temporary).awaits_settling


def test_undoing_an_inner_change_after_a_manual_edit_leaves_the_return_beneath_it(gate):
    gate.make_until(SCALE_UP, "4h")
    inner = gate.make_until(build_scale("ranker", 6), "1h")
    gate.set_replicas_by_hand("ranker", 7)
    gate.wait(hours=1)
    assert gate.run_change(gate.request_undo(inner)).state == "SUCCEEDED"
    gate.wait(hours=3)
    assert gate.count_replicas() == 2


@pytest.mark.parametrize("is_partial", [False, True])
def test_a_skipped_inner_change_owes_nothing_once_the_outer_one_is_back(gate, is_partial):
    outer = gate.make_until(build_steps(SCALE_UP, build_scale("web", 30)), "4h")
    inner = gate.make_until(build_scale("ranker", 2), "1h")
    gate.wait(hours=3)
    if is_partial:
        gate.set_replicas_by_hand("web", 31)
    gate.wait(hours=1)
    assert not (gate.reload(inner).awaits_settling or gate.reload(inner).can_request_undo)
    assert_undo_is_refused(gate, inner, outer)


def test_a_settled_return_is_not_named_on_later_cards(gate):
    gate.make_until(SCALE_UP)
    gate.wait(hours=4)
    make_lasting(gate, build_scale("ranker", 6))
    assert not gate.load_proposal(gate.request_action(build_scale("ranker", 2))).cancels


def test_the_refusal_during_a_pause_names_a_way_out_for_a_skipped_return(gate):
    gate.make_until(build_steps(PAUSE, build_scale("mail", 5)), "4h")
    inner = gate.make_until(build_scale("mail", 7), "1h")
    gate.wait(hours=3)
    assert "gitops-resume" in gate.request_undo(inner).note
    make_lasting(gate, {**PAUSE, "action": "gitops-resume"})


def test_a_later_restart_does_not_hinder_an_undo_that_restarts(gate):
    restart = build_step("rollout-restart", kind="Deployment", name="ranker")
    temporary = gate.make_until(build_steps(SCALE_UP, restart))
    gate.wait(minutes=20)
    make_lasting(gate, restart)
    gate.wait(minutes=20)
    assert gate.request_undo(temporary).state == "PROPOSED"
