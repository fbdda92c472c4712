"""Connects the history and the cache of each cluster to the readers of users."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING

from interlock.core.clock import SystemClock
from interlock.core.clusters.connect import build_cluster_transport, resolve_cluster_endpoint
from interlock.core.clusters.history_records import POD_LOGS, HistoryArchive, build_record_id
from interlock.core.clusters.read_rights import ReadRights
from interlock.core.clusters.reader import ClusterReader
from interlock.core.clusters.settings import ClusterSettings, ClustersSettings
from interlock.core.clusters.transport import Transport
from interlock.core.errors import BadInput, InterlockError, StoreFailed
from interlock.core.history.reader import HistoryReader
from interlock.core.history.store import HistoryStore, list_recorded_clusters
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, Policy, authorize
from interlock.core.settings import Settings
from interlock.core.store import Store
from interlock.replay.files.paths import read_regular_file
from interlock.replay.manifest import Replay

if TYPE_CHECKING:
    from interlock.core.clusters.http import HttpTransport
    from interlock.core.clusters.watch import ResourceWatcher


@dataclass
class ClusterHistories:
    """The histories and caches of a runtime's clusters. `url` is the address of the only cluster, if one was given.

    `cache_watchers` has, by cluster and resource, the watchers that a service is running for its cache.
    """

    settings: Settings
    store: Store
    policy: Policy
    environment: Mapping[str, str]
    replay: Replay | None = None
    url: str | None = None
    cache_watchers: dict[str, dict[str, ResourceWatcher]] = field(default_factory=dict)
    _rights: dict[tuple[str, object], tuple[HttpTransport, ReadRights]] = field(default_factory=dict)

    def get_cluster_settings(self, cluster: str) -> ClusterSettings:
        if self.url:
            return ClusterSettings(url=self.url)
        return self._clusters_settings.named.get(cluster) or ClusterSettings()

    def resolve_storage_name(self, cluster: str) -> str:
        """Return the name under which a cluster's history is stored.

        A cluster that the settings do not name is identified by its address, because the current context of a
        kubeconfig is another cluster tomorrow. Raises BadInput if the kubeconfig cannot be used.
        """
        if not self.url and cluster in self._clusters_settings.named:
            return cluster
        endpoint, _ = resolve_cluster_endpoint(
            cluster,
            self.get_cluster_settings(cluster),
            self._clusters_settings.exec_plugins,
            self.environment,
        )
        return f"at {build_record_id([endpoint.url.rstrip('/')])}"

    def find_archive(self, cluster: str) -> HistoryArchive | None:
        """Return a cluster's whole history, or None if it has none. No permission is checked."""
        if self.replay:
            return self._replay_archive
        try:
            recorded_clusters = list_recorded_clusters(self.store)
        except StoreFailed:
            return None
        if recorded_clusters and (storage_name := self.resolve_storage_name(cluster)) in recorded_clusters:
            return HistoryStore(self.store, storage_name)
        return None

    def has_archive(self, cluster: str) -> bool:
        try:
            return self.find_archive(cluster) is not None
        except InterlockError:
            return False

    def attach_history(self, reader: ClusterReader, principal: Principal) -> ClusterReader:
        """Return the principal's reader for one question, with the history that the principal may read."""
        archive = self.find_archive(reader.name)
        if archive is None:
            return reader
        rights = self._get_read_rights(reader.name, principal)
        decisions: dict[tuple[str, str], bool] = {}

        def can_read(resource: str, namespace: str) -> bool:
            tool = "pod_logs" if resource == POD_LOGS else "kubernetes_get"
            key = tool, namespace if self.policy.by_namespace else ""
            if key not in decisions:
                decisions[key] = authorize(
                    self.policy, principal, AuthzRequest(tool, reader.name, namespace=key[1])
                ).allowed
            return decisions[key] and (rights is None or rights.can_read(resource, namespace))

        return HistoryReader(reader, archive, can_read, self.replay.clock if self.replay else SystemClock())

    def attach_cache(self, transport: Transport, cluster: str, principal: Principal) -> Transport:
        """Return a transport that serves the principal's lists from the cluster's cache, if the settings ask for one."""
        if not self._clusters_settings.cache:
            return transport
        from interlock.agent.access.clusters.cache import CacheTransport

        rights = self._get_read_rights(cluster, principal)
        return CacheTransport(
            transport,
            self.cache_watchers.setdefault(cluster, {}),
            rights.can_read if rights else lambda _resource, _namespace: True,
        )

    def has_current_cache(self, cluster: str) -> bool:
        """Return whether the cluster's cache follows its Deployments. The other kinds fall back one by one."""
        watcher = self.cache_watchers.get(cluster, {}).get("deployments.apps")
        return self._clusters_settings.cache and watcher is not None and watcher.is_current

    def close(self) -> None:
        for transport, _ in self._rights.values():
            transport.close()

    @cached_property
    def _clusters_settings(self) -> ClustersSettings:
        return self.settings.get_section(ClustersSettings)

    @cached_property
    def _replay_archive(self) -> HistoryArchive | None:
        if self.replay is None or self.replay.history is None:
            return None
        from interlock.core.history.replay_file import ReplayHistory

        try:
            return ReplayHistory(self.replay.history, read_regular_file(self.replay.history))
        except OSError as error:
            raise BadInput(f"cannot read {self.replay.history}: {error.strerror}") from None

    def _get_read_rights(self, cluster: str, principal: Principal) -> ReadRights | None:
        """Return the principal's own rights, or None if everyone reads the cluster with one credential."""
        cluster_settings = self.get_cluster_settings(cluster)
        if self.replay or not cluster_settings.impersonate:
            return None
        key = cluster, principal.sees_as
        if key not in self._rights:
            transport, _ = build_cluster_transport(
                cluster, cluster_settings, self._clusters_settings, principal, self.environment
            )
            self._rights.setdefault(key, (transport, ReadRights(transport)))
        return self._rights[key][1]
