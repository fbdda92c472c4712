"""Holds the named sources of one settings section, and decides who may read each.

Threat: a tool shows the data of a store, platform or connector to someone who may not read it.

Mechanism: a set has no readable source until `seen_by` has checked `readers` and the policy. The same check
decides who else may see an answer.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Mapping
from copy import copy
from typing import ClassVar, Self

from interlock.core.errors import PolicyDenied, UnknownName
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, Policy, authorize
from interlock.core.policy.groups import (
    applies_namespace_rules,
    is_among_readers,
    list_own_namespaces,
    resolve_groups,
)


class NamedSources[SourceT](ABC):
    """The base of the tool backends that hold named sources. `names` are those that the user may read."""

    noun: ClassVar[str]
    prefix: ClassVar[str]
    """Policies refer to a source as this prefix and its name."""
    tool: ClassVar[str]
    """The tool for which the policy is asked."""
    readers_rule: ClassVar[str]

    def __init__(self, configured: Mapping[str, SourceT]) -> None:
        self.configured = configured
        self.names: tuple[str, ...] = ()
        self._viewer: tuple[Policy, Principal] | None = None
        self._decisions: dict[AuthzRequest, bool] = {}

    @abstractmethod
    def get_readers(self, name: str) -> Collection[str]:
        """Return the `readers` setting of a source."""

    def get_cluster(self, name: str) -> str:
        """Return the cluster that a source belongs to, or ''. Its readers need access to that cluster."""
        return ""

    def get_readers_without_namespace(self, name: str) -> Collection[str]:
        """Return the groups to which a source's settings grant its data without a namespace."""
        return ()

    def seen_by(self, policy: Policy, principal: Principal) -> Self:
        """Return a view with the sources that the principal may read. A view serves one question."""
        view = copy(self)
        view._viewer = policy, principal
        view._decisions = {}
        view.names = tuple(filter(view._can_read_source, self.configured))
        return view

    def open_for_operator(self) -> Self:
        """Return a view with every source, for code that holds the settings and serves no user."""
        view = copy(self)
        view.names = tuple(self.configured)
        return view

    @property
    def readable(self) -> list[SourceT]:
        return [self.configured[name] for name in self.names]

    @property
    def hidden_names(self) -> tuple[str, ...]:
        return tuple(name for name in self.configured if name not in self.names)

    @property
    def has_namespace_rules(self) -> bool:
        return self._viewer is not None and applies_namespace_rules(*self._viewer)

    @property
    def has_namespace_groups(self) -> bool:
        """Whether `policy.access` limits anybody to namespaces."""
        policy = self._viewer[0] if self._viewer else None
        return bool(policy and policy.by_namespace and getattr(policy, "has_full_readers", False))

    def find_own_namespaces(self) -> list[str] | None:
        """Return the namespaces to which `policy.access` limits the user and their audience, or None if it does not.

        Raises Unreachable if the directory is down.
        """
        limits = self._map_limited_viewers().values()
        return sorted(frozenset.intersection(*limits)) if limits else None

    def can_read_without_namespace(self, name: str) -> bool:
        """Return whether the user may read a source's data without an exact namespace. Raises Unreachable."""
        if self._viewer is None:
            return False
        policy, _ = self._viewer
        groups = set(self.get_readers_without_namespace(name))
        return all(groups & resolve_groups(policy, viewer) for viewer in self._map_limited_viewers())

    def list_names_for_cluster(self, cluster: str) -> tuple[str, ...]:
        """List the readable sources that belong to the cluster or to none, or all if `cluster` is empty."""
        return tuple(name for name in self.names if not cluster or self.get_cluster(name) in ("", cluster))

    def require_readable(self, name: str) -> SourceT:
        """Return a source. Raises UnknownName if there is none, and PolicyDenied if the user may not read it."""
        if name not in self.configured:
            hint = f"you may read {', '.join(self.names) or 'none'}"
            raise UnknownName(self.noun, name, self.names, fallback_hint=hint)
        if name not in self.names:
            raise PolicyDenied(f"you may not read the {self.noun} {name}", rule=self.readers_rule)
        return self.configured[name]

    def can_read_namespace(self, name: str, namespace: str) -> bool:
        """Return whether the policy allows what a source holds about a namespace, or about none for ''."""
        cluster = self.get_cluster(name)
        if cluster and not self._is_allowed(AuthzRequest(self.tool, cluster, namespace=namespace)):
            return False
        return self._is_allowed(self.build_request(self.tool, name, namespace))

    def can_see_call(self, call: CallRecord) -> bool:
        """Return whether the user may read each source that a call read. One that is gone is denied."""
        reads = call.find_source_reads(self.prefix)
        return all(read.source.removeprefix(self.prefix) in self.names for read in reads)

    def build_request(self, tool: str, name: str, namespace: str = "") -> AuthzRequest:
        """Build the policy request for a read of a source."""
        label = self.prefix + name
        return AuthzRequest(tool, label, kind="Source", source=label, namespace=namespace)

    def _map_limited_viewers(self) -> dict[Principal, frozenset[str]]:
        if self._viewer is None:
            return {}
        policy, principal = self._viewer
        viewers = filter(None, (principal, principal.audience))
        return {
            viewer: namespaces for viewer in viewers if (namespaces := list_own_namespaces(policy, viewer))
        }

    def _can_read_source(self, name: str) -> bool:
        return self._is_reader(name) and self.can_read_namespace(name, "")

    def _is_reader(self, name: str) -> bool:
        return self._viewer is not None and is_among_readers(*self._viewer, self.get_readers(name))

    def _is_allowed(self, request: AuthzRequest) -> bool:
        if self._viewer is None:
            return False
        if request not in self._decisions:
            self._decisions[request] = authorize(*self._viewer, request).allowed
        return self._decisions[request]
