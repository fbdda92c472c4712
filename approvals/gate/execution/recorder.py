"""Records the progress of an execution: how it ended, why it is waiting, or that its outcome is unknown.

All text is redacted before it is stored.
"""

from __future__ import annotations

from datetime import datetime

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.gate.execution.audit_lookup import has_write_intent_record
from interlock.approvals.gate.execution.journal import LEASE_DURATION, MAX_IN_FLIGHT_TIME, load_step_states
from interlock.approvals.gate.execution.preflight import ExecutionResult
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.gate.states import Event, State, TransitionNotAllowed
from interlock.approvals.gate.store import (
    ChangeRow,
    ChangeStore,
    ChangeTransaction,
    parse_write_intent,
    serialize_write_intent,
)
from interlock.approvals.record.outcome import Outcome
from interlock.core.clock import format_stored_time
from interlock.core.redaction import Redactor
from interlock.core.strict_model import defer_type_adapter
from interlock.core.text.untrusted import Untrusted
from interlock.core.text.wording import format_time_of_day

_EVIDENCE_EDGE_LENGTH = 1_000
NO_EVIDENCE = Untrusted("")
_OUTCOME_ADAPTER: TypeAdapter[Outcome] = defer_type_adapter(Outcome)


class ExecutionRecorder:
    """Records the state changes of one executor's runs."""

    def __init__(self, change_store: ChangeStore, redactor: Redactor, owner: str) -> None:
        self._change_store = change_store
        self._redactor = redactor
        self.owner = owner

    def record_invalid_proposal(self, id: str, error: ProposalInvalid) -> State:
        """Record that a proposal is no longer valid, and return the state of the change.

        A change that another executor has claimed meanwhile is left alone, because that execution may be the
        cause of the error.
        """
        redacted_error = self._redactor.clean_text(error.message)
        note = self._change_store.add_restart_advice(redacted_error)
        with self._change_store.open_transaction(id) as transaction:
            if transaction.row.state == "APPROVED":
                transaction.apply_transition(error.event, actor=self.owner, note=note)
        return transaction.row.state

    def record_waiting_reason(self, id: str, reason: str) -> None:
        """Record why a valid, approved change may not run now."""
        self._update_change_note(id, "APPROVED", f"waits: {reason}")

    def record_awaited_effect(self, id: str, waiting_text: str, deadline: datetime) -> None:
        """Record what a change or one of its steps waits for after its write, and until when."""
        time_text = format_time_of_day(deadline, self._change_store.clock.now())
        self.record_running_status(id, f"{waiting_text} until {time_text}")

    def record_running_status(self, id: str, status_text: str) -> None:
        """Record what this executor's run does now, or what it waits for."""
        note = self._redactor.clean_text(status_text)
        with self._change_store.open_transaction(id) as transaction:
            if transaction.row.state == "CLAIMED" and transaction.row.owner == self.owner:
                transaction.update_note(note)

    def record_outcome_still_unknown(self, id: str, reason: str) -> int:
        """Record why the outcome of a change cannot be determined now, and return 0."""
        self._update_change_note(id, "OUTCOME_UNKNOWN", f"not settled: {reason}")
        return 0

    def prepare_evidence(self, evidence: Untrusted) -> str:
        """Redact the evidence of one effect, and then shorten it to its start and its end."""
        text = self._redactor.clean(evidence).text
        omitted_count = len(text) - 2 * _EVIDENCE_EDGE_LENGTH
        if omitted_count <= 0:
            return text
        omission = f"({omitted_count:,} characters are left out; a task's Job keeps its whole log)"
        return f"{text[:_EVIDENCE_EDGE_LENGTH]}\n{omission}\n{text[-_EVIDENCE_EDGE_LENGTH:]}"

    def record_run_result(self, id: str, execution_result: ExecutionResult, event: Event) -> State:
        """Record the result of this executor's run, and return the state of the change.

        Nothing is written if this executor no longer has the claim.
        """
        evidence = self._redactor.clean(execution_result.evidence).text
        note = self._redactor.clean_text(execution_result.note)
        outcome = self._build_redacted_outcome(execution_result, evidence)
        with self._change_store.open_transaction(id) as transaction:
            if transaction.row.state == "CLAIMED" and transaction.row.owner == self.owner:
                _store_final_intent(transaction, execution_result)
                transaction.apply_transition(
                    event,
                    actor=self.owner,
                    note=note,
                    message="\n".join([note, *_OUTCOME_ADAPTER.validate_python(outcome).format_lines()]),
                    audit_fields={"changed": execution_result.changed, "verified": execution_result.verified},
                    outcome=outcome,
                )
        return transaction.row.state

    def resolve_unknown_outcome_as_failed(self, id: str, execution_result: ExecutionResult) -> int:
        """Record that a change with an unknown outcome has failed, and return 1.

        Raises TransitionNotAllowed if the change has meanwhile left the state OUTCOME_UNKNOWN.
        """
        note = self._redactor.clean_text(execution_result.note)
        with self._change_store.open_transaction(id) as transaction:
            if transaction.row.state != "OUTCOME_UNKNOWN":
                # An executor with more information took it over meanwhile.
                raise TransitionNotAllowed(transaction.row.state, "fail")
            audit_details: dict[str, JsonValue] = {"changed": execution_result.changed}
            _store_final_intent(transaction, execution_result)
            evidence = self._redactor.clean(execution_result.evidence).text
            transaction.apply_transition(
                "fail",
                actor=self.owner,
                note=note,
                message=f"{note}\n{evidence}".strip(),
                audit_fields=audit_details,
                outcome=self._build_redacted_outcome(execution_result, evidence),
            )
        return 1

    def record_outcome_unknown(self, id: str, reason: str) -> State:
        """Record that a request was sent and its outcome is unknown. Return the state of the change.

        Nothing is written if this executor no longer has the claim.
        """
        with self._change_store.open_transaction(id) as transaction:
            if transaction.row.state == "CLAIMED" and transaction.row.owner == self.owner:
                note = self._redactor.clean_text(reason)
                transaction.apply_transition(
                    "lose", actor=self.owner, note=note, lease_until=self._compute_in_flight_deadline()
                )
        return transaction.row.state

    def record_run_resumed(self, id: str) -> None:
        """Claim a change with an unknown outcome for this executor, and record that its run is resumed."""
        lease_until = format_stored_time(self._change_store.clock.now() + LEASE_DURATION)
        with self._change_store.open_transaction(id) as transaction:
            transaction.apply_transition(
                "resume", actor=self.owner, owner=self.owner, lease_until=lease_until
            )

    def release_claim(self, id: str) -> State:
        """End this executor's lease now, so that another executor can take over the run.

        Return the state of the change.
        """
        with self._change_store.open_transaction(id) as transaction:
            if transaction.row.state == "CLAIMED" and transaction.row.owner == self.owner:
                transaction.update_columns(lease_until=format_stored_time(self._change_store.clock.now()))
        return transaction.row.state

    def build_interrupted_result(
        self, id: str, note: str, *, first_step_taken: bool | None = None
    ) -> ExecutionResult:
        """Build the result of an interrupted run. The journal shows whether the run changed anything.

        `note` is the reason for the interruption. `first_step_taken` is used when a step was started but none
        is done; None means that it is not known.
        """
        step_states = set(load_step_states(self._change_store, id).values())
        changed: bool | None
        if "done" in step_states:
            changed = True
        elif "started" in step_states:
            changed = first_step_taken
        else:
            changed = False
        row = self._change_store.read_row(id)
        intent = parse_write_intent(row.intent) if row.intent is not None and changed else None
        return ExecutionResult(changed, False, NO_EVIDENCE, note, intent)

    def recover_expired_claim(self, id: str) -> int:
        """Record that the executor that claimed a change has died.

        Return 1 if the state changed, otherwise 0.

        The change fails if no write was about to be sent. Otherwise its outcome becomes unknown.
        """
        with self._change_store.open_transaction(id) as transaction:
            row, now = transaction.row, self._change_store.clock.now()
            if row.state != "CLAIMED" or not row.lease_until or row.lease_until > now:
                return 0
            if not self.has_write_intent(row):
                # The intent is stored before anything is sent, and an expired claim cannot store one.
                execution_result = ExecutionResult(
                    False, False, NO_EVIDENCE, "its executor died before anything was sent"
                )
                transaction.apply_transition(
                    "fail",
                    actor=self.owner,
                    note=execution_result.note,
                    audit_fields={"changed": False},
                    outcome=execution_result.to_outcome_json(""),
                )
            else:
                reason = "its executor died: what became of it is being read"
                transaction.apply_transition(
                    "lose", actor=self.owner, note=reason, lease_until=self._compute_in_flight_deadline()
                )
        return 1

    def has_write_intent(self, row: ChangeRow) -> bool:
        """Return whether a write was about to be sent.

        The audit log is checked too, in case someone cleared the row.
        """
        return row.intent is not None or has_write_intent_record(self._change_store.audit, row.digest)

    def _update_change_note(self, id: str, state: State, reason: str) -> None:
        note = self._redactor.clean_text(reason)
        with self._change_store.open_transaction(id) as transaction:
            if transaction.row.state == state:
                transaction.update_note(note)

    def _build_redacted_outcome(self, execution_result: ExecutionResult, evidence: str) -> JsonValue:
        redacted_outcome, _ = self._redactor.clean_value(execution_result.to_outcome_json(evidence))
        return redacted_outcome

    def _compute_in_flight_deadline(self) -> str:
        return format_stored_time(self._change_store.clock.now() + MAX_IN_FLIGHT_TIME)


def _store_final_intent(transaction: ChangeTransaction, execution_result: ExecutionResult) -> None:
    # An undo is requested from the stored intent, and the undo of a task or of steps is known only at the end.
    if execution_result.intent is not None:
        transaction.update_columns(intent=serialize_write_intent(execution_result.intent))
