"""Prepares the messages of one model request.

It adds prompt cache markers, removes thinking that a provider would reject, and truncates evidence when the model's context is full.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from langchain.agents.middleware import ModelRequest
from langchain_core.messages import AIMessage, AnyMessage, BaseMessage, ToolMessage

from interlock.agent.answers.answer import UNVERIFIED_PREFIX
from interlock.core.evidence.gaps import format_unread
from interlock.core.text.wording import shorten_with_ellipsis

_CLAUDE_MARKER = ("cache_control", {"type": "ephemeral"})
_GPT_MARKER = ("prompt_cache_breakpoint", {"mode": "explicit"})
_MARKED_GPT_PATTERN = re.compile(r"gpt-(?:5\.(?:[6-9]|\d\d)|[6-9])", re.IGNORECASE)
_BEDROCK_CACHING_MODEL_PATTERN = re.compile(r"anthropic\.claude-(?!3|v2|instant)|amazon\.nova")
"""Matches the Bedrock models that support prompt caching.

Bedrock rejects a cache point for every other model.
"""
_EVIDENCE_BLOCK_PATTERN = re.compile(
    r"^(?P<head>\[(?P<id>E\d+)\] [^\n]*\nBEGIN EVIDENCE (?P<mark>\w+)[^\n]*\n)(?P<text>.*?)(?P<end>\nEND EVIDENCE (?P=mark))",
    re.DOTALL | re.MULTILINE,
)
MIN_EVIDENCE_CHARS = 200
_MAX_CONVERSATION_CHARS = 24_000
_THINKING_BLOCK_TYPES = ("thinking", "redacted_thinking", "reasoning_content")
AUTHOR_KEY = "interlock_model"
"""The key in a reply's metadata that names the model that wrote it. The answers of earlier turns lack it."""
GATEWAY_REASONING_KEY = "gateway_reasoning"
OMITTED_ANSWER = "(This answer is left out to save space.)"


def add_prompt_cache_markers(request: ModelRequest, model_id: str) -> ModelRequest:
    """Return the request with prompt caching turned on for its model.

    For Claude, mark the system prompt, the earlier turns and the last message. The tools come before the
    system prompt, so its marker also covers them.
    Bedrock models that support caching get a call argument instead. Since 5.6, GPT caches only a request's end
    unless the system prompt is marked. An older GPT rejects that marker, and Gemini needs none.
    """
    model = request.model
    class_name = type(model).__name__
    uses_chat_api = getattr(model, "use_responses_api", None) is False
    is_claude = class_name == "ChatAnthropic" or (uses_chat_api and "claude" in model_id.lower())
    if is_claude and request.system_message:
        messages = [*request.messages[:-1], _add_cache_marker(request.messages[-1])]
        history_end = _find_last_earlier_answer(messages)
        if history_end is not None:
            messages[history_end] = _add_cache_marker(messages[history_end])
        return request.override(system_message=_add_cache_marker(request.system_message), messages=messages)
    if (
        hasattr(model, "use_responses_api")
        and _MARKED_GPT_PATTERN.search(model_id)
        and request.system_message
    ):
        return request.override(system_message=_add_cache_marker(request.system_message, _GPT_MARKER))
    if class_name == "ChatBedrockConverse" and _BEDROCK_CACHING_MODEL_PATTERN.search(model_id):
        return request.override(model_settings=request.model_settings | dict([_CLAUDE_MARKER]))
    return request


def _find_last_earlier_answer(messages: Sequence[BaseMessage]) -> int | None:
    positions = (
        position
        for position, message in enumerate(messages)
        if isinstance(message, AIMessage) and AUTHOR_KEY not in message.response_metadata
    )
    return max(positions, default=None)


def remove_reasoning(reply: AIMessage) -> AIMessage:
    """Return only the text and the tool calls of a reply, which every provider accepts."""
    metadata = {key: value for key, value in reply.response_metadata.items() if key.startswith("interlock_")}
    return AIMessage(
        str(reply.text),
        tool_calls=reply.tool_calls,
        invalid_tool_calls=reply.invalid_tool_calls,
        response_metadata=metadata,
    )


