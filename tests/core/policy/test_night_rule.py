"""Each condition of the night rule refuses by itself, from its exact bound on, and says why."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import get_args

import pytest

from interlock.core.policy.change_rules import ChangePolicy, ImpliedAction, NightRule
from interlock.core.policy.changes import need
from interlock.core.policy.night_rule import (
    FiringAlert,
    NightCase,
    NightCondition,
    NightEffect,
    NightPermission,
    NightRefusal,
    NightUse,
    decide_night_approval,
)
from tests.support.change_attributes import CASE

NOW = datetime(2026, 11, 23, 3, 0, tzinfo=UTC)
SECOND = timedelta(seconds=1)
HOUR = timedelta(hours=1)
RULE = {"group": "on-call", "actions": ["rollout-undo"], "max_uses": 2}
ALERT = FiringAlert("ShopIsDown", NOW, is_confirmed=True)
PERMISSION = NightPermission(ALERT.name)
STEP = ImpliedAction("rollout-undo", "medium", "shop")


def decide_approval(rule=(), change=(), requirements=(), **facts):
    """Decide on a case that is permitted, but for these differences."""
    case = NightCase(
        change=replace(CASE, **dict(change)),
        effect="harmless",
        requirements=replace(need(ChangePolicy(), CASE), **dict(requirements)),
        is_only_requester=True,
        may_decide=True,
        groups=frozenset({"on-call"}),
        channel="web",
        login_age=100 * SECOND,
        alerts=[ALERT],
        other_uses=[],
        now=NOW,
    )
    return decide_night_approval(NightRule(**RULE | dict(rule)), replace(case, **facts))


def build_uses(*ages, review_due_at=None):
    return [NightUse("chg-1", NOW - age, review_due_at) for age in ages]


REFUSALS = [
    (
        {"change": {"undo_quorum": 1}},
        "quorum",
        "this change already needs fewer approvers, because it is an undo",
    ),
    ({"groups": frozenset({"sre"})}, "group", "it is only for the group on-call"),
    ({"change": {"automated": True}}, "requester", "it never covers an automated or emergency request"),
    ({"change": {"break_glass": True}}, "requester", "it never covers an automated or emergency request"),
    ({"is_only_requester": False}, "requester", "another person also asked for this change"),
    (
        {"denied_change": "chg-0"},
        "denial",
        "another person denied or cancelled chg-0, a recent change of this target",
    ),
    ({"may_decide": False}, "permission", "the policy does not let this person decide on such a change"),
    (
        {"change": {"action": "scale", "implied_actions": (replace(STEP, action="label"),)}},
        "action",
        "it does not list label, scale",
    ),
    ({"change": {"action": "steps"}}, "action", "the steps of this change are not known"),
    ({"change": {"namespace": ""}}, "place", "this change does not lie in one namespace"),
    (
        {"change": {"implied_actions": (replace(STEP, namespace="bank"),)}},
        "place",
        "this change does not lie in one namespace",
    ),
    ({"rule": {"namespaces": ["bank"]}}, "place", "it does not list the namespace shop"),
    ({"rule": {"namespaces": ["sh*"]}}, "place", "it does not list the namespace shop"),
    (
        {"rule": {"environments": ["prod"]}, "change": {"environments": frozenset({"prod", "pci"})}},
        "place",
        "it does not list every environment of the cluster prod-eu",
    ),
    (
        {"rule": {"environments": ["prod"]}, "change": {"environments": frozenset()}},
        "place",
        "it does not list every environment of the cluster prod-eu",
    ),
    ({"change": {"implied_actions": (replace(STEP, risk="high"),)}}, "risk", "this change is high risk"),
    ({"requirements": {"quorum": 2}}, "quorum", "rule default needs 2 approvers"),
    ({"requirements": {"groups": ("sre", "dba")}}, "quorum", "rule default needs an approver of dba, sre"),
    ({"channel": "slack"}, "channel", "this change is not decided over slack"),
    ({"effect": "loses-data"}, "effect", "this change may lose data"),
    ({"effect": "grants-right"}, "effect", "this change grants a right or opens access"),
    ({"effect": "sets-variable"}, "effect", "this change gives a variable a new value"),
    ({"effect": "has-gaps"}, "effect", "the effects of this change could not all be checked"),
    ({"effect": ""}, "effect", "the effects of this change could not all be checked"),
    (
        {"other_uses": build_uses(24 * HOUR, review_due_at=NOW)},
        "review",
        "it is suspended until another person has reviewed chg-1",
    ),
    (
        {"other_uses": build_uses(12 * HOUR - SECOND, -HOUR)},
        "cap",
        "this person has reached its cap of 2 in 12h",
    ),
    ({"alerts": []}, "alert", "no alert from an authenticated sender fires for shop in prod-eu"),
    (
        {"alerts": [replace(ALERT, received_at=NOW - HOUR - SECOND)]},
        "alert",
        "no alert for shop in prod-eu was sent within the last 1h",
    ),
    (
        {"alerts": [replace(ALERT, is_confirmed=False)]},
        "alert",
        "Alertmanager does not confirm an alert for shop in prod-eu",
    ),
    ({"login_age": None}, "login", "it needs a sign-in within the last 5m"),
    ({"login_age": 301 * SECOND}, "login", "it needs a sign-in within the last 5m"),
    ({"login_age": -61 * SECOND}, "login", "it needs a sign-in within the last 5m"),
    ({"requirements": {"login_within": 90 * SECOND}}, "login", "it needs a sign-in within the last 90s"),
]


@pytest.mark.parametrize(("differences", "condition", "text"), REFUSALS)
def test_one_missing_condition_refuses(differences, condition, text):
    assert decide_approval(**differences) == NightRefusal(condition, text)


def test_every_condition_and_every_effect_has_a_case():
    conditions = {condition for _, condition, _ in REFUSALS}
    effects = {differences.get("effect", "harmless") for differences, _, _ in REFUSALS}
    assert conditions == set(get_args(NightCondition))
    assert effects == set(get_args(NightEffect))


@pytest.mark.parametrize(
    "differences",
    [
        {"change": {"action": "steps", "implied_actions": (STEP,)}},
        {"rule": {"namespaces": ["shop", "bank"], "environments": ["prod", "dev"]}},
        {"requirements": {"groups": ("on-call",)}},
        {"other_uses": build_uses(12 * HOUR, HOUR, review_due_at=NOW + SECOND)},
        {"alerts": [replace(ALERT, received_at=NOW - HOUR)]},
        {"alerts": [FiringAlert("Other", NOW, is_confirmed=False), ALERT]},
        {"login_age": 300 * SECOND},
        {"login_age": -60 * SECOND},
    ],
)
def test_a_case_just_within_the_rule_is_permitted(differences):
    assert decide_approval(**differences) == PERMISSION


def test_a_sign_in_is_asked_for_only_if_nothing_else_refuses():
    assert decide_approval(login_age=None, alerts=[]).condition == "alert"
