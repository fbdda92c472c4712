"""What is signed: a proposal is its bytes, a decision is one person's on one proposal, a seal is on exactly one thing."""

from __future__ import annotations

import hashlib
import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest

from interlock.approvals.clusters.job_endings import EndedJob, JobEnding
from interlock.approvals.gate.decisions import SignedDecision, Signer, parse_unverified_decision
from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.proposal import (
    CancelledField,
    ChangeRequest,
    End,
    parse_and_verify_proposal,
    parse_stored_request,
)
from interlock.approvals.pull_requests.repositories import PullRequest
from interlock.approvals.record.cap_delay import CapDelay
from interlock.approvals.record.card import Card
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.changes import (
    HIDDEN_REASON_NOTICE,
    Change,
    generate_change_id,
)
from interlock.approvals.record.differences import CardDifference
from interlock.approvals.record.follow_ups import FollowUp, Milestone, Stage
from interlock.approvals.record.night_approvals import NightApproval, NightReview
from interlock.approvals.record.outcome import Outcome
from interlock.approvals.record.remaining_approvers import RemainingApprovers
from interlock.core.assessment.bounds import BoundChange
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.authorization import NO_NAMESPACE
from interlock.core.clock import format_stored_time, parse_time
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import encode_canonical_json
from interlock.core.policy.change_rules import ImpliedAction
from interlock.core.policy.source_access import SourceAccess
from tests.support.gate.policy_values import NOW, PROPOSAL, decision, proposal

REQUEST = ChangeRequest("scale", {"replicas": 2}, ("ana", "ben"), "load is low", "cli")
OTHER: dict[str, Any] = {
    "id": "chg-2",
    "cancels": (CancelledField("chg-0", "chg-0", 1, PROPOSAL.target, "spec.replicas", 0),),
    "action": "drain",
    "args": {"replicas": 3},
    "target": replace(PROPOSAL.target, name="api"),
    "risk": "high",
    "source": "replay",
    "preconditions": replace(PROPOSAL.preconditions, generation=4),
    "diff": "e" * 64,
    "pods": 4,
    "requesters": ("ana", "ben"),
    "automated": True,
    "break_glass": True,
    "owned": True,
    "solo": True,
    "policy": "v2",
    "record": 8,
    "made_at": NOW + timedelta(microseconds=1),
    "expires_at": NOW + timedelta(hours=2),
    "nonce": "m" * 32,
    "v": 2,
    "min_quorum": 2,
    "step_count": 2,
    "harms": ("a" * 64,),
    "night_effect": "harmless",
    "routine": True,
    "writes": (),
    "bounds": (BoundChange("web", ("spec", "replicas"), 3, 2),),
    "undo_diff": "other",
    "undo_quorum": 1,
    "replaces_temporary": True,
    "inherited_actions": (ImpliedAction("keep-change", "high", "shop"),),
    "terms": "a" * 64,
    "end": End(NOW, (), ()),
    "returns": "chg-2",
    "keeps": "chg-2",
    "confined_to": ("shop",),
    "is_open_and_harmless": True,
    "other_targets": (PROPOSAL.target,),
    "earlier_authors": ("oidc:ben",),
    "own_aliases": ("slack:T1/U1",),
    "implied_actions": (ImpliedAction("label", "medium", "shop"),),
}


@pytest.fixture(scope="module")
def signer(tmp_path_factory: pytest.TempPathFactory) -> Signer:
    return Signer(load_or_create_signing_key(tmp_path_factory.mktemp("key") / "own.key"))


@pytest.fixture(scope="module")
def other(tmp_path_factory: pytest.TempPathFactory) -> Signer:
    return Signer(load_or_create_signing_key(tmp_path_factory.mktemp("key") / "other.key"))


def test_a_proposal_is_read_from_the_bytes_that_its_digest_names() -> None:
    made = proposal(
        target=replace(PROPOSAL.target, namespace=""), args={"list": [1, "two", None, {"a": True}]}
    )
    assert parse_and_verify_proposal(made.to_canonical_json(), made.digest) == made


