"""What an executor writes of a run's end: only where the claim is its own, with every word redacted."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest
from sqlalchemy import insert, select, update

from interlock.approvals.contract.model import Target, UndoRequest, WriteIntent
from interlock.approvals.gate.execution.journal import LEASE_DURATION
from interlock.approvals.gate.execution.preflight import ExecutionResult
from interlock.approvals.gate.execution.recorder import MAX_IN_FLIGHT_TIME, NO_EVIDENCE, ExecutionRecorder
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.gate.store import ChangeRow, ChangeStore, serialize_write_intent
from interlock.core.audit import AuditLog
from interlock.core.formats.canonical_json import Digest
from interlock.core.redaction import Redactor
from interlock.core.store import Store
from interlock.core.store.tables import change, change_step, outbox
from interlock.core.text.untrusted import Untrusted
from tests.support.gate.sqlite_only import store_kind  # noqa: F401  a fixture
from tests.support.gate.world import MovableClock

SECRET = "password=hunter2hunter2"
BACK = {"action": "uncordon", "args": {"name": "n1"}, "reason": "r"}
INTENT = WriteIntent(
    Target("prod", "nodes", "", "n1"), Digest("d" * 64), "patch", "7", {}, UndoRequest("uncordon", {"name": "n1"}, "r")
)  # fmt: skip


@pytest.fixture
def clock() -> MovableClock:
    return MovableClock()


@pytest.fixture
def change_store(either_store: Store, clock: MovableClock) -> ChangeStore:
    """chg-1 is claimed by `me`, chg-2 by another, chg-3 is approved."""
    made = ChangeStore(either_store, AuditLog(either_store, clock), clock)
    for id, owner in (("chg-1", "me"), ("chg-2", "other"), ("chg-3", "")):
        request = ChangeRequest("cordon", {}, ("oidc:ana",), "r", "web")
        made.add_request(id, request, cluster="prod", namespace="", conversation="c1", expires_at=clock.now())
        with made.open_transaction(id) as transaction:
            transaction.apply_transition("propose", actor="x", digest=id.ljust(64, "0"), proposal=b"{}")
            transaction.apply_transition("approve", actor="x")
            if owner:
                transaction.claim_execution(
                    owner=owner, lease_until=clock.now() + LEASE_DURATION, audit_fields={}
                )
    return made


@pytest.fixture
def endings(change_store: ChangeStore) -> ExecutionRecorder:
    return ExecutionRecorder(change_store, Redactor(), "me")


def row(change_store: ChangeStore, id: str = "chg-1") -> ChangeRow:
    return change_store.get(id)[0]


def put(change_store: ChangeStore, id: str = "chg-1", **values: Any) -> None:
    with change_store.store.write() as connection:
        connection.execute(update(change).where(change.c.id == id).values(**values))


def step(change_store: ChangeStore, state: str, key: str = "cordon") -> None:
    values = {"change": "chg-1", "key": key, "state": state, "note": "", "at": "x"}
    with change_store.store.write() as connection:
        connection.execute(insert(change_step).values(**values))


def newest(change_store: ChangeStore) -> dict[str, Any]:
    """The newest record."""
    return dict(change_store.audit.tail(1)[0].body)


def told(change_store: ChangeStore) -> str:
    """What the conversation was told last."""
    with change_store.store.read() as connection:
        events = connection.execute(select(outbox.c.event).order_by(outbox.c.id)).scalars().all()
    return str(events[-1]["text"])


def mover(change_store: ChangeStore, id: str = "chg-1") -> str:
    """Who moved the change last."""
    return change_store.read_history(id)[-1].principal


def test_a_run_that_ended_well_keeps_its_evidence_and_its_way_back(
    endings: ExecutionRecorder, change_store: ChangeStore
) -> None:
    end = ExecutionResult(True, True, Untrusted(f"it is off; {SECRET}"), f"made; {SECRET}", INTENT)
    assert endings.record_run_result("chg-1", end, "succeed") == "SUCCEEDED"
    kept = row(change_store)
    assert kept.note.startswith("made; ") and "hunter2" not in kept.note
    assert kept.outcome is not None and "hunter2" not in str(kept.outcome)
    assert (kept.outcome["changed"], kept.outcome["verified"]) == (True, True)
    assert str(kept.outcome["evidence"]).startswith("it is off; ")
    assert kept.outcome["inverse"] == BACK
    said = newest(change_store)
    assert (said["changed"], said["verified"], said["state"]) == (True, True, "SUCCEEDED")
    assert mover(change_store) == "me"
    assert told(change_store) == f"{kept.note}\n{kept.outcome['evidence']}"


def test_a_run_that_changed_nothing_has_no_evidence_and_no_way_back(
    endings: ExecutionRecorder, change_store: ChangeStore
) -> None:
    assert (
        endings.record_run_result(
            "chg-1", ExecutionResult(False, False, NO_EVIDENCE, "refused", INTENT), "fail"
        )
        == "FAILED"
    )
    nothing = {"changed": False, "verified": False, "evidence": "", "inverse": None, "cause": "other"}
    assert (row(change_store).outcome, told(change_store)) == (nothing, "refused")


def test_a_run_whose_outcome_is_open_is_not_ended_by_whoever_lost_it(
    endings: ExecutionRecorder, change_store: ChangeStore
) -> None:
    endings.record_outcome_unknown("chg-1", "no answer")
    before = row(change_store)
    end = ExecutionResult(True, True, NO_EVIDENCE, "made", INTENT)
    assert endings.record_run_result("chg-1", end, "succeed") == "OUTCOME_UNKNOWN"
    assert (
        endings.record_outcome_unknown("chg-1", "again")
        == endings.release_claim("chg-1")
        == "OUTCOME_UNKNOWN"
    )
    assert row(change_store) == before


def test_a_run_whose_claim_is_somebody_elses_writes_nothing(
    endings: ExecutionRecorder, change_store: ChangeStore
) -> None:
    end = ExecutionResult(True, True, NO_EVIDENCE, "made", INTENT)
    assert endings.record_run_result("chg-2", end, "succeed") == "CLAIMED"
    assert endings.record_run_result("chg-3", end, "succeed") == "APPROVED"
    assert endings.record_outcome_unknown("chg-2", "no answer") == "CLAIMED"
    assert endings.record_outcome_unknown("chg-3", "no answer") == "APPROVED"
    before = row(change_store, "chg-2").lease_until
    assert endings.release_claim("chg-2") == "CLAIMED"
    assert endings.release_claim("chg-3") == "APPROVED"
    assert row(change_store, "chg-2").lease_until == before
    assert (row(change_store, "chg-2").outcome, row(change_store, "chg-3").outcome) == (None, None)


def test_a_proposal_that_is_over_ends_only_while_nobody_claimed_it(
    endings: ExecutionRecorder, change_store: ChangeStore
) -> None:
    assert (
        endings.record_invalid_proposal("chg-3", ProposalInvalid(f"too late; {SECRET}", "expire"))
        == "EXPIRED"
    )
    kept = row(change_store, "chg-3")
    assert kept.note.startswith("too late; ") and "hunter2" not in kept.note
    assert mover(change_store, "chg-3") == "me"
    assert endings.record_invalid_proposal("chg-2", ProposalInvalid("too late", "expire")) == "CLAIMED"


def test_what_waits_says_why_once(endings: ExecutionRecorder, change_store: ChangeStore) -> None:
    endings.record_waiting_reason("chg-3", f"a freeze; {SECRET}")
    kept = row(change_store, "chg-3")
    assert kept.note.startswith("waits: a freeze; ") and "hunter2" not in kept.note
    endings.record_waiting_reason("chg-2", "a freeze")
    assert row(change_store, "chg-2").note == ""


def test_a_lost_request_may_be_under_way_for_a_while(
    endings: ExecutionRecorder, change_store: ChangeStore, clock: MovableClock
) -> None:
    assert endings.record_outcome_unknown("chg-1", f"no answer; {SECRET}") == "OUTCOME_UNKNOWN"
    kept = row(change_store)
    assert kept.lease_until == clock.now() + MAX_IN_FLIGHT_TIME
    assert kept.note.startswith("no answer; ") and "hunter2" not in kept.note
    assert mover(change_store) == "me"
    assert endings.record_outcome_still_unknown("chg-1", "it cannot be read") == 0
    assert row(change_store).note == "not settled: it cannot be read"


def test_what_is_taken_up_is_held_by_whoever_took_it(
    endings: ExecutionRecorder, change_store: ChangeStore, clock: MovableClock
) -> None:
    endings.record_outcome_unknown("chg-1", "no answer")
    clock.pass_by(minutes=5)
    ExecutionRecorder(change_store, Redactor(), "heir").record_run_resumed("chg-1")
    kept = row(change_store)
    assert (kept.state, kept.owner, kept.lease_until) == ("CLAIMED", "heir", clock.now() + LEASE_DURATION)
    assert mover(change_store) == "heir"


def test_what_is_let_go_may_be_taken_up_at_once(
    endings: ExecutionRecorder, change_store: ChangeStore, clock: MovableClock
) -> None:
    clock.pass_by(seconds=1)
    assert endings.release_claim("chg-1") == "CLAIMED"
    assert row(change_store).lease_until == clock.now()


def test_what_somebody_left_behind_fails_only_while_nobody_took_it_up(
    endings: ExecutionRecorder, change_store: ChangeStore
) -> None:
    end = ExecutionResult(False, False, Untrusted("unread"), f"it never arrived; {SECRET}", INTENT)
    with pytest.raises(TransitionNotAllowed):
        endings.resolve_unknown_outcome_as_failed("chg-1", end)
    endings.record_outcome_unknown("chg-1", "no answer")
    assert endings.resolve_unknown_outcome_as_failed("chg-1", end) == 1
    kept = row(change_store)
    assert kept.state == "FAILED" and kept.note.startswith("it never arrived; ")
    assert kept.outcome == {
        "changed": False,
        "verified": False,
        "evidence": "unread",
        "inverse": None,
        "cause": "other",
    }
    assert "hunter2" not in kept.note and newest(change_store)["changed"] is False
    assert mover(change_store) == "me"


@pytest.mark.parametrize(
    ("states", "begun", "changed"),
    [
        ((), None, False),
        (("started",), None, None),
        (("started",), True, True),
        (("started",), False, False),
        (("done",), None, True),
        (("done", "started"), False, True),
    ],
)
def test_a_broken_run_changed_what_its_journal_or_its_object_says(
    states: tuple[str, ...],
    begun: bool | None,
    changed: bool | None,
    endings: ExecutionRecorder,
    change_store: ChangeStore,
) -> None:
    put(change_store, intent=serialize_write_intent(INTENT))
    for number, state in enumerate(states):
        step(change_store, state, str(number))
    found = endings.build_interrupted_result("chg-1", "it broke", first_step_taken=begun)
    assert (found.changed, found.verified, found.note) == (changed, False, "it broke")
    assert found.intent == (INTENT if changed else None)


def test_a_broken_run_without_an_intent_has_no_way_back(
    endings: ExecutionRecorder, change_store: ChangeStore
) -> None:
    step(change_store, "done")
    assert endings.build_interrupted_result("chg-1", "it broke").intent is None


def test_a_dead_executors_claim_is_left_alone_until_it_lapses(
    endings: ExecutionRecorder, change_store: ChangeStore, clock: MovableClock
) -> None:
    clock.at += LEASE_DURATION - timedelta(microseconds=1)
    assert [endings.recover_expired_claim("chg-1"), endings.recover_expired_claim("chg-3")] == [0, 0]
    clock.at += timedelta(microseconds=1)
    assert endings.recover_expired_claim("chg-1") == 1
    kept = row(change_store)
    assert (kept.state, kept.note) == ("FAILED", "its executor died before anything was sent")
    assert kept.outcome == {
        "changed": False,
        "verified": False,
        "evidence": "",
        "inverse": None,
        "cause": "other",
    }
    assert (newest(change_store)["changed"], mover(change_store)) == (False, "me")


def test_what_is_no_claim_or_has_no_end_is_not_taken_for_a_dead_executors(
    endings: ExecutionRecorder, change_store: ChangeStore, clock: MovableClock
) -> None:
    endings.record_outcome_unknown("chg-1", "no answer")
    put(change_store, "chg-2", lease_until=None)
    clock.pass_by(hours=1)
    assert [endings.recover_expired_claim("chg-1"), endings.recover_expired_claim("chg-2")] == [0, 0]
    assert (row(change_store).note, row(change_store, "chg-2").state) == ("no answer", "CLAIMED")


def test_a_dead_executor_that_meant_something_leaves_its_outcome_open(
    endings: ExecutionRecorder, change_store: ChangeStore, clock: MovableClock
) -> None:
    put(change_store, intent=serialize_write_intent(INTENT))
    clock.at += LEASE_DURATION
    assert endings.recover_expired_claim("chg-1") == 1
    kept = row(change_store)
    assert (kept.state, kept.lease_until) == ("OUTCOME_UNKNOWN", clock.now() + MAX_IN_FLIGHT_TIME)
    assert kept.note == "its executor died: what became of it is being read"
    assert mover(change_store) == "me"


def test_an_intent_counts_by_the_record_where_somebody_emptied_the_row(
    endings: ExecutionRecorder, change_store: ChangeStore
) -> None:
    assert not endings.has_write_intent(row(change_store))
    with change_store.open_transaction("chg-1") as transaction:
        transaction.append_audit_record(
            "change.intend", {"change": "chg-1", "digest": row(change_store).digest, "verb": "patch"}
        )
    assert endings.has_write_intent(row(change_store))


def test_the_time_to_settle_is_longer_than_both_deadlines() -> None:
    assert timedelta(seconds=75) == MAX_IN_FLIGHT_TIME


def test_evidence_that_fits_is_redacted_and_not_shortened(endings):
    assert "hunter2" not in endings.prepare_evidence(Untrusted(f"it is off; {SECRET}"))
    longest_text = "up. " * 499 + "done"
    assert endings.prepare_evidence(Untrusted(longest_text)) == longest_text


@pytest.mark.parametrize(("omitted_count", "shown_count"), [(1, "1"), (1_200, "1,200")])
def test_long_evidence_keeps_its_start_and_its_end_and_counts_the_rest(omitted_count, shown_count, endings):
    start = "up. " * 250
    end = " off" * 250
    evidence = Untrusted(start + "." * omitted_count + end)
    omission = f"({shown_count} characters are left out; a task's Job keeps its whole log)"
    assert endings.prepare_evidence(evidence) == f"{start}\n{omission}\n{end}"


@pytest.mark.parametrize("final_intent", [INTENT, None])
def test_the_final_intent_of_a_run_replaces_the_stored_one_if_there_is_one(
    final_intent, endings, change_store
):
    first_intent = replace(INTENT, inverse=UndoRequest(None))
    put(change_store, intent=serialize_write_intent(first_intent))
    execution_result = ExecutionResult(
        changed=True, verified=True, evidence=NO_EVIDENCE, note="made", intent=final_intent
    )
    endings.record_run_result("chg-1", execution_result, "succeed")
    assert row(change_store).intent == serialize_write_intent(final_intent or first_intent)


def test_an_unknown_outcome_that_fails_stores_its_final_intent_and_reports_its_evidence(
    endings, change_store
):
    endings.record_outcome_unknown("chg-1", "no answer")
    execution_result = ExecutionResult(
        changed=True, verified=False, evidence=Untrusted("step 1 is done"), note="stopped", intent=INTENT
    )
    endings.resolve_unknown_outcome_as_failed("chg-1", execution_result)
    assert row(change_store).intent == serialize_write_intent(INTENT)
    assert told(change_store) == "stopped\nstep 1 is done"


def test_a_running_change_says_what_it_waits_for_without_secrets(endings, change_store, clock):
    endings.record_awaited_effect("chg-1", f"{SECRET} waits", clock.now() + timedelta(minutes=5))
    note = row(change_store).note
    assert note.endswith(" waits until 12:05 UTC")
    assert "hunter2" not in note


@pytest.mark.parametrize("columns", [{"owner": "other"}, {"state": "FAILED"}])
def test_an_executor_that_lost_its_claim_writes_no_status(columns, endings, change_store):
    put(change_store, note="taken over", **columns)
    endings.record_running_status("chg-1", "step 2 runs")
    assert row(change_store).note == "taken over"
