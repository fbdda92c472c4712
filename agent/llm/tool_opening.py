"""Lets a model open the tools that were not in its first request.

Opening reads nothing and grants nothing: only tools that the user may use can be opened, and each call still
passes the tool runner. Opened tools are appended, so the tools before them stay in the provider's cache.
LangChain's tool search works with two providers only, and its tool selector costs a model call for each round.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from langchain.agents.middleware import AgentMiddleware
from langchain.agents.middleware.types import ModelRequest, ModelResponse
from langchain_core.messages import AIMessage, BaseMessage, ToolMessage
from langchain_core.tools import BaseTool, StructuredTool
from langgraph.prebuilt.tool_node import ToolCallRequest
from langgraph.types import Command

from interlock.agent.llm.offered_tools import COMMON_TOOLS
from interlock.agent.llm.streaming import ModelHandler

OPENING_TOOL = "open_tools"


def build_opening_tool(tools_by_subject: Mapping[str, Sequence[str]]) -> BaseTool:
    """Build the tool that lists the subjects. `ToolOpening` answers its calls."""
    listing = "\n".join(_format_subject(subject, names) for subject, names in tools_by_subject.items())
    names_schema = {
        "type": "array",
        "items": {"type": "string"},
        "description": f"subjects or tools:\n{listing}",
    }
    return StructuredTool(
        name=OPENING_TOOL,
        description="Gives you the listed tools that you lack. Open all that you may need, beside your other calls.",
        args_schema={"type": "object", "properties": {"names": names_schema}, "required": ["names"]},
    )


def _format_subject(subject: str, names: Sequence[str]) -> str:
    """Leave out the tools that every request has, and one that is named like its subject."""
    other_names = [name for name in names if name not in (subject, *COMMON_TOOLS)]
    return f"{subject}: {' '.join(other_names)}" if other_names else subject


@dataclass(eq=False)
class ToolOpening(AgentMiddleware):
    """Offers the first tools and those that were opened since, and runs any tool of `tools_by_name`."""

    tools_by_name: Mapping[str, BaseTool]
    tools_by_subject: Mapping[str, Sequence[str]]
    first_names: Sequence[str]

    def list_open_tools(self, messages: Sequence[BaseMessage]) -> list[BaseTool]:
        """Return the first tools, and then those that the messages opened or called."""
        names = list(self.first_names)
        for message in messages:
            for call in message.tool_calls if isinstance(message, AIMessage) else ():
                requested_names = (
                    _read_names(call["args"]) if call["name"] == OPENING_TOOL else [call["name"]]
                )
                names += self._iter_tool_names(requested_names)
        return [self.tools_by_name[name] for name in dict.fromkeys(names)]

    def wrap_model_call(self, request: ModelRequest, handler: ModelHandler) -> ModelResponse:
        """Send the open tools.

        A closing call also lists them: they are in the prompt cache, and Bedrock rejects earlier tool calls
        without them.
        """
        return handler(request.override(tools=[*self.list_open_tools(request.messages)]))

    def wrap_tool_call(
        self, request: ToolCallRequest, handler: Callable[[ToolCallRequest], ToolMessage | Command[Any]]
    ) -> ToolMessage | Command[Any]:
        """Answer a call of the opening tool, or pass the call on with its tool."""
        call = request.tool_call
        if call["name"] != OPENING_TOOL:
            tool = self.tools_by_name.get(call["name"])
            return handler(request.override(tool=tool) if tool else request)
        opened_names = dict.fromkeys(self._iter_tool_names(_read_names(call["args"])))
        if not opened_names:
            error_text = (
                f"error: `names` must list some of these subjects: {', '.join(self.tools_by_subject)}"
            )
            return ToolMessage(error_text, name=OPENING_TOOL, tool_call_id=call["id"], status="error")
        return ToolMessage(f"Open now: {', '.join(opened_names)}", name=OPENING_TOOL, tool_call_id=call["id"])

    def _iter_tool_names(self, requested_names: Sequence[str]) -> Iterator[str]:
        for name in requested_names:
            if name in self.tools_by_subject:
                yield from self.tools_by_subject[name]
            elif any(name in tool_names for tool_names in self.tools_by_subject.values()):
                yield name


def _read_names(arguments: Mapping[str, object]) -> list[str]:
    """Read the names from a list, or from the one text that some models send in its place."""
    names = arguments.get("names")
    if isinstance(names, str):
        return names.replace(",", " ").split()
    return [name for name in names if isinstance(name, str)] if isinstance(names, list) else []
