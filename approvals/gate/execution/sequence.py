"""Runs the steps of one approval in order, and stops at the first failure.

Threat: after a crash or an edit of the database, a step runs twice, is skipped, or differs from the signed one.
Mechanism: the progress is sealed and stored before each write, the audit log records each send, and each step's
dry run is compared with the signed one again. A step can send only its own signed write.
Guarantee: a step is sent at most once, after all earlier steps.

An apply makes all its writes first, because an object may work only once a later one exists.
A return does not stop at a failed effect: it makes all its writes, and only then waits for the pods.
The rollout of a StatefulSet cannot finish while a pod is stuck. It is verified after the steps that replace that pod.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from interlock.approvals.clusters.actions.restore_fields import READ_BACK_MARK
from interlock.approvals.clusters.stuck_pods import is_pod_stuck
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.errors import (
    ApiStatusError,
    NotSent,
    OutcomeUnknown,
    RunInterrupted,
    Stale,
)
from interlock.approvals.contract.lost_writes import has_other_stamp
from interlock.approvals.contract.model import (
    ActionArgs,
    EffectStatus,
    Preconditions,
    Preview,
    Target,
    WriteIntent,
    require_unchanged_preconditions,
)
from interlock.approvals.contract.verification import UNTIL_SEEN_MARK
from interlock.approvals.gate.execution.journal import SqlStepJournal
from interlock.approvals.gate.execution.preflight import ExecutionResult, ValidatedProposal
from interlock.approvals.gate.execution.sender import SignedSender
from interlock.approvals.sequences.arguments import (
    SequenceArgs,
    SequenceStep,
    build_step_context,
    name_in_errors,
    parse_steps,
)
from interlock.approvals.sequences.pod_replacement import list_replacement_steps
from interlock.approvals.sequences.preview import StepPreview, combine_preconditions, preview_steps
from interlock.approvals.sequences.progress import (
    StepProgress,
    build_sequence_undo,
    format_progress,
    list_step_results,
    plan_progress,
)
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import InterlockError, NotFound, StoreFailed
from interlock.core.text.untrusted import Untrusted
from interlock.core.text.wording import join_first_names

EffectVerifier = Callable[[Action[Any], ActionArgs, WriteIntent, str], EffectStatus]
"""Waits for the effect of a write. The last argument names the step for people."""
EffectsVerifier = Callable[[Sequence[tuple[SequenceStep, WriteIntent]]], Iterator[tuple[int, EffectStatus]]]
"""Waits for the effects of several writes, and yields the index and the status of each."""


class SequenceRun:
    """One executor's run of the action `steps`. Raises PolicyDenied if the stored progress was altered."""

    def __init__(
        self,
        validated: ValidatedProposal,
        journal: SqlStepJournal,
        *,
        wait_for_turn: Callable[[Sequence[Target]], None] = lambda _: None,
        check_step: Callable[[SequenceStep], None] = lambda _: None,
    ) -> None:
        assert isinstance(validated.args, SequenceArgs)
        self._validated = validated
        self._args = validated.args
        self._context = build_step_context(validated.connection.context, validated.args)
        self._journal = journal
        self._wait_for_turn = wait_for_turn
        self._check_step = check_step
        self._steps = parse_steps(validated.args)
        self._records = journal.load_progress(validated.proposal)

    def run_remaining_steps(
        self,
        sender: SignedSender,
        verify_effect: EffectVerifier,
        prepare_evidence: Callable[[Untrusted], str],
    ) -> ExecutionResult:
        """Run the steps that are not done. Raises the error that stopped a step, after storing its stage."""
        if not self._records:
            self._plan_run()
        if self._validated.proposal.returns:
            return self._run_return(sender, verify_effect, prepare_evidence)
        for step in self._steps:
            self._make_step(step, sender)
            pod_steps = list_replacement_steps(step, self._steps)
            if stopped_step := self._replace_pods(step, pod_steps, sender, verify_effect, prepare_evidence):
                return self._build_stopped_result(stopped_step)
            if not self._finish_step(step, verify_effect, prepare_evidence):
                return self._build_stopped_result(step)
            self._skip_replaced_pods(pod_steps)
        return self._build_finished_result()

    def run_all_writes_first(
        self,
        sender: SignedSender,
        verify_effects: EffectsVerifier,
        prepare_evidence: Callable[[Untrusted], str],
    ) -> ExecutionResult:
        """Run an apply. Raises the error that stopped a write, after storing its stage."""
        # A resumed run has not assessed its objects in this process.
        unassessed_numbers = {step.number for step in self._steps}
        if not self._records:
            unassessed_numbers = _collect_unpreviewed_numbers(self._plan_run(), first_number=1)
        for step in self._steps:
            if step.number in unassessed_numbers and self._get_record(step).stage == "not started":
                unassessed_numbers = self._assess_remaining_steps(step)
            self._make_step(step, sender)
            if self._get_record(step).stage == "not made":
                return self._build_stopped_result(step)
        writes = [
            (step, record.intent)
            for step, record in zip(self._steps, self._records, strict=True)
            if record.stage == "made" and record.intent
        ]
        for index, status in verify_effects(writes):
            self._store_effect(writes[index][0], status, prepare_evidence)
        if failed_labels := [step.label for step in self._steps if self._get_record(step).stage == "failed"]:
            return self.build_result(
                f"every object was written, but {join_first_names(failed_labels)} failed"
            )
        return self._build_finished_result()

    def build_result(self, note: str) -> ExecutionResult:
        """Say what each step did. Raises InterlockError if the outcome of a sent write cannot be read."""
        if not self._records:
            return ExecutionResult(changed=False, verified=False, evidence=Untrusted(""), note=note)
        for index, step in enumerate(self._steps):
            if self._records[index].stage == "sending":
                self._records[index] = self._settle_lost_write(step)
        intent = self._build_intent()
        results = list_step_results([step.action.name for step in self._steps], self._records)
        report = format_progress(self._steps, results)
        if intent.inverse.action and intent.inverse.reason:
            report += f"\n{intent.inverse.reason}"
        return ExecutionResult(
            changed=any(record.is_applied for record in self._records),
            verified=all(record.stage == "done" for record in self._records),
            evidence=Untrusted(report),
            note=note,
            intent=intent,
            steps=results,
            jobs=tuple(record.job for record in self._records if record.job),
        )

    def list_unwritten_targets(self) -> list[Target]:
        pairs = zip(self._validated.operations, self._records, strict=True)
        return [operation.target for operation, record in pairs if record.stage == "not started"]

    def _run_return(
        self,
        sender: SignedSender,
        verify_effect: EffectVerifier,
        prepare_evidence: Callable[[Untrusted], str],
    ) -> ExecutionResult:
        def read_fields_back(
            action: Action[Any], args: ActionArgs, intent: WriteIntent, name: str
        ) -> EffectStatus:
            return verify_effect(
                action, args, replace(intent, marks={**intent.marks, READ_BACK_MARK: True}), name
            )

        for step in self._steps:
            self._make_step(step, sender)
            if self._get_record(step).stage == "not made":
                return self._build_stopped_result(step)
            self._records[step.number - 1] = replace(self._get_record(step), is_verified_by_next=False)
            self._finish_step(step, read_fields_back, prepare_evidence)
        for step in self._steps:
            if self._get_record(step).stage == "done":
                self._verify_step(step, verify_effect, prepare_evidence)
        if failed_steps := [step for step in self._steps if self._get_record(step).stage == "failed"]:
            return self.build_result(self._get_record(failed_steps[0]).evidence.partition("\n")[0])
        return self._build_finished_result()

    def _build_finished_result(self) -> ExecutionResult:
        return replace(self.build_result("every step was applied and read back"), cause="applied")

    def _build_stopped_result(self, step: SequenceStep) -> ExecutionResult:
        return self.build_result(f"stopped at step {step.number} of {len(self._steps)}")

    def _describe_step(self, step: SequenceStep) -> str:
        return f"step {step.number} of {len(self._steps)} ({step.action.name} {step.target})"

    def _get_record(self, step: SequenceStep) -> StepProgress:
        return self._records[step.number - 1]

    def _make_step(self, step: SequenceStep, sender: SignedSender) -> None:
        with name_in_errors(step.label):
            if self._get_record(step).stage == "not started":
                self._send_step(step, sender)
            if self._get_record(step).stage == "sending":
                self._store_record(step, self._settle_lost_write(step))

    def _finish_step(
        self, step: SequenceStep, verify_effect: EffectVerifier, prepare_evidence: Callable[[Untrusted], str]
    ) -> bool:
        """Verify a step that was made. Return whether it is done."""
        with name_in_errors(step.label):
            if self._get_record(step).stage == "made":
                self._verify_step(step, verify_effect, prepare_evidence)
        return self._get_record(step).stage == "done"

    def _replace_pods(
        self,
        step: SequenceStep,
        pod_steps: Sequence[SequenceStep],
        sender: SignedSender,
        verify_effect: EffectVerifier,
        prepare_evidence: Callable[[Untrusted], str],
    ) -> SequenceStep | None:
        """Run the steps whose stuck pods the rollout of `step` waits for. Return the step that failed, if any.

        A pod that is Ready is never removed while the rollout runs.
        """
        for pod_step in pod_steps:
            if self._get_record(step).stage != "made":
                return None
            self._skip_replaced_pods([pod_step])
            if self._get_record(pod_step).stage == "not started":
                pod = self._find_signed_pod(pod_step)
                if pod is None or not is_pod_stuck(pod):
                    return None
                self._wait_for_controller(step, verify_effect, prepare_evidence)
                if self._get_record(step).stage != "made":
                    return step
                self._skip_replaced_pods([pod_step])
            self._make_step(pod_step, sender)
            if not self._finish_step(pod_step, verify_effect, prepare_evidence):
                return pod_step
        return None

    def _wait_for_controller(
        self, step: SequenceStep, verify_effect: EffectVerifier, prepare_evidence: Callable[[Untrusted], str]
    ) -> None:
        """Wait until the controller has seen the step. Before that, a new pod would get the old template."""
        record = self._get_record(step)
        assert record.intent is not None
        marks = {**record.intent.marks, UNTIL_SEEN_MARK: True}
        intent = replace(record.intent, marks=marks)
        status = verify_effect(step.action, step.args, intent, self._describe_step(step))
        if status.state == "not yet":
            raise RunInterrupted("this process ends")
        if status.state == "failed":
            self._store_record(
                step, replace(record, stage="failed", evidence=prepare_evidence(status.evidence))
            )

    def _skip_replaced_pods(self, pod_steps: Sequence[SequenceStep]) -> None:
        for step in pod_steps:
            record = self._get_record(step)
            if record.stage == "not started" and self._find_signed_pod(step) is None:
                evidence = "nothing was sent: the rollout had replaced the pod"
                self._store_record(step, replace(record, stage="done", evidence=evidence))

    def _find_signed_pod(self, step: SequenceStep) -> KubeObject | None:
        """Return the pod that the step removes, or None if that very pod has ended or is ending."""
        try:
            pod = step.action.fetch_target(step.args, self._context)
        except NotFound:
            return None
        except InterlockError as error:
            raise NotSent(f"step {step.number}: {error.message}") from None
        is_ending = bool(pod.get_text("metadata", "deletionTimestamp"))
        if is_ending or pod.uid != self._get_record(step).preconditions.uid:
            return None
        return pod

    def _assess_remaining_steps(self, first_step: SequenceStep) -> set[int]:
        """Raise Stale if they would do a harm that was not signed. Return those that still lack a dry run."""
        validated = self._validated
        args = self._args.model_copy(update={"steps": self._args.steps[first_step.number - 1 :]})
        try:
            previews = preview_steps(
                args, self._context, validated.previewer, allow_owned=validated.allow_owned
            )
        except InterlockError as error:
            raise NotSent(error.message) from None
        for entry in previews:
            self._require_signed_harms(entry.preview)
        return _collect_unpreviewed_numbers(previews, first_number=first_step.number)

    def _plan_run(self) -> list[StepPreview]:
        validated = self._validated
        previews = preview_steps(
            self._args, self._context, validated.previewer, allow_owned=validated.allow_owned
        )
        proposal = validated.proposal
        require_unchanged_preconditions(
            proposal.target, proposal.preconditions, combine_preconditions(previews)
        )
        self._records = plan_progress(previews)
        return previews

    def _send_step(self, step: SequenceStep, sender: SignedSender) -> None:
        index = step.number - 1
        planned_record = self._records[index]
        try:
            if index:  # The claim took the locks for the first step.
                self._wait_for_turn(self.list_unwritten_targets())
                self._check_step(step)
            preconditions = self._require_step_as_signed(step)

            def store_intent(intent: WriteIntent) -> None:
                self._store_record(
                    step, replace(planned_record, stage="sending", intent=intent, preconditions=preconditions)
                )

            step_sender = sender.select_step(step.number)
            step.action.apply(
                step_sender,
                step.args,
                self._context,
                preconditions=preconditions,
                digest=step_sender.stamp,
                record_intent=store_intent,
                allow_owned=self._validated.allow_owned,
            )
        except NotSent, ApiStatusError, Stale:
            self._store_record(step, replace(planned_record, stage="not made"))
            raise
        except StoreFailed, RunInterrupted:
            raise
        except InterlockError as error:
            if self._records[index].stage == "sending":
                raise OutcomeUnknown(error.message) from None
            raise NotSent(error.message) from None
        self._store_record(step, replace(self._records[index], stage="made"))

    def _require_step_as_signed(self, step: SequenceStep) -> Preconditions:
        record = self._records[step.number - 1]
        preview = step.action.preview_with_dry_run(
            step.args, self._context, self._validated.previewer, allow_owned=self._validated.allow_owned
        )
        require_unchanged_preconditions(step.target, record.preconditions, preview.preconditions)
        if preview.diff.digest != record.diff:
            raise Stale("it would change something else now", changed_fields=("diff",))
        self._require_signed_harms(preview)
        return preview.preconditions

    def _require_signed_harms(self, preview: Preview) -> None:
        harm_digests = preview.assessment.omit_measured_findings().list_harm_digests()
        if not set(harm_digests).issubset(self._validated.proposal.harms):
            raise Stale("it would do harm now that its approvers did not see", changed_fields=("harms",))

    def _settle_lost_write(self, step: SequenceStep) -> StepProgress:
        record = self._records[step.number - 1]
        assert record.intent is not None
        outcome = step.action.determine_write_outcome(
            step.args, self._context, record.preconditions, record.intent.digest
        )
        if outcome == "unknown" or (
            outcome != "applied" and has_other_stamp(record.intent, self._context.cluster)
        ):
            raise OutcomeUnknown(
                f"{step} was sent and the object does not tell its outcome: a person has to settle it; "
                "the earlier steps are done, and the later ones were not started"
            )
        if outcome == "applied":
            return replace(record, stage="made")
        return replace(record, stage="not made", evidence="its request never arrived, and is not sent again")

    def _verify_step(
        self, step: SequenceStep, verify_effect: EffectVerifier, prepare_evidence: Callable[[Untrusted], str]
    ) -> None:
        record = self._records[step.number - 1]
        assert record.intent is not None
        if record.is_verified_by_next:
            self._store_record(
                step, replace(record, stage="done", evidence="its rollout is checked with the next step")
            )
            return
        status = verify_effect(step.action, step.args, record.intent, self._describe_step(step))
        self._store_effect(step, status, prepare_evidence)

    def _store_effect(
        self, step: SequenceStep, status: EffectStatus, prepare_evidence: Callable[[Untrusted], str]
    ) -> None:
        record = self._get_record(step)
        assert record.intent is not None
        if status.state == "not yet":
            raise RunInterrupted("this process ends")
        verified_record = replace(
            record,
            stage="done" if status.state == "verified" else "failed",
            intent=replace(record.intent, inverse=status.inverse or record.intent.inverse),
            evidence=prepare_evidence(status.evidence),
            job=status.job,
        )
        self._store_record(step, verified_record)

    def _store_record(self, step: SequenceStep, record: StepProgress) -> None:
        self._records[step.number - 1] = record
        self._journal.store_progress(self._build_intent(), self._records, step.number)

    def _build_intent(self) -> WriteIntent:
        proposal = self._validated.proposal
        return WriteIntent(
            target=proposal.target,
            digest=proposal.digest,
            verb="steps",
            version="",
            marks={},
            inverse=build_sequence_undo(self._steps, self._records),
        )


def _collect_unpreviewed_numbers(previews: Sequence[StepPreview], *, first_number: int) -> set[int]:
    return {number for number, entry in enumerate(previews, first_number) if entry.preview.lacks_dry_run}
