"""The wire formats of the model providers: what each one's documents refuse, and how it streams an answer and an error."""

from __future__ import annotations

import json
import re
import struct
import zlib
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

from tests.fakes import openai_server
from tests.fakes.model_billing import BYTES_PER_TOKEN, Usage, count_tokens, list_prompt_parts

Json = dict[str, Any]
MODEL_OUTPUT_TOKENS = 32_768
"""The model's own output limit, which holds if a request names none."""
_OUTPUT_LIMIT_KEYS = (
    "max_tokens",
    "max_completion_tokens",
    "max_output_tokens",
    "maxTokens",
    "maxOutputTokens",
    "num_predict",
)


@dataclass(frozen=True)
class Answer:
    """What the model does. `ending` is stop, cut, filter or malformed; `fault` is a status, overflow, hang, drip or broken.

    The model sends only pings for `pause_seconds`. With `exhausts_quota`, this request and all others of the next
    minute are throttled. The arguments of `call` may be text, so that they can be broken.
    """

    text: str = ""
    call: tuple[str, Json | str] | None = None
    ending: str = "stop"
    fault: int | str = ""
    retry_after: str | None = None
    """The header of a refusal or a stream. None gives a refusal 0, so that no test waits."""
    thinking: str = ""
    signature: str = ""
    """The stand-in signs the reasoning of every reply, also where it shows no `thinking`."""
    stream_error: str = ""
    pause_seconds: float = 0
    exhausts_quota: bool = False

    @property
    def arguments(self) -> str:
        arguments = self.call[1] if self.call else ""
        return arguments if isinstance(arguments, str) else json.dumps(arguments)

    def cut_at_output_limit(self, body: Json) -> Answer:
        """Return as much of the answer as the request's output limit allows."""
        options = (
            body
            | body.get("inferenceConfig", {})
            | body.get("generationConfig", {})
            | body.get("options", {})
        )
        limit = next(filter(None, map(options.get, _OUTPUT_LIMIT_KEYS)), MODEL_OUTPUT_TOKENS)
        if count_tokens(self.thinking + self.text + self.arguments) <= limit:
            return self
        room = max(int(limit * BYTES_PER_TOKEN) - len(self.thinking), 0)
        arguments = self.arguments[: max(room - len(self.text), 0)]
        call = (self.call[0], arguments) if self.call and arguments else None
        return replace(self, text=self.text[:room], call=call, ending="cut")

    @property
    def pieces(self) -> list[str]:
        return [self.text[n : n + 5] for n in range(0, len(self.text), 5)]


def nodes(value: Any) -> Iterator[Json]:
    """Every object inside a JSON value."""
    if isinstance(value, dict):
        yield value
    for child in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from nodes(child)


def _sse(data: Json, *, named: bool = False) -> bytes:
    return ((f"event: {data['type']}\n" if named else "") + f"data: {json.dumps(data)}\n\n").encode()


def _encode_aws_event(kind: str, **fields: Any) -> bytes:
    frame_type = "exception" if kind.endswith("Exception") else "event"
    names = {
        f":{frame_type}-type": kind,
        ":content-type": "application/json",
        ":message-type": frame_type,
    }
    headers = b"".join(
        bytes([len(name)]) + name.encode() + struct.pack(">BH", 7, len(value)) + value.encode()
        for name, value in names.items()
    )
    payload = json.dumps(fields).encode()
    prelude = struct.pack(">II", 16 + len(headers) + len(payload), len(headers))
    message = prelude + struct.pack(">I", zlib.crc32(prelude)) + headers + payload
    return message + struct.pack(">I", zlib.crc32(message))


