"""Assembles the MCP server of the local user. The runtime opens at the first call."""

from __future__ import annotations

import threading
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, ExitStack
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.agent.settings import AgentSettings
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.identity import local_principal
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.local.workspace import Workspace
from interlock.surfaces.mcp.plans import PlanReview
from interlock.surfaces.mcp.server import Server, build_server, list_configured_default_tools
from interlock.surfaces.mcp.settings import McpSettings
from interlock.surfaces.mcp.toolsets import CODE_TOOL_NAMES
from interlock.tools.registry import find_tool

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.approvals.client import ChangeClient
    from interlock.core.settings import Settings

RuntimeOpener = Callable[[tuple[Path, ...]], AbstractContextManager["Runtime"]]
"""A function that opens a runtime which also searches the given folders."""


class LocalSession:
    """The workspace and the runtime of one client. Without `open_runtime`, its server can only list."""

    def __init__(
        self,
        settings: Settings,
        open_runtime: RuntimeOpener | None = None,
        *,
        toolsets: Sequence[str] = (),
        is_replay: bool = False,
    ) -> None:
        self._settings = settings
        self._mcp_settings = settings.get_section(McpSettings)
        if toolsets:
            self._mcp_settings = self._mcp_settings.model_copy(update={"toolsets": tuple(toolsets)})
        self._open_runtime = open_runtime
        self._is_replay = is_replay
        self._workspace = Workspace()
        self._lock = threading.Lock()
        self._exit_stack = ExitStack()
        self._runtimes: dict[tuple[Path, ...], Runtime] = {}

    def build_server(self) -> Server:
        principal = replace(local_principal(), surface="mcp")
        question_seconds = self._settings.get_section(AgentSettings).read_seconds
        has_changes = self._settings.get_section(ApprovalsSettings).enabled
        tools = []
        if not self._is_replay:
            tools = [
                *list_configured_default_tools(self._settings),
                *map(find_tool, CODE_TOOL_NAMES),
                PlanReview(),
            ]
        return build_server(
            self._get_runtime,
            self._mcp_settings,
            identify=lambda _: McpCaller(
                principal, folders=self._workspace.folders, notes=self._settings.notes
            ),
            read_seconds=self._mcp_settings.resolve_read_timeout(question_seconds),
            change_client=self._get_change_client if has_changes else None,
            extra_default_tools=tools,
            middleware=[self._workspace.follow_roots],
        )

    def close(self) -> None:
        with self._lock:
            self._exit_stack.close()

    def _get_runtime(self) -> Runtime:
        """Return the runtime of the open folders. Earlier ones stay open, because calls may still use them."""
        assert self._open_runtime
        folders = self._workspace.folders if self._searches_workspace() else ()
        with self._lock:
            if folders not in self._runtimes:
                self._runtimes[folders] = self._exit_stack.enter_context(self._open_runtime(folders))
            return self._runtimes[folders]

    def _searches_workspace(self) -> bool:
        if self._mcp_settings.workspace is None:
            return not (self._settings.sources or self._is_replay)
        return self._mcp_settings.workspace

    def _get_change_client(self) -> ChangeClient | None:
        approvals = self._get_runtime().approvals
        return approvals.change_client if approvals else None