@pytest.mark.parametrize("field", OTHER)
def test_nothing_of_a_proposal_changes_without_its_digest(field: str) -> None:
    """Every field there is."""
    assert OTHER.keys() == vars(PROPOSAL).keys() - {"joiners"}  # The card's seal covers those.
    made = proposal(**{field: OTHER[field]})
    assert made.digest != PROPOSAL.digest
    with pytest.raises(PolicyDenied, match="not what its digest names") as refused:
        parse_and_verify_proposal(made.to_canonical_json(), PROPOSAL.digest)
    assert refused.value.rule == "digest"


@pytest.mark.parametrize(
    "kept", [b"", b"{", b"null", b"[]", PROPOSAL.to_canonical_json() + b" ", json.dumps(json.loads(PROPOSAL.to_canonical_json())).encode()]
)  # fmt: skip
def test_the_same_words_in_other_bytes_are_no_proposal(kept: bytes) -> None:
    with pytest.raises(PolicyDenied, match="not what its digest names"):
        parse_and_verify_proposal(kept, PROPOSAL.digest)
    with pytest.raises(PolicyDenied, match="not what its digest names"):
        parse_and_verify_proposal(kept, hashlib.sha256(kept).hexdigest())


def test_a_proposal_that_was_verified_before_is_compared_with_each_digest_again() -> None:
    document = PROPOSAL.to_canonical_json()
    assert parse_and_verify_proposal(document, PROPOSAL.digest) == PROPOSAL
    with pytest.raises(PolicyDenied, match="not what its digest names"):
        parse_and_verify_proposal(document, "0" * 64)


@pytest.mark.parametrize("kept", [b"[" * 100_000, b'{"pods":1e999}', b'{"v":9007199254740993}', b"\xff"])
def test_bytes_that_nothing_can_be_made_of_are_no_proposal(kept: bytes) -> None:
    for bytes_ in (kept, PROPOSAL.to_canonical_json().replace(b'"replicas":2', b'"replicas":' + kept)):
        with pytest.raises(PolicyDenied, match="not what its digest names"):
            parse_and_verify_proposal(bytes_, PROPOSAL.digest)


def test_a_proposal_that_uses_no_later_field_keeps_the_form_of_the_first_release() -> None:
    """Another key would change the digests of the open proposals."""
    assert json.loads(PROPOSAL.to_canonical_json()).keys() == {
        "id", "action", "args", "target", "risk", "source", "preconditions", "diff", "pods", "requesters", "automated",
        "break_glass", "owned", "solo", "policy", "record", "made_at", "expires_at", "nonce", "v",
    }  # fmt: skip


def test_a_joiner_leaves_the_digest_as_it_is() -> None:
    assert proposal(joiners=("cho",)).digest == PROPOSAL.digest


def test_the_authors_of_a_request_are_its_first_requester_and_the_co_authors() -> None:
    assert replace(REQUEST, co_authors=("cho",)).authors == ("ana", "cho")


def test_a_value_that_canonical_json_cannot_hold_is_in_no_proposal() -> None:
    with pytest.raises(TypeError, match="set has no place in a proposal"):
        proposal(args={"all": {1}}).to_canonical_json()


def test_a_request_is_read_as_it_was_kept_and_anything_else_is_none() -> None:
    assert REQUEST.requester == "ana"
    said = REQUEST.to_json()
    assert said == {
        "action": "scale", "args": {"replicas": 2}, "requesters": ["ana", "ben"], "reason": "load is low",
        "surface": "cli", "automated": False, "break_glass": False, "aliases": [],
    }  # fmt: skip
    assert parse_stored_request(said) == REQUEST
    least = {name: said[name] for name in ("action", "args", "requesters", "reason", "surface")}
    assert parse_stored_request(least) == REQUEST
    with pytest.raises(BadInput, match="holds no request"):
        parse_stored_request({**said, "args": 1})


def test_a_request_that_hides_details_still_hides_them_after_it_was_stored() -> None:
    stored_request = replace(REQUEST, hides_details=True).to_json()
    assert parse_stored_request(stored_request).hides_details is True


