"""The code of the preloaded program. It hands its command to `server.py`, and ends as that command ends."""

import marshal
import os
import signal
import socket
import sys


def run_command(socket_path: str) -> None:
    connection = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    connection.connect(socket_path)
    request = marshal.dumps((sys.argv, dict(os.environ)))
    socket.send_fds(connection, [request], [0, 1, 2, os.open(".", os.O_RDONLY)])
    for forwarded_signal in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(forwarded_signal, lambda number, _frame: connection.send(bytes([number])))
    os.closerange(0, 3)  # a reader of a pipe must see its end when the command closes it
    exit_code = int(connection.recv(16))
    if exit_code < 0:
        if exit_code != -signal.SIGKILL:
            signal.signal(-exit_code, signal.SIG_DFL)
        signal.raise_signal(-exit_code)
    os._exit(exit_code)
