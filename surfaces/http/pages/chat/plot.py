"""Draws charts as SVG lanes on one time axis, with the onset, changes and alerts marked across them.

Positions are percentages, so a plot fits any width without a script and its text keeps its size. `plots.js` adds
hover and zoom. No element has a `style` attribute, which the content security policy forbids.

The arrow keys read the values of a focused chart, and `+`, `-` and `0` zoom.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import groupby
from math import ceil, floor, log10

from interlock.agent.answers.charts.model import Chart, ChartMark, ChartSeries
from interlock.agent.answers.charts.summary import MARK_NAMES
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, join_html, render_tag

_WIDTH, _HEIGHT = 1000, 100
"""The coordinates of the data layer, which is stretched to the size of its lane."""
_TICK_STEPS = (10, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400, 604_800)
_MAX_TICKS, _COLOUR_COUNT = 8, 6
_ZOOM_BUTTONS = (("in", "+", "Zoom in"), ("out", "−", "Zoom out"), ("reset", "Reset", "Reset the zoom"))


@dataclass(frozen=True)
class _TimeAxis:
    start: float
    end: float

    def locate(self, at: float) -> float:
        """Return the position of a time, from 0 to 1."""
        return (at - self.start) / (self.end - self.start)

    def format_percentage(self, at: float) -> str:
        return f"{100 * self.locate(at):.2f}%"


def render_plots(
    charts: Sequence[Chart],
    render_sources: Callable[[Chart], Html] = lambda _: EMPTY_HTML,
    extra_marks: Sequence[ChartMark] = (),
) -> Html:
    """Render the charts. Those that overlap the first one in time share its axis."""
    if not charts:
        return EMPTY_HTML
    lanes = [chart for chart in charts if chart.start < charts[0].end and charts[0].start < chart.end]
    other_charts = [chart for chart in charts if chart not in lanes]
    return _render_plot(lanes, render_sources, extra_marks) + render_plots(other_charts, render_sources)


def _render_plot(
    charts: Sequence[Chart], render_sources: Callable[[Chart], Html], extra_marks: Sequence[ChartMark]
) -> Html:
    start, end = min(chart.start for chart in charts), max(chart.end for chart in charts)
    axis = _TimeAxis(start.timestamp(), end.timestamp())
    marks = _merge_marks([*(mark for chart in charts for mark in chart.marks), *extra_marks], start, end)
    lanes = (
        _render_lane(chart, axis, marks, render_sources(chart), is_first=not index)
        for index, chart in enumerate(charts)
    )
    buttons = (
        render_tag("button", text, type="button", data_zoom=action, aria_label=label)
        for action, text, label in _ZOOM_BUTTONS
    )
    return render_tag(
        "figure",
        *lanes,
        render_tag("svg", *_render_time_ticks(axis), class_="axis", aria_hidden="true"),
        render_tag(
            "figcaption",
            _render_mark_list(marks),
            render_tag(
                "p", render_tag("span", "UTC"), render_tag("span", *buttons, class_="zoom"), class_="scale"
            ),
        ),
        class_="plot",
        data_start=f"{axis.start:.0f}",
        data_end=f"{axis.end:.0f}",
    )


def _merge_marks(marks: Sequence[ChartMark], start: datetime, end: datetime) -> list[ChartMark]:
    """Return the marks in the time range, in time order and without repeats."""
    distinct_marks: dict[tuple[str, int], ChartMark] = {}
    for mark in marks:
        if start <= mark.at <= end:
            distinct_marks.setdefault((mark.label, int(mark.at.timestamp())), mark)
    return sorted(distinct_marks.values(), key=lambda mark: mark.sort_key)


def _render_lane(
    chart: Chart, axis: _TimeAxis, marks: Sequence[ChartMark], sources: Html, *, is_first: bool
) -> Html:
    low, high = _choose_value_range(chart)

    def locate_value(value: float) -> float:
        return _HEIGHT * (high - value) / (high - low)

    shapes = (
        _render_bars(chart, axis, locate_value)
        if chart.kind == "bars"
        else _render_lines(chart, axis, locate_value)
    )
    data_layer = render_tag(
        "svg", *shapes, viewBox=f"0 0 {_WIDTH} {_HEIGHT}", preserveAspectRatio="none", class_="data"
    )
    grid_values = (low, (low + high) / 2, high) if is_first else (low, high)
    grid = (
        _render_level(locate_value(value), "grid")
        + render_tag(
            "text", _format_axis_value(chart, value), x="-8", y=f"{locate_value(value):.1f}%", class_="value"
        )
        for value in grid_values
    )
    limit = None
    if chart.limit is not None:
        limit_y = locate_value(chart.limit)
        limit = _render_level(limit_y, "limit") + render_tag(
            "text", "limit", x="4", y=f"{limit_y:.1f}%", class_="limit"
        )
    canvas = render_tag(
        "svg",
        *grid,
        limit,
        data_layer,
        *_render_marks(marks, axis, has_labels=is_first),
        class_="canvas",
        role="img",
        aria_label=chart.summary or chart.title,
        tabindex="0",
    )
    step_note = (
        render_tag("small", f"per {_format_step(chart.step_seconds)}") if chart.kind == "bars" else None
    )
    return render_tag(
        "div",
        render_tag(
            "p", render_tag("b", chart.title), step_note, sources, _render_legend(chart), class_="title"
        ),
        canvas,
        class_="lane flagged" if is_first and marks else "lane",
        data_points=_serialize_points(chart),
    )


def _serialize_points(chart: Chart) -> str:
    """Return what the hover shows: the formatted values, so that the script formats none."""
    series = [[line.name, [chart.format_value(value) for value in line.values]] for line in chart.series]
    points = {
        "start": chart.start.timestamp(),
        "step": chart.step_seconds,
        "series": series,
        "colours": [_choose_colour_class(chart, index) for index in range(len(series))],
    }
    return json.dumps(points, separators=(",", ":"))


def _choose_value_range(chart: Chart) -> tuple[float, float]:
    """Return a range with round ends that includes zero, every value and the limit."""
    if chart.kind == "bars":
        values = [
            sum(filter(None, column)) for column in zip(*(line.values for line in chart.series), strict=True)
        ]
    else:
        values = [value for line in chart.series for value in line.values if value is not None]
    high = _round_up(max([0, chart.limit or 0, *values]), chart)
    low = -_round_up(-min([0, *values]), chart)
    if chart.unit == "count":
        high += high % 2  # the middle line is a whole number too
    return low, high if high > low else 1


def _round_up(value: float, chart: Chart) -> float:
    if value <= 0:
        return 0
    if chart.unit == "bytes":
        return float(2 ** ceil(log10(value) / log10(2)))
    magnitude = 10.0 ** floor(log10(value))
    return (
        next(factor for factor in (1, 1.2, 1.6, 2, 3, 4, 5, 6, 8, 10) if factor * magnitude >= value * 0.9999)
        * magnitude
    )


def _format_axis_value(chart: Chart, value: float) -> str:
    return chart.format_value(value).replace(" a second", "/s").replace(" an hour", "/h")


def _choose_colour_class(chart: Chart, index: int) -> str:
    if chart.series[index].is_problem:
        return "problem"
    return "muted" if chart.series[0].is_problem else f"series{index % _COLOUR_COUNT}"


def _render_lines(chart: Chart, axis: _TimeAxis, locate_value: Callable[[float], float]) -> Iterator[Html]:
    for series_index, series in enumerate(chart.series):
        outline, area = [], []
        for run in _split_at_gaps(series):
            xs = [
                _WIDTH * axis.locate(chart.get_time(index).timestamp() + chart.step_seconds / 2)
                for index, _ in run
            ]
            points = " ".join(
                f"{x:.1f},{locate_value(value):.1f}" for x, (_, value) in zip(xs, run, strict=True)
            )
            outline.append(f"M{points}h0.01")  # the last part makes a single value a dot
            area.append(f"M{xs[0]:.1f},{locate_value(0):.1f} {points}V{locate_value(0):.1f}Z")
        colour = _choose_colour_class(chart, series_index)
        if len(chart.series) == 1:
            yield render_tag("path", d="".join(area), class_=f"area {colour}")
        yield render_tag("path", d="".join(outline), class_=f"line {colour}")


def _split_at_gaps(series: ChartSeries) -> Iterator[list[tuple[int, float]]]:
    """Yield each run of values with their indexes. A line across a gap would show values that nobody measured."""
    for _, run in groupby(enumerate(series.values), key=lambda point: point[1] is None):
        if points := [(index, value) for index, value in run if value is not None]:
            yield points


def _render_bars(chart: Chart, axis: _TimeAxis, locate_value: Callable[[float], float]) -> Iterator[Html]:
    slot_width = _WIDTH * chart.step_seconds / (axis.end - axis.start)
    totals = [0.0] * chart.point_count
    for series_index, series in enumerate(chart.series):
        bars = []
        for index, value in enumerate(series.values):
            if value:
                left = _WIDTH * axis.locate(chart.get_time(index).timestamp()) + 0.1 * slot_width
                bottom, top = locate_value(totals[index]), locate_value(totals[index] + value)
                bars.append(f"M{left:.1f},{bottom:.1f}V{top:.1f}h{0.8 * slot_width:.1f}V{bottom:.1f}Z")
                totals[index] += value
        yield render_tag("path", d="".join(bars), class_=f"bars {_choose_colour_class(chart, series_index)}")


def _render_level(y: float, css_class: str) -> Html:
    return render_tag("line", x1="0", x2="100%", y1=f"{y:.1f}%", y2=f"{y:.1f}%", class_=css_class)


def _render_marks(marks: Sequence[ChartMark], axis: _TimeAxis, *, has_labels: bool) -> list[Html]:
    """Render a vertical line for each mark. Above the first lane, its number refers to the list of marks."""
    previous_position, row = -1.0, 0
    lower_row: list[Html] = []
    upper_row: list[Html] = []
    for number, mark in enumerate(marks, 1):
        at = mark.at.timestamp()
        row = (row + 1) % 2 if axis.locate(at) - previous_position < 0.07 else 0
        previous_position, flag_y = axis.locate(at), -12 - 20 * row
        flag = render_tag("circle", cy=str(flag_y), r="9") + render_tag("text", str(number), y=str(flag_y))
        element = render_tag(
            "svg",
            render_tag("line", y1=str(flag_y) if has_labels else "0", y2="100%"),
            flag if has_labels else None,
            x=axis.format_percentage(at),
            class_=f"event {mark.kind}-mark",
            data_at=f"{at:.0f}",
        )
        (upper_row if row else lower_row).append(element)
    # The lines of the upper row must pass behind the numbers of the lower row.
    return [*upper_row, *lower_row]


def _render_mark_list(marks: Sequence[ChartMark]) -> Html:
    rows = [
        render_tag(
            "li",
            render_tag("i", str(number), aria_hidden="true"),
            render_tag("span", f"{mark.at:%H:%M:%S}", class_="at"),
            render_tag(
                "span",
                render_tag("b", MARK_NAMES[mark.kind]),
                None if mark.kind == "onset" else f" {mark.label}",
            ),
            class_=f"{mark.kind}-mark",
        )
        for number, mark in enumerate(marks, 1)
    ]
    return render_tag("ol", *rows, class_="events") if rows else EMPTY_HTML


def _render_legend(chart: Chart) -> Html:
    if len(chart.series) == 1 and not chart.series[0].is_problem:
        return EMPTY_HTML
    keys = (
        render_tag("span", render_tag("i", class_=_choose_colour_class(chart, index)), series.name)
        for index, series in enumerate(chart.series)
    )
    return render_tag("span", join_html(keys), class_="legend")


def _render_time_ticks(axis: _TimeAxis) -> Iterator[Html]:
    """Yield labels at round times. A narrow screen hides every other one."""
    span = axis.end - axis.start
    step = next((step for step in _TICK_STEPS if span / step <= _MAX_TICKS), ceil(span / _MAX_TICKS))
    time_format = "%H:%M:%S" if step < 60 else "%H:%M"
    for at in range(ceil(axis.start / step) * step, int(axis.end), step):
        time = datetime.fromtimestamp(at, UTC)
        label = (
            f"{time:%d %b}"
            if (at % 86_400 == 0 and step >= 3600) or step >= 86_400
            else f"{time:{time_format}}"
        )
        if axis.locate(at) < 0.97:
            yield render_tag("text", label, x=axis.format_percentage(at), y="15")


def _format_step(seconds: int) -> str:
    return f"{seconds // 60} min" if seconds % 60 == 0 else f"{seconds} s"
