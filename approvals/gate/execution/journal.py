"""Stores the journal of a run: its write intent, its plan and the state of each step.

Only the executor that claimed the change may write to it.

Guarantee: if an executor's claim has expired or was taken over, nothing is stored for that executor, so it
sends nothing either.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import asdict
from datetime import datetime, timedelta

from pydantic import JsonValue, TypeAdapter
from sqlalchemy import bindparam, insert, select, update

from interlock.approvals.contract.errors import RunInterrupted
from interlock.approvals.contract.model import WriteIntent
from interlock.approvals.contract.steps import ActionStep, StepState
from interlock.approvals.gate.decisions import SEAL_FIELD, Signer
from interlock.approvals.gate.execution.audit_lookup import count_sent_steps
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.store import (
    WITHDRAW_EVENT,
    ChangeStore,
    ChangeTransaction,
    serialize_write_intent,
)
from interlock.approvals.record.sent_writes import SENT_STATE, SentWrite, forget_sent_write, store_sent_write
from interlock.approvals.sequences.progress import StepProgress
from interlock.core.clock import format_stored_time
from interlock.core.errors import PolicyDenied
from interlock.core.store.tables import change_step
from interlock.core.strict_model import defer_type_adapter

LEASE_DURATION = timedelta(minutes=3)
"""How long a claim stays valid without renewal. This is longer than any single call, including its retries.
"""
LEASE_SAFETY_MARGIN = timedelta(seconds=30)
"""Nothing is sent within this time before a claim expires, because connecting also takes time."""
MAX_IN_FLIGHT_TIME = timedelta(seconds=75)
"""How long a lost request may still be in flight.

