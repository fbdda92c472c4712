"""Executes approved changes. This is the only module that may use the mutator, the client that writes.

Threat: a change is made that nobody signed, that differs from the signed one, or that was already made.
Mechanism: the executor does not trust the state in the row. It checks the digest, signatures, quorum, policy,
permissions, preconditions and diff again. It claims the digest once and in its turn, stores the write intent (a record of
what it will send) before it sends anything, and never sends a write again. An action gets only a sender, which
refuses every write that the proposal does not sign. Guarantee: if an executor dies in between, the outcome is
determined by reading. Until then, the change is in the state OUTCOME_UNKNOWN.
"""

from __future__ import annotations

import secrets
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field, replace
from datetime import timedelta
from functools import partial
from typing import Any, Protocol

from interlock.approvals.clusters.actions.exec import ExecArgs
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.errors import (
    ApiStatusError,
    NotSent,
    OutcomeUnknown,
    RunInterrupted,
    Stale,
)
from interlock.approvals.contract.lost_writes import has_other_stamp
from interlock.approvals.contract.model import ActionArgs, EffectStatus, Target, WriteIntent
from interlock.approvals.contract.steps import RunContext, StepsAction
from interlock.approvals.contract.verification import (
    iter_effect_statuses,
    iter_final_statuses,
    verify_change_effect,
)
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.connector import ClusterConnector
from interlock.approvals.gate.decisions import SignedDecision, Signer
from interlock.approvals.gate.execution.command_run import CommandRun
from interlock.approvals.gate.execution.end_claims import finish_keeping, record_end_at_claim
from interlock.approvals.gate.execution.journal import LEASE_DURATION, SqlStepJournal
from interlock.approvals.gate.execution.locks import Overtaken, read_free_locks, release_locks, take_locks
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.execution.outdated import OutdatedProposals
from interlock.approvals.gate.execution.preflight import (
    ExecutionResult,
    PreflightValidator,
    ValidatedProposal,
)
from interlock.approvals.gate.execution.recorder import NO_EVIDENCE, ExecutionRecorder
from interlock.approvals.gate.execution.sender import Mutator, SignedSender
from interlock.approvals.gate.execution.sequence import SequenceRun
from interlock.approvals.gate.execution.step_status import StepStatus
from interlock.approvals.gate.holds import HOLD_REASON, list_holding_messages, read_holding_messages
from interlock.approvals.gate.rules.checks import (
    HOUR,
    ProposalInvalid,
    RetryLater,
    enforce_freezes_and_caps,
    require_valid_proposal,
)
from interlock.approvals.gate.rules.effective_policy import PolicyLoader
from interlock.approvals.gate.states import Event, State, TransitionNotAllowed
from interlock.approvals.gate.store import ChangeRow, ChangeStore, parse_write_intent
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.pull_requests.forges.write_endpoint import ForgeEndpoint
from interlock.approvals.record.outcome import Cause
from interlock.approvals.sequences.arguments import APPLY_ACTION, SEQUENCE_ACTIONS, SequenceStep
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import InterlockError, PolicyDenied, StoreFailed
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.changes import select_counted_changes
from interlock.core.redaction import Redactor
from interlock.core.slots import give_up_slots
from interlock.core.text.untrusted import Untrusted

_TURN_POLL_SECONDS = 0.5


@dataclass(frozen=True)
class Credentials:
    """The write credentials from which a cluster's mutator is built. No other part of Interlock has them."""

    cluster: Endpoint
    alertmanager: Endpoint | None = None
    forges: Callable[[str], ForgeEndpoint] | None = None
    edits: EditSettings = field(default_factory=EditSettings)


class ClosableMutator(Mutator, Protocol):
    """A mutator that has its own connections and must be closed."""

    def close(self) -> None:
        """Close the connections."""


def create_http_mutator(credentials: Credentials) -> ClosableMutator:
    """Create the HTTP mutator for a cluster from its write credentials."""
    return HttpMutator(
        credentials.cluster,
        alertmanager=credentials.alertmanager,
        forges=credentials.forges,
        edits=credentials.edits,
    )


