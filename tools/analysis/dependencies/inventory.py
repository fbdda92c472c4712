"""Lists the objects that the dependency map is built from, each kind and namespace at most once.

With `clusters.cache`, a service indexes addresses as objects arrive, and only objects that may name an
address count towards `MAX_CLUSTER_OBJECTS`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref, get_owning_workload_name
from interlock.core.clusters.prefetch import has_address_index
from interlock.core.clusters.read_tracking import search_cluster_objects
from interlock.core.clusters.reader import ClusterReads, Listing, ListOptions
from interlock.core.clusters.transport import build_name_field_selector
from interlock.core.errors import Forbidden, NotServed, UnknownName
from interlock.core.evidence.gaps import Gap, capture_gaps, report_error_gap, report_gap
from interlock.tools.sources.kubernetes.names import find_missing_namespace_error

WORKLOAD_RESOURCES = ("deployments", "statefulsets", "daemonsets", "cronjobs", "jobs")
MAX_CLUSTER_OBJECTS = 3_000
"""The most objects of one kind that are read from all namespaces together."""


class Inventory:
    """The objects of one cluster as the principal may see them. `limits` says what could not be read."""

    def __init__(self, cluster: ClusterReads) -> None:
        self.cluster = cluster
        self.limits: list[str] = []
        self.search_gaps: list[str] = []
        """The limits behind which objects may exist, unlike a kind that is not served."""
        self._namespace_lists: dict[tuple[str, str], Sequence[KubeObject]] = {}
        self._unread_lists: dict[tuple[str, str], tuple[Gap, ...]] = {}

    def list_objects(self, resource: str, namespace: str) -> Sequence[KubeObject]:
        """List the objects of a kind in one namespace. An unread list is empty, and is a gap at each use."""
        key = (resource, namespace)
        if key not in self._namespace_lists:
            with capture_gaps() as gap_log:
                objects = self._fetch_objects(resource, lambda: self.cluster.list_objects(*key))
            if objects is None:
                self._unread_lists[key] = gap_log.list_gaps()
            self._namespace_lists[key] = objects or ()
        for gap in self._unread_lists.get(key, ()):
            report_gap(gap.source, gap.reason, gap.text)
        return self._namespace_lists[key]

    def can_list(self, resource: str, namespace: str) -> bool:
        """Return whether the list can be read, so that an object which it lacks does not exist."""
        self.list_objects(resource, namespace)
        return (resource, namespace) not in self._unread_lists

    def is_served(self, resource: str) -> bool:
        """Return whether the cluster has a kind. Its absence adds no limit."""
        try:
            self.cluster.discovery.resolve_resource_type(resource)
        except NotServed, UnknownName, Forbidden:
            return False
        return True

    def search_cluster(
        self, resource: str, is_match: Callable[[KubeObject], bool], mentions: Sequence[str] = ()
    ) -> Sequence[KubeObject]:
        """Return the matching objects of all readable namespaces, among the first `MAX_CLUSTER_OBJECTS`.

        If each match has one of `mentions`, a cluster with an index of addresses skips the other objects.
        """
        options = ListOptions(limit=MAX_CLUSTER_OBJECTS)
        if mentions and has_address_index(self.cluster):
            options["mentions"] = tuple(mentions)
        search = partial(search_cluster_objects, self.cluster, resource, is_match, **options)
        return self._fetch_objects(resource, search) or ()

    def list_workloads(self, namespace: str) -> list[KubeObject]:
        """List the workloads of a namespace. The runs of a CronJob are represented by the CronJob."""
        return [
            workload
            for resource in WORKLOAD_RESOURCES
            for workload in self.list_objects(resource, namespace)
            if not is_cron_job_run(workload)
        ]

    def find_object(self, resource: str, namespace: str, name: str) -> KubeObject | None:
        """Return the object with this name, or None if it does not exist or cannot be read."""
        return next((entry for entry in self.list_objects(resource, namespace) if entry.name == name), None)

    def find_namespaces_with_name(self, name: str) -> list[str]:
        """Return the namespaces that have a workload or Service with this name."""
        namespaces = set[str]()
        for resource in (*WORKLOAD_RESOURCES, "services"):
            with suppress(NotServed, UnknownName):
                listing = self.cluster.list_metadata(resource, field_selector=build_name_field_selector(name))
                namespaces.update(entry.namespace for entry in listing.objects if entry.name == name)
        return sorted(namespaces)

    def find_pod_owner(self, pod: KubeObject) -> ObjectRef:
        """Return the workload that runs a pod, or the pod itself if it has no controller."""
        if pod.controller is None:
            return build_ref(pod)
        kind, name = pod.controller
        if kind == "ReplicaSet":
            return ObjectRef("Deployment", pod.namespace, get_owning_workload_name(pod))
        job = self.find_object("jobs", pod.namespace, name) if kind == "Job" else None
        if job and job.controller and is_cron_job_run(job):
            return ObjectRef("CronJob", pod.namespace, job.controller[1])
        return ObjectRef(kind, pod.namespace, name)

    def require_namespace(self, namespace: str) -> None:
        """Raise NotFound, with similar names, if the namespace certainly does not exist."""
        if error := find_missing_namespace_error(self.cluster, namespace):
            raise error

    def _fetch_objects(self, resource: str, fetch: Callable[[], Listing]) -> Sequence[KubeObject] | None:
        try:
            listing = fetch()
        except UnknownName:
            return None
        except (NotServed, Forbidden) as error:
            self.limits.append(report_error_gap("cluster", error))
            if isinstance(error, Forbidden):
                self.search_gaps.append(self.limits[-1])
            return None
        if not listing.complete:
            self.limits.append(
                f"only the first {MAX_CLUSTER_OBJECTS} {resource} of the cluster were searched"
            )
            self.search_gaps.append(self.limits[-1])
        return listing.objects


def is_cron_job_run(workload: KubeObject) -> bool:
    return workload.controller is not None and workload.controller[0] == "CronJob"
