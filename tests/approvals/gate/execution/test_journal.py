"""The journal of a run: nothing is kept, and so nothing is sent, for an executor that no longer holds the claim."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest
from sqlalchemy import select, update

from interlock.approvals.contract.errors import RunInterrupted
from interlock.approvals.contract.model import Target, UndoRequest, WriteIntent
from interlock.approvals.contract.steps import ActionStep
from interlock.approvals.gate.decisions import Signer
from interlock.approvals.gate.execution.journal import (
    LEASE_DURATION,
    LEASE_SAFETY_MARGIN,
    MAX_IN_FLIGHT_TIME,
    SqlStepJournal,
    load_step_states,
)
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.store import ChangeStore, parse_write_intent, serialize_write_intent
from interlock.approvals.sequences.progress import Stage, StepProgress
from interlock.core.audit import AuditLog
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.clock import format_stored_time
from interlock.core.errors import PolicyDenied
from interlock.core.formats.canonical_json import Digest
from interlock.core.store import Store
from interlock.core.store.tables import change, change_step
from tests.support.gate.policy_values import proposal
from tests.support.gate.sqlite_only import store_kind  # noqa: F401  a fixture
from tests.support.gate.world import MovableClock

TICK = timedelta(microseconds=1)
INTENT = WriteIntent(
    Target("prod", "nodes", "", "n1"), Digest("d" * 64), "patch", "7", {"a": 1}, UndoRequest("uncordon", {"name": "n1"}, "r")
)  # fmt: skip
STEPS = (ActionStep("cordon", "", "n1", "u0"), ActionStep("evict shop/web-1 u1", "shop", "web-1", "u1"))


@pytest.fixture
def clock() -> MovableClock:
    return MovableClock()


@pytest.fixture
def change_store(either_store: Store, clock: MovableClock) -> ChangeStore:
    """With two changes that `me` has claimed."""
    made = ChangeStore(either_store, AuditLog(either_store, clock), clock)
    for id in ("chg-1", "chg-2"):
        request = ChangeRequest("drain", {}, ("oidc:ana",), "r", "web")
        made.add_request(id, request, cluster="prod", namespace="", conversation="", expires_at=clock.now())
        with made.open_transaction(id) as transaction:
            transaction.apply_transition("propose", actor="x", digest=id.ljust(64, "0"), proposal=b"{}")
            transaction.apply_transition("approve", actor="x")
            transaction.claim_execution(owner="me", lease_until=clock.now() + LEASE_DURATION, audit_fields={})
    return made


@pytest.fixture
def signer(tmp_path: Any) -> Signer:
    return Signer(load_or_create_signing_key(tmp_path / "own.key"))


@pytest.fixture
def journal(change_store: ChangeStore, signer: Signer) -> SqlStepJournal:
    return SqlStepJournal(change_store, "chg-1", "me", signer)


def put(change_store: ChangeStore, **values: Any) -> None:
    with change_store.store.write() as connection:
        connection.execute(update(change).where(change.c.id == "chg-1").values(**values))


def newest(change_store: ChangeStore) -> tuple[str, dict[str, Any]]:
    record = list(change_store.audit.since())[-1]
    return record.kind, dict(record.body)


def test_a_run_that_wrote_nothing_yet_holds_nothing_in_hand(journal: SqlStepJournal) -> None:
    assert not journal.is_claim_valid()


def test_each_sign_of_life_holds_the_claim_for_another_while(
    journal: SqlStepJournal, change_store: ChangeStore, clock: MovableClock
) -> None:
    clock.pass_by(seconds=60)
    journal.renew_lease()
    assert change_store.get("chg-1")[0].lease_until == clock.now() + LEASE_DURATION
    until = clock.now() + LEASE_DURATION - LEASE_SAFETY_MARGIN
    clock.at = until - TICK
    assert journal.is_claim_valid()
    clock.at = until
    assert not journal.is_claim_valid()
    assert (timedelta(minutes=3), timedelta(seconds=30)) == (LEASE_DURATION, LEASE_SAFETY_MARGIN)


def test_what_is_meant_is_on_disk_and_on_record_before_it_is_sent(
    journal: SqlStepJournal, change_store: ChangeStore
) -> None:
    journal.record_write_intent(INTENT)
    kept, _ = change_store.get("chg-1")
    assert parse_write_intent(kept.intent) == INTENT
    assert newest(change_store) == ("change.intend", {"change": "chg-1", "digest": "d" * 64, "verb": "patch"})
    assert journal.is_claim_valid()
    assert change_store.get("chg-2")[0].intent is None
    assert serialize_write_intent(INTENT) == {
        "target": {"cluster": "prod", "kind": "nodes", "namespace": "", "name": "n1"},
        "digest": "d" * 64, "verb": "patch", "version": "7", "marks": {"a": 1},
        "inverse": {"action": "uncordon", "args": {"name": "n1"}, "reason": "r"},
    }  # fmt: skip


LOST: dict[str, Callable[[ChangeStore, MovableClock], None]] = {
    "another state": lambda change_store, _: put(change_store, state="OUTCOME_UNKNOWN"),
    "another owner": lambda change_store, _: put(change_store, owner="you"),
    "no lease": lambda change_store, _: put(change_store, lease_until=None),
    "its very end": lambda _, clock: clock.pass_by(seconds=LEASE_DURATION.total_seconds()),
    "past its end": lambda _, clock: clock.pass_by(hours=1),
}
STOPS: dict[str, tuple[Callable[[ChangeStore], None], str]] = {
    "cancelled": (lambda change_store: put(change_store, cancelled_by="oidc:dan"), "^cancelled$"),
    "halted": (lambda change_store: change_store.halt_all_changes("odd", actor="oidc:eve"), "^halted: odd$"),
}
WRITES: dict[str, Callable[[SqlStepJournal], None]] = {
    "alive": lambda journal: journal.renew_lease(),
    "intend": lambda journal: journal.record_write_intent(INTENT),
    "begin": lambda journal: journal.store_plan(INTENT, STEPS),
    "started": lambda journal: journal.record_step_state("cordon", "started", ""),
    "done": lambda journal: journal.record_step_state("cordon", "done", "gone"),
}


@pytest.mark.parametrize("write", WRITES)
@pytest.mark.parametrize("lost", LOST)
def test_nothing_is_kept_for_an_executor_without_the_claim(
    lost: str, write: str, journal: SqlStepJournal, change_store: ChangeStore, clock: MovableClock
) -> None:
    LOST[lost](change_store, clock)
    before, size = change_store.get("chg-1"), change_store.audit.size()
    with pytest.raises(
        PolicyDenied, match="this executor's claim has lapsed: nothing more is sent"
    ) as refused:
        WRITES[write](journal)
    assert refused.value.rule == "claim-lost"
    assert (change_store.get("chg-1"), change_store.audit.size(), journal.is_claim_valid()) == (
        before,
        size,
        False,
    )


def test_a_claim_holds_to_its_last_instant(journal: SqlStepJournal, clock: MovableClock) -> None:
    clock.at += LEASE_DURATION - TICK
    journal.renew_lease()
    assert journal.is_claim_valid()


@pytest.mark.parametrize("write", ["alive", "intend", "begin", "started"])
@pytest.mark.parametrize("why", STOPS)
def test_what_is_halted_or_cancelled_sends_nothing_more(
    why: str, write: str, journal: SqlStepJournal, change_store: ChangeStore
) -> None:
    stop, said = STOPS[why]
    stop(change_store)
    before, size = change_store.get("chg-1"), change_store.audit.size()
    with pytest.raises(RunInterrupted, match=said):
        WRITES[write](journal)
    assert (change_store.get("chg-1"), change_store.audit.size(), journal.is_claim_valid()) == (
        before,
        size,
        False,
    )


@pytest.mark.parametrize("why", STOPS)
def test_what_was_done_is_written_down_all_the_same(
    why: str, journal: SqlStepJournal, change_store: ChangeStore
) -> None:
    STOPS[why][0](change_store)
    journal.record_step_state("cordon", "done", "cordoned")
    assert journal.load_step_state("cordon") == "done"


def test_a_plan_is_there_from_its_beginning_on_and_bears_our_seal(
    journal: SqlStepJournal, change_store: ChangeStore, signer: Signer
) -> None:
    assert journal.load_plan() is None
    journal.store_plan(INTENT, STEPS)
    assert journal.load_plan() == STEPS
    kept, _ = change_store.get("chg-1")
    assert parse_write_intent(kept.intent) == INTENT
    assert newest(change_store) == ("change.intend", {"change": "chg-1", "digest": "d" * 64, "steps": 2})
    assert kept.plan is not None and kept.plan.keys() == {"steps", "seal"}
    steps = [vars(step) for step in STEPS]
    assert kept.plan["steps"] == steps
    signer.verify_seal("plan", "chg-1", kept.digest, kept.plan["steps"], kept.plan["seal"])


@pytest.mark.parametrize(
    "forged",
    [
        lambda plan: {"steps": plan["steps"]},
        lambda plan: {"steps": plan["steps"][:1], "seal": plan["seal"]},
        lambda plan: {"seal": plan["seal"]},
        lambda plan: {},
    ],
)
def test_a_plan_that_was_not_made_here_is_not_followed(
    forged: Callable[[Any], Any], journal: SqlStepJournal, change_store: ChangeStore
) -> None:
    journal.store_plan(INTENT, STEPS)
    kept, _ = change_store.get("chg-1")
    put(change_store, plan=forged(kept.plan))
    with pytest.raises(PolicyDenied, match="the plan of this change was not made here"):
        journal.load_plan()


def test_a_step_is_known_by_how_far_it_is(
    journal: SqlStepJournal, change_store: ChangeStore, signer: Signer, clock: MovableClock
) -> None:
    other = SqlStepJournal(change_store, "chg-2", "me", signer)
    other.record_step_state("cordon", "started", "")
    assert journal.load_step_state("cordon") is None
    journal.record_step_state("cordon", "started", "")
    assert newest(change_store) == (
        "change.step",
        {"change": "chg-1", "step": "cordon", "state": "started", "note": ""},
    )
    started_at = clock.now()
    clock.pass_by(seconds=5)
    journal.record_step_state("cordon", "done", "cordoned")
    journal.record_step_state("evict shop/web-1 u1", "started", "")
    assert newest(change_store)[1]["step"] == "evict shop/web-1 u1"
    assert load_step_states(change_store, "chg-1") == {"cordon": "done", "evict shop/web-1 u1": "started"}
    assert load_step_states(change_store, "chg-2") == {"cordon": "started"}
    assert (journal.load_step_state("cordon"), journal.load_step_state("evict shop/web-1 u1")) == (
        "done",
        "started",
    )
    with change_store.store.read() as connection:
        found = connection.execute(select(change_step).where(change_step.c.change == "chg-1")).all()
    assert [(row.key, row.state, row.note, row.at) for row in found] == [
        ("cordon", "done", "cordoned", format_stored_time(started_at)),
        ("evict shop/web-1 u1", "started", "", format_stored_time(clock.now())),
    ]


SEQUENCE = proposal(record=0, step_count=3)
SEQUENCE_INTENT = replace(INTENT, digest=SEQUENCE.digest)


def build_progress(*stages: Stage) -> list[StepProgress]:
    step = StepProgress(SEQUENCE.preconditions, "diff", is_verified_by_next=False)
    return [replace(step, stage=stage, intent=INTENT) for stage in stages]


@pytest.mark.parametrize(("stage", "record_kind"), [("sending", "change.intend"), ("made", "change.step")])
def test_the_progress_of_a_sequence_is_stored_and_audited(stage, record_kind, journal, change_store):
    assert journal.load_progress(SEQUENCE) == []
    progress = build_progress("done", stage, "not started")
    journal.store_progress(SEQUENCE_INTENT, progress, step_number=2)
    assert journal.load_progress(SEQUENCE) == progress
    change_row, _ = change_store.get("chg-1")
    assert parse_write_intent(change_row.intent) == SEQUENCE_INTENT
    record_body = {"change": "chg-1", "digest": SEQUENCE.digest, "step": 2, "state": stage}
    assert newest(change_store) == (record_kind, record_body)


def test_altered_progress_is_refused(journal, change_store):
    journal.store_progress(SEQUENCE_INTENT, build_progress("sending"), step_number=1)
    change_row, _ = change_store.get("chg-1")
    change_row.plan["progress"][0]["stage"] = "done"
    put(change_store, plan=change_row.plan)
    with pytest.raises(PolicyDenied, match="the plan of this change was not made here"):
        journal.load_progress(SEQUENCE)


def test_progress_that_was_put_back_or_removed_is_refused(journal, change_store):
    journal.store_progress(SEQUENCE_INTENT, build_progress("done", "not started"), step_number=1)
    earlier_row, _ = change_store.get("chg-1")
    journal.store_progress(SEQUENCE_INTENT, build_progress("done", "sending"), step_number=2)
    for plan in (earlier_row.plan, None):
        put(change_store, plan=plan)
        with pytest.raises(PolicyDenied, match="more steps than the stored progress"):
            journal.load_progress(SEQUENCE)


@pytest.mark.parametrize("stop_name", STOPS)
def test_a_stopped_sequence_stores_its_results_and_sends_no_further_step(stop_name, journal, change_store):
    stop_change, message = STOPS[stop_name]
    stop_change(change_store)
    journal.renew_lease(stoppable=False)
    progress = build_progress("done", "not started")
    journal.store_progress(SEQUENCE_INTENT, progress, step_number=1)
    with pytest.raises(RunInterrupted, match=message):
        journal.store_progress(SEQUENCE_INTENT, build_progress("done", "sending"), step_number=2)
    assert journal.load_progress(SEQUENCE) == progress


def test_an_intent_is_read_as_it_was_kept() -> None:
    bare = replace(INTENT, inverse=UndoRequest(None, reason="nothing"))
    assert parse_write_intent(serialize_write_intent(bare)) == bare


def test_a_withdrawal_stops_a_write_but_not_the_record_of_one_that_was_sent(journal, change_store):
    with change_store.open_transaction("chg-1") as transaction:
        transaction.record_event("withdraw", actor="oidc:ana", note="", audit_fields={})
    with pytest.raises(RunInterrupted, match="cancelled"):
        journal.record_write_intent(INTENT)
    assert change_store.get("chg-1")[0].intent is None
    journal.record_step_state("cordon", "done", "")
    assert journal.load_step_state("cordon") == "done"


def test_a_lost_write_is_awaited_beyond_the_default_timeout_of_the_api_server():
    assert MAX_IN_FLIGHT_TIME.total_seconds() == 75
