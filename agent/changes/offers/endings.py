"""Submits the presses that end a change early, or ask to keep it."""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.changes.offers.requests import (
    RequestServices,
    find_first_attempt,
    follow_new_request,
    require_change_client,
)
from interlock.approvals.clusters.actions.end_change import END_ACTION
from interlock.approvals.record.changes import Change, generate_change_id
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.core.identity import Principal


def request_other_end(
    action: str,
    runtime: RequestServices,
    principal: Principal,
    earlier_id: str,
    alias_ids: Sequence[str] = (),
    *,
    change_id: str = "",
) -> tuple[Change, bool]:
    """Request `end-change` or `keep-change` in that change's conversation. Return it, and whether it is new."""
    client = require_change_client(runtime)
    client.require_press_rule()
    change_id = change_id or generate_change_id()
    change = find_first_attempt(client, principal, change_id) or client.request_change(
        principal,
        action,
        {"change": earlier_id},
        reason=f"{'ends' if action == END_ACTION else 'keeps'} {earlier_id}",
        alias_ids=alias_ids,
        change_id=change_id,
    )
    return follow_new_request(runtime, change, change_id, SymptomToEnd())
