"""Who is barred from approving. Ana and Ben approve, and Cho only requests."""

import pytest

from interlock.core.errors import PolicyDenied
from interlock.core.policy.change_rules import REQUESTER_SWITCHES
from tests.support.gate.night import NIGHT_RULE
from tests.support.gate.small_team import limit_approvers
from tests.support.gate.sqlite_only import on_each_store, store_kind  # noqa: F401 - a fixture
from tests.support.night_rule import build_alert, deliver_alert


@pytest.mark.parametrize(("requester", "approver"), [("ana", "ben"), ("ben", "ana")])
def test_a_change_that_has_run_bars_nobody(world, requester, approver):
    limit_approvers(world)
    first_change = world.approved("ana", "ben")
    world.worker().run_single_pass()
    assert world.state(first_change) == "SUCCEEDED"
    world.board.workload()
    change = world.scale(requester)
    with pytest.raises(PolicyDenied, match="own-request"):
        world.say(requester, change)
    assert world.say(approver, change).state == "APPROVED"


@on_each_store
def test_a_denied_request_bars_its_requester_and_a_refused_one_does_not(world):
    limit_approvers(world)
    world.say("ben", world.scale("ana"), "deny")
    refused_change = world.scale("ben")
    assert refused_change.state == "DENIED"
    assert "oidc:ana or oidc:cho or oidc:dan can request it instead" in refused_change.note
    change = world.scale("cho")
    with pytest.raises(PolicyDenied, match="earlier-request"):
        world.say("ana", change)
    assert world.say("ben", change).state == "APPROVED"


def test_the_last_approver_does_not_join_and_can_still_approve(world):
    limit_approvers(world)
    change = world.scale("ana")
    assert f"({change.id}) asks for the same" in world.scale("ben").note
    assert world.scale("cho").id == change.id
    assert world.say("ben", change).state == "APPROVED"


def test_a_request_waits_if_no_approver_is_known_yet(world):
    limit_approvers(world, barred_names=("ana", "ben", "cho", "dan"))
    assert world.scale("ana").state == "PROPOSED"


def test_the_only_approver_is_refused_unless_the_night_rule_applies(world):
    limit_approvers(world, barred_names=("ben", "cho", "dan"), night_rule=NIGHT_RULE)
    assert world.scale("ana", 4).state == "DENIED"
    deliver_alert(world.store, world.clock, build_alert())
    assert world.say("ana", world.scale("ana", 4)).state == "APPROVED"


def test_whoever_repeats_a_stale_change_is_its_only_requester(world):
    limit_approvers(world)
    stale_change = world.approved("ana", "ben")
    with world.change_store.open_transaction(stale_change.id) as transaction:
        transaction.apply_transition("stale", actor="test")
    change = world.change_client.request_again(world.who("ben"), stale_change.id)
    assert world.say("ana", change).state == "APPROVED"


@pytest.mark.parametrize("name", REQUESTER_SWITCHES)
def test_a_waiting_proposal_outlives_the_removal_of_a_requester_switch_and_keeps_its_requesters(world, name):
    world.changes(**{name: True})
    change = world.scale("ana", co_requester_ids=["oidc:cho"])
    world.changes()
    world.workflow.close_invalid_changes()
    with pytest.raises(PolicyDenied, match="own-request"):
        world.say("cho", change)
    world.say("ben", change)
    assert world.executor.execute_change(change.id) == "SUCCEEDED"
