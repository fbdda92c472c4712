"""Adds to a change its checked relations with other changes. Changes that keep one another share one story."""

from __future__ import annotations

from dataclasses import replace

from interlock.approvals.clusters.actions.end_change import END_ACTION
from interlock.approvals.gate.proposal import parse_stored_request
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.changes import Change, omit_guarded_args
from interlock.approvals.record.end_links import (
    find_named_end,
    find_origin,
    find_row,
    is_scheduled_return,
    list_keepers,
)
from interlock.approvals.record.later_writes import find_restored_undo
from interlock.approvals.record.missed_returns import find_settling_change
from interlock.approvals.record.relations import EarlierRequest
from interlock.approvals.record.rerun_links import list_later_reruns, list_reruns
from interlock.approvals.record.undo_links import is_undo_of, list_undo_chain
from interlock.core.redaction import Redactor


def add_relations(
    change: Change, row: ChangeRow, change_store: ChangeStore, redactor: Redactor, *, may_be_undone: bool
) -> Change:
    """Without `may_be_undone`, the caller knows that no change claims to undo this one."""
    keepers = list_keepers(change_store, row)
    last_row = keepers[-1] if keepers else row
    change = replace(
        change,
        kept_by=keepers[0].id if keepers else "",
        moved_ending=last_row.ending if keepers else None,
        reruns=list_reruns(change_store, row),
        rerun_by=list_later_reruns(change_store, row),
    )
    change = _add_earlier_change(change, row, change_store, redactor)
    change = _add_result_of_end(change, last_row, change_store)
    if change.outcome and (restored_undo := find_restored_undo(change_store, row)):
        change = replace(change, outcome=replace(change.outcome, inverse=restored_undo.to_json()))
    if change.outcome and change.outcome.can_be_undone and (may_be_undone or keepers):
        # A keep takes over the undo of the change that it keeps.
        undo_ids = list_undo_chain(change_store, last_row)
        is_undone = len(undo_ids) % 2 == 1
        if is_undone:
            return replace(change, undone_by=undo_ids[-1], superseded_by="")
        return replace(change, redone_by=undo_ids[-1] if undo_ids else "")
    return change


def _add_earlier_change(
    change: Change, row: ChangeRow, change_store: ChangeStore, redactor: Redactor
) -> Change:
    request = parse_stored_request(row.request)
    earlier_row = find_named_end(change_store, row)
    if earlier_row and request.action == END_ACTION:
        change = replace(change, returns=earlier_row.id, is_scheduled=is_scheduled_return(row, earlier_row))
    elif earlier_row:
        change = replace(change, keeps=earlier_row.id)
    elif request.undoes and is_undo_of(change_store, request, request.undoes):
        change = replace(change, undoes=request.undoes)
        earlier_row = find_row(change_store, request.undoes)
    if earlier_row is None:
        return change
    origin = find_origin(change_store, earlier_row)
    return replace(change, earlier_request=_build_earlier_request(origin, change_store, redactor))


def _build_earlier_request(row: ChangeRow, change_store: ChangeStore, redactor: Redactor) -> EarlierRequest:
    request = parse_stored_request(row.request)
    args, _ = redactor.clean_value(omit_guarded_args(request.args))
    return EarlierRequest(
        id=row.id,
        action=request.action,
        args=args if isinstance(args, dict) else {},
        is_undo=bool(request.undoes) and is_undo_of(change_store, request, request.undoes),
    )


def _add_result_of_end(change: Change, row: ChangeRow, change_store: ChangeStore) -> Change:
    """`row` is the change itself, or the last one that kept it."""
    ending = row.ending
    if ending is None or ending.state == "pending":
        return change
    if ending.state == "kept":  # No keep follows this row, so a later change of its fields ended the wait.
        return replace(change, superseded_by=ending.by)
    if ending.state == "skipped":
        return replace(change, superseded_by=find_settling_change(change_store, row))
    return_row = find_row(change_store, ending.by)
    if return_row is None:
        return change
    is_early = not is_scheduled_return(return_row, row)
    ended_by = parse_stored_request(return_row.request).requester if is_early else ""
    return replace(change, returned_by=return_row.id, ended_by=ended_by)
