"""Tunes the C library's allocator for a service whose threads handle large responses.

By default glibc gives threads arenas of their own, and keeps freed buffers of up to 32 MB in each. The resident
memory then approaches the sum of every thread's peak. Python's threads rarely allocate at the same time, so they
lose nothing by sharing an arena.
"""

from __future__ import annotations

import ctypes
import platform
from collections.abc import Mapping

_M_MMAP_THRESHOLD, _M_ARENA_MAX = -3, -8
"""Parameters of mallopt(3)."""
_MMAP_THRESHOLD_BYTES = 256 * 1024


def limit_retained_memory(environment: Mapping[str, str]) -> None:
    """Use one arena, and return large buffers to the system. Do nothing without glibc or if the operator tunes it."""
    if platform.libc_ver()[0] != "glibc" or any(
        name.startswith(("MALLOC_", "GLIBC_TUNABLES")) for name in environment
    ):
        return
    libc = ctypes.CDLL(None)
    libc.mallopt(_M_ARENA_MAX, 1)
    libc.mallopt(_M_MMAP_THRESHOLD, _MMAP_THRESHOLD_BYTES)
