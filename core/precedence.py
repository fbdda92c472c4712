"""Gives the reads for an alert the processor before those of people.

Python runs one thread at a time, and has no priorities. Beside the many threads of a few questions, an alert's
diagnosis takes ten times as long. So other heavy work waits for it, but only for a limited time.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from interlock.core.cancellation import sleep_unless_stopped
from interlock.core.context_variables import set_for_block
from interlock.core.stall_clock import STALL_CLOCK

MAX_WAIT_SECONDS = 10.0
MAX_FIRST_WAIT_SECONDS = 40.0
"""Work that is under way gets longer: overtaken near its end, it would run out of time and be repeated."""
_POLL_SECONDS = 0.1
_HAS_PRECEDENCE: ContextVar[bool] = ContextVar("has_precedence", default=False)
_RUNNING_BLOCKS: set[object] = set()
_TURN_LOCK_BY_PRECEDENCE = {False: threading.RLock(), True: threading.RLock()}
_MAX_TURN_WAIT_SECONDS = 5.0


@contextmanager
def take_processor_turn() -> Iterator[None]:
    """Run a short computation, which waits for nothing, while other such computations sleep.

    Together they would be no faster, and each database call of the process would wait for all of them.
    """
    lock = _TURN_LOCK_BY_PRECEDENCE[_HAS_PRECEDENCE.get()]
    has_turn = lock.acquire(timeout=_MAX_TURN_WAIT_SECONDS)
    try:
        yield
    finally:
        if has_turn:
            lock.release()


@contextmanager
def take_precedence() -> Iterator[None]:
    block = object()
    _RUNNING_BLOCKS.add(block)
    try:
        with set_for_block(_HAS_PRECEDENCE, value=True):
            yield
    finally:
        _RUNNING_BLOCKS.remove(block)


def must_give_way() -> bool:
    return bool(_RUNNING_BLOCKS) and not _HAS_PRECEDENCE.get()


class WaitingPeriod:
    """The time for which one question gives way, counted from now."""

    def __init__(
        self, max_seconds: float = MAX_WAIT_SECONDS, max_first_seconds: float = MAX_FIRST_WAIT_SECONDS
    ) -> None:
        self._max_seconds = max_seconds
        self._first_deadline = STALL_CLOCK.read_seconds() + max_first_seconds
        self._started_at = time.monotonic()
        self._first_blocks = _RUNNING_BLOCKS.copy()
        self.waited_seconds = 0.0

    def give_way(self) -> None:
        """Wait while other work has precedence. Raises Stopped if the waiting work is cancelled."""
        while must_give_way() and not self._has_ended():
            sleep_unless_stopped(_POLL_SECONDS)
            self.waited_seconds = time.monotonic() - self._started_at

    def _has_ended(self) -> bool:
        if self._first_blocks & _RUNNING_BLOCKS:
            return STALL_CLOCK.read_seconds() >= self._first_deadline
        return time.monotonic() - self._started_at >= self._max_seconds
