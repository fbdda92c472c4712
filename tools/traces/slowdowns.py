"""Finds the steps that became slow, and when, without being told the start.

The traces are split at several moments into before and after. A step's score is the rise of its 75th
percentile, in units of its spread before. A step also counts if a request now repeats it more often.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from interlock.tools.telemetry.digest import group_by
from interlock.tools.traces.spans import Span, Trace
from interlock.tools.traces.timing import Step, iter_own_times

MIN_TRACES_BEFORE, _MIN_TRACES_AFTER = 10, 5
_SPLIT_COUNT, _MIN_SCORE = 12, 10.0
_MIN_SPREAD_SECONDS, _MIN_SPREAD_SHARE = 0.001, 0.1
_REPEAT_FACTOR = 3


class Point(NamedTuple):
    """The time of one step in one trace: of one call, or of all `calls` where repeats are compared."""

    start: int
    seconds: float
    calls: int
    trace: Trace
    span: Span | None


@dataclass(frozen=True)
class Slowdown:
    """A step that became slow. `endpoint` is set if that endpoint repeats the step more often than before."""

    step: Step
    score: float
    before: Sequence[Point]
    after: Sequence[Point]
    slow_seconds: float
    """The border between a usual and a slow point."""
    endpoint: str = ""

    @property
    def slow_points(self) -> list[Point]:
        """The points since the start of the slowdown that are slow."""
        return [point for point in self.after if point.seconds > self.slow_seconds]


def find_slowdowns(traces: Sequence[Trace]) -> list[Slowdown]:
    """Return the slowdowns in traces that are ordered by their start, the highest score first."""
    points_by_step: dict[Step, list[Point]] = defaultdict(list)
    for trace in traces:
        for step, timings in group_by(iter_own_times(trace), lambda timing: timing.step).items():
            slowest = max(timings, key=lambda timing: timing.seconds)
            mean_seconds = sum(timing.seconds for timing in timings) / len(timings)
            points_by_step[step].append(Point(trace.start, mean_seconds, len(timings), trace, slowest.span))
    slowdowns = {
        slowdown.step: slowdown
        for slowdown in sorted(
            (
                *filter(None, (_find_slowdown(step, points) for step, points in points_by_step.items())),
                *_iter_repeat_slowdowns(traces, points_by_step),
            ),
            key=lambda slowdown: slowdown.score,
        )
    }
    return sorted(slowdowns.values(), key=lambda slowdown: -slowdown.score)


def compute_quantile(values: Iterable[float], share: float) -> float:
    """Return a quantile of at least one value, with linear interpolation."""
    ordered = sorted(values)
    position = share * (len(ordered) - 1)
    lower = int(position)
    return ordered[lower] + (position - lower) * (ordered[min(lower + 1, len(ordered) - 1)] - ordered[lower])


def _iter_repeat_slowdowns(
    traces: Sequence[Trace], points_by_step: dict[Step, list[Point]]
) -> Iterator[Slowdown]:
    """Yield the steps that an endpoint repeats much more often than before, or did not have before."""
    traces_by_endpoint = group_by(traces, lambda trace: trace.endpoint)
    for step, step_points in points_by_step.items():
        for endpoint, points in group_by(step_points, lambda point: point.trace.endpoint).items():
            point_by_trace = {
                point.trace.id: point._replace(seconds=point.seconds * point.calls) for point in points
            }
            if len(points) < _MIN_TRACES_AFTER:
                continue
            totals = [
                point_by_trace.get(trace.id) or Point(trace.start, 0, 0, trace, None)
                for trace in traces_by_endpoint[endpoint]
            ]
            if (slowdown := _find_slowdown(step, totals, endpoint)) and _has_more_calls(slowdown):
                yield slowdown


def _has_more_calls(slowdown: Slowdown) -> bool:
    calls_before = compute_quantile((point.calls for point in slowdown.before), 0.95)
    calls_after = compute_quantile((point.calls for point in slowdown.slow_points), 0.5)
    return calls_after >= max(_REPEAT_FACTOR * calls_before, 1)


def _find_slowdown(step: Step, points: Sequence[Point], endpoint: str = "") -> Slowdown | None:
    last_split = len(points) - _MIN_TRACES_AFTER
    if last_split < MIN_TRACES_BEFORE:
        return None
    seconds = [point.seconds for point in points]
    splits = {
        MIN_TRACES_BEFORE + (last_split - MIN_TRACES_BEFORE) * n // _SPLIT_COUNT
        for n in range(_SPLIT_COUNT + 1)
    }
    # A step that an endpoint did not have has no spread of its own, so that of the endpoint's duration is used.
    min_spread = _MIN_SPREAD_SECONDS
    if endpoint:
        usual_duration = compute_quantile((point.trace.seconds for point in points[:MIN_TRACES_BEFORE]), 0.5)
        min_spread = max(min_spread, _MIN_SPREAD_SHARE * usual_duration)
    score, slow_seconds = max(_score_split(seconds[:split], seconds[split:], min_spread) for split in splits)
    if score < _MIN_SCORE:
        return None
    onset = _find_onset([value > slow_seconds for value in seconds])
    return Slowdown(step, score, points[:onset], points[onset:], slow_seconds, endpoint)


def _score_split(before: Sequence[float], after: Sequence[float], min_spread: float) -> tuple[float, float]:
    """Return the score, and the border between usual and slow times."""
    ordered = sorted(before)
    lower, median, upper = (compute_quantile(ordered, share) for share in (0.25, 0.5, 0.75))
    rise = compute_quantile(after, 0.75) - upper
    return rise / max(upper - lower, _MIN_SPREAD_SHARE * median, min_spread), upper + rise / 4


def _find_onset(slow_flags: Sequence[bool]) -> int:
    """Return the index of the slow point from which on the slow points exceed their average share most."""
    average, excess = sum(slow_flags) / len(slow_flags), 0.0
    excess_by_index = {}
    for index in range(len(slow_flags) - 1, 0, -1):
        excess += slow_flags[index] - average
        if slow_flags[index]:
            excess_by_index[index] = excess
    return max(excess_by_index, key=excess_by_index.__getitem__)
