"""Provides the object graph of one namespace in which a forbidden read raises an error."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import timedelta

from interlock.core.clock import SystemClock
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import NotServed, UnknownName
from interlock.tools.analysis.diagnose.inputs.graph import ObjectGraph
from interlock.tools.analysis.diagnose.inputs.scope import Scope


@dataclass
class NamespaceContext(ObjectGraph):
    """The object graph of one namespace.

    `unserved_kinds` holds the kinds that the server does not serve, about which nothing is known.
    """

    unserved_kinds: dict[str, None] = field(default_factory=dict)

    def _fetch_objects(self, kind: str, namespace: str | None, quiet: bool) -> tuple[KubeObject, ...] | None:
        assert self.cluster is not None
        try:
            return self.cluster.list_objects(kind, namespace).objects
        except NotServed, UnknownName:
            self.unserved_kinds[kind] = None
            return None

    def list_optional_resources(self, kind: str) -> tuple[KubeObject, ...]:
        """Return the objects of a kind that a cluster may not have.

        If the kind is missing, it is not added to `unserved_kinds`.
        """
        objects = self.list_objects(kind)
        self.unserved_kinds.pop(kind, None)
        return objects


def build_namespace_context(reads: ClusterReads, namespace: str) -> NamespaceContext:
    """Build a context for the current state of a namespace. Objects are read only when they are needed."""
    scope = Scope((namespace,), {}, frozenset(), None)
    return NamespaceContext(reads, scope, SystemClock().now(), timedelta(), [namespace])
