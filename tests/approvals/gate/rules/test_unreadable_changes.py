"""The rights to request, decide and cancel are no way to read a namespace."""

import json
from dataclasses import replace

import pytest

from interlock.approvals.client.change_readers import select_change_view
from interlock.approvals.record.change_outline import UNREADABLE_NOTE
from interlock.approvals.record.outcome import Outcome
from interlock.core.errors import PolicyDenied
from tests.core.assessment.objects import build_workload
from tests.support.change_routes import build_edit, open_gate
from tests.support.gate.world import HEADER, PEOPLE, RULES

READ_BAN = """
@id("no-shop") forbid(principal, action == Interlock::Action::"read", resource) when { context.namespace == "shop" };
"""
PRIVATE_TEXT = "ledger-of-plumtree"


def build_version(area):
    return build_workload(container={"env": [{"name": "AREA", "value": area}]})


def cancel_change(gate, change):
    return gate.workflow.revoke_change(gate.decider("ana").principal, change.id, "a mistake")


@pytest.mark.parametrize(
    "act",
    [lambda gate, change: change, cancel_change],
    ids=["request", "cancel"],
)
@pytest.mark.parametrize("is_reader", [True, False])
def test_only_a_reader_gets_the_old_value_back(act, is_reader):
    with open_gate(build_version(PRIVATE_TEXT)) as gate:
        gate.bundle(HEADER, RULES if is_reader else RULES + READ_BAN)
        gate.restart(PEOPLE)
        change = gate.request_action(build_edit(build_version(PRIVATE_TEXT), build_version("scratch")))
        result = act(gate, change)
    assert (PRIVATE_TEXT in json.dumps(result.to_json())) == is_reader
    assert (result.note == UNREADABLE_NOTE) != is_reader
    assert result.card.digest == result.digest


@pytest.mark.parametrize("verdict", ["approve", "deny"])
def test_only_a_reader_decides(verdict):
    with open_gate(build_version(PRIVATE_TEXT)) as gate:
        gate.bundle(HEADER, RULES + READ_BAN)
        gate.restart(PEOPLE)
        change = gate.request_action(build_edit(build_version(PRIVATE_TEXT), build_version("scratch")))
        with pytest.raises(PolicyDenied, match="no-shop"):
            gate.say("ben", change, verdict)
        assert "no-shop" in str(gate.workflow.find_approval_blocker(gate.decider("ben"), change.id))
        assert not gate.change_client.is_eligible_approver(gate.who("ben"), change)


def test_one_unreadable_step_hides_every_field_that_was_read_from_the_cluster():
    read_ban = READ_BAN.replace('"shop" }', '"bank" && context.tool == "proposals" }')
    card_fields = (
        "args",
        "differences",
        "radius",
        "owner",
        "warnings",
        "preview",
        "findings",
        "related",
        "owner_groups",
        "return_differences",
        "ended_namespaces",
        "undone_by",
    )
    change_fields = (
        "follow_up",
        "night_approval",
        "approvers",
        "cap_delay",
        "owner_notice",
        "undoes",
        "undone_by",
        "redone_by",
    )
    with open_gate(build_version("scratch")) as gate:
        gate.bundle(HEADER, RULES + read_ban)
        change = gate.request_action(build_edit(build_version("scratch"), build_version("other")))
        private_change = replace(
            change,
            card=replace(change.card, **dict.fromkeys(card_fields, PRIVATE_TEXT)),
            outcome=Outcome(
                changed=True, verified=True, evidence=PRIVATE_TEXT, inverse={"reason": PRIVATE_TEXT}
            ),
            **dict.fromkeys(change_fields, PRIVATE_TEXT),
        )
        row, _ = gate.change_store.get(change.id)
        row = replace(row, request={**row.request, "args": {"steps": [{"args": {"namespace": "bank"}}]}})
        view = select_change_view(gate.rules(), gate.who("ana"), row, private_change)
    assert [name for name in card_fields if getattr(view.card, name)] == []
    assert [name for name in change_fields if getattr(view, name)] == []
    assert view.outcome == Outcome(changed=True, verified=True, evidence="")
    assert view.note.startswith("the details are left out")


@pytest.mark.parametrize(("name", "is_hidden"), [("ana", False), ("ben", True)])
def test_without_the_right_to_read_only_the_requester_sees_the_reason_and_arguments(name, is_hidden):
    with open_gate(build_version("scratch")) as gate:
        gate.bundle(HEADER, RULES + READ_BAN)
        change = gate.request_action(build_edit(build_version("scratch"), build_version("other")))
        row, _ = gate.change_store.get(change.id)
        view = select_change_view(gate.rules(), gate.who(name), row, replace(change, reason=PRIVATE_TEXT))
    assert ("other" not in json.dumps(view.args)) is is_hidden
    assert view.is_reason_hidden is is_hidden
    assert (PRIVATE_TEXT not in view.reason) is is_hidden
