"""An OpenAI chat client that sends a model's reasoning back to it through a gateway.

DeepSeek and Claude reject a tool call that comes back without the reasoning of its message. Gemini rejects
one without its thought signature.

Google sends the signature in a call's `extra_content`, and LiteLLM in `provider_specific_fields`. LangChain
drops both fields. This client stores them on the model that received them, so a fallback model never gets
another provider's fields.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from langchain_core.language_models import LanguageModelInput
from langchain_core.messages import BaseMessage, ToolCallChunk
from langchain_core.outputs import ChatGenerationChunk, ChatResult
from langchain_openai import ChatOpenAI
from pydantic import BaseModel, PrivateAttr

from interlock.agent.llm.messages import GATEWAY_REASONING_KEY

_SIGNATURE_FIELDS = ("extra_content", "provider_specific_fields")
_REASONING_FIELDS = ("reasoning_content", "reasoning", "reasoning_details", "thinking_blocks")
_BLOCK_TEXT_FIELDS = frozenset({"text", "thinking", "summary"})
Json = dict[str, Any]


class _CallNumbers:
    """Numbers the tool calls of one stream. A gateway may omit their indexes, or give all calls the same one."""

    def __init__(self) -> None:
        self._calls: list[tuple[int | None, str]] = []
        self._open_number_by_index: dict[int | None, int] = {}

    def assign_number(self, piece: ToolCallChunk) -> int:
        """A new id begins a call. A piece without an id continues the last call of its index."""
        index = piece["index"]
        call = (index, piece["id"] or "")
        number = self._open_number_by_index.get(index)
        if piece["id"] and call in self._calls:
            number = self._calls.index(call)
        elif number is None or (piece["id"] and self._calls[number][1]) or (index is None and piece["name"]):
            number = len(self._calls)
            self._calls.append(call)
        elif piece["id"]:
            self._calls[number] = call
        self._open_number_by_index[index] = self._open_number_by_index[None] = number
        return number


class GatewayChat(ChatOpenAI):
    """A chat model that sends each tool call back with the signature fields that it arrived with."""

    marks_result_blocks: bool = False
    """Databricks takes a tool result's cache marker on its text block. LiteLLM takes it on the message."""
    _signatures: dict[str, Json] = PrivateAttr(default_factory=dict)
    _last_call_id: str = PrivateAttr(default="")

    def _stream(self, *args: Any, **kwargs: Any) -> Iterator[ChatGenerationChunk]:  # noqa: ANN401 - LangChain's signature
        numbers = _CallNumbers()
        for generation in super()._stream(*args, **kwargs):
            if not self.use_responses_api:
                for piece in getattr(generation.message, "tool_call_chunks", ()):
                    piece["index"] = numbers.assign_number(piece)
            yield generation

    def _convert_chunk_to_generation_chunk(
        self, chunk: Json, default_chunk_class: type, base_generation_info: Json | None
    ) -> ChatGenerationChunk | None:
        self._store_thought_signatures(choice.get("delta") for choice in chunk.get("choices") or ())
        generation = super()._convert_chunk_to_generation_chunk(
            chunk, default_chunk_class, base_generation_info
        )
        if generation and chunk.get("choices"):
            _keep_reasoning(generation.message, chunk["choices"][0].get("delta") or {})
        return generation

    def _create_chat_result(
        self, response: Json | BaseModel, generation_info: Json | None = None
    ) -> ChatResult:
        body = response if isinstance(response, dict) else response.model_dump()
        self._store_thought_signatures(choice.get("message") for choice in body.get("choices") or ())
        chat_result = super()._create_chat_result(response, generation_info)  # type: ignore[arg-type]
        for generation, choice in zip(chat_result.generations, body["choices"], strict=False):
            _keep_reasoning(generation.message, choice["message"])
        return chat_result

    def _get_request_payload(
        self,
        input_: LanguageModelInput,
        *,
        stop: list[str] | None = None,
        **kwargs: Any,  # noqa: ANN401 - LangChain's signature
    ) -> Json:
        payload = super()._get_request_payload(input_, stop=stop, **kwargs)
        originals = self._convert_input(input_).to_messages()
        for message, original in zip(payload.get("messages", ()), originals, strict=False):
            self._convert_content(message, original)
            message.update(_join_reasoning(original.additional_kwargs.get(GATEWAY_REASONING_KEY, ())))
            for call in message.get("tool_calls") or ():
                call.update(self._signatures.get(call.get("id"), {}))
        return payload

    def _convert_content(self, message: Json, original: BaseMessage) -> None:
        """Restore the cache marker that LangChain drops from a tool result, and send a reply as plain text."""
        if isinstance(original.content, str) or not original.content:
            return
        last_block = original.content[-1]
        marker = last_block.get("cache_control") if isinstance(last_block, dict) else None
        if original.type == "tool" and marker:
            if self.marks_result_blocks:
                message["content"] = original.content
            else:
                message.update(content=str(original.text), cache_control=marker)
        elif original.type == "ai" and not marker:
            # A stream of reasoning blocks and text becomes a list with bare strings, which no schema allows.
            message["content"] = str(original.text) or None

    def _store_thought_signatures(self, messages: Iterable[Mapping[str, Any] | None]) -> None:
        for call in (call for message in messages if message for call in message.get("tool_calls") or ()):
            # In a stream, only the first chunk of a tool call contains the call's id.
            self._last_call_id = call.get("id") or self._last_call_id
            if signature_fields := {
                field_name: call[field_name] for field_name in _SIGNATURE_FIELDS if call.get(field_name)
            }:
                self._signatures.setdefault(self._last_call_id, {}).update(signature_fields)


def _keep_reasoning(message: BaseMessage, raw_message: Json) -> None:
    if fields := {name: raw_message[name] for name in _REASONING_FIELDS if raw_message.get(name) is not None}:
        # LangChain joins the lists of a stream's chunks.
        message.additional_kwargs[GATEWAY_REASONING_KEY] = [fields]


def _join_reasoning(fragments: Iterable[Json]) -> Json:
    texts: dict[str, list[str]] = {}
    blocks: dict[str, list[Json]] = {}
    for fragment in fragments:
        for name, value in fragment.items():
            if isinstance(value, str):
                texts.setdefault(name, []).append(value)
            elif isinstance(value, list):
                for block in value:
                    _append_reasoning_block(blocks.setdefault(name, []), block)
    return {**blocks, **{name: "".join(parts) for name, parts in texts.items()}}


def _append_reasoning_block(blocks: list[Json], block: Json) -> None:
    """Add a block, or continue the last one. A signature ends a block and is valid only for its whole text."""
    last_block = blocks[-1] if blocks else {}
    is_open = _BLOCK_TEXT_FIELDS & last_block.keys() and not last_block.get("signature")
    if not is_open or any(block.get(key) != last_block.get(key) for key in ("type", "index")):
        blocks.append(dict(block))
        return
    for key, value in block.items():
        if value and key in _BLOCK_TEXT_FIELDS:
            last_block[key] = (last_block.get(key) or "") + value
        elif value:
            last_block[key] = value
