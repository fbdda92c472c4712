"""Finds the changes that still owe a return, and the later change that makes a skipped return needless.

Threat: a forged row hides a change that did not go back.
Mechanism: only a change whose execution the executor recorded settles another.
"""

from __future__ import annotations

from collections.abc import Iterator

from sqlalchemy import Text, cast, or_, select

from interlock.approvals.contract.model import Target
from interlock.approvals.gate.proposal import parse_stored_request
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.card import parse_stored_card
from interlock.approvals.record.end_links import find_origin, find_row, list_keepers
from interlock.approvals.record.undo_links import is_undo_of
from interlock.approvals.record.written_paths import list_written_back_paths, omit_differences
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import view_json
from interlock.core.store.tables import change, execution

_OWED_STATES = ("pending", "returning", "skipped")


def list_rows_owing_returns(change_store: ChangeStore) -> list[ChangeRow]:
    """Return the changes whose return is still to come or was skipped. Some of the latter may be settled."""
    ending_text = cast(change.c.ending, Text)
    query = select(change.c.id).where(or_(*(ending_text.contains(f'"{state}"') for state in _OWED_STATES)))
    with change_store.store.read() as connection:
        change_ids = connection.scalars(query).all()
    rows = (find_row(change_store, change_id) for change_id in change_ids)
    return [row for row in rows if row and row.ending and row.ending.state in _OWED_STATES]


def find_settling_change(change_store: ChangeStore, row: ChangeRow) -> str:
    """Return the id of the later lasting change that undid a change, or set the last of its fields, or ''."""
    if row.ending is None or row.ending.state != "skipped" or row.ending.settlement:
        return ""
    origin = find_origin(change_store, row)
    remaining_fields = _collect_written_fields(origin, origin.id)
    marks = {row.id, *(target.name for target, _ in remaining_fields)}
    for later_row in _iter_later_successes(change_store, row, marks):
        last_row = [later_row, *list_keepers(change_store, later_row)][-1]
        if last_row.ending:  # It goes back to the value that is stuck.
            continue
        if view_json(later_row.outcome).get_child("pull_request").raw:  # It has not written to the cluster.
            continue
        if is_undo_of(change_store, parse_stored_request(later_row.request), row.id):
            return later_row.id
        written_fields = _collect_written_fields(later_row, origin.id)
        if remaining_fields and remaining_fields <= written_fields:
            return later_row.id
        remaining_fields -= written_fields
    return ""


def _iter_later_successes(change_store: ChangeStore, row: ChangeRow, marks: set[str]) -> Iterator[ChangeRow]:
    """Yield only those whose request holds one of the marks, because an open list asks this every few seconds."""
    request_text = cast(change.c.request, Text)
    own_execution = execution.alias()
    started_at = select(own_execution.c.at).where(own_execution.c.digest == row.digest).scalar_subquery()
    query = (
        select(change.c.id)
        .join(execution, execution.c.change == change.c.id)
        .where(change.c.state == "SUCCEEDED", change.c.id != row.id)
        .where(execution.c.cluster == row.cluster, execution.c.at >= started_at)
        .where(or_(*(request_text.contains(mark, autoescape=True) for mark in marks)))
        .order_by(execution.c.at)
    )
    with change_store.store.read() as connection:
        change_ids = connection.scalars(query).all()
    return filter(None, (find_row(change_store, change_id) for change_id in change_ids))


def _collect_written_fields(row: ChangeRow, origin_id: str) -> set[tuple[Target, str]]:
    """Return each object and path on the card of a direct change. A row that cannot be read has none.

    A field that it wrote back for another change than `origin_id` is left out, because that uncovers the stuck value.
    """
    request = parse_stored_request(row.request)
    steps = list_request_steps(request.action, request.args)
    fields = set()
    try:
        other_fields = [field for field in row.load_proposal().cancels if field.origin != origin_id]
        card = parse_stored_card(row.card or {})
        for difference in omit_differences(card.differences, list_written_back_paths(other_fields)):
            if difference.is_field:
                action_name, args = steps[max(difference.step, 1) - 1]
                action = find_action(action_name)
                target = action.resolve_target(action.parse_args({**args, "cluster": row.cluster}))
                fields.add((target, difference.path))
    except InterlockError, ValueError, IndexError:
        return set()
    return fields
