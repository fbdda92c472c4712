"""Serves a `ConnectProxy`. It is a module of its own, because most processes need neither a proxy nor asyncio."""

from __future__ import annotations

import asyncio
import contextlib
import re
import socket
from collections.abc import Sequence

from interlock.core.errors import Forbidden
from interlock.core.process.connect_proxy import Connection, ConnectProxy

_CONNECT_REQUEST_PATTERN = re.compile(rb"CONNECT ([A-Za-z0-9.-]{1,253}):([0-9]{1,5}) HTTP/1\.[01]\r\n")
_SUCCESS_STATUS_PATTERN = re.compile(rb"HTTP/1\.[01] 2\d\d")
_TIMEOUT_SECONDS = 15.0
_MAX_HEADER_BYTES = 16_384
_CHUNK_BYTES = 65_536
_MAX_CONCURRENT_CONNECTIONS = 200
_StreamPair = tuple[asyncio.StreamReader, asyncio.StreamWriter]


def run_proxy(proxy: ConnectProxy, listener: socket.socket, ended: socket.socket) -> None:
    """Serve the connections that arrive at `listener` until the other end of `ended` is closed."""
    asyncio.run(_serve_connections(proxy, listener, ended))


async def _serve_connections(proxy: ConnectProxy, listener: socket.socket, ended: socket.socket) -> None:
    stop_event = asyncio.Event()
    asyncio.get_running_loop().add_reader(ended, stop_event.set)
    connection_slots = asyncio.Semaphore(_MAX_CONCURRENT_CONNECTIONS)

    async def handle_connection(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            async with connection_slots:
                await _handle_connect_request(proxy, reader, writer)
        except OSError, EOFError, asyncio.LimitOverrunError, TimeoutError:
            pass  # The client disconnected or did not speak HTTP.
        finally:
            writer.close()

    server = await asyncio.start_server(handle_connection, sock=listener, limit=_MAX_HEADER_BYTES)
    await stop_event.wait()
    asyncio.get_running_loop().remove_reader(ended)
    server.close()


async def _handle_connect_request(
    proxy: ConnectProxy, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    request_head = await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), _TIMEOUT_SECONDS)
    connect_match = _CONNECT_REQUEST_PATTERN.match(request_head)
    if connect_match is None:
        await _write_http_status(writer, "405 only HTTPS leaves this sandbox")
        return
    host, port = connect_match[1].decode("ascii").lower().removesuffix("."), int(connect_match[2])
    try:
        addresses = await asyncio.to_thread(proxy.destinations.addresses, host, port)
    except Forbidden as error:
        proxy.note(Connection(host, port, refused=error.message))
        await _write_http_status(writer, f"403 {error.message}")
        return
    outer_proxy = None if addresses else proxy.destinations.outer
    if not proxy.note(
        Connection(host, port, f"{outer_proxy[0]}:{outer_proxy[1]}" if outer_proxy else addresses[0])
    ):
        await _write_http_status(writer, "403 the connection could not be written to the audit log")
        return
    try:
        upstream = await (
            _connect_through_outer_proxy(outer_proxy, host, port)
            if outer_proxy
            else _connect_to_first_reachable_address(addresses, port)
        )
    except OSError, EOFError, asyncio.LimitOverrunError, TimeoutError:
        reason = f"the outer proxy does not connect to {host}" if outer_proxy else f"{host} does not answer"
        await _write_http_status(writer, f"502 {reason}")
        return
    await _write_http_status(writer, "200 connected")
    await _relay_both_directions((reader, writer), upstream)


async def _connect_to_first_reachable_address(addresses: Sequence[str], port: int) -> _StreamPair:
    """Connect to the first address that responds.

    This uses the validated addresses and does not resolve the name again.
    """
    for address in addresses[:-1]:
        with contextlib.suppress(OSError, TimeoutError):
            return await asyncio.wait_for(asyncio.open_connection(address, port), _TIMEOUT_SECONDS)
    return await asyncio.wait_for(asyncio.open_connection(addresses[-1], port), _TIMEOUT_SECONDS)


async def _connect_through_outer_proxy(outer_proxy: tuple[str, int], host: str, port: int) -> _StreamPair:
    """Open a connection through the company's proxy."""
    reader, writer = await asyncio.wait_for(
        asyncio.open_connection(*outer_proxy, limit=_MAX_HEADER_BYTES), _TIMEOUT_SECONDS
    )
    with contextlib.ExitStack() as on_failure:
        on_failure.callback(writer.close)
        writer.write(f"CONNECT {host}:{port} HTTP/1.1\r\nHost: {host}:{port}\r\n\r\n".encode("ascii"))
        if not _SUCCESS_STATUS_PATTERN.match(
            await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), _TIMEOUT_SECONDS)
        ):
            raise ConnectionRefusedError
        on_failure.pop_all()
    return reader, writer


async def _write_http_status(writer: asyncio.StreamWriter, status: str) -> None:
    writer.write(f"HTTP/1.1 {status}\r\n\r\n".encode("ascii", "replace"))
    await writer.drain()


async def _relay_both_directions(client: _StreamPair, upstream: _StreamPair) -> None:
    try:
        await asyncio.gather(_copy_stream(client[0], upstream[1]), _copy_stream(upstream[0], client[1]))
    finally:
        upstream[1].close()


async def _copy_stream(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    while chunk := await source.read(_CHUNK_BYTES):
        target.write(chunk)
        await target.drain()
    target.write_eof()
