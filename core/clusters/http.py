"""The read-only HTTP transport to a cluster.

Every request must pass `transport.require_read_request` before it is sent.

Guarantees: the transport follows no redirects and uses only the endpoint's proxy. Requests have a timeout,
responses have a size limit, and retries against a busy server are limited. A read that nobody waits for any
more (see `core.cancellation`) is aborted, and only its own connection is closed.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from typing import Any

import httpx  # noqa: TID251 - this is the one room that talks HTTP to clusters
from pydantic import JsonValue

from interlock.core.cancellation import Stop, get_current_stop_signal, raise_if_stopped
from interlock.core.clusters.transport import (
    JSON_MEDIA_TYPE,
    TOO_MANY_REQUESTS,
    UNAUTHORIZED,
    NoResponse,
    Reply,
    raise_for_status,
    require_read_request,
)
from interlock.core.connections.clients import Connections
from interlock.core.connections.endpoint import ClusterCredentials, Endpoint, build_auth_headers
from interlock.core.errors import NotServed, Unreachable

MAX_RETRIES = 3
MAX_RETRY_AFTER_SECONDS = 5.0
"""Longest wait for one Retry-After header. An on-call engineer needs an answer and cannot wait in a queue."""
MOST_BYTES = 64_000_000
"""Size limit for one response.

A page of 500 large objects is a tenth of this. The limit also stops the read when a server ignores
limitBytes.
"""
MAX_LINE_BYTES = 8_000_000
"""Size limit for one line of a stream. etcd stores objects of up to 1.5 MB."""


class HttpTransport:
    """Reads one cluster's API over HTTP."""

    def __init__(self, endpoint: Endpoint, *, seconds: float = 10.0) -> None:
        self._url = endpoint.url.rstrip("/")
        self._closed = threading.Event()
        self._endpoint = endpoint
        self._connections = Connections(endpoint, seconds)

    def get(
        self, path: str, params: Mapping[str, str] | None = None, *, accept: str = JSON_MEDIA_TYPE
    ) -> Reply:
        """Send a GET request for `path` and return the HTTP response.

        A 429 response is retried up to `MAX_RETRIES` times.

        Raises Unreachable, Forbidden, NotFound, NotServed or BadInput, depending on the server's response.
        """
        require_read_request("GET", path)
        reply = self._send_get_request(path, params, accept)
        for _ in range(MAX_RETRIES):
            if reply.status != TOO_MANY_REQUESTS:
                break
            self._wait_before_retry(_parse_retry_after_header(reply))
            reply = self._send_get_request(path, params, accept)
        raise_for_status(reply, path)
        return reply

    def stream_lines(self, path: str, params: Mapping[str, str], *, idle_seconds: float) -> Iterator[bytes]:
        """Send a GET request and yield the lines of the response as they arrive, as for a watch.

        An empty line is yielded first, when the server has accepted the request. Raises what `get` raises,
        and Unreachable if the server sends nothing for `idle_seconds` or a line exceeds `MAX_LINE_BYTES`.
        """
        require_read_request("GET", path)
        credentials = self._connections.logins.get_credentials()
        headers = [*build_auth_headers(self._endpoint, credentials), (b"accept", b"application/json, */*")]
        stop = get_current_stop_signal() or Stop()
        pool = self._connections.get_clients_for_credentials(credentials).cancellable_pool
        try:
            with (
                pool.lease_client(stop) as connection,
                connection.client.stream(
                    "GET",
                    path,
                    params=dict(params),
                    headers=headers,
                    extensions={"trace": connection.build_trace_callback(stop)},
                    timeout=httpx.Timeout(connection.client.timeout.connect, read=idle_seconds),
                ) as response,
            ):
                if response.status_code == UNAUTHORIZED and self._connections.logins.renew_credentials(
                    credentials
                ):
                    raise Unreachable(f"the cluster at {self._url} needs the renewed credentials")
                if not response.is_success:
                    raise_for_status(Reply(response.status_code, next(response.iter_bytes(), b"")), path)
                yield b""
                yield from _split_into_lines(response.iter_bytes(), path)
        except (httpx.HTTPError, httpx.InvalidURL) as error:
            raise_if_stopped()
            raise Unreachable(
                f"lost the connection to the cluster at {self._url}: {type(error).__name__}"
            ) from None

    def review(self, path: str, body: Mapping[str, JsonValue]) -> Mapping[str, JsonValue]:
        """POST an access review and return the response body.

        An access review changes nothing in the cluster.

        Raises Unreachable, Forbidden, NotFound, NotServed or BadInput, depending on the server's response.
        """
        require_read_request("POST", path)

        def post_review(credentials: ClusterCredentials) -> Reply:
            client = self._connections.get_clients_for_credentials(credentials).client
            response = client.post(
                path, json=dict(body), headers=build_auth_headers(self._endpoint, credentials)
            )
            return Reply(response.status_code, response.content)

        try:
            reply = self._send_with_credentials(post_review)
        except httpx.HTTPError as error:
            raise Unreachable(
                f"the cluster at {self._url} did not review access: {type(error).__name__}"
            ) from None
        raise_for_status(reply, path)
        return reply.parse_json()

    def close(self) -> None:
        """Close the connections."""
        self._closed.set()
        self._connections.close()

    def _wait_before_retry(self, seconds: float) -> None:
        stop = get_current_stop_signal()
        if stop is None:
            self._closed.wait(seconds)
        else:
            stop.wait(seconds)

    def _send_get_request(self, path: str, params: Mapping[str, str] | None, accept: str) -> Reply:
        try:
            return self._send_with_credentials(partial(self._send_get_once, path, dict(params or {}), accept))
        except httpx.TimeoutException:
            raise NoResponse(
                f"the cluster at {self._url} did not answer in time", hint="is it up? see `interlock doctor`"
            ) from None
        except (httpx.HTTPError, httpx.InvalidURL) as error:
            raise_if_stopped()  # A connection that we aborted raises the same error as one that the server closed.
            raise NoResponse(
                f"cannot reach the cluster at {self._url}: {error}", hint="is it up? see `interlock doctor`"
            ) from None

    def _send_with_credentials(self, send_request: Callable[[ClusterCredentials], Reply]) -> Reply:
        """Send a request with the current credentials.

        After a 401, reload them and retry once if they have changed.
        """
        credentials = self._connections.logins.get_credentials()
        reply = send_request(credentials)
        if reply.status == UNAUTHORIZED and (
            renewed_credentials := self._connections.logins.renew_credentials(credentials)
        ):
            return send_request(renewed_credentials)
        return reply

    def _send_get_once(
        self, path: str, params: dict[str, str], accept: str, credentials: ClusterCredentials
    ) -> Reply:
        clients = self._connections.get_clients_for_credentials(credentials)
        headers = [*build_auth_headers(self._endpoint, credentials), (b"accept", accept.encode())]
        stop = get_current_stop_signal()
        if stop is None:
            return _stream_get_response(clients.client, path, params, headers, {})
        with clients.cancellable_pool.lease_client(stop) as connection:
            return _stream_get_response(
                connection.client, path, params, headers, {"trace": connection.build_trace_callback(stop)}
            )


