"""Answers the system calls that the first version of Landlock does not control: sockets, modes and signals.

Threat: the program changes an address or a path after the supervisor has checked it.

Mechanism: the supervisor copies the argument once, opens what it names, checks the open file, and acts on that file
itself. The kernel continues a call only if the decision rests on no memory of the program.

Guarantee: the program holds only Unix stream sockets. They lead to its own scratch folder or to its proxy.
"""

from __future__ import annotations

import _socket
import errno
import os
import stat
import struct
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress

from .call_numbers import list_call_numbers
from .caller import Call
from .job import PROXY_PORT, Job
from .usage import is_in_run

_MAX_ADDRESS_BYTES = 128
_MAX_PATH_BYTES = 4_096
_AT_FDCWD = -100
_CONNECT_TIMEOUT = struct.pack("ll", 1, 0)
_UNIX_FAMILY = struct.pack("H", _socket.AF_UNIX)
_CALL_NAMES = {number: name for name, number in list_call_numbers().items()}
_proxy_socket_inodes: set[int] = set()


def answer_next_call(job: Job, listener: int) -> None:
    # A signal can withdraw a call at any time. The program then makes it again.
    with suppress(OSError):
        call = Call(listener)
        try:
            result = _ANSWERS[_CALL_NAMES[call.number]](job, call)
        except OSError as error:
            call.respond(0, error.errno or errno.EACCES)
        else:
            call.respond(result)


def _check_signal(job: Job, call: Call) -> None:
    if not is_in_run(call.get_integer(0)):
        raise OSError(errno.ESRCH, "not a process of this run")


def _create_placeholder_socket(job: Job, call: Call) -> int:
    """Answer a request for a TCP socket with a Unix socket, which `connect` replaces."""
    with closing(_socket.socket(_socket.AF_UNIX)) as placeholder:
        return call.install_descriptor(placeholder.fileno(), flags=call.get_integer(1))


def _bind_socket(job: Job, call: Call) -> int:
    path = _require_scratch_socket_path(job, _read_address(call))
    # An earlier attempt, which a signal withdrew, may have left the socket behind.
    with suppress(FileNotFoundError):
        if stat.S_ISSOCK(os.lstat(path).st_mode):
            os.unlink(path)
    with closing(_socket.socket(_socket.AF_UNIX)) as server:
        server.bind(path)
        return _replace_socket(call, server)


def _connect_socket(job: Job, call: Call) -> int:
    address = _read_address(call)
    with closing(_socket.socket(_socket.AF_UNIX)) as client:
        client.setsockopt(_socket.SOL_SOCKET, _socket.SO_SNDTIMEO, _CONNECT_TIMEOUT)
        if job.proxy_path and address[:8] == _pack_loopback_address(PROXY_PORT)[:8]:
            client.connect(job.proxy_path)
            _proxy_socket_inodes.add(os.fstat(client.fileno()).st_ino)
        else:
            with _open_in_scratch(job, _require_scratch_socket_path(job, address)) as socket_file:
                client.connect(socket_file)
        client.setsockopt(_socket.SOL_SOCKET, _socket.SO_SNDTIMEO, bytes(len(_CONNECT_TIMEOUT)))
        return _replace_socket(call, client)


def _report_address(call: Call, port: int) -> int | None:
    """Show a connection to the proxy as TCP. Go drops a TCP connection that has addresses of another kind."""
    if os.stat(f"{call.process_folder}/fd/{call.get_integer(0)}").st_ino not in _proxy_socket_inodes:
        return None
    address = _pack_loopback_address(port)
    _, buffer_pointer, size_pointer, *_ = call.arguments
    buffer_size = int.from_bytes(call.read_memory(size_pointer, 4), "little")
    call.write_memory(buffer_pointer, address[:buffer_size])
    call.write_memory(size_pointer, struct.pack("I", len(address)))
    return 0


def _read_address(call: Call) -> bytes:
    return call.read_memory(call.arguments[1], min(call.arguments[2], _MAX_ADDRESS_BYTES))


def _pack_loopback_address(port: int) -> bytes:
    return struct.pack("H", _socket.AF_INET) + struct.pack("!H4B8x", port, 127, 0, 0, 1)


def _require_scratch_socket_path(job: Job, address: bytes) -> str:
    """Accept only a name directly in the scratch folder, because the program can replace a subfolder by a link."""
    path = os.fsdecode(address[2:].partition(b"\0")[0])
    if not address.startswith(_UNIX_FAMILY) or path.rpartition("/")[0] != job.scratch:
        raise OSError(errno.EACCES, "not a socket of this run")
    return path


def _replace_socket(call: Call, replacement: _socket.socket) -> int:
    descriptor = call.get_integer(0)
    flags = call.read_descriptor_flags(descriptor)
    call.install_descriptor(replacement.fileno(), flags=flags, replaced=descriptor)
    return 0


def _change_mode(job: Job, path: str, mode: int) -> int:
    with _open_in_scratch(job, path) as file:
        # Folders stay open to their owner, so that they can be measured and removed.
        required_bits = stat.S_IRWXU if os.path.isdir(file) else 0
        os.chmod(file, mode & 0o777 | required_bits)
    return 0


def _read_path(call: Call, folder_descriptor: int, pointer: int) -> str:
    """Return a path of the program as the supervisor must spell it."""
    path = os.fsdecode(call.read_memory(pointer, _MAX_PATH_BYTES).partition(b"\0")[0])
    if path.startswith("/proc/self/"):
        return call.process_folder + path.removeprefix("/proc/self")
    folder = "cwd" if folder_descriptor == _AT_FDCWD else f"fd/{folder_descriptor}"
    return os.path.join(call.process_folder, folder, path)


@contextmanager
def _open_in_scratch(job: Job, path: str) -> Iterator[str]:
    """Yield a path that keeps naming the same file. Raises OSError unless that file is in the scratch folder."""
    descriptor = os.open(path, os.O_PATH)
    try:
        pinned_path = f"/proc/self/fd/{descriptor}"
        if not os.readlink(pinned_path).startswith(f"{job.scratch}/"):
            raise OSError(errno.EACCES, "not a file of this run")
        yield pinned_path
    finally:
        os.close(descriptor)


_ANSWERS: dict[str, Callable[[Job, Call], int | None]] = {
    "kill": _check_signal,
    "tkill": _check_signal,
    "tgkill": _check_signal,
    "socket": _create_placeholder_socket,
    "bind": _bind_socket,
    "connect": _connect_socket,
    "getpeername": lambda _, call: _report_address(call, PROXY_PORT),
    "getsockname": lambda _, call: _report_address(call, PROXY_PORT + 1),
    "chmod": lambda job, call: _change_mode(
        job, _read_path(call, _AT_FDCWD, call.arguments[0]), call.arguments[1]
    ),
    "fchmod": lambda job, call: _change_mode(
        job, f"{call.process_folder}/fd/{call.get_integer(0)}", call.arguments[1]
    ),
    "fchmodat": lambda job, call: _change_mode(
        job, _read_path(call, call.get_integer(0), call.arguments[1]), call.arguments[2]
    ),
}