class Executor:
    """Executes approved changes, one per call. Several executors may share one store."""

    def __init__(
        self,
        change_store: ChangeStore,
        load_policy: PolicyLoader,
        connector: ClusterConnector,
        signer: Signer,
        credentials: Callable[[str], Credentials],
        redactor: Redactor,
        *,
        verify_within: timedelta = timedelta(minutes=5),
        stable_for: timedelta = timedelta(0),
        stop: threading.Event | None = None,
        open_mutator: Callable[[Credentials], ClosableMutator] = create_http_mutator,
        forge_credentials: Callable[[str], Credentials] | None = None,
    ) -> None:
        """Set up the executor without reading or sending anything.

        `load_policy` returns the current policy. `connector` is used only to read clusters. `signer` verifies
        decisions. `redactor` redacts evidence before it is stored.

        `credentials` returns the write credentials for a cluster name. `forge_credentials` replaces it for
        pull requests, which write to no cluster. `open_mutator` creates the client for one run; the client is
        closed afterwards.

        `verify_within` is how long to wait for the effect of a change. `stable_for` is how long its pods must
        stay Ready. Set `stop` when the process must exit; a run then stops at a point from which it can be
        resumed.
        """
        self._change_store = change_store
        self._preflight = PreflightValidator(change_store, load_policy, signer, connector)
        self.outdated_proposals = OutdatedProposals(self._preflight, redactor)
        self._credentials = credentials
        self._forge_credentials = forge_credentials or credentials
        self._verify_within = verify_within
        self._stable_for = stable_for
        self._stop = stop or threading.Event()
        self._open_mutator = open_mutator
        self._redactor = redactor
        self.owner = f"executor-{secrets.token_hex(6)}"
        self._recorder = ExecutionRecorder(change_store, redactor, self.owner)

    def execute_change(self, id: str) -> State:
        """Execute an approved change and return its resulting state.

        Raises TransitionNotAllowed if the change is not approved. Raises RetryLater if it is valid but may
        not run now. Raises StoreFailed if something could not be stored or audited; the outcome of a write
        that was already sent is then determined later.
        """
        row, signed_decisions = self._change_store.get(id)
        if row.state != "APPROVED":
            raise TransitionNotAllowed(row.state, "claim")
        try:
            if halt_reason := self._change_store.read_halt_reason():
                raise RetryLater(f"changes are halted: {halt_reason}")
            if read_holding_messages(self._change_store, row):
                raise RetryLater(HOLD_REASON)
            validated = self._check_and_claim_change(row, signed_decisions)
        except RetryLater as error:
            self._recorder.record_waiting_reason(id, error.message)
            raise
        except ProposalInvalid as invalid:
            return self._recorder.record_invalid_proposal(id, invalid)
        except PolicyDenied as duplicate_claim:
            return self._recorder.record_invalid_proposal(
                id, ProposalInvalid(duplicate_claim.message, "revoke")
            )
        return "SUCCEEDED" if validated.proposal.keeps else self._execute_claimed_change(id, validated)

    def recover_abandoned_changes(self, cluster: str | None = None) -> int:
        """Recover the changes of executors that died, in one cluster or in all. Return how many changed state."""

        def is_in_cluster(row: ChangeRow) -> bool:
            return cluster in (None, row.cluster)

        now, recovered_count = self._change_store.clock.now(), 0
        for row in self._change_store.list_changes_in_states({"CLAIMED"}, accept=is_in_cluster):
            if row.lease_until and row.lease_until <= now:
                recovered_count += self._recorder.recover_expired_claim(row.id)
        for row in self._change_store.list_changes_in_states({"OUTCOME_UNKNOWN"}, accept=is_in_cluster):
            with suppress(TransitionNotAllowed):  # another executor was faster
                recovered_count += self._resolve_unknown_outcome(row.id)
        return recovered_count

    def _check_and_claim_change(
        self, row: ChangeRow, signed_decisions: Sequence[SignedDecision]
    ) -> ValidatedProposal:
        """Check once more if another change took its turn during the first check."""
        validated = self._preflight.validate_for_execution(row, signed_decisions)
        try:
            self._claim_change(row.id, validated)
        except Overtaken:
            validated = self._preflight.validate_for_execution(row, signed_decisions)
            self._claim_change(row.id, validated)
        return validated

    def _claim_change(self, id: str, validated: ValidatedProposal) -> None:
        proposal, effective_policy = validated.proposal, validated.effective_policy
        with self._change_store.open_transaction(id) as transaction:
            now = self._change_store.clock.now()
            if transaction.row.state != "APPROVED":
                raise TransitionNotAllowed(transaction.row.state, "claim")
            if transaction.row.digest != proposal.digest:
                raise ProposalInvalid("the row holds another proposal now", "revoke")
            if transaction.read_halt_reason():
                raise RetryLater("changes are halted")
            require_valid_proposal(proposal, effective_policy, now)
            lease_until = now + LEASE_DURATION
            end_fields = record_end_at_claim(transaction, proposal, now)
            transaction.claim_execution(
                owner=self.owner,
                lease_until=lease_until,
                audit_fields={"policy": proposal.policy, "solo": proposal.solo, **end_fields},
            )
            attributes = effective_policy.build_attributes_from_proposal(proposal)
            counted = select_counted_changes(effective_policy.changes, attributes)
            execution_times = transaction.list_execution_times_since(now - HOUR, counted=counted)
            enforce_freezes_and_caps(proposal, effective_policy, now, execution_times)
            if list_holding_messages(transaction.connection, transaction.row):
                raise RetryLater(HOLD_REASON)
            take_locks(transaction, validated.lock_use_counts)
            if proposal.keeps:
                finish_keeping(transaction, proposal, self.owner)

    def _execute_claimed_change(self, id: str, validated: ValidatedProposal) -> State:
        journal = self._open_journal(id)
        try:
            with closing(self._create_mutator(validated)) as mutator:
                sender = self._create_sender(validated, mutator, journal)
                if validated.action.name in SEQUENCE_ACTIONS:
                    return self._run_sequence(id, validated, sender, journal)
                if isinstance(validated.args, ExecArgs):
                    run = CommandRun(
                        validated, validated.args, sender, journal, self._redactor, self._stop.wait
                    )
                    return self._run_command(id, run)
                if isinstance(validated.action, StepsAction):
                    self._run_action_steps(validated, validated.action, sender, journal)
                else:
                    self._apply_single_write(validated, sender, journal)
        except StoreFailed:
            raise  # nothing can be stored: the claim expires, and a later read determines the outcome
        except RunInterrupted as error:
            if self._stop.is_set():
                return self._recorder.release_claim(id)
            return self._finish_interrupted_run(id, validated, error.message)
        except Stale as error:
            return self._finish_interrupted_run(id, validated, error.message, event_if_unchanged="stale")
        except (NotSent, ApiStatusError) as error:
            return self._finish_interrupted_run(id, validated, error.message)
        except InterlockError as error:
            return self._handle_ambiguous_error(id, error)
        return self._verify_and_record_effect(id, validated)

    def _create_mutator(self, validated: ValidatedProposal) -> ClosableMutator:
        credentials = (
            self._forge_credentials if isinstance(validated.action, PullRequestAction) else self._credentials
        )
        return self._open_mutator(credentials(validated.proposal.target.cluster))

    def _create_sender(
        self, validated: ValidatedProposal, mutator: Mutator, journal: SqlStepJournal
    ) -> SignedSender:
        proposal = validated.proposal
        return SignedSender(
            mutator,
            validated.connection.context,
            stamp=proposal.digest,
            signed_digests=validated.write_digests,
            compute_digest=partial(self._preflight.signer.compute_write_digest, proposal.nonce),
            is_claim_valid=journal.is_claim_valid,
        )

    def _apply_single_write(
        self, validated: ValidatedProposal, sender: SignedSender, journal: SqlStepJournal
    ) -> None:
        proposal = validated.proposal
        validated.action.apply(
            sender,
            validated.args,
            validated.connection.context,
            proposal.preconditions,
            proposal.digest,
            journal.record_write_intent,
            allow_owned=validated.allow_owned,
        )

    def _run_sequence(
        self, id: str, validated: ValidatedProposal, sender: SignedSender, journal: SqlStepJournal
    ) -> State:
        run = SequenceRun(
            validated,
            journal,
            wait_for_turn=partial(self._wait_for_turn, id, journal),
            check_step=partial(self._preflight.require_step_not_overtaken, validated),
        )
        verify_effect = partial(
            self._verify_effect, id, validated, list_unwritten_targets=run.list_unwritten_targets
        )
        if validated.action.name == APPLY_ACTION:
            verify_effects = partial(self._verify_effects, id, validated)
            execution_result = run.run_all_writes_first(
                sender, verify_effects, self._recorder.prepare_evidence
            )
        else:
            execution_result = run.run_remaining_steps(sender, verify_effect, self._recorder.prepare_evidence)
        return self._recorder.record_run_result(
            id, execution_result, "succeed" if execution_result.verified else "fail"
        )

    def _run_command(self, id: str, run: CommandRun) -> State:
        give_up_slots()
        result = run.run_command()
        return self._recorder.record_run_result(id, result, "succeed" if result.verified else "fail")

    def _wait_for_turn(self, id: str, journal: SqlStepJournal, targets: Sequence[Target]) -> None:
        """Take the locks for the next step. Raises RunInterrupted if the run is stopped meanwhile."""
        while True:
            try:
                if self._is_held(id):
                    raise RetryLater(HOLD_REASON)
                use_counts = read_free_locks(self._change_store, id, targets)
                journal.write_under_claim(partial(take_locks, use_counts=use_counts))
            except RetryLater as error:
                self._recorder.record_running_status(id, f"waits: {error.message}")
            else:
                return
            give_up_slots()
            release_locks(journal, kept_targets=targets)
            journal.renew_lease()
            if self._stop.wait(_TURN_POLL_SECONDS):
                raise RunInterrupted("this process ends")

    def _is_held(self, id: str) -> bool:
        row = self._change_store.read_row(id)
        return bool(read_holding_messages(self._change_store, row))

    def _run_action_steps(
        self,
        validated: ValidatedProposal,
        action: StepsAction[Any],
        sender: SignedSender,
        journal: SqlStepJournal,
    ) -> None:
        proposal = validated.proposal
        give_up_slots()

        def wait_while_held() -> None:
            while self._is_held(proposal.id) and not self._stop.wait(_TURN_POLL_SECONDS):
                journal.renew_lease()

        def renew_lease_and_wait(seconds: float) -> bool:
            journal.renew_lease()
            is_stopped = self._stop.wait(seconds)
            wait_while_held()
            return is_stopped or self._stop.is_set()

        record_status = partial(self._recorder.record_running_status, proposal.id)
        status = StepStatus(record_status, self._change_store.clock)
        run = RunContext(
            sender,
            validated.connection.context,
            proposal.digest,
            wait=renew_lease_and_wait,
            report_step=status.report_step,
            report_wait=status.report_wait,
        )
        for _ in action.run_remaining_steps(
            validated.args, run, proposal.preconditions, journal, allow_owned=validated.allow_owned
        ):
            wait_while_held()
            if self._stop.is_set():
                raise RunInterrupted("this process ends")

    def _finish_interrupted_run(
        self, id: str, validated: ValidatedProposal, note: str, *, event_if_unchanged: Event = "fail"
    ) -> State:
        """Finish a run that may not continue, and return the new state.

        The run is recorded as failed, with the changes made so far. If it changed nothing,
        `event_if_unchanged` is recorded. If it cannot be determined now whether the run changed anything, the
        outcome is recorded as unknown.
        """
        execution_result = self._determine_interrupted_result(id, note, lambda: validated)
        if execution_result.changed is None:
            return self._recorder.record_outcome_unknown(id, note)
        return self._recorder.record_run_result(
            id, execution_result, "fail" if execution_result.changed else event_if_unchanged
        )

    def _determine_interrupted_result(
        self, id: str, note: str, load_proposal: Callable[[], ValidatedProposal]
    ) -> ExecutionResult:
        if self._preflight.is_sequence(self._change_store.read_row(id)):
            try:
                return SequenceRun(load_proposal(), self._open_journal(id)).build_result(note)
            except InterlockError:
                return ExecutionResult(None, False, NO_EVIDENCE, note)
        execution_result = self._recorder.build_interrupted_result(id, note)
        if execution_result.changed is None:
            # The executor died during the first step. The journal does not show the outcome, so read the
            # object.
            with suppress(InterlockError):
                validated = load_proposal()
                row = self._change_store.read_row(id)
                marks = JsonView(row.intent or {}).get_child("marks")
                first_step_taken = validated.action.has_taken_first_step(
                    validated.args, validated.connection.context, validated.proposal.digest, marks
                )
                return self._recorder.build_interrupted_result(id, note, first_step_taken=first_step_taken)
        return execution_result

    def _handle_ambiguous_error(self, id: str, error: InterlockError) -> State:
        """Handle an error that does not show whether the change was applied, and return the new state.

        If no write was about to be sent, the change fails. Otherwise its outcome is recorded as unknown until
        a read determines it.
        """
        row = self._change_store.read_row(id)
        if not self._recorder.has_write_intent(row):
            return self._recorder.record_run_result(
                id, ExecutionResult(False, False, NO_EVIDENCE, error.message), "fail"
            )
        state = self._recorder.record_outcome_unknown(id, error.message)
        if isinstance(error, OutcomeUnknown):
            return state
        with suppress(TransitionNotAllowed):
            self._resolve_unknown_outcome(id)
        return self._change_store.read_row(id).state

    def _verify_and_record_effect(self, id: str, validated: ValidatedProposal) -> State:
        row = self._change_store.read_row(id)
        if row.intent is None:
            raise InterlockError(f"{id} has no intent on disk")
        intent = parse_write_intent(row.intent)
        status = self._verify_effect(id, validated, validated.action, validated.args, intent)
        if status.state == "not yet":
            return self._recorder.release_claim(id)
        if status.state == "unknown":
            return self._recorder.record_outcome_unknown(id, self._recorder.prepare_evidence(status.evidence))
        succeeded = status.state == "verified"
        cause, note = _explain_effect(status)
        execution_result = ExecutionResult(
            changed=status.has_changed,
            verified=succeeded,
            evidence=Untrusted(self._recorder.prepare_evidence(status.evidence)),
            note=note,
            cause=cause,
            jobs=(status.job,) if status.job else (),
            intent=replace(intent, inverse=status.inverse or intent.inverse),
            pull_request=status.pull_request,
        )
        return self._recorder.record_run_result(id, execution_result, "succeed" if succeeded else "fail")

    def _verify_effect(
        self,
        id: str,
        validated: ValidatedProposal,
        action: Action[Any],
        args: ActionArgs,
        intent: WriteIntent,
        subject: str = "the change",
        *,
        list_unwritten_targets: Callable[[], Sequence[Target]] = tuple,
    ) -> EffectStatus:
        journal = self._open_journal(id)
        waiting_text = action.waiting_template.format(subject)
        give_up_slots()

        def renew_lease_and_wait(seconds: float) -> bool:
            # A halt stops writes, but verification continues.
            with suppress(PolicyDenied):
                release_locks(journal, kept_targets=(*validated.task_targets, *list_unwritten_targets()))
            return self._stop.wait(seconds)

        return verify_change_effect(
            action,
            args,
            validated.connection.context,
            intent,
            timeout=self._verify_within,
            wait=renew_lease_and_wait,
            stable_for=self._stable_for,
            report_deadline=partial(self._recorder.record_awaited_effect, id, waiting_text),
        )

    def _verify_effects(
        self, id: str, validated: ValidatedProposal, writes: Sequence[tuple[SequenceStep, WriteIntent]]
    ) -> Iterator[tuple[int, EffectStatus]]:
        """Wait for the effects side by side, so that their stability windows and timeouts do not add up."""
        journal = self._open_journal(id)
        give_up_slots()

        def renew_lease_and_wait(seconds: float) -> bool:
            with suppress(PolicyDenied):  # A halt stops writes, but verification continues.
                release_locks(journal, kept_targets=())
            return self._stop.wait(seconds)

        watches = [
            iter_effect_statuses(
                step.action,
                step.args,
                validated.connection.context,
                intent,
                timeout=self._verify_within,
                stable_for=self._stable_for,
                report_deadline=partial(
                    self._recorder.record_awaited_effect, id, step.action.waiting_template.format(step.label)
                ),
            )
            for step, intent in writes
        ]
        return iter_final_statuses(watches, renew_lease_and_wait)

    def _open_journal(self, id: str) -> SqlStepJournal:
        return SqlStepJournal(self._change_store, id, self.owner, self._preflight.signer)

    def _resolve_unknown_outcome(self, id: str) -> int:
        """Try to settle the unknown outcome of a change: read the target, or resume a multi-step run.

        Return 1 if the state of the change was advanced, otherwise 0.
        """
        row, signed_decisions = self._change_store.get(id)
        if row.state != "OUTCOME_UNKNOWN" or row.intent is None:
            return 0
        lease_expired = row.lease_until is None or row.lease_until <= self._change_store.clock.now()
        if row.plan is None or not self._preflight.is_multi_step_change(row):
            # Ignore a plan that someone put into the row of a single-write change. Only the object shows the
            # outcome.
            return self._resolve_single_write_outcome(row, lease_expired=lease_expired)
        return self._resume_multi_step_run(row, signed_decisions) if lease_expired else 0

    def _resolve_single_write_outcome(self, row: ChangeRow, *, lease_expired: bool) -> int:
        try:
            validated = self._preflight.load_proposal_for_reading(row)
            proposal = validated.proposal
            outcome = validated.action.determine_write_outcome(
                validated.args, validated.connection.context, proposal.preconditions, proposal.digest
            )
            cluster = validated.connection.context.cluster
            with suppress(ValueError):  # The row may hold anything.
                if outcome == "not applied" and has_other_stamp(parse_write_intent(row.intent), cluster):
                    outcome = "unknown"
        except InterlockError as error:
            return self._recorder.record_outcome_still_unknown(row.id, error.message)
        if outcome == "applied":
            return self._reclaim_and_verify_change(row.id, validated)
        if not lease_expired:
            return 0
        if outcome == "not applied":
            not_applied_result = ExecutionResult(
                False, False, NO_EVIDENCE, "it never arrived: nothing was changed"
            )
            return self._recorder.resolve_unknown_outcome_as_failed(row.id, not_applied_result)
        return self._recorder.record_outcome_still_unknown(
            row.id, "the object does not tell: a person has to settle it"
        )

    def _resume_multi_step_run(self, row: ChangeRow, signed_decisions: Sequence[SignedDecision]) -> int:
        """Resume a multi-step run, or abandon it if its proposal is no longer valid.

        The journal shows which steps are done, and each remaining step is checked before it is sent. Return 1
        if the run was resumed or recorded as failed, and 0 if its outcome stays unknown.
        """
        try:
            validated = self._preflight.validate_for_resume(row, signed_decisions)
        except RetryLater as error:
            return self._recorder.record_outcome_still_unknown(row.id, error.message)
        except ProposalInvalid as invalid:
            return self._abandon_interrupted_run(row, f"not gone on with: {invalid.message}")
        if validated.action.name in SEQUENCE_ACTIONS:
            try:
                # A run that cannot say what it has done must wait for a person.
                SequenceRun(validated, self._open_journal(row.id)).build_result("")
            except InterlockError as error:
                return self._recorder.record_outcome_still_unknown(row.id, error.message)
        self._recorder.record_run_resumed(row.id)
        self._execute_claimed_change(row.id, validated)
        return 1

    def _reclaim_and_verify_change(self, id: str, validated: ValidatedProposal) -> int:
        self._recorder.record_run_resumed(id)
        self._verify_and_record_effect(id, validated)
        return 1

    def _abandon_interrupted_run(self, row: ChangeRow, note: str) -> int:
        execution_result = self._determine_interrupted_result(
            row.id, note, lambda: self._preflight.load_proposal_for_reading(row)
        )
        if execution_result.changed is None:
            return self._recorder.record_outcome_still_unknown(row.id, note)
        return self._recorder.resolve_unknown_outcome_as_failed(row.id, execution_result)


def _explain_effect(status: EffectStatus) -> tuple[Cause, str]:
    """Return why a change of one action ended, and its note."""
    if status.job:
        return "job_ended", status.job.format_sentence()
    if status.note:
        return "other", status.note
    if status.state == "verified":
        return "applied", "applied and read back"
    if status.not_working:
        return "not_working", "made and not working"
    return "other", "made, but its effect is not there"
