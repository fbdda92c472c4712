"""Converts metric series to evidence.

Each series has formatted values that a sentence can cite, and points for a chart.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from pydantic import Field

from interlock.core.clock import format_time
from interlock.core.text.wording import format_name_list
from interlock.tools.sources.metrics.coverage import SeriesCoverage, measure_coverage
from interlock.tools.sources.metrics.series import Point, Series
from interlock.tools.sources.metrics.units import Unit, format_metric_value
from interlock.tools.typed_tool import ToolData

MAX_SERIES_LINES, MAX_SERIES_WITH_HISTORY = 100, 5
_MAX_VALUELESS_NAMES = 10
_LOOKBACK_SECONDS = {
    "15 minutes": 900,
    "1 hour": 3600,
    "3 hours": 10_800,
    "12 hours": 43_200,
    "1 day": 86_400,
    "7 days": 604_800,
}


@dataclass(frozen=True)
class Window:
    """The time that a query covers: one instant, or the range from `start` to `end` if `step` is set."""

    start: datetime
    end: datetime
    step: int = 0


class SeriesRow(ToolData):
    """One series. `earlier` holds values by the time before the end. A point is a Unix time and a value."""

    name: str = ""
    labels: dict[str, str] = Field(default_factory=dict)
    last: str = ""
    lowest: str = ""
    highest: str = ""
    highest_at: str = ""
    earlier: dict[str, str] = Field(default_factory=dict)
    points: tuple[Point, ...] = ()
    coverage: SeriesCoverage = Field(default_factory=SeriesCoverage)


class MetricReport(ToolData):
    """The data of `metrics_query`. `step` is 0 for an instant query.

    `valueless_series` names the series without a finite sample, by what they have instead, such as `NaN`.
    """

    title: str = ""
    unit: Unit = ""
    query: str = ""
    source: str = ""
    start: str = ""
    end: str = ""
    step: int = 0
    series: list[SeriesRow] = Field(default_factory=list)
    valueless_series: dict[str, list[str]] = Field(default_factory=dict)


class MeasurementReport(MetricReport):
    """The data of `metrics_measure`."""

    question: str = ""
    exporter: str = ""
    value: str = ""
    statements: list[str] = Field(default_factory=list)


def build_series_report(
    series: Sequence[Series],
    unit: Unit,
    *,
    title: str,
    query: str,
    source: str,
    window: Window,
    unlabelled_name: str = "",
) -> MetricReport:
    """Build the evidence data for the series, ordered by their newest value, highest first.

    `unlabelled_name` names a series without labels.
    """
    measured_series = [time_series for time_series in series if time_series.points]
    ranked = sorted(measured_series, key=lambda time_series: -time_series.latest_value)
    valueless_series: dict[str, list[str]] = {}
    for time_series in series:
        if not time_series.points:
            sample_text = " and ".join(time_series.non_finite_values)
            valueless_series.setdefault(sample_text, []).append(time_series.name)
    return MetricReport(
        title=title,
        unit=unit,
        query=query,
        source=source,
        start=format_time(window.start),
        end=format_time(window.end),
        step=window.step,
        series=[_build_series_row(time_series, unit, unlabelled_name, window) for time_series in ranked],
        valueless_series=valueless_series,
    )


def _build_series_row(series: Series, unit: Unit, unlabelled_name: str, window: Window) -> SeriesRow:
    highest_point = max(series.points, key=lambda point: point[1])
    return SeriesRow(
        name=series.name if series.labels else unlabelled_name or series.name,
        labels=dict(series.labels),
        last=format_metric_value(series.latest_value, unit),
        lowest=format_metric_value(min(value for _, value in series.points), unit),
        highest=format_metric_value(highest_point[1], unit),
        highest_at=format_time(datetime.fromtimestamp(highest_point[0], UTC)),
        earlier=_sample_earlier_values(series, unit, window),
        points=series.points,
        coverage=measure_coverage(series, window.start, window.end, window.step),
    )


def _sample_earlier_values(series: Series, unit: Unit, window: Window) -> dict[str, str]:
    """Return the formatted values at the times in `_LOOKBACK_SECONDS` before the window's end.

    A value is included only if a point is within half a step, and within a tenth of the lookback, of that
    time. An instant query has no earlier values.
    """
    values: dict[str, str] = {}
    for lookback, seconds in _LOOKBACK_SECONDS.items():
        target_time = window.end.timestamp() - seconds
        distance, value = min((abs(at - target_time), value) for at, value in series.points)
        if window.step and distance <= min(window.step / 2, seconds / 10):
            values[lookback] = format_metric_value(value, unit)
    return values


def render_series_lines(report: MetricReport) -> list[str]:
    """Render a report as lines: the series, their earlier values, the time, the source and the query.

    At most `MAX_SERIES_LINES` series are listed, and `MAX_SERIES_WITH_HISTORY` with their earlier values.
    """
    rows = report.series
    lines = [_format_series_line(row) for row in rows[:MAX_SERIES_LINES]]
    if len(rows) > MAX_SERIES_LINES:
        lines.append(f"{len(rows) - MAX_SERIES_LINES} more series")
    lines += describe_valueless_series(report)
    if not lines:
        lines.append("no series: nothing matches the query at that time")
    lines += [
        f"{row.name}, before the end: "
        + ", ".join(f"{lookback} earlier {value}" for lookback, value in earlier.items())
        for row in rows[:MAX_SERIES_WITH_HISTORY]
        if (earlier := row.earlier)
    ]
    step = report.step
    range_text = f"from {report.start} to {report.end}, every {step} seconds"
    time_text = range_text if step else f"at {report.end}"
    return [
        *lines,
        f"measured {time_text} by {report.source}",
        f"query: {report.query}",
    ]


def describe_valueless_series(report: MetricReport) -> list[str]:
    return [
        f"{len(names)} series with only {sample_text}, which is no finite number: "
        + format_name_list(names, _MAX_VALUELESS_NAMES)
        for sample_text, names in report.valueless_series.items()
    ]


def _format_series_line(row: SeriesRow) -> str:
    is_single_point = len(row.points) < 2
    range_text = f", lowest {row.lowest}, highest {row.highest} at {row.highest_at}"
    values_text = f"{row.name}: {row.last}{'' if is_single_point else range_text}"
    return "; ".join([values_text, *row.coverage.list_remarks()])
