"""Reads the six hours before a change, to draw them and to tell whether its symptom had ended before.

Only a metric is read back so far. Any other number has the samples that were taken since its fix was offered.
"""

from __future__ import annotations

from collections.abc import Sequence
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
from interlock.core.evidence.model import Evidence
from interlock.core.text.wording import format_time_of_day
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.metrics.report import MetricReport

HISTORY_DURATION = timedelta(hours=6)
_STEP = timedelta(seconds=15)


@dataclass(frozen=True)
class SymptomHistory:
    """All known values, oldest first. `is_unread` means that the hours before the change could not be read."""

    probe: SymptomProbe
    samples: Sequence[SymptomSample]
    evidence: Evidence | None = None
    is_unread: bool = False

    def describe_earlier_ends(self, before: datetime) -> str:
        """Say how often the symptom had ended and come back before a moment, or return ''."""
        if self.is_unread:
            return "I could not read whether it had ended before."
        end_times = self._list_end_times(before)
        if not end_times:
            return ""
        last_time = format_time_of_day(end_times[-1], before)
        if len(end_times) == 1:
            return f"It had also ended at {last_time}, and came back."
        first_time = format_time_of_day(self.samples[0].at, before)
        return f"It had also ended {len(end_times)} times since {first_time}, last at {last_time}, and came back."

    def _list_end_times(self, before: datetime) -> list[datetime]:
        """Return the start of each healthy minute that lies between two unhealthy values."""
        samples = [sample for sample in self.samples if sample.at < before]
        runs = [list(run) for _, run in groupby(samples, self._is_healthy)]
        healthy_runs = [run for run in runs[1:-1] if self._is_healthy(run[0])]
        return [run[0].at for run in healthy_runs if run[-1].at - run[0].at >= SETTLING_TIME]

    def _is_healthy(self, sample: SymptomSample) -> bool:
        return not self.probe.compute_excess(sample.value)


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