def test_a_time_is_kept_in_one_width_and_zone_so_that_texts_compare_as_times_do() -> None:
    east = timezone(timedelta(hours=2))
    assert (
        format_stored_time(datetime(2026, 11, 23, 14, 0, tzinfo=east)) == "2026-11-23T12:00:00.000000+00:00"
    )
    assert format_stored_time(NOW.replace(microsecond=5)) == "2026-11-23T12:00:00.000005+00:00"
    assert parse_time(format_stored_time(NOW)) == NOW
    assert parse_time("2026-11-23T12:00:00").tzinfo is UTC


def test_a_decision_is_opened_as_it_was_signed(signer: Signer) -> None:
    for made in (decision("ben"), decision("cho", "deny", login_at=None, acr="")):
        signed = signer.sign_decision(made)
        assert signer.verify_decision(signed) == made
        assert parse_unverified_decision(signed) == made
        assert signer.verify_all_decisions([signed], "chg-1", PROPOSAL.digest) == (made,)
    assert decision("ben").to_json() == {
        "change": "chg-1", "digest": PROPOSAL.digest, "principal": "ben", "alias": "", "verdict": "approve",
        "reason": "looks right", "at": format_stored_time(NOW), "channel": "web", "login_at": format_stored_time(NOW), "acr": "mfa",
        "v": 1,
    }  # fmt: skip
    assert decision("ben", login_at=None).to_json()["login_at"] is None


def test_the_groups_of_an_approver_are_signed_with_the_decision(signer: Signer) -> None:
    group_decision = decision("ben", groups=("sre", "dba"))
    assert group_decision.to_json()["groups"] == ["sre", "dba"]
    assert signer.verify_decision(signer.sign_decision(group_decision)) == group_decision


def forgeries(signer: Signer, other: Signer) -> dict[str, SignedDecision]:
    made = signer.sign_decision(decision("ben"))
    return {
        "another key": other.sign_decision(decision("ben")),
        "another person": SignedDecision(decision("cho").to_canonical_json(), made.signature),
        "no signature": SignedDecision(made.body, ""),
        "not hex": SignedDecision(made.body, "zz"),
        "cut": SignedDecision(made.body, made.signature[:-2]),
    }


@pytest.mark.parametrize("forgery", ["another key", "another person", "no signature", "not hex", "cut"])
def test_a_decision_that_was_not_signed_here_is_none(forgery: str, signer: Signer, other: Signer) -> None:
    forged = forgeries(signer, other)[forgery]
    with pytest.raises(PolicyDenied, match="a decision on this change was not made here") as refused:
        signer.verify_decision(forged)
    assert refused.value.rule == "signature"
    with pytest.raises(PolicyDenied, match="was not made here"):
        signer.verify_all_decisions([signer.sign_decision(decision("dan")), forged], "chg-1", PROPOSAL.digest)


@pytest.mark.parametrize("of", [("chg-2", PROPOSAL.digest), ("chg-1", "0" * 64)])
def test_one_decision_of_another_proposal_spoils_all(of: tuple[str, str], signer: Signer) -> None:
    signed = [
        signer.sign_decision(each) for each in (decision("ben"), decision("cho", change=of[0], digest=of[1]))
    ]
    with pytest.raises(PolicyDenied, match="a decision belongs to another proposal") as refused:
        signer.verify_all_decisions(signed, "chg-1", PROPOSAL.digest)
    assert refused.value.rule == "signature"


SEALED: tuple[Any, ...] = ("card", "chg-1", "d" * 64, {"title": "Scale"})


@pytest.mark.parametrize("place", range(4))
def test_a_seal_is_on_one_thing_of_one_proposal(place: int, signer: Signer, other: Signer) -> None:
    seal = signer.create_seal(*SEALED)
    signer.verify_seal(*SEALED, seal)
    elsewhere = [*SEALED]
    elsewhere[place] = ("plan", "chg-2", "e" * 64, {"title": "Drain"})[place]
    with pytest.raises(PolicyDenied, match=f"the {elsewhere[0]} of this change was not made here") as refused:
        signer.verify_seal(*elsewhere, seal)
    assert refused.value.rule == "signature"
    for none in (None, "", "zz", 7, other.create_seal(*SEALED)):
        with pytest.raises(PolicyDenied):
            signer.verify_seal(*SEALED, none)


