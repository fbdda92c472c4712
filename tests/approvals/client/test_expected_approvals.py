"""What an offer says about who would have to sign."""

from dataclasses import replace

import pytest

from interlock.approvals.client.expected_approvals import (
    UNKNOWN_APPROVALS,
    build_trial_proposal,
    describe_expected_approvals,
)
from interlock.approvals.client.last_approver import TooFewApprovers, require_enough_approvers
from interlock.approvals.client.remaining_approvers import find_remaining_approvers
from interlock.approvals.gate.rules.effective_policy import build_action_scope
from interlock.core.identity import Principal
from interlock.core.identity.display_names import DisplayNames
from interlock.core.policy.change_rules import ImpliedAction
from tests.support.gate.policy_values import FOUR, NOW, FakePolicy, effective_policy, proposal

SEATS = {"requester_may_sign": True}
PLACES = {"not_production": [{"cluster": "prod", "groups": ["qa"]}]}
HIGH_RISK = proposal(risk="high")
CONFINED = proposal(confined_to=("shop",))
ALONE = "needs 1 approval, which the asker can give on the approval page"


def build_policy(approvers, changes=None, requesters=("ana",), groups=None, **values):
    names = sorted({*approvers, *requesters})
    rights = {name: {"decide"} if name in approvers else set() for name in names}
    for name in requesters:
        rights[name].add("request")
    people = [Principal(name) for name in names]
    return effective_policy(
        FakePolicy(rights), changes, groups or {"ana": {"qa"}}, list_known_people=lambda: people, **values
    )


def test_a_trial_proposal_has_the_facts_of_its_scope_and_no_exception():
    signed = proposal(implied_actions=(ImpliedAction("scale", "high", "shop"),), min_quorum=2, step_count=3)
    trial = build_trial_proposal(
        "ana", build_action_scope(signed), signed.target, signed.args, pods=3, now=NOW
    )
    blank_fields = {"id": "", "diff": "", "policy": "", "record": 0, "nonce": "", "expires_at": NOW}
    preconditions = replace(signed.preconditions, uid="", generation=None, fields="")
    assert trial == replace(signed, **blank_fields, source="reckoned", preconditions=preconditions)
    assert UNKNOWN_APPROVALS.startswith("the number of approvals is not known")


@pytest.mark.parametrize(
    ("offer", "policy", "text"),
    [
        (proposal(), build_policy(["ana"], solo=True), ALONE),
        (CONFINED, build_policy([], PLACES), ALONE),
        (proposal(), build_policy(["ana", "ben"]), "needs 1 approval; enough approvers are known"),
        (
            HIGH_RISK,
            build_policy(["ana", "ben"], SEATS),
            "needs 2 approvals, and the asker can give one of them; enough approvers are known",
        ),
        (
            HIGH_RISK,
            build_policy(["ben"]),
            "needs 2 approvals; too few approvers have signed in yet, so it will wait for them",
        ),
        (
            HIGH_RISK,
            build_policy(["ana", "ben"], requesters=("ana", "cho")),
            "needs 2 approvals; too few approvers are left if the asker presses, so somebody who cannot approve must press",
        ),
    ],
)
def test_an_offer_states_its_quorum_and_whether_it_can_be_met(offer, policy, text):
    assert describe_expected_approvals(offer, Principal("ana"), policy) == text


def test_only_a_quorum_of_one_is_left_to_the_night_rule():
    def describe_at_night(offer, policy):
        policy = replace(policy, changes=policy.changes.model_copy(update={"night_rule": object()}))
        return describe_expected_approvals(offer, Principal("ana"), policy)

    policy = build_policy(["ana"], requesters=("ana", "cho"))
    assert describe_at_night(proposal(), policy) == (
        "needs 1 approval; no other approver is known, so the asker can request it only under the night rule"
    )
    assert "must press" in describe_expected_approvals(proposal(), Principal("ana"), policy)
    with pytest.raises(TooFewApprovers):
        describe_at_night(HIGH_RISK, build_policy(["ana", "ben"]))


def find_refusal(refused_proposal, policy):
    with pytest.raises(TooFewApprovers) as refusal:
        require_enough_approvers((), refused_proposal, policy)
    return refusal.value


def test_a_refusal_names_the_seats_and_the_setting_that_would_help():
    refusal = find_refusal(HIGH_RISK, build_policy(["ana", "ben"]))
    assert refusal.message.endswith("because it needs 2 approvals and a requester cannot approve")
    assert refusal.format_hint(DisplayNames()) == (
        "have another approver sign in, and request it again; with the setting changes.requester_may_sign, a requester signs too"
    )
    refusal = find_refusal(replace(HIGH_RISK, requesters=("ana", "ben")), build_policy(["ana", "ben"], SEATS))
    assert refusal.message.endswith("needs 2 approvals and requesters can give only 1")
    assert "requester_may_sign" not in refusal.hint


@pytest.mark.parametrize(
    ("requesters", "voter_ids", "approvers", "can_requester_sign", "has_shortage"),
    [
        (("ana",), (), ("ana", "ben"), True, False),
        (("ana",), ("ben",), ("ana", "ben"), True, False),
        (("ana", "ben"), (), ("ana", "ben"), True, True),
        (("ana", "ben"), ("ana",), ("ana", "ben"), False, True),
        (("ana", "ben"), ("ana",), FOUR, False, False),
        (("ana",), (), ("ben",), False, True),
    ],
)
def test_requesters_count_only_for_their_free_seats(
    requesters, voter_ids, approvers, can_requester_sign, has_shortage
):
    policy = build_policy(approvers, SEATS)
    remaining = find_remaining_approvers(replace(HIGH_RISK, requesters=requesters), voter_ids, policy, bool)
    assert (remaining.can_requester_sign, bool(remaining.shortage)) == (can_requester_sign, has_shortage)


@pytest.mark.parametrize("voter_ids", [(), ("ana",)])
def test_a_requester_covers_no_group(voter_ids):
    changes = SEATS | {"defaults": {"high": {"quorum": 2, "groups": ["qa"]}}}
    remaining = find_remaining_approvers(HIGH_RISK, voter_ids, build_policy(FOUR, changes), bool)
    assert "nobody of qa" in remaining.shortage
    policy = build_policy(FOUR, changes, groups={"ben": {"qa"}})
    assert not find_remaining_approvers(HIGH_RISK, voter_ids, policy, bool).shortage


def test_a_member_of_a_place_is_enough_whatever_the_quorum():
    policy = build_policy([], PLACES | {"defaults": {"medium": {"quorum": 2}}})
    remaining = find_remaining_approvers(CONFINED, (), policy, bool)
    assert (remaining.known_ids, remaining.shortage) == (("ana",), "")


@pytest.mark.parametrize(("people_count", "read_count"), [(5, 5), (9, 6)])
def test_the_search_ends_once_more_approvers_are_known_than_are_named(people_count, read_count):
    people = []
    policy = build_policy([f"user{number}" for number in range(people_count)])
    find_remaining_approvers(HIGH_RISK, (), policy, lambda person: not people.append(person))
    assert len(people) == read_count
