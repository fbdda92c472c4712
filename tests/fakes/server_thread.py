"""Runs a `socketserver` in a thread without polling.

`serve_forever` notices a shutdown only at its next poll, so it either wakes up often or makes each test wait.
"""

from __future__ import annotations

import selectors
import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from socketserver import BaseServer


@contextmanager
def serve_in_thread(server: BaseServer) -> Iterator[None]:
    """Accept connections until the block ends. The caller closes the server."""
    stop_receiver, stop_sender = socket.socketpair()
    with stop_receiver, stop_sender:
        thread = threading.Thread(target=_accept_connections, args=(server, stop_receiver), daemon=True)
        thread.start()
        try:
            yield
        finally:
            stop_sender.send(b"x")
            thread.join()


def _accept_connections(server: BaseServer, stop_receiver: socket.socket) -> None:
    server.timeout = 0
    with selectors.PollSelector() as selector:
        selector.register(server, selectors.EVENT_READ)
        selector.register(stop_receiver, selectors.EVENT_READ)
        while all(key.fileobj is server for key, _ in selector.select()):
            server.handle_request()