def test_what_is_sealed_and_signed_stays_so_in_the_next_version(tmp_path: Path) -> None:
    """What is under a signature is a format: another word in it would void all that is open."""
    key = load_or_create_signing_key(tmp_path / "own.key")
    seal = Signer(key).create_seal("plan", "chg-1", "d" * 64, [1])
    body = b'{"body":[1],"change":"chg-1","digest":"' + b"d" * 64 + b'","sealed":"plan"}'
    key.public_key().verify(bytes.fromhex(seal), body)
    signed = Signer(key).sign_decision(decision("ben"))
    key.public_key().verify(bytes.fromhex(signed.signature), encode_canonical_json(decision("ben").to_json()))


def test_a_card_is_shown_as_it_was_sealed(signer: Signer) -> None:
    card: dict[str, Any] = {"title": "Scale", "args": ["replicas: 2"]}
    sealed = signer.seal_card("chg-1", "d" * 64, card)
    assert sealed == {**card, "seal": sealed["seal"]}
    assert card.keys() == {"title", "args"}
    signer.verify_card_seal("chg-1", "d" * 64, sealed)
    for kept in (None, {}, card, {**sealed, "title": "Drain"}, {**sealed, "more": 1}):
        with pytest.raises(PolicyDenied, match="the card of this change was not made here"):
            signer.verify_card_seal("chg-1", "d" * 64, kept)
    for change, digest in (("chg-2", "d" * 64), ("chg-1", "e" * 64)):
        with pytest.raises(PolicyDenied, match="was not made here"):
            signer.verify_card_seal(change, digest, sealed)


CARD = Card(
    title="Scale", target="web", risk="medium", args=("replicas: 2",), differences=(CardDifference(path="a"),), radius=(), owner="",
    warnings=(), source="dry run", requesters=("ana",), automated=False, break_glass=False, solo=False,
    quorum="1 person", undone_by="scale", expires_at=format_stored_time(NOW), digest="d" * 64, need={},
)  # fmt: skip


def change_of(**values: Any) -> Change:
    made = Change(
        id="chg-1", state="PROPOSED", action="scale", args={"replicas": 2}, cluster="prod", namespace="shop",
        target="deployments.apps shop/web in prod", requesters=("ana", "ben"), automated=False, surface="cli",
        conversation="c1", reason="load is low", break_glass=True, requested_at=NOW, digest="d" * 64,
        expires_at=NOW + timedelta(hours=1), card=CARD, decisions=(decision("cho"),), note="n",
        outcome=Outcome(True, False, "seen", {"action": "scale"}),
    )  # fmt: skip
    return replace(made, **values)


def test_a_change_is_told_in_its_documented_shape() -> None:
    assert change_of().to_json() == {
        "id": "chg-1", "state": "PROPOSED", "action": "scale", "args": {"replicas": 2}, "cluster": "prod",
        "namespace": "shop", "target": "deployments.apps shop/web in prod", "requesters": ["ana", "ben"],
        "automated": False, "surface": "cli", "conversation": "c1", "reason": "load is low", "break_glass": True,
        "started_by": {"kind": "person", "principal": "ana"},
        "requested_at": "2026-11-23T12:00:00.000000+00:00", "digest": "d" * 64,
        "expires_at": "2026-11-23T13:00:00.000000+00:00", "card": CARD.to_json(),
        "decisions": [{
            "principal": "cho", "verdict": "approve", "reason": "looks right",
            "at": "2026-11-23T12:00:00.000000+00:00", "channel": "web",
        }],
        "note": "n",
        "outcome": {"changed": True, "verified": False, "evidence": "seen", "inverse": {"action": "scale"}},
    }  # fmt: skip
    bare = change_of(card=None, outcome=None).to_json()
    assert bare["card"] is None and bare["outcome"] is None
    assert Outcome(None, False, "").to_json()["inverse"] is None


STATES: dict[Any, bool] = {"REQUESTED": True, "APPROVED": True, "CLAIMED": False, "DENIED": False}


@pytest.mark.parametrize("state", STATES)
def test_a_change_is_open_while_it_can_come_to_an_execution(state: Any) -> None:
    assert change_of(state=state).is_open is STATES[state]


