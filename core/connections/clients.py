"""Manages the HTTP clients of one endpoint.

A new client certificate needs new connections, because the server learns the certificate during the
handshake.

A shared pool does not reveal which connection a read uses. A cancellable read therefore gets its own client
with one connection, which is aborted when nobody waits for the read any more.
"""

from __future__ import annotations

import socket
import ssl
import tempfile
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import httpx  # noqa: TID251 - this module builds the clients for clusters and services

from interlock.core.cancellation import Stop, Stopped
from interlock.core.connections.endpoint import (
    ClusterCredentials,
    Endpoint,
    get_credential_source,
    is_https_url,
)
from interlock.core.connections.tls import create_tls_context
from interlock.core.errors import BadInput

_CONNECTED_TRACE_EVENTS = frozenset(
    f"{connection_type}.{step}.complete"
    for connection_type in ("connection", "proxy", "socks")
    for step in ("connect_tcp", "start_tls")
)


class _ServerNameSslContext(ssl.SSLContext):
    """A TLS context that requests and verifies `server_name`, whichever host it connects to.

    This implements `tls-server-name` of a kubeconfig.
    """

    server_name = ""

    def wrap_socket(
        self,
        sock: socket.socket,
        server_side: bool = False,
        do_handshake_on_connect: bool = True,
        suppress_ragged_eofs: bool = True,
        server_hostname: str | bytes | None = None,
        session: ssl.SSLSession | None = None,
    ) -> ssl.SSLSocket:
        name = self.server_name or server_hostname
        return super().wrap_socket(
            sock, server_side, do_handshake_on_connect, suppress_ragged_eofs, name, session
        )

    def wrap_bio(
        self,
        incoming: ssl.MemoryBIO,
        outgoing: ssl.MemoryBIO,
        server_side: bool = False,
        server_hostname: str | bytes | None = None,
        session: ssl.SSLSession | None = None,
    ) -> ssl.SSLObject:
        return super().wrap_bio(incoming, outgoing, server_side, self.server_name or server_hostname, session)


def build_endpoint_tls_context(endpoint: Endpoint, credentials: ClusterCredentials) -> ssl.SSLContext:
    """Build the TLS context for an endpoint, with the client certificate from `credentials`.

    Raises OSError if a certificate or key cannot be used.
    """
    context = create_tls_context(
        endpoint.ca_file,
        ca_data=endpoint.ca_data,
        verify=endpoint.verify,
        context_class=_ServerNameSslContext,
    )
    assert isinstance(context, _ServerNameSslContext)
    context.server_name = endpoint.server_name
    if credentials.client_cert:
        _load_client_certificate(context, credentials.client_cert)
    return context


def _load_client_certificate(context: ssl.SSLContext, cert_and_key: tuple[str, str]) -> None:
    # The TLS library reads only from files. Only the owner can read these, and they are deleted on return.
    with tempfile.TemporaryDirectory(prefix="interlock-") as folder:
        files = (Path(folder, "client.crt"), Path(folder, "client.key"))
        for file, pem_text in zip(files, cert_and_key, strict=True):
            file.write_text(pem_text, encoding="utf-8")
        context.load_cert_chain(*files)


class CancellableClient:
    """An HTTP client with a single connection, which another thread can abort."""

    def __init__(self, client: httpx.Client) -> None:
        self.client = client
        self._socket: socket.socket | None = None

    def build_trace_callback(self, stop: Stop) -> Callable[[str, Mapping[str, object]], None]:
        """Return an httpx trace callback that remembers the socket of a new connection.

        The callback raises Stopped if `stop` is set, so that nothing is sent after a stop.
        """

        def handle_trace_event(event_name: str, event_info: Mapping[str, object]) -> None:
            if event_name in _CONNECTED_TRACE_EVENTS:
                stream = event_info.get("return_value")
                get_extra_info = getattr(stream, "get_extra_info", None)
                self._socket = get_extra_info("socket") if get_extra_info else None
                try:
                    stop.raise_if_set()
                except Stopped:
                    if self._socket is not None:
                        # httpcore does not own the socket yet, so nothing else would close it.
                        self._socket.close()
                    raise

        return handle_trace_event

    def abort_connection(self) -> None:
        """Abort the running read by shutting down its socket. Call this from another thread."""
        if self._socket is not None:
            with suppress(OSError):  # the connection is already closed
                self._socket.shutdown(socket.SHUT_RDWR)


