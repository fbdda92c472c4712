"""Prepares the messages of one request: cache marks, and shorter evidence for a model whose context is full."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from langchain_core.language_models import BaseChatModel
from langchain_core.messages import AIMessage, BaseMessage, HumanMessage, SystemMessage

_MARK = {"type": "ephemeral"}
_BEDROCK_CACHES = re.compile(r"anthropic\.claude-(?!3|v2|instant)|amazon\.nova")
"""Bedrock rejects a cache point for every other model."""
_EVIDENCE = re.compile(
    r"^(?P<head>\[(?P<id>E\d+)\] [^\n]*\nBEGIN EVIDENCE (?P<mark>\w+)[^\n]*\n)(?P<text>.*?)(?P<end>\nEND EVIDENCE (?P=mark))",
    re.DOTALL | re.MULTILINE,
)
LEAST_EVIDENCE = 200


def with_cache_marks(
    model: BaseChatModel, messages: Sequence[BaseMessage]
) -> tuple[list[BaseMessage], dict[str, Any]]:
    """Return messages and call arguments that mark the system prompt and the end of the conversation for the cache.

    The tools precede the system prompt, so its mark covers them. OpenAI, Azure and Gemini cache without marks.
    """
    kind = type(model).__name__
    if kind == "ChatAnthropic":
        return [_marked(messages[0]), *messages[1:-1], _marked(messages[-1])], {}
    name = getattr(model, "base_model_id", None) or getattr(model, "model_id", "")
    caches = kind == "ChatBedrockConverse" and _BEDROCK_CACHES.search(str(name))
    return list(messages), {"cache_control": _MARK} if caches else {}


def longest_evidence(messages: Sequence[BaseMessage]) -> int:
    """Return the characters of the longest piece of evidence."""
    return max((len(match["text"]) for one in messages for match in _EVIDENCE.finditer(one.text)), default=0)


def trimmed(messages: Sequence[BaseMessage], most: int) -> tuple[list[BaseMessage], list[str]]:
    """Return the messages with only the last earlier turn and `most` characters of each evidence, and the ids of what was cut.

    The evidence itself stays whole under its id: claims are checked against all of it.
    """
    cut: list[str] = []

    def shorten(match: re.Match[str]) -> str:
        if len(match["text"]) <= most:
            return match[0]
        cut.append(match["id"])
        start = match["text"][:most]
        note = (
            f"not looked at: the rest of {match['id']}, which did not fit; a narrower call shows a part of it"
        )
        return f"{match['head']}{start.rpartition(chr(10))[0] or start}{match['end']}\n{note}"

    questions = [place for place, one in enumerate(messages) if isinstance(one, HumanMessage)]
    first = questions[-2:][0] if questions else 0
    return [
        one
        if isinstance(one, AIMessage)
        else one.model_copy(update={"content": _EVIDENCE.sub(shorten, one.text)})
        for place, one in enumerate(messages)
        if place >= first or isinstance(one, SystemMessage)
    ], cut


def _marked(message: BaseMessage) -> BaseMessage:
    block = {"type": "text", "text": str(message.text), "cache_control": _MARK}
    return message.model_copy(update={"content": [block]}) if message.text else message