UNDO_REQUEST: dict[str, Any] = {"action": "scale", "args": {"replicas": 3}}
UNDO_LINE = "to undo: interlock request scale --arg replicas=3 --reason '...'"
UNVERIFIED_OUTCOME = Outcome(changed=True, verified=False, evidence="1 of 2 ready", inverse=UNDO_REQUEST)


def build_follow_up(stage: Stage) -> FollowUp:
    return FollowUp(milestones=(Milestone(stage=stage, at=NOW, text="checked"),))


def test_the_json_of_an_outcome_holds_its_pull_request() -> None:
    pull_request = PullRequest(
        forge="github",
        repository="shop/deploy",
        number=7,
        url="https://git.example/shop/deploy/pull/7",
        branch="scale",
        base="main",
        state="open",
    )
    outcome = replace(UNVERIFIED_OUTCOME, pull_request=pull_request)
    assert outcome.to_json()["pull_request"] == vars(pull_request)


def test_the_json_of_a_change_holds_its_follow_up_with_times_as_text() -> None:
    document = change_of(follow_up=build_follow_up("gone")).to_json()
    milestone = {"stage": "gone", "at": "2026-11-23T12:00:00Z", "text": "checked"}
    assert document["follow_up"] == {"milestones": [milestone], "waiting": ""}


@pytest.mark.parametrize(
    ("outcome_fields", "lines"),
    [
        ({}, ["1 of 2 ready", UNDO_LINE]),
        ({"verified": True}, ["1 of 2 ready"]),
        ({"inverse": None}, ["1 of 2 ready"]),
        ({"evidence": ""}, [UNDO_LINE]),
    ],
)
def test_only_an_unverified_outcome_with_an_inverse_shows_the_undo_command(outcome_fields, lines):
    assert replace(UNVERIFIED_OUTCOME, **outcome_fields).format_lines() == lines


def test_a_viewer_must_read_the_namespace_of_the_change_and_of_each_step() -> None:
    steps = [{"args": {"namespace": namespace}} for namespace in ("billing", "", "shop", "billing")]
    assert change_of(args={"steps": steps}).namespaces == ["shop", "billing"]


@pytest.mark.parametrize(
    ("state", "stage", "should_offer"),
    [
        ("FAILED", None, True),
        ("SUCCEEDED", "not_helped", True),
        ("SUCCEEDED", "unknown", True),
        ("SUCCEEDED", "gone", False),
        ("SUCCEEDED", None, False),
    ],
)
def test_an_undo_is_offered_after_a_failure_or_a_change_not_known_to_help(state, stage, should_offer):
    follow_up = build_follow_up(stage) if stage else None
    change = change_of(state=state, outcome=UNVERIFIED_OUTCOME, follow_up=follow_up)
    assert change.should_offer_undo is should_offer


@pytest.mark.parametrize(
    "outcome", [None, replace(UNVERIFIED_OUTCOME, changed=False), replace(UNVERIFIED_OUTCOME, inverse=None)]
)
def test_no_undo_is_offered_if_nothing_changed_or_there_is_no_inverse(outcome):
    assert change_of(state="FAILED", outcome=outcome).should_offer_undo is False


@pytest.mark.parametrize(
    ("state", "action", "lines"),
    [
        ("FAILED", "scale", ["first", "second"]),
        ("SUCCEEDED", "run-task", ["first", "second"]),
        ("SUCCEEDED", "steps", ["first", "second"]),
        ("SUCCEEDED", "scale", []),
    ],
)
def test_a_short_message_shows_the_outcome_of_a_failure_a_task_or_steps(state, action, lines):
    outcome = Outcome(changed=True, verified=False, evidence="first\nsecond")
    assert change_of(state=state, action=action, outcome=outcome).format_outcome_lines() == lines
    assert change_of(state=state, action=action, outcome=None).format_outcome_lines() == []


