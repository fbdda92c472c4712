"""Lists cluster objects on demand and caches each list.

An unreadable list is recorded as something that the diagnosis did not examine. The listing methods then
return no objects, so checks use `can_read_kind` to tell it from an empty list.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import cached_property

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads, Listing
from interlock.core.clusters.transport import build_name_field_selector
from interlock.core.errors import Forbidden, InterlockError, NotServed, UnknownName
from interlock.core.evidence.gaps import Gap, GapReason, capture_gaps, dismiss_failed_read, report_gap
from interlock.core.formats.mappings import group_items
from interlock.tools.analysis.diagnose.inputs import large_cluster
from interlock.tools.analysis.diagnose.inputs.scope import Scope

MAX_SMALL_CLUSTER_NODES = 50
"""All nodes are read in a cluster of up to this size.

In a larger cluster, only the nodes of the relevant pods are read.
"""
_NOT_SERVED_REASON = "not recorded or not served"
_POD_OWNER_KINDS = ("deployments", "statefulsets", "daemonsets", "jobs")
MIN_NAMESPACES_FOR_BULK_READ = 8
BULK_READ_KINDS = frozenset({
    "cronjobs", "daemonsets", "horizontalpodautoscalers", "jobs", "persistentvolumeclaims", "replicasets", "statefulsets",
    "ingresses", "poddisruptionbudgets",
})  # fmt: skip
"""Kinds that are read for all namespaces in one call, from `MIN_NAMESPACES_FOR_BULK_READ` namespaces on.

