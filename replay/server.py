"""Serves a recorded cluster over HTTP on loopback, for kubectl, other clients and our own tools.

Threat: a page in the user's browser that calls a server on localhost (DNS rebinding), or another machine on
the network. Mechanism: the server binds only loopback addresses, and answers only requests whose Host header
is loopback. Only the demo takes writes, and keeps them in its own folder.

`kube_api/api.py` builds the responses.
"""

from __future__ import annotations

import ipaddress
import socket
import threading
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import TracebackType
from urllib.parse import parse_qsl, urlsplit

from interlock.core.errors import BadInput
from interlock.replay.kube_api.api import ReplayState, handle_api_request
from interlock.replay.kube_api.statuses import Failure, Response
from interlock.replay.manifest import Replay

POLL_SECONDS = 0.5
"""How long a stop can take on a system where shutting down a listening socket does not wake its thread."""
MAX_BODY_BYTES = 1_000_000
Responder = Callable[[str, str, Mapping[str, str], str, bytes], Response]
"""Answers a request, given its method, path, query, Accept header and body."""


class ReplayServer:
    """An HTTP server for a replay. It stops when `stop()` is called or when the `with` block ends."""

    def __init__(
        self, state: ReplayState, host: str = "127.0.0.1", port: int = 0, *, respond: Responder | None = None
    ) -> None:
        self.state = state
        self._http = bind_loopback_listener(respond or partial(handle_api_request, state), host, port)
        self._thread: threading.Thread | None = None

    @property
    def url(self) -> str:
        """The URL at which the server listens, for the `server` field of a kubeconfig."""
        host, port = str(self._http.server_address[0]), self._http.server_address[1]
        return f"http://[{host}]:{port}" if ":" in host else f"http://{host}:{port}"

    @property
    def problems(self) -> list[str]:
        """Messages about the parts of the recording that could not be read.

        Only the parts that were accessed so far are covered.
        """
        return self.state.dump.problems

    def start(self) -> ReplayServer:
        """Start serving in a daemon thread and return immediately."""
        self._thread = threading.Thread(target=self.run, name="replay-server", daemon=True)
        self._thread.start()
        return self

    def run(self) -> None:
        """Serve in the current thread until `stop` is called or the process is interrupted."""
        while not self._http.stopping.is_set():
            self._http.handle_request()

    def stop(self) -> None:
        """End every stream and close the port. A second call does nothing."""
        self._http.stopping.set()
        thread, self._thread = self._thread, None
        with suppress(OSError):
            self._http.socket.shutdown(socket.SHUT_RDWR)
        if thread:
            thread.join()
        self._http.server_close()

    def __enter__(self) -> ReplayServer:
        return self if self._thread else self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()


def create_replay_server(replay: Replay, host: str = "127.0.0.1", port: int = 0) -> ReplayServer:
    """Open the replay and bind the port (0 selects any free port).

    Use the server as a context manager, or call `run`.

    Raises BadInput if the replay has no readable cluster, or if the host or port cannot be used.
    """
    return ReplayServer(ReplayState.from_replay(replay), host, port)


class Listener(ThreadingHTTPServer):
    """An HTTP server with one thread for each connection. All threads share the opened recording."""

    daemon_threads = True
    block_on_close = False
    request_queue_size = 64
    timeout = POLL_SECONDS

    def __init__(self, address: tuple[str, int], respond: Responder) -> None:
        self.respond = respond
        self.stopping = threading.Event()
        super().__init__(address, _Handler)

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignore any error in a request, because a client that disconnects is not worth reporting."""


def bind_loopback_listener(respond: Responder, host: str, port: int) -> Listener:
    """Bind a listener to a loopback address and port.

    Raises BadInput if the host is neither `localhost` nor an IPv4 loopback address, or if the port is not
    available.
    """
    address = "127.0.0.1" if host == "localhost" else host
    if not _is_loopback_host(address) or ":" in address:
        raise BadInput(f"a replay is served on loopback only, not on {host}", hint="use 127.0.0.1")
    try:
        return Listener((address, port), respond)
    except (OSError, OverflowError) as error:
        raise BadInput(
            f"cannot listen on {host}:{port}: {error}", hint="choose another port, or 0 for any"
        ) from error


def _is_loopback_host(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server_version = "interlock-replay"
    disable_nagle_algorithm = True
    wbufsize = 65_536
    server: Listener

    def _serve_request(self) -> None:
        try:
            response = self._build_response()
        except Failure as failure:
            response = failure.to_response()
        self._write_response(response)

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = _serve_request

    def _build_response(self) -> Response:
        if not _is_loopback_host(urlsplit(f"//{self.headers.get('Host', '127.0.0.1')}").hostname or ""):
            raise Failure(403, "a replay answers only to loopback names: check the Host header", {})
        body = self._read_request_body()
        url = urlsplit(self.path)
        query = dict(reversed(parse_qsl(url.query, keep_blank_values=True)))
        return self.server.respond(self.command, url.path, query, self.headers.get("Accept", ""), body)

    def _read_request_body(self) -> bytes:
        length = self.headers.get("Content-Length", "0")
        if self.headers.get("Transfer-Encoding") or not length.isdecimal() or int(length) > MAX_BODY_BYTES:
            self.close_connection = True  # the body is not read, so the connection cannot be used again
            raise Failure(413, f"a body of at most {MAX_BODY_BYTES} bytes, with its length, is read", {})
        return self.rfile.read(int(length))

    def _write_response(self, response: Response) -> None:
        self.send_response(response.code)
        self.send_header("Content-Type", response.content_type)
        self.send_header("Cache-Control", "no-cache, private")
        for warning in response.format_warning_headers():
            self.send_header("Warning", warning)
        if response.stream is None:
            self.send_header("Content-Length", str(len(response.body)))
        else:
            self.send_header("Transfer-Encoding", "chunked")
        if self.close_connection:
            self.send_header("Connection", "close")
        self.end_headers()
        if self.command != "HEAD":
            self._send_body(response)

    def _send_body(self, response: Response) -> None:
        if response.stream is None:
            self.wfile.write(response.body)
            return
        self._send_chunks(response.stream)
        if response.hold_seconds:
            self.wfile.flush()
            self.server.stopping.wait(response.hold_seconds)
        self.wfile.write(b"0\r\n\r\n")

    def _send_chunks(self, stream: Iterable[bytes]) -> None:
        for chunk in stream:
            if chunk:
                self.wfile.write(b"%x\r\n%b\r\n" % (len(chunk), chunk))

    def log_message(self, format: str, *args: object) -> None:
        """Do not log requests, because the caller's own audit log already lists them."""