It allows for the client's deadline (20 s) and the server's (60 s by default).
"""

_STEP_STATE_ADAPTER: TypeAdapter[StepState | None] = defer_type_adapter(StepState | None)
_PROGRESS_ADAPTER: TypeAdapter[list[StepProgress]] = defer_type_adapter(list[StepProgress])
_STEPS_ADAPTER: TypeAdapter[tuple[ActionStep, ...]] = defer_type_adapter(tuple[ActionStep, ...])
_SELECT_STEPS = select(change_step).where(
    change_step.c.change == bindparam("change_id"), change_step.c.state != SENT_STATE
)
_UPDATE_STEP = update(change_step).where(
    change_step.c.change == bindparam("change_id"), change_step.c.key == bindparam("step_key")
)
_INSERT_STEP = insert(change_step)


class SqlStepJournal:
    """The database journal for one executor's run of one change."""

    def __init__(self, change_store: ChangeStore, id: str, owner: str, signer: Signer) -> None:
        self._change_store = change_store
        self._change_id = id
        self._owner = owner
        self._signer = signer
        self._lease_until: datetime | None = None

    def is_claim_valid(self) -> bool:
        """Return whether the claim, as this run last stored it, lasts long enough to send a write."""
        return (
            self._lease_until is not None
            and self._change_store.clock.now() < self._lease_until - LEASE_SAFETY_MARGIN
        )

    def record_write_intent(self, intent: WriteIntent) -> None:
        """Store the write that is about to be sent, and add it to the audit log.

        Raises PolicyDenied if the claim was lost. Raises RunInterrupted if the change was halted or cancelled
        before anything was sent.
        """

        def store_intent(transaction: ChangeTransaction) -> None:
            transaction.update_columns(intent=serialize_write_intent(intent))
            store_sent_write(
                transaction.connection, self._change_id, SentWrite(self._change_store.clock.now())
            )
            transaction.append_audit_record(
                "change.intend", {"change": self._change_id, "digest": intent.digest, "verb": intent.verb}
            )

        self.write_under_claim(store_intent)

    def load_plan(self) -> Sequence[ActionStep] | None:
        """Return the stored plan, or None if there is none yet.

        Raises PolicyDenied if the plan is not the one that was built from the approved proposal.
        """
        row = self._change_store.read_row(self._change_id)
        if row.plan is None:
            return None
        steps = row.plan.get("steps")
        self._signer.verify_seal("plan", self._change_id, row.digest, steps, row.plan.get(SEAL_FIELD))
        return _STEPS_ADAPTER.validate_python(steps)

    def store_plan(self, intent: WriteIntent, steps: Sequence[ActionStep]) -> None:

        def store_intent_and_plan(transaction: ChangeTransaction) -> None:
            steps_json: JsonValue = [asdict(step) for step in steps]
            seal = self._signer.create_seal("plan", self._change_id, transaction.row.digest, steps_json)
            transaction.update_columns(
                intent=serialize_write_intent(intent), plan={"steps": steps_json, SEAL_FIELD: seal}
            )
            transaction.append_audit_record(
                "change.intend", {"change": self._change_id, "digest": intent.digest, "steps": len(steps)}
            )

        self.write_under_claim(store_intent_and_plan)

    def load_progress(self, proposal: Proposal) -> list[StepProgress]:
        """Return the progress of the action `steps`, which is empty before the first step.

        Raises PolicyDenied if someone altered it, or put an earlier version back.
        """
        row = self._change_store.read_row(self._change_id)
        records = []
        if row.plan is not None:
            document = row.plan.get("progress")
            self._signer.verify_seal(
                "plan", self._change_id, proposal.digest, document, row.plan.get(SEAL_FIELD)
            )
            records = _PROGRESS_ADAPTER.validate_python(document)
        started_count = sum(record.stage != "not started" for record in records)
        if count_sent_steps(self._change_store.audit, proposal.digest, proposal.record) > started_count:
            raise PolicyDenied(
                "the audit log shows more steps than the stored progress", rule="progress-reset"
            )
        return records

    def store_progress(self, intent: WriteIntent, records: list[StepProgress], step_number: int) -> None:
        """Seal and store the progress after one step reached a new stage. Only a send can be stopped."""
        stage = records[step_number - 1].stage
        is_sending = stage == "sending"
        document = _PROGRESS_ADAPTER.dump_python(records, mode="json")
        seal = self._signer.create_seal("plan", self._change_id, intent.digest, document)

        def store_records(transaction: ChangeTransaction) -> None:
            transaction.update_columns(
                intent=serialize_write_intent(intent), plan={"progress": document, SEAL_FIELD: seal}
            )
            if is_sending:
                write = SentWrite(self._change_store.clock.now(), str(step_number))
                store_sent_write(transaction.connection, self._change_id, write)
            elif stage == "not made":
                forget_sent_write(transaction.connection, self._change_id, str(step_number))
            transaction.append_audit_record(
                "change.intend" if is_sending else "change.step",
                {"change": self._change_id, "digest": intent.digest, "step": step_number, "state": stage},
            )

        self.write_under_claim(store_records, stoppable=is_sending)

    def load_step_state(self, key: str) -> StepState | None:
        return _STEP_STATE_ADAPTER.validate_python(
            load_step_states(self._change_store, self._change_id).get(key)
        )

    def record_step_state(self, key: str, state: StepState, note: str) -> None:

        def upsert_step_state(transaction: ChangeTransaction) -> None:
            values = {"state": state, "note": note}
            update_result = transaction.connection.execute(
                _UPDATE_STEP, {**values, "change_id": self._change_id, "step_key": key}
            )
            if update_result.rowcount == 0:
                # The row keeps the time at which the step started, because that is when its write is sent.
                at = format_stored_time(self._change_store.clock.now())
                transaction.connection.execute(
                    _INSERT_STEP, {**values, "change": self._change_id, "key": key, "at": at}
                )
            transaction.append_audit_record(
                "change.step", {"change": self._change_id, "step": key, "state": state, "note": note}
            )

        self.write_under_claim(upsert_step_state, stoppable=state == "started")

    def renew_lease(self, *, stoppable: bool = True) -> None:
        """Extend the claim. If `stoppable` is false, extend it even after a halt or a cancellation.

        Raises PolicyDenied or RunInterrupted in the same cases as `record_write_intent`.
        """
        self.write_under_claim(lambda transaction: None, stoppable=stoppable)

    def write_under_claim(
        self, write: Callable[[ChangeTransaction], None], *, stoppable: bool = True
    ) -> None:
        """Renew the claim, and call `write` in the same transaction. Raises as `record_write_intent` does."""
        now = self._change_store.clock.now()
        with self._change_store.open_transaction(self._change_id) as transaction:
            row = transaction.row
            lease_expired = row.lease_until is None or row.lease_until <= now
            if row.state != "CLAIMED" or row.owner != self._owner or lease_expired:
                raise PolicyDenied(
                    "this executor's claim has lapsed: nothing more is sent", rule="claim-lost"
                )
            if stoppable and row.cancelled_by:
                raise RunInterrupted("cancelled")
            if stoppable and (halt_reason := transaction.read_halt_reason()):
                raise RunInterrupted(f"halted: {halt_reason}")
            transaction.update_columns(lease_until=format_stored_time(now + LEASE_DURATION))
            write(transaction)
            # Look after the write, whose audit record puts it in order with a withdrawal.
            if stoppable and transaction.has_event(WITHDRAW_EVENT):
                raise RunInterrupted("cancelled")
        self._lease_until = now + LEASE_DURATION


def load_step_states(change_store: ChangeStore, id: str) -> dict[str, str]:
    """Return the state of each step of a run, by step key."""
    with change_store.store.read() as connection:
        return {row.key: row.state for row in connection.execute(_SELECT_STEPS, {"change_id": id})}
