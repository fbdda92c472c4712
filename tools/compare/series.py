"""Builds the short series behind a difference."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from datetime import UTC, datetime
from math import ceil

from interlock.tools.compare.change_points import get_quantile
from interlock.tools.compare.model import Series

_BUCKET_COUNT = 10
_STEPS = (10, 30, 60, 120, 300, 600, 1_800, 3_600)
Reducer = Callable[[Sequence[float]], float | None]


def build_series(
    label: str, points: Iterable[tuple[float, float]], start: float, end: float, reduce: Reducer
) -> Series:
    """Put timed values into about ten buckets, and reduce each bucket to one value."""
    span = max(end - start, 1)
    step = next((step for step in _STEPS if span / step <= _BUCKET_COUNT), ceil(span / _BUCKET_COUNT))
    first = int(start) // step * step
    buckets: list[list[float]] = [[] for _ in range(int(max(end, start) - first) // step + 1)]
    for time, value in points:
        buckets[min(max(int(time - first) // step, 0), len(buckets) - 1)].append(value)
    values = tuple(map(reduce, buckets))
    return Series(label=label, start=datetime.fromtimestamp(first, UTC), step_seconds=step, values=values)


def reduce_to_count(values: Sequence[float]) -> float:
    return len(values)


def reduce_to_percentage(values: Sequence[float]) -> float | None:
    return round(100 * sum(values) / len(values)) if values else None


def reduce_to_median(values: Sequence[float]) -> float | None:
    return get_quantile(sorted(values), 0.5) if values else None


def format_series(series: Series) -> str:
    """Format a series, such as `lines per 60 s from 10:02:00: 0 0 14 15`."""
    values = " ".join("-" if value is None else format_number(value) for value in series.values)
    return f"{series.label} per {series.step_seconds} s from {series.start:%H:%M:%S}: {values}"


def format_number(value: float) -> str:
    """Format a number without an exponent, with all digits before the point and at most three after it."""
    return f"{value:.0f}" if abs(value) >= 100 else f"{value:.3f}".rstrip("0").rstrip(".") or "0"


def format_clock(time: float) -> str:
    return f"{datetime.fromtimestamp(time, UTC):%H:%M:%S}"
