"""An OpenAI-compatible chat completions server on loopback, answering by a script and as strict as the real API.

It speaks streaming (SSE with tool call deltas and a usage chunk) and plain JSON, checks every request the way the API
does, and keeps what it was asked. A malformed request gets 400 with the API's error shape. It bills by size
and caches prefixes. A request that changes what preceded a tool call fails the test, because Claude would refuse it.
"""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cache
from typing import Any

import jsonschema

from tests.fakes import http_service
from tests.fakes.model_billing import Meter

Json = dict[str, Any]
ROLES = {"system", "developer", "user", "assistant", "tool"}
PIECE = 7
"""Characters a streamed chunk carries: small, so that arguments and words arrive in pieces."""


@dataclass(frozen=True)
class ToolCall:
    """A call the model makes; `arguments` is text, so that it may be broken."""

    name: str
    arguments: str

    @classmethod
    def of(cls, name: str, /, **arguments: object) -> ToolCall:
        """A call with proper arguments."""
        return cls(name, json.dumps(arguments))


@dataclass(frozen=True)
class Reply:
    """What the script answers. A `status` other than 200 is sent as an error."""

    text: str = ""
    calls: tuple[ToolCall, ...] = ()
    status: int = 200


Script = Callable[[Json], Reply]


@dataclass
class FakeOpenAI:
    """The running server: where it is, what it was asked, what it refused."""

    url: str
    requests: list[Json] = field(default_factory=list)
    refused: list[str] = field(default_factory=list)


@contextmanager
def serving(script: Script) -> Iterator[FakeOpenAI]:
    """Serve `script` until the block ends."""
    fake = FakeOpenAI("")
    meter = Meter()

    numbering = threading.Lock()

    def answer_request(http_request: http_service.Request) -> http_service.Reply:
        authorization = http_request.headers.get("authorization", "")
        problem, request = checked(http_request.target, authorization, http_request.body)
        if problem:
            fake.refused.append(problem)
            return http_service.Reply.of(error(problem), 400)
        with numbering:
            fake.requests.append(request)
            number = len(fake.requests)
        reply = script(request)
        if reply.status != 200:
            return http_service.Reply.of(error("the script says so"), reply.status)
        output = reply.text + "".join(call.arguments for call in reply.calls)
        usage = meter.bill_call(request, output).format_for_chat_api()
        if not request.get("stream"):
            return http_service.Reply.of(completion(request, reply, number, usage))
        events = [*map(json.dumps, chunks(request, reply, number, usage)), "[DONE]"]
        return http_service.Reply.from_events(events)

    with http_service.served(answer_request, methods=("POST",)) as url:
        fake.url = f"{url}/v1"
        yield fake
    _assert_requests_append(fake.requests)


def _assert_requests_append(requests: list[Json]) -> None:
    """Compare each request with those whose tool calls it carries. A call's id has its request's number."""
    request_by_call_id = {f"call_{number}_0": request for number, request in enumerate(requests, 1)}
    for request in requests:
        for position, message in enumerate(request["messages"]):
            calls = message.get("tool_calls")
            earlier_request = request_by_call_id.get(calls[0]["id"]) if calls else None
            if earlier_request and earlier_request["model"] == request["model"]:
                assert request.get("tools") == earlier_request.get("tools"), "the tools changed"
                assert request["messages"][:position] == earlier_request["messages"], "the history changed"


def error(message: str) -> Json:
    """An error as the API writes it."""
    return {"error": {"message": message, "type": "invalid_request_error", "param": None, "code": None}}


def completion(request: Json, reply: Reply, number: int, usage: Json) -> Json:
    """The whole answer to a request without streaming."""
    message: Json = {"role": "assistant", "content": reply.text or None, "refusal": None}
    if reply.calls:
        message["tool_calls"] = [
            {
                "id": f"call_{number}_{n}",
                "type": "function",
                "function": {"name": c.name, "arguments": c.arguments},
            }
            for n, c in enumerate(reply.calls)
        ]
    choice = {"index": 0, "message": message, "finish_reason": _finish(reply), "logprobs": None}
    return _frame(request, number, "chat.completion") | {"choices": [choice], "usage": usage}


