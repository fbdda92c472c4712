"""Links a change that has an end with the changes that return or keep it, for display. A link authorizes nothing.

Threat: a forged row names a change of other readers, or calls a person's early end the schedule's.
Mechanism: a link counts only between changes of one place, and the schedule starts nothing before the end.
"""

from __future__ import annotations

from contextlib import suppress

from interlock.approvals.clusters.actions.end_change import END_ACTION, KEEP_ACTION
from interlock.approvals.gate.proposal import parse_stored_request
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.changes import list_shown_namespaces
from interlock.approvals.record.relations import SCHEDULE_SURFACE
from interlock.core.errors import BadInput, NotFound, PolicyDenied


def find_row(change_store: ChangeStore, change_id: str) -> ChangeRow | None:
    """Return None if there is no such change, or its row is invalid."""
    if not change_id:
        return None
    with suppress(BadInput, NotFound, ValueError):
        row = change_store.read_row(change_id)
        parse_stored_request(row.request)
        return row
    return None


def find_named_end(change_store: ChangeStore, row: ChangeRow) -> ChangeRow | None:
    """Return the change with an end that this request returns or keeps."""
    if row.request_fields.get_text("action") not in (END_ACTION, KEEP_ACTION):
        return None
    named_row = find_row(change_store, row.request_fields.get_text("args", "change"))
    if named_row is None or named_row.ending is None:
        return None
    return named_row if _get_place(named_row) == _get_place(row) else None


def find_origin(change_store: ChangeStore, row: ChangeRow) -> ChangeRow:
    """Return the change that wrote the fields of this one. Only for a keep is that another change."""
    seen_ids = {row.id}
    while (earlier_row := find_named_end(change_store, row)) and earlier_row.id not in seen_ids:
        seen_ids.add(earlier_row.id)
        row = earlier_row
    return row


def list_keepers(change_store: ChangeStore, row: ChangeRow) -> list[ChangeRow]:
    """Return the request that kept a change, the request that kept that one, and so on."""
    keeper_by_id: dict[str, ChangeRow] = {}
    while row.ending and row.ending.state == "kept":
        keeper = find_row(change_store, row.ending.by)
        kept_row = find_named_end(change_store, keeper) if keeper else None
        if keeper is None or kept_row is None or kept_row.id != row.id or keeper.id in keeper_by_id:
            break
        keeper_by_id[keeper.id] = keeper
        row = keeper
    return list(keeper_by_id.values())


def is_scheduled_return(row: ChangeRow, ended_row: ChangeRow) -> bool:
    request = parse_stored_request(row.request)
    if request.action != END_ACTION or request.surface != SCHEDULE_SURFACE or ended_row.ending is None:
        return False
    started_at = row.requested_at
    with suppress(PolicyDenied):  # A request may claim any time, but the gate dates its proposal.
        started_at = min(started_at, row.load_proposal().made_at)
    return started_at >= ended_row.ending.at


def _get_place(row: ChangeRow) -> tuple[str, list[str]]:
    request = parse_stored_request(row.request)
    return row.cluster, list_shown_namespaces(request.action, row.namespace, request.args)
