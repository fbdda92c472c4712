"""Runs the app under uvicorn, with listening sockets, TLS, client certificates and a graceful shutdown.

uvicorn does not tell an app who the TLS peer is, so `PeerProtocol` adds the verified certificate to the ASGI
scope.
"""

from __future__ import annotations

import errno
import signal
import socket
import ssl
import threading
from collections.abc import Callable
from types import FrameType
from typing import TYPE_CHECKING, Any

import uvicorn
from uvicorn.protocols.http.h11_impl import H11Protocol

from interlock.core.errors import BadInput
from interlock.surfaces.auth.authn import PEER_CERTIFICATE_KEY
from interlock.surfaces.auth.security_middleware import App
from interlock.surfaces.serve_settings import ServeSettings

if TYPE_CHECKING:
    from interlock.surfaces.service.app import HttpService

INTERRUPTED_EXIT_CODE = 130
BACKLOG = 2048
DRAIN_SECONDS = 20
KEEP_ALIVE_SECONDS = 75
"""Longer than the 60 s for which proxies keep an idle connection.

Otherwise a proxy may send on a connection that the server just closed.
"""
_ADDRESS_UNAVAILABLE_ERRNOS = (errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT)


class PeerProtocol(H11Protocol):
    """An HTTP/1.1 protocol that adds the TLS peer's verified certificate to each request."""

    def connection_made(self, transport: Any) -> None:  # noqa: ANN401 - asyncio's transport
        """Wrap the app so that each request on this connection has the peer's certificate in its scope."""
        super().connection_made(transport)
        inner_app, tls = self.app, transport.get_extra_info("ssl_object")
        certificate = tls.getpeercert() if tls is not None else None

        async def call_app_with_peer_certificate(scope: Any, receive: Any, send: Any) -> None:  # noqa: ANN401
            scope[PEER_CERTIFICATE_KEY] = certificate or None
            await inner_app(scope, receive, send)

        self.app = call_app_with_peer_certificate

    def shutdown(self) -> None:
        """Let the running request finish, unless it is a stream of MCP notifications, which never ends."""
        super().shutdown()
        if self.scope and self.scope["path"] == "/mcp":
            is_subscription = (b"mcp-method", b"subscriptions/listen") in self.scope["headers"]
            if is_subscription or self.scope["method"] == "GET":
                self.transport.close()


class _DrainingServer(uvicorn.Server):
    """Starts the queue's drain with the signal, so that it runs at the same time as that of the requests."""

    def __init__(self, config: uvicorn.Config, begin_drain: Callable[[float], None]) -> None:
        super().__init__(config)
        self._begin_drain = begin_drain

    def handle_exit(self, sig: int, frame: FrameType | None) -> None:
        drain_seconds = self.config.timeout_graceful_shutdown or 0
        self._begin_drain(drain_seconds if sig == signal.SIGTERM else 0)
        super().handle_exit(sig, frame)


def build_service_uvicorn_config(service: HttpService, settings: ServeSettings) -> uvicorn.Config:
    """Build the uvicorn configuration for `interlock serve`."""
    return build_uvicorn_config(service.asgi_app, settings)


def build_uvicorn_config(asgi_app: App, settings: ServeSettings) -> uvicorn.Config:
    """Build the uvicorn configuration for an app that is wrapped in the security middleware.

    Raises BadInput if a certificate cannot be read.
    """
    for file in (settings.tls_cert, settings.tls_key, settings.client_ca):
        if file is not None and not file.is_file():
            raise BadInput(f"there is no file {file}")
    tls_options: dict[str, Any] = {}
    if settings.tls_cert:
        tls_options = {"ssl_certfile": settings.tls_cert, "ssl_keyfile": settings.tls_key}
    if settings.client_ca:
        tls_options |= {"ssl_ca_certs": str(settings.client_ca), "ssl_cert_reqs": ssl.CERT_REQUIRED}
    config = uvicorn.Config(
        asgi_app,
        host=settings.host,
        port=settings.port,
        http=PeerProtocol,
        ws="none",
        lifespan="on",
        server_header=False,
        date_header=True,
        access_log=False,
        log_level="warning",
        log_config=None,
        timeout_graceful_shutdown=DRAIN_SECONDS if settings.drain_seconds is None else settings.drain_seconds,
        timeout_keep_alive=KEEP_ALIVE_SECONDS,
        **tls_options,
    )
    try:
        config.load()
    except OSError as error:  # SSLError is a subclass of OSError
        message = "serve.tls_cert, serve.tls_key or serve.client_ca cannot be used"
        hint = "PEM files, the key that of the certificate and without a passphrase"
        raise BadInput(f"{message}: {error.strerror or type(error).__name__}", hint=hint) from None
    return config


