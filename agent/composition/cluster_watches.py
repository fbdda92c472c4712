"""Runs the watches of a service's clusters, and records their history."""

from __future__ import annotations

import logging
import threading
from contextlib import ExitStack, closing, suppress

from interlock.agent.composition.services import Services
from interlock.core.cancellation import Stop, Stopped
from interlock.core.clock import SystemClock
from interlock.core.clusters.connect import build_cluster_transport, build_unknown_cluster_error
from interlock.core.clusters.discovery import Discovery
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.clusters.watch import ResourceWatcher
from interlock.core.errors import InterlockError
from interlock.core.history.settings import HistorySettings
from interlock.core.history.worker import HistoryWorker, list_history_resources

_RECONNECT_SECONDS = 30.0
_log = logging.getLogger(__name__)


class ClusterWatches:
    """A background worker that watches each cluster with the service's own credential.

    Raises UnknownName if `history.clusters` names a cluster that is not configured.
    """

    def __init__(self, services: Services) -> None:
        self._services = services
        self._settings = services.settings.get_section(HistorySettings)
        self._stop = Stop()
        cluster_names = () if services.replay or not self._settings.enabled else services.clusters.names
        for name in self._settings.clusters if cluster_names else ():
            if name not in cluster_names:
                raise build_unknown_cluster_error(name, cluster_names)
        self._threads = [
            threading.Thread(target=self._watch_until_stopped, args=(name,), name="cluster-watch")
            for name in cluster_names
            if not self._settings.clusters or name in self._settings.clusters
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
        watchers = [
            ResourceWatcher(transport, discovery, resource, namespace)
            for resource in list_history_resources(self._settings)
            for namespace in dict.fromkeys(self._settings.namespaces) or [""]
        ]
        with closing(transport), ExitStack() as cleanup:
            worker = HistoryWorker(
                histories.resolve_storage_name(cluster), transport, watchers, self._settings,
                services.store, services.audit, services.redactor, SystemClock(),
            )  # fmt: skip
            for watcher in watchers:
                thread = threading.Thread(
                    target=watcher.run_until_stopped, args=(stop_watchers,), name="watch"
                )
                thread.start()
                cleanup.callback(thread.join)
            cleanup.callback(stop_watchers.set)
            worker.start()
            cleanup.callback(worker.stop)
            while True:
                self._stop.wait(_RECONNECT_SECONDS)
