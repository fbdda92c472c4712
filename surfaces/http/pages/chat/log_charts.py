"""Plots an excerpt of a log: its number of lines, or a number from a cited line across all similar lines.

Lines are similar if they differ only in their numbers. Only numbers with a unit are plotted, because ids and
codes are not measurements.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import pairwise
from math import ceil

from interlock.agent.answers.charts.model import Chart, ChartSeries
from interlock.surfaces.http.pages.chat.excerpt import ExcerptRow
from interlock.surfaces.http.pages.chat.plot import render_plots
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html
from interlock.surfaces.http.pages.times import format_utc_time

MIN_READINGS = 4
MIN_LINES = 8
_MAX_STEPS = 40
_NUMBER_PATTERN = re.compile(r"(?<![\w.])-?\d+(?:\.\d+)?")
_UNIT_PATTERN = re.compile(r" ?(?:%|[KMGT]i?B\b|bytes\b|ms\b|s\b)")


@dataclass(frozen=True)
class Reading:
    """A value from a log line, with its time. `label` is the value as written, with its unit."""

    at: datetime
    value: float
    label: str


def render_log_value_chart(rows: Sequence[ExcerptRow]) -> Html:
    """Render the chart for the first cited line with a value that changes over time.

    Render nothing if there is no such line.
    """
    for row in rows:
        readings = _extract_similar_line_readings(row, rows) if row.marked and row.at else []
        if readings:
            return _render_readings_chart(readings)
    return EMPTY_HTML


def _extract_similar_line_readings(cited_row: ExcerptRow, rows: Sequence[ExcerptRow]) -> list[Reading]:
    """Return the readings of the lines that differ from the cited line only in their numbers.

    Use the first number with a unit whose value changes. The list is empty if there is no such number, there
    are fewer than `MIN_READINGS` lines, or no time passes from the first line to the last.
    """
    line_template = _NUMBER_PATTERN.sub("#", cited_row.text)
    similar_rows = [
        (row, row.at, list(_NUMBER_PATTERN.finditer(row.text)))
        for row in rows
        if row.at and _NUMBER_PATTERN.sub("#", row.text) == line_template
    ]
    for index, number in enumerate(_NUMBER_PATTERN.finditer(cited_row.text)):
        unit = _UNIT_PATTERN.match(cited_row.text, number.end())
        if unit is None:
            continue
        readings = [
            Reading(at, float(numbers[index].group()), numbers[index].group() + unit.group())
            for row, at, numbers in similar_rows
        ]
        if (
            len(readings) >= MIN_READINGS
            and len({reading.value for reading in readings}) > 1
            and readings[0].at < readings[-1].at
        ):
            return readings
    return []


def _render_readings_chart(readings: Sequence[Reading]) -> Html:
    first = readings[0]
    last = readings[-1]
    highest = max(readings, key=lambda reading: reading.value)
    title = (
        f"In lines like the cited one: {first.label} at {format_utc_time(first.at, last.at)}, {last.label} at"
        f" {format_utc_time(last.at, last.at)}"
    )
    if highest.value not in (first.value, last.value):
        title += f", at most {highest.label} in between"
    times = sorted(reading.at for reading in readings)
    # Three of four pauses fit into one step, so the line is broken only where the log was unusually quiet.
    pauses = sorted((later - earlier).total_seconds() for earlier, later in pairwise(times))
    step = max(ceil(pauses[(len(pauses) - 1) * 3 // 4]), _choose_step(times))
    peaks = {
        _find_step_index(reading.at, times[0], step): reading.value
        for reading in sorted(readings, key=lambda reading: reading.value)
    }
    series = ChartSeries(name="value", values=tuple(map(peaks.get, range(max(peaks) + 1))))
    return render_plots(
        [Chart(kind="line", title=title, start=times[0], step_seconds=step, series=(series,))]
    )


def render_log_histogram(rows: Sequence[ExcerptRow]) -> Html:
    """Render the number of lines over time, or nothing if they are too few or too close to show a shape."""
    times = sorted(row.at for row in rows if row.at)
    if len(times) < MIN_LINES or (times[-1] - times[0]).total_seconds() < _MAX_STEPS:
        return EMPTY_HTML
    step = _choose_step(times)
    counts = Counter((row.marked, _find_step_index(row.at, times[0], step)) for row in rows if row.at)
    indexes = range(_find_step_index(times[-1], times[0], step) + 1)
    series = tuple(
        ChartSeries(
            name=name, values=tuple(counts[is_cited, index] for index in indexes), is_problem=is_cited
        )
        for name, is_cited in (("cited lines", True), ("other lines", False))
    )
    title = f"{len(times)} lines"
    return render_plots(
        [Chart(kind="bars", title=title, unit="count", start=times[0], step_seconds=step, series=series)]
    )


def _choose_step(sorted_times: Sequence[datetime]) -> int:
    return ceil((sorted_times[-1] - sorted_times[0]).total_seconds() / _MAX_STEPS)


def _find_step_index(at: datetime, start: datetime, step: int) -> int:
    return int((at - start).total_seconds()) // step
