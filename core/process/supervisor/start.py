"""Starts the program in a child that confines itself first. If a step fails, the program does not start."""

from __future__ import annotations

import _socket
import ctypes
import os
import resource
import struct
import sys

from .call_numbers import list_call_numbers
from .job import CANNOT_CONFINE, Job
from .kernel import call_libc

_PR_SET_PDEATHSIG, _PR_SET_NO_NEW_PRIVS = 1, 38
_SIGKILL, _SIGPIPE, _SIGXFSZ, _DEFAULT_HANDLER = 9, 13, 25, 0
_CAPABILITY_VERSION_3 = 0x20080522
_LANDLOCK_RESTRICT_SELF = 446
_SECCOMP_SET_MODE_FILTER, _SECCOMP_NEW_LISTENER = 1, 8


def start_confined_program(job: Job, argv: list[str]) -> tuple[int, int | None]:
    """Return the child's id, and the descriptor at which its supervised calls arrive, or None if it failed."""
    receiver, sender = _socket.socketpair()
    child_pid = os.fork()
    if child_pid == 0:
        _confine_and_execute(job, argv, sender)
    sender.close()
    _, attachments, _, _ = receiver.recvmsg(1, _socket.CMSG_LEN(4))
    receiver.close()
    if not attachments:
        return child_pid, None
    return child_pid, struct.unpack("i", attachments[0][2])[0]


def _confine_and_execute(job: Job, argv: list[str], sender: _socket.socket) -> None:
    try:
        os.chdir(job.working_folder)
        _limit_process(job.limits)
        call_libc("syscall", _LANDLOCK_RESTRICT_SELF, job.ruleset, 0)
        os.close(job.ruleset)
        # The kernel closes the listener on `execv`, so the program cannot answer its own calls.
        listener = _install_seccomp_filter(job.seccomp_filter)
        sender.sendmsg([b"x"], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, struct.pack("i", listener))])
        os.execv(argv[0], argv)  # noqa: S606 - an argument list, no shell
    except (OSError, ValueError) as error:
        sys.stderr.write(f"{CANNOT_CONFINE}{error}\n")
    finally:
        os._exit(1)


def _limit_process(limits: dict[str, int]) -> None:
    # Python ignores these two signals, and the program would inherit that.
    call_libc("signal", _SIGPIPE, _DEFAULT_HANDLER)
    call_libc("signal", _SIGXFSZ, _DEFAULT_HANDLER)
    # With no capability and no way to gain one, root is an ordinary owner of files.
    call_libc("capset", struct.pack("Ii", _CAPABILITY_VERSION_3, 0), bytes(24))
    call_libc("prctl", _PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    call_libc("prctl", _PR_SET_PDEATHSIG, _SIGKILL, 0, 0, 0)
    for name, wanted_limit in limits.items():
        kind = getattr(resource, name)
        ceiling = resource.getrlimit(kind)[1]
        limit = wanted_limit if ceiling == resource.RLIM_INFINITY else min(wanted_limit, ceiling)
        resource.setrlimit(kind, (limit, limit))


def _install_seccomp_filter(instructions: bytes) -> int:
    buffer = ctypes.create_string_buffer(instructions)
    program = struct.pack("HP", len(instructions) // 8, ctypes.addressof(buffer))
    number = list_call_numbers()["seccomp"]
    return call_libc("syscall", number, _SECCOMP_SET_MODE_FILTER, _SECCOMP_NEW_LISTENER, program)
