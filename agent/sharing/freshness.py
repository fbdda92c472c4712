"""Decides whether an earlier read of a cluster still describes it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from interlock.core.clusters.watch import ResourceWatcher
    from interlock.tools.changes.timeline import SignedChange

MAX_SHARED_AGE = timedelta(minutes=1)
_SETTLED_RESOURCES = (
    "deployments.apps", "statefulsets.apps", "daemonsets.apps", "configmaps", "services",
    "ingresses.networking.k8s.io", "networkpolicies.networking.k8s.io",
)  # fmt: skip
"""These change when somebody edits them, or when a workload fails or recovers. Pods and events change all the time."""


@dataclass(frozen=True)
class Freshness:
    """What happened in one cluster during the minute before `now`."""

    now: datetime
    signed_changes: Sequence[SignedChange]
    watchers: Mapping[str, ResourceWatcher]

    def accepts_read(self, read_at: datetime, namespaces: AbstractSet[str]) -> bool:
        """Return whether a read that looked into these namespaces may be used now."""
        if read_at < self.now - MAX_SHARED_AGE:
            return False
        for change in self.signed_changes:
            # A change takes effect gradually, so even a later read of its namespace is soon outdated.
            if read_at <= change.began or not change.namespace or change.namespace in namespaces:
                return False
        watchers = filter(None, map(self.watchers.get, _SETTLED_RESOURCES))
        return not any(watcher.has_changed_since(read_at, namespaces) for watcher in watchers)
