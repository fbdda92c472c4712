"""An upgrade turns on no rule that needs fewer people. The chart's values are in test_starting_policy.py."""

import json

import pytest

from tests.compat.conftest import Upgraded


@pytest.mark.parametrize("release", ["9d8add9e"])
def test_no_wider_rule_is_on_and_the_doctor_shows_how_to_turn_each_on(upgraded: Upgraded) -> None:
    rows = map(json.loads, upgraded.run("doctor", "--json").out.splitlines())
    findings = {row["name"]: row for row in rows}
    starting_policy = findings["starting policy"]
    for name in (
        "one_approver_for_routine",
        "request_by_press",
        "urgent_fixes",
        "rate_by_effect",
        "steps",
    ):
        assert name in starting_policy["detail"]
        assert f"{name}: true" in starting_policy["hint"]
    night_rule = findings["night rule"]
    assert night_rule["detail"].startswith("off")
    assert "changes.night_rule" in night_rule["hint"]
    assert starting_policy["state"] == night_rule["state"] == "ok"