class ChatCompletions:
    """OpenAI's Chat Completions, which Azure, Databricks and gateways speak too."""

    content_type = "text/event-stream"
    overflow = (
        "This model's maximum context length is 8192 tokens. However, your messages resulted in 9000 tokens."
    )
    last_frames = 3
    """The frames that end a stream; a broken one lacks them."""
    needs_cache_markers = False
    ping = b": keep-alive\n\n"
    sends_retry_after = True

    def problem(self, body: Json) -> str:
        return openai_server.checked("/v1/chat/completions", "Bearer x", json.dumps(body).encode())[0]

    def results(self, body: Json) -> list[str]:
        return [str(message["content"]) for message in body["messages"] if message["role"] == "tool"]

    def error(self, status: int, message: str) -> tuple[Json, dict[str, str]]:
        return openai_server.error(message), {}

    def build_throttled_answer(self, seconds: int) -> Answer:
        """Return the refusal of a request while the minute's quota is used up for `seconds` more."""
        return Answer(
            "Too many tokens.", fault=429, retry_after=str(seconds) if self.sends_retry_after else ""
        )

    def frames(self, answer: Answer, number: int, tokens: Usage) -> Iterator[bytes]:
        def chunk(delta: Json, finish: str | None = None) -> bytes:
            return _sse({**frame, "choices": [{"index": 0, "delta": delta, "finish_reason": finish}]})

        frame = {"id": f"chatcmpl-{number}", "object": "chat.completion.chunk", "created": 1, "model": "m"}
        yield chunk({"role": "assistant", "content": ""})
        if answer.stream_error:
            yield _sse({"error": {"type": answer.stream_error, "code": None, "message": "Try later"}})
        yield from (chunk({"content": piece}) for piece in answer.pieces)
        if answer.call:
            function = {"name": answer.call[0], "arguments": answer.arguments}
            yield chunk(
                {
                    "tool_calls": [
                        {"index": 0, "id": f"call_{number}", "type": "function", "function": function}
                    ]
                }
            )
        endings = {"cut": "length", "filter": "content_filter"}
        yield chunk({}, endings.get(answer.ending, "tool_calls" if answer.call else "stop"))
        yield _sse({**frame, "choices": [], "usage": tokens.format_for_chat_api()})
        yield b"data: [DONE]\n\n"


class DatabricksChat(ChatCompletions):
    """Databricks takes at most 32 functions, and a part of JSON Schema."""

    def problem(self, body: Json) -> str:
        if len(body.get("tools", ())) > 32 or body.keys() & {"max_completion_tokens", "stream_options"}:
            return "more than 32 functions, or an unknown field"
        keywords = {key for node in nodes(body.get("tools")) for key in node} & {
            "$ref",
            "oneOf",
            "allOf",
            "prefixItems",
        }
        return f"Invalid JSON schema: {keywords}" if keywords else super().problem(body)

    def frames(self, answer: Answer, number: int, tokens: Usage) -> Iterator[bytes]:
        """Every chunk repeats the usage."""
        *chunks, usage_chunk, done = super().frames(answer, number, tokens)
        usage = json.loads(usage_chunk.removeprefix(b"data: "))["usage"]
        yield from (_sse({**json.loads(chunk.removeprefix(b"data: ")), "usage": usage}) for chunk in chunks)
        yield from (usage_chunk, done)


class ClaudeGateway(ChatCompletions):
    """Claude behind LiteLLM, which passes its thinking on in a field of its own."""

    needs_cache_markers = True

    def frames(self, answer: Answer, number: int, tokens: Usage) -> Iterator[bytes]:
        first_frame, *later_frames = super().frames(answer, number, tokens)
        chunk = json.loads(first_frame.removeprefix(b"data: "))
        block = {"type": "thinking", "thinking": answer.thinking, "signature": answer.signature}
        chunk["choices"][0]["delta"]["thinking_blocks"] = [block]
        yield from (_sse(chunk), *later_frames)


