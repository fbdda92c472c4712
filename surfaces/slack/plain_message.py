"""Turns a message whose blocks Slack has refused into plain text.

Threat: outside of blocks, Slack reads mentions, links and styles in a text. Mechanism: the text is escaped and
stands in one code block, which it cannot close. `parse: none` turns automatic links off.
"""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView
from interlock.surfaces.slack.blocks import TRUNCATION_NOTICE, escape_slack_markup

BLOCK_ERRORS = frozenset({"invalid_blocks", "invalid_blocks_format", "msg_blocks_too_long"})
_MAX_REASON_LENGTH = 200
_INLINE_TYPES = ("rich_text_section", "rich_text_preformatted", "rich_text_quote")


def build_plain_message(
    content: Mapping[str, JsonValue], reason: str, max_bytes: int
) -> dict[str, JsonValue]:
    """Return the message with the text of its blocks, and with its other options. `reason` must be redacted."""
    notice = f"Slack refused this message's layout, so it has no buttons ({reason[:_MAX_REASON_LENGTH]})."
    texts = [notice, *map(_render_block, JsonView(content).get_children("blocks"))]
    text = escape_slack_markup("\n\n".join(filter(None, texts))).replace("```", "'''")
    available_bytes = max_bytes - len(f"```\n\n{TRUNCATION_NOTICE}\n```")
    if len(text.encode()) > available_bytes:
        # Only whole lines stay, because half of a command can do something else.
        whole_lines = text.encode()[:available_bytes].rpartition(b"\n")[0]
        text = f"{whole_lines.decode()}\n{TRUNCATION_NOTICE}"
    # An update keeps the old blocks unless it has an empty list.
    return {**content, "blocks": [], "text": f"```\n{text}\n```", "parse": "none"}


def _render_block(block: JsonView) -> str:
    block_type = block.get_text("type")
    if url := block.get_text("url"):
        label = block.get_string("text") or block.get_text("text", "text")
        return f"{label} ({url})"
    texts = [*filter(None, map(_render_block, block.get_children("elements")))]
    if block_type == "rich_text_list":
        texts = [f"- {text}" for text in texts]
    separator = "" if block_type in _INLINE_TYPES else "\n"
    return block.get_string("text") or separator.join(texts)
