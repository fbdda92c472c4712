"""A level or a time zone with an offset is understood."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from interlock.tools.sources.logs.lines import parse_log_line
from tests.tools.sources.logs.conftest import minutes_ago
from tests.tools.sources.logs.seeded_stores import STAND_INS, Written


@pytest.mark.parametrize(
    ("name", "level"), [("ERROR+4", "error"), ("WARN+1", "warn"), ("DEBUG-4", "debug"), ("note-4", "")]
)
def test_a_level_with_an_offset_is_that_level(name, level):
    assert parse_log_line(f'{{"level":"{name}","msg":"gone"}}').level == level


@pytest.mark.system
@pytest.mark.parametrize("kind", STAND_INS)
def test_a_store_finds_such_a_level_in_its_label(kind, serve, product):
    store = STAND_INS[kind](serve)
    store.write([Written(minutes_ago(5), "gone", "ERROR+4"), Written(minutes_ago(4), "served", "INFO+2")])
    search = product({"prod": dict(store.settings)}).call_tool("log_search", {"level": "error"})
    assert search.data["text"] == "gone"


@pytest.mark.parametrize(
    "layout", ["2027-01-09 12:00:00 {} up", "2027-01-09T12:00:00.000{}: up", "[09-Jan-2027 12:00:00 {}] up"]
)
@pytest.mark.parametrize(
    ("zone", "hours"),
    [("UTC+2", 2), ("GMT-3", -3), ("UTC+10", 10), ("UTC+5:30", 5.5), ("GMT+0545", 5.75), ("UTC", 0)],
)
def test_hours_after_utc_are_an_offset(layout, zone, hours):
    expected_time = datetime(2027, 1, 9, 12, tzinfo=UTC) - timedelta(hours=hours)
    assert parse_log_line(layout.format(zone)).at == expected_time
