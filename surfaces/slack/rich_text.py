"""Converts a language model's Markdown to Slack rich text, which uses styles instead of markup.

A table becomes preformatted text, so that its columns stay aligned. See
https://docs.slack.dev/reference/block-kit/blocks/rich-text-block
"""

from __future__ import annotations

from collections.abc import Sequence

from pydantic import JsonValue

from interlock.agent.answers.parts import Code, Table, align_rows
from interlock.surfaces.markdown import Element, Paragraph, Span, parse_markdown

Block = dict[str, JsonValue]
MAX_MESSAGE_SIZE = 12_000
"""Slack refuses blocks beyond a size of about 13,000, which it does not document. The rest is for a heading."""
_BLOCK_SIZE = 125
"""What Slack was measured to count for a block itself (slackapi/bolt-js#2509)."""
_MAX_TEXT_SIZE = 10_000
_MAX_BLOCKS = 36
"""Maximum text blocks per message. Slack allows 50 blocks; the rest are for a draft, notices and buttons."""
_MAX_INDENT = 8
_OVERSIZE_NOTICE = "(A passage here does not fit into a message. Ask for the part that you need.)"


def measure_blocks(blocks: Sequence[JsonValue]) -> int:
    """Return at least the size that Slack counts."""
    return sum(_BLOCK_SIZE + _count_characters(block) for block in blocks)


def _count_characters(value: JsonValue) -> int:
    if isinstance(value, dict):
        return _count_characters([field for key, field in value.items() if key not in ("type", "style")])
    return sum(map(_count_characters, value)) if isinstance(value, list) else len(str(value))


def build_markdown_blocks(
    markdown: str, start: int = 0, max_size: int = _MAX_TEXT_SIZE
) -> tuple[list[Block], int | None]:
    """Convert the elements of Markdown from `start` on. Return their blocks, and the first one that does not fit."""
    blocks: list[Block] = []
    list_items: list[JsonValue] | None = None
    remaining_size = min(max_size, _MAX_TEXT_SIZE)
    elements = [piece for element in parse_markdown(markdown) for piece in _fit_element(element)]
    for index, element in enumerate(elements[start:], start):
        remaining_size -= _BLOCK_SIZE + len(_format_element_text(element))
        if remaining_size < 0 or len(blocks) == _MAX_BLOCKS:
            return blocks, index
        if isinstance(element, Paragraph) and element.number is not None:
            if list_items is None:
                list_items = []
                blocks.append({"type": "rich_text", "elements": list_items})
            list_items.append(_build_list_item(element, element.number))
        else:
            list_items = None
            blocks.append({"type": "rich_text", "elements": [_build_rich_text_element(element)]})
    return blocks, None


def _fit_element(element: Element) -> list[Element]:
    """Split a table that no message can hold. Anything else that long is left out, since half a command can do harm."""
    size = len(_format_element_text(element))
    if size + _BLOCK_SIZE <= _MAX_TEXT_SIZE:
        return [element] if size else []
    if not isinstance(element, Table) or len(element.rows) < 2:
        return [Paragraph((Span(_OVERSIZE_NOTICE),))]
    middle = len(element.rows) // 2
    halves = (
        Table(columns=element.columns, rows=rows) for rows in (element.rows[:middle], element.rows[middle:])
    )
    return [piece for half in halves for piece in _fit_element(half)]


def _format_element_text(element: Element) -> str:
    if isinstance(element, Paragraph):
        return "".join(span.text for span in element.spans)
    text = (
        element.text if isinstance(element, Code) else "\n".join(align_rows([element.columns, *element.rows]))
    )
    return text.strip("\n")


def _build_rich_text_element(element: Element) -> Block:
    if isinstance(element, Code | Table):
        return {
            "type": "rich_text_preformatted",
            "elements": [{"type": "text", "text": _format_element_text(element)}],
        }
    kind = "rich_text_quote" if element.is_quote else "rich_text_section"
    return {"type": kind, "elements": [_build_styled_text_span(span) for span in element.spans]}


def _build_list_item(paragraph: Paragraph, number: int) -> Block:
    """Build one list item as a separate list.

    Its `offset` continues the numbering when code comes between items.
    """
    section: Block = {
        "type": "rich_text_section",
        "elements": [_build_styled_text_span(span) for span in paragraph.spans],
    }
    list_block: Block = {
        "type": "rich_text_list",
        "style": "ordered" if number else "bullet",
        "elements": [section],
    }
    if paragraph.depth > 1:
        list_block["indent"] = min(paragraph.depth - 1, _MAX_INDENT)
    if number > 1:
        list_block["offset"] = number - 1
    return list_block


def _build_styled_text_span(span: Span) -> Block:
    styles = {"bold": span.bold, "italic": span.italic, "code": span.code}
    style: Block = {name: True for name, is_set in styles.items() if is_set}
    return {"type": "text", "text": span.text, **({"style": style} if style else {})}
