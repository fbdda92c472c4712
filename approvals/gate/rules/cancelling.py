"""Finds the fields of awaited returns that a lasting change sets, and what cancelling their return needs.

Threat: somebody makes a temporary value last with fewer signatures than a request to keep it needs.
Mechanism: the proposal names each such field, and falls under the rules of that request. The executor looks again.
A field that is only written back needs nothing more, and `writing_back` decides which that is.
Guarantee: a change cancels only what its signers saw, and never the end of a pause of Argo CD or Flux.

What a task, a sync or a merged pull request writes is not known here.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from interlock.approvals.clusters.actions.drain import Drain
from interlock.approvals.clusters.actions.end_change import KEEP_ACTION
from interlock.approvals.clusters.ownership import is_deployer_paused, is_pause
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import ActionArgs, Target
from interlock.approvals.contract.writes import Patch, predict_object_after_write
from interlock.approvals.gate.cancelled_fields import RESTART_PATH, read_cancellations
from interlock.approvals.gate.decisions import Signer
from interlock.approvals.gate.proposal import CancelledField, End, Proposal, list_lasting_fields
from interlock.approvals.gate.returned_fields import ReturnedField
from interlock.approvals.gate.reversal import Reversal
from interlock.approvals.gate.rules.end_order import (
    AwaitedEnd,
    is_overlap,
    iter_related_ends,
    list_end_fields,
    list_end_targets,
    list_live_pauses,
    list_owed_ends,
    open_paused_deployers,
    require_end_within_pause,
)
from interlock.approvals.gate.rules.ends import RESTART_ACTION, EndPlan, list_implied_actions
from interlock.approvals.gate.rules.writing_back import SetField, mark_written_back
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.gate.targets import (
    Operation,
    RecordEntry,
    list_requested_operations,
    read_recent_record,
)
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.record.missed_returns import find_settling_change
from interlock.approvals.sequences.arguments import SequenceStep
from interlock.approvals.sequences.preview import ObservedSequence
from interlock.core.clusters.object_diff import Object, normalize_object
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound, PolicyDenied
from interlock.core.policy.change_rules import ImpliedAction
from interlock.core.text.wording import join_first_names


def list_cancelled_fields(
    action: Action[Any],
    args: ActionArgs,
    context: ActionContext,
    change_store: ChangeStore,
    *,
    signer: Signer | None,
) -> tuple[CancelledField, ...]:
    """Return the fields that the change sets and that are to go back. Raises what its preview raises.

    Only a prediction, which grants nothing, has no signer.
    """
    if args.until or context.is_return or isinstance(action, PullRequestAction):
        return ()
    targets = {operation.target for operation in list_requested_operations(action.name, args)}
    owed_ends = [
        other
        for other in list_owed_ends(change_store, args.cluster)
        if any(target in targets for target, _ in other.fields)
        and not (other.is_skipped and find_settling_change(change_store, change_store.read_row(other.id)))
    ]
    if not owed_ends:
        return ()
    observed = action.read_current_state(args, _open_targets(context, targets))
    observed_steps: Sequence[tuple[SequenceStep, ObservedState]] = [(SequenceStep(0, action, args), observed)]
    if isinstance(observed, ObservedSequence):
        observed_steps = observed.steps
    reversals = [
        (other, reversal)
        for other in owed_ends
        for reversal in _list_cancellable_reversals(change_store, other)
    ]
    cancelled_fields: list[CancelledField] = []
    for step, state in observed_steps:
        set_fields = []
        for other, reversal in reversals:
            if (step.target, state.object.uid) != (reversal.build_target(args.cluster), reversal.uid):
                continue
            if _is_restart_after_write_back(step, other, reversal, cancelled_fields, change_store):
                restart = _name_field(other, reversal, RESTART_PATH, step.target, step.number)
                cancelled_fields.append(replace(restart, is_written_back=True))
            changed_fields = [field for field in reversal.fields if _changes_field(step, state, field)]
            other_fields = [field for field in reversal.fields if field not in changed_fields]
            repeated_fields = [
                field for field in other_fields if not other.is_skipped and _repeats_field(step, state, field)
            ]
            if repeated_fields:
                _reject_paused_object(state.object, context, change_store, args.cluster)
            set_fields += [SetField(other, reversal, field) for field in (*changed_fields, *repeated_fields)]
        cancelled_fields += _name_set_fields(set_fields, step, state, change_store, signer)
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
                    cancelled_fields.append(_name_field(other, reversal, field.dotted_path, target, 0))
    return tuple(cancelled_fields)


def allow_same_values(context: ActionContext, cancelled_fields: Iterable[CancelledField]) -> ActionContext:
    """Return the context in which a write that cancels a return need not change a value."""
    return _open_targets(context, (field.target for field in list_lasting_fields(cancelled_fields)))


def add_cancellations(
    plan: EndPlan, cancelled_fields: tuple[CancelledField, ...], change_store: ChangeStore
) -> EndPlan:
    """Return the plan with a warning for each return, and under the rules for keeping what it outlasts."""
    if not cancelled_fields:
        return plan
    originals = _load_originals(change_store, cancelled_fields)
    assessment = plan.preview.assessment
    keep_actions: set[ImpliedAction] = set()
    for original in originals:
        keep_actions.update(list_implied_actions(original))
        keep_actions.add(ImpliedAction(KEEP_ACTION, original.risk, original.target.namespace))
    assessment = replace(
        assessment,
        implied_actions=tuple(sorted(keep_actions.union(assessment.implied_actions))),
        inherited_actions=tuple(sorted(keep_actions.difference(assessment.implied_actions))),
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
        # The signatures for setting a field for good also cover writing it back, but not the other way round.
        if field not in proposal.cancels and replace(field, is_written_back=False) not in proposal.cancels:
            return (
                f"it would now cancel the return of {field.path} by {field.change}, "
                "which its card does not say; request it again"
            )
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
    other: AwaitedEnd, reversal: Reversal, path: str, target: Target, step_number: int
) -> CancelledField:
    return CancelledField(
        change=other.id,
        origin=other.end.origin,
        reversal=reversal.number,
        target=target,
        path=path,
        step=step_number,
    )


def _name_set_fields(
    set_fields: Sequence[SetField],
    step: SequenceStep,
    observed: ObservedState,
    change_store: ChangeStore,
    signer: Signer | None,
) -> list[CancelledField]:
    if not set_fields:
        return []
    before = normalize_object(observed.object.raw)
    after = _predict_content(step, observed)
    if isinstance(step.action, Drain):
        # A drained node must stay cordoned, so no return beneath an uncordon may survive.
        marked_fields = [entry for entry in set_fields if not entry.owner.is_skipped]
    else:
        marked_fields = mark_written_back(set_fields, change_store, signer, before=before, after=after)
    named_fields = []
    for entry in marked_fields:
        named_field = _name_field(
            entry.owner, entry.reversal, entry.field.dotted_path, step.target, step.number
        )
        named_fields.append(replace(named_field, is_written_back=entry.is_written_back))
    return named_fields


def _is_restart_after_write_back(
    step: SequenceStep,
    other: AwaitedEnd,
    reversal: Reversal,
    earlier_fields: Sequence[CancelledField],
    change_store: ChangeStore,
) -> bool:
    """Return whether the step makes the restart that the return would repeat, as an undo does.

    While a field is still to go back, the pods start with its temporary value, and the restart stays owed.
    """
    if not (reversal.is_restart and step.action.name == RESTART_ACTION):
        return False
    own_fields = [field for field in earlier_fields if field.change == other.id]
    set_paths = {(field.reversal, field.path) for field in own_fields}
    owed_paths = {
        (entry.number, path)
        for entry in _list_cancellable_reversals(change_store, other)
        for path in entry.paths
    }
    return owed_paths <= set_paths and any(field.is_written_back for field in own_fields)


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
    change_ids = {
        change_id for field in list_lasting_fields(fields) for change_id in (field.change, field.origin)
    }
    for change_id in sorted(change_ids):
        with suppress(NotFound, PolicyDenied):
            originals.append(change_store.read_row(change_id).load_proposal())
    return tuple(originals)


def _describe_cancellations(change_store: ChangeStore, fields: Sequence[CancelledField]) -> list[str]:
    paths_by_return: dict[tuple[str, Target, bool], list[str]] = {}
    for field in fields:
        if field.path != RESTART_PATH:
            paths_by_return.setdefault((field.change, field.target, field.is_written_back), []).append(
                field.path
            )
    warnings = []
    for (change_id, target, is_written_back), paths in paths_by_return.items():
        subject = f"{join_first_names([*dict.fromkeys(paths)], len(paths))} of {target.name}"
        ending = change_store.read_row(change_id).ending
        timing = "late" if ending and ending.state == "skipped" else "early"
        effect = f"sets {subject} back {timing}" if is_written_back else f"cancels the return of {subject}"
        time_text = f" at {ending.at:%Y-%m-%d %H:%M} UTC" if ending else ""
        warnings.append(f"it {effect}, which {change_id} was to set back{time_text}")
    return warnings
