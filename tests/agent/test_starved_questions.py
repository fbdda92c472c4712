"""A replica's wait for the processor does not use up a question's default time."""

import pytest

from interlock.agent.settings import AgentSettings
from interlock.agent.spend import Spend
from interlock.core.stall_clock import StallClock


@pytest.mark.parametrize(
    ("settings", "seconds", "is_stalled", "has_time"),
    [
        ({}, 700, True, True),
        ({}, 700, False, False),
        ({}, 1200, True, False),
        ({"max_seconds": 600}, 700, True, False),
    ],
)
def test_only_the_default_limit_grows_and_only_to_twice_its_length(settings, seconds, is_stalled, has_time):
    times = [0]
    clock = StallClock(lambda: times[-1])
    clock.count_tick()
    spend = Spend(AgentSettings(**settings), timer=lambda: times[-1], stall_clock=clock)
    times.append(seconds)
    if is_stalled:
        clock.count_tick()
    assert spend.can_call_model() == has_time
    assert (not spend.find_exhaustion_reason()) == has_time
    assert spend.get_usage().seconds == seconds
