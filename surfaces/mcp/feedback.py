"""The `feedback` tool, which stores the user's rating of the last answer in a conversation."""

from __future__ import annotations

from typing import TYPE_CHECKING, Literal

from mcp_types import ToolAnnotations
from pydantic import BaseModel, ConfigDict, Field

from interlock.surfaces.mcp.results import build_tool_result
from interlock.surfaces.mcp.schemas import compact_json_schema
from interlock.surfaces.mcp.tool import Args, McpTool, McpToolDescriptor
from interlock.tools.registry import validate_tool_arguments

if TYPE_CHECKING:
    from mcp_types import CallToolResult

    from interlock.surfaces.mcp.caller import McpCaller
    from interlock.surfaces.mcp.reads import RuntimeProvider
    from interlock.surfaces.mcp.workers import ProgressCallback


class FeedbackArgs(BaseModel):
    """The arguments of the `feedback` tool."""

    model_config = ConfigDict(extra="forbid")

    rating: Literal["up", "down"]
    reason: str = ""
    conversation: str = Field("", max_length=64, pattern=r"^[^\x00]*$")


class FeedbackTool(McpTool):
    """The MCP tool that stores a rating."""

    descriptor = McpToolDescriptor(
        name="feedback",
        title="Rate an answer",
        description="Stores the user's rating of the last answer.",
        input_schema=compact_json_schema(FeedbackArgs.model_json_schema()),
        output_schema={"type": "object"},
        hints=ToolAnnotations(read_only_hint=False, destructive_hint=False, open_world_hint=False),
    )

    def __init__(self, get_runtime: RuntimeProvider) -> None:
        self._get_runtime = get_runtime

    def call(self, caller: McpCaller, args: Args, report_progress: ProgressCallback) -> CallToolResult:
        """Store the caller's rating of the last answer that they received."""
        from interlock.agent.team.feedback import FeedbackClient

        feedback_args, client = (
            validate_tool_arguments(self.descriptor.name, FeedbackArgs, args),
            FeedbackClient(self._get_runtime()),
        )
        turn = client.get_own_conversation_turn(caller.principal, feedback_args.conversation)
        stored_feedback = client.rate_answer(
            caller.principal, turn, feedback_args.rating, feedback_args.reason, "mcp"
        )
        return build_tool_result(f"stored as {stored_feedback.id}", {"id": stored_feedback.id})
