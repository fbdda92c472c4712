"""Recognises tool calls that a self-hosted model writes as plain text because its server cannot parse them."""

from __future__ import annotations

import json
import re
import secrets
from collections.abc import Collection

from langchain_core.messages import AIMessage, ToolCall

from interlock.agent.llm.failures import Failure, ModelFailed

_CALL_WRAPPER_PATTERN = re.compile(r"</?tool_calls?>|<\|python_tag\|>|\[TOOL_CALLS\]|```(?:json|tool_call)?")
_CALL_START_PATTERN = re.compile(
    r'[\s\[]*\{\s*"(?:name|type|function)"\s*:\s*(?:\{\s*"name"\s*:\s*)?"([\w-]+)"'
)


def convert_text_to_tool_calls(message: AIMessage, text: str, tool_names: Collection[str]) -> AIMessage:
    """Return a message with real tool calls if all of `text` is JSON that calls tools.

    Otherwise return `message` unchanged.

    Raises ModelFailed if the text starts like a tool call but cannot be parsed, because such text must not
    become the answer.
    """
    body = _CALL_WRAPPER_PATTERN.sub(" ", text).strip()
    start_match = _CALL_START_PATTERN.match(body)
    if (
        message.tool_calls
        or not tool_names
        or start_match is None
        or start_match[1] not in (*tool_names, "function")
    ):
        return message
    try:
        calls = [_parse_tool_call(raw_call) for raw_call in _parse_concatenated_json(body)]
    except ValueError, KeyError, TypeError, AttributeError, RecursionError:
        raise ModelFailed(Failure.BROKEN, "it wrote a tool call as text that cannot be read") from None
    return AIMessage("", tool_calls=calls, usage_metadata=message.usage_metadata)


def _parse_concatenated_json(body: str) -> list[dict[str, object]]:
    raw_calls = []
    while body:
        decoded, end = json.JSONDecoder().raw_decode(body)
        raw_calls += decoded if isinstance(decoded, list) else [decoded]
        body = body[end:].lstrip(" \n,;")
    return raw_calls


def _parse_tool_call(raw_call: dict[str, object]) -> ToolCall:
    function = raw_call.get("function")
    call = function if isinstance(function, dict) else raw_call
    arguments = call.get("arguments", call.get("parameters", {}))
    arguments = json.loads(arguments) if isinstance(arguments, str) else arguments
    if not isinstance(arguments, dict):
        raise TypeError("the arguments are no object")
    return ToolCall(name=str(call["name"]), args=arguments, id=f"call_{secrets.token_hex(6)}")
