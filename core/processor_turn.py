"""Lets the threads of a process parse logs one at a time.

Python runs one thread at a time, so they would be no faster together. But each step of a database call would wait
for all of them, and a starved replica would lose its leases.
"""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager

_TURN_LOCK = threading.RLock()
_MAX_WAIT_SECONDS = 5.0


@contextmanager
def take_processor_turn() -> Iterator[None]:
    """Run a short computation, which waits for nothing, while other such computations sleep."""
    has_turn = _TURN_LOCK.acquire(timeout=_MAX_WAIT_SECONDS)
    try:
        yield
    finally:
        if has_turn:
            _TURN_LOCK.release()
