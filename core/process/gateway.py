"""Connects a sandbox to our in-process proxy, which is the sandbox's only network exit.

Threat: a program with credentials leaks what it reads, or queries this network or a cloud metadata service
for more.

Mechanism: the sandbox keeps its own isolated network. Before the program starts, a listening socket in that
network is passed to us, and `proxy_server` serves it.

Guarantee: nothing else is reachable from the sandbox, and the exit closes as soon as the program or this
process ends.
"""

from __future__ import annotations

import contextlib
import socket
import sys
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from interlock.core.process.connect_proxy import ConnectProxy
from interlock.core.process.supervisor.job import PROXY_PORT

PROXY_ENVIRONMENT = {"HTTPS_PROXY": f"http://127.0.0.1:{PROXY_PORT}"}
"""No proxy is set for plain HTTP. Requests for cloud metadata use HTTP, so they have no route at all."""
_PASS_LISTENER_SCRIPT = f"""
import os, socket, sys
channel = socket.socket(fileno=int(sys.argv[1]))
listener = socket.create_server(("127.0.0.1", {PROXY_PORT}), backlog=128)
socket.send_fds(channel, [b"x"], [listener.fileno()])
channel.close()
listener.close()
os.execv(sys.argv[2], sys.argv[2:])
"""


@dataclass(frozen=True)
class Gateway:
    """The arguments, readable paths, inherited descriptors and environment that give a program access to the
    proxy.
    """

    argv: tuple[str, ...]
    read_only: tuple[Path, ...]
    descriptors: tuple[int, ...]
    environment: Mapping[str, str]


@contextmanager
def open_proxy_gateway(proxy: ConnectProxy, program: Path, arguments: Sequence[str]) -> Iterator[Gateway]:
    """Serve `proxy` to a sandboxed program until the context exits."""
    host_socket, sandbox_socket = socket.socketpair()
    thread = threading.Thread(target=_serve_proxy_on_received_socket, args=(proxy, host_socket), daemon=True)
    thread.start()
    python = Path(sys.executable).resolve()
    read_only_paths = [
        path for path in (python, Path(sys.base_prefix).resolve(), program) if not _is_system_path(path)
    ]
    wrapper_argv = (
        str(python),
        "-ISc",
        _PASS_LISTENER_SCRIPT,
        str(sandbox_socket.fileno()),
        str(program),
        *arguments,
    )
    try:
        yield Gateway(wrapper_argv, tuple(read_only_paths), (sandbox_socket.fileno(),), PROXY_ENVIRONMENT)
    finally:
        # The shutdown wakes the thread, wherever it is waiting.
        with contextlib.suppress(OSError):
            host_socket.shutdown(socket.SHUT_RDWR)
        thread.join(timeout=2)
        sandbox_socket.close()
        host_socket.close()


@contextmanager
def serve_proxy_on_loopback(proxy: ConnectProxy) -> Iterator[int]:
    """Serve `proxy` to a sandbox that shares this machine's network, and yield the port."""
    with socket.create_server(("127.0.0.1", 0), backlog=128) as listener, _serve_proxy(proxy, listener):
        yield listener.getsockname()[1]


@contextmanager
def serve_proxy_on_socket_file(proxy: ConnectProxy, path: str) -> Iterator[None]:
    """Serve `proxy` at a Unix socket, to which a supervisor connects for its sandbox."""
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(path)
        listener.listen(128)
        with _serve_proxy(proxy, listener):
            yield


@contextmanager
def _serve_proxy(proxy: ConnectProxy, listener: socket.socket) -> Iterator[None]:
    from interlock.core.process.proxy_server import run_proxy

    end_receiver, end_sender = socket.socketpair()
    with end_receiver:
        thread = threading.Thread(target=run_proxy, args=(proxy, listener, end_receiver), daemon=True)
        thread.start()
        try:
            yield
        finally:
            end_sender.close()
            thread.join(timeout=2)


def _is_system_path(path: Path) -> bool:
    return path.parts[1] in ("usr", "bin", "sbin")


def _serve_proxy_on_received_socket(proxy: ConnectProxy, channel: socket.socket) -> None:
    from interlock.core.process.proxy_server import run_proxy

    _, received_fds, _, _ = socket.recv_fds(channel, 1, 1)
    if received_fds:
        with socket.socket(fileno=received_fds[0]) as listener:
            run_proxy(proxy, listener, channel)
