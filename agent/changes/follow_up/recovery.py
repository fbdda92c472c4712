"""Samples a measured symptom before and after its fix, and tells what the samples show."""

from __future__ import annotations

from datetime import datetime, timedelta

from interlock.agent.changes.follow_up.measurement import read_probe
from interlock.agent.changes.follow_up.symptom import SymptomObservation
from interlock.approvals.record.follow_ups import Progress
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomSample
from interlock.core.errors import InterlockError, StoreFailed
from interlock.core.evidence.gaps import capture_gaps
from interlock.core.evidence.good_news import Unproven, conclude_good_news
from interlock.core.text.wording import format_time_of_day
from interlock.tools.registry import ToolRunner

_MAX_SAMPLES_BEFORE_CHANGE = 20
_MAX_SAMPLES = 240


def add_sample(
    progress: Progress, symptom: MeasuredSymptom, tool_runner: ToolRunner, now: datetime
) -> Progress:
    """Return the progress with the symptom's value now. A value that cannot be read adds no sample."""
    progress = progress.model_copy(update={"sampled_at": now})
    try:
        with capture_gaps() as gap_log:
            reading = read_probe(
                symptom.probe, symptom.cluster, symptom.window_seconds, tool_runner.call_tool
            )
    except StoreFailed:
        raise
    except InterlockError:
        return progress
    is_in_healthy_range = not symptom.probe.compute_excess(reading.value)
    if is_in_healthy_range and isinstance(conclude_good_news("gone", gap_log.list_gaps()), Unproven):
        return progress
    samples = (*progress.samples, SymptomSample(at=now, value=reading.value))
    max_samples = _MAX_SAMPLES if progress.changed_at else _MAX_SAMPLES_BEFORE_CHANGE
    return progress.model_copy(update={"samples": samples[-max_samples:]})


def observe_samples(progress: Progress, symptom: MeasuredSymptom, now: datetime) -> SymptomObservation:
    """Tell whether the symptom is there now. It counts as gone only when a whole window lies after the change.

    The description has no value, because readers of a change may not be allowed to read the source.
    """
    probe = symptom.probe
    if not progress.samples or progress.samples[-1].at != now:
        return SymptomObservation("unread", _describe_missing_value(progress, symptom, now))
    excess = probe.compute_excess(progress.samples[-1].value)
    if excess > probe.compute_excess(symptom.baseline.value) / 2:
        return SymptomObservation("there", f"“{probe.title}” outside the healthy range", "measurement")
    if excess:
        return SymptomObservation("better", f"“{probe.title}” is better than before, but not healthy")
    if now - (progress.judged_since or now) < timedelta(seconds=symptom.window_seconds):
        return SymptomObservation("unread", f"“{probe.title}” has only just become healthy", is_early=True)
    return SymptomObservation("gone", method="measurement")


def _describe_missing_value(progress: Progress, symptom: MeasuredSymptom, now: datetime) -> str:
    """A log of batches has no value between them, so the last batch since the change is worth telling."""
    text = f"I could read no value of “{symptom.probe.title}”"
    first_whole_window_at = (progress.judged_since or now) + timedelta(seconds=symptom.window_seconds)
    for sample in progress.samples[-1:]:
        if sample.at >= first_whole_window_at and symptom.probe.compute_excess(sample.value):
            return f"{text} since it was outside the healthy range at {format_time_of_day(sample.at, now)}"
    return text
