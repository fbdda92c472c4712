"""Offers the socket files of a live lab on the loopback ports of the relay's own network."""

from __future__ import annotations

import socket
import threading
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from socketserver import BaseRequestHandler, ThreadingTCPServer


class _Forwarder(ThreadingTCPServer):
    daemon_threads = allow_reuse_address = True
    request_queue_size = 64

    def __init__(self, port: int, target: Path) -> None:
        super().__init__(("127.0.0.1", port), _Connection)
        self.target = target


class _Connection(BaseRequestHandler):
    server: _Forwarder

    def handle(self) -> None:
        self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with socket.socket(socket.AF_UNIX) as upstream:
            upstream.connect(str(self.server.target))
            sender = threading.Thread(target=_copy_stream, args=(self.request, upstream), daemon=True)
            sender.start()
            _copy_stream(upstream, self.request)
            sender.join()


def _copy_stream(source: socket.socket, destination: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(2**16):
            destination.sendall(data)
    with suppress(OSError):
        destination.shutdown(socket.SHUT_WR)


@contextmanager
def forward_ports(sockets: Mapping[int, Path]) -> Iterator[None]:
    """Pass each connection to a port of 127.0.0.1 on to its socket file, for the length of the block."""
    with ExitStack() as stack:
        for port, target in sockets.items():
            forwarder = stack.enter_context(_Forwarder(port, target))
            threading.Thread(target=forwarder.serve_forever, daemon=True).start()
            stack.callback(forwarder.shutdown)
        yield
