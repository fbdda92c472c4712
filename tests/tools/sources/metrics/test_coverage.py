"""A series says where it has no values, and a sample that is no finite number is named."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.metrics.coverage import SeriesCoverage
from interlock.tools.sources.metrics.report import Window, build_series_report, render_series_lines
from interlock.tools.sources.metrics.series import parse_query_answer

START = datetime(2026, 3, 2, 12, tzinfo=UTC)


def build_report(values, step=60):
    """Each value is that of one minute, and `-` is a missing sample."""
    times = [START + timedelta(minutes=minute) for minute in range(len(values))]
    samples = [[at.timestamp(), value] for at, value in zip(times, values, strict=True) if value != "-"]
    data = {"resultType": "matrix", "result": [{"metric": {"pod": "api"}, "values": samples}]}
    all_series = parse_query_answer(JsonView(data), ()).all_series
    window = Window(START if step else times[-1], times[-1], step)
    return build_series_report(all_series, "", title="", query="q", source="prod", window=window)


@pytest.mark.parametrize(
    ("values", "step", "coverage"),
    [
        ("7 7 7", 60, {}),
        ("7 7 -", 60, {"ends_at": "2026-03-02T12:01:00Z"}),
        ("7 NaN NaN", 60, {"ends_at": "2026-03-02T12:00:00Z", "non_finite_values": ("NaN",)}),
        ("- 7 7", 60, {"starts_at": "2026-03-02T12:01:00Z"}),
        (
            "7 - 7 - - 7",
            60,
            {"gap_count": 2, "longest_gap": ("2026-03-02T12:02:00Z", "2026-03-02T12:05:00Z")},
        ),
        ("7 7 7 -", 0, {}),
        ("7 7 7 - - -", 0, {"ends_at": "2026-03-02T12:02:00Z"}),
    ],
)
def test_a_series_says_where_values_are_missing(values, step, coverage):
    report = build_report(values.split(), step)
    assert report.series[0].coverage == SeriesCoverage(**coverage)
    assert (";" in render_series_lines(report)[0]) == bool(coverage)


def test_a_series_without_a_finite_sample_is_named():
    report = build_report(["+Inf", "+Inf"])
    assert (report.series, report.valueless_series) == ([], {"+Inf": ["pod=api"]})
    assert "pod=api" in render_series_lines(report)[0]