def chunks(request: Json, reply: Reply, number: int, usage: Json, piece_size: int = PIECE) -> Iterator[Json]:
    """The answer in pieces."""

    def chunk(delta: Json, finish: str | None = None) -> Json:
        choice = {"index": 0, "delta": delta, "finish_reason": finish, "logprobs": None}
        return _frame(request, number, "chat.completion.chunk") | {"choices": [choice]}

    yield chunk({"role": "assistant", "content": "" if reply.text else None})
    for piece in _pieces(reply.text, piece_size):
        yield chunk({"content": piece})
    for n, call in enumerate(reply.calls):
        head = {"index": n, "id": f"call_{number}_{n}", "type": "function"}
        yield chunk({"tool_calls": [{**head, "function": {"name": call.name, "arguments": ""}}]})
        for piece in _pieces(call.arguments, piece_size):
            yield chunk({"tool_calls": [{"index": n, "function": {"arguments": piece}}]})
    yield chunk({}, _finish(reply))
    if (request.get("stream_options") or {}).get("include_usage"):
        yield _frame(request, number, "chat.completion.chunk") | {
            "choices": [],
            "usage": usage,
        }


def checked(path: str, authorization: str, body: bytes) -> tuple[str, Json]:
    """What is wrong with a request, '' when nothing is, and the request."""
    if path != "/v1/chat/completions":
        return f"unknown path {path}", {}
    if not authorization.startswith("Bearer ") or not authorization.removeprefix("Bearer ").strip():
        return "no API key provided", {}
    try:
        request = json.loads(body)
    except ValueError:
        return "the body is not JSON", {}
    if not isinstance(request.get("model"), str) or not request["model"]:
        return "you must provide a model parameter", {}
    if not isinstance(request.get("messages"), list) or not request["messages"]:
        return "messages: an array with at least one message is required", {}
    return _messages(request["messages"]) or _tools(request.get("tools")), request


def _messages(messages: list[Json]) -> str:
    open_calls: set[str] = set()
    for number, message in enumerate(messages):
        where, role = f"messages[{number}]", message.get("role")
        if role not in ROLES:
            return f"{where}.role: invalid value {role!r}"
        if role == "tool":
            if message.get("tool_call_id") not in open_calls:
                return f"{where}: messages with role 'tool' must be a response to a preceding message with 'tool_calls'"
            open_calls.discard(message["tool_call_id"])
        elif open_calls:
            return f"{where}: an assistant message with 'tool_calls' must be followed by tool messages for {open_calls}"
        calls = message.get("tool_calls")
        if calls is not None and (role != "assistant" or not calls):
            return f"{where}.tool_calls: must be a non-empty array of an assistant message"
        if message.get("content") is None and not calls:
            return f"{where}.content: expected a string or an array"
        for call in calls or []:
            function = call.get("function") or {}
            if (
                call.get("type") != "function"
                or not call.get("id")
                or not isinstance(function.get("arguments"), str)
            ):
                return f"{where}.tool_calls: not a function call with id, name and arguments as a string"
            open_calls.add(call["id"])
    return f"tool_calls without tool messages: {sorted(open_calls)}" if open_calls else ""


def _tools(tools: list[Json] | None) -> str:
    if tools is None:
        return ""
    if not tools or len(tools) > 128:
        return "tools: between 1 and 128 tools are allowed"
    names: set[str] = set()
    for number, tool in enumerate(tools):
        function = tool.get("function") or {}
        name, schema = function.get("name") or "", function.get("parameters", {"type": "object"})
        allowed = name and len(name) <= 64 and all(c.isascii() and (c.isalnum() or c in "_-") for c in name)
        if tool.get("type") != "function" or not allowed:
            return f"tools[{number}].function.name: does not match ^[a-zA-Z0-9_-]+$"
        if name in names:
            return f"tools: the name {name!r} occurs twice"
        names.add(name)
        if len(function.get("description") or "") > 1024:
            return f"tools[{number}].function.description: longer than 1024 characters"
        try:
            _check_schema(json.dumps(schema))
        except jsonschema.SchemaError as problem:
            return f"tools[{number}].function.parameters: {problem.message}"
        if schema.get("type") != "object":
            return f"tools[{number}].function.parameters: schema must be of type 'object'"
    return ""


@cache
def _check_schema(text: str) -> None:
    jsonschema.Draft202012Validator.check_schema(json.loads(text))


def _frame(request: Json, number: int, kind: str) -> Json:
    return {"id": f"chatcmpl-{number}", "object": kind, "created": 1_700_000_000, "model": request["model"]}


def _finish(reply: Reply) -> str:
    return "tool_calls" if reply.calls else "stop"


def _pieces(text: str, size: int) -> list[str]:
    return [text[n : n + size] for n in range(0, len(text), size)]