class Responses(ChatCompletions):
    """OpenAI's Responses API."""

    overflow = "Your input exceeds the context window of this model."
    last_frames = 1

    def problem(self, body: Json) -> str:
        if unknown := body.keys() & {"messages", "reasoning_effort", "max_tokens", "max_completion_tokens"}:
            return f"Unsupported parameter: {unknown}"
        calls, outputs = (
            {item["call_id"] for item in body["input"] if item.get("type") == kind}
            for kind in ("function_call", "function_call_output")
        )
        return "No tool output found for function call" if calls != outputs else ""

    def results(self, body: Json) -> list[str]:
        return [item["output"] for item in body["input"] if item.get("type") == "function_call_output"]

    def frames(self, answer: Answer, number: int, tokens: Usage) -> Iterator[bytes]:
        def event(kind: str, **fields: Any) -> bytes:
            return _sse({"type": f"response.{kind}", "sequence_number": 0, **fields}, named=True)

        response = {"id": f"resp_{number}", "object": "response", "created_at": 1, "model": "m", "output": []}
        response |= {"parallel_tool_calls": True, "tool_choice": "auto", "tools": []}
        yield event("created", response={**response, "status": "in_progress"})
        if answer.stream_error == "failed":
            yield event("failed", response={**response, "status": "failed", "error": None})
        elif answer.stream_error == "nested":
            error = {"type": "too_many_requests", "code": None, "message": "Try later"}
            yield _sse({"type": "error", "error": error}, named=True)
        elif answer.stream_error:
            yield _sse({"type": "error", "code": answer.stream_error, "message": "Try later"}, named=True)
        reasoning: Json = {"id": f"rs_{number}", "type": "reasoning", "summary": []}
        yield event("output_item.added", output_index=0, item=reasoning)
        reasoning["encrypted_content"] = answer.signature
        yield event("output_item.done", output_index=0, item=reasoning)
        place = {"item_id": f"item_{number}", "output_index": 1}
        item: Json = {"id": place["item_id"], "status": "completed"}
        if answer.call:
            item |= {
                "type": "function_call",
                "call_id": f"call_{number}",
                "name": answer.call[0],
                "arguments": "",
            }
            yield event("output_item.added", output_index=1, item=item)
            item["arguments"] = answer.arguments
            yield event("function_call_arguments.delta", **place, delta=item["arguments"])
        else:
            item |= {"type": "message", "role": "assistant", "content": []}
            yield event("output_item.added", output_index=1, item=item)
            for piece in answer.pieces:
                yield event("output_text.delta", **place, content_index=0, delta=piece, logprobs=[])
            item["content"] = [{"type": "output_text", "text": answer.text, "annotations": []}]
        usage = {
            "input_tokens": tokens.input,
            "output_tokens": tokens.output,
            "total_tokens": tokens.input + tokens.output,
        }
        details = {
            "input_tokens_details": {"cached_tokens": tokens.cached},
            "output_tokens_details": {"reasoning_tokens": 0},
        }
        reason = {"cut": "max_output_tokens", "filter": "content_filter"}.get(answer.ending)
        status = "incomplete" if reason else "completed"
        response |= {"output": [reasoning, item], "usage": usage | details, "status": status}
        yield event(
            status, response={**response, "incomplete_details": {"reason": reason} if reason else None}
        )


class AzureResponses(Responses):
    """Azure throttles inside a stream with status 200. Its first event about that may name no reason."""

    def build_throttled_answer(self, seconds: int) -> Answer:
        return Answer(stream_error="failed", retry_after=str(seconds))


class Messages(ChatCompletions):
    """Anthropic's Messages API."""

    overflow = "prompt is too long: 210000 tokens > 200000 maximum"
    needs_cache_markers = True
    ping = _sse({"type": "ping"}, named=True)
    last_frames = 3

    def problem(self, body: Json) -> str:
        blocks = list(nodes([body["messages"], body.get("system")]))
        if not body.get("max_tokens") or body["messages"][-1]["role"] != "user":
            return "max_tokens is required, and the conversation must end with a user message"
        if sum("cache_control" in node for node in nodes(body)) > 4:
            return "A maximum of 4 blocks with cache_control may be provided"
        if any(block.get("type") == "text" and not block["text"] for block in blocks):
            return "text content blocks must be non-empty"
        block_types = {part.get("type") for part in list_prompt_parts({"messages": body["messages"]})}
        if unknown_types := block_types - {None, "text", "image", "thinking", "tool_use", "tool_result"}:
            return f"Input tag {unknown_types} does not match any of the expected tags"
        results = [block for block in blocks if block.get("type") == "tool_result"]
        if any("cache_control" in inner for block in results for inner in nodes(block["content"])):
            return "cache_control may not be specified within `tool_result.content`"
        calls = {block["id"] for block in blocks if block.get("type") == "tool_use"}
        return "" if calls == {block["tool_use_id"] for block in results} else "tool_use without tool_result"

    def results(self, body: Json) -> list[str]:
        contents = [
            block["content"] for block in nodes(body["messages"]) if block.get("type") == "tool_result"
        ]
        return [content if isinstance(content, str) else content[0]["text"] for content in contents]

    def error(self, status: int, message: str) -> tuple[Json, dict[str, str]]:
        kinds = {401: "authentication_error", 429: "rate_limit_error", 529: "overloaded_error"}
        return {
            "type": "error",
            "error": {"type": kinds.get(status, "invalid_request_error"), "message": message},
        }, {}

    def frames(self, answer: Answer, number: int, tokens: Usage) -> Iterator[bytes]:
        def event(kind: str, **fields: Any) -> bytes:
            return _sse({"type": kind, **fields}, named=True)

        usage = {
            "input_tokens": tokens.input - tokens.cached - tokens.written,
            "cache_read_input_tokens": tokens.cached,
            "cache_creation_input_tokens": tokens.written,
            "output_tokens": tokens.output,
        }
        message = {"id": f"msg_{number}", "type": "message", "role": "assistant", "model": "m", "content": []}
        yield event("message_start", message={**message, "usage": usage})
        if answer.stream_error:
            yield event("error", error={"type": answer.stream_error, "message": "Try later"})
        thinking = {"type": "thinking", "thinking": "", "signature": ""}
        yield event("content_block_start", index=0, content_block=thinking)
        for name, text in (("thinking", answer.thinking), ("signature", answer.signature)):
            if text:
                yield event("content_block_delta", index=0, delta={"type": f"{name}_delta", name: text})
        yield event("content_block_stop", index=0)
        if answer.call:
            block = {"type": "tool_use", "id": f"toolu_{number}", "name": answer.call[0], "input": {}}
            deltas = [{"type": "input_json_delta", "partial_json": answer.arguments}]
        else:
            block, deltas = (
                {"type": "text", "text": ""},
                [{"type": "text_delta", "text": one} for one in answer.pieces],
            )
        yield event("content_block_start", index=1, content_block=block)
        yield from (event("content_block_delta", index=1, delta=delta) for delta in deltas)
        yield event("content_block_stop", index=1)
        reason = {"cut": "max_tokens", "filter": "refusal"}.get(
            answer.ending, "tool_use" if answer.call else "end_turn"
        )
        yield event("message_delta", delta={"stop_reason": reason, "stop_sequence": None}, usage=usage)
        yield event("message_stop")


