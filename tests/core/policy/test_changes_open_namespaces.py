"""How the hourly caps count an apply, and when a place lifts the quorum of high risk."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from interlock.core.policy.change_rules import ChangePolicy, ImpliedAction
from interlock.core.policy.changes import need, over_cap
from tests.support.change_attributes import CASE

NOW = datetime(2026, 11, 23, 12, 0, tzinfo=UTC)
APPLY = replace(CASE, action="apply", step_count=30)
PLACES = ChangePolicy.model_validate({"not_production": [{"cluster": "prod-eu", "groups": ["sre"]}]})


def test_the_built_in_hourly_cap_counts_an_apply_once_and_each_of_other_steps():
    assert over_cap(ChangePolicy(), APPLY, [NOW] * 19, NOW) is None
    assert "in prod-eu, and 20 were made" in over_cap(ChangePolicy(), APPLY, [NOW] * 20, NOW)
    assert "this change has 30 steps" in over_cap(ChangePolicy(), replace(APPLY, action="steps"), [], NOW)


@pytest.mark.parametrize(
    "policy",
    [{"caps": [{"name": "few", "executions_per_hour": 20}]}, {"defaults": {"executions_per_hour": 29}}],
)
def test_a_cap_of_the_team_counts_each_object_of_an_apply(policy):
    assert "this change has 30 steps" in over_cap(ChangePolicy.model_validate(policy), APPLY, [], NOW)


@pytest.mark.parametrize(
    "fields", [{"risk": "high"}, {"implied_actions": (ImpliedAction("patch-object", "high", "shop"),)}]
)
def test_one_person_signs_high_risk_alone_only_if_it_is_open_and_harmless(fields):
    change = replace(CASE, confined_to=("shop",), **fields)
    assert need(PLACES, change).alone_groups == ()
    assert need(PLACES, replace(change, is_open_and_harmless=True)).alone_groups == ("sre",)


@pytest.mark.parametrize(
    "fields", [{"solo": True}, {"confined_to": ()}, {"automated": True}, {"min_quorum": 2}]
)
def test_being_harmless_lifts_no_other_condition(fields):
    change = replace(CASE, risk="high", confined_to=("shop",), is_open_and_harmless=True)
    assert need(PLACES, replace(change, **fields)).alone_groups == ()
