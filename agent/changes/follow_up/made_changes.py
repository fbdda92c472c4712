"""Tells what a change wrote and when, and whether a later one overwrote it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from interlock.agent.changes.follow_up.pull_request import resolve_change_target
from interlock.agent.changes.follow_up.written_fields import WrittenField, list_written_fields
from interlock.agent.incidents.fix import find_made_time
from interlock.approvals.clusters.actions.end_change import END_ACTION, KEEP_ACTION
from interlock.approvals.record.changes import Change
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
    "exec",
)
"""These actions leave no setting behind that a later change could overwrite."""


def list_targets(change: Change) -> list[ObjectRef]:
    """Return the known objects that the change writes."""
    return list(dict.fromkeys(filter(None, _list_step_targets(change))))


def is_known_as_made(change: Change) -> bool:
    """Return whether the change was written. Of a failed task, only the creation of its Job is known."""
    actions = [action for action, _ in list_request_steps(change.action, change.args)]
    is_failed_task = change.state == "FAILED" and "run-task" in actions
    return bool(change.outcome and change.outcome.changed) and not is_failed_task


def find_overwriting_id(change: Change, others: Sequence[Change]) -> str:
    """Return the id of a later change that wrote the same field, or ''. An undo would overwrite that one."""
    made_at = find_made_time(change)
    for other in others:
        is_later = made_at and find_made_time(other) and _order_change(other) > _order_change(change)
        is_lasting = is_known_as_made(other) and other.action not in (END_ACTION, KEEP_ACTION)
        is_neighbour = other.id != change.id and other.cluster == change.cluster
        if is_later and is_lasting and is_neighbour and overwrites_change(other, change):
            return other.id
    return ""


def overwrites_change(later_change: Change, change: Change) -> bool:
    return any(
        target == later_target and later_part.overwrites_field(part)
        for target, part in _list_written_parts(change)
        for later_target, later_part in _list_written_parts(later_change)
    )


def _order_change(change: Change) -> tuple[datetime, datetime]:
    return find_made_time(change) or change.requested_at, change.requested_at


def _list_step_targets(change: Change) -> list[ObjectRef | None]:
    """Return the object of each step, or None where `resolve_change_target` knows none."""
    steps = list_request_steps(change.action, change.args)
    return [resolve_change_target(replace(change, action=action, args=args)) for action, args in steps]


def _list_written_parts(change: Change) -> list[tuple[ObjectRef, WrittenField]]:
    parts: list[tuple[ObjectRef, WrittenField]] = []
    steps = list_request_steps(change.action, change.args)
    for step, target in zip(steps, _list_step_targets(change), strict=True):
        action, args = unwrap_pull_request_action(*step)
        named_object = ObjectRef(args.get_text("kind"), args.get_text("namespace"), args.get_text("name"))
        if named_object.name and action not in RESTART_ACTIONS:
            parts += [(target or named_object, field) for field in list_written_fields(action, args)]
    return parts
