"""Less common ways to write times and durations are checked correctly."""

from __future__ import annotations

from interlock.agent.builtin.grammar.order import _extract_time_of_day
from interlock.agent.citations.quantities import _parse_compound_duration


def test_a_time_with_seconds_and_a_one_digit_hour_sorts_before_ten():
    assert _extract_time_of_day("9:05:00") < _extract_time_of_day("10:30")


def test_a_compound_duration_in_capitals_has_the_same_length():
    assert _parse_compound_duration("1H30M") == _parse_compound_duration("1h30m")
