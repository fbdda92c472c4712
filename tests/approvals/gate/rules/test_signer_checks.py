"""When a requester's own signature counts: in a seat of the quorum, or alone in a place."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from interlock.approvals.gate.rules import checks
from interlock.approvals.gate.rules.night_gate import find_night_attempt
from interlock.core.authorization import AuthzDecision
from interlock.core.errors import PolicyDenied, Unreachable
from interlock.core.identity import Principal
from tests.support.gate.policy_values import NOW, FakePolicy, decider, decision, effective_policy, proposal

SEATS = {"requester_may_sign": True}
PLACES = {"not_production": [{"cluster": "prod", "groups": ["qa"]}]}
CONFINED = proposal(confined_to=("shop",))
HIGH_RISK = proposal(risk="high", requesters=("ana", "cho"))
REQUESTERS_ONLY = {"ana": {"request"}, "ben": {"request"}}


def build_place_policy(policy=None, **values):
    return effective_policy(policy or FakePolicy(REQUESTERS_ONLY), PLACES, {"ana": {"qa"}}, **values)


def test_requesters_fill_only_their_seats_and_cover_no_group():
    policy = effective_policy(changes=SEATS, groups={"ana": {"sre"}, "ben": {"sre"}})
    decisions = [decision(name) for name in ("ana", "ben", "cho", "dan")]
    approvers = checks.collect_counted_approvers(HIGH_RISK, decisions, policy)
    assert approvers == {"ana": set(), "ben": {"sre"}, "dan": set()}
    assert set(checks.collect_counted_approvers(HIGH_RISK, decisions, effective_policy())) == {"ben", "dan"}


def test_one_member_of_the_place_is_enough_for_a_confined_proposal():
    decisions = [decision("ben"), decision("ana")]
    assert checks.describe_missing_approvals(CONFINED, decisions, build_place_policy()) is None
    for other in (proposal(), replace(CONFINED, earlier_authors=("ana",)), replace(CONFINED, risk="high")):
        assert checks.describe_missing_approvals(other, decisions, build_place_policy())
        assert checks.can_sign_alone(Principal("ana"), other, build_place_policy()) is False


@pytest.mark.parametrize("trusts_login", [False, True])
def test_the_groups_of_a_login_count_only_without_a_directory(trusts_login):
    policy = build_place_policy(trusts_login_groups=True) if trusts_login else build_place_policy()
    assert checks.can_sign_alone(Principal("ben", groups=("qa",)), CONFINED, policy) is trusts_login
    assert checks.can_sign_alone(Principal("ana"), CONFINED, policy) is not trusts_login


@pytest.mark.parametrize(
    ("rule", "can_sign"), [("no-permit", True), ("access.approve", True), ("ban", False)]
)
def test_a_place_stands_in_for_a_permit_and_never_beats_a_forbid(rule, can_sign):
    def decide_request(principal, request):
        is_expected = principal.groups == ("staff",) and request.act == "decide"
        return AuthzDecision(request.act == "request", rule if is_expected else "other")

    policy = build_place_policy(SimpleNamespace(rule=decide_request))
    assert checks.can_sign_alone(Principal("ana", groups=("staff",)), CONFINED, policy) is can_sign


def test_signing_alone_needs_the_right_to_request_and_a_policy_that_answers():
    assert checks.can_sign_alone(Principal("ana"), CONFINED, build_place_policy(FakePolicy()))
    assert not checks.can_sign_alone(Principal("ana"), CONFINED, build_place_policy(FakePolicy({})))
    with pytest.raises(Unreachable, match="may sign"):
        checks.can_sign_alone(Principal("ana"), CONFINED, build_place_policy(FakePolicy(fails={"ana"})))


def find_refusal(signed_proposal, policy, verdict="approve", approver=None):
    try:
        checks.require_authorized_approver(approver or decider("ana"), signed_proposal, policy, verdict, NOW)
    except PolicyDenied as refusal:
        return refusal.rule
    return None


def test_a_requester_signs_only_with_a_seat_or_a_place_and_never_in_slack():
    assert find_refusal(HIGH_RISK, effective_policy(changes=SEATS)) is None
    assert find_refusal(HIGH_RISK, effective_policy(FakePolicy(REQUESTERS_ONLY), SEATS)) == "own-request"
    assert (
        find_refusal(CONFINED, build_place_policy(), approver=decider("ana", channel="slack"))
        == "own-request"
    )
    refusals = [
        find_refusal(CONFINED, build_place_policy(), verdict) for verdict in ("approve", "deny", "settle")
    ]
    assert refusals == [None, None, "no-permit"]


def test_a_seat_can_come_from_the_groups_of_the_login():
    policy = SimpleNamespace(rule=lambda principal, _: AuthzDecision("sre" in principal.groups, "sre"))
    approver = decider("ana")
    approver = replace(
        approver, principal=replace(approver.principal, principal=Principal("ana", groups=("sre",)))
    )
    assert find_refusal(HIGH_RISK, effective_policy(policy, SEATS), approver=approver) is None


def test_no_hourly_cap_holds_a_return():
    checks.enforce_freezes_and_caps(proposal(returns="chg-0"), effective_policy(), NOW, [NOW] * 20)
    with pytest.raises(checks.RetryLater):
        checks.enforce_freezes_and_caps(proposal(), effective_policy(), NOW, [NOW] * 20)


def test_a_requester_with_a_seat_or_a_place_does_not_use_up_the_night_rule():
    def tries_night_rule(signed_proposal, policy):
        policy = replace(policy, changes=policy.changes.model_copy(update={"night_rule": object()}))
        return find_night_attempt(decider("ana"), signed_proposal, policy, NOW) is not None

    assert tries_night_rule(HIGH_RISK, effective_policy())
    assert not tries_night_rule(HIGH_RISK, effective_policy(changes=SEATS))
    assert not tries_night_rule(CONFINED, build_place_policy())
