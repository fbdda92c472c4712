"""Actions that need several writes.

The plan is stored in a journal before the run starts. Each step is one write and can safely be checked again.

Guarantee: each step reads the current state before it sends its write, so a run that died resumes from its
journal and does nothing twice. A run can be stopped between two steps. The plan is based on the approved
state, never on a later state.
"""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Literal, Protocol, override

from pydantic import JsonValue

from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.errors import Stale
from interlock.approvals.contract.model import (
    ApplyResult,
    ArgsT,
    Preconditions,
    WriteIntent,
    WriteOutcome,
    require_unchanged_preconditions,
)
from interlock.approvals.contract.writes import Sender
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest

StepState = Literal["started", "done"]
Wait = Callable[[float], bool]
"""Waits for at most the given seconds. Like `threading.Event.wait`, it returns True if the run must stop."""


@dataclass(frozen=True)
class ActionStep:
    """One write of a plan.

    `key` identifies the step in the journal. `uid` identifies the object that it changes. `detail` is data
    for the action's own use.
    """

    key: str
    namespace: str
    name: str
    uid: str
    detail: JsonValue = field(default=None, repr=False, hash=False)


class StepJournal(Protocol):
    """Stores the progress of one run of one proposal. Each update is on disk before its method returns."""

    def load_plan(self) -> Sequence[ActionStep] | None:
        """Return the planned steps, or None if `store_plan` has not been called yet."""

    def store_plan(self, intent: WriteIntent, steps: Sequence[ActionStep]) -> None:
        """Store the write intent and the planned steps. Call this only once."""

    def load_step_state(self, key: str) -> StepState | None:
        """Return the state of a step, or None if it has not started."""

    def record_step_state(self, key: str, state: StepState, note: str) -> None:
        """Store the state of a step, with a note on what was observed."""


@dataclass(frozen=True)
class RunContext:
    """The sender, context, digest and wait function that a multi-step run uses.

    `report_step` tells people which step begins. `report_wait` tells them what it waits for.
    """

    sender: Sender
    context: ActionContext
    digest: Digest
    wait: Wait
    report_step: Callable[[str], None] = lambda _: None
    report_wait: Callable[[str], None] = lambda _: None


class StepsAction(Action[ArgsT]):
    """An action that needs several writes.

    Execute it with `run_remaining_steps`, not with `apply`. Its `write` method returns the first write.
    Its preview must list every write that a step may send.
    """

    @abstractmethod
    def plan_steps(self, args: ArgsT, observed: ObservedState) -> tuple[ActionStep, ...]:
        """Return all steps of the change, in order."""

    @abstractmethod
    def execute_step(self, args: ArgsT, step: ActionStep, run: RunContext) -> str:
        """Execute one step unless it is already done, and return a short note on what was observed.

        Raises NotSent or ApiStatusError if the step was not executed. Raises OutcomeUnknown if the request
        was sent and its result is not known; the next run reads the state first to find out. Raises
        RunInterrupted if `run.wait` signals a stop.
        """

    @abstractmethod
    def can_resume_run(self, args: ArgsT, context: ActionContext, preconditions: Preconditions) -> bool:
        """Return whether a run that has started may continue, which requires that its target is still the
        same object.
        """

    def describe_step(self, step: ActionStep) -> str:
        """Say in a few words what a step does."""
        return self.name

    @override
    def apply(
        self,
        sender: Sender,
        args: ArgsT,
        context: ActionContext,
        preconditions: Preconditions,
        digest: Digest,
        record_intent: Callable[[WriteIntent], None],
        *,
        allow_owned: bool = False,
    ) -> ApplyResult:
        """Always raise BadInput. An action with several writes must be executed with `run_remaining_steps`."""
        raise BadInput(f"{self.name} has several steps: it is run with a journal, not applied")

    @override
    def determine_write_outcome(
        self, args: ArgsT, context: ActionContext, preconditions: Preconditions, digest: Digest
    ) -> WriteOutcome:
        """Always return "unknown".

        A run that died is resumed from its journal, and each step then determines its own outcome by reading.
        """
        return "unknown"

    def run_remaining_steps(
        self,
        args: ArgsT,
        run: RunContext,
        preconditions: Preconditions,
        journal: StepJournal,
        *,
        allow_owned: bool = False,
    ) -> Iterator[ActionStep]:
        """Execute the steps that are not done, one per iteration, and yield each.

        Closing the iterator stops the run between two steps.

        Raises Stale if the previewed state changed before the first step, or if the target was replaced by
        another object later.
        """
        planned_steps = journal.load_plan()
        if planned_steps is None:
            observed, _ = self._read_state_and_check_owner(args, run.context, allow_owned=allow_owned)
            require_unchanged_preconditions(
                self.resolve_target(args), preconditions, self.build_preconditions(observed)
            )
            planned_steps = self.plan_steps(args, observed)
            journal.store_plan(self.build_write_intent(args, observed, run.digest), planned_steps)
        elif not self.can_resume_run(args, run.context, preconditions):
            raise Stale(f"{self.resolve_target(args)} is another one now", changed_fields=("uid",))
        for number, step in enumerate(planned_steps, start=1):
            if journal.load_step_state(step.key) != "done":
                step_label = f"step {number} of {len(planned_steps)} ({self.describe_step(step)})"
                run.report_step(step_label)
                step_run = replace(run, report_wait=partial(_report_step_wait, run, step_label))
                journal.record_step_state(step.key, "started", "")
                journal.record_step_state(step.key, "done", self.execute_step(args, step, step_run))
                yield step


def _report_step_wait(run: RunContext, step_label: str, waiting_text: str) -> None:
    run.report_wait(f"{step_label} {waiting_text}")
