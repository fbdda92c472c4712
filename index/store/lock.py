"""Ensures that an index has one writer at a time, with an advisory lock on a file.

The file names the lock holder. The kernel releases the lock when the holder dies.
"""

from __future__ import annotations

import fcntl
import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

from interlock.core.errors import InterlockError

_POLL_SECONDS = 0.05


class Busy(InterlockError):
    """Another process is indexing the same source. `holder` describes that process."""

    def __init__(self, holder: str) -> None:
        super().__init__(
            f"another process is indexing ({holder})", hint="wait for it, or see `interlock index status`"
        )
        self.holder = holder


@contextmanager
def hold_file_lock(
    file: Path, *, wait_seconds: float = 0.0, on_wait: Callable[[str], None] = lambda _: None
) -> Iterator[None]:
    """Hold the lock for the duration of the block.

    If another process has the lock, wait at most `wait_seconds` and call `on_wait` once with a description of
    that process. Raises Busy if the lock is still taken after that.
    """
    descriptor = os.open(file, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        _acquire_file_lock(descriptor, time.monotonic() + wait_seconds, on_wait)
        os.ftruncate(descriptor, 0)
        acquired_at = datetime.now(UTC).isoformat(timespec="seconds")
        os.pwrite(descriptor, f"pid {os.getpid()} since {acquired_at}".encode(), 0)
        yield
        os.ftruncate(descriptor, 0)
    finally:
        os.close(descriptor)


def find_lock_holder(file: Path) -> str:
    """Return a description of the process that holds the lock, or an empty string if the lock is free."""
    try:
        descriptor = os.open(file, os.O_RDWR | os.O_CLOEXEC)
    except OSError:
        return ""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        return _read_lock_holder_description(descriptor)
    finally:
        os.close(descriptor)
    return ""


def _acquire_file_lock(descriptor: int, deadline: float, on_wait: Callable[[str], None]) -> None:
    has_notified = False
    while True:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            if time.monotonic() >= deadline:
                raise Busy(_read_lock_holder_description(descriptor)) from None
            if not has_notified:
                on_wait(_read_lock_holder_description(descriptor))
                has_notified = True
            time.sleep(_POLL_SECONDS)
        else:
            return


def _read_lock_holder_description(descriptor: int) -> str:
    return os.pread(descriptor, 64, 0).decode("ascii", "replace") or "a process that is just starting"


@contextmanager
def wait_for_file_lock(path: Path) -> Iterator[None]:
    """Wait for the lock on a file, and hold it during the block."""
    with path.open("a") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
