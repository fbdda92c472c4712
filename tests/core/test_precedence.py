"""Other work gives way to an alert's reads, which never wait for themselves."""

from contextvars import Context

import pytest

from interlock.core.cancellation import Stop, Stopped, map_in_threads, use_stop_signal
from interlock.core.precedence import WaitingPeriod, must_give_way, take_precedence


def give_way_when_stopped(period):
    """Only work that waits notices the stop."""
    stop = Stop()
    stop.set()
    with use_stop_signal(stop):
        period.give_way()


def test_only_other_work_waits_and_only_within_its_limit():
    with take_precedence():
        assert map_in_threads(lambda _: must_give_way(), range(2), 2) == [False, False]
        give_way_when_stopped(WaitingPeriod())
        Context().run(give_way_when_stopped, WaitingPeriod(0, 0))
        with pytest.raises(Stopped):
            Context().run(give_way_when_stopped, WaitingPeriod())
    assert not must_give_way()


def test_the_longer_limit_holds_only_for_work_that_was_under_way():
    with take_precedence():
        period = WaitingPeriod(max_seconds=0)
        with pytest.raises(Stopped):
            Context().run(give_way_when_stopped, period)
    with take_precedence():
        Context().run(give_way_when_stopped, period)
