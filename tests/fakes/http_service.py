"""A service on loopback whose rules are one function: a request in, a reply out."""

from __future__ import annotations

import json
import ssl
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Self
from urllib.parse import parse_qsl, unquote, urlsplit

from tests.fakes.server_thread import serve_in_thread

ALL_METHODS = ("GET", "POST", "HEAD", "DELETE", "PUT", "PATCH")


@dataclass(frozen=True)
class Request:
    """What came over the wire; names of headers in small letters."""

    method: str
    path: str
    query: dict[str, str]
    headers: Mapping[str, str]
    body: bytes = b""
    target: str = field(default="", compare=False)
    """The path and the query, still quoted."""
    header_lines: Sequence[tuple[str, str]] = field(default=(), compare=False, repr=False)
    """The headers in their order, also those that repeat."""
    client_port: int = field(default=0, compare=False, repr=False)
    client_certificate: Mapping[str, Any] | None = field(default=None, compare=False, repr=False)

    @property
    def quoted_path(self) -> str:
        return urlsplit(self.target).path

    @property
    def form(self) -> dict[str, str]:
        return dict(parse_qsl(self.body.decode()))

    @property
    def json(self) -> Any:
        return json.loads(self.body)


@dataclass(frozen=True)
class Reply:
    """What goes over the wire."""

    status: int = 200
    body: bytes = b""
    headers: Mapping[str, str] = field(default_factory=dict)

    @classmethod
    def of(cls, said: Any, status: int = 200, **headers: str) -> Reply:
        """JSON."""
        more = {name.replace("_", "-"): value for name, value in headers.items()}
        return cls(status, json.dumps(said).encode(), {"content-type": "application/json", **more})

    @classmethod
    def from_document(cls, status: int, document: Any) -> Reply:
        """Send a string as it is, and anything else as JSON."""
        return cls(status, document.encode()) if isinstance(document, str) else cls.of(document, status)

    @classmethod
    def from_events(cls, events: Sequence[str]) -> Reply:
        """Send a whole stream of server-sent events, and close the connection."""
        body = "".join(f"data: {event}\n\n" for event in events)
        return cls(200, body.encode(), {"content-type": "text/event-stream", "connection": "close"})


Answer = Callable[[Request], Reply]


class _Server(ThreadingHTTPServer):
    request_queue_size = 128
    answer: Answer


class _Handler(BaseHTTPRequestHandler):
    server: _Server
    disable_nagle_algorithm = True  # head and body are two writes: each reply would wait 40 ms

    def handle(self) -> None:
        with suppress(ConnectionError, ssl.SSLError):  # the client has gone, or refused the certificate
            super().handle()

    def send_reply(self) -> None:
        reply = self.server.answer(self._read_request())
        self.send_response(reply.status)
        for name, value in reply.headers.items():
            self.send_header(name, value)
        self.send_header("content-length", str(len(reply.body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(reply.body)

    def _read_request(self) -> Request:
        url = urlsplit(self.path)
        header_lines = [(name.lower(), value) for name, value in self.headers.items()]
        is_encrypted = isinstance(self.connection, ssl.SSLSocket)
        return Request(
            method=self.command,
            path=unquote(url.path),
            query=dict(parse_qsl(url.query, keep_blank_values=True)),
            headers=dict(header_lines),
            body=self.rfile.read(int(self.headers.get("content-length") or 0)),
            target=self.path,
            header_lines=header_lines,
            client_port=self.client_address[1],
            client_certificate=self.connection.getpeercert() if is_encrypted else None,
        )

    def log_message(self, format: str, *args: object) -> None:
        """Quiet."""


@contextmanager
def served(
    answer: Answer,
    tls: ssl.SSLContext | None = None,
    *,
    methods: Sequence[str] = ALL_METHODS,
    keep_alive: bool = True,
) -> Iterator[str]:
    """Yield the URL at which it answers; with `tls` by HTTPS. Other methods get status 501.

    A connection that is kept alive is still served after the block. Without `keep_alive` it speaks HTTP/1.0.
    """
    attributes: dict[str, Any] = {f"do_{method}": _Handler.send_reply for method in methods}
    attributes["protocol_version"] = "HTTP/1.1" if keep_alive else "HTTP/1.0"
    with _Server(("127.0.0.1", 0), type("Handler", (_Handler,), attributes)) as server:
        server.answer = answer
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        with serve_in_thread(server):
            yield f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"


class Service:
    """A fake that serves `answer_request` at `url` within a `with` block. The options are those of `served`."""

    url: str = ""
    tls: ssl.SSLContext | None = None
    methods: Sequence[str] = ALL_METHODS
    keep_alive: bool = True

    def answer_request(self, request: Request) -> Reply:
        raise NotImplementedError

    def __enter__(self) -> Self:
        self._stack = ExitStack()
        server = served(self.answer_request, self.tls, methods=self.methods, keep_alive=self.keep_alive)
        self.url = self._stack.enter_context(server)
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()
