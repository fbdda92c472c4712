"""Tells linear work from quadratic work on any machine. It compares the CPU of two sizes, and never counts seconds."""

from __future__ import annotations

import gc
import time
from collections.abc import Callable
from functools import cache

SIZE_FACTOR = 8
"""The larger input costs linear code 8 times as much, and quadratic code 64 times."""
_MAX_COST_FACTOR = 3 * SIZE_FACTOR


def assert_linear_cost(run_at_size: Callable[[int], object], size: int) -> None:
    """Fail if the work at `size` costs far more than its share of the work at a smaller size."""
    small_seconds = _measure_cpu_seconds(lambda: run_at_size(size // SIZE_FACTOR))
    large_seconds = _measure_cpu_seconds(lambda: run_at_size(size))
    allowed_seconds = _MAX_COST_FACTOR * small_seconds + _measure_noise_seconds()
    assert large_seconds < allowed_seconds, (
        f"{SIZE_FACTOR} times the input cost {large_seconds:.2f} s of CPU instead of {small_seconds:.2f} s"
    )


@cache
def _measure_noise_seconds() -> float:
    """Return the CPU of a fixed loop on this machine. A smaller difference proves nothing."""
    return _measure_cpu_seconds(lambda: sum(number % 7 for number in range(3_000_000)))


def _measure_cpu_seconds(work: Callable[[], object]) -> float:
    gc.disable()  # a collection costs what earlier tests left behind
    try:
        started_at = time.thread_time()
        work()
        return time.thread_time() - started_at
    finally:
        gc.enable()
