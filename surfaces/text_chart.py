"""Draws an answer's chart with characters of equal width. It can be read without colour.

Bars stack, with the problem series solid and the others shaded. Of several lines, the first problem series is drawn
large and the others as one row each, on the same scale. A gap stays blank, because no data is not zero.
"""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.answers.charts.model import Chart, ChartMark, ChartSeries
from interlock.agent.answers.charts.summary import MARK_NAMES
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import shorten_with_ellipsis

SOLID_BLOCKS = "▁▂▃▄▅▆▇█"
_SHADES = "░▒"
_LIMIT_CHARACTER = "╌"
_MARK_SYMBOLS = {"change": "◇", "alert": "!", "suspect": "◆", "onset": "▲"}
"""In the order in which they are drawn, so that the later one wins a shared column."""
_MIN_RANGE = 1e-300  # dividing by less overflows
_MAX_SMALL_SERIES, _MAX_LISTED_MARKS, _MAX_COLUMNS_PER_POINT = 3, 4, 4


def render_text_chart(chart: Chart, width: int, height: int = 6) -> list[str]:
    """Return the rows of the chart, with its title, axes and legend. No row is longer than `width`."""
    if not chart.series or not chart.point_count:
        return []
    chart = chart.downsample(max(width - 14, 5))
    ordered_series = sorted(chart.series, key=lambda series: not series.is_problem)
    large_series = ordered_series if chart.kind == "bars" else ordered_series[:1]
    bottom, top = _find_value_range(chart)
    labels = [chart.format_value(top), *[""] * (height - 2), chart.format_value(bottom)]
    margin = max(map(len, labels))
    repeat = max(min((width - margin - 2) // chart.point_count, _MAX_COLUMNS_PER_POINT), 1)
    columns = [
        _draw_column([series.values[index] for series in large_series], large_series, bottom, top, height)
        for index in range(chart.point_count)
    ]
    plot_rows = ["".join(column[level] * repeat for column in columns) for level in reversed(range(height))]
    if chart.limit is not None:
        limit_row = height - 1 - min(int((chart.limit - bottom) / (top - bottom) * height), height - 1)
        plot_rows[limit_row] = plot_rows[limit_row].replace(" ", _LIMIT_CHARACTER)
    plot_width, indent = chart.point_count * repeat, " " * (margin + 2)
    rows = [
        _format_title(chart, width),
        *(
            f"{label:>{margin}} {'┤' if label else '│'}{row}"
            for label, row in zip(labels, plot_rows, strict=True)
        ),
        f"{'':>{margin}} └{_draw_time_axis(chart, plot_width)}",
        indent + _format_time_labels(chart, plot_width),
        *_format_series_legend(chart, large_series, width),
    ]
    small_series = ordered_series[len(large_series) :]
    for series in small_series[:_MAX_SMALL_SERIES]:
        cells = (_draw_column([value], [series], bottom, top, 1) * repeat for value in series.values)
        rows += [f"{series.name}:", indent + "".join(cells)]
    if omitted_series := small_series[_MAX_SMALL_SERIES:]:
        rows.append(f"and {len(omitted_series)} more series")
    rows += format_mark_legend(chart)
    return [
        shorten_with_ellipsis(escape_invisible_chars(row.rstrip(), multiline=False), width) for row in rows
    ]


def _find_value_range(chart: Chart) -> tuple[float, float]:
    if chart.kind == "bars":
        steps = zip(*(series.values for series in chart.series), strict=True)
        values = [sum(value or 0 for value in step) for step in steps]
    else:
        values = [value for series in chart.series for value in series.values if value is not None]
    bottom, top = min(0, *values, 0), max(0, *values, chart.limit or 0)
    return bottom, top if top - bottom > _MIN_RANGE else bottom + 1


def _draw_column(
    values: Sequence[float | None],
    stacked_series: Sequence[ChartSeries],
    bottom: float,
    top: float,
    height: int,
) -> str:
    """Return the cells of one time step from the bottom up. The first series has eight levels in a cell."""
    if all(value is None for value in values):
        return " " * height
    eighths_per_unit = height * len(SOLID_BLOCKS) / (top - bottom)
    solid_count = max(sum(series.is_problem for series in stacked_series), 1)
    total = sum(value or 0 for value in values[:solid_count]) - bottom
    # A measured value is always visible, so that it differs from a gap.
    eighths = max(round(total * eighths_per_unit), 1 if total or len(values) == solid_count else 0)
    full_count, remainder = divmod(eighths, len(SOLID_BLOCKS))
    cells = SOLID_BLOCKS[-1] * full_count + (SOLID_BLOCKS[remainder - 1] if remainder else "")
    for index, value in enumerate(values[solid_count:]):
        total += value or 0
        if value:
            cells = cells.ljust(
                max(round(total * eighths_per_unit / len(SOLID_BLOCKS)), 1), _get_shade(index)
            )
    return cells.ljust(height)[:height]


def _get_shade(index: int) -> str:
    return _SHADES[min(index, len(_SHADES) - 1)]


def _format_title(chart: Chart, width: int) -> str:
    step_note = f", per {chart.step_seconds} s" if chart.kind == "bars" else ""
    citation = f" [{', '.join(chart.evidence)}]" if chart.evidence else ""
    suffix = step_note + citation
    return shorten_with_ellipsis(chart.title, max(width - len(suffix), 10)) + suffix


def _draw_time_axis(chart: Chart, plot_width: int) -> str:
    cells = ["─"] * plot_width
    drawn_kinds: dict[int, str] = {}
    for kind, symbol in _MARK_SYMBOLS.items():
        for mark in chart.marks:
            if mark.kind == kind and chart.start <= mark.at <= chart.end:
                column = min(
                    int((mark.at - chart.start) / (chart.end - chart.start) * plot_width), plot_width - 1
                )
                if drawn_kinds.get(column) == "suspect" and kind == "onset" and column:
                    cells[column - 1] = cells[column]
                cells[column], drawn_kinds[column] = symbol, kind
    return "".join(cells)


def _format_time_labels(chart: Chart, plot_width: int) -> str:
    start_label, end_label = chart.format_axis_time(chart.start), f"{chart.format_axis_time(chart.end)} UTC"
    return f"{start_label} {end_label:>{max(plot_width - len(start_label) - 1, 0)}}"


def _format_series_legend(chart: Chart, stacked_series: Sequence[ChartSeries], width: int) -> list[str]:
    solid_count = max(sum(series.is_problem for series in stacked_series), 1)
    entries = [f"{SOLID_BLOCKS[-1]} {series.name}" for series in stacked_series[:solid_count]]
    entries += [
        f"{_get_shade(index)} {series.name}" for index, series in enumerate(stacked_series[solid_count:])
    ]
    if chart.limit is not None:
        entries.append(f"{_LIMIT_CHARACTER} limit {chart.format_value(chart.limit)}")
    one_row = "   ".join(entries)
    return [one_row] if len(one_row) <= width else entries


def format_mark_legend(chart: Chart) -> list[str]:
    """List the onset and the suspect change, then other marks while there is room, in the order of time."""
    important_first = sorted(chart.marks, key=lambda mark: mark.kind not in ("onset", "suspect"))
    rows = [
        _format_mark(chart, mark)
        for mark in sorted(important_first[:_MAX_LISTED_MARKS], key=lambda mark: mark.at)
    ]
    if omitted_marks := important_first[_MAX_LISTED_MARKS:]:
        rows.append(f"and {len(omitted_marks)} more marks")
    return rows


def _format_mark(chart: Chart, mark: ChartMark) -> str:
    label = "" if mark.kind == "onset" else f": {mark.label}"
    return f"{_MARK_SYMBOLS[mark.kind]} {chart.format_axis_time(mark.at)} {MARK_NAMES[mark.kind]}{label}"
