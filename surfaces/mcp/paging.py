"""The `more` tool, which reads the next page of a truncated result by its handle.

Only the principal who owns the handle can use it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from pydantic import BaseModel, ConfigDict, Field, JsonValue

from interlock.core.errors import Forbidden
from interlock.surfaces.mcp.result_size import PAGING_BYTES, shorten_text
from interlock.surfaces.mcp.results import Reply
from interlock.surfaces.mcp.schemas import compact_json_schema
from interlock.surfaces.mcp.settings import McpSettings
from interlock.surfaces.mcp.tool import Args, McpTool, McpToolDescriptor
from interlock.tools.registry import validate_tool_arguments

if TYPE_CHECKING:
    from mcp_types import CallToolResult

    from interlock.agent.runtime import Runtime
    from interlock.core.identity import Principal
    from interlock.surfaces.mcp.caller import McpCaller
    from interlock.surfaces.mcp.reads import RuntimeProvider
    from interlock.surfaces.mcp.workers import ProgressCallback

PAGE_SCHEMA: dict[str, JsonValue] = {
    "type": "object",
    "properties": {"text": {"type": "string"}, "next_offset": {"type": "integer"}},
    "required": ["text"],
}


class MoreArgs(BaseModel):
    """The arguments of the `more` tool: the handle and the offset to read from."""

    model_config = ConfigDict(extra="forbid")

    handle: str = Field(max_length=64)
    offset: int = Field(0, ge=0)


class MoreTool(McpTool):
    """The MCP tool that reads the next page of a truncated result."""

    descriptor = McpToolDescriptor(
        name="more",
        title="Read on in a result",
        description="The next part of a result that was cut.",
        input_schema=compact_json_schema(MoreArgs.model_json_schema()),
        output_schema=PAGE_SCHEMA,
    )

    def __init__(self, get_runtime: RuntimeProvider) -> None:
        self._get_runtime = get_runtime

    def call(self, caller: McpCaller, args: Args, report_progress: ProgressCallback) -> CallToolResult:
        """Return one page of the result, and say how to read the next one."""
        page_args = validate_tool_arguments(self.descriptor.name, MoreArgs, args)
        runtime = self._get_runtime()
        text, next_offset = read_evidence_page(runtime, caller.principal, page_args.handle, page_args.offset)
        max_bytes = runtime.settings.get_section(McpSettings).max_result_bytes
        page = shorten_text(Reply(text, {}), max_bytes - PAGING_BYTES).text
        if page == text and not next_offset:
            return Reply(page, {}, footer="this is the end").build_result()
        next_offset = page_args.offset + len(page)
        footer = f"read on: more(handle={page_args.handle!r}, offset={next_offset})"
        return Reply(
            page, {"next_offset": next_offset}, detail_fields=("next_offset",), footer=footer
        ).build_result()


def read_evidence_page(
    runtime: Runtime, principal: Principal, handle: str, offset: int
) -> tuple[str, int | None]:
    """Return the text of a handle from `offset`, and the next offset if more text remains.

    The audit log records the read or its refusal.

    Raises NotFound if the handle does not exist. Raises Forbidden if it belongs to another principal.
    """

    audit_fields: dict[str, JsonValue] = {"principal": principal.id, "handle": handle, "offset": offset}
    try:
        text, next_offset = runtime.evidence.read_full_text_page(handle, principal, offset=offset)
    except Forbidden:
        runtime.audit.note("evidence.refused", audit_fields)
        raise
    runtime.audit.note("evidence.read", audit_fields)
    return text, next_offset
