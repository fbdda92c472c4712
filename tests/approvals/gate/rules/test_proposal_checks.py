"""Whether a proposal still stands: each thing that can end it, alone, at the very moment from which it does."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import pytest

from interlock.approvals.contract.model import Assessment
from interlock.approvals.gate.rules.checks import (
    HOUR,
    NoAnswer,
    ProposalInvalid,
    RetryLater,
    collect_counted_approvers,
    compute_proposal_terms,
    describe_missing_approvals,
    enforce_freezes_and_caps,
    get_proposal_approval_requirements,
    has_same_terms,
    require_requester_still_authorized,
    require_valid_proposal,
)
from interlock.approvals.gate.rules.effective_policy import ActionScope, build_action_scope
from interlock.core.assessment.model import ChangeFinding
from interlock.core.errors import PolicyDenied, Unreachable
from interlock.core.identity.links import MISSING_ADDRESS_HINT
from tests.support.gate.policy_values import NOW, FakePolicy, decision, effective_policy, proposal

TICK = timedelta(microseconds=1)


def test_a_proposal_stands_until_the_instant_it_expires() -> None:
    made = proposal()
    require_valid_proposal(made, effective_policy(), made.expires_at - TICK)
    for late in (timedelta(), TICK, timedelta(days=1)):
        with pytest.raises(ProposalInvalid, match="the proposal expired 2026-11-23 13:00 UTC") as over:
            require_valid_proposal(made, effective_policy(), made.expires_at + late)
        assert (over.value.event, over.value.hint) == ("expire", "request the change again")


@pytest.mark.parametrize("now", [{"version": "v2"}, {"solo": True}, {"version": "v2", "solo": True}])
def test_a_proposal_stands_under_the_very_policy_it_was_made_under(now: dict[str, Any]) -> None:
    with pytest.raises(ProposalInvalid, match="the policy changed") as over:
        require_valid_proposal(proposal(), effective_policy(**now), NOW)
    assert over.value.event == "revoke"
    same = {"policy": now.get("version", "v1"), "solo": now.get("solo", False)}
    require_valid_proposal(proposal(**same), effective_policy(**now), NOW)


def test_who_asked_first_may_ask_still_whatever_the_others_may() -> None:
    policy = FakePolicy(may={"ana": {"request"}})
    require_requester_still_authorized(proposal(requesters=("ana", "eve")), effective_policy(policy))
    ((who, ask),) = policy.asked
    assert (who.id, who.kind, ask.act) == ("ana", "person", "request")
    assert (ask.tool, ask.resource, ask.namespace, ask.risk) == ("scale", "prod", "shop", "medium")
    with pytest.raises(ProposalInvalid, match="its requester may no longer request scale there") as over:
        require_requester_still_authorized(proposal(requesters=("eve", "ana")), effective_policy(policy))
    assert over.value.event == "revoke"


def test_an_alias_asks_as_the_person_it_belongs_to() -> None:
    policy = FakePolicy(may={"ana": {"request"}})
    require_requester_still_authorized(proposal(requesters=("slack:ana",)), effective_policy(policy))
    assert [who.id for who, _ in policy.asked] == ["ana"]


def test_what_automation_asked_for_is_asked_as_a_service() -> None:
    policy = FakePolicy(may={"bot": {"request"}})
    require_requester_still_authorized(
        proposal(requesters=("bot",), automated=True), effective_policy(policy)
    )
    assert [who.kind for who, _ in policy.asked] == ["service"]


def test_who_breaks_the_glass_needs_both_rights_still() -> None:
    broken = proposal(break_glass=True)
    require_requester_still_authorized(
        broken, effective_policy(FakePolicy(may={"ana": {"request", "breakGlass"}}))
    )
    for left, lost in (({"request"}, "breakGlass"), ({"breakGlass"}, "request")):
        with pytest.raises(ProposalInvalid, match=f"may no longer {lost} scale"):
            require_requester_still_authorized(broken, effective_policy(FakePolicy(may={"ana": left})))


def test_a_policy_that_cannot_tell_ends_nothing_and_lets_nothing_through() -> None:
    with pytest.raises(Unreachable, match="could not decide whether ana may request scale"):
        require_requester_still_authorized(proposal(), effective_policy(FakePolicy(fails={"ana"})))
    with pytest.raises(Unreachable, match="whether ben may decide scale"):
        describe_missing_approvals(proposal(), [decision("ben")], effective_policy(FakePolicy(fails={"ben"})))


TWO = {"rules": [{"name": "two", "quorum": 2}]}


@pytest.mark.parametrize(
    ("who", "lacking"),
    [
        ((), "0 of 2 approvals are there"),
        (("ben",), "1 of 2 approvals are there"),
        (("ben", "cho"), None),
        (("ben", "cho", "dan"), None),
        (("ben", "ben"), "1 of 2 approvals are there"),
        (("ben", "slack:ben"), "1 of 2 approvals are there"),
        (("ben", "ana"), "1 of 2 approvals are there"),
        (("ben", "slack:ana"), "1 of 2 approvals are there"),
        (("ben", "eve"), "1 of 2 approvals are there"),
        (("ben", "cho", "ana", "eve"), None),
    ],
)
def test_a_quorum_is_of_different_people_who_may_decide_and_did_not_ask(
    who: tuple[str, ...], lacking: str | None
) -> None:
    assert (
        describe_missing_approvals(
            proposal(), [decision(each) for each in who], effective_policy(changes=TWO)
        )
        == lacking
    )


def test_everybody_who_fed_the_conversation_has_asked_under_whatever_name() -> None:
    asked = proposal(requesters=("ana", "slack:ben"))
    assert (
        describe_missing_approvals(asked, [decision("ben")], effective_policy())
        == "0 of 1 approvals are there"
    )
    assert describe_missing_approvals(asked, [decision("cho")], effective_policy()) is None


def test_alone_the_requester_counts_and_nobody_who_may_not_decide() -> None:
    alone = proposal(solo=True)
    assert describe_missing_approvals(alone, [decision("ana")], effective_policy(solo=True)) is None
    assert (
        describe_missing_approvals(alone, [decision("eve")], effective_policy(solo=True))
        == "0 of 1 approvals are there"
    )
    # The word of the rules counts for the number, the word of the proposal for who may be among them.
    assert (
        describe_missing_approvals(proposal(), [decision("ana")], effective_policy(solo=True))
        == "0 of 1 approvals are there"
    )


def test_a_group_counts_as_it_is_now() -> None:
    owned = {"rules": [{"name": "owned", "groups": ["owners"]}]}
    votes = [decision("ben"), decision("cho")]
    assert (
        describe_missing_approvals(
            proposal(), votes, effective_policy(changes=owned, groups={"cho": {"owners"}})
        )
        is None
    )
    lacking = describe_missing_approvals(proposal(), votes, effective_policy(changes=owned))
    assert lacking == "nobody of owners has approved"
    # Who does not count brings no group either.
    brought = effective_policy(changes=owned, groups={"ana": {"owners"}})
    assert describe_missing_approvals(proposal(), [*votes, decision("ana")], brought) == lacking


def test_it_is_the_right_to_decide_this_that_counts() -> None:
    policy = FakePolicy()
    describe_missing_approvals(proposal(), [decision("ben")], effective_policy(policy))
    ((who, ask),) = policy.asked
    assert (who.id, who.kind) == ("ben", "person")
    assert (ask.act, ask.tool, ask.resource, ask.namespace, ask.risk) == (
        "decide", "scale", "prod", "shop", "medium",
    )  # fmt: skip


@pytest.mark.parametrize("order", [(0, 1, 2), (2, 0, 1), (1, 2, 0)])
def test_one_deny_ends_it_however_many_approved(order: tuple[int, ...]) -> None:
    votes = [decision("ben"), decision("cho"), decision("dan", "deny", reason="not today")]
    with pytest.raises(ProposalInvalid, match="it was denied: not today") as over:
        describe_missing_approvals(proposal(), [votes[index] for index in order], effective_policy())
    assert over.value.event == "deny"


def test_what_it_takes_follows_from_what_it_is() -> None:
    assert get_proposal_approval_requirements(proposal(), effective_policy()).quorum == 1
    assert get_proposal_approval_requirements(proposal(risk="high"), effective_policy()).quorum == 2
    assert (
        get_proposal_approval_requirements(proposal(automated=True), effective_policy()).rule
        == "default, automated"
    )
    assert (
        get_proposal_approval_requirements(proposal(break_glass=True), effective_policy()).rule
        == "default, break-glass"
    )
    assert get_proposal_approval_requirements(proposal(), effective_policy(solo=True)).rule == "default, solo"
    here = {"rules": [{"name": "here", "quorum": 3, "environments": ["live"], "namespaces": ["shop"]}]}
    both = {**here, "rules": [*here["rules"], {"name": "elsewhere", "quorum": 4, "environments": ["lab"]}]}
    assert get_proposal_approval_requirements(proposal(), effective_policy(changes=both)).rule == "here"


LUNCH = {
    "name": "lunch",
    "dated": [{"since": "2026-11-23T12:00", "until": "2026-11-23T12:30", "zone": "UTC"}],
}


def test_a_freeze_holds_from_its_first_instant_to_its_last_and_says_until_when() -> None:
    rules = effective_policy(changes={"freezes": [LUNCH]})
    for at in (NOW, NOW + timedelta(minutes=30) - TICK):
        with pytest.raises(RetryLater, match=r"^lunch freezes such changes until 2026-11-23 12:30 UTC$"):
            enforce_freezes_and_caps(proposal(), rules, at, ())
    for at in (NOW - TICK, NOW + timedelta(minutes=30)):
        enforce_freezes_and_caps(proposal(), rules, at, ())


def test_a_freeze_without_an_end_says_none() -> None:
    every = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"]
    ever = {"name": "ever", "weekly": [{"days": every, "start": "00:00", "end": "24:00", "zone": "UTC"}]}
    with pytest.raises(RetryLater, match=r"^ever freezes such changes$"):
        enforce_freezes_and_caps(proposal(), effective_policy(changes={"freezes": [ever]}), NOW, ())


def test_as_much_may_run_as_the_cap_says_and_not_one_more() -> None:
    rules = effective_policy(changes={"caps": [{"name": "slow", "executions_per_hour": 2}]})
    within, before = NOW - HOUR + TICK, NOW - HOUR
    enforce_freezes_and_caps(proposal(), rules, NOW, [within])
    enforce_freezes_and_caps(proposal(), rules, NOW, [within, before])
    with pytest.raises(RetryLater, match="cap slow allows 2 executions an hour in prod, and 2 were made"):
        enforce_freezes_and_caps(proposal(), rules, NOW, [within, within])
    assert timedelta(minutes=60) == HOUR


def test_as_many_pods_may_be_touched_as_the_cap_says_and_not_one_more() -> None:
    rules = effective_policy(changes={"caps": [{"name": "few", "pods": 3}]})
    enforce_freezes_and_caps(proposal(pods=3), rules, NOW, ())
    with pytest.raises(RetryLater, match="cap few allows 3 pods an action, and scale would touch 4"):
        enforce_freezes_and_caps(proposal(pods=4), rules, NOW, ())


def link_ben_and_cho(principal: str) -> frozenset[str]:
    return frozenset({"ben", "cho"} if principal in ("ben", "cho") else ())


def test_linked_approvers_count_once() -> None:
    policy = effective_policy(find_linked_ids=link_ben_and_cho)
    linked_votes = [decision("ben"), decision("cho")]
    assert describe_missing_approvals(proposal(), linked_votes, policy) is None
    assert describe_missing_approvals(proposal(risk="high"), linked_votes, policy)
    assert describe_missing_approvals(proposal(risk="high"), [*linked_votes, decision("dan")], policy) is None
    assert describe_missing_approvals(proposal(requesters=("ben",)), [decision("cho")], policy)


@pytest.mark.parametrize("name", ["ana", "ben"])
def test_a_requester_or_approver_without_an_address_ends_the_proposal(name: str) -> None:
    policy = effective_policy(lacks_address=lambda principal: principal == name)
    with pytest.raises(ProposalInvalid) as invalid:
        describe_missing_approvals(proposal(), [decision("ben")], policy)
    assert invalid.value.event == "revoke"
    assert invalid.value.message == (
        f"{name} has no e-mail address by which to recognise that person's other ids (rule: no-address)"
        f": {MISSING_ADDRESS_HINT}"
    )


def test_nobody_needs_an_address_in_solo_mode() -> None:
    effective_policy(lacks_address=lambda _: True, solo=True).require_linkable_ids(["ana"])
    with pytest.raises(PolicyDenied) as refusal:
        effective_policy(lacks_address=lambda _: True).require_linkable_ids(["ana"])
    assert refusal.value.rule == "no-address"


def test_a_decision_counts_for_the_id_and_the_groups_that_signed_in() -> None:
    policy = FakePolicy()
    vote = decision("former", alias="slack:ben", groups=("sre",))
    assert describe_missing_approvals(proposal(), [vote], effective_policy(policy)) is None
    assert [(principal.id, principal.groups) for principal, _ in policy.asked] == [("ben", ("sre",))]


def test_no_answer_exits_like_an_unreachable_service() -> None:
    assert NoAnswer.exit_code == Unreachable.exit_code


def test_a_change_is_routine_only_if_it_was_signed_so_and_no_later_finding_excludes_it():
    routine_proposal = proposal(routine=True)
    scope = build_action_scope(routine_proposal)
    finding = ChangeFinding(rule="new-access", level="note", subject="web", text="reads a Secret")
    assert effective_policy().build_attributes_from_proposal(routine_proposal).is_routine
    assert scope.apply_assessment(Assessment()).is_routine
    assert not scope.apply_assessment(Assessment(findings=(finding,))).is_routine
    assert not ActionScope("scale", "high", "prod", "shop").apply_assessment(Assessment()).is_routine


def test_the_earlier_vote_of_somebody_who_requested_an_equal_change_does_not_count():
    repeated_proposal = proposal(earlier_authors=("slack:ben",))
    decisions = [decision("ben"), decision("cho")]
    assert collect_counted_approvers(repeated_proposal, decisions, effective_policy()).keys() == {"cho"}


@pytest.mark.parametrize(
    ("fields", "person_id", "login_at"),
    [
        ({"alias": "slack:ana", "login_at": NOW - HOUR}, "ana", NOW - HOUR),
        ({"login_at": None}, "ben", NOW),
    ],
)
def test_the_signed_groups_are_compared_with_that_persons_sign_ins_since_the_login(
    fields, person_id, login_at
):
    lookups = []

    def find_newest_groups(*lookup):
        lookups.append(lookup)
        return ("sre", "admins")

    policy = FakePolicy()
    rules = effective_policy(policy, update_login_groups=find_newest_groups)
    decisions = [decision("ben", groups=("sre", "dba"), **fields), decision("cho")]
    collect_counted_approvers(proposal(requesters=("dan",)), decisions, rules)
    assert lookups == [(person_id, ("sre", "dba"), login_at)]
    assert {principal.id: principal.groups for principal, _ in policy.asked} == {
        person_id: ("sre",),
        "cho": (),
    }


@pytest.mark.parametrize(("decider_rules", "is_same"), [(("sre",), True), (("dba",), False)])
def test_a_proposal_outlasts_a_new_policy_only_under_the_same_deciders(decider_rules, is_same):
    terms = compute_proposal_terms(proposal(), effective_policy(decider_rules=("sre",)))
    new_policy = effective_policy(version="v2", decider_rules=decider_rules)
    assert has_same_terms(proposal(terms=terms), new_policy) is is_same
    assert has_same_terms(proposal(terms=terms, solo=True), new_policy) is False


def test_a_joiner_counts_as_a_requester():
    assert effective_policy().collect_requester_ids(proposal(joiners=("slack:ben",))) == {"ana", "ben"}


def test_the_rules_see_the_quorum_of_the_change_that_an_undo_reverts():
    assert effective_policy().build_attributes_from_proposal(proposal(undo_quorum=1)).undo_quorum == 1


def test_growth_beyond_the_bound_is_not_routine():
    scope = ActionScope("scale", "high", "prod", "shop", is_routine=True)
    assert scope.apply_assessment(Assessment(exceeds_routine_growth=True)).is_routine is False
