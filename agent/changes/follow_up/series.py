"""Reads a metric around the write of a change, and finds its recovery.

The values lie on a grid that begins at the write, so every check finds the same times.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from functools import cached_property
from itertools import groupby, pairwise
from math import ceil, inf

from pydantic import JsonValue

from interlock.agent.changes.follow_up.measurement import describe_bound, format_probe_value
from interlock.agent.changes.follow_up.outcome import SymptomTimeouts
from interlock.agent.changes.follow_up.symptom import SymptomObservation
from interlock.approvals.record.follow_ups import SymptomState
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.core.clock import format_time
from interlock.core.errors import suppress_read_errors
from interlock.core.evidence.good_news import Unproven, conclude_good_news
from interlock.core.evidence.model import Evidence
from interlock.core.text.wording import format_duration, format_time_of_day
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.metrics.report import MetricReport, SeriesRow

SETTLING_TIME = timedelta(minutes=1)
"""A series may take this long to show a change, and has recovered once it is healthy for this long."""
_STEP = timedelta(seconds=5)
MAX_HEALTHY_GAP = timedelta(seconds=20)
_TIME_BEFORE_WRITE = timedelta(minutes=5)
_REMNANT_SHARE = 0.1
_SAMPLES_PER_MINUTE = SETTLING_TIME // _STEP


@dataclass(frozen=True)
class RequestGaps:
    """The times of healthy values that prove no end.

    At `idle_times`, missing requests explain the value. They neither add to a healthy stretch nor end it.
    At `early_times`, too few requests have arrived since the symptom last showed.
    """

    idle_times: frozenset[datetime] = frozenset()
    early_times: frozenset[datetime] = frozenset()

    def __or__(self, other: RequestGaps) -> RequestGaps:
        return RequestGaps(self.idle_times | other.idle_times, self.early_times | other.early_times)

    def shows_end(self, samples: Sequence[SymptomSample], start: datetime, end: datetime) -> bool:
        """Return whether a healthy stretch had requests for a minute, and enough of them."""
        times = [sample.at for sample in samples if start <= sample.at <= end]
        idle_steps = (at - previous_at for previous_at, at in pairwise(times) if at in self.idle_times)
        busy_time = end - start - sum(idle_steps, timedelta())
        return busy_time >= SETTLING_TIME and not self.early_times.issuperset(times)


@dataclass(frozen=True)
class SymptomSeries:
    """The worst value at each time, oldest first. `baseline` is the value at which the symptom was first measured."""

    probe: SymptomProbe
    samples: Sequence[SymptomSample]
    written_at: datetime
    baseline: SymptomSample
    evidence: Evidence
    request_gaps: RequestGaps = RequestGaps()

    def find_sample(self, moment: datetime) -> SymptomSample | None:
        """Return the last sample of the minute up to a moment."""
        samples = (sample for sample in reversed(self.samples) if sample.at <= moment)
        sample = next(samples, None)
        return sample if sample and moment - sample.at <= SETTLING_TIME else None

    @cached_property
    def before(self) -> SymptomSample | None:
        """The value at the write. In a dip, it is the last unhealthy one."""
        last_sample = self.find_sample(self.written_at)
        if last_sample is None or (self.recovery and self.recovery.at <= self.written_at):
            return last_sample
        return next(filter(self._compute_excess, reversed(self._last_minute)), last_sample)

    @cached_property
    def recovery(self) -> SymptomSample | None:
        """The first sample of the first healthy minute that reaches beyond the write."""
        for first, last in self._healthy_runs:
            if self.request_gaps.shows_end(self.samples, max(first.at, self.written_at), last.at):
                return first
        return None

    @property
    def present_recovery(self) -> SymptomSample | None:
        """The first sample of the healthy stretch that goes on now, if it has lasted for a minute."""
        for first, last in self._healthy_runs[-1:]:
            if last == self.samples[-1] and self.request_gaps.shows_end(self.samples, first.at, last.at):
                return first
        return None

    def drop_samples_before(self, moment: datetime) -> SymptomSeries:
        """Return the series as if the write had been at a moment, to watch an end that came after a bad verdict."""
        samples = [sample for sample in self.samples if sample.at >= moment]
        return replace(self, samples=samples, written_at=moment)

    def is_healthy_at(self, moment: datetime) -> bool:
        """Return whether the minute up to a moment was healthy. Anything shorter may be a single scrape."""
        for first, last in self._healthy_runs:
            if first.at <= moment < last.at + _STEP:
                observed_count = sum(first.at <= sample.at <= moment for sample in self.samples)
                return observed_count > _SAMPLES_PER_MINUTE
        return False

    def shows_symptom(self, sample: SymptomSample | None) -> bool:
        """Return whether a sample is more than half as bad as the symptom was."""
        return sample is not None and self._compute_excess(sample) > self._full_excess / 2

    def confirm_recovery(
        self, deadline: datetime, timeouts: SymptomTimeouts, now: datetime
    ) -> SymptomObservation:
        """Judge a symptom whose present value is healthy by what happened between the checks."""
        title = f"“{self.probe.title}”"
        if self.samples and self.find_sample(now) is None:
            return SymptomObservation("unread", f"a series of {title} has vanished")
        if not self.samples:
            return SymptomObservation("unread", f"{title} has no series")
        if self.recovery is None:
            return SymptomObservation("unread", self._describe_missing_recovery(), is_early=True)
        watch_start = min(self.recovery.at, deadline)
        watch_end = self.recovery.at + SETTLING_TIME + timeouts.watch_period
        watched_samples = [sample for sample in self.samples if watch_start <= sample.at <= watch_end]
        if relapse := self._find_relapse(watched_samples, counts_partial=self.recovery.at <= deadline):
            text = f"{title} outside the healthy range at {format_time_of_day(relapse.at, now)}"
            return SymptomObservation("there", text, "measurement")
        excesses = list(filter(None, map(self._compute_excess, watched_samples)))
        if self.recovery.at > deadline:
            state: SymptomState = "better" if excesses else "unread"
            return SymptomObservation(state, f"{title} was not seen healthy in time")
        blip_limit = max(_REMNANT_SHARE * self._full_excess, abs(self.probe.bound))
        if sum(excess > blip_limit for excess in excesses) >= _SAMPLES_PER_MINUTE:
            return SymptomObservation("better", f"{title} was at times far outside the healthy range")
        if len(excesses) >= max(_SAMPLES_PER_MINUTE, len(watched_samples) / 2):
            return SymptomObservation("better", f"{title} was mostly outside the healthy range")
        for sample, next_sample in pairwise(self.samples):
            gap = next_sample.at - sample.at - _STEP
            if watch_start <= sample.at < watch_end and gap > timeouts.max_check_gap:
                return SymptomObservation("unread", f"{title} had no data for {format_duration(gap)}")
        return SymptomObservation("gone", method="measurement")

    def describe_course(self, *, ended_at: datetime | None, is_write_estimated: bool) -> str:
        """Describe the series: `waiting jobs: 670 before, 1 after 20 seconds (healthy is at most 50)`.

        The second value is that at the symptom's end, or else the newest.
        """
        after = self.samples[-1]
        if ended_at and ended_at > self.written_at:
            after = next((sample for sample in self.samples if sample.at >= ended_at), after)
        value_before = format_probe_value(self.probe, self.before.value) if self.before else "no value"
        value_after = format_probe_value(self.probe, after.value)
        delay = format_duration(after.at - self.written_at)
        course = f"{value_before} before, {value_after} after {delay}"
        if is_write_estimated:
            course = (
                f"{value_before} before, {value_after} at {format_time_of_day(after.at, self.written_at)}"
            )
        if after.at <= self.written_at:
            course = f"{value_before} before"
        return f"{self.probe.title}: {course} ({describe_bound(self.probe)})"

    def _describe_missing_recovery(self) -> str:
        title = f"“{self.probe.title}”"
        if self.request_gaps.idle_times or self.samples[-1].at in self.request_gaps.early_times:
            return f"too few requests have arrived without {title} to show an end"
        return f"{title} has been healthy for less than a minute"

    @cached_property
    def _full_excess(self) -> float:
        """How bad the symptom was at the write. If it did not show then, how bad it was at first."""
        return (self._compute_excess(self.before) if self.before else 0) or self._compute_excess(
            self.baseline
        )

    def _find_relapse(
        self, samples: Sequence[SymptomSample], *, counts_partial: bool
    ) -> SymptomSample | None:
        """Return where the symptom is back: by half, or by more than a remnant for over a minute on end."""
        remnant = _REMNANT_SHARE * self._full_excess
        for is_bad, group in groupby(samples, lambda sample: self._compute_excess(sample) > remnant):
            run = list(group)
            is_long = counts_partial and run[-1].at - run[0].at >= SETTLING_TIME
            if is_bad and (is_long or any(map(self.shows_symptom, run))):
                return run[0]
        return None

    @cached_property
    def _last_minute(self) -> list[SymptomSample]:
        """The minute up to the write with both its ends, so that it holds two scrapes a minute apart."""
        start = self.written_at - SETTLING_TIME
        return [sample for sample in self.samples if start <= sample.at <= self.written_at]

    @cached_property
    def _healthy_runs(self) -> list[tuple[SymptomSample, SymptomSample]]:
        """Return the first and the last sample of each stretch without an unhealthy value or a longer gap."""
        last_by_first: dict[SymptomSample, SymptomSample] = {}
        first = None
        for sample in self.samples:
            if self._compute_excess(sample):
                first = None
                continue
            if first is None or sample.at - last_by_first[first].at > MAX_HEALTHY_GAP:
                first = None if sample.at in self.request_gaps.idle_times else sample
            if first:
                last_by_first[first] = sample
        return list(last_by_first.items())

    def _compute_excess(self, sample: SymptomSample) -> float:
        return self.probe.compute_excess(sample.value)


def read_series(
    tool_runner: ToolRunner, symptom: MeasuredSymptom, written_at: datetime, now: datetime
) -> SymptomSeries | None:
    """Read from five minutes before the write until now. Return None if that fails, also in part."""
    written_at = written_at.replace(microsecond=0)
    start = written_at - _TIME_BEFORE_WRITE
    end = written_at + max((now - written_at) // _STEP, 0) * _STEP
    evidence = query_range(tool_runner, symptom, start=start, end=end, step=_STEP)
    if evidence is None:
        return None
    rows = evidence.parse_data(MetricReport).series
    samples = [sample for sample in list_worst_samples(symptom.probe, rows) if sample.at >= start]
    if vanished_at := _find_vanishing_time(symptom, rows, written_at):
        samples = [sample for sample in samples if sample.at <= vanished_at]
    return SymptomSeries(symptom.probe, samples, written_at, symptom.baseline, evidence)


def query_range(
    tool_runner: ToolRunner, symptom: MeasuredSymptom, *, start: datetime, end: datetime, step: timedelta
) -> Evidence | None:
    """Return the symptom's values in a period, or None if they could not all be read."""
    query_args: dict[str, JsonValue] = {
        "query": symptom.probe.query,
        "source": symptom.probe.source,
        "cluster": symptom.cluster,
        "minutes": ceil((end - start) / timedelta(minutes=1)),
        "step": step.seconds,
        "at": format_time(end),
    }
    with suppress_read_errors():
        evidence = tool_runner.call_tool("metrics_query", query_args)
        return None if isinstance(conclude_good_news("gone", evidence.gaps), Unproven) else evidence
    return None


