"""Other work gives way to an alert's reads, which never wait for themselves."""

from contextvars import Context

import pytest

from interlock.core.cancellation import Stop, Stopped, map_in_threads, use_stop_signal
from interlock.core.precedence import give_way, must_give_way, take_precedence


def give_way_when_stopped(max_seconds):
    """Only work that waits notices the stop."""
    stop = Stop()
    stop.set()
    with use_stop_signal(stop):
        give_way(max_seconds)


def test_only_other_work_waits_and_only_within_its_limit():
    with take_precedence():
        assert map_in_threads(lambda _: must_give_way(), range(2), 2) == [False, False]
        give_way_when_stopped(60)
        Context().run(give_way_when_stopped, 0)
        with pytest.raises(Stopped):
            Context().run(give_way_when_stopped, 60)
    assert not must_give_way()
