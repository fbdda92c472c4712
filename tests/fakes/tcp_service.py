"""A loopback server for protocols other than HTTP."""

import socketserver
from contextlib import contextmanager, suppress

from tests.fakes.server_thread import serve_in_thread


@contextmanager
def serve_tcp(answer_connection):
    """Call `answer_connection(reader, writer)` for each connection, and yield the port."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            with suppress(OSError):
                answer_connection(self.rfile, self.wfile)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        with serve_in_thread(server):
            yield server.server_address[1]
