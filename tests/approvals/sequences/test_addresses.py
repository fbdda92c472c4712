"""An edit in an open namespace may write an e-mail address. Only a person who reads the change in private sees it."""

from dataclasses import replace

import pytest

from interlock.core.errors import BadInput, PolicyDenied
from tests.approvals.tasks.gate import build_apply, build_edit_step, build_step
from tests.support.gate.apply_steps import CONFIG, TOKEN, build_creation, open_places

pytestmark = pytest.mark.system

ADDRESS = "fay@example.com"


def build_text_edit(old, new):
    replacements = [{"field": "data.mode", "old": old, "new": new}]
    return build_step("patch-object", kind="ConfigMap", name="settings", replace_text=replacements)


def read_change(gate, change, surface):
    return gate.change_client.get(replace(gate.who("ben"), surface=surface), change.id)


@pytest.mark.parametrize(
    "step",
    [
        build_edit_step(ADDRESS),
        build_edit_step(ADDRESS, until="2h"),
        build_text_edit("old", ADDRESS),
        build_creation("new", data={"owner": ADDRESS}),
        build_apply(build_edit_step(ADDRESS), build_creation("new")),
    ],
)
def test_an_address_is_written_only_in_an_open_namespace_and_shown_only_in_private(gate, step):
    assert "only in an open namespace" in gate.request_action(step).note
    open_places(gate, "prod/shop")
    change = gate.run_change(gate.request_action(step))
    assert change.state == "SUCCEEDED", change.note
    assert ADDRESS in repr(gate.board.objects)
    assert ADDRESS in read_change(gate, change, "web").card.render_text()
    for surface in ("slack", "mcp"):
        shared_view = read_change(gate, change, surface)
        assert "names a person by e-mail address" in shared_view.card.warnings[0]
        assert ADDRESS not in repr(shared_view)
    assert ADDRESS not in repr(gate.change_store.read_history(change.id))


def test_a_replaced_address_is_shown_beside_another_changed_line(gate):
    open_places(gate, "prod/shop")
    gate.board.edit(*CONFIG, {"data": {"mode": f"pool 1\n\nmail {'x ' * 300}gus@example.com\n"}})
    change = gate.request_action(build_edit_step(f"pool 2\n\nmail {'x ' * 300}{ADDRESS}\n"))
    diff = "\n".join(read_change(gate, change, "cli").card.diff)
    assert all(text in diff for text in ("pool 2", "gus@example.com", ADDRESS))
    assert "example.com" not in repr(read_change(gate, change, "mcp"))


def test_an_address_cannot_be_guessed_piece_by_piece(gate):
    open_places(gate, "prod/shop")
    gate.board.edit(*CONFIG, {"data": {"mode": f"mail {ADDRESS}"}})
    for guess in ("mail fa", "mail gu"):
        assert "does not contain" in gate.request_action(build_text_edit(guess, "mail x")).note
    assert gate.request_action(build_text_edit(ADDRESS, "gus@example.com")).state == "PROPOSED"


def test_an_address_is_not_signed_in_slack(gate):
    open_places(gate, "prod/shop")
    change = gate.request_action(build_edit_step(ADDRESS))
    blocker = gate.workflow.find_approval_blocker(replace(gate.decider("ben"), channel="slack"), change.id)
    assert isinstance(blocker, PolicyDenied)
    assert "which Slack does not show" in blocker.message


@pytest.mark.parametrize(
    ("value", "advice"),
    [(f"{ADDRESS} {TOKEN}", "a person has to set it"), ("<email#1>", "interlock request apply --file")],
)
def test_a_secret_and_a_marker_stay_refused(gate, value, advice):
    open_places(gate, "prod/shop")
    with pytest.raises(BadInput, match=advice):
        gate.request_action(build_apply(build_edit_step(value)))
