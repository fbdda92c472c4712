"""Decides who may read a change, and what the others see of a change that they request or cancel."""

from __future__ import annotations

from collections.abc import Iterable

from interlock.approvals.gate.proposal import parse_stored_request
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.store import ChangeRow
from interlock.approvals.record.change_outline import build_change_outline
from interlock.approvals.record.changes import Change, list_shown_namespaces
from interlock.core.authorization import POLICY_ERROR_RULE, authorize, enforce
from interlock.core.errors import PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, Policy

TOOL = "proposals"
"""The tool name that policies use for reading changes."""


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
        try:
            enforce(effective_policy.policy, principal, authz_request)
        except PolicyDenied as error:
            if error.rule == POLICY_ERROR_RULE:
                raise
            # The policy's own sentence names the namespace, which is a fact of the change.
            message = f"{principal.id} may not use {TOOL} where this change lies"
            raise PolicyDenied(message, rule=error.rule, hint=error.hint) from None
    effective_policy.require_readable_sources(principal, request.sources)


def can_read_change(effective_policy: EffectivePolicy, principal: Principal, row: ChangeRow) -> bool:
    try:
        require_change_reader(effective_policy, principal, row)
    except PolicyDenied:
        return False
    return True


def select_change_view(
    effective_policy: EffectivePolicy, principal: Principal, row: ChangeRow, change: Change
) -> Change:
    """Return the change of this row to its readers, and only its outline to anybody else."""
    if can_read_change(effective_policy, principal, row):
        return change
    is_requester = effective_policy.resolve_canonical_id(principal.id) == change.requesters[0]
    return build_change_outline(change, is_requester=is_requester)
