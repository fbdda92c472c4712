"""A clock that stands still while the service waits for the processor.

The deadlines of reads guard against a slow source. By the wall clock, a busy or throttled replica would miss them
itself, and the model would get no facts in an outage. A thread that wakes late has measured such a stall.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

TICK_SECONDS = 0.03


class StallClock:
    """Equal to `timer` until `count_tick` is called. Between two ticks it advances by one tick's length at most."""

    def __init__(self, timer: Callable[[], float] = time.monotonic) -> None:
        self._timer = timer
        self.stalled_seconds = 0.0
        self._ticked_at: float | None = None

    def read_seconds(self) -> float:
        return self._timer() - self.stalled_seconds

    def count_tick(self) -> None:
        now = self._timer()
        if self._ticked_at is not None:
            self.stalled_seconds += max(now - self._ticked_at - TICK_SECONDS, 0)
        self._ticked_at = now

    @contextmanager
    def measure_stalls(self) -> Iterator[None]:
        block_ended = threading.Event()

        def count_ticks() -> None:
            while not block_ended.wait(TICK_SECONDS):
                self.count_tick()

        self._ticked_at = None
        thread = threading.Thread(target=count_ticks, name="stall clock", daemon=True)
        thread.start()
        try:
            yield
        finally:
            block_ended.set()
            thread.join()


STALL_CLOCK = StallClock()
