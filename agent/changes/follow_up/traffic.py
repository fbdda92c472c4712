"""Counts the requests behind a symptom, and notices a number that is healthy only because they are missing.

A healthy value counts only if enough requests arrived in its range to show the symptom.
The requests are the attempts in a log, the probe's `traffic`, or the query's own counters with all their outcomes.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cached_property
from statistics import median

from interlock.agent.changes.follow_up.measurement import read_log_page, read_query_course, read_query_total
from interlock.agent.changes.follow_up.series import SETTLING_TIME, list_worst_samples
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomSample
from interlock.core.errors import suppress_read_errors
from interlock.core.evidence.model import Evidence
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.metrics.promql.counters import list_request_counters
from interlock.tools.sources.metrics.promql.query import LabelMatcher, parse_promql
from interlock.tools.sources.metrics.report import MetricReport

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

    def read_idle_times(self, evidence: Evidence) -> frozenset[datetime]:
        """Return the times of a read series at which missing requests explain a healthy value.

        Raises an InterlockError if the requests cannot be read.
        """
        probe = self.symptom.probe
        report = evidence.parse_data(MetricReport)
        samples = list_worst_samples(probe, report.series)
        healthy_samples = [sample for sample in samples if not probe.compute_excess(sample.value)]
        bad_samples = [sample for sample in samples if probe.compute_excess(sample.value)]
        usual_value = median(sample.value for sample in bad_samples or [self.symptom.baseline])
        idle_times: set[datetime] = set()
        for query in self._list_rate_queries() if healthy_samples else ():
            rates = read_query_course(self.tool_runner.call_tool, probe, self.symptom.cluster, query, report)
            bad_rates = [rates[sample.at] for sample in bad_samples if rates.get(sample.at)]
            usual_rate = median(bad_rates) if bad_rates else self._read_total(query, self.seen_at)
            for sample in healthy_samples if usual_rate else ():
                if not self._could_show_symptom(sample, rates.get(sample.at, 0) / usual_rate, usual_value):
                    idle_times.add(sample.at)
        return frozenset(idle_times)

    def describe_request_count(self, *, since: datetime, now: datetime) -> str:
        """Say how many requests have arrived since a moment. The count is a value of the source, for its readers alone."""
        period = f"from {since:%H:%M:%S} to {now:%H:%M:%S} UTC"
        with suppress_read_errors():
            if self.symptom.attempts_per_minute:
                return f"Requests in the log {period}: {self._count_attempts(since, now):,}."
            if len(self._counters) == 1:
                (counter,) = self._counters
                name = parse_promql(counter).selectors[0].metric
                if name.endswith("_bucket"):  # Each request is counted in several buckets.
                    counter = parse_promql(counter).render_with_matchers([_LAST_BUCKET])
                seconds = max(now - since, timedelta(seconds=1)).total_seconds()
                count = self._read_rate(counter, timedelta(seconds=seconds), now) * seconds
                return f"Requests {period}: about {count:,.0f}, by {name or 'its counter'}."
            return "Requests were not counted."
        return "I could not count the requests."

    def _could_show_symptom(self, sample: SymptomSample, request_share: float, usual_value: float) -> bool:
        if request_share < _MIN_REMAINING_SHARE:
            return False
        # A count of failures falls with its requests, so it must also be lower for each request.
        limit = max(self.symptom.probe.bound, usual_value / 2)
        return not self._counts_failures or sample.value / request_share <= limit

    def _list_rate_queries(self) -> list[str]:
        """The rates cover the range of the symptom's query, so that both see the same requests."""
        probe = self.symptom.probe
        if probe.traffic and len(self._counters) != 1:
            return [probe.traffic]
        return [_build_rate_query(counter, _compute_query_range(probe.query)) for counter in self._counters]

    @cached_property
    def _counts_failures(self) -> bool:
        probe = self.symptom.probe
        has_rate = not {"rate", "irate", "increase"}.isdisjoint(parse_promql(probe.query).functions)
        has_total = any(not part for _, part in list_request_counters(probe.query, lambda _: False))
        return probe.at_most is not None and has_rate and not has_total

    @cached_property
    def _counters(self) -> list[str]:
        probe = self.symptom.probe
        # As a divisor, every counter of `traffic` counts all requests.
        return sorted(set(self._iter_counters(f"1 / ({probe.traffic})" if probe.traffic else probe.query)))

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
            for counter in self._counters:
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
        return self._read_total(_build_rate_query(selector, duration), at)

    def _read_total(self, query: str, at: datetime) -> float:
        return read_query_total(
            self.tool_runner.call_tool, self.symptom.probe, self.symptom.cluster, query, at
        )


def _build_rate_query(selector: str, duration: timedelta) -> str:
    # A minute may hold only one scrape. But the last rate of a pod that is gone must not count for long.
    return f"sum(rate({selector}[{duration.total_seconds():.0f}s]) or irate({selector}[5m]) and {selector})"


def _compute_query_range(query: str) -> timedelta:
    """Return how far back a query reads, and at least the time that a series takes to show a change."""
    range_seconds = [sum(selector.reach.ranges) for selector in parse_promql(query).selectors]
    return max(timedelta(seconds=max(range_seconds, default=0)), SETTLING_TIME)
