"""Runs the watches of a service's clusters, which feed its cache and its history."""

from __future__ import annotations

import logging
import threading
from contextlib import ExitStack, closing, suppress

from interlock.agent.access.clusters.cache import CACHED_RESOURCES
from interlock.agent.setup.composition.services import Services
from interlock.core.cancellation import Stop, Stopped
from interlock.core.clock import SystemClock
from interlock.core.clusters.connect import build_cluster_transport
from interlock.core.clusters.directory import build_unknown_cluster_error
from interlock.core.clusters.discovery import Discovery
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.clusters.watch import ResourceWatcher
from interlock.core.errors import InterlockError
from interlock.core.history.settings import HistorySettings
from interlock.core.history.worker import HistoryWorker, list_history_resources
from interlock.core.messaging.work_queue import WorkQueue

_RECONNECT_SECONDS = 30.0
_log = logging.getLogger(__name__)


class ClusterWatches:
    """A background worker that watches each cluster with the service's own credential. Stop `queue` first.

    Raises UnknownName if `history.clusters` names a cluster that is not configured.
    """

    def __init__(self, services: Services, queue: WorkQueue) -> None:
        self._queue = queue
        self._services = services
        self._settings = services.settings.get_section(HistorySettings)
        self._stop = Stop()
        self._has_cache = services.settings.get_section(ClustersSettings).cache
        cluster_names = () if services.replay else services.clusters.names
        self._recorded_clusters = (
            (self._settings.clusters or cluster_names) if self._settings.enabled and cluster_names else ()
        )
        for name in self._recorded_clusters:
            if name not in cluster_names:
                raise build_unknown_cluster_error(name, cluster_names)
        self._threads = [
            threading.Thread(target=self._watch_until_stopped, args=(name,), name="cluster-watch")
            for name in cluster_names
            if self._has_cache or name in self._recorded_clusters
        ]

    def start(self) -> None:
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join()

    def _watch_until_stopped(self, cluster: str) -> None:
        with suppress(Stopped):
            while True:
                try:
                    self._watch_cluster(cluster)
                except InterlockError as error:
                    _log.warning("cannot watch cluster %s", cluster, extra={"error": error.message})
                self._stop.wait(_RECONNECT_SECONDS)

    def _watch_cluster(self, cluster: str) -> None:
        services, histories = self._services, self._services.clusters.histories
        if histories is None:
            return
        transport, _ = build_cluster_transport(
            cluster,
            histories.get_cluster_settings(cluster),
            services.settings.get_section(ClustersSettings),
            None,
            services.environment,
        )
        discovery, stop_watchers = Discovery(transport), Stop()
        cache_scopes = [(resource, "") for resource in CACHED_RESOURCES if self._has_cache]
        history_scopes = [
            (resource, namespace)
            for resource in list_history_resources(self._settings)
            for namespace in dict.fromkeys(self._settings.namespaces) or [""]
            if cluster in self._recorded_clusters
        ]
        watchers = {
            scope: ResourceWatcher(transport, discovery, *scope) for scope in {*cache_scopes, *history_scopes}
        }
        histories.cache_watchers.setdefault(cluster, {}).update(
            {scope[0]: watchers[scope] for scope in cache_scopes}
        )
        with closing(transport), ExitStack() as cleanup:
            for watcher in watchers.values():
                thread = threading.Thread(
                    target=watcher.run_until_stopped, args=(stop_watchers,), name="watch"
                )
                thread.start()
                cleanup.callback(thread.join)
            cleanup.callback(stop_watchers.set)
            if history_scopes:
                worker = HistoryWorker(
                    histories.resolve_storage_name(cluster), transport, [watchers[scope] for scope in history_scopes],
                    self._settings, services.store, services.audit, services.redactor, SystemClock(),
                )  # fmt: skip
                worker.join_queue(self._queue)
            while True:
                self._stop.wait(_RECONNECT_SECONDS)
