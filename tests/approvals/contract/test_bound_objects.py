"""The binding of an undo to its object, asked directly."""

from contextlib import nullcontext

import pytest

from interlock.approvals.contract.model import ActionArgs, UndoRequest
from interlock.approvals.contract.undo_binding import bind_undo_request, require_bound_object
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput

UNDO = UndoRequest("scale", {"replicas": 3})


@pytest.mark.parametrize(("verb", "uid", "binding"), [("patch", "uid-1", "uid-1"), ("create", "", "stamp")])
def test_an_undo_is_bound_to_the_uid_or_else_to_the_stamp(verb, uid, binding):
    bound_undo = bind_undo_request(UNDO, verb, uid=uid, digest="stamp")
    assert bound_undo == UndoRequest("scale", {"replicas": 3, "bound_to": binding})


@pytest.mark.parametrize(("undo", "verb"), [(UNDO, "delete"), (UndoRequest(None, reason="final"), "patch")])
def test_a_missing_undo_and_that_of_a_deletion_stay_unbound(undo, verb):
    assert bind_undo_request(undo, verb, uid="uid-1", digest="stamp") == undo


@pytest.mark.parametrize("binding", ["", "uid-1", "stamp", "uid-2"])
def test_only_a_binding_to_another_object_is_refused(binding):
    subject = KubeObject({"metadata": {"uid": "uid-1", "annotations": {PROPOSAL_ANNOTATION: "stamp"}}})
    with pytest.raises(BadInput, match="another object") if binding == "uid-2" else nullcontext():
        require_bound_object(ActionArgs(cluster="prod", bound_to=binding), subject)


def test_an_undo_has_no_end():
    undo = UndoRequest("scale", {"replicas": 3, "until": "2h"})
    assert bind_undo_request(undo, "patch", uid="uid-1", digest="").args == {
        "replicas": 3,
        "bound_to": "uid-1",
    }
