"""Decides whether the lines after an improvement prove that a harm is over.

That a test finds no difference is no proof. The lines must reach up to now, and be many enough to show that their
share of failed or slow requests is near the share before the harm.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import pairwise
from math import sqrt

from interlock.tools.compare.change_points import MIN_SIDE_COUNT, compute_share_g, get_quantile
from interlock.tools.compare.effects import compute_slow_threshold, is_failed_outcome
from interlock.tools.compare.samples import Sample

_MAX_SILENCE_SECONDS = 120
_MAX_SILENCE_GAPS = 2
_MAX_POSSIBLE_EXCESS = 0.15
"""How far the share's upper confidence bound may lie above the baseline."""
_NEGLIGIBLE_EXCESS = 0.02
_MAX_CHANCE_G = 6.6
"""Chance gives a higher G once in a hundred times."""
_CONFIDENCE_Z = 1.28
"""For a one-sided bound of 90 %."""


@dataclass(frozen=True)
class Improvement:
    """The lines with `field` before a harm, and those since it got better."""

    field: str
    is_duration: bool
    baseline: Sequence[Sample]
    latest: Sequence[Sample]

    def measure_latest_value(self) -> float | None:
        """Return the median duration, or the share of failures, since the improvement."""
        if not self.latest:
            return None
        if self.is_duration:
            return self._measure_median(self.latest)
        return self._count_harmed(self.latest) / len(self.latest)

    def proves_recovery(self, now: float) -> bool:
        if min(len(self.baseline), len(self.latest)) < MIN_SIDE_COUNT:
            return False
        is_harmed_again = self._count_harmed(self.latest[-MIN_SIDE_COUNT:]) == MIN_SIDE_COUNT
        return not is_harmed_again and self._reaches_up_to(now) and self._is_near_baseline()

    def _reaches_up_to(self, now: float) -> bool:
        longest_gap = max(later.time - earlier.time for earlier, later in pairwise(self.latest))
        return now - self.latest[-1].time <= max(_MAX_SILENCE_SECONDS, _MAX_SILENCE_GAPS * longest_gap)

    def _is_near_baseline(self) -> bool:
        baseline_count = self._count_harmed(self.baseline)
        latest_count = self._count_harmed(self.latest)
        baseline_share = baseline_count / len(self.baseline)
        if _compute_upper_share_bound(latest_count, len(self.latest)) - baseline_share > _MAX_POSSIBLE_EXCESS:
            return False
        if latest_count / len(self.latest) - baseline_share <= _NEGLIGIBLE_EXCESS:
            return True
        g = compute_share_g(baseline_count, len(self.baseline), latest_count, len(self.latest))
        return g < _MAX_CHANCE_G

    @cached_property
    def _slow_threshold(self) -> float:
        return compute_slow_threshold(self.field, self._measure_median(self.baseline))

    def _count_harmed(self, samples: Sequence[Sample]) -> int:
        if self.is_duration:
            return sum(sample.numbers[self.field] > self._slow_threshold for sample in samples)
        return sum(is_failed_outcome(self.field, sample.labels.get(self.field, "")) for sample in samples)

    def _measure_median(self, samples: Sequence[Sample]) -> float:
        return get_quantile(sorted(sample.numbers[self.field] for sample in samples), 0.5)


def _compute_upper_share_bound(count: int, total: int) -> float:
    """Return the upper end of Wilson's interval."""
    z_squared = _CONFIDENCE_Z**2
    spread = _CONFIDENCE_Z * sqrt(count * (total - count) / total + z_squared / 4)
    return (count + z_squared / 2 + spread) / (total + z_squared)