class Converse(ChatCompletions):
    """Bedrock's ConverseStream, in AWS's binary event stream."""

    content_type = "application/vnd.amazon.eventstream"
    overflow = "Input is too long for requested model."
    needs_cache_markers = True
    ping = _encode_aws_event("ping")
    """Bedrock documents no ping. This is an event that its library drops."""
    sends_retry_after = False
    last_frames = 3

    def problem(self, body: Json) -> str:
        roles = "".join(message["role"][0] for message in body["messages"])
        if not re.fullmatch("(ua)*u", roles):
            return "A conversation must alternate between user and assistant roles"
        if self.results(body) and "toolConfig" not in body:
            return "The toolConfig field must be defined when using toolUse and toolResult content blocks"
        content_blocks = [node for node in nodes(body["messages"]) if "signature" not in node]
        if any(block.get("text") == "" for block in content_blocks):
            return "The text field in the ContentBlock object is blank"
        return "too many cache points" if sum("cachePoint" in node for node in nodes(body)) > 4 else ""

    def results(self, body: Json) -> list[str]:
        return [
            node["toolResult"]["content"][0]["text"]
            for node in nodes(body["messages"])
            if "toolResult" in node
        ]

    def error(self, status: int, message: str) -> tuple[Json, dict[str, str]]:
        kinds = {400: "Validation", 401: "UnrecognizedClient", 429: "Throttling"}
        return {"message": message}, {
            "x-amzn-ErrorType": f"{kinds.get(status, 'ServiceUnavailable')}Exception"
        }

    def frames(self, answer: Answer, number: int, tokens: Usage) -> Iterator[bytes]:
        event = _encode_aws_event
        yield event("messageStart", role="assistant")
        if answer.stream_error:
            yield event(answer.stream_error, message="Try later")
        for reasoning in ({"text": answer.thinking}, {"signature": answer.signature}):
            yield event("contentBlockDelta", contentBlockIndex=0, delta={"reasoningContent": reasoning})
        yield event("contentBlockStop", contentBlockIndex=0)
        for piece in answer.pieces:
            yield event("contentBlockDelta", contentBlockIndex=1, delta={"text": piece})
        if answer.call:
            start = {"toolUse": {"toolUseId": f"tooluse_{number}", "name": answer.call[0]}}
            yield event("contentBlockStart", contentBlockIndex=1, start=start)
            delta = {"toolUse": {"input": answer.arguments}}
            yield event("contentBlockDelta", contentBlockIndex=1, delta=delta)
        yield event("contentBlockStop", contentBlockIndex=1)
        endings = {"cut": "max_tokens", "filter": "guardrail_intervened", "malformed": "malformed_tool_use"}
        yield event(
            "messageStop", stopReason=endings.get(answer.ending, "tool_use" if answer.call else "end_turn")
        )
        usage = {
            "inputTokens": tokens.input - tokens.cached - tokens.written,
            "cacheReadInputTokens": tokens.cached,
            "cacheWriteInputTokens": tokens.written,
            "outputTokens": tokens.output,
        }
        yield event(
            "metadata", usage={**usage, "totalTokens": tokens.input + tokens.output}, metrics={"latencyMs": 1}
        )


