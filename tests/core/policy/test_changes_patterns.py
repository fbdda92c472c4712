"""Patterns select changes in the parts that restrict."""

from __future__ import annotations

import pytest

from interlock.core.errors import UnknownName
from interlock.core.policy.bundle import PolicyManifest
from interlock.core.policy.change_rules import ChangePolicy, is_pattern, matches_any_pattern
from interlock.core.policy.changes import check_actions, need
from interlock.core.policy.loosening import iter_change_rule_loosenings
from tests.support.change_attributes import CASE


def build_changes(**selectors):
    return ChangePolicy.model_validate({"rules": [{"name": "three", "quorum": 3, **selectors}]})


@pytest.mark.parametrize(
    ("selectors", "quorum"),
    [
        ({"namespaces": ["sh*"]}, 3),
        ({"namespaces": ["sh?p"]}, 3),
        ({"namespaces": ["x", "sh[ao]p"]}, 3),
        ({"namespaces": ["shop-*"]}, 1),
        ({"actions": ["rollout-*"]}, 3),
        ({"actions": ["set-*"]}, 1),
        ({"environments": ["pro*"]}, 3),
        ({"environments": ["de*"]}, 1),
    ],
)
def test_a_pattern_selects_the_changes_that_it_matches(selectors, quorum):
    assert need(build_changes(**selectors), CASE).quorum == quorum


def test_a_pattern_that_matches_no_action_or_environment_is_refused():
    check_actions(build_changes(actions=["sca*"]), lambda: ["scale", "drain"])
    with pytest.raises(UnknownName):
        check_actions(build_changes(actions=["scl*"]), lambda: ["scale"])
    changes = build_changes(environments=["pro*", "stag*"])
    assert changes.list_unknown_environments(["prod", "dev"]) == ["stag*"]


@pytest.mark.parametrize(
    ("old_name", "new_name", "is_loosened"),
    [
        ("ledger-eu", "ledger-*", False),
        ("ledger-*", "ledger-*", False),
        ("ledger-*", "ledger-eu", True),
        ("ledger-*", "ledger-?", True),
        ("ledger-?", "ledger-[!a]", True),
        ("ledger-[a]", "ledger-???", True),
    ],
)
def test_only_a_pattern_that_surely_covers_the_old_name_needs_no_signature(old_name, new_name, is_loosened):
    old_manifest = PolicyManifest(version=1, name="a", changes=build_changes(namespaces=[old_name]))
    new_manifest = PolicyManifest(version=1, name="a", changes=build_changes(namespaces=[new_name]))
    assert any(iter_change_rule_loosenings(old_manifest, new_manifest)) == is_loosened


def test_a_name_with_brackets_matches_itself():
    assert matches_any_pattern("shop[1]", ["shop[1]"])
    assert not is_pattern("Xmas")
