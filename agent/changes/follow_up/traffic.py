"""Counts the requests behind a symptom, and notices a number that is healthy only because they are missing.

`request_course.py` has the rule for how many are enough.
The requests are the attempts in a log, or else both the query's own counters and the probe's `traffic`.
Each must have had enough, so that the requests of one route cannot stand in for those of another.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cached_property
from statistics import median

from interlock.agent.changes.follow_up.measurement import (
    MIN_TELLING_FAILURES,
    read_log_page,
    read_query_course,
    read_query_total,
    search_probe_lines,
)
from interlock.agent.changes.follow_up.request_course import (
    MIN_REMAINING_SHARE,
    RequestCourse,
    compute_failing_share,
    lower_quantile,
)
from interlock.agent.changes.follow_up.series import SETTLING_TIME, RequestGaps, list_worst_samples
from interlock.agent.investigation.calls import ToolCaller
from interlock.approvals.record.symptoms import MeasuredSymptom
from interlock.core.errors import suppress_read_errors
from interlock.core.evidence.model import Evidence
from interlock.tools.sources.metrics.promql.counters import list_request_counters
from interlock.tools.sources.metrics.promql.query import LabelMatcher, parse_promql
from interlock.tools.sources.metrics.report import MetricReport

_MIN_RATE_RATIO = 1.05
"""Two reads of the present differ a little if a scrape comes between them."""
_USUAL_PERIOD = timedelta(minutes=5)
_LOWER_QUANTILES = (0.5, 0.75, 0.9)
_LAST_BUCKET = LabelMatcher("le", "=", "+Inf")


@dataclass(frozen=True)
class TrafficReader:
    """`names` are those of the symptom's namespace and objects. At `seen_at`, the symptom still showed."""

    call_tool: ToolCaller
    symptom: MeasuredSymptom
    names: Collection[str]
    seen_at: datetime
    now: datetime

    def describe_missing_traffic(self, *, since: datetime, now: datetime) -> str:
        """Return '' if enough requests have arrived since a moment."""
        title = f"“{self.symptom.probe.title}”"
        with suppress_read_errors():
            if not self._do_requests_continue(since, now):
                return f"hardly any requests arrive, so {title} shows nothing"
            if self.symptom.probe.among and not self._has_enough_lines(since, now):
                return f"too few requests have arrived without {title} to show an end"
            return ""
        return "the number of requests could not be read"

    def describe_uncounted_requests(self) -> str:
        """Return '' unless the symptom may have ended with requests that no counter shows."""
        probe = self.symptom.probe
        if probe.query and not probe.traffic and self._needs_requests:
            with suppress_read_errors():
                if self._counters:
                    return ""
            return f"“{probe.title}” is healthy, but its requests could not be counted"
        return ""

    def had_enough_lines(self, start: datetime, end: datetime) -> bool:
        """Return whether a past stretch of a log had enough requests. Raises an InterlockError if unread."""
        # Requests return before their errors show, so only the first half counts.
        middle = start + max((end - start) / 2, SETTLING_TIME)
        if not self.symptom.probe.among:
            return True
        return self._do_requests_continue(start, middle) and self._has_enough_lines(start, middle)

    def read_request_gaps(self, evidence: Evidence) -> RequestGaps:
        """Return the times of a read series at which too few requests lie behind a healthy value.

        Raises an InterlockError if the requests cannot be read.
        """
        probe = self.symptom.probe
        report = evidence.parse_data(MetricReport)
        samples = list_worst_samples(probe, report.series)
        bad_samples = [sample for sample in samples if probe.compute_excess(sample.value)]
        gaps = RequestGaps()
        if len(bad_samples) == len(samples):
            return gaps
        # Later values may already be those of thinned traffic.
        usual_samples = [sample for sample in bad_samples if sample.at <= self.seen_at] or bad_samples
        usual_value = median(sample.value for sample in usual_samples or [self.symptom.baseline])
        for query in self._list_rate_queries():
            rates = read_query_course(self.call_tool, probe, self.symptom.cluster, query, report)
            usual_rates = [rates[sample.at] for sample in usual_samples if rates.get(sample.at)]
            usual_rate = median(usual_rates) if usual_rates else self._read_total(query, self.seen_at)
            if usual_rate:
                course = RequestCourse(
                    rates,
                    usual_rate=usual_rate,
                    failing_share=self._read_failing_share(query),
                    usual_count=usual_value if self._counts_failures else None,
                )
                gaps |= course.find_gaps(probe, samples)
        return gaps

    def describe_request_count(self, *, since: datetime, now: datetime) -> str:
        """Say how many requests have arrived since a moment. The count is a value of the source, for its readers alone."""
        period = f"from {since:%H:%M:%S} to {now:%H:%M:%S} UTC"
        with suppress_read_errors():
            if self.symptom.attempts_per_minute:
                return f"Requests in the log {period}: {self._count_attempts(since, now):,}."
            counters = self._traffic_counters or self._counters
            if len(counters) == 1:
                (counter,) = counters
                name = parse_promql(counter).selectors[0].metric
                seconds = max(now - since, timedelta(seconds=1)).total_seconds()
                count = self._read_rate(counter, timedelta(seconds=seconds), now) * seconds
                return f"Requests {period}: about {count:,.0f}, by {name or 'its counter'}."
            return "Requests were not counted."
        return "I could not count the requests."

    def _do_requests_continue(self, since: datetime, now: datetime) -> bool:
        rates = self._iter_request_rates(max(now - since, SETTLING_TIME), now)
        return not any(after < before * MIN_REMAINING_SHARE for before, after in rates)

    def _has_enough_lines(self, since: datetime, now: datetime) -> bool:
        probe = self.symptom.probe
        share = compute_failing_share(self.symptom)
        window_start = now - timedelta(seconds=self.symptom.window_seconds)
        # The last window is enough for a loud log, of which a longer read would be cut.
        if self._count_attempts(window_start, now) * share >= MIN_TELLING_FAILURES:
            return True
        lines = search_probe_lines(self.call_tool, probe, min(since, window_start), now)
        failure_count = sum(is_counted == (probe.at_least is None) for _, is_counted in lines)
        return len(lines) * share - failure_count >= MIN_TELLING_FAILURES

    def _read_failing_share(self, rate_query: str) -> float:
        if not self._counts_failures:
            return self._read_slow_share() or compute_failing_share(self.symptom)
        query = self.symptom.probe.query
        measured_at = self.symptom.baseline.at
        failure_rate = sum(
            self._read_rate(counter, _compute_query_range(query), measured_at)
            for counter in _list_counters(query)
        )
        request_rate = self._read_total(rate_query, measured_at)
        return failure_rate / request_rate if 0 < failure_rate < request_rate else 1

    def _read_slow_share(self) -> float:
        """If the median was too slow as well, half of the requests were. Return 0 if no lower quantile was."""
        probe = self.symptom.probe
        for quantile in _LOWER_QUANTILES if probe.at_most is not None else ():
            query = lower_quantile(probe.query, quantile)
            if query and probe.compute_excess(self._read_total(f"max({query})", self.symptom.baseline.at)):
                return 1 - quantile
        return 0

    def _list_rate_queries(self) -> list[str]:
        """The rates cover the range of the symptom's query, so that both see the same requests."""
        probe = self.symptom.probe
        query_range = _compute_query_range(probe.query)
        queries = {_build_rate_query(counter, query_range) for counter in self._counters}
        if len(self._traffic_counters) == 1:
            queries.add(_build_rate_query(self._traffic_counters[0], query_range))
        elif probe.traffic:
            queries.add(probe.traffic)
        return sorted(queries)

    @property
    def _needs_requests(self) -> bool:
        probe = self.symptom.probe
        if probe.needs_requests is not None:
            return probe.needs_requests
        # Prometheus reserves the colon for recording rules, whose name can hide a rate.
        is_recorded = any(":" in selector.metric for selector in parse_promql(probe.query).selectors)
        return is_recorded or self._counts_failures

    @cached_property
    def _counts_failures(self) -> bool:
        probe = self.symptom.probe
        has_rate = not {"rate", "irate", "increase"}.isdisjoint(parse_promql(probe.query).functions)
        has_total = any(not part for _, part in list_request_counters(probe.query, lambda _: False))
        return probe.at_most is not None and has_rate and not has_total

    @cached_property
    def _counters(self) -> list[str]:
        """The counters of all requests behind the symptom's own query."""
        probe = self.symptom.probe
        if not probe.query or probe.needs_requests is False:
            return []
        candidates_by_part: dict[str, set[str]] = {}
        for counter, part in list_request_counters(probe.query, self._selects_place):
            candidates_by_part.setdefault(part, set()).add(counter)
        counters = candidates_by_part.pop("", set())
        for part, candidates in candidates_by_part.items():
            # Most requests succeed, so the matcher that hides the most requests is the one that tells the outcome.
            other_rate, counter = max(
                (self._read_other_rate(counter, part), counter) for counter in candidates
            )
            if other_rate:  # A counter of failures alone stops with them.
                counters.add(counter)
        return sorted(counters)

    @cached_property
    def _traffic_counters(self) -> list[str]:
        return _list_counters(self.symptom.probe.traffic) if self.symptom.probe.traffic else []

    def _iter_request_rates(self, period: timedelta, now: datetime) -> Iterator[tuple[float, float]]:
        """Yield the rate while the symptom showed, and the rate in the last period."""
        symptom = self.symptom
        if symptom.attempts_per_minute:
            window = timedelta(seconds=symptom.window_seconds)  # A longer read of a loud log would be cut.
            attempt_count = self._count_attempts(now - window, now)
            yield symptom.attempts_per_minute, attempt_count / (window / timedelta(minutes=1))
            return
        if traffic := symptom.probe.traffic:
            # A number still shows the symptom for the length of its range after the requests have stopped.
            range_start = self.seen_at - _compute_query_range(symptom.probe.query or traffic)
            usual_rate = max(self._read_total(traffic, at) for at in (range_start, self.seen_at))
            yield usual_rate, self._read_total(traffic, now)
        for counter in self._counters:
            yield self._read_rate(counter, _USUAL_PERIOD, self.seen_at), self._read_rate(counter, period, now)

    def _read_other_rate(self, counter: str, part: str) -> float:
        """Return the rate of a counter's requests that are not in the part, before the fix or now."""
        hour = timedelta(hours=1)
        earlier_rate = self._read_rate(counter, hour, self.seen_at) - self._read_rate(
            part, hour, self.seen_at
        )
        # After a long total outage, the first successes come with the fix.
        part_rate = self._read_rate(part, _USUAL_PERIOD, self.now)
        present_rate = self._read_rate(counter, _USUAL_PERIOD, self.now) - part_rate * _MIN_RATE_RATIO
        return max(earlier_rate, present_rate, 0)

    def _selects_place(self, matcher: LabelMatcher) -> bool:
        if any(name in matcher.value for name in self.names):
            return True
        return self._read_total(f'count(up{{{matcher},{matcher.name}!=""}})', self.seen_at) > 0

    def _count_attempts(self, start: datetime, end: datetime) -> int:
        return read_log_page(self.call_tool, self.symptom.probe, start, end).get_int("total") or 0

    def _read_rate(self, selector: str, duration: timedelta, at: datetime) -> float:
        return self._read_total(_build_rate_query(selector, duration), at)

    def _read_total(self, query: str, at: datetime) -> float:
        return read_query_total(self.call_tool, self.symptom.probe, self.symptom.cluster, query, at)


def _list_counters(query: str) -> list[str]:
    """In a divisor, `list_request_counters` returns every counter as it is written."""
    return sorted({counter for counter, _ in list_request_counters(f"1 / ({query})", lambda _: False)})


def _build_rate_query(selector: str, duration: timedelta) -> str:
    counter = parse_promql(selector)
    is_bucket = counter.selectors[0].metric.endswith("_bucket")
    if is_bucket and all(matcher.name != "le" for matcher in counter.selectors[0].matchers):
        selector = counter.render_with_matchers([_LAST_BUCKET])  # Only this bucket has each request once.
    # A minute may hold only one scrape. But a pod that is gone has none, also in a store without stale markers.
    last_rate = f"irate({selector}[5m]) and count_over_time({selector}[1m])"
    return f"sum(rate({selector}[{duration.total_seconds():.0f}s]) or {last_rate})"


def _compute_query_range(query: str) -> timedelta:
    """Return how far back a query reads, and at least the time that a series takes to show a change."""
    range_seconds = [sum(selector.reach.ranges) for selector in parse_promql(query).selectors]
    return max(timedelta(seconds=max(range_seconds, default=0)), SETTLING_TIME)
