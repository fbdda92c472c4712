"""A stand-in for OpenAI's chat API that follows `scripts.py`, with a provider's pace and token limit."""

from __future__ import annotations

import itertools
import json
import math
import re
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from evals.bench.outage.scripts import ALERT, ANSWER_MARK, CLUSTER, SYMPTOMS, THANKS, Script
from tests.fakes.openai_server import Reply, ToolCall, chunks, completion

_FIRST_TOKEN_SECONDS = 2
_TOKENS_PER_SECOND = 60
_TOOL_CALL_TOKENS = 60
_BYTES_PER_TOKEN = 4
_CHUNK_CHARACTERS = 20
_FILLER = (
    " Look at the workload and compare its settings with those that worked before you change anything else."
)
_RATE_ERROR = {"error": {"code": "rate_limit_exceeded", "type": "tokens", "message": "Rate limit reached."}}


@dataclass
class ModelCall:
    """One request. `tag` names its question, and is 0 for an alert. `has_cause` is set right after a diagnosis.

    `seconds` is the time that the reply is meant to take, without any delay of this machine.
    """

    at: float
    tag: int
    replica: str
    tokens: int
    step: str = ""
    has_cause: bool | None = None
    is_refused: bool = False
    seconds: float = 0


class PacedModel(ThreadingHTTPServer):
    """A scenario may set these attributes at any time.

    Attributes:
        pace: multiplies every wait; 0 answers at once.
        tokens_per_minute: beyond it, in a sliding minute, a call gets 429.
        before_reply: runs in the call's thread, so it can hold a question at a step.
    """

    request_queue_size = 512

    def __init__(self, pace: float) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}/v1"
        self.pace = pace
        self.tokens_per_minute = math.inf
        self.before_reply: Callable[[ModelCall], object] = lambda _: None
        self.calls: list[ModelCall] = []
        self.script_by_tag: dict[int, Script] = {}
        self.reply_numbers = itertools.count(1)
        self._tags = itertools.count(1001)
        self._lock = threading.Lock()

    def register_question(self, script: Script) -> tuple[int, str]:
        """Return a new tag, and the question's text with that tag. Thanks stay bare."""
        tag = next(self._tags)
        self.script_by_tag[tag] = script
        return tag, script.text if script is THANKS else f"{script.text} (#{tag})"

    def list_paid_calls(self, tag: int) -> list[ModelCall]:
        return [call for call in self.calls if call.tag == tag and not call.is_refused]

    def count_repeated_calls(self, tag: int) -> int:
        steps = [call.step for call in self.list_paid_calls(tag)]
        return len(steps) - len(set(steps))

    def has_seen_cause(self, tag: int) -> bool:
        controls = [call.has_cause for call in self.list_paid_calls(tag) if call.has_cause is not None]
        return bool(controls) and all(controls)

    def admit_call(self, call: ModelCall) -> int:
        """Record the call. Return the seconds of its Retry-After, or 0 if it is within the limit."""
        with self._lock:
            recent_calls = [other for other in self.calls if other.at > call.at - 60 and not other.is_refused]
            excess = sum(other.tokens for other in recent_calls) + call.tokens - self.tokens_per_minute
            call.is_refused = excess > 0
            self.calls.append(call)
        if not call.is_refused:
            return 0
        for other in recent_calls:
            excess -= other.tokens
            if excess <= 0:
                return math.ceil(other.at + 60 - call.at)
        return 5


