"""A stand-in for every model provider on one loopback port. The path chooses the protocol and the header of the login.

It bills by size, caches prefixes, and cuts an answer at the output limit. A script can make it pause or throttle.
It signs all reasoning. A refused signature fails the test, even if the product recovers.
"""

from __future__ import annotations

import json
import math
import re
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote

from tests.fakes.model_billing import Meter, Usage
from tests.fakes.model_protocols import (
    Answer,
    AzureResponses,
    ChatCompletions,
    ClaudeGateway,
    Converse,
    DatabricksChat,
    Gemini,
    Json,
    Messages,
    OllamaChat,
    Responses,
)
from tests.fakes.model_signatures import Signer
from tests.fakes.server_thread import serve_in_thread

KEY, ENTRA_TOKEN, AWS_KEY_ID = "stand-in-key-0123456789", "stand-in-entra-token", "AKIASTANDIN000000000"
PING_SECONDS = 5
QUOTA_SECONDS = 60
_BEARER = rf"authorization: Bearer ({KEY}|{ENTRA_TOKEN})$"
_AZURE = rf"api-key: {KEY}$|authorization: Bearer {ENTRA_TOKEN}$"
_SIGNED = rf"authorization: AWS4-HMAC-SHA256 Credential={AWS_KEY_ID}/\d+/eu-west-1/bedrock/aws4_request"
ROUTES = (
    (r"/v1/chat/completions", ChatCompletions(), _BEARER),
    (r"/claude/v1/chat/completions", ClaudeGateway(), _BEARER),
    (r"/v1/responses", Responses(), _BEARER),
    (r"/openai/v1/chat/completions", ChatCompletions(), _AZURE),
    (r"/openai/v1/responses", AzureResponses(), _AZURE),
    (
        r"/openai/deployments/[\w.-]+/chat/completions\?api-version=[\d-]+(preview)?",
        ChatCompletions(),
        _AZURE,
    ),
    (r"/serving-endpoints/chat/completions", DatabricksChat(), _BEARER),
    (r"/v1/messages", Messages(), rf"x-api-key: {KEY}$|{_BEARER}"),
    (r"/anthropic/v1/messages", Messages(), rf"x-api-key: {KEY}$|{_AZURE}"),
    (r"/model/.+/converse-stream", Converse(), f"{_SIGNED}|{_BEARER}"),
    (r"/v1beta/models/[\w.-]+:streamGenerateContent\?alt=sse", Gemini(), rf"x-goog-api-key: {KEY}$"),
    (r"/v1\w*/projects/.+/models/[\w.-]+:streamGenerateContent\?alt=sse", Gemini(), _BEARER),
    (r"/api/chat", OllamaChat(), ""),
)


@dataclass(frozen=True)
class Request:
    """A request that a provider would accept; `results` are the texts of its tool results."""

    path: str
    headers: dict[str, str]
    body: Json
    results: list[str]


@dataclass
class StandIn:
    """The running server: what it was asked, what it refused, and the forms with which Entra tokens were asked for."""

    script: Callable[[Request], Answer]
    url: str = ""
    requests: list[Request] = field(default_factory=list)
    refused: list[str] = field(default_factory=list)
    logins: list[dict[str, list[str]]] = field(default_factory=list)
    closing: threading.Event = field(default_factory=threading.Event)
    meter: Meter = field(default_factory=Meter)
    usages: list[Usage] = field(default_factory=list)
    throttled_until: float = 0.0
    signer: Signer = field(default_factory=Signer)
    signature_errors: list[str] = field(default_factory=list)

    def choose_answer(self, protocol: ChatCompletions, request: Request) -> Answer:
        """Return the script's answer, or the provider's refusal while the quota is used up."""
        if time.monotonic() >= self.throttled_until:
            answer = self.script(request)
            if not answer.exhausts_quota:
                return answer
            self.throttled_until = time.monotonic() + QUOTA_SECONDS
        return protocol.build_throttled_answer(math.ceil(self.throttled_until - time.monotonic()))


