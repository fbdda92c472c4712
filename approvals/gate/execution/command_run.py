"""Runs the action `exec` for the executor, and words its result.

Guarantee: the note and the evidence, which every reader of the change sees, do not depend on what the command printed.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from datetime import timedelta
from typing import override

from pydantic import JsonValue

from interlock.approvals.clusters.actions.exec import ExecArgs, build_command_write
from interlock.approvals.clusters.debug_container import is_container_started
from interlock.approvals.contract.command_writes import (
    MAX_RECEIVED_BYTES,
    CommandResult,
    format_debug_container_name,
)
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.contract.errors import NotSent, OutcomeUnknown, RunInterrupted
from interlock.approvals.contract.model import WriteIntent, require_unchanged_preconditions
from interlock.approvals.contract.writes import CommandSender
from interlock.approvals.gate.execution.journal import SqlStepJournal
from interlock.approvals.gate.execution.preflight import ExecutionResult, ValidatedProposal
from interlock.approvals.gate.execution.recorder import NO_EVIDENCE
from interlock.approvals.record.command_output import CommandOutput, redact_command_result
from interlock.core.clusters.pod_secrets import list_spellings
from interlock.core.errors import InterlockError, StoreFailed
from interlock.core.redaction import Redactor
from interlock.core.store.tables import COMMAND_OUTPUT_KEY

_START_TIMEOUT = timedelta(minutes=2)
"""How long a debug container may take to start. Its image may have to be pulled."""
_POLL_SECONDS = 0.5


@dataclass(frozen=True, kw_only=True)
class _ResultWithOutput(ExecutionResult):
    output: CommandOutput

    @override
    def to_outcome_json(self, evidence: str) -> dict[str, JsonValue]:
        return {**super().to_outcome_json(evidence), COMMAND_OUTPUT_KEY: self.output.model_dump(mode="json")}


@dataclass(frozen=True)
class CommandRun:
    """One run. `wait` sleeps for some seconds, and returns whether the process must end."""

    validated: ValidatedProposal
    args: ExecArgs
    sender: CommandSender
    journal: SqlStepJournal
    redactor: Redactor
    wait: Callable[[float], bool]

    def run_command(self) -> ExecutionResult:
        """Send the signed writes. Raises as `Action.apply` does."""
        if self.args.image:
            return self._run_in_debug_container()
        observed = self._read_signed_pod()
        intent = self.validated.action.build_write_intent(self.args, observed, self.validated.proposal.digest)
        self.journal.record_write_intent(intent)
        return self._send_command(observed, intent)

    def _run_in_debug_container(self) -> ExecutionResult:
        proposal = self.validated.proposal
        intent = self.validated.action.apply(
            self.sender,
            self.args,
            self.validated.connection.context,
            proposal.preconditions,
            proposal.digest,
            self.journal.record_write_intent,
        ).intent
        name = format_debug_container_name(proposal.digest)
        try:
            return self._send_command(self._wait_for_debug_container(name), intent)
        except OutcomeUnknown, StoreFailed:
            raise
        except InterlockError as error:
            note = f"no command ran, and the container {name} stays in the pod's spec: {error.message}"
            return ExecutionResult(
                changed=True, verified=False, evidence=NO_EVIDENCE, note=note, intent=intent
            )

    def _wait_for_debug_container(self, name: str) -> ObservedState:
        clock = self.validated.connection.context.clock
        deadline = clock.now() + _START_TIMEOUT
        while True:
            observed = self._read_signed_pod()
            self.journal.renew_lease()
            if is_container_started(observed.object, name):
                return observed
            if clock.now() >= deadline:
                raise NotSent(f"it did not start within {_START_TIMEOUT.total_seconds():.0f} s")
            if self.wait(_POLL_SECONDS):
                raise RunInterrupted("this process ends")

    def _read_signed_pod(self) -> ObservedState:
        action = self.validated.action
        proposal = self.validated.proposal
        observed = action.read_current_state(self.args, self.validated.connection.context)
        require_unchanged_preconditions(
            proposal.target, proposal.preconditions, action.build_preconditions(observed)
        )
        return observed

    def _send_command(self, observed: ObservedState, intent: WriteIntent) -> ExecutionResult:
        result = self.sender.run_command(build_command_write(self.args, observed.object))
        # A program may print its pod's password without a name, as it may in its log.
        redactor = self.redactor.copy_with_known_secrets(list_spellings(observed.object.get_child("spec")))
        return _ResultWithOutput(
            changed=True,
            verified=result.exit_code == 0,
            evidence=NO_EVIDENCE,
            note=_describe_end(result, self.args),
            intent=intent,
            cause="command_ran",
            output=redact_command_result(result, redactor),
        )


def _describe_end(result: CommandResult, args: ExecArgs) -> str:
    if result.end == "exit":
        return f"the command exited with code {result.exit_code}"
    limit = f"{MAX_RECEIVED_BYTES // 1_000_000} MB of output"
    if result.end == "time limit":
        limit = f"{args.timeout_seconds} s"
    return f"the command had not ended after {limit}; Interlock closed the connection, and it may still be running"
