"""A cluster reader that reports the namespaces of everything it returns, and its gaps, whichever tool asks.

A result of a type that this module does not know counts as data of every namespace.
"""

from __future__ import annotations

import inspect
import threading
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial
from typing import Any, Unpack, cast

from interlock.core.authorization import EVERY_NAMESPACE
from interlock.core.clusters.history_records import POD_LOGS, HistoryPage
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads, Listing, ListOptions
from interlock.core.clusters.tables import Table
from interlock.core.clusters.transport import Expired
from interlock.core.errors import Forbidden, Unreachable
from interlock.core.evidence.gaps import report_failed_read, report_gap, report_successful_read
from interlock.core.evidence.provenance import (
    CLUSTER_PREFIX,
    POD_LOGS_DETAIL,
    Provenance,
    ReadLog,
    SourceRead,
)


class ObjectNames:
    """The names of the objects read to answer one question, with cluster and namespace. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._names: dict[SourceRead, set[str]] = {}

    def add_objects(self, source: str, objects: Iterable[KubeObject]) -> None:
        """Record the names of the objects that belong to a namespace."""
        with self._lock:
            for kube_object in objects:
                if kube_object.namespace:
                    location = SourceRead(source, kube_object.namespace)
                    self._names.setdefault(location, set()).add(kube_object.name)

    def add_names(self, other: ObjectNames) -> None:
        with self._lock, other._lock:
            for location, names in other._names.items():
                self._names.setdefault(location, set()).update(names)

    def find_namespaces_by_name(self, candidate_names: set[str]) -> dict[str, set[SourceRead]]:
        """Map each candidate that is the name of an object to the namespaces that have such an object."""
        locations: dict[str, set[SourceRead]] = {}
        with self._lock:
            for location, names in self._names.items():
                for name in names & candidate_names:
                    locations.setdefault(name, set()).add(location)
        return locations


class _TrackingReader:
    def __init__(self, reader: ClusterReads, source: str, log: ReadLog, names: ObjectNames) -> None:
        self._reader, self._source, self._log, self._names = reader, source, log, names

    def __getattr__(self, name: str) -> Any:  # noqa: ANN401 - stands in for every method of the reader
        attribute = getattr(self._reader, name)
        return (
            self._wrap_with_read_tracking(name, attribute)
            if inspect.ismethod(attribute) or inspect.isfunction(attribute)
            else attribute
        )

    def list_and_report_matches(
        self, resource: str, is_match: Callable[[KubeObject], bool], options: ListOptions
    ) -> Listing:
        list_matches = partial(_list_matching_objects, self._reader, is_match=is_match, options=options)
        return cast(Listing, self._wrap_with_read_tracking("list_objects", list_matches)(resource))

    def _wrap_with_read_tracking(self, method_name: str, read: Callable[..., Any]) -> Callable[..., Any]:
        def read_and_report(*args: Any, **options: Any) -> Any:  # noqa: ANN401
            result = self._read_and_report_gaps(
                partial(read, *args, **options), repr((method_name, args, options))
            )
            if method_name == "logs":
                namespace = args[0] if args else options["namespace"]
                reads = {SourceRead(self._source, namespace, POD_LOGS_DETAIL)}
            elif isinstance(result, HistoryPage):
                reads = {
                    SourceRead(
                        self._source, record.namespace, POD_LOGS_DETAIL if record.resource == POD_LOGS else ""
                    )
                    for record in result.records
                }
            else:
                scope = args[1] if len(args) > 1 else options.get("namespace")
                namespaces = (
                    self._collect_result_namespaces(result, scope) if method_name != "version" else set()
                )
                reads = {SourceRead(self._source, namespace) for namespace in namespaces}
            self._log.add_provenance(Provenance((SourceRead(self._source), *reads)))
            return result

        return read_and_report

    def _read_and_report_gaps(self, read: Callable[[], object], request: str) -> object:
        """Record a failure above the caches, so that a remembered one is a gap of each call that meets it."""
        try:
            result = read()
        except Forbidden as error:
            report_gap(self._source, "restricted", error.message)
            raise
        except (Unreachable, Expired) as error:
            report_failed_read(self._source, "the cluster", error, request)
            raise
        report_successful_read(self._source, "the cluster", request)
        if isinstance(result, Listing | Table):
            for warning in result.warnings:
                report_gap(self._source, "restricted", warning)
        return result

    def _collect_result_namespaces(self, result: object, scope: str | None) -> set[str]:
        namespaces: set[str] = set()
        if isinstance(result, KubeObject):
            objects = [result]
            if result.kind == "Namespace":
                namespaces.add(result.name)
        elif isinstance(result, Listing):
            objects = list(result.objects)
        elif isinstance(result, Table):
            objects = [row.kube_object for row in result.rows if row.kube_object]
            if result.type.namespaced and len(objects) < len(result.rows):
                namespaces.add(scope or EVERY_NAMESPACE)
        else:
            return set() if result is None else {EVERY_NAMESPACE}
        objects = [kube_object for kube_object in objects if not _is_node_event(kube_object)]
        self._names.add_objects(self._source, objects)
        return namespaces | {kube_object.namespace for kube_object in objects}


def search_cluster_objects(
    reader: ClusterReads,
    resource: str,
    is_match: Callable[[KubeObject], bool],
    **options: Unpack[ListOptions],
) -> Listing:
    """Return the matching objects among the first `limit` of all namespaces.

    Only the namespaces of the matches count as read, as if the server had filtered. `is_match` must not keep
    what it sees.
    """
    if isinstance(reader, _TrackingReader):
        return reader.list_and_report_matches(resource, is_match, options)
    return _list_matching_objects(reader, resource, is_match, options)


def _list_matching_objects(
    reader: ClusterReads, resource: str, is_match: Callable[[KubeObject], bool], options: ListOptions
) -> Listing:
    listing = reader.list_objects(resource, **options)
    return replace(listing, objects=tuple(filter(is_match, listing.objects)), remaining_count=None)


def _is_node_event(kube_object: KubeObject) -> bool:
    """Return whether the object is an event about a node.

    The API server stores these events in `default`, but they are data of the node, which has no namespace.
    """
    return kube_object.namespace == "default" and kube_object.get_text("involvedObject", "kind") == "Node"


def track_cluster_reads(reader: ClusterReads, cluster: str, log: ReadLog, names: ObjectNames) -> ClusterReads:
    """Wrap `reader` so that it records its reads in `log`, and the names of returned objects in `names`."""
    return cast(ClusterReads, _TrackingReader(reader, CLUSTER_PREFIX + cluster, log, names))
