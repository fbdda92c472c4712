"""Adds to the audit records of a change what it does and why it was decided. The log holds only ids and digests."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.audit import Record
from interlock.core.audit.reasons import CHANGED_REASON, add_reason
from interlock.core.errors import BadInput, NotFound, PolicyDenied, UnknownName
from interlock.core.identity import Principal
from interlock.core.store import Store
from interlock.surfaces.change_summary import describe_requested_action

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change

_UNCOVERED_REASON = "reason (not covered by the audit log)"
CHANGE_FIELD_WORDING = f"request target {_UNCOVERED_REASON} {CHANGED_REASON.text}"


def find_visible_change(client: ChangeClient | None, reader: Principal, change_id: str) -> Change | None:
    with suppress(BadInput, NotFound, PolicyDenied, UnknownName):
        return client.get(reader, change_id) if client else None
    return None


def add_changes_to_records(
    records: Sequence[Record], store: Store, find_change: Callable[[str], Change | None]
) -> list[Record]:
    return [_add_change(record, store, find_change) for record in records]


def _add_change(record: Record, store: Store, find_change: Callable[[str], Change | None]) -> Record:
    change_id = record.body.get("change")
    change = find_change(change_id) if isinstance(change_id, str) else None
    if change is None:
        return record
    fields: dict[str, JsonValue] = {"request": describe_requested_action(change), "target": change.target}
    if reason := add_reason(store, record, {}).reason:
        fields["reason" if reason.salt else _UNCOVERED_REASON] = reason.text
    return replace(record, body={**fields, **record.body, "request": fields["request"]}, reason=reason)