def run_server(
    config: uvicorn.Config,
    settings: ServeSettings,
    log_status: Callable[[str], None],
    *,
    on_ready: Callable[[str], None] = lambda _: None,
    begin_drain: Callable[[float], None] = lambda _: None,
) -> int:
    """Listen, log the address, and serve until interrupted. Return the exit code.

    `on_ready` is called with the address for a browser on this machine. Raises BadInput if the address and
    port are not available.
    """
    sockets = open_listening_sockets(settings)
    scheme, port = "https" if settings.tls_cert else "http", sockets[0].getsockname()[1]
    server, interrupt_received = _DrainingServer(config, begin_drain), threading.Event()

    def handle_interrupt(*_: object) -> None:
        interrupt_received.set()
        server.should_exit = True  # the exception below is lost if it is raised inside a finaliser
        raise KeyboardInterrupt

    if threading.current_thread() is threading.main_thread():
        # A script's background jobs start with SIGINT ignored, and uvicorn handles the signal only once it
        # runs.
        signal.signal(signal.SIGINT, handle_interrupt)
    log_status(f"listening on {scheme}://{settings.host}:{port}; Ctrl-C ends it")
    on_ready(settings.public_url or f"{scheme}://localhost:{port}/")
    try:
        server.run(sockets)
    except KeyboardInterrupt:
        interrupt_received.set()
    if not interrupt_received.is_set():
        return 0
    log_status("ended")
    return INTERRUPTED_EXIT_CODE


def open_listening_sockets(settings: ServeSettings) -> list[socket.socket]:
    """Open the listening sockets. Port 0 selects any free port.

    Call this before anything is started or announced. Raises BadInput if the address and port are not
    available.
    """
    sockets: list[socket.socket] = []
    try:
        _listen_on_all_host_addresses(sockets, settings.host, settings.port)
    except UnicodeError:  # the host name cannot be encoded, because a label is empty or too long
        raise BadInput(
            f"cannot listen on {settings.host}:{settings.port}: that is no name of a host"
        ) from None
    except OSError as error:
        for listener in sockets:
            listener.close()
        hint = (
            "end what listens there, or take another: --port N" if error.errno == errno.EADDRINUSE else None
        )
        reason = error.strerror or str(error)
        raise BadInput(f"cannot listen on {settings.host}:{settings.port}: {reason}", hint=hint) from None
    return sockets


def _listen_on_all_host_addresses(sockets: list[socket.socket], host: str, port: int) -> None:
    """Append a listening socket to `sockets` for each address of the host.

    An address family that this machine lacks is ignored if another one works.
    """
    unavailable_error: OSError | None = None
    socket_type, passive_flag = socket.SOCK_STREAM, socket.AI_PASSIVE
    for family, _, _, _, address in dict.fromkeys(
        socket.getaddrinfo(host, port, type=socket_type, flags=passive_flag)
    ):
        try:
            sockets.append(_create_listening_socket(family, address))
        except OSError as error:
            if error.errno not in _ADDRESS_UNAVAILABLE_ERRNOS:
                raise
            unavailable_error = error
    if unavailable_error and not sockets:
        raise unavailable_error


def _create_listening_socket(family: int, address: tuple[Any, ...]) -> socket.socket:
    listener = socket.socket(family, socket.SOCK_STREAM)
    try:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if family == socket.AF_INET6:
            listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        listener.bind(address)
        # Listen at once. With SO_REUSEADDR, another process can bind the same address until this socket
        # listens.
        listener.listen(BACKLOG)
    except OSError:
        listener.close()
        raise
    return listener
