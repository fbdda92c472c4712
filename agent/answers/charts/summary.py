"""Writes the text alternative of a chart from its values."""

from __future__ import annotations

from datetime import timedelta
from statistics import median

from interlock.agent.answers.charts.model import Chart, ChartSeries

MARK_NAMES = {"onset": "Onset", "suspect": "Suspect change", "change": "Change", "alert": "Alert"}
_MAX_DESCRIBED_SERIES = 3


def summarize_chart(chart: Chart) -> str:
    """Describe the time range, the level of each series before and after the onset, and the marks."""
    step_note = f", per {chart.step_seconds} s" if chart.kind == "bars" else ""
    time_range = f"{chart.format_axis_time(chart.start)} to {chart.format_axis_time(chart.end)} UTC"
    sentences = [f"{chart.title}, {time_range}{step_note}."]
    sentences += (_describe_series(chart, series) for series in chart.series[:_MAX_DESCRIBED_SERIES])
    if omitted_count := len(chart.series[_MAX_DESCRIBED_SERIES:]):
        sentences.append(f"{omitted_count} more series.")
    if chart.limit is not None:
        sentences.append(f"The limit is {chart.format_value(chart.limit)}.")
    for mark in chart.marks:
        label = "" if mark.kind == "onset" else f": {mark.label}"
        sentences.append(f"{MARK_NAMES[mark.kind]} at {chart.format_axis_time(mark.at)}{label}.")
    return " ".join(sentences)


def _describe_series(chart: Chart, series: ChartSeries) -> str:
    points = [
        (chart.get_time(index), value) for index, value in enumerate(series.values) if value is not None
    ]
    if not points:
        return f"{series.name}: no data."
    peak_time, peak = max(points, key=lambda point: point[1])
    peak_text = f"highest {chart.format_value(peak)} at {chart.format_axis_time(peak_time)}"
    onset = next((mark.at for mark in chart.marks if mark.kind == "onset"), None)
    before = [value for at, value in points if onset and at + timedelta(seconds=chart.step_seconds) <= onset]
    after = [value for at, value in points if onset and at >= onset]
    if before and after:
        old_level, new_level = chart.format_value(median(before)), chart.format_value(median(after))
        return f"{series.name}: median {old_level} before the onset and {new_level} after it, {peak_text}."
    first_value, last_value = chart.format_value(points[0][1]), chart.format_value(points[-1][1])
    return f"{series.name}: first {first_value}, last {last_value}, {peak_text}."
