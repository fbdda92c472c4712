"""Builds a `ClusterReader` from a URL, a kubeconfig context or the pod that Interlock runs in.

No request is sent yet.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING

from interlock.core.clock import Clock, SystemClock
from interlock.core.clusters.auth.contexts import build_context_endpoint
from interlock.core.clusters.auth.credentials import build_in_cluster_endpoint, read_own_pod_namespace
from interlock.core.clusters.auth.impersonate import resolve_impersonated_user
from interlock.core.clusters.auth.kubeconfig import locate_kubeconfig
from interlock.core.clusters.namespace_fallback import PermittedTransport
from interlock.core.clusters.policy_transport import TransportWrapper, leave_transport_unwrapped
from interlock.core.clusters.reader import ClusterReader
from interlock.core.clusters.settings import ClusterSettings, ClustersSettings
from interlock.core.clusters.time_limits import TimeLimitedTransport
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import BadInput
from interlock.core.identity import Principal

if TYPE_CHECKING:
    from interlock.core.clusters.http import HttpTransport

CURRENT_CLUSTER_NAME = "current"
"""The name of the only cluster if none is configured. It stands for the current context of the kubeconfig."""


def get_configured_clusters(
    settings: ClustersSettings, environment: Mapping[str, str]
) -> dict[str, ClusterSettings]:
    """Return the settings of each cluster by name.

    If none is configured, return one cluster named `current`, provided that kubectl would find one. kubectl
    tries the kubeconfig's current context, then the pod's own cluster, then $KUBERNETES_MASTER.
    """
    if settings.named:
        return settings.named
    has_default_cluster = (
        locate_kubeconfig("", environment).has_any_file()
        or build_in_cluster_endpoint(environment, SystemClock()) is not None
        or environment.get("KUBERNETES_MASTER")
    )
    return {CURRENT_CLUSTER_NAME: ClusterSettings()} if has_default_cluster else {}


def build_cluster_reader(
    name: str,
    cluster_settings: ClusterSettings,
    settings: ClustersSettings,
    *,
    principal: Principal,
    environment: Mapping[str, str],
    wrap_transport: TransportWrapper = leave_transport_unwrapped,
) -> ClusterReader:
    """Build a reader for the cluster that `cluster_settings` describes.

    It reads through the transport that `wrap_transport` returns, and impersonates `principal` if the
    cluster's `impersonate` setting is on.

    Raises BadInput if the URL or the kubeconfig is unusable; the message says which. Raises PolicyDenied if
    the kubeconfig needs an unlisted credential plugin, or if the principal may not be impersonated.
    """
    transport, default_namespace = build_cluster_transport(
        name, cluster_settings, settings, principal, environment
    )
    namespaces = [*cluster_settings.namespaces, *([default_namespace] if default_namespace else [])]
    context_name = ""
    if not settings.named and cluster_settings == ClusterSettings():
        context_name = locate_kubeconfig("", environment).load_context().name
    return ClusterReader(
        name,
        TimeLimitedTransport(PermittedTransport(wrap_transport(transport), namespaces), name),
        context_name,
    )


def build_cluster_transport(
    name: str,
    cluster_settings: ClusterSettings,
    settings: ClustersSettings,
    principal: Principal | None,
    environment: Mapping[str, str],
) -> tuple[HttpTransport, str]:
    """Build a cluster's transport without any policy, and return it with the default namespace.

    Without a principal nobody is impersonated. Raises what `build_cluster_reader` raises.
    """
    # Reject a principal who may not be impersonated before any credential plugin starts.
    impersonation = (
        resolve_impersonated_user(principal, cluster_settings.users)
        if principal and cluster_settings.impersonate
        else None
    )
    endpoint, default_namespace = resolve_cluster_endpoint(
        name, cluster_settings, settings.exec_plugins, environment
    )
    if impersonation:
        endpoint = replace(endpoint, impersonate=impersonation, impersonate_more=())
    return _open_http_transport(endpoint, settings.timeout_seconds), default_namespace


def build_cluster_reader_from_url(
    name: str,
    url: str,
    *,
    timeout_seconds: float = 10.0,
    wrap_transport: TransportWrapper = leave_transport_unwrapped,
) -> ClusterReader:
    """Build a reader without credentials for the Kubernetes API at `url`, such as a replay or a local proxy."""
    transport = _open_http_transport(_build_anonymous_endpoint(url), timeout_seconds)
    return ClusterReader(name, TimeLimitedTransport(PermittedTransport(wrap_transport(transport)), name))


def resolve_cluster_endpoint(
    name: str,
    cluster_settings: ClusterSettings,
    allowed_plugins: Collection[str],
    environment: Mapping[str, str],
    clock: Clock | None = None,
) -> tuple[Endpoint, str]:
    """Return a cluster's endpoint with its credentials, and its default namespace (empty if none is set).

    As in kubectl, the kubeconfig's current context takes precedence over the pod's own cluster.

    Raises BadInput if the URL or the kubeconfig is unusable. Raises PolicyDenied if the kubeconfig needs an
    unlisted credential plugin.
    """
    clock = clock or SystemClock()
    if cluster_settings.eks or cluster_settings.aks:
        from interlock.core.clusters.auth.cloud_identity import build_cloud_endpoint

        return build_cloud_endpoint(cluster_settings, environment, clock), ""
    if cluster_settings.url:
        return _build_anonymous_endpoint(cluster_settings.url), ""
    if cluster_settings.in_cluster:
        pod_endpoint = build_in_cluster_endpoint(environment, clock)
        if pod_endpoint is None:
            raise BadInput(f"cluster {name!r} is set to in_cluster, but this process runs in none")
        return pod_endpoint, read_own_pod_namespace(environment)
    config = locate_kubeconfig(cluster_settings.kubeconfig, environment)
    context = config.load_context(cluster_settings.context)
    if (
        not cluster_settings.context
        and not context.cluster.get_text("server")
        and (pod_endpoint := build_in_cluster_endpoint(environment, clock))
    ):
        return pod_endpoint, context.namespace or read_own_pod_namespace(environment)
    return build_context_endpoint(context, config, allowed_plugins, environment, clock), context.namespace


def _build_anonymous_endpoint(url: str) -> Endpoint:
    if not url.startswith(("http://", "https://")):
        raise BadInput(f"{url!r} is not a cluster URL", hint="it starts with http:// or https://")
    return Endpoint(url)


def _open_http_transport(endpoint: Endpoint, timeout_seconds: float) -> HttpTransport:
    from interlock.core.clusters.http import HttpTransport  # a command that reads no cluster needs no httpx

    return HttpTransport(endpoint, seconds=timeout_seconds)
