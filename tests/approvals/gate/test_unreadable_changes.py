"""The rights to request, decide and cancel are no way to read a namespace."""

import json

import pytest

from interlock.approvals.policy.change_readers import UNREADABLE_NOTE
from tests.approvals.gate.world import HEADER, PEOPLE, RULES
from tests.core.assessment.objects import build_workload
from tests.support.change_routes import build_edit, open_gate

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
    [
        lambda gate, change: change,
        lambda gate, change: gate.say("ana", change, "deny"),
        lambda gate, change: gate.say("ben", change, "approve"),
        cancel_change,
    ],
    ids=["request", "deny", "approve", "cancel"],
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
