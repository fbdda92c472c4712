"""Shortens the list of tools that a model is sent, and finds the tool of each call.

The short list is as fixed as the whole one. Its last tool calls the others by name, so none is lost, and each
call still passes the tool runner.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Mapping, Sequence
from itertools import accumulate
from typing import Any, cast

from langchain.agents.middleware import AgentMiddleware
from langchain_core.messages import ToolCall, ToolMessage
from langchain_core.tools import BaseTool, StructuredTool
from langgraph.prebuilt.tool_node import ToolCallRequest
from langgraph.types import Command

from interlock.agent.llm.schemas import Schema, decode_json_text
from interlock.core.text.wording import shorten_with_ellipsis

INDIRECT_TOOL = "call_tool"
_USUAL_TOOLS = ("investigate", "offer_fix", "request_change", "sql_query", "kubernetes_get", "log_search")
"""These are whole in the default list: most questions use them, and `request_change` lists the fixes' actions."""
_MAIN_TOOLS = (
    "investigate",
    "runbook_search", "runbook_read", "kubernetes_get", "kubernetes_list", "log_search", "request_change",
    "offer_fix", "iac_grep", "iac_read", "recent_changes", "evidence_read", "pod_logs", "iac_draft", "iac_values",
    "kubernetes_fields", "sql_query", "kubernetes_query", "metrics_measure", "metrics_query",
)  # fmt: skip
"""The order in which further tools are whole, and all tools of a list with a given length."""
_MAX_LIST_BYTES = 12_000
_BYTES_AROUND_TOOL = 66
_MAX_PURPOSE_CHARS = 300
_MARK_BY_TYPE = {"boolean": "?", "object": "{}"}

ToolHandler = Callable[[ToolCallRequest], ToolMessage | Command[Any]]


def shorten_tool_list(tools: Sequence[BaseTool], max_count: int | None) -> list[BaseTool]:
    """Return at most `max_count` tools, through which all of `tools` can be called.

    Without a count, the usual tools are whole, and as many others as fit `_MAX_LIST_BYTES`.
    """
    is_short = len(tools) <= max_count if max_count else _fits_list_size(tools)
    if is_short:
        return list(tools)
    order = _MAIN_TOOLS if max_count else (*_USUAL_TOOLS, *_MAIN_TOOLS)
    ranked_tools = sorted(
        tools, key=lambda tool: order.index(tool.name) if tool.name in order else len(order)
    )

    lines = [_format_tool_line(tool, has_purpose=not max_count) for tool in ranked_tools]

    def split_tools(whole_count: int) -> list[BaseTool]:
        indirect_tool = _build_indirect_tool(ranked_tools[whole_count:], lines[whole_count:])
        return [*ranked_tools[:whole_count], indirect_tool]

    if max_count:
        return split_tools(max_count - 1)
    whole_count = sum(tool.name in _USUAL_TOOLS for tool in tools)
    while _fits_list_size(split_tools(whole_count + 1)):
        whole_count += 1
    return split_tools(whole_count)


def list_callable_names(tools: Sequence[BaseTool]) -> list[str]:
    """Return the names of a list's tools, with those that it calls by name."""
    return [name for tool in tools for name in (tool.name, *(tool.metadata or {}).get("names", ()))]


def _fits_list_size(tools: Sequence[BaseTool]) -> bool:
    texts = (_dump_json([tool.name, tool.description, tool.args_schema]) for tool in tools)
    return all(
        size <= _MAX_LIST_BYTES for size in accumulate(len(text) + _BYTES_AROUND_TOOL for text in texts)
    )


def _dump_json(value: object) -> str:
    return json.dumps(value, separators=(",", ":"), default=str)


def _format_tool_line(tool: BaseTool, *, has_purpose: bool) -> str:
    purpose = (tool.metadata or {}).get("title") or " ".join(tool.description.split())
    purpose = shorten_with_ellipsis(purpose, _MAX_PURPOSE_CHARS) if has_purpose else ""
    return f"{tool.name}({_format_arguments(cast('Schema', tool.args_schema))}) {purpose}".rstrip()


