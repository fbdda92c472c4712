"""Adds to the audit records of a change what it does and why it was decided. The log holds only ids and digests."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.approvals.record.titles import TITLE_WORDING
from interlock.approvals.record.view import WORDING_BY_STATUS, build_change_view
from interlock.core.audit import Record
from interlock.core.audit.reasons import CHANGED_REASON, add_reason
from interlock.core.errors import BadInput, NotFound, PolicyDenied, UnknownName
from interlock.core.identity import Principal
from interlock.core.store import Store

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change

UNCOVERED_REASON = "reason (not covered by the audit log)"
_LABELS = " ".join(wording.label for wording in WORDING_BY_STATUS.values())
CHANGE_FIELD_WORDING = (
    f"request target now {UNCOVERED_REASON} {CHANGED_REASON.text} {_LABELS} {TITLE_WORDING}"
)
"""The words that are shown with a record of a change, but not stored."""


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
    view = build_change_view(change)
    fields: dict[str, JsonValue] = {"request": view.title, "target": change.target}
    # The record of a request that joined another leads to that one, which has another person's reason.
    if record.kind == "change.request" and change.id == change_id:
        fields["now"] = view.label
        if not (change.is_reason_hidden or change.is_scheduled):
            fields[UNCOVERED_REASON] = change.reason
    if reason := add_reason(store, record, {}).reason:
        fields["reason" if reason.salt else UNCOVERED_REASON] = reason.text
    return replace(record, body={**fields, **record.body, "request": fields["request"]}, reason=reason)
