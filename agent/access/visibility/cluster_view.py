"""Describes what a user may see of a cluster, so that users who see the same can share a result."""

from __future__ import annotations

from collections.abc import Hashable

from interlock.agent.access.visibility.audience import VisibilityServices
from interlock.core.authorization import EVERY_NAMESPACE
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, authorize
from interlock.tools.summaries import load_tool_summaries

_NAMESPACE_TOOLS = ("kubernetes_get", "pod_logs", "log_search")


def describe_cluster_view(runtime: VisibilityServices, reader: Principal, cluster: str) -> Hashable:
    """Return a value that is equal for readers whom the policy gives the same tools and namespaces.

    On a cluster that impersonates users, and if the namespaces cannot be listed, it is the reader's own.
    """

    def is_allowed(tool: str, namespace: str = "") -> bool:
        return authorize(runtime.policy, reader, AuthzRequest(tool, cluster, namespace=namespace)).allowed

    own_view = cluster, reader.sees_as
    cluster_settings = runtime.settings.get_section(ClustersSettings).named.get(cluster)
    if not cluster or (cluster_settings and cluster_settings.impersonate):
        return own_view
    allowed_tools = frozenset(filter(is_allowed, load_tool_summaries()))
    restricted_tools = [
        tool
        for tool in _NAMESPACE_TOOLS
        if runtime.policy.by_namespace and not is_allowed(tool, EVERY_NAMESPACE)
    ]
    try:
        namespaces = (
            runtime.clusters.get_reader(cluster, reader).list_metadata("namespaces").objects
            if restricted_tools
            else ()
        )
    except InterlockError:
        return own_view
    refusals = frozenset(
        (tool, namespace.name)
        for tool in restricted_tools
        for namespace in namespaces
        if not is_allowed(tool, namespace.name)
    )
    return cluster, allowed_tools, refusals
