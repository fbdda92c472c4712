"""An approval is bound to the rules that bear on its change, and to no others."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

import pytest

from interlock.core.policy.change_rules import ChangePolicy, ImpliedAction
from interlock.core.policy.changes import compute_terms_digest, need
from tests.support.change_attributes import CASE

HOUR = timedelta(hours=1)
NIGHT_RULE = {"group": "on-call", "actions": [CASE.action]}
CAP = {"name": "few", "pods": 5}
LARGE_CASE = replace(CASE, pods=ChangePolicy().defaults.pods + 1)


def compute_digest(rules, case=CASE, lifetime=HOUR):
    return compute_terms_digest(ChangePolicy(**rules), case, lifetime=lifetime, decider_rules=["sre"])


@pytest.mark.parametrize(
    ("rules", "undo_quorum", "digest"),
    [
        ({}, 0, "1ff48c6d4162ed8b5e97b1f5f9932668336ef51a7613749158fd06022687535c"),
        (
            {"urgent_fixes": True, "caps": [CAP], "night_rule": NIGHT_RULE},
            3,
            "b7a7937b13017fe7dec30078d620dc2b37ac692aefefa08fc35b5e9d0aa8604d",
        ),
    ],
)
def test_a_proposal_of_0_6_0_keeps_its_digest(rules, undo_quorum, digest):
    assert compute_digest(rules, replace(LARGE_CASE, undo_quorum=undo_quorum)) == digest


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ({}, {"night_rule": NIGHT_RULE}),
        ({"night_rule": NIGHT_RULE}, {"night_rule": NIGHT_RULE | {"max_uses": 4}}),
        ({}, {"caps": [CAP]}),
        ({"caps": [CAP]}, {"caps": [CAP | {"pods": 6}]}),
        ({}, {"request_by_press": True}),
    ],
)
def test_a_rule_for_the_change_moves_the_digest(before, after):
    assert compute_digest(before) != compute_digest(after)


@pytest.mark.parametrize(
    "rules",
    [
        {"night_rule": NIGHT_RULE | {"actions": ["scale"]}},
        {"caps": [CAP | {"actions": ["scale"]}]},
        {"rate_by_effect": True},
        {"urgent_fixes": True},
        {"approval_days": 3},
    ],
)
def test_a_rule_for_other_changes_does_not(rules):
    assert compute_digest(rules) == compute_digest({})


@pytest.mark.parametrize(
    "selection",
    [
        {"name": "other"},
        {"actions": [CASE.action]},
        {"risks": [CASE.risk]},
        {"environments": ["prod"]},
        {"namespaces": ["shop"]},
    ],
)
def test_it_does_not_matter_how_a_cap_selects_the_change(selection):
    assert compute_digest({"caps": [CAP | selection]}) == compute_digest({"caps": [CAP]})


def test_a_night_rule_may_gain_other_actions():
    wider_rule = NIGHT_RULE | {"actions": [CASE.action, "scale"]}
    assert compute_digest({"night_rule": wider_rule}) == compute_digest({"night_rule": NIGHT_RULE})


@pytest.mark.parametrize("switch", ["rate_by_effect", "urgent_fixes"])
@pytest.mark.parametrize("action", ["patch-object", "restore-version", "delete-object"])
def test_the_switches_for_edits_bind_each_kind_of_edit(switch, action):
    edit = replace(CASE, action=action)
    assert compute_digest({switch: True}, edit) != compute_digest({}, edit)


def test_approval_days_bind_a_change_that_waits_longer_than_usual():
    lifetime = need(ChangePolicy(), CASE).max_age + timedelta(seconds=1)
    digests = {compute_digest({"approval_days": days}, lifetime=lifetime) for days in (0, 2, 3)}
    assert len(digests) == 3


def test_only_urgent_fixes_trade_the_pod_cap_for_a_second_approver():
    assert need(ChangePolicy(), LARGE_CASE).quorum == 1
    assert need(ChangePolicy(urgent_fixes=True), LARGE_CASE).quorum == 2
    assert need(ChangePolicy(urgent_fixes=True), LARGE_CASE).rule == "default, large workload"
    assert need(ChangePolicy(urgent_fixes=True), replace(LARGE_CASE, pods=LARGE_CASE.pods - 1)).quorum == 1


@pytest.mark.parametrize(
    ("urgent_fixes", "undo_quorum", "quorum"), [(True, 1, 1), (True, 3, 2), (True, 0, 2), (False, 1, 2)]
)
def test_only_urgent_fixes_lower_the_quorum_of_an_undo(urgent_fixes, undo_quorum, quorum):
    undo = replace(CASE, risk="high", undo_quorum=undo_quorum)
    assert need(ChangePolicy(urgent_fixes=urgent_fixes), undo).quorum == quorum


def test_an_edit_stays_bound_when_it_implies_another_action():
    edit = replace(CASE, action="patch-object", implied_actions=(ImpliedAction("scale", "medium", "shop"),))
    assert compute_digest({"urgent_fixes": True}, edit) != compute_digest({}, edit)


def test_an_undo_is_bound_to_the_switch_that_gave_its_quorum():
    undo = replace(CASE, undo_quorum=1)
    assert compute_digest({"one_approver_for_routine": True}, undo) != compute_digest({}, undo)