class _Handler(BaseHTTPRequestHandler):
    fake: StandIn
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        """Entra's discovery document."""
        tenant = f"{self.fake.url}/{self.path.split('/')[1]}"
        endpoints = {
            f"{name}_endpoint": f"{tenant}/oauth2/v2.0/{name}" for name in ("authorization", "token")
        }
        self._json(200, {**endpoints, "issuer": f"{tenant}/v2.0"}, {})

    def do_POST(self) -> None:
        raw, fake = self.rfile.read(int(self.headers.get("content-length") or 0)), self.fake
        if self.path.partition("?")[0].endswith("/oauth2/v2.0/token"):
            fake.logins.append(parse_qs(raw.decode()))
            return self._json(
                200, {"access_token": ENTRA_TOKEN, "token_type": "Bearer", "expires_in": 3600}, {}
            )
        route = next((route for route in ROUTES if re.fullmatch(route[0], unquote(self.path))), None)
        if route is None:
            return self._refuse(ChatCompletions(), 404, f"no such path: {self.path}")
        _, protocol, login = route
        headers, body = {name.lower(): value for name, value in self.headers.items()}, json.loads(raw)
        if not any(re.match(login, f"{name}: {value}") for name, value in headers.items()):
            return self._refuse(protocol, 401, "the login is wrong")
        if problem := protocol.problem(body):
            return self._refuse(protocol, 400, problem)
        if problem := fake.signer.find_problem(body):
            fake.signature_errors.append(problem)
            return self._refuse(protocol, 400, problem)
        request = Request(unquote(self.path), headers, body, protocol.results(body))
        fake.requests.append(request)
        return self._answer(protocol, body, fake.choose_answer(protocol, request))

    def _answer(self, protocol: ChatCompletions, body: Json, answer: Answer) -> None:
        if answer.fault == "overflow":
            return self._json(400, *protocol.error(400, protocol.overflow))
        if isinstance(answer.fault, int):
            document, headers = protocol.error(answer.fault, answer.text or "the script says so")
            if answer.retry_after != "":
                headers["retry-after"] = answer.retry_after or "0"
            return self._json(answer.fault, document, headers)
        if answer.fault == "hang":
            self.fake.closing.wait()
            return None
        return self._stream_answer(protocol, body, answer.cut_at_output_limit(body))

    def _stream_answer(self, protocol: ChatCompletions, body: Json, answer: Answer) -> None:
        fake = self.fake
        output = answer.thinking + answer.text + answer.arguments
        usage = fake.meter.bill_call(body, output, needs_markers=protocol.needs_cache_markers)
        fake.usages.append(usage)
        answer = replace(answer, signature=fake.signer.sign_reply(body))
        frames = list(protocol.frames(answer, len(fake.requests), usage))
        self.protocol_version = "HTTP/1.1"  # for chunks, which a client reads one by one
        self.send_response(200)
        self.send_header("content-type", protocol.content_type)
        self.send_header("transfer-encoding", "chunked")
        self.send_header("connection", "close")
        if answer.retry_after:
            self.send_header("retry-after", answer.retry_after)
        self.end_headers()
        for _ in range(math.ceil(answer.pause_seconds / PING_SECONDS)):
            self._write_chunk(protocol.ping)
            fake.closing.wait(min(answer.pause_seconds, PING_SECONDS))
        self._write_chunk(b"".join(frames[: -protocol.last_frames] if answer.fault else frames))
        while answer.fault == "drip" and not fake.closing.wait(0.05):
            self._write_chunk(frames[-protocol.last_frames - 1])
        self.wfile.write(b"0\r\n\r\n")

    def _write_chunk(self, data: bytes) -> None:
        if data:
            self.wfile.write(b"%x\r\n%b\r\n" % (len(data), data))

    def _refuse(self, protocol: ChatCompletions, status: int, problem: str) -> None:
        self.fake.refused.append(problem)
        self._json(status, *protocol.error(status, problem))

    def _json(self, status: int, document: Json, headers: dict[str, str]) -> None:
        raw = json.dumps(document).encode()
        self.send_response(status)
        for name, value in {
            **headers,
            "content-type": "application/json",
            "content-length": len(raw),
        }.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(raw)

    def handle(self) -> None:
        with suppress(ConnectionError, ssl.SSLError):  # the client gave up
            super().handle()

    def log_message(self, format: str, *args: object) -> None:
        """Quiet."""


@contextmanager
def standing_in(script: Callable[[Request], Answer], tls: ssl.SSLContext | None = None) -> Iterator[StandIn]:
    """Serve until the block ends."""
    fake = StandIn(script)
    with ThreadingHTTPServer(("127.0.0.1", 0), type("Handler", (_Handler,), {"fake": fake})) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        fake.url = f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"
        with serve_in_thread(server):
            try:
                yield fake
            finally:
                fake.closing.set()
    assert not fake.signature_errors, fake.signature_errors
