"""Converts an MCP server's tool result to data.

The structured content and the text are read. Any other content is only reported as present.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.formats.document_fields import (
    format_field_value,
    iter_document_fields,
)
from interlock.core.formats.json_view import parse_json_or_none

if TYPE_CHECKING:
    from mcp_types import CallToolResult

MAX_TEXT_LENGTH = 1_000_000


@dataclass(frozen=True)
class RemoteAnswer:
    """The data of an MCP tool result, which is still untrusted.

    `limits` describes the parts that were not read.
    """

    data: dict[str, JsonValue]
    limits: tuple[str, ...] = ()


def parse_tool_result(result: CallToolResult) -> RemoteAnswer:
    """Extract the structured content and the text from an MCP tool result, and note the parts that were
    omitted.
    """
    text = "\n".join(_iter_text_blocks(result))
    content: dict[str, JsonValue] = {}
    if result.structured_content is not None:
        content["structured"] = result.structured_content
    if text and not _is_duplicate_of_structured(text, result.structured_content):
        content["text"] = text[:MAX_TEXT_LENGTH]
    limits = [f"{count} {kind} in the answer" for kind, count in _count_unread_blocks(result).items()]
    if len(text) > MAX_TEXT_LENGTH:
        limits.append(
            f"{len(text) - MAX_TEXT_LENGTH} characters of the answer after the first {MAX_TEXT_LENGTH}"
        )
    return RemoteAnswer(content, tuple(limits))


def render_answer_text(data: JsonValue) -> str:
    """Render the structured content as one `path: value` line for each value, followed by the unchanged text."""
    content = data if isinstance(data, dict) else {}
    lines = [*_iter_field_lines(content["structured"])] if "structured" in content else []
    text = content.get("text")
    return "\n".join([*lines, *([text] if isinstance(text, str) else [])]) or "(the answer is empty)"


def _iter_text_blocks(result: CallToolResult) -> Iterator[str]:
    from mcp_types import EmbeddedResource, ResourceLink, TextContent, TextResourceContents

    for block in result.content:
        if isinstance(block, TextContent):
            yield block.text
        elif isinstance(block, EmbeddedResource) and isinstance(block.resource, TextResourceContents):
            yield f"{block.resource.uri}\n{block.resource.text}"
        elif isinstance(block, ResourceLink):
            yield f"{block.name}: {block.uri}"


def _count_unread_blocks(result: CallToolResult) -> Counter[str]:
    from mcp_types import EmbeddedResource, ResourceLink, TextContent, TextResourceContents

    return Counter(
        f"{block.type} not read"
        for block in result.content
        if not isinstance(block, TextContent | ResourceLink)
        and not (isinstance(block, EmbeddedResource) and isinstance(block.resource, TextResourceContents))
    )


def _is_duplicate_of_structured(text: str, structured: object) -> bool:
    """Return whether the text only repeats the structured content.

    Servers send such a copy for older clients.
    """
    if structured is None:
        return False
    return parse_json_or_none(text) == structured


def _iter_field_lines(document: JsonValue) -> Iterator[str]:
    for path, value in iter_document_fields(document):
        text = format_field_value(value)
        yield f"{path}: {text}" if path else text
