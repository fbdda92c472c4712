"""The audit log alone says which steps were made, and which of their reversals were sent."""

from dataclasses import FrozenInstanceError, replace
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from interlock.approvals.clusters.actions.restore_fields import build_return_args
from interlock.approvals.contract.writes import Patch
from interlock.approvals.gate.proposal import End
from interlock.approvals.gate.reversal import Reversal
from interlock.approvals.gate.rules import signed_return
from interlock.approvals.gate.rules.checks import ProposalInvalid
from tests.support.gate.ends import PAUSE, build_scale, build_steps, open_end_gate

NOON = datetime(2026, 11, 23, 12, tzinfo=UTC)
REVERSALS = tuple(Reversal(number, Patch("k", "n", "a", {}), "uid", ()) for number in (3, 2, 1))
ORIGINAL = SimpleNamespace(
    id="chg-1", digest="first", record=0, action="steps", target=SimpleNamespace(cluster="prod")
)
SIGNED_END = signed_return.SignedEnd(None, ORIGINAL, (), End(NOON, REVERSALS, ()))
SUCCESS = ("succeed", {"digest": "first", "changed": True})
CLAIM = ("claim", {"digest": "back", "returns": "chg-1", "reversals": "3 2 1"})
gate = pytest.fixture(open_end_gate)


def hold_records(*entries):
    records = [
        SimpleNamespace(seq=seq, kind=f"change.{kind}", body=body)
        for seq, (kind, body) in enumerate(entries, 1)
    ]
    return SimpleNamespace(of_kind=lambda kind, **_: [record for record in records if record.kind == kind])


def build_stage(number, state, digest="first", kind="step"):
    return kind, {"digest": digest, "step": number, "state": state}


def catch_invalid(function, *args):
    with pytest.raises(ProposalInvalid) as invalid:
        function(*args)
    return invalid.value.event, invalid.value.message


def list_made_numbers(*entries):
    return [entry.number for entry in signed_return.list_made_reversals(hold_records(*entries), SIGNED_END)]


def test_a_step_counts_as_made_from_its_intent_until_it_is_known_not_to_be():
    stages = [build_stage(1, "done"), build_stage(2, "", kind="intend"), build_stage(3, "done", "other")]
    results = [("fail", {"digest": "first"}), ("fail", {"digest": "first", "changed": True})]
    assert list_made_numbers(*stages, *results) == [2, 1]
    assert list_made_numbers(*stages, build_stage(2, "not made"), SUCCESS) == [1]
    assert list_made_numbers(build_stage(2, "not made"), *stages, SUCCESS) == [2, 1]
    assert list_made_numbers(("intend", {"digest": "first"}), SUCCESS) == []


@pytest.mark.parametrize(
    ("entries", "message"),
    [
        ([("succeed", {"digest": "other", "changed": True})], "is not known to have changed anything"),
        ([SUCCESS, ("claim", {"keeps": "chg-2"}), ("claim", {"keeps": "chg-1"})], "was kept"),
    ],
)
def test_what_was_kept_or_not_made_has_no_return(entries, message):
    assert catch_invalid(list_made_numbers, *entries) == ("revoke", f"chg-1 {message}")


def test_a_single_action_needs_no_record_of_a_step():
    signed_end = replace(SIGNED_END, proposal=SimpleNamespace(**vars(ORIGINAL) | {"action": "scale"}))
    assert signed_return.list_made_reversals(hold_records(SUCCESS), signed_end) == list(REVERSALS)
    with pytest.raises(FrozenInstanceError):
        signed_end.end = None


@pytest.mark.parametrize(
    ("ending", "sent_numbers"),
    [("succeed", {3, 2}), ("fail", {3, 2}), ("stale", {3, 2}), ("vote", {3, 2, 1})],
)
def test_a_return_that_has_not_ended_may_still_send_every_reversal(ending, sent_numbers):
    audit = hold_records(
        ("claim", {"digest": "other", "returns": "chg-2", "reversals": "7"}),
        build_stage(3, "done", "other"),
        CLAIM,
        build_stage(1, "done", "back"),
        build_stage(2, "sent", "back"),
        (ending, {"digest": "back"}),
    )
    assert signed_return.list_sent_numbers(audit, ORIGINAL) == sent_numbers
    assert signed_return.list_sent_numbers(audit, ORIGINAL, is_read_back=True) == {3}
    assert signed_return.list_sent_numbers(audit, ORIGINAL, except_digest="back") == set()


