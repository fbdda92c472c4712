"""Finds what Interlock has written to the objects of a temporary change since that change was made.

A write counts until it is taken back, so a later change and its return or undo cancel out.
The result can refuse or widen an undo, and can close a skipped return. It authorizes nothing.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import product

from sqlalchemy import Text, cast, or_, select

from interlock.approvals.clusters.actions.end_change import END_ACTION, KEEP_ACTION
from interlock.approvals.contract.model import Target, UndoRequest
from interlock.approvals.gate.cancelled_fields import read_cancellations
from interlock.approvals.gate.proposal import End, parse_stored_request
from interlock.approvals.gate.returned_fields import is_within_path
from interlock.approvals.gate.states import has_ended_without_write
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.card import parse_stored_card
from interlock.approvals.record.end_links import find_origin, find_row, list_keepers
from interlock.approvals.record.undo_links import list_undo_chain, parse_wider_undo
from interlock.approvals.record.written_paths import list_written_back_paths, omit_differences
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import APPLY_ACTION
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.clusters.object_diff import escape_invisible_chars
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.store.tables import change, execution

CardField = tuple[Target, str]
"""An object with the path of one of its fields, as a card spells it."""
_UNREADABLE_ROW_ERRORS = (InterlockError, ValueError, IndexError)


@dataclass(frozen=True)
class LaterWrite:
    """The fields that a later change has set, or that the return of an earlier change has."""

    row: ChangeRow
    fields: set[CardField]
    is_final: bool
    """Whether the values are known to be written, and are not to go back."""


def iter_later_writes(change_store: ChangeStore, origin: ChangeRow) -> Iterator[LaterWrite]:
    """`origin` is the change that wrote the temporary values, and no keep of it."""
    later_rows = _list_later_rows(change_store, origin)
    later_ids = {row.id for row in later_rows}
    undone_ids = _list_undone_ids(change_store, later_rows)
    for row in later_rows:
        if row.id in undone_ids:
            continue
        with suppress(*_UNREADABLE_ROW_ERRORS):
            yield _read_later_write(change_store, row, later_ids)
    yield from _iter_earlier_returns(change_store, origin, later_ids)


def find_restored_undo(change_store: ChangeStore, row: ChangeRow) -> UndoRequest | None:
    """Return the wider undo of a temporary change, if all later writes of its fields were taken back."""
    wider_undo = parse_wider_undo(row)
    if wider_undo is None:
        return None
    origin = find_origin(change_store, row)
    later_fields = (field for write in iter_later_writes(change_store, origin) for field in write.fields)
    is_overtaken = any(
        is_within_field(field, later_field) or is_within_field(later_field, field)
        for field, later_field in product(collect_card_fields(origin), later_fields)
    )
    return None if is_overtaken else wider_undo


def collect_card_fields(row: ChangeRow, uncovering_origins: Collection[str] = ()) -> set[CardField]:
    """Return the fields that the made steps of a direct change set. A row that cannot be read has none.

    What it wrote back for one of `uncovering_origins` is left out, because that only uncovers the value beneath.
    """
    try:
        targets = list_step_targets(row)
        cancels = row.load_proposal().cancels
        differences = parse_stored_card(row.card or {}).differences
        uncovered_paths = list_written_back_paths(
            field for field in cancels if field.origin in uncovering_origins
        )
        step_paths = [
            (difference.step, difference.path)
            for difference in omit_differences(differences, uncovered_paths)
            if difference.is_field
        ]
        # A card has no line for a field that is set to the value that it has.
        step_paths += [
            (field.step, escape_invisible_chars(field.path)) for field in cancels if not field.is_written_back
        ]
        if row.request_fields.get_text("action") == "drain":
            step_paths.append((0, "spec.unschedulable"))
        unmade_numbers = _list_unmade_numbers(row)
        fields = {
            (targets[max(number, 1) - 1], path) for number, path in step_paths if number not in unmade_numbers
        }
    except _UNREADABLE_ROW_ERRORS:
        return set()
    # A mapping that comes or goes with its only key has a line of its own.
    return {field for field in fields if not any(is_within_field(other, field) for other in fields - {field})}


def is_within_field(field: CardField, outer_field: CardField) -> bool:
    return field[0] == outer_field[0] and is_within_path(field[1], outer_field[1])


def _list_undone_ids(change_store: ChangeStore, rows: Collection[ChangeRow]) -> set[str]:
    """Return the lasting changes that were taken back, with their undos. `rows` are in the order of their runs."""
    undone_ids: set[str] = set()
    for row in rows:
        if row.ending or row.id in undone_ids:
            continue
        undo_ids = list_undo_chain(change_store, row)
        if len(undo_ids) % 2:
            undone_ids |= {row.id, *undo_ids}
        else:
            undone_ids |= set(undo_ids)
    return undone_ids


def _read_later_write(change_store: ChangeStore, row: ChangeRow, later_ids: Collection[str]) -> LaterWrite:
    has_succeeded = row.state == "SUCCEEDED"
    end = row.load_proposal().end
    if end is None:
        return LaterWrite(row, collect_card_fields(row, later_ids), is_final=has_succeeded)
    ending = [row, *list_keepers(change_store, row)][-1].ending
    if ending and (ending.state == "returned" or (ending.settlement and not ending.settlement.stays)):
        return LaterWrite(row, set(), is_final=False)
    fields = _collect_returned_fields(change_store, row, end, _list_made_numbers(row, end))
    return LaterWrite(row, fields, is_final=has_succeeded and ending is None)


def _iter_earlier_returns(
    change_store: ChangeStore, origin: ChangeRow, later_ids: Collection[str]
) -> Iterator[LaterWrite]:
    """A return that finds its value in place runs nothing, so only the record of the end tells of it."""
    for record in change_store.audit.of_kind("change.end", after=_find_claim_number(change_store, origin)):
        body = JsonView(record.body)
        has_returned = body.get_text("ending") == "returned"
        back_numbers = [int(number) for number in body.get_text("back").split()]
        row = find_row(change_store, body.get_text("change")) if has_returned or back_numbers else None
        if row is None:
            continue
        with suppress(*_UNREADABLE_ROW_ERRORS):
            end = row.load_proposal().end
            if end and end.origin != origin.id and end.origin not in later_ids:
                made_numbers = _list_made_numbers(row, end)
                numbers = [number for number in made_numbers if has_returned or number in back_numbers]
                fields = _collect_returned_fields(change_store, row, end, numbers)
                yield LaterWrite(row, fields, is_final=True)


def _list_later_rows(change_store: ChangeStore, origin: ChangeRow) -> list[ChangeRow]:
    """Return only those whose request names the change or its objects, because an open list asks every few seconds."""
    marks = {origin.id, *(target.name for target, _ in collect_card_fields(origin))}
    request_text = cast(change.c.request, Text)
    own_execution = execution.alias()
    started_at = select(own_execution.c.at).where(own_execution.c.digest == origin.digest).scalar_subquery()
    query = (
        select(change.c.id, execution.c.at == started_at)
        .join(execution, execution.c.change == change.c.id)
        .where(change.c.id != origin.id, execution.c.cluster == origin.cluster, execution.c.at >= started_at)
        .where(or_(*(request_text.contains(mark, autoescape=True) for mark in marks)))
        .order_by(execution.c.at)
    )
    with change_store.store.read() as connection:
        results = connection.execute(query).all()
    rows = []
    for change_id, is_simultaneous in results:
        row = find_row(change_store, change_id)
        if row is None or not _writes_to_cluster(row):
            continue
        if is_simultaneous and _find_claim_number(change_store, row) < _find_claim_number(
            change_store, origin
        ):
            continue
        rows.append(row)
    return rows


def _writes_to_cluster(row: ChangeRow) -> bool:
    """Keeps and returns are read with the change that they belong to."""
    if row.request_fields.get_text("action") in (END_ACTION, KEEP_ACTION):
        return False
    is_pull_request = bool(view_json(row.outcome).get_child("pull_request").raw)
    return not (is_pull_request or has_ended_without_write(row.state, row.outcome))


def _find_claim_number(change_store: ChangeStore, row: ChangeRow) -> int:
    """Return the number of the audit record with which the change began to run, or the newest number."""
    with suppress(*_UNREADABLE_ROW_ERRORS):
        proposal = row.load_proposal()
        claims = change_store.audit.of_kind("change.claim", after=proposal.record, mentioning=proposal.digest)
        return claims[0].seq
    return change_store.audit.size()


def _collect_returned_fields(
    change_store: ChangeStore, row: ChangeRow, end: End, numbers: Collection[int]
) -> set[CardField]:
    reversals = read_cancellations(change_store.audit, end).narrow_reversals(end.reversals)
    return {
        (reversal.build_target(row.cluster), escape_invisible_chars(path))
        for reversal in reversals
        if reversal.number in numbers
        for path in reversal.paths
    }


def list_step_targets(row: ChangeRow) -> list[Target]:
    """Return the target of each step, or the one target of a change without steps."""
    request = parse_stored_request(row.request)
    # Only the proposal of an apply has its steps, in their order.
    request_args = row.load_proposal().args if request.action == APPLY_ACTION else request.args
    targets = []
    for action_name, args in list_request_steps(request.action, request_args):
        action = find_action(action_name)
        targets.append(action.resolve_target(action.parse_args({**args, "cluster": row.cluster})))
    return targets


def _list_made_numbers(row: ChangeRow, end: End) -> list[int]:
    unmade_numbers = _list_unmade_numbers(row)
    return [reversal.number for reversal in end.reversals if reversal.number not in unmade_numbers]


def _list_unmade_numbers(row: ChangeRow) -> list[int]:
    steps = view_json(row.outcome).get_children("steps")
    return [number for number, step in enumerate(steps, start=1) if step.get_text("stage") == "not made"]
