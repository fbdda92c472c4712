"""Grafana's minimum intervals."""

import pytest

from interlock.tools.sources.grafana.time_range import parse_interval_seconds


@pytest.mark.parametrize(
    ("text", "seconds"),
    [(">2m", 120), ("1h30m", 5400), ("1.5m", 90), ("1d", 86_400), ("500ms", 0), ("$interval", 0), ("", 0)],
)
def test_a_minimum_interval_is_read_in_seconds_and_anything_else_is_none(text, seconds):
    assert parse_interval_seconds(text) == seconds
