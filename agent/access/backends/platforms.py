"""Determines which platforms are connected for the user of a conversation."""

from __future__ import annotations

from contextlib import suppress

from pydantic import JsonValue

from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.platforms.custom_resources import ENDPOINT_KINDS, RUN_KINDS, find_installed_kinds
from interlock.tools.sources.platforms.settings import KINDS
from interlock.tools.sources.platforms.sources import Platforms
from interlock.tools.tool import Args, Context, Result, Tool

TOOL_BY_SHAPE = {
    "runs": "platform_runs",
    "versions": "platform_versions",
    "endpoints": "platform_endpoints",
    "costs": "platform_cost",
    "clusters": "platform_clusters",
    "tables": "platform_tables",
}
"""The name of the tool that reads each shape (type) of platform data."""


def collect_readable_shapes(tool_runner: ToolRunner) -> set[str]:
    """Return the shapes of the platforms that the principal may read, and of those in the default cluster.

    No platform is queried.
    """
    platforms = tool_runner.get_backend(Platforms)
    shapes: set[str] = set()
    for platform in platforms.readable if platforms else ():
        shapes.update(platform.shapes)
    with suppress(InterlockError):
        if tool_runner.cluster_names and not tool_runner.unreachable_clusters:
            cluster = tool_runner.get_cluster_reader()
            if find_installed_kinds(cluster, RUN_KINDS):
                shapes.add("runs")
            if find_installed_kinds(cluster, ENDPOINT_KINDS):
                shapes.add("endpoints")
    return shapes


class ConnectedPlatformsTool(Tool[Args]):
    """A tool that shows the `source` name of each platform that the user may read. Models never call it."""

    name = "platforms_connected"
    title = "List the connected platforms"
    description = "The platforms of the settings."
    systems = ("settings",)
    args = Args

    def __init__(self, platforms: Platforms) -> None:
        connected_names = ", ".join(f"{platform.name} ({platform.title})" for platform in platforms.readable)
        unconnected_kinds = ", ".join(
            kind for kind in KINDS.built_in_kinds if kind not in connected_names.lower().replace(" ", "")
        )
        lines: list[JsonValue] = [
            f"Connected outside the cluster, by `source`: {connected_names}.",
            f"Not connected, so they cannot be read: {unconnected_kinds}, and any other platform.",
        ]
        self.result = Result("document", "", lines)

    def run(self, args: Args, context: Context) -> Result:
        """Return the lists of connected and unconnected platforms."""
        return self.result

    def render_text(self, data: JsonValue) -> str:
        """Render the result with one sentence per line."""
        return "\n".join(map(str, data)) if isinstance(data, list) else ""


def build_connected_platforms_evidence(tool_runner: ToolRunner) -> tuple[Evidence, ...]:
    """Return the list of connected platforms as evidence, so that a statement such as "Jenkins is not
    connected" can cite it.

    Return nothing if no platform is connected.
    """
    platforms = tool_runner.get_backend(Platforms)
    tool = ConnectedPlatformsTool(platforms) if platforms and platforms.readable else None
    return (tool_runner.store_user_input_as_evidence(tool, tool.result),) if tool else ()
