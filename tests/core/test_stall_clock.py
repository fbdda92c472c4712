"""The time in which the service could not run does not count against a source."""

import random

import pytest

from interlock.core.stall_clock import TICK_SECONDS, StallClock


def test_a_late_tick_counts_like_a_punctual_one():
    times = [100.0]
    clock = StallClock(lambda: times[-1])
    clock.count_tick()
    for delay in (0, 8, 0, 0.5):
        times.append(times[-1] + TICK_SECONDS + delay)
        clock.count_tick()
    assert clock.read_seconds() == pytest.approx(100 + 4 * TICK_SECONDS)


def test_it_never_runs_backwards():
    generator = random.Random(0)
    times = [100.0]
    clock = StallClock(lambda: times[-1])
    readings = []
    for _ in range(200):
        times.append(times[-1] + generator.choice([0, TICK_SECONDS, 3]))
        readings.append(clock.read_seconds())
        if generator.random() < 0.5:
            clock.count_tick()
    assert readings == sorted(readings)


def test_without_ticks_all_time_counts():
    assert StallClock(lambda: 130.0).read_seconds() == 130
