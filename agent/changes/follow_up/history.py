"""Reads the six hours before a change, to draw them and to tell whether its symptom had ended before.

Only a metric is read back so far. Any other number has the samples that were taken since its fix was offered.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import groupby

from interlock.agent.changes.follow_up.series import (
    SETTLING_TIME,
    SymptomSeries,
    list_worst_samples,
    query_range,
)
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.core.errors import suppress_read_errors
from interlock.core.evidence.model import Evidence
from interlock.core.text.wording import format_time_of_day
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.metrics.report import MetricReport

HISTORY_DURATION = timedelta(hours=6)
_STEP = timedelta(seconds=15)
_MAX_COUNTED_ENDS = 10
"""Each end in a log costs reads of its requests."""
_UNREAD_TEXT = "I could not read whether it had ended before."


@dataclass(frozen=True)
class SymptomHistory:
    """All known values, oldest first. `is_unread` means that the hours before the change could not be read."""

    probe: SymptomProbe
    samples: Sequence[SymptomSample]
    evidence: Evidence | None = None
    is_unread: bool = False

    def describe_earlier_ends(
        self, before: datetime, had_requests: Callable[[datetime, datetime], bool]
    ) -> str:
        """Say how often the symptom had ended and come back before a moment, or return ''."""
        if self.is_unread:
            return _UNREAD_TEXT
        # Only a pause between two unhealthy values is an end that did not last.
        samples = [sample for sample in self.samples if sample.at < before]
        pauses = [
            (start, end)
            for start, end in self._list_healthy_periods(samples)
            if samples[0].at < start and end < samples[-1].at
        ]
        if not pauses:
            return ""
        since = pauses[-_MAX_COUNTED_ENDS][0] if len(pauses) > _MAX_COUNTED_ENDS else samples[0].at
        with suppress_read_errors():
            end_times = [start for start, end in pauses if start >= since and had_requests(start, end)]
            return _format_end_times(end_times, since=since, now=before)
        return _UNREAD_TEXT

    def find_onset(self, seen_at: datetime) -> datetime:
        """Return the end of the last healthy minute before the symptom was seen, or else the first known time."""
        periods = self._list_healthy_periods([sample for sample in self.samples if sample.at < seen_at])
        first_known_at = min([seen_at, *(sample.at for sample in self.samples[:1])])
        return max((end for _, end in periods), default=first_known_at)

    def _list_healthy_periods(self, samples: Sequence[SymptomSample]) -> list[tuple[datetime, datetime]]:
        """Return the start and the end of each stretch that is healthy for at least a minute."""
        runs = [list(run) for is_healthy, run in groupby(samples, self._is_healthy) if is_healthy]
        return [(run[0].at, run[-1].at) for run in runs if run[-1].at - run[0].at >= SETTLING_TIME]

    def _is_healthy(self, sample: SymptomSample) -> bool:
        return not self.probe.compute_excess(sample.value)


def _format_end_times(end_times: Sequence[datetime], *, since: datetime, now: datetime) -> str:
    if not end_times:
        return ""
    last_time = format_time_of_day(end_times[-1], now)
    if len(end_times) == 1:
        return f"It had also ended at {last_time}, and came back."
    first_time = format_time_of_day(since, now)
    return f"It had also ended {len(end_times)} times since {first_time}, last at {last_time}, and came back."


def read_history(tool_runner: ToolRunner, symptom: MeasuredSymptom, series: SymptomSeries) -> SymptomHistory:
    """Put the hours before the write in front of the series, whose values lie closer together."""
    start = series.written_at - HISTORY_DURATION
    evidence = query_range(tool_runner, symptom, start=start, end=series.written_at, step=_STEP)
    if evidence is None:
        return SymptomHistory(symptom.probe, series.samples, is_unread=True)
    samples = list_worst_samples(symptom.probe, evidence.parse_data(MetricReport).series)
    series_start = series.samples[0].at if series.samples else series.written_at
    earlier_samples = [sample for sample in samples if sample.at < series_start]
    return SymptomHistory(symptom.probe, [*earlier_samples, *series.samples], evidence)
