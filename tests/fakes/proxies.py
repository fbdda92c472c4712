"""Proxies on loopback that know few hosts, by default `api.internal`, and lead to a port of this machine: HTTP and SOCKS 5."""

from __future__ import annotations

import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from socketserver import StreamRequestHandler, ThreadingTCPServer

from tests.fakes.server_thread import serve_in_thread

HOST = "api.internal"


class _Server(ThreadingTCPServer):
    daemon_threads = True
    allow_reuse_address = True
    ports: dict[int, int]
    hosts: tuple[str, ...]


class _Http(StreamRequestHandler):
    """CONNECT for TLS, absolute targets for plain HTTP."""

    rbufsize = 0  # else a body that came with its headers would stay in the buffer
    server: _Server

    def handle(self) -> None:
        method, target, _ = self.rfile.readline().decode().split(" ")
        tunnel = method == "CONNECT"
        lines = list(iter(self.rfile.readline, b"\r\n"))
        host, _, path = target.removeprefix("http://").partition("/")
        name, _, port = host.partition(":")
        if name not in self.server.hosts:
            self.wfile.write(b"HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n")
            return
        with socket.create_connection(("127.0.0.1", self.server.ports[int(port or 80)])) as onward:
            if tunnel:
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            else:
                onward.sendall(f"{method} /{path} HTTP/1.1\r\n".encode() + b"".join(lines) + b"\r\n")
            _both_ways(self.connection, onward)


class _Socks(StreamRequestHandler):
    """RFC 1928, without a login, to a name."""

    server: _Server

    def handle(self) -> None:
        _, methods = self.rfile.read(2)
        self.rfile.read(methods)
        self.wfile.write(b"\x05\x00")
        *_, length = self.rfile.read(5)
        name, port = self.rfile.read(length).decode(), int.from_bytes(self.rfile.read(2), "big")
        answer = b"\x05" + (b"\x00" if name in self.server.hosts else b"\x02") + b"\x00\x01" + bytes(6)
        self.wfile.write(answer)
        if name in self.server.hosts:
            with socket.create_connection(("127.0.0.1", self.server.ports[port])) as onward:
                _both_ways(self.connection, onward)


def _both_ways(one: socket.socket, other: socket.socket) -> None:
    back = threading.Thread(target=_copy, args=(other, one), daemon=True)
    back.start()
    _copy(one, other)
    back.join()


def _copy(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


@contextmanager
def proxy(kind: str, ports: dict[int, int], hosts: tuple[str, ...] = (HOST,)) -> Iterator[str]:
    """A running proxy of kind `http` or `socks5`: its URL. `ports` says where a port of `api.internal` leads to."""
    with _Server(("127.0.0.1", 0), _Socks if kind == "socks5" else _Http) as server:
        server.ports = ports
        server.hosts = hosts
        with serve_in_thread(server):
            yield f"{kind}://127.0.0.1:{server.server_address[1]}"
