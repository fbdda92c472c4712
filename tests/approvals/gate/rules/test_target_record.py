"""A change is judged with the recent changes and denials of its target."""

import pytest

from interlock.core.errors import PolicyDenied
from tests.approvals.tasks.gate import build_step
from tests.support.gate.action_cases import WEB
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import AMOUNTS, AUTOSCALERS, DEPLOYMENTS
from tests.support.gate.sqlite_only import on_each_store, store_kind  # noqa: F401 - a fixture
from tests.support.night_rule import build_alert, deliver_alert

AMOUNT_BY_NAME = {amount.name: amount for amount in AMOUNTS}


def run_edits(shop, amount_name, *values):
    """Set an amount to each value in turn, and return the quorums."""
    quorums = []
    for value in values:
        change = shop.run_change(shop.request_action(AMOUNT_BY_NAME[amount_name].build_requests(value)[-1]))
        assert change.outcome.changed, change.note
        quorums.append(change.card.need["quorum"])
    return quorums


@pytest.mark.parametrize(
    ("amount_name", "values", "quorums"),
    [
        ("replicas", (12, 10, 9), [1, 2, 1]),
        ("replicas", (48, 30, 20), [1, 1, 2]),
        ("memory", (2048, 1024), [1, 2]),
        ("quota", (400, 100, 99), [1, 1, 2]),
        ("GPUs", (8, 16, 17), [1, 1, 2]),
    ],
)
def test_small_changes_add_up_until_a_full_quorum_approves(shop, amount_name, values, quorums):
    if amount_name != "quota":
        del shop.board.objects["resourcequotas", "shop", "web"]
    assert run_edits(shop, amount_name, *values) == quorums


def test_a_released_policy_keeps_its_quorums(shop):
    activate_signed_bundle(shop, {"one_approver_for_routine": True})
    assert run_edits(shop, "memory", 6000) == [2]
    assert run_edits(shop, "quota", 400, 100) == [1, 2]


@on_each_store
def test_the_sum_ends_after_a_day_and_after_a_change_by_hand(shop):
    run_edits(shop, "replicas", 12)
    shop.clock.pass_by(hours=25)
    assert run_edits(shop, "replicas", 7) == [1]
    shop.board.edit(DEPLOYMENTS, "shop", "web", {"spec": {"replicas": 4}})
    assert run_edits(shop, "replicas", 3) == [1]


def test_removing_a_limit_does_not_hide_its_earlier_value(shop):
    shop.run_change(
        shop.request_action(build_step("set-resources", **WEB, container="app", limits={"memory": None}))
    )
    assert run_edits(shop, "memory", 512) == [2]


def test_an_autoscaler_is_judged_by_the_pods_that_it_ran_before_the_first_cut(shop):
    quorums = []
    for running_count, maximum in ((40, 31), (31, 24)):
        shop.board.objects[AUTOSCALERS, "shop", "api"]["status"] = {"currentReplicas": running_count}
        quorums += run_edits(shop, "autoscaler maximum", maximum)
    assert quorums == [1, 2]


@on_each_store
def test_a_colleagues_denial_is_on_the_card_and_ends_self_approval_for_a_day(shop):
    approved_change = shop.say("ana", shop.scale("ana", 22))
    denied_change = shop.say("cho", shop.scale("ana", 20), "deny")
    assert shop.executor.execute_change(approved_change.id) == "REVOKED"
    change = shop.scale("ana", 21)
    assert f"{denied_change.id} (scale) of the same target was denied" in change.card.render_text()
    with pytest.raises(PolicyDenied, match=f"denied or cancelled {denied_change.id}"):
        shop.say("ana", change)
    other_change = shop.request_action(build_step("scale", kind="Deployment", name="mail", replicas=4))
    assert shop.say("ana", other_change).state == "APPROVED"
    shop.say("dan", other_change, "deny")
    shop.clock.pass_by(hours=25)
    deliver_alert(shop.store, shop.clock, build_alert("Later"))
    assert shop.say("ana", shop.scale("ana", 21)).state == "APPROVED"


@on_each_store
def test_night_approvals_that_wrote_nothing_need_no_review_and_leave_the_cap(shop):
    for replicas in (15, 16, 17):
        change = shop.say("ana", shop.scale("ana", 20))
        shop.board.edit(DEPLOYMENTS, "shop", "web", {"spec": {"replicas": replicas}})
        assert shop.executor.execute_change(change.id) == "STALE"
    assert not shop.change_client.get_redacted_change(change.id).awaits_review


@pytest.mark.parametrize(("name", "keeps_night_rule"), [("ana", True), ("cho", False)])
def test_a_colleagues_cancellation_counts_as_a_denial(shop, name, keeps_night_rule):
    shop.workflow.revoke_change(shop.decider(name).principal, shop.scale("ana", 20).id, "not this")
    assert ("night_rule" in shop.scale("ana", 20).card.need) == keeps_night_rule


@on_each_store
def test_a_withdrawal_by_a_colleague_who_joined_counts_as_a_denial(shop):
    change = shop.scale("ana", 20)
    shop.scale("ben", 20)
    shop.change_client.withdraw_change(shop.who("ben"), change.id, note="withdrawn")
    assert "night_rule" not in shop.scale("ana", 20).card.need


def test_a_requesters_own_denial_keeps_the_night_rule(shop):
    shop.say("ana", shop.scale("ana", 20), "deny")
    assert shop.say("ana", shop.scale("ana", 21)).state == "APPROVED"


def test_a_temporary_value_does_not_come_back_as_the_taking_back_of_growth(shop):
    request = AMOUNT_BY_NAME["quota"].build_requests(50)[-1]
    temporary = shop.run_change(shop.request_action({**request, "args": {**request["args"], "until": "2h"}}))
    assert temporary.card.need["quorum"] == 2
    assert run_edits(shop, "quota", 100, 50) == [1, 2]


def test_taking_back_growth_of_the_last_day_is_routine(shop):
    run_edits(shop, "quota", 400)
    change = shop.request_action(AMOUNT_BY_NAME["quota"].build_requests(120)[-1])
    assert "it takes back growth of the last 24 hours" in change.card.quorum
