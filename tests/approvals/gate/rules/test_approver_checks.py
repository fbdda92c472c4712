"""Who may decide: each condition alone keeps somebody from it, under its own rule, from the very second it does not hold."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import pytest

from interlock.approvals.gate.decisions import Approver
from interlock.approvals.gate.rules.checks import (
    MAX_CLOCK_SKEW,
    require_authorized_approver,
    require_first_vote,
    require_known_person,
    require_recent_login,
)
from interlock.core.errors import PolicyDenied, Unauthenticated
from tests.support.gate.policy_values import NOW, FakePolicy, decider, decision, effective_policy, proposal

WITHIN = timedelta(hours=1)
TICK = timedelta(microseconds=1)
ALL: tuple[Any, ...] = ("approve", "deny", "settle")


@pytest.mark.parametrize("verdict", ALL)
def test_a_known_person_who_just_signed_in_and_did_not_ask_decides(verdict: Any) -> None:
    policy = FakePolicy()
    require_authorized_approver(decider(), proposal(), effective_policy(policy), verdict, NOW)
    ((who, ask),) = policy.asked
    assert (who.id, ask.act, ask.tool, ask.resource, ask.namespace, ask.risk) == (
        "ben", "decide", "scale", "prod", "shop", "medium",
    )  # fmt: skip


@pytest.mark.parametrize("verdict", ALL)
@pytest.mark.parametrize(
    ("who", "rule"),
    [
        (decider(kind="service"), "people-decide"),
        (decider(""), "people-decide"),
        (decider(known=False), "unmapped"),
        (decider("eve"), "no-permit"),
    ],
)
def test_whoever_is_not_a_known_person_that_may_decide_does_not(
    who: Approver, rule: str, verdict: Any
) -> None:
    with pytest.raises(PolicyDenied) as refused:
        require_authorized_approver(who, proposal(), effective_policy(), verdict, NOW)
    assert refused.value.rule == rule


def test_somebody_nobody_vouches_for_is_told_what_to_do() -> None:
    with pytest.raises(PolicyDenied, match="nobody vouches for oidc:ben") as refused:
        require_known_person(decider(known=False), effective_policy())
    assert refused.value.hint == "add the person to identity.people"
    require_known_person(decider(known=False), effective_policy(solo=True))
    for nobody in (decider("", known=False), decider(kind="service", known=False)):
        with pytest.raises(PolicyDenied, match="only people decide"):
            require_known_person(nobody, effective_policy(solo=True))


@pytest.mark.parametrize("asked", [("ben",), ("ana", "ben"), ("ana", "slack:ben")])
def test_nobody_approves_what_they_asked_for_or_fed(asked: tuple[str, ...]) -> None:
    own = proposal(requesters=asked)
    with pytest.raises(PolicyDenied, match="ben asked for this") as refused:
        require_authorized_approver(decider(), own, effective_policy(), "approve", NOW)
    assert refused.value.rule == "own-request"
    require_authorized_approver(decider(), own, effective_policy(), "deny", NOW)
    require_authorized_approver(decider(), own, effective_policy(), "settle", NOW)
    require_authorized_approver(decider(), own, effective_policy(solo=True), "approve", NOW)


@pytest.mark.parametrize("verdict", ["approve", "settle"])
def test_a_channel_that_the_rules_do_not_name_is_too_weak_for_all_but_a_deny(verdict: Any) -> None:
    slack = decider(channel="slack")
    with pytest.raises(PolicyDenied, match="not decided over slack, but over cli or web") as refused:
        require_authorized_approver(slack, proposal(), effective_policy(), verdict, NOW)
    assert refused.value.rule == "default"
    require_authorized_approver(slack, proposal(), effective_policy(), "deny", NOW)
    require_authorized_approver(slack, proposal(risk="low"), effective_policy(), verdict, NOW)


@pytest.mark.parametrize("verdict", ["approve", "settle"])
@pytest.mark.parametrize("login", [None, NOW - WITHIN - TICK, NOW + timedelta(minutes=2)])
def test_a_login_that_is_not_fresh_is_enough_for_a_deny_alone(login: Any, verdict: Any) -> None:
    with pytest.raises(Unauthenticated):
        require_authorized_approver(decider(login_at=login), proposal(), effective_policy(), verdict, NOW)
    require_authorized_approver(decider(login_at=login), proposal(), effective_policy(), "deny", NOW)


def test_how_fresh_a_login_has_to_be_follows_from_the_risk() -> None:
    old = decider(login_at=NOW - timedelta(minutes=6))
    require_authorized_approver(old, proposal(), effective_policy(), "approve", NOW)
    with pytest.raises(Unauthenticated):
        require_authorized_approver(old, proposal(risk="high"), effective_policy(), "approve", NOW)


def test_a_login_is_fresh_up_to_the_last_instant_and_ahead_by_a_minute_at_most() -> None:
    for at in (NOW, NOW - WITHIN, NOW + MAX_CLOCK_SKEW):
        require_recent_login(decider(login_at=at), WITHIN, effective_policy(), NOW)
    for at in (NOW - WITHIN - TICK, NOW + MAX_CLOCK_SKEW + TICK):
        with pytest.raises(Unauthenticated, match="not fresh enough") as refused:
            require_recent_login(decider(login_at=at), WITHIN, effective_policy(), NOW)
        assert refused.value.hint == "sign in again"
    assert timedelta(minutes=1) == MAX_CLOCK_SKEW


def test_without_a_login_nobody_decides_but_on_a_toy_cluster_alone() -> None:
    with pytest.raises(Unauthenticated, match="needs a fresh login") as refused:
        require_recent_login(decider(login_at=None), WITHIN, effective_policy(), NOW)
    assert refused.value.hint == "sign in again"
    require_recent_login(decider(login_at=None), WITHIN, effective_policy(solo=True), NOW)
    with pytest.raises(Unauthenticated):
        require_recent_login(decider(login_at=NOW - 2 * WITHIN), WITHIN, effective_policy(solo=True), NOW)


@pytest.mark.parametrize("name", ["ana", "ben"])
def test_only_an_approval_needs_the_addresses_of_the_requester_and_the_approver(name: str) -> None:
    policy = effective_policy(lacks_address=lambda principal: principal == name)
    with pytest.raises(PolicyDenied, match=f"^{name} has no e-mail address"):
        require_authorized_approver(decider(), proposal(), policy, "approve", NOW)
    require_authorized_approver(decider(), proposal(), policy, "deny", NOW)
    require_authorized_approver(decider(), proposal(), policy, "settle", NOW)


def test_a_person_votes_once_under_all_linked_ids() -> None:
    policy = effective_policy(find_linked_ids=lambda _: frozenset({"ben", "cho"}))
    require_first_vote(decider("dan"), [decision("cho")], policy)
    with pytest.raises(PolicyDenied, match=r"^you have decided on this already \(") as refusal:
        require_first_vote(decider("ben"), [decision("cho")], policy)
    assert refusal.value.rule == "one-decision-each"


def test_an_unlisted_person_whom_the_provider_confirms_is_known() -> None:
    policy = effective_policy(is_confirmed_by_provider=lambda alias: alias == "oidc:ben")
    require_known_person(decider(known=False), policy)


def test_somebody_who_requested_an_equal_change_may_only_deny() -> None:
    repeated_proposal = proposal(earlier_authors=("slack:ben",))
    require_authorized_approver(decider("ben"), repeated_proposal, effective_policy(), "deny", NOW)
    with pytest.raises(PolicyDenied, match="ben requested an equal change") as refusal:
        require_authorized_approver(decider("ben"), repeated_proposal, effective_policy(), "approve", NOW)
    assert refusal.value.rule == "earlier-request"