def build_return(reversals, **fields):
    args = build_return_args("prod", reversals, NOON)
    usual_fields = {
        "action": "steps",
        "args": args,
        "made_at": NOON,
        "harms": (),
        "returns": "chg-1",
        "digest": "back",
    }
    return SimpleNamespace(**usual_fields | {"expires_at": NOON + timedelta(hours=1)} | fields)


def test_a_return_sends_only_signed_reversals_that_no_other_return_sent():
    entries = [build_stage(1, "done"), build_stage(2, "done"), SUCCESS, CLAIM]
    audit, require_return = hold_records(*entries), signed_return.require_signed_return
    require_return(audit, build_return(REVERSALS[2:]), SIGNED_END)
    for proposal in (
        build_return(REVERSALS),
        build_return(REVERSALS[2:], action="scale"),
        build_return(REVERSALS[2:], harms=("harm",)),
        build_return(REVERSALS[2:], expires_at=NOON + timedelta(minutes=61)),
    ):
        assert catch_invalid(require_return, audit, proposal, SIGNED_END)[0] == "revoke"
    refusal = catch_invalid(require_return, audit, build_return(REVERSALS[2:], digest="again"), SIGNED_END)
    assert refusal == ("revoke", "the audit log says that this return was sent before")
    assert signed_return.list_reversal_numbers(SimpleNamespace(args={"steps": [{}]})) == [0]


def test_an_end_is_loaded_only_from_a_genuine_change_that_has_one(gate):
    def refuse_loading(change_id):
        event, message = catch_invalid(
            signed_return.load_signed_end, gate.change_store, gate.signer, change_id
        )
        assert event == "revoke"
        return message

    assert "chg-0" in refuse_loading("chg-0")
    assert "has no end" in refuse_loading(gate.request_action(build_scale("ranker", 4)).id)
    change = gate.request_until(build_scale("ranker", 3))
    gate.audit.note("change.claim", {"digest": "other", "ends_at": "2026-11-23T19:00:00Z"})
    assert "not known to have changed" in refuse_loading(change.id)
    gate.clock.pass_by(minutes=5)
    gate.run_change(change)
    signed_end = signed_return.load_signed_end(gate.change_store, gate.signer, change.id)
    assert (signed_end.end.at, len(signed_end.decisions)) == (NOON + timedelta(minutes=125), 1)
    timed_change = gate.request_until(build_scale("web", 25), "2026-11-23T13:00:00Z")
    assert signed_return.load_signed_end(gate.change_store, gate.signer, timed_change.id).end.at.hour == 13
    gate.edit_row(change, card={"seal": "00"})
    assert refuse_loading(change.id)


def test_a_change_runs_only_if_it_still_ends_in_order_and_within_its_pause(gate):
    pause = gate.make_until(build_steps(PAUSE, build_scale("mail", 5)), "2026-11-23T14:00:00Z")
    proposal = gate.load_proposal(gate.request_until(build_scale("mail", 6), "2h"))
    signed_return.require_timely_end(gate.change_store, gate.signer, replace(proposal, end=None))
    args = (signed_return.require_timely_end, gate.change_store, gate.signer, proposal)
    signed_return.require_timely_end(*args[1:])
    gate.clock.pass_by(seconds=1)
    event, message = catch_invalid(*args)
    assert event == "stale" and message.startswith(pause.id)
    gate.edit_row(pause, ending={"at": "2026-11-23T19:00:00Z"})
    assert catch_invalid(*args) == ("stale", "the pause that it needs has ended")
    gate.clock.pass_by(seconds=-1)
    gate.audit.note(
        "change.step", {"digest": gate.load_proposal(pause).digest, "step": 1, "state": "not made"}
    )
    assert catch_invalid(*args) == ("stale", "the pause that it needs has ended")


def test_a_kept_change_has_the_record_of_the_objects_that_it_wrote(gate):
    denied_change = gate.say("ben", gate.request_action(build_scale("ranker", 9)), "deny")
    change = gate.make_until(build_scale("ranker", 3))
    record = signed_return.read_kept_record(gate.change_store, gate.signer, change.id)
    assert denied_change.state == "DENIED" and any(entry.objection for entry in record)
