"""Defines the charts of an answer, in a form that every surface can draw.

A chart holds values from evidence at equal time steps. No model writes any of it.
"""

from __future__ import annotations

from datetime import datetime, timedelta
from math import ceil
from typing import Literal

from interlock.core.strict_model import StrictModel
from interlock.tools.sources.metrics.units import Unit, format_metric_value

MarkKind = Literal["onset", "suspect", "change", "alert"]


class ChartSeries(StrictModel):
    """One value for each time step of the chart. None means that there is no data, which is not zero."""

    name: str
    values: tuple[float | None, ...]
    is_problem: bool = False
    """Whether the series counts errors, so that a surface can use its warning colour."""


class ChartMark(StrictModel):
    """An event on the time axis. `suspect` is the change that the answer names or that is nearest to the onset."""

    kind: MarkKind
    at: datetime
    label: str

    @property
    def sort_key(self) -> tuple[datetime, bool]:
        """Time order, with a change before an onset of the same time."""
        return self.at, self.kind in ("onset", "alert")


class Chart(StrictModel):
    """Series over time. `summary` is the text alternative, and `evidence` has the display ids of the sources.

    The value with index `i` belongs to `start + i * step_seconds`. Bars are counts in that step, and stack.
    """

    kind: Literal["line", "bars"]
    title: str
    unit: Unit = ""
    start: datetime
    step_seconds: int
    series: tuple[ChartSeries, ...]
    marks: tuple[ChartMark, ...] = ()
    limit: float | None = None
    summary: str = ""
    evidence: tuple[str, ...] = ()

    @property
    def point_count(self) -> int:
        return len(self.series[0].values)

    @property
    def end(self) -> datetime:
        """The end of the last time step."""
        return self.get_time(self.point_count)

    def get_time(self, index: int) -> datetime:
        return self.start + timedelta(seconds=index * self.step_seconds)

    def format_axis_time(self, at: datetime) -> str:
        return f"{at:%H:%M}" if self.end - self.start < timedelta(hours=20) else f"{at:%d %b %H:%M}"

    def format_value(self, value: float | None) -> str:
        return "no data" if value is None else format_metric_value(value, self.unit)

    def downsample(self, max_points: int) -> Chart:
        """Return a chart with at most `max_points` steps. Counts are added up, and lines keep their peaks."""
        factor = ceil(self.point_count / max_points)
        if factor <= 1:
            return self
        padding = 0
        if self.kind == "line" and self.limit is not None:
            # The newest value gets a step of its own. Otherwise a peak would hide a return below the limit.
            factor = ceil((self.point_count - 1) / (max_points - 1))
            padding = -(self.point_count - 1) % factor
        merged_series = tuple(
            series.model_copy(
                update={"values": self._merge_values((None,) * padding + series.values, factor)}
            )
            for series in self.series
        )
        start = self.get_time(-padding)
        return self.model_copy(
            update={"series": merged_series, "start": start, "step_seconds": self.step_seconds * factor}
        )

    def _merge_values(self, values: tuple[float | None, ...], factor: int) -> tuple[float | None, ...]:
        merged_values: list[float | None] = []
        for first_index in range(0, len(values), factor):
            known_values = [
                value for value in values[first_index : first_index + factor] if value is not None
            ]
            if not known_values:
                merged_values.append(None)
            else:
                merged_values.append(sum(known_values) if self.kind == "bars" else max(known_values))
        return tuple(merged_values)
