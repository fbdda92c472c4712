"""Finds the times of a window at which a series has no value, so that its last value is not taken for the current one."""

from __future__ import annotations

from datetime import UTC, datetime
from itertools import pairwise
from statistics import median

from interlock.core.clock import format_time
from interlock.core.text.wording import format_count
from interlock.tools.sources.metrics.series import Series
from interlock.tools.typed_tool import ToolData

_ROUNDING_SECONDS = 0.01
"""A store rounds its times to milliseconds."""


class SeriesCoverage(ToolData):
    """Each time is empty unless values are missing there. A gap is named by the values before and after it."""

    starts_at: str = ""
    ends_at: str = ""
    gap_count: int = 0
    longest_gap: tuple[str, str] | None = None
    non_finite_values: tuple[str, ...] = ()

    def list_remarks(self) -> list[str]:
        remarks = []
        if self.ends_at:
            remarks.append(f"no value after {self.ends_at}")
        if self.starts_at:
            remarks.append(f"no value before {self.starts_at}")
        if self.longest_gap:
            gap_start, gap_end = self.longest_gap
            remarks.append(
                f"{format_count(self.gap_count, 'gap')}, the longest from {gap_start} to {gap_end}"
            )
        if self.non_finite_values:
            remarks.append(f"its {' and '.join(self.non_finite_values)} samples count as no value")
        return remarks


def measure_coverage(series: Series, start: datetime, end: datetime, step: int) -> SeriesCoverage:
    """`step` is 0 for an instant query, which returns the raw samples of a selector such as `up[1h]`."""
    times = [at for at, _ in series.points]
    neighbours = list(pairwise(times))
    if not (step or neighbours):
        return SeriesCoverage(non_finite_values=series.non_finite_values)
    # Scrapes are not exactly regular, so raw samples get twice their usual distance.
    interval = step or 2 * median(later - earlier for earlier, later in neighbours)
    gaps = [(earlier, later) for earlier, later in neighbours if later - earlier > 1.5 * interval]
    longest_gap = None
    if gaps:
        gap_start, gap_end = max(gaps, key=lambda gap: gap[1] - gap[0])
        longest_gap = (_format_unix_time(gap_start), _format_unix_time(gap_end))
    starts_late = times[0] - start.timestamp() > interval - _ROUNDING_SECONDS
    ends_early = end.timestamp() - times[-1] > interval - _ROUNDING_SECONDS
    return SeriesCoverage(
        starts_at=_format_unix_time(times[0]) if starts_late else "",
        ends_at=_format_unix_time(times[-1]) if ends_early else "",
        gap_count=len(gaps),
        longest_gap=longest_gap,
        non_finite_values=series.non_finite_values,
    )


def _format_unix_time(seconds: float) -> str:
    return format_time(datetime.fromtimestamp(seconds, UTC))