def _stream_get_response(
    client: httpx.Client,
    path: str,
    params: dict[str, str],
    headers: list[tuple[bytes, bytes]],
    extensions: dict[str, Any],
) -> Reply:
    body = bytearray()
    with client.stream("GET", path, params=params, headers=headers, extensions=extensions) as response:
        for chunk in response.iter_bytes():
            raise_if_stopped()
            body += chunk
            if len(body) > MOST_BYTES:
                raise Unreachable(f"the cluster's answer to {path} is larger than {MOST_BYTES} bytes")
    return Reply(response.status_code, bytes(body), dict(response.headers), response.num_bytes_downloaded)


def _split_into_lines(chunks: Iterable[bytes], path: str) -> Iterator[bytes]:
    partial_line = bytearray()
    for chunk in chunks:
        *complete_parts, rest = chunk.split(b"\n")
        for part in complete_parts:
            yield bytes(partial_line + part)
            partial_line.clear()
        partial_line += rest
        if len(partial_line) > MAX_LINE_BYTES:
            raise NotServed(f"a line of the cluster's answer to {path} is larger than {MAX_LINE_BYTES} bytes")
    if partial_line:
        yield bytes(partial_line)


def _parse_retry_after_header(reply: Reply) -> float:
    header_value = reply.headers.get("retry-after", "1")
    return min(float(header_value), MAX_RETRY_AFTER_SECONDS) if header_value.isdigit() else 1.0
