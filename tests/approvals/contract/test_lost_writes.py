"""A third stamp makes the outcome of a lost patch unknown."""

from types import SimpleNamespace

import pytest

from interlock.approvals.contract.lost_writes import build_stamp_marks, has_other_stamp
from interlock.approvals.contract.model import Target
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from tests.support.gate.board import Board


@pytest.mark.parametrize("stamp", ["", "first"])
@pytest.mark.parametrize("namespace", ["", "shop"])
def test_a_patch_remembers_the_stamp_that_its_object_had(stamp, namespace):
    board, target = Board(), Target("prod", "things", namespace, "a")
    annotations = {PROPOSAL_ANNOTATION: stamp} if stamp else {}
    board.put("things", namespace, "a", metadata={"annotations": annotations})
    subject = board.get("things", "a", namespace)
    intent = SimpleNamespace(target=target, marks=build_stamp_marks(subject, "patch"))
    assert intent.marks == {"earlier_stamp": stamp}
    assert has_other_stamp(intent, board) is False
    annotations[PROPOSAL_ANNOTATION] = "third"
    assert has_other_stamp(intent, board) is True
    intent.marks = build_stamp_marks(subject, "delete")
    assert has_other_stamp(intent, board) is False
