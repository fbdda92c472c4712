"""Records the real server's replies for `catalog`. As a program, it prints the shipped catalog."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Sequence
from contextlib import suppress

import anyio
from mcp.shared.memory import create_client_server_memory_streams
from mcp.shared.message import SessionMessage
from mcp_types import JSONRPCRequest, JSONRPCResponse

from interlock.agent.access.backends.platforms import TOOL_BY_SHAPE
from interlock.core.settings import Settings
from interlock.surfaces.mcp.local import handshake
from interlock.surfaces.mcp.local.catalog import Catalog, load_catalog, locate_plugin_tools
from interlock.surfaces.mcp.local.handshake import Message
from interlock.surfaces.mcp.local.session import LocalSession
from interlock.surfaces.mcp.server import Server, collect_toolset_prefixes
from interlock.tools.registry import load_all_tools
from interlock.tools.sources.platforms.settings import KINDS, PlatformsSettings
from interlock.tools.sources.platforms.sources import build_configured_platforms, load_platform_class

_LIST_METHODS = ("tools/list", "prompts/list", "resources/list", "resources/templates/list")


def record_handshake(server: Server) -> Message:
    """Return the replies. Of the modern revision's results, it keeps only the fields that differ."""
    client = {"name": "interlock", "version": "1"}
    opening = {"protocolVersion": handshake.LEGACY_REVISIONS[-1], "capabilities": {}, "clientInfo": client}
    envelope = {"protocolVersion": handshake.MODERN_REVISION, "clientCapabilities": {}, "clientInfo": client}
    meta = {handshake.META_PREFIX + name: value for name, value in envelope.items()}
    legacy = anyio.run(_collect_results, server, ("initialize", *_LIST_METHODS), opening)
    modern = anyio.run(_collect_results, server, ("server/discover", *_LIST_METHODS), {"_meta": meta})
    if legacy["tools/list"]["tools"] == modern["tools/list"]["tools"]:
        # `handshake` can derive the legacy order of keys from this one, but not the reverse.
        legacy["tools/list"]["tools"] = modern["tools/list"]["tools"]
    for method in _LIST_METHODS:
        modern[method] = {
            key: value for key, value in modern[method].items() if legacy[method].get(key) != value
        }
    return {"legacy": legacy, "modern": modern}


def record_catalog() -> Catalog:
    replies_without_changes, _ = _record_all_toolsets(Settings({}))
    replies_with_changes, tools = _record_all_toolsets(Settings({"approvals": {"enabled": True}}))
    tools_by_platform = {}
    for kind in KINDS.built_in_kinds:
        shapes = load_platform_class(kind).shapes
        tools_by_platform[kind] = [tool for shape, tool in TOOL_BY_SHAPE.items() if shape in shapes]
    return Catalog(
        replies_without_changes=replies_without_changes,
        replies_with_changes=replies_with_changes,
        tools=tools,
        registry_names=list(load_all_tools()),
        prefixes_by_toolset=collect_toolset_prefixes(),
        tools_by_platform=tools_by_platform,
    )


def save_plugin_tools(settings: Settings) -> None:
    """Save the tools of connectors and platform plug-ins for the next start, if the cache can be written."""
    catalog = load_catalog()
    path = locate_plugin_tools(settings, catalog)
    if path is None:
        return
    _, tools = _record_all_toolsets(settings)
    names = tools.keys() - catalog["tools"].keys()
    for platform in build_configured_platforms(settings.get_section(PlatformsSettings), {}):
        kind = settings.get_raw_value("platforms", "sources", platform.name, "kind")
        if kind not in KINDS.built_in_kinds:
            names.update(tool for shape, tool in TOOL_BY_SHAPE.items() if shape in platform.shapes)
    temporary_path = path.with_suffix(f".{os.getpid()}")
    with suppress(OSError):
        path.parent.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        path.parent.mkdir(mode=0o700, exist_ok=True)
        temporary_path.write_text(json.dumps([tools[name] for name in sorted(names)]))
        temporary_path.replace(path)


def _record_all_toolsets(settings: Settings) -> tuple[Message, dict[str, Message]]:
    """Return the replies without the tools, and the tools by name."""
    replies = record_handshake(LocalSession(settings, toolsets=["all"]).build_server())
    tools = replies["legacy"]["tools/list"].pop("tools")
    return replies, {tool["name"]: tool for tool in tools}


async def _collect_results(server: Server, methods: Sequence[str], params: Message) -> Message:
    results = {}
    async with (
        create_client_server_memory_streams() as ((replies, requests), server_streams),
        anyio.create_task_group() as tasks,
    ):
        tasks.start_soon(server.serve_streams, *server_streams)
        for method in methods:
            await requests.send(
                SessionMessage(JSONRPCRequest(jsonrpc="2.0", id=method, method=method, params=params))
            )
            reply = await replies.receive()
            assert isinstance(reply, SessionMessage) and isinstance(reply.message, JSONRPCResponse)
            results[method] = reply.message.result
        await requests.aclose()
    return results


if __name__ == "__main__":
    sys.stdout.write(json.dumps(record_catalog(), indent=1) + "\n")