class ClientPool:
    """A pool of cancellable clients for one endpoint. It creates a new client when none is idle."""

    def __init__(self, create_client: Callable[[], httpx.Client]) -> None:
        self._create_client = create_client
        self._idle_clients: list[CancellableClient] = []
        self._lock = threading.Lock()

    @contextmanager
    def lease_client(self, stop: Stop) -> Iterator[CancellableClient]:
        """Lease a client for exclusive use during the block.

        Setting `stop` aborts the client's connection and raises Stopped. A client is closed instead of reused
        if it was aborted or the block raised.
        """
        with self._lock:
            pooled_client = self._idle_clients.pop() if self._idle_clients else None
        pooled_client = pooled_client or CancellableClient(self._create_client())
        try:
            with stop.register_abort_callback(pooled_client.abort_connection):
                yield pooled_client
            stop.raise_if_set()
        except BaseException:
            pooled_client.client.close()
            raise
        with self._lock:
            self._idle_clients.append(pooled_client)

    def close(self) -> None:
        """Close the idle clients."""
        with self._lock:
            idle_clients, self._idle_clients = self._idle_clients, []
        for pooled_client in idle_clients:
            pooled_client.client.close()


@dataclass(frozen=True)
class EndpointClients:
    """The HTTP clients that share one client certificate, or that use none."""

    client_cert: tuple[str, str] | None
    client: httpx.Client
    cancellable_pool: ClientPool

    def close(self) -> None:
        """Close the shared client and the idle clients of the cancellable pool."""
        self.client.close()
        self.cancellable_pool.close()


class Connections:
    """Creates and caches the HTTP clients of an endpoint.

    With `single_use`, each connection serves only one request; writes use this. Raises BadInput if the URL, a
    certificate or the proxy cannot be used.
    """

    def __init__(self, endpoint: Endpoint, timeout_seconds: float, *, single_use: bool = False) -> None:
        self._endpoint = endpoint
        self._timeout_seconds = timeout_seconds
        # A busy server accepts a connection at once, but needs longer for the first byte of a large list. A
        # write must time out promptly, because its outcome is determined after a wait that is longer than
        # `timeout_seconds`.
        self._read_timeout_seconds = timeout_seconds if single_use else 3 * timeout_seconds
        self._limits = httpx.Limits(max_keepalive_connections=0 if single_use else 20, max_connections=100)
        self._lock = threading.Lock()
        try:
            self.logins = get_credential_source(endpoint)
        except OSError as error:
            raise self._build_unusable_cluster_error(error) from None
        self._cached_clients = [self._build_endpoint_clients(self.logins.get_credentials())]

    def get_clients_for_credentials(self, credentials: ClusterCredentials) -> EndpointClients:
        """Return the clients for the client certificate in `credentials`, and create them if necessary."""
        with self._lock:
            for clients in self._cached_clients:
                if clients.client_cert == credentials.client_cert:
                    return clients
            # Reads may still use the connections of the previous certificate, but not those of any older one.
            self._cached_clients.insert(0, self._build_endpoint_clients(credentials))
            for clients in self._cached_clients[2:]:
                clients.close()
            del self._cached_clients[2:]
            return self._cached_clients[0]

    def close(self) -> None:
        """Close the connections."""
        for clients in self._cached_clients:
            clients.close()

    def _build_endpoint_clients(self, credentials: ClusterCredentials) -> EndpointClients:
        url = self._endpoint.url.rstrip("/")
        try:
            tls = build_endpoint_tls_context(self._endpoint, credentials) if is_https_url(url) else None

            def create_client() -> httpx.Client:
                return self._build_http_client(url, tls)

            return EndpointClients(credentials.client_cert, create_client(), ClientPool(create_client))
        except (httpx.InvalidURL, ImportError, ValueError, OSError) as error:
            raise self._build_unusable_cluster_error(error) from None

    def _build_http_client(self, url: str, tls: ssl.SSLContext | None) -> httpx.Client:
        proxy = httpx.Proxy(self._endpoint.proxy) if self._endpoint.proxy else None
        if proxy and proxy.url.scheme == "https":
            proxy.ssl_context = tls  # Go verifies the proxy with the same TLS settings as the cluster
        return httpx.Client(
            base_url=url,
            headers={"user-agent": "interlock"},
            verify=tls or _get_plain_http_context(),
            proxy=proxy,
            timeout=httpx.Timeout(self._timeout_seconds, read=self._read_timeout_seconds),
            limits=self._limits,
            trust_env=False,
            follow_redirects=False,
        )

    def _build_unusable_cluster_error(self, error: Exception) -> BadInput:
        return BadInput(f"cannot use cluster {self._endpoint.url!r}: {error}")


@cache
def _get_plain_http_context() -> ssl.SSLContext:
    """Return a context that trusts nobody. httpx would build one for each client, even for plain HTTP."""
    return create_tls_context(trusts_system=False)
