"""Makes the system calls for which Python has no function."""

from __future__ import annotations

import ctypes
import os

_LIBC = ctypes.CDLL(None, use_errno=True)


def call_libc(function: str, *arguments: int | bytes) -> int:
    """Call a function of the C library. Raises OSError if it fails."""
    converted = (ctypes.c_long(argument) if isinstance(argument, int) else argument for argument in arguments)
    result = int(getattr(_LIBC, function)(*converted))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result
