"""Gives "group" one meaning for all reads: the groups of the login, and those of the policy or its directory."""

from __future__ import annotations

from collections.abc import Collection

from interlock.core.authorization import Policy
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal


def resolve_groups(policy: Policy, principal: Principal) -> frozenset[str]:
    """Return the groups by which the policy decides on reads, or none if the directory does not answer."""
    # `Policy` is public, and a policy without groups of its own need not have this method.
    get_groups = getattr(policy, "get_groups_for_reading", None)
    if get_groups is None:
        return frozenset(principal.groups)
    try:
        return frozenset(get_groups(principal))
    except InterlockError:
        return frozenset()


def list_own_namespaces(policy: Policy, principal: Principal) -> frozenset[str]:
    """Return the namespaces to which `policy.access` limits the principal, if it does. Raises Unreachable."""
    list_namespaces = getattr(policy, "list_own_namespaces", None)
    return frozenset(list_namespaces(principal) if list_namespaces else ())


def applies_namespace_rules(policy: Policy, principal: Principal) -> bool:
    """A bundle's namespace rules apply to everybody, and those of `policy.access` only to whom they limit."""
    if not getattr(policy, "has_full_readers", False):
        return policy.by_namespace
    return not is_among_readers(policy, principal, ())


def is_among_readers(policy: Policy, principal: Principal, readers: Collection[str]) -> bool:
    """Check a `readers` setting. An empty one admits all whom `policy.access` does not limit to namespaces."""
    if principal.audience and not is_among_readers(policy, principal.audience, readers):
        return False
    if readers:
        return not resolve_groups(policy, principal).isdisjoint(readers)
    try:
        return not list_own_namespaces(policy, principal)
    except InterlockError:
        return False
