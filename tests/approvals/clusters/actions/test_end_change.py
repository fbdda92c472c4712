"""The requests that move an end write nothing themselves."""

import pytest

from interlock.approvals.clusters.actions.end_change import ACTIONS, reject_cancelled_return
from interlock.approvals.contract.context import EMPTY_OBJECT, ObservedState
from interlock.approvals.contract.model import Preconditions, Target
from interlock.core.clusters.object_diff import FieldChange
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import compute_json_digest

END, KEEP = ACTIONS
ARGS = {"cluster": "prod", "change": "chg-1"}


@pytest.mark.parametrize("action", ACTIONS)
def test_a_request_names_a_change_and_cannot_be_a_step(action):
    args = action.parse_args(ARGS | {"namespaces": ["shop", *["office"] * 19]})
    assert action.resolve_target(args) == Target("prod", "changes", "shop", "chg-1")
    assert action.read_current_state(args, None) == ObservedState(EMPTY_OBJECT, None)
    assert (action.has_writes, action.can_be_gitops_managed) == (False, False)
    assert action.history_args == action.previewed_args == ("namespaces",)
    for method, count in ((action.write, 1), (action.check_effect, 2), (action.build_undo_request, 2)):
        with pytest.raises(BadInput, match=r"^this request has no write"):
            method(args, *[None] * count)
    for fields in ({"change": "web"}, {"namespaces": ["shop"] * 21}):
        with pytest.raises(BadInput):
            action.parse_args(ARGS | fields)


@pytest.mark.parametrize("until", [None, "1h"])
def test_the_preview_of_a_keep_shows_the_new_end_and_binds_the_change(until):
    preview = KEEP.preview_with_dry_run(KEEP.parse_args(ARGS | {"until": until or ""}), None, None)
    assert (preview.source, preview.diff.changes) == (
        "reckoned",
        (FieldChange(("end",), "as signed", until),),
    )
    assert preview.preconditions == Preconditions("", None, compute_json_digest("chg-1"))


def test_only_a_keep_has_a_risk_or_an_end_and_can_be_cancelled():
    assert [
        (action.name, action.title, action.risks, action.can_end, action.undo_description)
        for action in ACTIONS
    ] == [
        ("end-change", "End a change", ("low",), False, "requesting the change again"),
        ("keep-change", "Keep a change", ("low", "medium", "high"), True, "nothing"),
    ]
    assert all(action.effect_description.startswith("its ") for action in ACTIONS)
    reject_cancelled_return(KEEP.name)
    with pytest.raises(PolicyDenied, match="not cancelled"):
        reject_cancelled_return(END.name)