@pytest.mark.parametrize(
    ("state", "decision_url", "next_step"),
    [
        ("PROPOSED", "https://ops.example/chg-1", "people decide at https://ops.example/chg-1"),
        ("PROPOSED", "", "people decide at interlock show chg-1"),
        ("CLAIMED", "", "it is being executed"),
        ("DENIED", "", "nothing will happen"),
    ],
)
@pytest.mark.parametrize("outcome", [None, replace(UNVERIFIED_OUTCOME, changed=False)])
def test_the_text_of_a_change_that_changed_nothing_ends_with_its_next_step(
    state, decision_url, next_step, outcome
):
    change = change_of(state=state, note="", card=None, outcome=outcome)
    heading = f"chg-1 is {state}: scale deployments.apps shop/web in prod"
    first_line, _, last_line = render_change_text(change, decision_url).splitlines()
    assert (first_line, last_line) == (heading, next_step)


def test_the_text_of_an_executed_change_has_its_note_card_outcome_and_follow_up() -> None:
    follow_up = build_follow_up("applied")
    change = change_of(state="FAILED", note="timed out", outcome=UNVERIFIED_OUTCOME, follow_up=follow_up)
    assert render_change_text(change, "").splitlines() == [
        "chg-1 is FAILED: scale deployments.apps shop/web in prod",
        "scale  to 2 (requested by ana, ben): Failed.",
        "timed out",
        *CARD.render_text().splitlines(),
        "1 of 2 ready",
        UNDO_LINE,
        "12:00 UTC  checked",
    ]


def test_the_commands_in_the_text_of_a_demo_change_stay_in_the_demo() -> None:
    open_text = render_change_text(change_of(outcome=None), "", is_demo=True)
    assert open_text.endswith("\npeople decide at interlock show --demo chg-1")
    failed_text = render_change_text(change_of(state="FAILED", outcome=UNVERIFIED_OUTCOME), "", is_demo=True)
    assert "\nto undo: interlock request --demo scale " in failed_text


def test_the_digest_without_autoscaled_replicas_is_signed_only_where_there_is_one() -> None:
    assert set(json.loads(PROPOSAL.to_canonical_json())["preconditions"]) == {"uid", "generation", "fields"}
    autoscaled = proposal(preconditions=replace(PROPOSAL.preconditions, unscaled="a" * 64))
    assert parse_and_verify_proposal(autoscaled.to_canonical_json(), autoscaled.digest) == autoscaled


def test_a_later_field_is_signed_only_where_it_is_set() -> None:
    later_fields = {
        "implied_actions",
        "min_quorum",
        "step_count",
        "harms",
        "night_effect",
        "routine",
        "own_aliases",
    }
    assert later_fields.isdisjoint(json.loads(PROPOSAL.to_canonical_json()))


def test_a_stored_source_names_its_tool_unless_it_is_knowledge():
    sources = (SourceAccess("handbook", ()), SourceAccess("airflow", (), tool="platform_runs"))
    document = replace(REQUEST, sources=sources).to_json()
    assert [source.get("tool") for source in document["sources"]] == [None, "platform_runs"]


def test_the_alert_of_a_night_approval_is_signed_and_shown(signer):
    night_decision = decision("ana", night_alert="ShopIsDown")
    assert signer.verify_decision(signer.sign_decision(night_decision)) == night_decision
    assert change_of(decisions=(night_decision,)).to_json()["decisions"][0]["night_alert"] == "ShopIsDown"


def test_an_inverse_that_holds_only_a_reason_is_no_undo():
    assert not replace(UNVERIFIED_OUTCOME, inverse={"reason": "the pod is gone"}).can_be_undone


@pytest.mark.parametrize(
    "fields", [{}, {"is_symptom_gone": True}, {"is_last_check_clean": True}, {"replaced_by": "chg-2"}]
)
def test_no_undo_is_shown_once_the_symptom_is_gone_or_the_change_is_replaced(fields):
    change = change_of(state="FAILED", outcome=UNVERIFIED_OUTCOME, follow_up=FollowUp(**fields))
    is_undo_current = not fields
    assert change.should_offer_undo is is_undo_current
    assert (UNDO_LINE in change.format_outcome_lines()) is is_undo_current
    assert (UNDO_LINE in render_change_text(change, "")) is is_undo_current


def test_a_request_matches_its_change_apart_from_what_requesting_adds():
    change = change_of(args={"replicas": 2, "replaces": "chg-0", "bound_to": "uid-1"})
    assert change.matches_request("scale", {"replicas": 2})
    assert change.matches_request("scale", {"replicas": 2, "bound_to": "uid-1"})
    assert not change.matches_request("scale", {"replicas": 2, "bound_to": "uid-2"})
    assert not change.matches_request("label", {"replicas": 2})


