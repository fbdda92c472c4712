"""Decides who may read a change, and what the others see of a change that they request or cancel."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from interlock.approvals.policy.effective_policy import EffectivePolicy
from interlock.approvals.state.changes import HIDDEN_REASON_NOTICE, Change, list_shown_namespaces
from interlock.approvals.state.proposal import parse_stored_request
from interlock.approvals.state.store import ChangeRow
from interlock.core.authorization import authorize, enforce
from interlock.core.errors import PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, Policy

TOOL = "proposals"
"""The tool name that policies use for reading changes."""
UNREADABLE_NOTE = "the details are left out: you may not read every namespace of this change"


def list_read_requests(cluster: str, namespaces: Iterable[str]) -> list[AuthzRequest]:
    """Return what the policy must allow to a reader of a change in these namespaces."""
    return [AuthzRequest(TOOL, cluster, namespace=namespace) for namespace in namespaces]


def can_read_namespaces(
    policy: Policy, principal: Principal, cluster: str, namespaces: Iterable[str]
) -> bool:
    """Return whether the principal may read changes in all these namespaces."""
    requests = list_read_requests(cluster, namespaces)
    return all(authorize(policy, principal, request).allowed for request in requests)


def require_change_reader(effective_policy: EffectivePolicy, principal: Principal, row: ChangeRow) -> None:
    """Raise PolicyDenied unless the principal may read the change's namespaces and sources."""
    request = parse_stored_request(row.request)
    ended_namespaces = JsonView(row.card if isinstance(row.card, dict) else {}).get_string_list(
        "ended_namespaces"
    )
    namespaces = list_shown_namespaces(request.action, row.namespace, request.args, ended_namespaces)
    for authz_request in list_read_requests(row.cluster, namespaces):
        enforce(effective_policy.policy, principal, authz_request)
    effective_policy.require_readable_sources(principal, request.sources)


def can_read_change(effective_policy: EffectivePolicy, principal: Principal, row: ChangeRow) -> bool:
    try:
        require_change_reader(effective_policy, principal, row)
    except PolicyDenied:
        return False
    return True


def select_change_view(policy: Policy, principal: Principal, change: Change) -> Change:
    """Return the change, without anything that was read from the cluster unless the principal may read it."""
    if can_read_namespaces(policy, principal, change.cluster, change.namespaces):
        return change
    card = change.card and replace(
        change.card,
        args=(),
        diff=(),
        radius=(),
        owner="",
        warnings=(),
        preview=None,
        steps=(),
        findings=(),
        related=(),
        owner_groups=(),
    )
    outcome = change.outcome and replace(change.outcome, evidence="", inverse=None)
    if change.requesters[0] != principal.id:
        change = replace(change, reason=HIDDEN_REASON_NOTICE, is_reason_hidden=True)
    return replace(
        change.hide_decision_reasons(),
        card=card,
        note=UNREADABLE_NOTE,
        outcome=outcome,
        follow_up=None,
        approvers=None,
        cap_delay=None,
        owner_notice="",
        undoes="",
        undone_by="",
        redone_by="",
    )
