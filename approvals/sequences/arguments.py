"""The arguments of the actions `steps` and `apply`, and the actions that they name."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Any, Literal

from pydantic import Field, JsonValue

from interlock.approvals.clusters.edits.arguments import get_kind_name
from interlock.approvals.clusters.ownership import PAUSE_ACTION
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.command_writes import EXEC_ACTION
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import ActionArgs, Namespace, Target
from interlock.approvals.contract.steps import StepsAction
from interlock.approvals.edit_settings import NAMESPACES
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.manifests import MAX_OBJECTS, ObjectName
from interlock.core.errors import BadInput, InterlockError
from interlock.core.strict_model import StrictModel

SEQUENCE_ACTION = "steps"
APPLY_ACTION = "apply"
SEQUENCE_ACTIONS = (SEQUENCE_ACTION, APPLY_ACTION)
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


class ApplyArgs(SequenceArgs):
    """A caller gives `manifest`, its request stores `objects`, and the proposal signs `steps` and `unchanged`."""

    manifest: str = Field(
        default="", description=f"YAML or JSON text with up to {MAX_OBJECTS} objects, and no Secret"
    )
    namespace: Namespace | Literal[""] = Field(default="", description="for the objects that name none")
    objects: list[JsonValue] = Field(default_factory=list, description="the manifest's objects")
    steps: list[StepRequest] = Field(
        default_factory=list, max_length=MAX_OBJECTS, description="set by the preview, or by an undo"
    )
    unchanged: list[ObjectName] = Field(
        default_factory=list,
        max_length=MAX_OBJECTS,
        description="set by the preview: what is already as asked",
    )
    converted: list[str] = Field(
        default_factory=list,
        max_length=MAX_OBJECTS,
        description="set by the preview: what is written in another API version",
    )


@dataclass(frozen=True)
class SequenceStep:
    """A step with typed arguments. `number` starts at 1."""

    number: int
    action: Action[Any]
    args: ActionArgs
    is_named_by_object: bool = False
    """True in an `apply`, whose requester knows objects and no steps."""

    @property
    def target(self) -> Target:
        return self.action.resolve_target(self.args)

    @property
    def place(self) -> str:
        """The namespace of the target. A Namespace counts as itself."""
        return self.target.name if self.target.kind == NAMESPACES else self.target.namespace

    @property
    def label(self) -> str:
        """What a message calls the step: `step 2`, or `Deployment shop/web`."""
        if not self.is_named_by_object:
            return f"step {self.number}"
        target = self.target
        return str(ObjectName("", get_kind_name(target.kind), target.namespace, target.name))

    def __str__(self) -> str:
        return f"step {self.number}, {self.action.name} {self.target}"


def parse_steps(args: SequenceArgs) -> list[SequenceStep]:
    """Return the typed steps. Raises BadInput, naming the step, if one is invalid."""
    steps = []
    for number, request in enumerate(args.steps, start=1):
        with name_in_errors(f"step {number}"):
            action = find_action(request.action)
            if "seen_target" in request.args:
                raise BadInput("a declared request cannot be a step", hint="request it alone")
            if action.name == EXEC_ACTION:
                raise BadInput("a command cannot be a step", hint="request it alone")
            if action.name in SEQUENCE_ACTIONS or isinstance(action, StepsAction):
                raise BadInput(f"{action.name} has steps of its own", hint="request it separately")
            step_args = action.parse_args({"cluster": args.cluster, **request.args})
            if step_args.until:
                raise BadInput("all steps have one end", hint="give `until` once, beside `steps`")
            if step_args.cluster != args.cluster:
                raise BadInput(
                    f"all steps must be in {args.cluster}", hint="make one request for each cluster"
                )
        steps.append(SequenceStep(number, action, step_args, is_named_by_object=isinstance(args, ApplyArgs)))
    return steps


def build_step_context(context: ActionContext, args: SequenceArgs) -> ActionContext:
    """Return the context of the steps. Later ones may change what an earlier one has paused, or syncs manually."""
    targets = [step.target for step in parse_steps(args) if step.action.name == PAUSE_ACTION]
    deployers = tuple((target.kind, target.namespace, target.name) for target in targets)
    paused_deployers = (*context.paused_deployers, *deployers)
    return replace(
        context,
        paused_deployers=paused_deployers,
        has_end=bool(args.until),
        defers_findings=isinstance(args, ApplyArgs),
    )


@contextmanager
def name_in_errors(label: str, *, is_named: bool = True) -> Iterator[None]:
    """Put the label of a step or an object in front of an error's message, and keep the error's type."""
    try:
        yield
    except InterlockError as error:
        if is_named:
            error.message = f"{label}: {error.message}"
            error.args = (error.message,)
        raise