def test_a_lifetime_counts_whole_days():
    assert change_of(expires_at=NOW + timedelta(hours=71)).lifetime_days == 2


def test_a_night_approval_is_shown_and_awaits_review_until_it_has_one():
    approval = NightApproval("chg-1", "ana", "", at=NOW, review_due_at=NOW)
    review = NightReview(principal="ben", verdict="agree", reason="it was right", at=NOW)
    change = change_of(night_approval=approval)
    assert approval.format_status() in render_change_text(change, "")
    assert change.to_json()["night_approval"] == approval.to_json()
    assert change.awaits_review
    assert not change_of(night_approval=replace(approval, review=review)).awaits_review
    assert not change_of().awaits_review


def test_a_waiting_change_shows_what_holds_it_up():
    change = change_of(
        approvers=RemainingApprovers(known_ids=("cho",), shortage="Too few can approve."),
        owner_notice="No owner can approve.",
        cap_delay=CapDelay(starts_at=NOW, text="cap calm"),
    )
    notices = "\nToo few can approve.\nNo owner can approve.\nEven if approved, it must wait: cap calm.\n"
    assert notices in render_change_text(change, "")
    assert replace(change, state="APPROVED").format_cap_warning() == ""
    assert change.to_json() == change_of().to_json() | {
        "approvers": {"known_ids": ["cho"], "may_have_more": False, "shortage": "Too few can approve."},
        "owner_notice": "No owner can approve.",
        "cap_delay": {"starts_at": "2026-11-23T12:00:00Z", "text": "cap calm"},
    }


@pytest.mark.parametrize(
    ("output", "last_line"), [("no such run", "no such run"), ("", "nothing will happen")]
)
def test_a_task_that_changed_nothing_still_shows_its_output(output, last_line):
    outcome = Outcome(changed=False, verified=False, evidence=output)
    assert render_change_text(change_of(state="FAILED", action="run-task", outcome=outcome), "").endswith(
        last_line
    )


def test_a_hidden_reason_is_marked_as_hidden():
    document = change_of(reason=HIDDEN_REASON_NOTICE, is_reason_hidden=True).to_json()
    assert document["reason_hidden"] is True
    assert document["reason"].startswith("The reason is hidden")


def test_a_change_is_neither_held_nor_stopped_unless_it_says_so():
    assert change_of().is_held is False
    assert (
        render_change_text(change_of(state="FAILED", stopped_by="ben"), "").splitlines()[2]
        == "stopped by ben"
    )


@pytest.mark.parametrize(
    ("state", "args", "can_request"),
    [("STALE", {}, True), ("STALE", {"draft": {}}, False), ("EXPIRED", {}, False)],
)
def test_only_a_stale_change_that_is_no_draft_can_be_requested_again(state, args, can_request):
    assert change_of(state=state, args=args).can_be_requested_again is can_request


@pytest.mark.parametrize(
    ("outcome", "follow_up", "can_request"),
    [
        (UNVERIFIED_OUTCOME, None, True),
        (UNVERIFIED_OUTCOME, FollowUp(is_symptom_gone=True), True),
        (UNVERIFIED_OUTCOME, FollowUp(replaced_by="chg-2"), False),
        (replace(UNVERIFIED_OUTCOME, inverse=None), None, False),
        (None, None, False),
    ],
)
def test_an_undo_can_be_requested_until_a_later_fix_replaces_the_change(outcome, follow_up, can_request):
    assert change_of(outcome=outcome, follow_up=follow_up).can_request_undo is can_request


def test_hiding_the_reasons_of_decisions_hides_the_note_of_a_denial_too():
    approved_change = change_of(note="it waits for a cap")
    assert approved_change.hide_decision_reasons() == replace(
        approved_change, decisions=(decision("cho", reason=""),)
    )
    denied_change = change_of(decisions=(decision("cho"), decision("dan", "deny")), note="looks right")
    assert "looks right" not in json.dumps(denied_change.hide_decision_reasons().to_json())
    assert denied_change.hide_decision_reasons().note == ""


