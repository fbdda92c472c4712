"""The action that puts several actions under one approval. `execution/sequence.py` runs it."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from datetime import datetime
from typing import ClassVar, NoReturn, override

from pydantic import JsonValue

from interlock.approvals.contract.action import Action, VersionFinder
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    ActionArgs,
    Preview,
    Risk,
    Target,
    WriteIntent,
    find_highest_risk,
)
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.sequences.arguments import (
    SEQUENCE_ACTION,
    SequenceArgs,
    SequenceStep,
    StepRequest,
    parse_steps,
)
from interlock.approvals.sequences.preview import combine_previews, observe_steps, preview_steps
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest

_NO_SINGLE_WRITE = "each step has its own write, effect and undo"


class RunSteps(Action[SequenceArgs]):
    """Run several actions in order, under the strictest rule of any of them.

    The run stops at the first failure. A drain and a pull request cannot be steps. Set `approvals.steps` to enable it.
    A change of a StatefulSet is verified after the steps right behind it that replace its stuck pods.
    """

    name = SEQUENCE_ACTION
    title = "Run several steps"
    effect_description = "every step is verified"
    undo_description = "undoing the steps that allow it, in reverse order, and then repeating any restart"
    risks = ("low", "medium", "high")
    previewed_args: ClassVar[tuple[str, ...]] = ("steps",)
    args: type[SequenceArgs] = SequenceArgs

    @override
    def parse_args(self, raw_args: Mapping[str, JsonValue]) -> SequenceArgs:
        args = super().parse_args(raw_args)
        parse_steps(args)
        return args

    @override
    def assess_risk(self, args: SequenceArgs) -> Risk:
        return find_highest_risk(*(step.action.assess_risk(step.args) for step in parse_steps(args)))

    @override
    def resolve_target(self, args: SequenceArgs) -> Target:
        targets = [step.target for step in parse_steps(args)]
        namespaces = {target.namespace for target in targets}
        # Steps in several namespaces count as cluster-wide, so that a reader of one does not see the others.
        namespace = namespaces.pop() if len(namespaces) == 1 else ""
        names = dict.fromkeys(target.name for target in targets)
        return Target(args.cluster, "steps", namespace, ", ".join(names))

    @override
    def resolve_time_args(self, args: SequenceArgs, now: datetime) -> SequenceArgs:
        return _replace_step_args(args, lambda step: step.action.resolve_time_args(step.args, now))

    @override
    def normalize_args(self, args: SequenceArgs, context: ActionContext) -> SequenceArgs:
        return _replace_step_args(args, lambda step: step.action.normalize_args(step.args, context))

    @override
    def resolve_history_args(self, args: SequenceArgs, find_version: VersionFinder) -> SequenceArgs:
        return _replace_step_args(
            args, lambda step: step.action.resolve_history_args(step.args, find_version)
        )

    @override
    def read_current_state(self, args: SequenceArgs, context: ActionContext) -> ObservedState:
        return observe_steps(args, context)

    @override
    def preview_with_dry_run(
        self, args: SequenceArgs, context: ActionContext, previewer: Previewer, *, allow_owned: bool = False
    ) -> Preview:
        previews = preview_steps(args, context, previewer, allow_owned=allow_owned)
        return combine_previews(self.resolve_target(args), previews)

    @override
    def preview_offline(
        self, args: SequenceArgs, context: ActionContext, *, allow_owned: bool = False
    ) -> Preview:
        previews = preview_steps(args, context, None, allow_owned=allow_owned)
        return combine_previews(self.resolve_target(args), previews)

    @override
    def write(self, args: SequenceArgs, observed: ObservedState) -> NoReturn:
        raise BadInput(_NO_SINGLE_WRITE)

    @override
    def check_effect(self, args: SequenceArgs, context: ActionContext, intent: WriteIntent) -> NoReturn:
        raise BadInput(_NO_SINGLE_WRITE)

    @override
    def build_undo_request(self, args: SequenceArgs, before: ObservedState, digest: Digest) -> NoReturn:
        raise BadInput(_NO_SINGLE_WRITE)


def _replace_step_args(
    args: SequenceArgs, resolve_args: Callable[[SequenceStep], ActionArgs]
) -> SequenceArgs:
    if not args.steps:
        return args
    requests = [
        StepRequest(
            action=step.action.name, args=resolve_args(step).model_dump(mode="json", exclude_unset=True)
        )
        for step in parse_steps(args)
    ]
    return args.model_copy(update={"steps": requests})


ACTIONS = (RunSteps(),)
