"""Derives the server's opening replies from the settings and a shipped catalog, without the SDK or pydantic.

Many clients list tools once and ignore `tools/list_changed`, so a guess could not be corrected later. Only code
knows the tools of connectors and platform plug-ins. Each start caches those, and until then the real server answers.
"""

from __future__ import annotations

import hashlib
import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, TypedDict

from interlock.core.settings_files import resolve_cache_dir
from interlock.surfaces.mcp.local.handshake import Message
from interlock.surfaces.mcp.toolsets import (
    CODE_TOOL_NAMES,
    STORE_TOOL_NAMES,
    TEAM_TOOL_NAME,
    has_named_store,
    list_connected_tool_names,
    list_raw_entries,
    lists_team_tool,
    select_tool_names,
)

if TYPE_CHECKING:
    from interlock.core.settings import Settings

CATALOG_FILE = Path(__file__).with_name("catalog.json")
_TRUE_VALUES = ("1", "1.0", "on", "t", "true", "y", "yes")  # as pydantic reads a boolean


class Catalog(TypedDict):
    """What `recording` took from the real server. The replies lack the tools."""

    replies_without_changes: Message
    replies_with_changes: Message
    tools: dict[str, Message]
    registry_names: list[str]
    prefixes_by_toolset: dict[str, list[str]]
    tools_by_platform: dict[str, list[str]]


def load_catalog() -> Catalog:
    catalog: Catalog = json.loads(CATALOG_FILE.read_bytes())
    return catalog


def derive_replies(
    settings: Settings, toolsets: Sequence[str] = (), *, is_replay: bool = False, notice: str = ""
) -> Message | None:
    """Return the results by revision and method, or None if only the real server knows them.

    `notice` leads the instructions.
    """
    catalog = load_catalog()
    tools = catalog["tools"]
    extra_names: set[str] = set()
    if not is_replay:
        plugin_tools = _read_plugin_tools(settings, catalog)
        if plugin_tools is None:
            return None
        tools = plugin_tools | tools
        extra_names = {*list_connected_tool_names(settings), *plugin_tools, *CODE_TOOL_NAMES, "plan_review"}
        for kind in _list_platform_kinds(settings):
            extra_names.update(catalog["tools_by_platform"].get(kind, ()))
    has_store = has_named_store(settings)
    if has_store:
        extra_names.update(STORE_TOOL_NAMES)
    toolsets = toolsets or _list_configured_toolsets(settings)
    read_names = select_tool_names(
        toolsets,
        registry_names=catalog["registry_names"],
        extra_default_names=extra_names,
        prefixes_by_toolset=catalog["prefixes_by_toolset"],
    )
    names = ["ask", "triage", *read_names, "more"]
    if lists_team_tool(toolsets, has_store=has_store):
        names.append(TEAM_TOOL_NAME)
    if {"feedback", "all"}.intersection(toolsets):
        names.append("feedback")
    replies = catalog["replies_without_changes"]
    if str(settings.get_raw_value("approvals", "enabled")).lower() in _TRUE_VALUES:
        names.append("request_change")
        replies = catalog["replies_with_changes"]
    replies["legacy"]["tools/list"]["tools"] = [tools[name] for name in names]
    if notice:
        for opening_reply in (replies["legacy"]["initialize"], replies["modern"]["server/discover"]):
            opening_reply["instructions"] = f"{notice} {opening_reply['instructions']}"
    return replies


def locate_plugin_tools(settings: Settings, catalog: Catalog) -> Path | None:
    """Return the cache file for the tools of connectors and platform plug-ins, or None if the settings have none.

    The file survives an upgrade, because released tools keep their names and arguments.
    """
    inputs = [settings.get_raw_value("connectors", "sources")]
    if _list_platform_kinds(settings) - catalog["tools_by_platform"].keys():
        inputs.append(settings.get_raw_value("platforms", "sources"))
    if not any(inputs):
        return None
    digest = hashlib.sha256(repr(inputs).encode()).hexdigest()
    return resolve_cache_dir(os.environ) / "mcp" / f"plugins-{digest[:32]}.json"


def _read_plugin_tools(settings: Settings, catalog: Catalog) -> dict[str, Message] | None:
    path = locate_plugin_tools(settings, catalog)
    if path is None:
        return {}
    try:
        return {tool["name"]: tool for tool in json.loads(path.read_bytes())}
    except OSError, ValueError, LookupError, TypeError:
        return None


def _list_platform_kinds(settings: Settings) -> set[str]:
    return {str(entry.get("kind")) for entry in list_raw_entries(settings, "platforms", "sources")}


def _list_configured_toolsets(settings: Settings) -> list[str]:
    toolsets = settings.get_raw_value("mcp", "toolsets")
    if isinstance(toolsets, list):
        return [str(toolset) for toolset in toolsets]
    return ["default"]
