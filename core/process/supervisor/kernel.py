"""Makes the system calls for which Python has no function. Conda's builds lack more of them than others."""

from __future__ import annotations

import ctypes
import os

_LIBC = ctypes.CDLL(None, use_errno=True)
_PIDFD_OPEN = 434
_MFD_CLOEXEC = 1


def call_libc(function: str, *arguments: int | bytes) -> int:
    """Call a function of the C library. Raises OSError if it fails."""
    converted = (ctypes.c_long(argument) if isinstance(argument, int) else argument for argument in arguments)
    result = int(getattr(_LIBC, function)(*converted))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def open_process(pid: int) -> int:
    """Return a descriptor that becomes readable when the process ends, as `os.pidfd_open` does."""
    return call_libc("syscall", _PIDFD_OPEN, pid, 0)


def create_memory_file() -> int:
    """Return the descriptor of a file that exists only in memory, as `os.memfd_create` does."""
    return call_libc("memfd_create", b"interlock", _MFD_CLOEXEC)
