"""Connects to the clusters that are configured for changes, and provides their credentials.

These connections only read and preview; the executor writes. Alertmanager is also only read here; the mutator
writes to it.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Protocol

from pydantic import JsonValue

from interlock.approvals.clusters.access_review import (
    AccessReviewer,
    NamespaceAccessReviewer,
    NoOpAccessReviewer,
    SubjectAccessReviewer,
)
from interlock.approvals.clusters.alert_confirmation import AlertConfirmation
from interlock.approvals.contract.context import ActionContext, OwnWrites, SilenceReads
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.approvals.pull_requests.repositories import Forges
from interlock.approvals.settings import ApprovalsSettings, ChangesCluster, CredentialSettings
from interlock.core.clock import Clock
from interlock.core.clusters.connect import resolve_cluster_endpoint
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.namespace_fallback import PermittedTransport
from interlock.core.clusters.reader import ClusterReader, ClusterReads
from interlock.core.clusters.relations import ObjectRelations
from interlock.core.clusters.settings import ClusterSettings, ClustersSettings
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import BadInput, UnknownName, Unreachable
from interlock.core.formats.json_view import parse_json_or_none
from interlock.core.http.outbound import OutboundClient, build_bearer_header, format_url_for_display
from interlock.core.policy.change_rules import ChangeSwitches

ObjectRelationsFactory = Callable[[Callable[[str], ClusterReads]], ObjectRelations]
"""Builds `ObjectRelations` from a function that returns the reader for a cluster name."""


@dataclass(frozen=True)
class ClusterConnection:
    """The connection to one cluster.

    A recording has no previewer, and a change that was previewed on a recording can never be executed.
    """

    context: ActionContext
    access_reviewer: AccessReviewer
    previewer: Previewer | None
    alert_confirmation: AlertConfirmation | None = None
    build_relations: Callable[[ClusterReads], ObjectRelations] | None = None
    """Returns relations that read this cluster through another reader."""

    def apply_switches(self, switches: ChangeSwitches) -> ClusterConnection:
        """Return the connection with a context that rates changes as the policy says."""
        return replace(self, context=self.context.apply_switches(switches))


class ClusterConnector(Protocol):
    """Opens connections to the clusters that are configured for changes."""

    def open_connection(self, cluster: str) -> ClusterConnection:
        """Return a connection to the cluster. Each caller reads fresh data through it.

        Raises UnknownName if the cluster is not configured for changes. Raises Unreachable or BadInput if the
        cluster cannot be reached or used.
        """


@dataclass
class ConfiguredConnector:
    """A connector that opens the clients of each configured cluster once and reuses them."""

    settings: ApprovalsSettings
    clusters: ClustersSettings
    environment: Mapping[str, str]
    clock: Clock
    relations_factory: ObjectRelationsFactory
    recordings: Mapping[str, Callable[[], ClusterReads]] = field(default_factory=dict)
    """Recordings by name. A change that was previewed on a recording is never executed."""
    code: bool = True
    """Whether object relations are also looked up in the configured code."""
    forges: Forges | None = None
    own_writes: OwnWrites | None = None

    def __post_init__(self) -> None:
        """Create the empty client cache. No connection is opened yet."""
        self._lock = threading.Lock()
        self._clients: dict[str, tuple[ClusterReader, ClusterPreviewer, HttpTransport]] = {}

    def open_connection(self, cluster: str) -> ClusterConnection:
        relations = self.relations_factory(self._get_cluster_reader)
        if cluster in self.recordings:
            context = ActionContext(self.clock, relations, self.recordings[cluster](), code=self.code)
            return ClusterConnection(context.with_grants(self.settings), NoOpAccessReviewer(), None)
        reader, previewer, transport = self._get_or_create_clients(cluster)
        site = GitOpsSite.from_settings(reader, self.clusters.named.get(cluster), self._get_cluster_reader)
        context = ActionContext(
            self.clock, relations, reader, self._build_alertmanager_reader(), self.code, self.forges, site
        )
        context = replace(context, own_writes=self.own_writes).with_grants(self.settings)
        access_reviewer = self._build_access_reviewer(cluster, transport)
        if namespaces := self._require_cluster_settings(cluster).namespaces:
            access_reviewer = NamespaceAccessReviewer(namespaces, access_reviewer)
        return ClusterConnection(
            context,
            access_reviewer,
            previewer,
            self._build_alert_confirmation(cluster, context.alertmanager_reader),
            build_relations=lambda own_reader: self.relations_factory(
                lambda name: own_reader if name == cluster else self._get_cluster_reader(name)
            ),
        )

    def build_write_endpoint(self, cluster: str) -> Endpoint:
        """Return the endpoint that the executor uses to write to the cluster.

        Raises BadInput if the cluster has no write credential.
        """
        write_credential = self._require_cluster_settings(cluster).write
        if write_credential is None:
            raise BadInput(
                f"{cluster} has no credential for changes", hint=f"set approvals.clusters.{cluster}.write"
            )
        return self._build_endpoint(cluster, write_credential)

    def build_read_endpoint(self, cluster: str) -> Endpoint:
        """Return the endpoint that is used to read the cluster."""
        cluster_settings = self._require_cluster_settings(cluster)
        read_credential = cluster_settings.read or cluster_settings.preview or cluster_settings.write
        assert read_credential is not None
        return self._build_endpoint(cluster, read_credential)

    def build_alertmanager_endpoint(self) -> Endpoint | None:
        """Return the endpoint at which the executor creates silences, or None if no Alertmanager is
        configured.
        """
        alertmanager_settings = self.settings.alertmanager
        token = (
            alertmanager_settings.token.get_secret_value()
            if alertmanager_settings and alertmanager_settings.token
            else None
        )
        return Endpoint(alertmanager_settings.url, token=token) if alertmanager_settings else None

    def close(self) -> None:
        """Close the connections."""
        for reader, previewer, transport in self._clients.values():
            reader.close()
            previewer.close()
            transport.close()

    def _require_cluster_settings(self, cluster: str) -> ChangesCluster:
        configured_clusters = self.settings.clusters
        if cluster not in configured_clusters:
            raise UnknownName(
                "cluster for changes",
                cluster,
                configured_clusters,
                fallback_hint=f"set approvals.clusters.{cluster}",
            )
        return configured_clusters[cluster]

    def _get_or_create_clients(self, cluster: str) -> tuple[ClusterReader, ClusterPreviewer, HttpTransport]:
        with self._lock:
            if cluster not in self._clients:
                cluster_settings = self._require_cluster_settings(cluster)
                preview_credential = cluster_settings.preview or cluster_settings.write
                assert preview_credential is not None
                preview_endpoint = self._build_endpoint(cluster, preview_credential)
                read_endpoint = self.build_read_endpoint(cluster)
                timeout_seconds = self.clusters.timeout_seconds
                reader = ClusterReader(
                    cluster, PermittedTransport(HttpTransport(read_endpoint, seconds=timeout_seconds))
                )
                self._clients[cluster] = (
                    reader,
                    ClusterPreviewer(preview_endpoint, edits=self.settings.edits.select_cluster(cluster)),
                    HttpTransport(read_endpoint, seconds=timeout_seconds),
                )
            return self._clients[cluster]

    def _get_cluster_reader(self, cluster: str) -> ClusterReads:
        if cluster in self.recordings:
            return self.recordings[cluster]()
        return self._get_or_create_clients(cluster)[0]

    def _build_access_reviewer(self, cluster: str, transport: HttpTransport) -> AccessReviewer:
        if self._require_cluster_settings(cluster).rights == "policy":
            return NoOpAccessReviewer()
        cluster_settings = self.clusters.named.get(cluster)
        return SubjectAccessReviewer(transport.review, cluster_settings.users if cluster_settings else {})

    def _build_alert_confirmation(
        self, cluster: str, alertmanager: SilenceReads | None
    ) -> AlertConfirmation | None:
        if alertmanager is None:
            return None
        default_clusters = {self.clusters.default} if self.clusters.default else {*self.settings.clusters}
        return AlertConfirmation(
            alertmanager, cluster, is_default_cluster=default_clusters == {cluster}, clusters=self.clusters
        )

    def _build_alertmanager_reader(self) -> SilenceReads | None:
        alertmanager_settings = self.settings.alertmanager
        if alertmanager_settings is None:
            return None
        headers = build_bearer_header(alertmanager_settings.token)
        allow_plain_http = alertmanager_settings.plain_http and not headers
        return AlertmanagerReads(
            alertmanager_settings.url, headers=headers, allow_plain_http=allow_plain_http
        )

    def _build_endpoint(self, cluster: str, credential: CredentialSettings) -> Endpoint:
        cluster_settings = ClusterSettings(**credential.model_dump())
        return resolve_cluster_endpoint(
            cluster, cluster_settings, self.clusters.exec_plugins, self.environment
        )[0]


class AlertmanagerReads:
    """Reads silences and alerts from Alertmanager."""

    def __init__(
        self,
        url: str,
        *,
        headers: Mapping[str, str] | None = None,
        seconds: float = 10.0,
        allow_plain_http: bool = False,
    ) -> None:
        self._url = url.rstrip("/")
        self._outbound = OutboundClient(
            headers=headers, timeout_seconds=seconds, max_attempts=2, allow_plain_http=allow_plain_http
        )

    def list_silences(self) -> Sequence[Mapping[str, JsonValue]]:
        """Return every silence that Alertmanager stores."""
        return self._fetch_json_list("/api/v2/silences")

    def list_alerts(self) -> Sequence[Mapping[str, JsonValue]]:
        """Return Alertmanager's current alerts."""
        return self._fetch_json_list("/api/v2/alerts")

    def _fetch_json_list(self, path: str) -> list[dict[str, JsonValue]]:
        response = parse_json_or_none(self._outbound.get(self._url + path))
        if not isinstance(response, list):
            raise Unreachable(f"{format_url_for_display(self._url)} does not answer as an Alertmanager")
        return [element for element in response if isinstance(element, dict)]
