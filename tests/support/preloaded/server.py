"""Imports Interlock and its libraries once, and forks a process for each command that `client.py` sends."""

from __future__ import annotations

import gc
import marshal
import os
import select
import signal
import socket
import sys
import time
from contextlib import suppress
from importlib import import_module

from interlock.core.process.supervisor.kernel import open_process
from interlock.core.vendor_calls import disable_vendor_calls
from interlock.surfaces.cli.startup.launch import launch_program
from interlock.surfaces.cli.startup.tuning import tune_process

PRELOADED_MODULES = (
    "alembic.command",
    "httpcore",
    "interlock.agent.turn.fallback",
    "interlock.agent.investigation.initial_context",
    "interlock.agent.turn.conversation",
    "interlock.agent.turn.gather",
    "interlock.agent.turn.investigate",
    "interlock.approvals.bootstrap",
    "interlock.index.library",
    "interlock.index.search",
    "interlock.replay.server",
    "interlock.surfaces.cli.main",
    "interlock.surfaces.service.app",
    "interlock.surfaces.service.server",
    "interlock.surfaces.slack.service",
    "langchain_openai",
    "openai.resources.chat",
    "psycopg",
    "sqlalchemy.dialects.postgresql",
    "sqlalchemy.dialects.sqlite",
)
MAX_REQUEST_BYTES = 200_000


def preload_code() -> None:
    tune_process("serve")
    for module_name in PRELOADED_MODULES:
        import_module(module_name)
    from interlock.agent.access.source_contract.registry import list_source_types
    from interlock.approvals.registry import load_all_actions
    from interlock.core.redaction import Redactor
    from interlock.tools.registry import load_all_tools

    list_source_types()
    load_all_actions()
    load_all_tools()
    Redactor().clean_text("The redactor loads its rules on first use.")
    gc.callbacks.clear()
    gc.freeze()


def wait_for_command(socket_path: str) -> socket.socket:
    """Return in a child process, once for each client. The server ends with its standard input."""
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(socket_path)
        listener.listen()
        os.write(1, b"ready\n")
        while 0 not in select.select([0, listener], [], [])[0]:
            connection, _ = listener.accept()
            if not os.fork():
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                return connection
            connection.close()
    os._exit(0)


def supervise_command(pid: int, connection: socket.socket) -> None:
    """Forward the client's signals, and send it the exit code. The command dies with the client or the tests."""
    command_end = open_process(pid)
    while command_end not in (readable := select.select([0, connection, command_end], [], [])[0]):
        message = b"" if 0 in readable else connection.recv(1)
        os.kill(pid, message[0] if message else signal.SIGKILL)
        if not message:
            break
    exit_code = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    with suppress(OSError):
        connection.send(str(exit_code).encode())
        while connection.recv(1):  # closing with an unread signal would reset the connection
            pass


def become_command(request: bytes, descriptors: list[int]) -> None:
    """Take over the client's arguments, environment, standard streams and folder."""
    sys.argv[:], environment = marshal.loads(request)
    os.environ.clear()
    os.environ.update(environment)
    disable_vendor_calls()
    time.tzset()
    signal.signal(signal.SIGINT, signal.default_int_handler)
    *streams, folder = descriptors
    os.fchdir(folder)
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
    for descriptor in descriptors:
        os.close(descriptor)
    sys.stdin = sys.__stdin__ = open(0, closefd=False)  # noqa: SIM115
    sys.stdout.reconfigure(line_buffering=os.isatty(1))


def serve_commands(socket_path: str) -> None:
    preload_code()
    connection = wait_for_command(socket_path)
    request, descriptors, _, _ = socket.recv_fds(connection, MAX_REQUEST_BYTES, 4)
    if pid := os.fork():
        for descriptor in descriptors:
            os.close(descriptor)
        supervise_command(pid, connection)
        os._exit(0)
    connection.close()
    become_command(request, descriptors)
    launch_program()


if __name__ == "__main__":
    serve_commands(sys.argv[1])