class Gemini(ChatCompletions):
    """Google's streamGenerateContent, of the Gemini API and of Vertex AI."""

    overflow = "The input token count (1200000) exceeds the maximum number of tokens allowed (1048576)."
    ping = b"\r\n"
    """Gemini documents no ping. Its library skips an empty line."""
    last_frames = 1

    def problem(self, body: Json) -> str:
        if any("" in node["enum"] for node in nodes(body.get("tools")) if isinstance(node.get("enum"), list)):
            return "enum[0]: cannot be empty"
        calls = [node for node in nodes(body["contents"]) if "functionCall" in node]
        return "" if all(call.get("thoughtSignature") for call in calls) else "missing a thought_signature"

    def results(self, body: Json) -> list[str]:
        responses = [
            node["functionResponse"] for node in nodes(body["contents"]) if "functionResponse" in node
        ]
        return [str(next(iter(response["response"].values()))) for response in responses]

    def error(self, status: int, message: str) -> tuple[Json, dict[str, str]]:
        kinds = {400: "INVALID_ARGUMENT", 401: "UNAUTHENTICATED", 429: "RESOURCE_EXHAUSTED"}
        return {"error": {"code": status, "message": message, "status": kinds.get(status, "UNAVAILABLE")}}, {}

    def build_throttled_answer(self, seconds: int) -> Answer:
        return Answer(
            f"You exceeded your current quota. Please retry in {seconds}s.", fault=429, retry_after=""
        )

    def frames(self, answer: Answer, number: int, tokens: Usage) -> Iterator[bytes]:
        def chunk(part: Json, **fields: Any) -> Json:
            return {"candidates": [{"content": {"role": "model", "parts": [part]}, "index": 0, **fields}]}

        yield from (_sse(chunk({"text": piece})) for piece in answer.pieces)
        if answer.call and answer.ending == "stop":  # Gemini sends a call whole or not at all.
            call = {"name": answer.call[0], "args": answer.call[1]}
            yield _sse(chunk({"functionCall": call, "thoughtSignature": answer.signature}))
        usage = {
            "promptTokenCount": tokens.input,
            "cachedContentTokenCount": tokens.cached,
            "candidatesTokenCount": tokens.output,
        }
        reason = {"cut": "MAX_TOKENS", "filter": "SAFETY", "malformed": "MALFORMED_FUNCTION_CALL"}.get(
            answer.ending, "STOP"
        )
        yield _sse(
            chunk({"text": ""}, finishReason=reason)
            | {"usageMetadata": {**usage, "totalTokenCount": tokens.input + tokens.output}}
        )


class OllamaChat(ChatCompletions):
    """Ollama's /api/chat, one JSON object a line. It has no filter and reports no cache."""

    content_type = "application/x-ndjson"
    overflow = "the input length exceeds the context length"
    ping = b""
    last_frames = 1

    def problem(self, body: Json) -> str:
        return "" if body.get("model") else "model is required"

    def error(self, status: int, message: str) -> tuple[Json, dict[str, str]]:
        return {"error": message}, {}

    def frames(self, answer: Answer, number: int, tokens: Usage) -> Iterator[bytes]:
        def line(message: Json, **fields: Any) -> bytes:
            whole = {
                "model": "m",
                "message": {"role": "assistant", "content": "", **message},
                "done": False,
                **fields,
            }
            return json.dumps(whole).encode() + b"\n"

        yield from (line({"content": piece}) for piece in answer.pieces)
        if answer.call and answer.ending == "stop":
            yield line({"tool_calls": [{"function": {"name": answer.call[0], "arguments": answer.call[1]}}]})
        reason = "length" if answer.ending == "cut" else "stop"
        yield line(
            {}, done=True, done_reason=reason, prompt_eval_count=tokens.input, eval_count=tokens.output
        )
