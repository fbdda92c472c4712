"""What companies put in front of PostgreSQL: a real PgBouncer, and an address that follows the primary."""

from __future__ import annotations

import os
import re
import shutil
import socket
import socketserver
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from tests.fakes.server_thread import serve_in_thread
from tests.support.database.postgres import NotHere, find_free_port

_POOL_SETTINGS = """[databases]
* = host=127.0.0.1 port={server_port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = trust
auth_file = users
pool_mode = transaction
server_round_robin = 1
"""


@contextmanager
def run_transaction_pool(server_port: int) -> Iterator[int]:
    """Yield the port of a PgBouncer that tracks no prepared statements, like the one of Azure."""
    program = shutil.which("pgbouncer") or shutil.which("/usr/sbin/pgbouncer")
    if not program:
        raise NotHere("not run: no PgBouncer (Debian package pgbouncer)")
    port = find_free_port()
    settings = _POOL_SETTINGS.format(server_port=server_port, port=port)
    minor_version = re.findall(r"1\.(\d+)", subprocess.check_output([program, "--version"], text=True))[0]
    if int(minor_version) >= 21:
        settings += "max_prepared_statements = 0\n"
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o755)
        Path(folder, "users").write_text('"interlock" ""\n')
        Path(folder, "pool.ini").write_text(settings)
        user = "postgres" if os.geteuid() == 0 else None
        with subprocess.Popen(
            [program, "pool.ini"], cwd=folder, user=user, stderr=subprocess.PIPE
        ) as process:
            assert process.stderr and any(b"process up" in line for line in process.stderr)
            log_reader = threading.Thread(target=process.stderr.read)
            log_reader.start()
            try:
                yield port
            finally:
                process.kill()
                log_reader.join()


class MovingAddress(socketserver.ThreadingTCPServer):
    """As with a Service or a DNS name, new connections go to `target_port`, and open ones stay where they are.

    `commit_fault` breaks the connection once: "before" or "after" the server gets the next COMMIT.
    """

    daemon_threads = True
    request_queue_size = 128
    commit_fault = ""

    def __init__(self, target_port: int) -> None:
        super().__init__(("127.0.0.1", 0), _Forwarder)
        self.target_port = target_port
        self.port = self.server_address[1]


@contextmanager
def serve_moving_address(target_port: int) -> Iterator[MovingAddress]:
    with MovingAddress(target_port) as address, serve_in_thread(address):
        yield address


class _Forwarder(socketserver.BaseRequestHandler):
    server: MovingAddress

    def handle(self) -> None:
        with suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target_port)) as database:
            replies = threading.Thread(target=self._copy_bytes, args=(database, self.request), daemon=True)
            replies.start()
            self._copy_bytes(self.request, database)
            replies.join()

    def _copy_bytes(self, source: socket.socket, sink: socket.socket) -> None:
        with suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                if (fault := self.server.commit_fault) and b"COMMIT\0" in data:
                    self.server.commit_fault = ""
                    source.shutdown(socket.SHUT_RDWR)
                    if fault == "before":
                        break
                sink.sendall(data)
        with suppress(OSError):
            sink.shutdown(socket.SHUT_WR)