def read_series_since(
    tool_runner: ToolRunner, symptom: MeasuredSymptom, seen_at: datetime, now: datetime
) -> SymptomSeries | None:
    """Read the series that showed the symptom at `seen_at`, on a grid that ends now."""
    grid_start = now - ceil((now - seen_at) / _STEP) * _STEP
    return read_series(tool_runner, symptom, grid_start, now)


def is_replica_label(name: str) -> bool:
    """Return whether a label gets another value when a pod is replaced."""
    return name == "instance" or "pod" in name


def list_worst_samples(probe: SymptomProbe, rows: Sequence[SeriesRow]) -> list[SymptomSample]:
    choose_worst = min if probe.at_most is None else max
    value_by_time: dict[float, float] = {}
    for row in rows:
        for timestamp, value in row.points:
            value_by_time[timestamp] = choose_worst(value, value_by_time.get(timestamp, value))
    return [
        SymptomSample(at=datetime.fromtimestamp(timestamp, UTC), value=value)
        for timestamp, value in sorted(value_by_time.items())
    ]


def _find_vanishing_time(
    symptom: MeasuredSymptom, rows: Sequence[SeriesRow], written_at: datetime
) -> datetime | None:
    """Return when a series ended unhealthy, unless it is that of a pod and another pod took over."""
    probe = symptom.probe
    settling_start = (written_at - SETTLING_TIME).timestamp()
    earliest_time = min(settling_start, (symptom.baseline.at - _STEP).timestamp())
    bad_times = (at for row in rows for at, value in row.points if probe.compute_excess(value))
    last_bad_time = max(bad_times, default=0)
    last_time = max((row.points[-1][0] for row in rows), default=inf)
    newest_start = max((row.points[0][0] for row in rows if row.points[-1][0] == last_time), default=0)
    end_times = []
    for row in rows:
        end_time, last_value = row.points[-1]
        takeover_start = min(settling_start, end_time) - SETTLING_TIME.seconds
        has_newer_row = newest_start > max(row.points[0][0], takeover_start)
        is_replaced = (has_newer_row or end_time < last_bad_time) and any(map(is_replica_label, row.labels))
        if end_time >= earliest_time and probe.compute_excess(last_value) and not is_replaced:
            end_times.append(end_time)
    return datetime.fromtimestamp(min(end_times), UTC) if end_times else None
