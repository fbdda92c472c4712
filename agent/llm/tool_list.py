"""Shortens the list of tools for a model that cannot take all, and finds the tool of each call.

The short list is as fixed as the whole one. Its last tool calls the others by name, so none is lost, and each
call still passes the tool runner.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from typing import Any

from langchain.agents.middleware import AgentMiddleware
from langchain_core.messages import ToolCall, ToolMessage
from langchain_core.tools import BaseTool, StructuredTool
from langgraph.prebuilt.tool_node import ToolCallRequest
from langgraph.types import Command

from interlock.agent.llm.schemas import decode_json_text

INDIRECT_TOOL = "call_tool"
_MAIN_TOOLS = (
    "investigate",
    "runbook_search", "runbook_read", "kubernetes_get", "kubernetes_list", "log_search", "request_change",
    "offer_fix", "iac_grep", "iac_read", "recent_changes", "evidence_read", "pod_logs", "iac_draft", "iac_values",
    "kubernetes_fields", "sql_query", "kubernetes_query", "metrics_measure", "metrics_query",
)  # fmt: skip
"""A short list keeps these first: most questions need them, or their arguments need a description."""

ToolHandler = Callable[[ToolCallRequest], ToolMessage | Command[Any]]


def shorten_tool_list(tools: Sequence[BaseTool], max_count: int) -> list[BaseTool]:
    """Return at most `max_count` tools, through which all of `tools` can be called."""
    if len(tools) <= max_count:
        return list(tools)
    rank_by_name = {name: rank for rank, name in enumerate(_MAIN_TOOLS)}
    ranked_tools = sorted(tools, key=lambda tool: rank_by_name.get(tool.name, len(rank_by_name)))
    direct_count = max_count - 1
    return [*ranked_tools[:direct_count], _build_indirect_tool(ranked_tools[direct_count:])]


def _build_indirect_tool(tools: Sequence[BaseTool]) -> BaseTool:
    signatures = "\n".join(f"{tool.name}({', '.join(tool.args)})" for tool in tools)
    properties = {
        "name": {"type": "string", "description": f"the name of one of these:\n{signatures}"},
        "arguments": {"type": "object"},
    }
    return StructuredTool(
        name=INDIRECT_TOOL,
        description="Calls a further tool. Without `arguments`, it only explains that tool.",
        args_schema={"type": "object", "properties": properties, "required": ["name"]},
    )


class ToolLookup(AgentMiddleware):
    """Runs any of the tools, whether the model calls it directly or by name."""

    def __init__(self, tools: Sequence[BaseTool]) -> None:
        self._tools_by_name = {tool.name: tool for tool in tools}

    def wrap_tool_call(self, request: ToolCallRequest, handler: ToolHandler) -> ToolMessage | Command[Any]:
        """Pass the call on with its tool."""
        if request.tool_call["name"] == INDIRECT_TOOL:
            return self._call_by_name(request, handler)
        tool = self._tools_by_name.get(request.tool_call["name"])
        return handler(request.override(tool=tool) if tool else request)

    def _call_by_name(self, request: ToolCallRequest, handler: ToolHandler) -> ToolMessage | Command[Any]:
        call = request.tool_call
        tool = self._tools_by_name.get(str(call["args"].get("name")))
        if tool is None:
            error_text = "error: `name` must be the name of a listed tool, without its arguments"
            return ToolMessage(error_text, name=INDIRECT_TOOL, tool_call_id=call["id"], status="error")
        arguments = decode_json_text(call["args"].get("arguments"), {"type": "object"})
        if not isinstance(arguments, dict):
            manual = f"Not run. {tool.description}\nSend `arguments` as: {json.dumps(tool.args_schema)}"
            return ToolMessage(manual, name=INDIRECT_TOOL, tool_call_id=call["id"])
        direct_call = ToolCall(name=tool.name, args=arguments, id=call["id"], type="tool_call")
        reply = handler(request.override(tool=tool, tool_call=direct_call))
        if isinstance(reply, ToolMessage):
            reply.name = INDIRECT_TOOL  # Gemini matches a result to its call by name.
        return reply
