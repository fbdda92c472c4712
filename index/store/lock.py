"""Ensures that an index has one writer at a time, with an advisory lock on a file.

The kernel releases the lock when the holder dies.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.errors import InterlockError

if TYPE_CHECKING:
    from filelock import BaseFileLock

_HOLDER = "a process that shares the cache"


class Busy(InterlockError):
    """Another process is indexing the same source. `holder` describes that process."""

    def __init__(self, holder: str) -> None:
        super().__init__(
            f"another process is indexing ({holder})", hint="wait for it, or see `interlock index status`"
        )
        self.holder = holder


def build_file_lock(file: Path) -> BaseFileLock:
    """Return a lock whose `with` block waits for as long as it takes."""
    from filelock import FileLock

    # A soft lock would outlive a killed holder.
    return FileLock(file, mode=0o600, thread_local=False, fallback_to_soft=False)


@contextmanager
def hold_file_lock(
    file: Path, *, wait_seconds: float = 0.0, on_wait: Callable[[str], None] = lambda _: None
) -> Iterator[None]:
    """Hold the lock for the duration of the block.

    If another process has the lock, call `on_wait` and wait at most `wait_seconds`. Then raise Busy.
    """
    if wait_seconds and (holder := find_lock_holder(file)):
        on_wait(holder)
    try:
        acquired_lock = build_file_lock(file).acquire(timeout=wait_seconds)
    except TimeoutError:
        raise Busy(_HOLDER) from None
    with acquired_lock:
        yield


def find_lock_holder(file: Path) -> str:
    """Return a description of the process that holds the lock, or an empty string if the lock is free."""
    try:
        with build_file_lock(file).acquire(timeout=0) if file.exists() else nullcontext():
            return ""
    except TimeoutError:
        return _HOLDER
    except OSError:  # the cache is read-only
        return ""
