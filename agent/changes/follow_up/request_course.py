"""Tells which healthy values of a symptom say nothing, because too few requests lie behind them.

A symptom is gone only once so many requests have arrived without it that five would have failed at its earlier share.
The functions are pure. `traffic.py` reads the requests.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.changes.follow_up.measurement import MIN_TELLING_FAILURES
from interlock.agent.changes.follow_up.series import MAX_HEALTHY_GAP, RequestGaps
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.tools.sources.metrics.promql.query import parse_promql
from interlock.tools.sources.metrics.promql.tokens import Token

MIN_REMAINING_SHARE = 0.1
"""Below this part of the usual requests, what remains may be health checks, which never failed."""


@dataclass(frozen=True)
class RequestCourse:
    """Requests a second at each time. The `usual_rate` and the `failing_share` are those while the symptom showed.

    `usual_count` is the symptom's value at the usual rate if it counts failures, and None for any other number.
    """

    rates: Mapping[datetime, float]
    usual_rate: float
    failing_share: float
    usual_count: float | None

    def find_gaps(self, probe: SymptomProbe, samples: Sequence[SymptomSample]) -> RequestGaps:
        idle_times = set()
        early_times = set()
        avoided_failures = 0.0
        previous_at = None
        for sample in samples:
            if probe.compute_excess(sample.value):
                avoided_failures = 0
                previous_at = None
                continue
            request_share = self.rates.get(sample.at, 0) / self.usual_rate
            if request_share < MIN_REMAINING_SHARE:
                idle_times.add(sample.at)
            elif self._has_only_fallen_with_requests(probe, sample.value / request_share):
                idle_times.add(sample.at)
                avoided_failures = 0
            elif previous_at:  # The first healthy value adds nothing: among many, one is healthy by chance.
                duration = min(sample.at - previous_at, MAX_HEALTHY_GAP)
                avoided_failures += self._count_avoided_failures(sample, duration)
            if avoided_failures < MIN_TELLING_FAILURES:
                early_times.add(sample.at)
            previous_at = sample.at
        return RequestGaps(idle_times=frozenset(idle_times), early_times=frozenset(early_times))

    def _has_only_fallen_with_requests(self, probe: SymptomProbe, count_at_usual_rate: float) -> bool:
        return self.usual_count is not None and count_at_usual_rate > max(probe.bound, self.usual_count / 2)

    def _count_avoided_failures(self, sample: SymptomSample, duration: timedelta) -> float:
        rate = self.rates[sample.at]
        if self.usual_count:  # A healthy count may still hold failures, and those were not avoided.
            rate = max(rate - self.usual_rate * sample.value / self.usual_count, 0)
        return rate * duration.total_seconds() * self.failing_share


def compute_failing_share(symptom: MeasuredSymptom) -> float:
    """Return the part of the requests that a ratio or a quantile showed as failing. Any other number concerns them all."""
    share = symptom.baseline.value
    if symptom.probe.query:
        query = parse_promql(symptom.probe.query)
        if "histogram_quantile" in query.functions:
            quantile = _find_quantile(query.tokens)
            return 1 - float(quantile.text) if quantile else 1
        if any(token.text == "100" for token in query.tokens):
            share /= 100
    if not 0 < share < 1:
        return 1
    return share if symptom.probe.at_least is None else 1 - share


def lower_quantile(query: str, quantile: float) -> str:
    """Return the query with a lower quantile in place of its own, or '' if it has no higher one."""
    token = _find_quantile(parse_promql(query).tokens)
    if token is None or float(token.text) <= quantile:
        return ""
    return f"{query[: token.at]}{quantile}{query[token.at + len(token.text) :]}"


def _find_quantile(tokens: Sequence[Token]) -> Token | None:
    """Return the first argument of `histogram_quantile`, if it is a number between 0 and 1."""
    for function, argument in zip(tokens, tokens[2:], strict=False):
        if function.text == "histogram_quantile":
            with suppress(ValueError):
                return argument if 0 < float(argument.text) < 1 else None
    return None
