"""An undo changes only the object that the change wrote."""

from __future__ import annotations

from copy import deepcopy

import pytest

from tests.approvals.tasks.gate import build_edit_step, build_scale_step, build_step

pytestmark = pytest.mark.system

SETTINGS = ("configmaps", "shop", "settings")
NEW = ("configmaps", "shop", "new")
WEB = ("deployments.apps", "shop", "web")
CREATION = build_step("create-object", kind="ConfigMap", name="new", fields={"data": {"mode": "new"}})
RESTART = build_step("rollout-restart", kind="Deployment", name="web")
CHANGES = {
    "edit": (build_edit_step("new"), SETTINGS),
    "named action": (build_scale_step(2), WEB),
    "creation": (CREATION, NEW),
    "created by a step": ({"action": "steps", "args": {"steps": [CREATION, build_scale_step(2)]}}, NEW),
    "repeated restart": ({"action": "steps", "args": {"steps": [build_edit_step("new"), RESTART]}}, WEB),
}


def replace_with_copy(gate, key):
    """Delete the object and apply its exported manifest, which keeps the proposal's stamp."""
    gate.board.objects[key] = deepcopy(gate.board.objects[key])
    gate.board.objects[key]["metadata"]["uid"] = "somebody-elses"


@pytest.mark.parametrize("name", CHANGES)
def test_an_undo_runs_on_its_object(gate, name):
    change = gate.run_change(gate.request_action(CHANGES[name][0]))
    gate.clock.pass_by(seconds=5)
    assert gate.run_change(gate.request_undo(change)).state == "SUCCEEDED"


@pytest.mark.parametrize("name", CHANGES)
def test_an_undo_and_its_printed_command_refuse_another_object_of_the_name(gate, name):
    request, key = CHANGES[name]
    change = gate.run_change(gate.request_action(request))
    replace_with_copy(gate, key)
    for undo in (gate.request_undo(change), gate.request_action(change.outcome.inverse)):
        assert undo.state == "DENIED"
        assert "is another object" in undo.note


def test_the_undo_of_a_creation_can_be_undone(gate):
    deletion = gate.run_change(gate.request_undo(gate.run_change(gate.request_action(CREATION))))
    assert gate.run_change(gate.request_undo(deletion)).state == "SUCCEEDED"


def test_an_object_that_was_replaced_before_it_was_read_back_is_not_deleted(gate):
    gate.board.landed = lambda key: gate.board.put(*key, kind="ConfigMap", data={"mode": "new"})
    change = gate.run_change(gate.request_action(CREATION))
    assert gate.request_undo(change).state == "DENIED"