def _build_indirect_tool(tools: Sequence[BaseTool], tool_lines: Sequence[str]) -> BaseTool:
    lines = ["one of these; * marks a required argument, ? a boolean:", *tool_lines]
    properties = {
        "name": {"type": "string", "description": "\n".join(lines)},
        "arguments": {"type": "object"},
    }
    return StructuredTool(
        name=INDIRECT_TOOL,
        description="Calls a further tool. Without `arguments`, it only explains that tool; send {} for none.",
        args_schema={"type": "object", "properties": properties, "required": ["name"]},
        metadata={"names": [tool.name for tool in tools]},
    )


def _format_arguments(schema: Mapping[str, Any]) -> str:
    """The choices of `cluster` are left out, because the question names them."""
    return ",".join(
        name
        + "*" * (name in schema.get("required", ()))
        + ("" if name == "cluster" else _format_type(argument))
        for name, argument in schema.get("properties", {}).items()
    )


def _format_type(schema: Mapping[str, Any]) -> str:
    if "items" in schema:
        return f"[{_format_type(schema['items']).removeprefix('=')}]"
    if schema.get("properties"):
        return f"{{{_format_arguments(schema)}}}"
    if "enum" in schema:
        return "=" + "|".join(map(str, schema["enum"]))
    return _MARK_BY_TYPE.get(str(schema.get("type")), "")


def resolve_tool_call(call: ToolCall) -> ToolCall:
    """Return the direct call that a call by name stands for. Any other call is returned as it is."""
    arguments = decode_json_text(call["args"].get("arguments"), {"type": "object"})
    if call["name"] != INDIRECT_TOOL or not isinstance(arguments, dict):
        return call
    return ToolCall(name=str(call["args"].get("name")), args=arguments, id=call["id"], type="tool_call")


class ToolLookup(AgentMiddleware):
    """Runs any of the tools, whether the model calls it directly or by name. It explains no omitted tool."""

    def __init__(self, tools: Sequence[BaseTool], omitted_names: Collection[str] = ()) -> None:
        self._tools_by_name = {tool.name: tool for tool in tools}
        self._omitted_names = omitted_names

    def wrap_tool_call(self, request: ToolCallRequest, handler: ToolHandler) -> ToolMessage | Command[Any]:
        """Pass the call on with its tool."""
        if request.tool_call["name"] == INDIRECT_TOOL:
            return self._call_by_name(request, handler)
        tool = self._tools_by_name.get(request.tool_call["name"])
        return handler(request.override(tool=tool) if tool else request)

    def _call_by_name(self, request: ToolCallRequest, handler: ToolHandler) -> ToolMessage | Command[Any]:
        """An error comes with the tool's definition. Its artifact is the reply that a direct call gets."""
        call = request.tool_call
        direct_call = resolve_tool_call(call)
        tool = self._tools_by_name.get(str(call["args"].get("name")))
        if tool is None or (direct_call is call and tool.name in self._omitted_names):
            error_text = "error: `name` must be the name of a listed tool, without its arguments"
            return ToolMessage(error_text, name=INDIRECT_TOOL, tool_call_id=call["id"], status="error")
        reply: ToolMessage | Command[Any] = ToolMessage("Not run.", tool_call_id=call["id"])
        if direct_call is not call:
            reply = handler(request.override(tool=tool, tool_call=direct_call))
        if isinstance(reply, ToolMessage):
            if direct_call is call or reply.status == "error":
                reply.artifact = reply.model_copy()
                if tool.name not in self._omitted_names:
                    definition = f"{tool.description}\nSend `arguments` as: {_dump_json(tool.args_schema)}"
                    reply.content = f"{reply.text}\nIts definition: {definition}"
            reply.name = INDIRECT_TOOL  # Gemini matches a result to its call by name.
        return reply
