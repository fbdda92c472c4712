"""Counts the tokens of a model request by its size, and caches its prefixes as the providers do.

Anthropic and Bedrock cache up to a marker in the request; OpenAI, Azure and Gemini need none.
"""

from __future__ import annotations

import hashlib
import json
import math
import time
from dataclasses import dataclass, field
from typing import Any

Json = dict[str, Any]
BYTES_PER_TOKEN = 2.7
"""Measured in a recorded exchange with Claude that has tools and their results."""
MIN_CACHED_TOKENS = 1_024
CACHE_SECONDS = 300
_TOKENS_PER_PICTURE = 1_600
_PICTURE_KEYS = frozenset({"image_url", "image", "source", "inlineData"})
MARKER_KEYS = ("cache_control", "cachePoint")


@dataclass(frozen=True)
class Usage:
    """The tokens of one call. `cached` and `written` are parts of `input`."""

    input: int
    cached: int
    written: int
    output: int

    def format_for_chat_api(self) -> Json:
        return {
            "prompt_tokens": self.input,
            "completion_tokens": self.output,
            "total_tokens": self.input + self.output,
            "prompt_tokens_details": {"cached_tokens": self.cached},
        }


@dataclass
class Meter:
    """Bills the requests of one account."""

    _expiry_by_prefix: dict[bytes, float] = field(default_factory=dict)

    def bill_call(self, body: Json, output: str, *, needs_markers: bool = False) -> Usage:
        """Return the usage of a call, and cache the prefixes of its request."""
        now = time.monotonic()
        prefix = hashlib.sha256(str(body.get("model")).encode())
        tokens = longest_hit = cached = stored = 0
        for part in list_prompt_parts(body):
            has_marker = any(key in part for key in MARKER_KEYS)
            content = {key: value for key, value in part.items() if key not in MARKER_KEYS}
            if content:
                text = json.dumps(content, sort_keys=True, ensure_ascii=False)
                prefix.update(text.encode(errors="replace"))
                tokens += count_tokens(text) if _PICTURE_KEYS.isdisjoint(content) else _TOKENS_PER_PICTURE
                longest_hit = tokens if self._expiry_by_prefix.get(prefix.digest(), 0) > now else longest_hit
            if tokens >= MIN_CACHED_TOKENS and (has_marker or not needs_markers):
                self._expiry_by_prefix[prefix.digest()] = now + CACHE_SECONDS
                cached = longest_hit
                stored = tokens
        written = stored - cached if needs_markers else 0
        return Usage(input=tokens, cached=cached, written=written, output=count_tokens(output))


def count_tokens(text: str) -> int:
    return math.ceil(len(text.encode(errors="replace")) / BYTES_PER_TOKEN)


def list_prompt_parts(body: Json) -> list[Json]:
    """Return the tools, the system prompt and the blocks of the messages, in the order of the prompt."""
    parts = [*(body.get("tools") or body.get("toolConfig", {}).get("tools", ()))]
    parts += _list_blocks(body.get("system") or body.get("systemInstruction", {}).get("parts"))
    if "max_tokens" in body and isinstance(body.get("tool_choice"), dict):
        parts.append(body["tool_choice"])  # Anthropic caches the messages for each tool choice apart.
    for message in body.get("messages") or body.get("contents") or body.get("input") or ():
        parts.append(
            {key: value for key, value in message.items() if key not in ("content", "parts", "cache_control")}
        )
        parts += _list_blocks(message.get("content") or message.get("parts"))
        if "cache_control" in message:  # LiteLLM moves it to the end of the message
            parts[-1] = {**parts[-1], "cache_control": message["cache_control"]}
    return parts


def _list_blocks(content: str | list[Json] | None) -> list[Json]:
    if isinstance(content, str):
        return [{"type": "text", "text": content}]
    blocks = []
    for block in content or ():
        # A tool result is the same whether its text is a string or a block.
        is_result = block.get("type") == "tool_result"
        blocks.append({**block, "content": _list_blocks(block["content"])} if is_result else block)
    return blocks
