"""A waiting proposal ends with a change of the policy only if that change bears on it. Votes follow today's groups."""

from dataclasses import replace

import pytest

from interlock.approvals.gate.rules.checks import describe_missing_approvals
from interlock.core.policy.access import AccessPolicy
from interlock.core.policy.settings import AccessSettings
from tests.support.gate.policy_values import PROPOSAL, decision, effective_policy
from tests.support.gate.sqlite_only import on_each_store, store_kind  # noqa: F401 - a fixture
from tests.support.gate.world import HEADER, RULES

NEXT_YEAR = [{"since": "2027-01-01 00:00", "until": "2027-01-02 00:00", "zone": "UTC"}]


@pytest.mark.parametrize(
    ("section", "fields"),
    [("rules", {"max_age": "30m"}), ("caps", {"pods": 9}), ("freezes", {"dated": NEXT_YEAR})],
)
def test_a_restriction_ends_only_the_proposals_that_it_selects(world, section, fields):
    change = world.scale()
    for namespace, state in (("office", "PROPOSED"), ("shop", "REVOKED")):
        world.changes(**{section: [{"name": "new", "namespaces": [namespace], **fields}]})
        world.workflow.close_invalid_changes()
        assert world.state(change) == state


def test_an_approved_change_outlasts_a_new_group_and_a_new_rule_for_readers(world):
    change = world.approved()
    rule = '@id("all-read") permit (principal, action in [Interlock::Action::"read"], resource);'
    world.bundle({**HEADER, "groups": {**HEADER["groups"], "interns": ["oidc:eve"]}}, RULES + rule)
    world.worker().run_single_pass()
    assert world.state(change) == "SUCCEEDED"


def test_a_proposal_ends_when_the_policy_drops_its_requester(world):
    change = world.scale("ana")
    world.bundle({**HEADER, "groups": {"sre": ["oidc:ben"]}})
    world.workflow.close_invalid_changes()
    assert world.state(change) == "REVOKED"


@pytest.mark.parametrize(
    ("signed_groups", "newest_groups", "is_counted"),
    [(("sre",), ("sre", "dev"), True), (("sre",), ("sales",), False), (("dev",), ("sre",), False)],
)
def test_a_newer_sign_in_can_end_a_vote_but_never_gives_one(signed_groups, newest_groups, is_counted):
    access_policy = AccessPolicy(AccessSettings(approve=["sre"]), None, lambda _: frozenset())
    policy = replace(effective_policy(), policy=access_policy, update_login_groups=lambda *_: newest_groups)
    shortfall = describe_missing_approvals(PROPOSAL, [decision("ben", groups=signed_groups)], policy)
    assert (shortfall is None) == is_counted


@on_each_store
def test_an_approver_who_regains_the_group_can_have_the_votes_counted_again(world):
    change = world.say("ben", world.scale(replicas=0))
    world.bundle({**HEADER, "groups": {"sre": ["oidc:ana", "oidc:cho"]}})
    assert world.say("cho", change).state == "PROPOSED"
    world.bundle(HEADER)
    assert world.say("ben", change).state == "APPROVED"