For other kinds, checks report that an object is missing. A list of all namespaces replaces their reads only in
a large cluster, and only for the namespaces that it certainly covers.
"""
MIN_LARGE_CLUSTER_NAMESPACES = 20
_MAX_SINGLE_READS = 4
"""In a large cluster, a kind is listed for all namespaces once checks have needed it in this many."""
OPTIONAL_KINDS = frozenset({"ingresses", "poddisruptionbudgets"})
"""Kinds that only add detail to an answer."""
PREFETCH_KINDS = (
    "pods", "services", "deployments", "statefulsets", "daemonsets", "replicasets", "jobs", "cronjobs", "events",
    "persistentvolumeclaims", "horizontalpodautoscalers", "ingresses",
)  # fmt: skip
"""Kinds that every diagnosis reads."""
_MAX_CONCURRENT_READS = 8
CLUSTER_SCOPED_KINDS = frozenset(
    {"nodes", "persistentvolumes", "storageclasses", "namespaces", "ingressclasses"}
)


@dataclass
class ObjectLists:
    """Cached lists of the cluster's objects in the examined namespaces.

    `can_read_kind` tells a check whether a kind could be read.
    """

    cluster: ClusterReads | None
    scope: Scope
    now: datetime
    window: timedelta
    namespaces: list[str] = field(default_factory=list)
    limits: list[str] = field(default_factory=list)
    unreadable_kinds: dict[tuple[str, str], list[str]] = field(default_factory=dict)
    unread_lists: dict[tuple[str, str | None], Gap] = field(default_factory=dict)
    """The gap of each failed list, by kind and namespace."""
    has_partial_node_list: bool = False
    """Whether only the nodes of the relevant pods were read."""
    _lists: dict[tuple[str, str | None], tuple[KubeObject, ...] | None] = field(default_factory=dict)
    _bulk_attempted_kinds: set[str] = field(default_factory=set)
    namespaces_without_history: set[str] = field(default_factory=set)
    """The healthy namespaces of a large cluster whose ReplicaSets were not read."""
    _covering_kinds: set[str] = field(default_factory=set)
    _single_read_counts: Counter[str] = field(default_factory=Counter)
    _objects_by_name: dict[tuple[str, str | None], dict[str, KubeObject]] = field(default_factory=dict)

    @property
    def is_large_cluster_scan(self) -> bool:
        """Whether the diagnosis covers a whole cluster with many namespaces."""
        return not self.scope.namespaces and len(self.namespaces) >= MIN_LARGE_CLUSTER_NAMESPACES

    def select_namespaces(self) -> None:
        """Select the namespaces to examine: those in the scope, or else all that can be listed."""
        self.namespaces = list(self.scope.namespaces) or self._discover_namespaces()

    def prefetch_common_kinds(self, *namespaces: str) -> None:
        """List the kinds that every diagnosis needs, several in parallel.

        A failed list is retried when it is needed.
        """
        cluster = self.cluster
        if cluster is None:
            return
        bulk_kinds = (
            BULK_READ_KINDS
            if not self.scope.namespaces and len(self.namespaces) >= MIN_NAMESPACES_FOR_BULK_READ
            else frozenset()
        )
        # Run API discovery first. Otherwise every thread would request it.
        kinds = [kind for kind in PREFETCH_KINDS if kind not in bulk_kinds and is_kind_served(cluster, kind)]
        if self.is_large_cluster_scan:
            self._prefetch_large_cluster(kinds)
        self._prefetch_lists([(kind, namespace) for namespace in namespaces for kind in kinds])

    def _prefetch_lists(self, requested_keys: list[tuple[str, str]]) -> None:
        cluster = self.cluster
        if cluster is None:
            return
        keys = [key for key in requested_keys if key not in self._lists]

        def try_list_objects(key: tuple[str, str]) -> tuple[KubeObject, ...] | None:
            try:
                return cluster.list_objects(*key).objects
            except InterlockError as error:
                dismiss_failed_read(error)
                return None

        for key, objects in zip(
            keys, map_in_threads(try_list_objects, keys, _MAX_CONCURRENT_READS), strict=True
        ):
            if objects is not None:
                self._lists[key] = _sort_by_namespace_and_name(objects)

    def read_skipped_history(self, namespaces: Collection[str]) -> None:
        """Read the ReplicaSets of those namespaces that are in `namespaces_without_history`."""
        if skipped_namespaces := self.namespaces_without_history.intersection(namespaces):
            self.namespaces_without_history -= skipped_namespaces
            for namespace in skipped_namespaces:
                del self._lists["replicasets", namespace]
            self._prefetch_lists([("replicasets", namespace) for namespace in sorted(skipped_namespaces)])
            self.clear_cached_indexes()

    def _prefetch_large_cluster(self, kinds: list[str]) -> None:
        """List each kind once for all namespaces. Among many Deployments, read history only where it matters."""
        state_kinds = [kind for kind in kinds if kind != "events"]
        map_in_threads(self._read_covered_namespaces, state_kinds, _MAX_CONCURRENT_READS)
        if "events" in self._covering_kinds:
            return
        deployments = self.list_objects("deployments")
        if len(deployments) < large_cluster.MIN_DEPLOYMENTS_FOR_SELECTED_HISTORY:
            self._read_covered_namespaces("events")
            return
        unhealthy = large_cluster.find_unhealthy_namespaces(self.list_objects("pods"), deployments)
        if 2 * len(unhealthy) > len(self.namespaces):
            self._read_covered_namespaces("events")
            return
        selected = unhealthy | large_cluster.find_recent_rollout_namespaces(deployments)
        self._bulk_attempted_kinds.add("replicasets")
        self._prefetch_lists(
            [
                *(("events", name) for name in sorted(unhealthy)),
                *(("replicasets", name) for name in sorted(selected)),
            ]
        )
        self._read_covered_namespaces("events", large_cluster.NON_ROUTINE_EVENTS_SELECTOR)
        self.namespaces_without_history = {deployment.namespace for deployment in deployments} - selected
        for namespace in self.namespaces:
            if namespace not in selected:
                self._lists["replicasets", namespace] = (
                    None if namespace in self.namespaces_without_history else ()
                )

    def _discover_namespaces(self) -> list[str]:
        namespace_objects = self._read_cached_objects("namespaces", None, quiet=True)
        if namespace_objects:
            return [kube_object.name for kube_object in namespace_objects]
        namespace_names: dict[str, None] = {}
        for kind in ("pods", "deployments", "events"):
            for kube_object in self._read_cached_objects(kind, None, quiet=True) or ():
                namespace_names[kube_object.namespace] = None
        return list(namespace_names)

    def add_namespace(self, namespace: str) -> bool:
        """Add a namespace to the examined ones.

        Returns False if neither its pods nor its Services can be read.
        """
        if namespace in self.namespaces:
            return True
        if (
            self._read_cached_objects("pods", namespace) is None
            and self._read_cached_objects("services", namespace) is None
        ):
            return False
        self.namespaces.append(namespace)
        self.prefetch_common_kinds(namespace)
        self.clear_cached_indexes()
        return True

    def record_limitation(self, message: str) -> None:
        """Record a message about something that was not examined. Duplicates are ignored."""
        if message not in self.limits:
            self.limits.append(message)

    def list_limitations(self) -> list[str]:
        """Return all messages about what was not examined.

        Unreadable kinds with the same namespace and reason share one message.
        """
        kind_messages = [
            f"not looked at{f' in namespace {namespace}' if namespace else ''}: {', '.join(unread_kinds)} ({reason})"
            for (namespace, reason), unread_kinds in self.unreadable_kinds.items()
        ]
        if self.namespaces_without_history:
            kind_messages.append(
                report_gap(
                    "cluster",
                    "budget",
                    f"earlier revisions in {len(self.namespaces_without_history)} namespaces whose "
                    "pods are all ready; name one to read them",
                )
            )
        return [*self.limits, *kind_messages]

    def clear_cached_indexes(self) -> None:
        """Drop the cached indexes, but keep the object lists that were read."""
        for base_class in type(self).__mro__:
            for name, attribute in vars(base_class).items():
                if isinstance(attribute, cached_property):
                    self.__dict__.pop(name, None)

    def list_objects(self, kind: str) -> tuple[KubeObject, ...]:
        """Return the objects of a kind in all examined namespaces."""
        if kind in CLUSTER_SCOPED_KINDS:
            return self._read_cached_objects(kind, None) or ()
        return tuple(
            kube_object
            for namespace in self.namespaces
            for kube_object in self._read_cached_objects(kind, namespace) or ()
        )

    def get_objects_by_name(self, kind: str, namespace: str) -> dict[str, KubeObject] | None:
        """Return a namespace's objects of a kind, keyed by name, or None if they cannot be read."""
        key = (kind, None if kind in CLUSTER_SCOPED_KINDS else namespace)
        objects = self._read_cached_objects(*key)
        if objects is not None and key not in self._objects_by_name:
            self._objects_by_name[key] = {kube_object.name: kube_object for kube_object in objects}
        return self._objects_by_name.get(key)

    def list_optional_in_namespace(self, kind: str, namespace: str) -> tuple[KubeObject, ...]:
        """Return a namespace's objects of a kind that only adds detail to an answer.

        Return an empty tuple if they cannot be read. A kind that the cluster does not serve is not reported
        as unexamined.
        """
        return self._read_cached_objects(kind, namespace, quiet=True) or ()

    def list_optional_objects(self, kind: str) -> tuple[KubeObject, ...]:
        """Return the objects of a kind in all examined namespaces.

        A kind that the cluster does not serve is not reported as unexamined.
        """
        return tuple(
            kube_object
            for namespace in self.namespaces
            for kube_object in self._read_cached_objects(kind, namespace, quiet=True) or ()
        )

    def list_in_all_namespaces(self, kind: str) -> tuple[KubeObject, ...]:
        """Return the objects of a kind in all namespaces, including those that are not examined.

        Return an empty tuple if they cannot be read.
        """
        return self._read_cached_objects(kind, None, quiet=True) or ()

    def list_nodes_if_complete(self) -> tuple[KubeObject, ...]:
        """Return all nodes, or none if only some were read.

        This prevents a check from claiming that no node has a property when it has seen only some nodes.
        """
        nodes = self.list_objects("nodes")
        return () if self.has_partial_node_list else nodes

    def can_read_kind(self, kind: str, namespace: str = "") -> bool:
        """Return whether the kind could be read in the namespace, or in all examined namespaces if none is
        given.
        """
        namespaces: list[str | None]
        if kind in CLUSTER_SCOPED_KINDS:
            namespaces = [None]
        elif namespace:
            namespaces = [namespace]
        else:
            namespaces = [*self.namespaces]
        return bool(namespaces) and all(
            self._read_cached_objects(kind, checked_namespace) is not None for checked_namespace in namespaces
        )

    def _read_cached_objects(
        self, kind: str, namespace: str | None, *, quiet: bool = False
    ) -> tuple[KubeObject, ...] | None:
        key = (kind, namespace)
        if key in self._lists:
            return self._lists[key]
        if namespace and self.is_large_cluster_scan and kind not in BULK_READ_KINDS:
            self._single_read_counts[kind] += 1
            # Secrets hold Helm releases, so those of a whole cluster can be gigabytes.
            if self._single_read_counts[kind] > _MAX_SINGLE_READS and kind != "secrets":
                self._read_covered_namespaces(kind)
        elif namespace:
            self._read_in_bulk(kind)
        if key not in self._lists:
            self._lists[key] = self._fetch_objects(kind, namespace, quiet)
        return self._lists[key]

    def _read_covered_namespaces(self, kind: str, field_selector: str = "") -> None:
        """List a kind across all namespaces once, and cache the namespaces that the list certainly covers."""
        if self.cluster is None or kind in self._covering_kinds:
            return
        self._covering_kinds.add(kind)
        try:
            listing = self.cluster.list_objects(kind, field_selector=field_selector)
        except InterlockError as error:
            dismiss_failed_read(error)
            return  # each namespace is read, and reported, when a check needs it
        self._cache_covered_namespaces(kind, listing)

    def _cache_covered_namespaces(self, kind: str, listing: Listing) -> None:
        objects_by_namespace = _group_by_namespace(listing)
        for namespace in self.namespaces:
            if namespace in objects_by_namespace or listing.covers_namespace(namespace):
                self._lists.setdefault((kind, namespace), tuple(objects_by_namespace.get(namespace, ())))

    def _read_in_bulk(self, kind: str) -> None:
        """If many namespaces are examined, try once to list a kind for all of them in one call."""
        has_many_namespaces = (
            not self.scope.namespaces and len(self.namespaces) >= MIN_NAMESPACES_FOR_BULK_READ
        )
        if (
            not (has_many_namespaces and self.cluster)
            or kind not in BULK_READ_KINDS - self._bulk_attempted_kinds
        ):
            return
        self._bulk_attempted_kinds.add(kind)
        try:
            self._cache_covered_namespaces(kind, self.cluster.list_objects(kind))
        except NotServed, UnknownName:
            if kind not in OPTIONAL_KINDS:
                self.unreadable_kinds.setdefault(("", _NOT_SERVED_REASON), []).append(kind)
            self._lists |= {(kind, namespace): None for namespace in self.namespaces}
        except InterlockError as error:
            dismiss_failed_read(error)
            # A user who may not list a kind across the cluster may still be allowed to list it in each namespace.
            self._bulk_attempted_kinds |= BULK_READ_KINDS

    def _fetch_objects(self, kind: str, namespace: str | None, quiet: bool) -> tuple[KubeObject, ...] | None:
        if self.cluster is None:
            return None
        # A block of its own keeps the dismissal from other requests that failed with the same message.
        with capture_gaps():
            try:
                if kind == "nodes" and self.scope.namespaces and self.scope.alert is None:
                    return self._fetch_relevant_nodes(self.cluster)
                return _sort_by_namespace_and_name(self.cluster.list_objects(kind, namespace).objects)
            except Forbidden as error:
                # The registry recognises this wording and reports each refusal only once.
                gap_reason: GapReason = "denied" if self._can_show_symptoms(kind, namespace) else "restricted"
                gap = Gap("cluster", gap_reason, error.message)
                self.record_limitation(self._report_unread_list(kind, namespace, gap))
                return None
            except NotServed, UnknownName:
                reason = _NOT_SERVED_REASON
                is_needed = kind == "pods" and self._can_show_symptoms(kind, namespace)
                # A recording may leave out an empty namespace, but one with workloads needs its pods.
                if is_needed and any(
                    self._read_cached_objects(owner, namespace) for owner in _POD_OWNER_KINDS
                ):
                    gap = Gap("cluster", "cut", f"pods in namespace {namespace} ({reason})")
                    self._report_unread_list(kind, namespace, gap)
            except InterlockError as error:
                dismiss_failed_read(error)
                self._report_unread_list(kind, namespace, Gap.from_error("cluster", error, kind))
                reason, quiet = error.message, False
        if not quiet:
            self.unreadable_kinds.setdefault((namespace or "", reason), []).append(kind)
        return None

    def _report_unread_list(self, kind: str, namespace: str | None, gap: Gap) -> str:
        self.unread_lists[kind, namespace] = gap
        return report_gap(gap.source, gap.reason, gap.text)

    def _can_show_symptoms(self, kind: str, namespace: str | None) -> bool:
        """Return whether the list is about what the user asked, so that "healthy" needs it."""
        if kind == "nodes":
            return not self.scope.namespaces
        if not namespace or kind in OPTIONAL_KINDS or kind not in PREFETCH_KINDS:
            return False
        return not self.scope.namespaces or namespace in self.scope.namespaces

    def _fetch_relevant_nodes(self, cluster: ClusterReads) -> tuple[KubeObject, ...]:
        """Fetch all nodes of a small cluster.

        In a large cluster, fetch the named nodes and the nodes of the relevant pods, and set
        `has_partial_node_list`. If these are more than `MAX_SMALL_CLUSTER_NODES`, fetch all nodes instead.
        """
        first_page = cluster.list_objects("nodes", limit=MAX_SMALL_CLUSTER_NODES)
        if first_page.complete:
            return first_page.objects
        pod_node_names = {pod.get_text("spec", "nodeName") for pod in self._list_probable_target_pods()} - {
            ""
        }
        requested_node_names = self.scope.names_by_kind.get(
            "node", frozenset()
        ) | self.scope.names_by_kind.get("Node", frozenset())
        if len(pod_node_names | requested_node_names) > MAX_SMALL_CLUSTER_NODES:
            return cluster.list_objects("nodes").objects
        self.has_partial_node_list = True
        return tuple(
            node
            for name in sorted(pod_node_names | requested_node_names)
            if (node := _fetch_node_by_name(cluster, name))
        )

    def _list_probable_target_pods(self) -> list[KubeObject]:
        """Return the pods whose names suggest that they belong to a requested object.

        If some of them are not ready, only those are returned. If no name matches, all pods are returned.
        """
        pods = [
            pod for namespace in self.namespaces for pod in self._read_cached_objects("pods", namespace) or ()
        ]
        requested_names = tuple(
            name for names_of_kind in self.scope.names_by_kind.values() for name in names_of_kind
        )
        matching_pods = [
            pod for pod in pods if any(f"{pod.name}-".startswith(f"{name}-") for name in requested_names)
        ]
        return [pod for pod in matching_pods if not pod.has_condition("Ready")] or matching_pods or pods


def _sort_by_namespace_and_name(objects: tuple[KubeObject, ...]) -> tuple[KubeObject, ...]:
    """Sort the objects, because the API server guarantees no order and a verdict must not depend on it."""
    return tuple(sorted(objects, key=lambda kube_object: (kube_object.namespace, kube_object.name)))


def _group_by_namespace(listing: Listing) -> dict[str, list[KubeObject]]:
    return group_items(
        _sort_by_namespace_and_name(listing.objects), lambda kube_object: kube_object.namespace
    )


def is_kind_served(cluster: ClusterReads, kind: str) -> bool:
    try:
        return bool(cluster.discovery.resolve_resource_type(kind))
    except InterlockError:
        return False


def _fetch_node_by_name(cluster: ClusterReads, name: str) -> KubeObject | None:
    return next(
        iter(cluster.list_objects("nodes", field_selector=build_name_field_selector(name)).objects), None
    )
