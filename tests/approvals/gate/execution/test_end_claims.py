"""What the claim of a change records about its end, or about the end that it moves."""

from dataclasses import replace
from datetime import timedelta

import pytest

from interlock.approvals.gate.execution.end_claims import finish_keeping, record_end_at_claim
from interlock.approvals.gate.rules.checks import ProposalInvalid
from tests.support.gate.ends import build_scale, build_steps, open_end_gate

gate = pytest.fixture(open_end_gate)


def record_claim(gate, change, **fields):
    proposal = replace(gate.load_proposal(change), **fields)
    with gate.change_store.open_transaction(change.id) as transaction:
        return record_end_at_claim(transaction, proposal, gate.clock.now())


def test_a_claim_names_the_end_the_reversals_or_the_kept_change(gate):
    change = gate.make_until(build_steps(build_scale("ranker", 3), build_scale("web", 25)))
    ending, original = gate.reload(change).ending, gate.load_proposal(change)
    assert (ending.at - gate.clock.now(), gate.read_due_time(change)) == (timedelta(hours=2), "12:00:00")
    assert record_claim(gate, change, end=None) == {}
    assert record_claim(gate, change)["ends_at"].startswith("2026-11-23T14:00:00")
    gate.edit_row(change, conversation="thread")
    event_count = len(gate.list_outbox_events())
    keep = gate.run_change(gate.request_other_end("keep-change", change, by="dan", until="1h"))
    assert (keep.ending.origin, keep.ending.earlier_requesters) == (change.id, ("oidc:ana",))
    ending = gate.reload(change).ending
    assert (ending.state, ending.by, gate.read_due_time(change)) == ("kept", keep.id, None)
    events = gate.list_outbox_events()[event_count:]
    assert [event["text"] for event in events if event["change"] == change.id] == [""]
    claim = gate.audit.of_kind("change.claim", after=original.record)[-1].body
    assert (claim["keeps"], claim["ends_at"][11:16]) == (change.id, "15:00")
    row, kept_row = (gate.change_store.get(entry.id)[0] for entry in (keep, change))
    assert (row.state, row.note, row.intent) == ("SUCCEEDED", f"{change.id} is kept", kept_row.intent)
    assert row.outcome == {
        "changed": True,
        "verified": True,
        "evidence": "",
        "inverse": kept_row.outcome["inverse"],
    }
    attempt = gate.request_other_end("end-change", keep)
    assert record_claim(gate, attempt) == {"returns": keep.id, "reversals": "2 1"}
    for stored_ending in (ending.model_dump(mode="json"), None):
        gate.edit_row(change, ending=stored_ending)
        with pytest.raises(ProposalInvalid, match="no longer waits") as invalid:
            record_claim(gate, keep)
        assert invalid.value.event == "stale"


def test_keeping_a_change_without_an_outcome_offers_no_undo(gate):
    change = gate.make_until(build_scale("ranker", 3))
    keep = gate.request_other_end("keep-change", change)
    gate.edit_row(change, outcome=None, intent=None)
    gate.edit_row(keep, state="CLAIMED")
    with gate.change_store.open_transaction(keep.id) as transaction:
        finish_keeping(transaction, gate.load_proposal(keep), "executor")
    row = gate.change_store.get(keep.id)[0]
    assert (row.intent, row.outcome["inverse"]) == (None, None)