class _Handler(BaseHTTPRequestHandler):
    server: PacedModel

    def handle(self) -> None:
        with suppress(ConnectionError):  # the question was stopped, or its replica was killed
            super().handle()

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        request = json.loads(body)
        prompt = "\n".join(_list_texts(request, "user"))
        tag_match = re.search(r"\(#(\d+)\)", prompt)
        tag = int(tag_match[1]) if tag_match else 0
        script = self.server.script_by_tag.get(tag, THANKS if THANKS.text in prompt else ALERT)
        replica = self.headers["authorization"].rpartition("-")[2]
        call = ModelCall(time.monotonic(), tag, replica, tokens=len(body) // _BYTES_PER_TOKEN)
        reply = _choose_reply(request, prompt, script, call)
        if retry_seconds := self.server.admit_call(call):
            self._send_head(429, {"content-type": "application/json", "retry-after": str(retry_seconds)})
            self.wfile.write(json.dumps(_RATE_ERROR).encode())
            return
        self.server.before_reply(call)
        call.seconds = max(_FIRST_TOKEN_SECONDS * self.server.pace, script.min_call_seconds)
        time.sleep(call.seconds)
        self._send_reply(request, reply, call)

    def _send_reply(self, request: dict[str, Any], reply: Reply, call: ModelCall) -> None:
        tokens = _TOOL_CALL_TOKENS if reply.calls else len(reply.text) // _BYTES_PER_TOKEN + 1
        usage = {
            "prompt_tokens": call.tokens,
            "completion_tokens": tokens,
            "total_tokens": call.tokens + tokens,
        }
        writing_seconds = self.server.pace * tokens / _TOKENS_PER_SECOND
        call.seconds += writing_seconds
        number = next(self.server.reply_numbers)
        if not request.get("stream"):
            time.sleep(writing_seconds)
            self._send_head(200, {"content-type": "application/json"})
            self.wfile.write(json.dumps(completion(request, reply, number, usage)).encode())
            return
        self._send_head(200, {"content-type": "text/event-stream"})
        events = list(chunks(request, reply, number, usage, piece_size=_CHUNK_CHARACTERS))
        for event in events:
            time.sleep(writing_seconds / len(events))
            self.wfile.write(f"data: {json.dumps(event)}\n\n".encode())
        self.wfile.write(b"data: [DONE]\n\n")

    def _send_head(self, status: int, headers: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        """Log nothing."""


def _choose_reply(request: dict[str, Any], prompt: str, script: Script, call: ModelCall) -> Reply:
    """Return the script's next step, and note the step and its control in `call`."""
    instructions = str(request["messages"][0]["content"])
    if "You review one change" in instructions:
        call.step = "advice"
        return Reply(json.dumps({"could_judge": True, "concerns": []}))
    if "You check an answer" in instructions:
        call.step = "check"
        return _approve_statements(prompt)
    tool_names = {tool["function"]["name"] for tool in request.get("tools", ())}
    if not tool_names:
        call.step = "side"
        return Reply("SILENT" if script is THANKS else "ANSWER")
    results = _list_texts(request, "tool")
    diagnosis = prompt
    if script.subject is not None and "investigate" in tool_names:
        if not results:
            call.step = "investigate"
            return _request_investigation(script.subject, call.tag)
        diagnosis = results.pop(0)
    if script.cause and not results:
        call.has_cause = script.cause in diagnosis
    if len(results) >= len(script.calls) or request.get("tool_choice") == "none":
        call.step = "answer"
        sentence_count = script.answer_tokens // (len(_FILLER) // _BYTES_PER_TOKEN)
        return Reply(ANSWER_MARK + _FILLER * sentence_count)
    call.step = f"round {len(results)}"
    tool, arguments = script.calls[len(results)]
    if "reason" in arguments:  # a model that starts again chooses other words
        arguments = {**arguments, "reason": f"{arguments['reason']} at {time.strftime('%H:%M:%S')}"}
    return Reply(calls=(ToolCall.of(tool, **arguments),))


def _request_investigation(subject: str, tag: int) -> Reply:
    """Word the symptom differently from asker to asker, and name the cluster only for some."""
    symptom = SYMPTOMS[tag % len(SYMPTOMS)]
    cluster = "" if tag % 3 else CLUSTER
    return Reply(calls=(ToolCall.of("investigate", subject=subject, symptom=symptom, cluster=cluster),))


def _approve_statements(prompt: str) -> Reply:
    numbers = dict.fromkeys(re.findall(r"(?m)^(\d+)[.:) ]", prompt))
    labels = dict.fromkeys(re.findall(r"\bV\d+", prompt))
    lines = [f"{number} advice" for number in numbers]
    lines += [f"{label} general" for label in labels]
    return Reply("\n".join([*lines, "D agrees"]))


def _list_texts(request: dict[str, Any], role: str) -> list[str]:
    contents = [message["content"] for message in request["messages"] if message["role"] == role]
    return [
        content if isinstance(content, str) else " ".join(part.get("text", "") for part in content)
        for content in contents
    ]
