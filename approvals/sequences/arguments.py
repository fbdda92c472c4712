"""The arguments of the action `steps`, and the actions that they name."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Any

from pydantic import Field, JsonValue

from interlock.approvals.clusters.ownership import PAUSE_ACTION
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.command_writes import EXEC_ACTION
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import ActionArgs, Target
from interlock.approvals.contract.steps import StepsAction
from interlock.approvals.registry import find_action
from interlock.core.errors import BadInput, InterlockError
from interlock.core.strict_model import StrictModel

SEQUENCE_ACTION = "steps"
MAX_STEPS = 8


class StepRequest(StrictModel):
    """An action and its arguments. `cluster` may be left out."""

    action: str = Field(min_length=1, max_length=100)
    args: dict[str, JsonValue]


class SequenceArgs(ActionArgs):
    """The steps, in the order in which they run."""

    steps: list[StepRequest] = Field(
        min_length=1, max_length=MAX_STEPS, description=f"up to {MAX_STEPS} of `{{action, args}}`, in order"
    )


@dataclass(frozen=True)
class SequenceStep:
    """A step with typed arguments. `number` starts at 1."""

    number: int
    action: Action[Any]
    args: ActionArgs

    @property
    def target(self) -> Target:
        return self.action.resolve_target(self.args)

    def __str__(self) -> str:
        return f"step {self.number}, {self.action.name} {self.target}"


def parse_steps(args: SequenceArgs) -> list[SequenceStep]:
    """Return the typed steps. Raises BadInput, naming the step, if one is invalid."""
    steps = []
    for number, request in enumerate(args.steps, start=1):
        with name_step_in_errors(number):
            action = find_action(request.action)
            if "seen_target" in request.args:
                raise BadInput("a declared request cannot be a step", hint="request it alone")
            if action.name == EXEC_ACTION:
                raise BadInput("a command cannot be a step", hint="request it alone")
            if action.name == SEQUENCE_ACTION or isinstance(action, StepsAction):
                raise BadInput(f"{action.name} has steps of its own", hint="request it separately")
            step_args = action.parse_args({"cluster": args.cluster, **request.args})
            if step_args.until:
                raise BadInput("all steps have one end", hint="give `until` once, beside `steps`")
            if step_args.cluster != args.cluster:
                raise BadInput(
                    f"all steps must be in {args.cluster}", hint="make one request for each cluster"
                )
        steps.append(SequenceStep(number, action, step_args))
    return steps


def add_paused_deployers(context: ActionContext, args: SequenceArgs) -> ActionContext:
    """Return the context in which later steps may change what an earlier one has paused, or syncs manually."""
    targets = [step.target for step in parse_steps(args) if step.action.name == PAUSE_ACTION]
    deployers = tuple((target.kind, target.namespace, target.name) for target in targets)
    paused_deployers = (*context.paused_deployers, *deployers)
    return replace(context, paused_deployers=paused_deployers, has_end=bool(args.until))


@contextmanager
def name_step_in_errors(number: int, *, is_named: bool = True) -> Iterator[None]:
    """Put the step's number in front of an error's message, and keep the error's type."""
    try:
        yield
    except InterlockError as error:
        if is_named:
            error.message = f"step {number}: {error.message}"
            error.args = (error.message,)
        raise
