"""Reaches a store inside a cluster through the service proxy of the cluster's API server.

Threat: the cluster's credential reaches another Service, the Kubernetes API, or a path that changes the store.

Mechanism: the settings fix one Service and port, which become the base of every URL. Only GET is sent, and only
to the paths that the store's client lists. The transport of cluster reads still refuses every proxy path.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from interlock.core.errors import UnknownName

if TYPE_CHECKING:
    from interlock.core.clusters.settings import ClustersSettings
    from interlock.core.connections.endpoint import Endpoint

_SERVICE_URL_PATTERN = re.compile(
    r"(?P<scheme>https?)://(?P<name>[a-z0-9-]{1,63})\.(?P<namespace>[a-z0-9-]{1,63})\.svc(?:\.cluster\.local)?"
    r"(?::(?P<port>[0-9]{1,5}))?(?P<prefix>(?:/[A-Za-z0-9_-]+)*)/?"
)
_DEFAULT_PORTS = {"http": "80", "https": "443"}


def build_proxy_path(service_url: str) -> str:
    """Return the API server's path for the URL of a Service. Raises ValueError for any other URL."""
    parts = _SERVICE_URL_PATTERN.fullmatch(service_url)
    if parts is None:
        raise ValueError("with via_cluster, write url as http://SERVICE.NAMESPACE.svc:PORT")
    port = parts["port"] or _DEFAULT_PORTS[parts["scheme"]]
    target = f"{parts['scheme']}:{parts['name']}:{port}".removeprefix("http:")
    return f"/api/v1/namespaces/{parts['namespace']}/services/{target}/proxy{parts['prefix']}"


@dataclass(frozen=True)
class ServiceProxy:
    """The route to one Service. `read_paths` is a pattern for the paths that may be read."""

    cluster: str
    service_url: str
    read_paths: str
    clusters: ClustersSettings = field(repr=False)
    environment: Mapping[str, str] = field(repr=False)

    def allows_request(self, method: str, request_target: str) -> bool:
        path = request_target.partition("?")[0]
        return method == "GET" and re.fullmatch(self.read_paths, path) is not None

    def resolve_endpoint(self) -> Endpoint:
        """Return the cluster's endpoint and login, with the Service as its base URL."""
        from interlock.core.clusters.connect import get_configured_clusters, resolve_cluster_endpoint

        clusters = get_configured_clusters(self.clusters, self.environment)
        if self.cluster not in clusters:
            raise UnknownName("cluster in via_cluster", self.cluster, clusters)
        endpoint, _ = resolve_cluster_endpoint(
            self.cluster, clusters[self.cluster], self.clusters.exec_plugins, self.environment
        )
        return replace(endpoint, url=endpoint.url.rstrip("/") + build_proxy_path(self.service_url))
