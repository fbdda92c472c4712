"""Lists the changes that Interlock executed, for the timeline.

This module only reads their rows and cannot decide or execute anything.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import TYPE_CHECKING

from interlock.approvals.gate.proposal import parse_stored_request
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.reader import build_displayable_change
from interlock.approvals.registry import find_action
from interlock.core.clock import SystemClock, parse_time
from interlock.core.errors import BadInput, UnknownName
from interlock.tools.analysis.changes.timeline import SignedChange

if TYPE_CHECKING:
    from interlock.agent.access.interfaces import HasStore

_MAX_CHANGE_ROWS = 200


def iter_executed_changes(services: HasStore, cluster: str, since: datetime) -> Iterator[SignedChange]:
    """Yield the executed changes that modified a cluster after `since`, or may have modified it.

    At most `_MAX_CHANGE_ROWS` stored changes are examined. A change whose action this version does not know
    is skipped.
    """
    store = ChangeStore(services.store, services.audit, SystemClock())
    for row in store.list_changes_in_states(
        ("CLAIMED", "SUCCEEDED", "FAILED", "OUTCOME_UNKNOWN"), limit=_MAX_CHANGE_ROWS
    ):
        if (
            row.cluster == cluster
            and row.expires_at >= since
            and (row.outcome or {}).get("changed") is not False
        ):
            try:
                change = _build_signed_change(store, row)
            except BadInput, UnknownName:  # this version does not know the row's action
                continue
            if change and change.ended >= since:
                yield change


def _build_signed_change(store: ChangeStore, row: ChangeRow) -> SignedChange | None:
    history = store.read_history(row.id)
    claim_transition = next((transition for transition in history if transition.event == "claim"), None)
    if claim_transition is None:
        return None
    request = parse_stored_request(row.request)
    action = find_action(request.action)
    target = action.resolve_target(action.parse_args(request.args))
    decisions = build_displayable_change(*store.get(row.id)).decisions
    end_times = (
        parse_time(transition.at) for transition in history if transition.event in ("succeed", "fail", "lose")
    )
    return SignedChange(
        id=row.id, action=request.action, resource=target.kind, namespace=target.namespace, name=target.name, state=row.state,
        requesters=request.requesters, approvers=tuple(decision.principal for decision in decisions if decision.verdict == "approve"),
        began=parse_time(claim_transition.at), ended=next(end_times, store.clock.now()),
    )  # fmt: skip
