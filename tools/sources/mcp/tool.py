"""Wraps a listed and accepted tool of an external MCP server as an Interlock tool.

The description and the arguments are the server's own text, redacted. That text is never mixed with
Interlock's text. An argument that the definition does not name is refused, even if the schema allows
additional arguments.
"""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

from pydantic import ConfigDict, JsonValue, model_serializer, model_validator

from interlock.core.errors import BadInput, NotServed, UnknownName
from interlock.tools.sources.mcp.answer import render_answer_text
from interlock.tools.sources.mcp.definition import Definition
from interlock.tools.sources.mcp.servers import McpServers
from interlock.tools.sources.mcp.settings import build_local_tool_name, format_server_policy_label
from interlock.tools.tool import Args, Context, Result, Tool

_PYTHON_TYPES_BY_JSON_TYPE: Mapping[str, tuple[type, ...]] = {
    "string": (str,),
    "integer": (int,),
    "number": (int, float),
    "boolean": (bool,),
    "array": (list,),
    "object": (dict,),
}


class RemoteToolArgs(Args):
    """Arguments for a tool of an external server.

    Their names, presence and basic types are validated against the tool's definition.
    """

    model_config = ConfigDict(extra="forbid", frozen=True)
    arguments: dict[str, JsonValue]

    @model_serializer
    def _plain(self) -> dict[str, JsonValue]:
        return self.arguments


def build_remote_tool(server: str, definition: Definition) -> Tool[RemoteToolArgs]:
    """Build the Interlock tool that calls one tool of an external MCP server."""
    local_name = build_local_tool_name(server, definition.tool)

    class Arguments(RemoteToolArgs):
        """The arguments of this remote tool."""

        @model_validator(mode="before")
        @classmethod
        def _validate_and_wrap_arguments(cls, raw_arguments: object) -> dict[str, object]:
            return {"arguments": _validate_tool_arguments(local_name, definition, raw_arguments)}

        @classmethod
        def model_json_schema(cls, *_: Any, **__: Any) -> dict[str, Any]:  # noqa: ANN401 - as pydantic has it
            return copy.deepcopy({**definition.schema, "additionalProperties": False})

    class RemoteTool(Tool[RemoteToolArgs]):
        """An Interlock tool that calls one tool of one MCP server."""

        name = local_name
        title = definition.title or definition.tool
        description = definition.description
        systems = (format_server_policy_label(server),)
        argument_uses = (("*", "outside"),)
        cost = "moderate"
        args = Arguments

        def run(self, args: RemoteToolArgs, context: Context) -> Result:
            """Call the tool on its MCP server."""
            servers = context.get_backend(McpServers)
            if servers is None:
                raise NotServed("no MCP servers are configured")
            return servers.call_tool(server, definition, args.arguments)

        def render_text(self, data: JsonValue) -> str:
            """Render the server's answer with `render_answer_text`."""
            return render_answer_text(data)

    return RemoteTool()


def build_remote_tools(servers: McpServers) -> dict[str, Tool[Any]]:
    """Build every listed and accepted MCP tool, keyed by its Interlock tool name."""
    return {
        name: build_remote_tool(server, definition)
        for name, (server, definition) in sorted(servers.accepted_tools.items())
    }


def _validate_tool_arguments(
    tool_name: str, definition: Definition, arguments: object
) -> dict[str, JsonValue]:
    """Check the names, presence and basic types of the arguments, and return the arguments.

    The server validates the rest. Running the patterns of its schema here would let the server hang
    Interlock.

    Raises UnknownName for an argument that the definition does not name, and BadInput for any other problem.
    """
    if not isinstance(arguments, dict):
        raise BadInput(f"{tool_name}: the arguments must be an object")
    optional_keys = set(definition.properties).difference(definition.required)
    arguments = {
        key: value for key, value in arguments.items() if value is not None or key not in optional_keys
    }
    for key, value in arguments.items():
        if key not in definition.properties:
            raise UnknownName(f"argument of {tool_name}:", str(key), definition.properties)
        if expected_type := _find_type_mismatch(definition.properties[key], value):
            raise BadInput(f"{tool_name}: {key} must be of type {expected_type}")
    for key in definition.required:
        if key not in arguments:
            raise BadInput(f"{tool_name}: {key} is missing")
    return arguments


def _find_type_mismatch(property_schema: JsonValue, value: object) -> str:
    """Return the expected type if `value` does not have it.

    Return '' if the type matches or the schema names no basic type.
    """
    expected_type = property_schema.get("type") if isinstance(property_schema, dict) else None
    if not isinstance(expected_type, str) or expected_type not in _PYTHON_TYPES_BY_JSON_TYPE:
        return ""
    is_misused_boolean = isinstance(value, bool) and expected_type != "boolean"
    return (
        ""
        if isinstance(value, _PYTHON_TYPES_BY_JSON_TYPE[expected_type]) and not is_misused_boolean
        else expected_type
    )
