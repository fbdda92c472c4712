"""Counts the requests behind a symptom, and notices a number that is healthy only because under a tenth of them are left.

The requests are the attempts in a log, the probe's `traffic`, or the query's own counters with all their outcomes.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.changes.follow_up.measurement import read_log_page, read_query_total
from interlock.agent.changes.follow_up.series import SETTLING_TIME
from interlock.approvals.record.symptoms import MeasuredSymptom
from interlock.core.errors import suppress_read_errors
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.metrics.promql.counters import list_request_counters
from interlock.tools.sources.metrics.promql.query import LabelMatcher, parse_promql

_MIN_REMAINING_SHARE = 0.1
_USUAL_PERIOD = timedelta(minutes=5)
_LAST_BUCKET = LabelMatcher("le", "=", "+Inf")


@dataclass(frozen=True)
class TrafficReader:
    """`names` are those of the symptom's namespace and objects. At `seen_at`, the symptom still showed."""

    tool_runner: ToolRunner
    symptom: MeasuredSymptom
    names: Collection[str]
    seen_at: datetime

    def describe_missing_traffic(self, *, since: datetime, now: datetime) -> str:
        """Return '' if enough requests have arrived since a moment."""
        with suppress_read_errors():
            if self.has_enough_requests(since=since, now=now):
                return ""
            return f"hardly any requests arrive, so “{self.symptom.probe.title}” shows nothing"
        return "the number of requests could not be read"

    def has_enough_requests(self, *, since: datetime, now: datetime) -> bool:
        """Raises an InterlockError if the requests cannot be read."""
        rates = self._iter_request_rates(max(now - since, SETTLING_TIME), now)
        return not any(after < before * _MIN_REMAINING_SHARE for before, after in rates)

    def describe_request_count(self, *, since: datetime, now: datetime) -> str:
        """Say how many requests have arrived since a moment. The count is a value of the source, for its readers alone."""
        probe = self.symptom.probe
        period = f"from {since:%H:%M:%S} to {now:%H:%M:%S} UTC"
        with suppress_read_errors():
            if self.symptom.attempts_per_minute:
                return f"Requests in the log {period}: {self._count_attempts(since, now):,}."
            # As a divisor, every counter of `traffic` counts all requests.
            counters = set(self._iter_counters(f"1 / ({probe.traffic})" if probe.traffic else probe.query))
            if len(counters) == 1:
                (counter,) = counters
                name = parse_promql(counter).selectors[0].metric
                if name.endswith("_bucket"):  # Each request is counted in several buckets.
                    counter = parse_promql(counter).render_with_matchers([_LAST_BUCKET])
                seconds = max(now - since, timedelta(seconds=1)).total_seconds()
                count = self._read_rate(counter, timedelta(seconds=seconds), now) * seconds
                return f"Requests {period}: about {count:,.0f}, by {name or 'its counter'}."
            return "Requests were not counted."
        return "I could not count the requests."

    def _iter_request_rates(self, period: timedelta, now: datetime) -> Iterator[tuple[float, float]]:
        """Yield the rate while the symptom showed, and the rate in the last period."""
        symptom = self.symptom
        if symptom.attempts_per_minute:
            window = timedelta(seconds=symptom.window_seconds)  # A longer read of a loud log would be cut.
            attempt_count = self._count_attempts(now - window, now)
            yield symptom.attempts_per_minute, attempt_count / (window / timedelta(minutes=1))
        elif traffic := symptom.probe.traffic:
            # A number still shows the symptom for the length of its range after the requests have stopped.
            range_start = self.seen_at - _compute_query_range(symptom.probe.query or traffic)
            usual_rate = max(self._read_total(traffic, at) for at in (range_start, self.seen_at))
            yield usual_rate, self._read_total(traffic, now)
        else:
            for counter in self._iter_counters(symptom.probe.query):
                yield (
                    self._read_rate(counter, _USUAL_PERIOD, self.seen_at),
                    self._read_rate(counter, period, now),
                )

    def _iter_counters(self, query: str) -> Iterator[str]:
        hour = timedelta(hours=1)
        for counter, part in list_request_counters(query, self._selects_place) if query else ():
            # A counter of failures alone stops with them. It counts requests only if it had other outcomes too.
            if not part or self._read_rate(counter, hour, self.seen_at) > self._read_rate(
                part, hour, self.seen_at
            ):
                yield counter

    def _selects_place(self, matcher: LabelMatcher) -> bool:
        if any(name in matcher.value for name in self.names):
            return True
        return self._read_total(f'count(up{{{matcher},{matcher.name}!=""}})', self.seen_at) > 0

    def _count_attempts(self, start: datetime, end: datetime) -> int:
        return read_log_page(self.tool_runner.call_tool, self.symptom.probe, start, end).get_int("total") or 0

    def _read_rate(self, selector: str, duration: timedelta, at: datetime) -> float:
        # A minute may hold only one scrape. But the last rate of a pod that is gone must not count for long.
        rate = f"rate({selector}[{duration.total_seconds():.0f}s]) or irate({selector}[5m]) and {selector}"
        return self._read_total(f"sum({rate})", at)

    def _read_total(self, query: str, at: datetime) -> float:
        return read_query_total(
            self.tool_runner.call_tool, self.symptom.probe, self.symptom.cluster, query, at
        )


def _compute_query_range(query: str) -> timedelta:
    """Return how far back a query reads, and at least the time that a series takes to show a change."""
    range_seconds = [sum(selector.reach.ranges) for selector in parse_promql(query).selectors]
    return max(timedelta(seconds=max(range_seconds, default=0)), SETTLING_TIME)
