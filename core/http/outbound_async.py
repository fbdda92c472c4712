"""Applies the outbound HTTP rules to an async client with streamed responses: the Model Context Protocol over
HTTP.

Threat: our data and token are sent unencrypted, to another host through a redirect, or through someone else's
proxy. Or a response never ends.

Mechanism: only HTTPS is allowed, except to this machine. Redirects and compression are rejected. No proxy or
credentials are taken from the environment. The bytes that one session may receive are limited.

`BoundedTransport.problem` stores the rejection, because some libraries swallow the exception.
"""

from __future__ import annotations

import ssl
from collections.abc import AsyncIterator, Mapping
from functools import cache

import httpx2  # noqa: TID251 - the one room that may

from interlock.core.errors import InterlockError, Unreachable
from interlock.core.http.outbound import format_url_for_display, require_secure_url


class BoundedTransport(httpx2.AsyncBaseTransport):
    """A transport that rejects redirects and compression, and stops reading after `max_bytes` bytes."""

    def __init__(self, transport: httpx2.AsyncBaseTransport, max_bytes: int) -> None:
        self._transport = transport
        self._remaining_bytes = max_bytes
        self._max_bytes = max_bytes
        self.problem: InterlockError | None = None

    async def handle_async_request(self, request: httpx2.Request) -> httpx2.Response:
        """Send the request. The response body counts toward the byte limit as it is read."""
        response = await self._transport.handle_async_request(request)
        display_url = format_url_for_display(str(request.url))
        if response.is_redirect:
            await response.aclose()
            raise self._record_and_build_error(
                f"{display_url} redirects, which is not followed", "name the final URL"
            )
        if response.headers.get("content-encoding", "identity") not in ("", "identity"):
            await response.aclose()
            raise self._record_and_build_error(f"{display_url} compresses its answer unasked")
        assert isinstance(response.stream, httpx2.AsyncByteStream)
        response.stream = _ByteCountingStream(response.stream, self, display_url)
        return response

    async def aclose(self) -> None:
        """Close the connections."""
        await self._transport.aclose()

    def count_received_bytes(self, byte_count: int, display_url: str) -> None:
        """Subtract received bytes from the remaining limit.

        Raises Unreachable if the limit is exceeded.
        """
        self._remaining_bytes -= byte_count
        if self._remaining_bytes < 0:
            raise self._record_and_build_error(f"{display_url} answered more than {self._max_bytes} bytes")

    def _record_and_build_error(self, message: str, hint: str | None = None) -> Unreachable:
        self.problem = Unreachable(message, hint=hint)
        return Unreachable(message, hint=hint)


class _ByteCountingStream(httpx2.AsyncByteStream):
    def __init__(self, stream: httpx2.AsyncByteStream, transport: BoundedTransport, display_url: str) -> None:
        self._stream = stream
        self._transport = transport
        self._display_url = display_url

    async def __aiter__(self) -> AsyncIterator[bytes]:
        async for chunk in self._stream:
            self._transport.count_received_bytes(len(chunk), self._display_url)
            yield chunk

    async def aclose(self) -> None:
        await self._stream.aclose()


def build_bounded_http_client(
    url: str, *, headers: Mapping[str, str], timeout_seconds: float, max_bytes: int
) -> tuple[httpx2.AsyncClient, BoundedTransport]:
    """Return an async HTTP client for `url` together with its size-limited transport.

    Raises BadInput if the URL neither uses HTTPS nor points to this machine.
    """
    require_secure_url(url)
    http_transport = httpx2.AsyncHTTPTransport(verify=_get_system_tls_context(), trust_env=False)
    transport = BoundedTransport(http_transport, max_bytes)
    client = httpx2.AsyncClient(
        headers={"accept-encoding": "identity", **headers},
        timeout=timeout_seconds,
        trust_env=False,
        follow_redirects=False,
        transport=transport,
    )
    return client, transport


@cache
def _get_system_tls_context() -> ssl.SSLContext:
    """Read the system's authorities once, because that takes 40 ms and every session has a new client."""
    return httpx2.create_ssl_context(trust_env=False)
