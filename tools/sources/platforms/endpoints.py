"""Implements the `platform_endpoints` tool.

It shows the versions that model endpoints serve and that Argo CD, Flux and Helm have deployed.
"""

from __future__ import annotations

from pydantic import Field

from interlock.core.evidence.model import Locator
from interlock.tools.sources.platforms.custom_resources import read_cluster_endpoints
from interlock.tools.sources.platforms.report import (
    PlatformArgs,
    PlatformTool,
    build_no_platform_error,
    build_platform_result,
    get_readable_platforms,
)
from interlock.tools.sources.platforms.sources import build_platform_locators, merge_platform_results
from interlock.tools.tool import Context, Result

_MAX_ENDPOINTS = 60


class EndpointsArgs(PlatformArgs):
    """Arguments that select the endpoints to list."""

    cluster: str = Field("", description="empty: the default cluster")


class PlatformEndpoints(PlatformTool[EndpointsArgs]):
    """The tool that lists endpoints and applications."""

    name = "platform_endpoints"
    title = "Model endpoints and GitOps applications"
    description = "Model endpoints, and applications of Argo CD, Flux and Helm: state, reason, and the version or commit that each serves. Those in trouble come first."
    args = EndpointsArgs

    def run(self, args: EndpointsArgs, context: Context) -> Result:
        """List the endpoints from the connected platforms and the cluster, with ready endpoints last."""
        platforms = get_readable_platforms(context)
        endpoint_platforms = platforms.find_platforms_providing("endpoints", args.source)
        in_cluster = None if args.source else read_cluster_endpoints(context, args.cluster)
        if not endpoint_platforms and in_cluster is None:
            raise build_no_platform_error("endpoints")
        fetched_endpoints = platforms.query_platforms_in_parallel(
            endpoint_platforms, lambda platform: platform.list_endpoints(args.name)
        )
        if in_cluster:
            fetched_endpoints = merge_platform_results([fetched_endpoints, in_cluster.listing])
        names = platforms.sort_names(endpoint.name for endpoint in fetched_endpoints.items)
        matching_names = set(platforms.match_names(args.name, names))
        endpoints = sorted(
            (endpoint for endpoint in fetched_endpoints.items if endpoint.name in matching_names),
            key=lambda endpoint: endpoint.state == "ready",
        )
        omitted_count = len(endpoints) - _MAX_ENDPOINTS
        limits = (
            *fetched_endpoints.limits,
            *([f"{omitted_count} more are left out: ask by name"] if omitted_count > 0 else []),
        )
        caption = (
            f"endpoints and applications named {args.name}" if args.name else "endpoints and applications"
        )
        all_locators: tuple[Locator, ...] = (
            *build_platform_locators(endpoint_platforms, caption),
            *(in_cluster.locators if in_cluster else ()),
        )
        return build_platform_result(
            caption, {"endpoints": endpoints[:_MAX_ENDPOINTS]}, names, limits, all_locators, context=context
        )


TOOL = PlatformEndpoints()
