"""Groups the changes of one conversation into one fix, because a fix often needs two changes.

Each change is still checked against its own symptom. A later change restarts that check, so both end with the
same verdict if they have the same symptom. A change that was replaced takes no credit for a recovery.

A change after the first healthy minute restarts nothing. A change whose field a later one overwrites gets no
undo button, and neither does a restart that the symptom outlasts. Nothing tells how much each change did.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from interlock.agent.changes.follow_up.pull_request import resolve_change_target
from interlock.agent.changes.follow_up.written_fields import WrittenField, list_written_fields
from interlock.approvals.clusters.actions.end_change import END_ACTION, KEEP_ACTION
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import Progress
from interlock.approvals.record.request_phrases import unwrap_pull_request_action
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.clusters.objects import ObjectRef

RESTART_ACTIONS = (
    "rollout-restart",
    "restart-statefulset-pod",
    "delete-pod",
    "evict-pod",
    "cronjob-run",
    "rerun-job",
)
"""These actions leave no setting behind that a later change could complete or overwrite."""


@dataclass(frozen=True)
class ThreadChanges:
    """A change, and the other changes of its conversation and cluster, oldest first."""

    change: Change
    others: Sequence[Change] = ()

    def find_running_change(self) -> Change | None:
        return next((other for other in self.others if other.is_running), None)

    def find_open_change(self) -> Change | None:
        return next((other for other in self.others if other.is_open), None)

    def list_effective_changes(self) -> list[Change]:
        return [other for other in self.others if _is_in_effect(other)]

    def list_fix_targets(self, progress: Progress) -> list[ObjectRef]:
        """Return the known objects that the changes of the fix wrote."""
        fix_changes = [self.change, *self.list_partners(progress)]
        targets = [target for fix_change in fix_changes for target in list_step_targets(fix_change)]
        return list(dict.fromkeys(filter(None, targets)))

    def list_partners(self, progress: Progress) -> list[Change]:
        """Return the other changes of the same fix. Either of two changes may have noticed the other."""
        partners = []
        for other in self.others:
            has_joined = other.follow_up is not None and self.change.id in other.follow_up.together_with
            is_replaced = other.follow_up is not None and bool(other.follow_up.replaced_by)
            is_late = other.follow_up is not None and other.follow_up.ran_after_recovery
            if (has_joined or other.id in progress.together_with) and not (is_replaced or is_late):
                partners.append(other)
        return partners


def join_later_changes(
    progress: Progress,
    thread: ThreadChanges,
    was_there_at: Callable[[Change], bool],
    had_recovered_before: Callable[[Change], bool],
    now: datetime,
) -> Progress:
    """Return the progress after the changes that are in effect and not yet in `known_change_ids`."""
    effective_changes = thread.list_effective_changes()
    known_ids = progress.known_change_ids or ()
    if progress.clean_since and not progress.gone_at:
        return progress  # the next check decides whether this change was enough alone
    for other in effective_changes:
        if other.id in known_ids or progress.replaced_by:
            continue
        if overwrites_change(other, thread.change):
            progress = _record_replacement(progress, other, "changed the same field again", now)
        elif progress.stage == "gone" or (not progress.has_bad_verdict and had_recovered_before(other)):
            continue
        elif is_restart(thread.change) and was_there_at(other):
            progress = _record_replacement(progress, other, "followed while the symptom was still there", now)
        else:
            progress = _join_change(progress, other, now)
    all_ids = dict.fromkeys([*known_ids, *(other.id for other in effective_changes)])
    partner_ids = tuple(partner.id for partner in thread.list_partners(progress))
    return progress.model_copy(update={"known_change_ids": tuple(all_ids), "together_with": partner_ids})


def list_step_targets(change: Change) -> list[ObjectRef | None]:
    """Return the object of each step, or None where `resolve_change_target` knows none."""
    steps = list_request_steps(change.action, change.args)
    return [resolve_change_target(replace(change, action=action, args=args)) for action, args in steps]


def is_known_as_made(change: Change) -> bool:
    """Return whether the change was written. Of a failed task, only the creation of its Job is known."""
    actions = [action for action, _ in list_request_steps(change.action, change.args)]
    is_failed_task = change.state == "FAILED" and "run-task" in actions
    return bool(change.outcome and change.outcome.changed) and not is_failed_task


def _join_change(progress: Progress, later_change: Change, now: datetime) -> Progress:
    if progress.has_bad_verdict and progress.last_state == "unread":
        return progress  # the symptom may have ended long before the later change
    text = f"{later_change.id} was made too. From now on, I judge the changes together."
    progress = progress.copy_with_milestone("applied", now, text)
    return progress.model_copy(update={"together_with": (*progress.together_with, later_change.id)})


def _record_replacement(progress: Progress, later_change: Change, reason: str, now: datetime) -> Progress:
    if progress.stage in ("applied", "synced"):
        text = f"I cannot tell whether it helped: {later_change.id} {reason}."
        progress = progress.copy_with_milestone("unknown", now, text)
    return progress.model_copy(update={"replaced_by": later_change.id})


def _is_in_effect(change: Change) -> bool:
    if change.outcome is None or not is_known_as_made(change) or change.action in (END_ACTION, KEEP_ACTION):
        return False
    if change.outcome.pull_request:
        return change.follow_up is not None and change.follow_up.changed_at is not None
    return change.state in ("SUCCEEDED", "FAILED")


def is_restart(change: Change) -> bool:
    return all(action in RESTART_ACTIONS for action, _ in list_request_steps(change.action, change.args))


def overwrites_change(later_change: Change, change: Change) -> bool:
    return any(
        target == later_target and later_part.overwrites_field(part)
        for target, part in _list_written_parts(change)
        for later_target, later_part in _list_written_parts(later_change)
    )


def _list_written_parts(change: Change) -> list[tuple[ObjectRef, WrittenField]]:
    parts: list[tuple[ObjectRef, WrittenField]] = []
    steps = list_request_steps(change.action, change.args)
    for step, target in zip(steps, list_step_targets(change), strict=True):
        action, args = unwrap_pull_request_action(*step)
        named_object = ObjectRef(args.get_text("kind"), args.get_text("namespace"), args.get_text("name"))
        if named_object.name and action not in RESTART_ACTIONS:
            parts += [(target or named_object, field) for field in list_written_fields(action, args)]
    return parts