def test_hiding_the_reasons_of_decisions_hides_that_of_a_night_review():
    approval = NightApproval("chg-1", "ana", "", at=NOW, review_due_at=NOW)
    assert change_of(night_approval=approval).hide_decision_reasons().night_approval == approval
    review = NightReview(principal="ben", verdict="agree", reason="it was right", at=NOW)
    hidden_change = change_of(night_approval=replace(approval, review=review)).hide_decision_reasons()
    assert hidden_change.night_approval.review == review.model_copy(update={"reason": ""})


@pytest.mark.parametrize(
    ("matcher_fields", "namespaces"),
    [
        ({}, ["shop", "billing"]),
        ({"is_equal": True, "is_regex": False}, ["shop", "billing"]),
        ({"is_equal": False}, ["shop", NO_NAMESPACE]),
        ({"is_regex": True}, ["shop", NO_NAMESPACE]),
        ({"name": "team"}, ["shop", NO_NAMESPACE]),
        ({"name": "exported_namespace"}, ["shop", "billing"]),
    ],
)
def test_a_viewer_must_read_the_namespace_that_a_silence_names_exactly(matcher_fields, namespaces):
    silence_args = {"matchers": [{"name": "namespace", "value": "billing", **matcher_fields}]}
    assert change_of(args=silence_args).namespaces == namespaces
    assert change_of(args={"steps": [{"args": silence_args}]}).namespaces == namespaces


def test_an_id_is_random_or_follows_from_its_key():
    assert generate_change_id("key") == "chg-2c70e12b7a06"
    assert generate_change_id() != generate_change_id() and len(generate_change_id()) == 16


@pytest.mark.parametrize("state", [None, "pending", "returning", "skipped", "kept"])
def test_an_end_stands_in_for_the_undo_until_it_is_skipped_or_kept(state):
    ending = Ending(at=NOW, state=state) if state else None
    change = change_of(state="FAILED", outcome=UNVERIFIED_OUTCOME, ending=ending)
    assert change.awaits_end is change.can_be_kept_for_good is (state == "pending")
    assert change.can_request_undo is change.should_offer_undo is (state in (None, "skipped", "kept"))
    watched_change = replace(change, follow_up=build_follow_up("applied"))
    assert watched_change.should_offer_undo is change.should_offer_undo
    assert not replace(change, action="gitops-pause").can_be_kept_for_good
    assert not replace(change, outcome=None).awaits_end
    assert not replace(change, outcome=Outcome(False, False, "")).awaits_end


def test_a_change_shows_its_end():
    change = change_of(state="SUCCEEDED", outcome=UNVERIFIED_OUTCOME, ending=Ending(at=NOW))
    assert "Temporary until 2026-11-23 12:00 UTC." in render_change_text(change, "")
    assert change.to_json()["ending"]["at"] == "2026-11-23T12:00:00Z"


def test_a_job_is_lost_only_if_its_change_failed_for_that():
    outcome = Outcome(True, False, "", jobs=(EndedJob("shop", "a", JobEnding("unknown")),))
    assert change_of(state="FAILED", cause="job_ended", outcome=outcome).has_lost_job
    assert not change_of(state="FAILED", outcome=outcome).has_lost_job
    assert not change_of(state="FAILED", cause="job_ended").has_lost_job
    assert not change_of(cause="job_ended", outcome=outcome).has_lost_job


def test_a_viewer_must_read_the_namespaces_of_what_a_change_ends():
    assert change_of(args={"namespaces": ["billing"]}).namespaces == ["shop", "billing"]
    expiry = change_of(action="silence-expire", card=replace(CARD, ended_namespaces=("billing",)))
    assert expiry.namespaces == ["shop", "billing"]
    assert replace(expiry, card=None).namespaces == ["shop", NO_NAMESPACE]


def test_only_a_duration_starts_with_the_run():
    end, now = End(NOW, (), ()), NOW + timedelta(hours=1, microseconds=5)
    assert end.start_duration(now) == end and (end.origin, end.origin_record) == ("", 0)
    assert replace(end, seconds=60).start_duration(now).at == NOW + timedelta(minutes=61)
