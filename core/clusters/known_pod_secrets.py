"""Keeps the secrets of a cluster's pods, so that every route hides the same ones.

Threat: a program logs another pod's password, or its log outlives the pod or the cluster's API.
Mechanism: what was read with a person's rights is kept in memory, and each of their calls hides all of it.
Guarantee: no secret of a pod that the person could not read decides what is hidden, so none can be guessed.
"""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Mapping, Sequence
from functools import partial

from interlock.core.cancellation import call_with_timeout, map_in_threads
from interlock.core.clusters.objects import KubeObject, cache_on_object
from interlock.core.clusters.pod_secrets import list_spellings
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import Forbidden, InterlockError, NotFound, NotServed, UnknownName
from interlock.core.evidence.gaps import discard_gaps
from interlock.core.redaction import Redactor
from interlock.core.redaction.guards import is_kubernetes_name

_SPEC_PATH_BY_RESOURCE = {
    "pods": ("spec",),
    "deployments.apps": ("spec", "template", "spec"),
    "statefulsets.apps": ("spec", "template", "spec"),
    "jobs.batch": ("spec", "template", "spec"),
    "cronjobs.batch": ("spec", "jobTemplate", "spec", "template", "spec"),
}
"""Pods, and the workloads that are often without one."""
_MAX_READ_CLUSTERS = 4
_MAX_FORMER_SPELLINGS = 10_000
_REFRESH_SECONDS = 60.0
_RETRY_SECONDS = 30.0
_FIRST_ANSWER_SECONDS = 5.0
"""Long enough for a credential plugin."""
_LATER_ANSWER_SECONDS = 2.0
_LIST_SECONDS = 20.0


class _ClusterSecrets:
    """The spellings of one cluster's secrets, in the order in which they were last seen."""

    def __init__(self) -> None:
        self.spellings: tuple[str, ...] = ()
        self.was_read = False
        self._names = ""
        self._lock = threading.Lock()
        self._refresh_at = -math.inf
        self._retry_at = -math.inf

    def refresh(
        self, clusters: Mapping[str, ClusterReads], name: str, namespace: str, *, is_up: bool
    ) -> None:
        """Read the namespace's pods, which can be new, and from time to time the whole cluster.

        A store is needed most when its cluster is down, so a failed read fails no search, and delays it little.
        """
        with self._lock, discard_gaps():
            if not is_up and time.monotonic() < self._retry_at:
                return
            try:
                if not is_up:
                    call_with_timeout(
                        _LATER_ANSWER_SECONDS if self.was_read else _FIRST_ANSWER_SECONDS,
                        lambda: _list_permitted_objects(clusters[name], "pods", namespace, limit=1),
                    )
                call_with_timeout(_LIST_SECONDS, lambda: self._read_secrets(clusters[name], namespace))
            except InterlockError, TimeoutError:
                self._retry_at = time.monotonic() + _RETRY_SECONDS

    def _read_secrets(self, reader: ClusterReads, namespace: str) -> None:
        is_due = time.monotonic() >= max(self._refresh_at, self._retry_at)
        pods = _list_permitted_objects(reader, "pods", namespace)
        objects = list(pods or ())
        try:
            for resource in _SPEC_PATH_BY_RESOURCE if is_due else ():
                objects += _list_permitted_objects(reader, resource, "") or ()
        finally:
            current_count = self._add_secrets(objects)
        if is_due:
            self.spellings = self.spellings[-current_count - _MAX_FORMER_SPELLINGS :]
            self._names = _join_names(objects)
            self._refresh_at = time.monotonic() + _REFRESH_SECONDS
        self.was_read |= pods is not None and self._refresh_at > -math.inf

    def _add_secrets(self, objects: Sequence[KubeObject]) -> int:
        """Return the number of spellings that the objects have."""
        # A variable such as DB_SECRET can name a workload. Hiding that name would make every result useless.
        names = f"{self._names}\n{_join_names(objects)}"
        spellings = set[str]().union(*map(_list_object_spellings, objects))
        spellings -= {text for text in spellings if is_kubernetes_name(text) and text in names}
        self.spellings = (*(text for text in self.spellings if text not in spellings), *sorted(spellings))
        return len(spellings)


def _join_names(objects: Sequence[KubeObject]) -> str:
    return "\n".join(f"{listed.namespace}\n{listed.name}" for listed in objects)


def _list_permitted_objects(
    reader: ClusterReads, resource: str, namespace: str, limit: int | None = None
) -> Sequence[KubeObject] | None:
    try:
        return reader.list_objects(resource, namespace or None, limit=limit).objects
    except Forbidden:
        return None
    except NotFound, NotServed, UnknownName:  # a recording need not have every kind
        return ()


@cache_on_object
def _list_object_spellings(kube_object: KubeObject) -> list[str]:
    path = _SPEC_PATH_BY_RESOURCE.get(kube_object.resource, ("spec",))
    return list_spellings(kube_object.get_child(*path), skips_names=True)


KnownPodSecrets = dict[str, _ClusterSecrets]
"""The secrets that were found with one person's rights, by cluster."""


class SharedPodSecrets:
    """Gives one call's redactor the known secrets, before the call reads what pods wrote."""

    def __init__(
        self,
        redactor: Redactor,
        clusters: Mapping[str, ClusterReads],
        default_cluster: str,
        known_secrets: KnownPodSecrets | None,
    ) -> None:
        self._redactor = redactor
        self._clusters = clusters
        self._default_cluster = default_cluster
        self._known_secrets = {} if known_secrets is None else known_secrets
        self._read_scopes: set[tuple[str, str]] = set()
        self._spellings: set[str] = set()
        self._lock = threading.Lock()

    def learn_secrets(self, namespace: str = "", cluster: str = "") -> None:
        """`cluster` has just answered. A store does not say its cluster, so all count, unless they are many."""
        names = [cluster or self._default_cluster]
        if not cluster and len(self._clusters) <= _MAX_READ_CLUSTERS:
            names = list(self._clusters)
        with self._lock:
            names = [
                name
                for name in names
                if name and self._read_scopes.isdisjoint({(name, ""), (name, namespace)})
            ]
            if not names:
                return
            refresh_cluster = partial(self._refresh_cluster, namespace=namespace, is_up=bool(cluster))
            map_in_threads(refresh_cluster, names, _MAX_READ_CLUSTERS)
            spellings = set[str]().union(*(known.spellings for known in tuple(self._known_secrets.values())))
            self._redactor.add_source_secrets(spellings - self._spellings)
            self._spellings |= spellings
            self._read_scopes.update((name, namespace) for name in names)

    def list_limits(self) -> tuple[str, ...]:
        """Return one line if the call needed the secrets of a cluster whose pods were never read."""
        names = sorted({name for name, _ in self._read_scopes if not self._known_secrets[name].was_read})
        if not names:
            return ()
        return (
            f"the secrets of the pods in cluster {', '.join(names)} could not be read, so a copy without a label is not hidden",
        )

    def _refresh_cluster(self, name: str, namespace: str, *, is_up: bool) -> None:
        known = self._known_secrets.setdefault(name, _ClusterSecrets())
        known.refresh(self._clusters, name, namespace, is_up=is_up)
