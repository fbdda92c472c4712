"""A clock that stands still while the service waits for the processor.

The deadlines of reads guard against a slow source. By the wall clock, a busy or throttled replica would miss them
itself, and the model would get no facts in an outage. A thread that wakes late has measured such a stall.
"""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NamedTuple

TICK_SECONDS = 0.03


class _Tick(NamedTuple):
    timer_seconds: float
    clock_seconds: float
    max_step: float

    def convert_time(self, timer_seconds: float) -> float:
        return self.clock_seconds + min(timer_seconds - self.timer_seconds, self.max_step)


class StallClock:
    """Equal to `timer` until `count_tick` is called. Between two ticks it advances by one tick's length at most."""

    def __init__(self, timer: Callable[[], float] = time.monotonic) -> None:
        self._timer = timer
        self._last_tick = _Tick(timer_seconds=0.0, clock_seconds=0.0, max_step=math.inf)

    def read_seconds(self) -> float:
        return self._last_tick.convert_time(self._timer())

    def count_tick(self, max_step: float = TICK_SECONDS) -> None:
        now = self._timer()
        self._last_tick = _Tick(now, self._last_tick.convert_time(now), max_step)

    @contextmanager
    def measure_stalls(self) -> Iterator[None]:
        block_ended = threading.Event()

        def count_ticks() -> None:
            while not block_ended.wait(TICK_SECONDS):
                self.count_tick()

        thread = threading.Thread(target=count_ticks, name="stall clock", daemon=True)
        thread.start()
        try:
            yield
        finally:
            block_ended.set()
            thread.join()
            self.count_tick(max_step=math.inf)


STALL_CLOCK = StallClock()
