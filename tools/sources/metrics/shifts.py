"""Finds the largest lasting rise of a series over its start, and ranks services by such rises.

A ranking gives candidates, not a cause: a service also slows down when something that it calls does.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Hashable, Mapping, Sequence
from dataclasses import dataclass
from statistics import median, quantiles

from interlock.tools.sources.metrics.series import Point
from interlock.tools.sources.metrics.units import Unit

NEGLIGIBLE_VALUES: Mapping[str, Mapping[Unit, float]] = {
    "latency": {"seconds": 0.01},
    "error-rate": {"ratio": 0.02},
    "throttling": {"ratio": 0.1, "cores": 0.1},
    "cpu": {"ratio": 0.2, "cores": 0.05},
    "memory": {"ratio": 0.1, "bytes": 64 << 20},
}
"""The questions that are ranked. The value is added to both sides of a ratio, so a rise from nothing counts little."""
_MIN_POINTS, _MIN_FACTOR, _MIN_SPREADS, _MIN_LASTING_POINTS = 12, 2.0, 3, 3
_EXPLAINING_SHARE, _CALLER_WEIGHT = 0.5, 0.3


@dataclass(frozen=True)
class Shift:
    """A rise from `usual` to `peak` that began at `start`. `end` is None if it lasts. Times are epoch seconds."""

    usual: float
    peak: float
    start: float
    end: float | None
    score: float


def find_largest_rise(points: Sequence[Point], negligible_value: float) -> Shift | None:
    """Compare the highest level that lasted for several points with the first quarter of the series."""
    points = [point for point in points if math.isfinite(point[1]) and point[1] >= 0]
    if len(points) < _MIN_POINTS:
        return None
    values = [value for _, value in points]
    baseline_count, width = len(values) // 4, max(_MIN_LASTING_POINTS, min(len(values) // 6, 9))
    lower, usual, upper = quantiles(values[:baseline_count], n=4, method="inclusive")
    peak_index = max(
        range(baseline_count, len(values) - width + 1),
        key=lambda index: median(values[index : index + width]),
    )
    peak = median(values[peak_index : peak_index + width])
    factor = (peak + negligible_value) / (usual + negligible_value)
    if factor < _MIN_FACTOR or peak < upper + _MIN_SPREADS * (upper - lower):
        return None
    border = math.sqrt(factor) * (usual + negligible_value) - negligible_value
    first = last = next(index for index in range(peak_index, len(values)) if values[index] >= peak)
    while first > 0 and values[first - 1] > border:
        first -= 1
    last = max(index for index in range(last, len(values)) if values[index] > border)
    return Shift(
        usual,
        peak,
        points[first][0],
        None if last == len(values) - 1 else points[last + 1][0],
        math.log(factor),
    )


def rank_callees_first[NodeT: Hashable](
    scores: Mapping[NodeT, float], dependencies: Mapping[NodeT, Collection[NodeT]]
) -> list[tuple[NodeT, NodeT | None]]:
    """Rank by score, but put a node below a dependency that shifted about as much.

    `dependencies` are direct and indirect. Each node comes with the dependency that may explain it, or None.
    """
    weights, explanations = dict(scores), dict[NodeT, NodeT]()
    # A node has more dependencies than each of its own, so those are weighed before it.
    for node in sorted(scores, key=lambda node: len(dependencies.get(node, ()))):
        callees = [
            callee
            for callee in dependencies.get(node, ())
            if scores.get(callee, 0) >= _EXPLAINING_SHARE * scores[node]
            and node not in dependencies.get(callee, ())
        ]
        if callees:
            explanations[node] = max(callees, key=weights.__getitem__)
            weights[node] = _CALLER_WEIGHT * min(scores[node], weights[explanations[node]])
    return [(node, explanations.get(node)) for node in sorted(scores, key=lambda node: -weights[node])]