def has_bound_thinking(reply: AIMessage) -> bool:
    """Return whether a reply has Claude's thinking, which is valid only after the same tools and messages.

    Other reasoning survives a change of the history, and DeepSeek and Gemini require it.
    """
    gateway_fields = reply.additional_kwargs.get(GATEWAY_REASONING_KEY, ())
    if any("thinking_blocks" in fields for fields in gateway_fields):
        return True
    blocks = reply.content if isinstance(reply.content, list) else []
    return any(isinstance(block, dict) and block.get("type") in _THINKING_BLOCK_TYPES for block in blocks)


def measure_longest_evidence(messages: Sequence[BaseMessage]) -> int:
    """Return the length in characters of the longest evidence block in the messages."""
    return max(
        (
            len(match["text"])
            for message in messages
            for match in _EVIDENCE_BLOCK_PATTERN.finditer(message.text)
        ),
        default=0,
    )


def format_conversation(messages: Sequence[BaseMessage]) -> str:
    """Return the end of what a model was told besides the evidence with an id.

    Its own words count only as earlier answers, and without the lines that failed their check.
    """
    lines = []
    for sent_message in messages:
        direct_reply = getattr(sent_message, "artifact", None)  # A tool's definition supports no statement.
        message = direct_reply if isinstance(direct_reply, ToolMessage) else sent_message
        text = _EVIDENCE_BLOCK_PATTERN.sub("", message.text)
        if isinstance(message, AIMessage):
            if AUTHOR_KEY not in message.response_metadata:
                checked_lines = [line for line in text.split("\n") if UNVERIFIED_PREFIX not in line]
                lines += ["Interlock answered earlier:", *checked_lines]
        elif isinstance(message, ToolMessage) and message.status == "error":
            lines.append(f"The call of {message.name} gave: {text}")
        else:
            lines += text.split("\n")
    return "\n".join(filter(str.strip, lines))[-_MAX_CONVERSATION_CHARS:]


def trim_history_and_evidence(
    messages: Sequence[AnyMessage], max_evidence_chars: int
) -> tuple[list[AnyMessage], list[str]]:
    """Drop old answers, and shorten each old question and each evidence block to `max_evidence_chars`.

    Return the messages and the names of what was shortened. Claims are still checked against all evidence.
    """
    omissions: list[str] = []

    def truncate_evidence_block(match: re.Match[str]) -> str:
        if len(match["text"]) <= max_evidence_chars:
            return match[0]
        omissions.append(match["id"])
        leading_text = match["text"][:max_evidence_chars]
        note = format_unread(
            f"the rest of {match['id']}, which did not fit; a narrower call shows a part of it"
        )
        return f"{match['head']}{leading_text.rpartition(chr(10))[0] or leading_text}{match['end']}\n{note}"

    # The last earlier turn stays. Its place does not move when a message is appended.
    start_index = (_find_last_earlier_answer(messages) or 0) - 1
    trimmed_messages: list[AnyMessage] = []
    for index, message in enumerate(messages):
        if index >= start_index and isinstance(message, AIMessage):
            trimmed_messages.append(message)
            continue
        if index >= start_index:
            text = _EVIDENCE_BLOCK_PATTERN.sub(truncate_evidence_block, message.text)
        elif isinstance(message, AIMessage):
            text = OMITTED_ANSWER
            omissions.append("the oldest turns")
        else:
            text = shorten_with_ellipsis(message.text, max_evidence_chars)
        trimmed_messages.append(message.model_copy(update={"content": text}))
    return trimmed_messages, omissions


def _add_cache_marker[MessageT: BaseMessage](
    message: MessageT, marker: tuple[str, object] = _CLAUDE_MARKER
) -> MessageT:
    block = dict([("type", "text"), ("text", str(message.text)), marker])
    return message.model_copy(update={"content": [block]}) if message.text else message
