"""Decides whether an earlier read of a cluster still describes it.

A read is stale if an approved change has run since, or ended in its namespace less than a minute ago. With
`clusters.cache`, it is also stale if a workload, ConfigMap, Service, Ingress or NetworkPolicy of the
namespace has changed. For a diagnosis of the whole cluster, any namespace counts.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from collections.abc import Set as AbstractSet
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from interlock.core.clusters.watch import ResourceWatcher
    from interlock.tools.analysis.changes.timeline import SignedChange

MAX_SHARED_AGE = timedelta(minutes=1)
"""Counted back from a question's arrival. Otherwise a slow replica would read again, and get slower still."""
_SETTLED_RESOURCES = (
    "deployments.apps", "statefulsets.apps", "daemonsets.apps", "configmaps", "services",
    "ingresses.networking.k8s.io", "networkpolicies.networking.k8s.io",
)  # fmt: skip
"""These change when somebody edits them, or when a workload fails or recovers. Pods and events change all the time."""


class Freshness:
    """What happened in one cluster from a minute before `asked_at` until `now`."""

    def __init__(
        self,
        now: datetime,
        signed_changes: Sequence[SignedChange],
        watchers: Mapping[str, ResourceWatcher],
        asked_at: datetime,
        *,
        is_repeated: bool,
    ) -> None:
        self.now = now
        self._asked_at = asked_at
        self._is_repeated = is_repeated
        self._signed_changes = signed_changes
        self._change_times = [
            watchers[resource].copy_change_times() for resource in _SETTLED_RESOURCES if resource in watchers
        ]

    def accepts_read(self, read_at: datetime, namespaces: AbstractSet[str]) -> bool:
        """Return whether a read of these namespaces may be used. The namespace '' stands for all."""
        if read_at < self._asked_at - MAX_SHARED_AGE:
            return False
        precedes_question = read_at <= self._asked_at
        if self._is_repeated and precedes_question:
            return False
        for change in self._signed_changes:
            # A change takes effect gradually, so even a later read of its namespace is soon outdated.
            is_affected = not change.namespace or namespaces & {"", change.namespace}
            if read_at <= change.began or (is_affected and precedes_question):
                return False
        return not any(times.has_changed_since(read_at, namespaces) for times in self._change_times)
