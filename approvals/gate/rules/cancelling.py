"""Finds the fields of awaited returns that a lasting change sets, and what cancelling their return needs.

Threat: somebody makes a temporary value last with fewer signatures than a request to keep it needs.
Mechanism: the proposal names each such field, and falls under the rules of that request. The executor looks again.
Guarantee: a change cancels only what its signers saw, and never the end of a pause of Argo CD or Flux.

What a task, a sync or a merged pull request writes is not known here.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import product
from typing import Any

from interlock.approvals.clusters.actions.end_change import KEEP_ACTION
from interlock.approvals.clusters.ownership import is_deployer_paused, is_pause
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import ActionArgs, Target
from interlock.approvals.contract.writes import Patch, predict_object_after_write
from interlock.approvals.gate.proposal import CancelledField, End, Proposal
from interlock.approvals.gate.returned_fields import ReturnedField
from interlock.approvals.gate.reversal import Reversal
from interlock.approvals.gate.rules.cancelled_fields import read_cancellations
from interlock.approvals.gate.rules.end_order import (
    AwaitedEnd,
    is_overlap,
    iter_awaited_ends,
    iter_related_ends,
    list_end_fields,
    list_end_targets,
    list_live_pauses,
    open_paused_deployers,
    require_end_within_pause,
)
from interlock.approvals.gate.rules.ends import EndPlan, list_implied_actions
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.gate.targets import (
    Operation,
    RecordEntry,
    list_requested_operations,
    read_recent_record,
)
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.sequences.arguments import SequenceStep
from interlock.approvals.sequences.preview import ObservedSequence
from interlock.core.clusters.object_diff import Object, normalize_object
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound, PolicyDenied
from interlock.core.policy.change_rules import ImpliedAction
from interlock.core.text.wording import join_first_names


def list_cancelled_fields(
    action: Action[Any], args: ActionArgs, context: ActionContext, change_store: ChangeStore
) -> tuple[CancelledField, ...]:
    """Return the fields that the change sets for good and that are to go back. Raises what its preview raises."""
    if args.until or context.is_return or isinstance(action, PullRequestAction):
        return ()
    targets = {operation.target for operation in list_requested_operations(action.name, args)}
    awaited_ends = [
        other
        for other in iter_awaited_ends(change_store, args.cluster)
        if any(target in targets for target, _ in other.fields)
    ]
    if not awaited_ends:
        return ()
    observed = action.read_current_state(args, _open_targets(context, targets))
    observed_steps: Sequence[tuple[SequenceStep, ObservedState]] = [(SequenceStep(0, action, args), observed)]
    if isinstance(observed, ObservedSequence):
        observed_steps = observed.steps
    cancelled_fields = []
    for other, (step, state) in product(awaited_ends, observed_steps):
        for reversal in _list_cancellable_reversals(change_store, other):
            if (step.target, state.object.uid) != (reversal.build_target(args.cluster), reversal.uid):
                continue
            changed_fields = [field for field in reversal.fields if _changes_field(step, state, field)]
            other_fields = [field for field in reversal.fields if field not in changed_fields]
            repeated_fields = [field for field in other_fields if _repeats_field(step, state, field)]
            if repeated_fields:
                _reject_paused_object(state.object, context, change_store, args.cluster)
            for field in (*changed_fields, *repeated_fields):
                cancelled_fields.append(_name_field(other, reversal, field, step.target, step.number))
    return tuple(cancelled_fields)


def list_fields_cancelled_by_keep(
    change_store: ChangeStore, cluster: str, kept_end: End
) -> tuple[CancelledField, ...]:
    """A change that is kept for good outlasts those beneath it. `kept_end` has only the reversals still to send."""
    kept_fields = list_end_fields(cluster, kept_end)
    cancelled_fields = []
    for other in iter_related_ends(change_store, cluster, kept_end):
        if other.is_inside(kept_end):
            continue
        for reversal in _list_cancellable_reversals(change_store, other):
            target = reversal.build_target(cluster)
            for field in reversal.fields:
                if any(is_overlap((target, field.dotted_path), kept_field) for kept_field in kept_fields):
                    cancelled_fields.append(_name_field(other, reversal, field, target, 0))
    return tuple(cancelled_fields)


def allow_same_values(context: ActionContext, cancelled_fields: Iterable[CancelledField]) -> ActionContext:
    """Return the context in which a write that cancels a return need not change a value."""
    return _open_targets(context, (field.target for field in cancelled_fields))


def add_cancellations(
    plan: EndPlan, cancelled_fields: tuple[CancelledField, ...], change_store: ChangeStore
) -> EndPlan:
    """Return the plan with a warning for each return, and under the rules for keeping each of those changes."""
    if not cancelled_fields:
        return plan
    originals = _load_originals(change_store, cancelled_fields)
    assessment = plan.preview.assessment
    implied_actions = set(assessment.implied_actions)
    for original in originals:
        implied_actions.update(list_implied_actions(original))
        implied_actions.add(ImpliedAction(KEEP_ACTION, original.risk, original.target.namespace))
    assessment = replace(
        assessment,
        implied_actions=tuple(sorted(implied_actions)),
        min_quorum=max([assessment.min_quorum, *(original.min_quorum for original in originals)]),
    )
    warnings = _describe_cancellations(change_store, cancelled_fields)
    return replace(
        plan,
        preview=replace(plan.preview, assessment=assessment, warnings=(*warnings, *plan.preview.warnings)),
        pods=max([plan.pods, *(original.pods for original in originals)]),
        cancelled_fields=cancelled_fields,
        cancelled_proposals=originals,
        cancelled_record=read_cancelled_record(change_store, cancelled_fields),
    )


def describe_unsigned_cancellation(proposal: Proposal, cancelled_fields: Iterable[CancelledField]) -> str:
    """Say which return the change would cancel now beyond what was signed, or return ''."""
    for field in cancelled_fields:
        if field not in proposal.cancels:
            return f"it would now cancel the return of {field.path} by {field.change}, which its card does not say"
    return ""


def read_cancelled_record(
    change_store: ChangeStore, cancelled_fields: Sequence[CancelledField]
) -> list[RecordEntry]:
    """Return the recent changes of all objects that those changes wrote. An objection there counts as for a keep."""
    originals = _load_originals(change_store, cancelled_fields)
    targets = {target for original in originals for target in list_end_targets(original)}
    operations = tuple(Operation(KEEP_ACTION, target) for target in targets)
    return read_recent_record(change_store, "", operations) if operations else []


def _open_targets(context: ActionContext, targets: Iterable[Target]) -> ActionContext:
    names = frozenset((target.kind, target.namespace, target.name) for target in targets)
    return replace(context, objects_with_ends=names)


def _list_cancellable_reversals(change_store: ChangeStore, other: AwaitedEnd) -> list[Reversal]:
    reversals = read_cancellations(change_store.audit, other.end).narrow_reversals(other.end.reversals)
    return [reversal for reversal in reversals if not is_pause(reversal.write)]


def _name_field(
    other: AwaitedEnd, reversal: Reversal, field: ReturnedField, target: Target, step_number: int
) -> CancelledField:
    return CancelledField(
        change=other.id,
        origin=other.end.origin,
        reversal=reversal.number,
        target=target,
        path=field.dotted_path,
        step=step_number,
    )


def _changes_field(step: SequenceStep, observed: ObservedState, field: ReturnedField) -> bool:
    return field.differs_between(normalize_object(observed.object.raw), _predict_content(step, observed))


def _repeats_field(step: SequenceStep, observed: ObservedState, field: ReturnedField) -> bool:
    """A step sets a field to the value that it has, if it would change that field once it is back."""
    returned_object = field.restore_value(observed.object.raw)
    if not field.holds_earlier_value(normalize_object(returned_object)):
        return False  # The entry that held the field is gone.
    try:
        return _changes_field(step, replace(observed, object=KubeObject(returned_object)), field)
    except BadInput:
        return True  # The step names something that the return would remove.


def _predict_content(step: SequenceStep, observed: ObservedState) -> Object:
    write = step.action.write(step.args, observed)
    document = predict_object_after_write(write, observed.object.raw) if isinstance(write, Patch) else None
    return normalize_object(document or observed.object.raw)


def _reject_paused_object(
    subject: KubeObject, context: ActionContext, change_store: ChangeStore, cluster: str
) -> None:
    """The check of ownership sees only the values that change, so it would let a value outlive its pause."""

    def deploys_subject(deployer: Target) -> bool:
        return is_deployer_paused(open_paused_deployers(context, [deployer]), subject)

    require_end_within_pause(list_live_pauses(change_store, cluster, deploys_subject), until="")


def _load_originals(change_store: ChangeStore, fields: Sequence[CancelledField]) -> tuple[Proposal, ...]:
    """The origin's own row counts too, because a forged row could name it and claim weaker rules."""
    originals = []
    for change_id in sorted({field.change for field in fields} | {field.origin for field in fields}):
        with suppress(NotFound, PolicyDenied):
            originals.append(change_store.read_row(change_id).load_proposal())
    return tuple(originals)


def _describe_cancellations(change_store: ChangeStore, fields: Sequence[CancelledField]) -> list[str]:
    warnings = []
    for change_id, target in dict.fromkeys((field.change, field.target) for field in fields):
        paths = dict.fromkeys(
            field.path for field in fields if (field.change, field.target) == (change_id, target)
        )
        ending = change_store.read_row(change_id).ending
        time_text = f" at {ending.at:%Y-%m-%d %H:%M} UTC" if ending else ""
        warnings.append(
            f"it cancels the return of {join_first_names([*paths], len(paths))} of {target.name}, "
            f"which {change_id} was to set back{time_text}"
        )
    return warnings
