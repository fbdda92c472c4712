"""The base for MCP tools.

Each call checks the caller's scope and runs in a thread. Expected errors return advice, and the details of
unexpected errors are hidden.
"""

from __future__ import annotations

import logging
from abc import ABC, abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from mcp.server.mcpserver import Context
from mcp.server.mcpserver.tools import Tool as SdkTool
from mcp.server.mcpserver.utilities.func_metadata import ArgModelBase, FuncMetadata
from mcp_types import CallToolResult, ToolAnnotations
from pydantic import JsonValue

from interlock.core.cancellation import Stopped
from interlock.core.errors import InterlockError
from interlock.surfaces.mcp.caller import McpCaller, Scope, require_current_caller
from interlock.surfaces.mcp.results import build_error_result, convert_error_to_result
from interlock.surfaces.mcp.workers import ProgressCallback, Workers

log = logging.getLogger(__name__)
READ_ONLY_HINTS = ToolAnnotations(read_only_hint=True, open_world_hint=False)
Args = Mapping[str, "JsonValue"]


@dataclass(frozen=True)
class McpToolDescriptor:
    """The static description of a tool that clients receive."""

    name: str
    title: str
    description: str
    input_schema: dict[str, Any]
    output_schema: dict[str, Any]
    hints: ToolAnnotations = field(default_factory=lambda: READ_ONLY_HINTS)


class McpTool(ABC):
    """A tool that an MCP client can call."""

    descriptor: McpToolDescriptor
    scope: Scope = "read"

    @abstractmethod
    def call(self, caller: McpCaller, args: Args, report_progress: ProgressCallback) -> CallToolResult:
        """Run the tool. This is called in a worker thread, and raises errors from `core.errors`."""


class OfferedTool(SdkTool):
    """An adapter that lets the MCP SDK list and call an `McpTool`."""

    offer: Any
    workers: Any

    async def run(
        self, arguments: dict[str, Any], context: Context[Any, Any], convert_result: bool = False
    ) -> CallToolResult:
        """Handle one tool call. Errors become error results; only cancellation is raised."""
        mcp_tool: McpTool = self.offer
        workers: Workers = self.workers
        try:
            caller = require_current_caller(mcp_tool.scope)
            return await workers.run_job(
                lambda report_progress: mcp_tool.call(caller, arguments, report_progress),
                _build_progress_reporter(context),
            )
        except InterlockError as error:
            return convert_error_to_result(error)
        except Stopped:
            return build_error_result("this was ended before it was done")
        except Exception as error:
            log.error("%s failed inside: %s", self.name, type(error).__name__)
            return build_error_result("something failed inside", "see the server's log")


def build_sdk_tool(mcp_tool: McpTool, workers: Workers) -> OfferedTool:
    """Wrap an `McpTool` in the tool type of the MCP SDK."""
    descriptor = mcp_tool.descriptor
    return OfferedTool(
        fn=mcp_tool.call,
        name=descriptor.name,
        title=descriptor.title,
        description=descriptor.description,
        parameters=descriptor.input_schema,
        fn_metadata=FuncMetadata(arg_model=ArgModelBase, output_schema=descriptor.output_schema),
        is_async=True,
        context_kwarg=None,
        annotations=descriptor.hints,
        offer=mcp_tool,
        workers=workers,
    )


def _build_progress_reporter(context: Context[Any, Any]) -> Any:  # noqa: ANN401 - a workers.ProgressSender
    async def send_progress(step_count: float, message: str) -> None:
        await context.report_progress(step_count, None, message)

    return send_progress
