"""A chart as characters."""

from datetime import UTC, datetime, timedelta

from hypothesis import example, given, settings
from hypothesis import strategies as st

from interlock.agent.answers.charts.model import Chart, ChartMark, ChartSeries
from interlock.surfaces.text_chart import render_text_chart

START = datetime(2026, 3, 2, 10, 0, tzinfo=UTC)


def test_it_shows_values_gaps_the_limit_and_the_marks():
    chart = Chart(
        kind="line",
        title="Queue depth",
        start=START,
        step_seconds=60,
        series=(ChartSeries(name="orders", values=(0, 10, None, 30)),),
        marks=(ChartMark(kind="suspect", at=START + timedelta(minutes=1), label="rollout\x1b[2J"),),
        limit=40,
        evidence=("E3",),
    )
    assert render_text_chart(chart, 60, height=4) == [
        "Queue depth [E3]",
        "40 ┤╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌",
        "   │            ████",
        "   │            ████",
        " 0 ┤▁▁▁▁████    ████",
        "   └────◆───────────",
        "    10:00  10:04 UTC",
        "█ orders   ╌ limit 40",
        "◆ 10:01 Suspect change: rollout[U+001B][2J",
    ]


@settings(max_examples=30, derandomize=True, deadline=None)
@given(
    kind=st.sampled_from(["line", "bars"]),
    values=st.lists(st.none() | st.floats(-1e12, 1e12), min_size=1, max_size=150),
    series_count=st.integers(1, 6),
    width=st.integers(20, 140),
)
@example(kind="line", values=[2.2e-308], series_count=1, width=20)
@example(kind="line", values=[-2.2e-308], series_count=1, width=20)
def test_any_chart_fits_the_width(kind, values, series_count, width):
    series = tuple(ChartSeries(name=f"pod-{number}", values=tuple(values)) for number in range(series_count))
    chart = Chart(kind=kind, title="t" * 200, start=START, step_seconds=60, series=series)
    assert max(map(len, render_text_chart(chart, width))) <= width
