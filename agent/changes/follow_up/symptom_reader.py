"""Reads what one check of a symptom needs beyond its present value: its course, its end and its traffic.

No other change has any part in these reads, so none can alter a verdict's stage.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING

from interlock.agent.changes.follow_up.history import SymptomHistory, read_history
from interlock.agent.changes.follow_up.made_changes import list_targets
from interlock.agent.changes.follow_up.presence import get_last_seen_time
from interlock.agent.changes.follow_up.series import SETTLING_TIME, RequestGaps, SymptomSeries, read_series
from interlock.agent.changes.follow_up.symptom import SymptomObservation, list_symptom_objects
from interlock.agent.changes.follow_up.symptom_end import SymptomEnd, date_recovery, measure_symptom_end
from interlock.agent.changes.follow_up.traffic import TrafficReader
from interlock.core.errors import suppress_read_errors

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.outcome import SymptomTimeouts
    from interlock.approvals.record.changes import Change
    from interlock.approvals.record.follow_ups import Progress, SymptomToEnd
    from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomSample
    from interlock.core.clusters.objects import ObjectRef
    from interlock.tools.registry import ToolRunner


@dataclass(frozen=True)
class SymptomReader:
    """Each read runs at most once. The symptom may last until `deadline`."""

    tool_runner: ToolRunner
    change: Change
    progress: Progress
    symptom: SymptomToEnd
    timeouts: SymptomTimeouts
    written_at: datetime
    deadline: datetime
    now: datetime

    @property
    def measured(self) -> MeasuredSymptom | None:
        """The symptom's own number, or else that of its alert."""
        return self.symptom.measured or self.progress.alert_series

    @property
    def objects(self) -> list[ObjectRef]:
        """The objects that have the symptom, and those that the change wrote."""
        return [*list_symptom_objects(self.symptom), *list_targets(self.change)]

    @property
    def namespace(self) -> str:
        measured = self.symptom.measured
        return (measured.probe.namespace if measured else "") or self.change.namespace

    @cached_property
    def series(self) -> SymptomSeries | None:
        """The symptom's metric around the write. None without a metric, or if it or its requests cannot be read."""
        if self.measured is None or self.traffic is None or not self.measured.probe.query:
            return None
        if series := read_series(self.tool_runner, self.measured, self.written_at, self.now):
            with suppress_read_errors():
                return replace(series, request_gaps=self.traffic.read_request_gaps(series.evidence))
        return None

    @cached_property
    def history(self) -> SymptomHistory | None:
        """The hours before the write, and the time since. None if the symptom has no number."""
        if self.measured is None:
            return None
        if self.series:
            return read_history(self.tool_runner, self.measured, self.series)
        samples = sorted({self.measured.baseline, *self.progress.samples}, key=lambda sample: sample.at)
        return SymptomHistory(self.measured.probe, samples, is_unread=bool(self.measured.probe.query))

    @cached_property
    def traffic(self) -> TrafficReader | None:
        if self.measured is None:
            return None
        seen_at = get_last_seen_time(self.progress, self.symptom) or self.measured.baseline.at
        names = {self.namespace, *(ref.name for ref in self.objects)} - {""}
        return TrafficReader(
            self.tool_runner.call_tool,
            self.measured,
            names,
            seen_at=min(seen_at, self.written_at),
            now=self.now,
        )

    @cached_property
    def end(self) -> SymptomEnd:
        """When the symptom ended, given that it is gone. A number that fell with its requests dates no end."""
        recovery = self._find_series_recovery()
        if self.series is None or recovery is None:
            return measure_symptom_end(
                self.tool_runner, self.symptom, self.progress, self.written_at, self.now
            )
        probe = self.series.probe
        end = date_recovery(probe, self.series.samples, recovery, self.series.request_gaps.idle_times)
        # A symptom that ended long before the write shows its end only in the hours before.
        if end.at == self.series.samples[0].at and self.history and self.history.evidence:
            with suppress_read_errors():
                idle_times = self._history_request_gaps.idle_times
                return date_recovery(probe, self.history.samples, recovery, idle_times)
        return end

    def _find_series_recovery(self) -> SymptomSample | None:
        if self.series is None:
            return None
        recovery = self.series.present_recovery if self.progress.has_bad_verdict else self.series.recovery
        has_outlasted_alert = recovery and self.progress.seen_at and self.progress.seen_at > recovery.at
        return None if has_outlasted_alert else recovery

    def describe_earlier_ends(self, before: datetime) -> str:
        return self.history.describe_earlier_ends(before, self._had_requests) if self.history else ""

    def list_caveats(self) -> list[str]:
        """Nobody has said whether an alert's count needs requests, so its diagnosis decides, with a warning."""
        if self.traffic and self.traffic.describe_uncounted_requests():
            return ["I could not count requests for its alert."]
        return []

    def _had_requests(self, start: datetime, end: datetime) -> bool:
        if self.traffic is None or self.traffic.describe_uncounted_requests():
            return False
        if self.series and self.history:
            return self._history_request_gaps.shows_end(self.history.samples, start, end)
        return self.traffic.had_enough_lines(start, end)

    @cached_property
    def _history_request_gaps(self) -> RequestGaps:
        """Raises an InterlockError if the requests cannot be read."""
        gaps = self.series.request_gaps if self.series else RequestGaps()
        if self.traffic and self.history and self.history.evidence:
            gaps |= self.traffic.read_request_gaps(self.history.evidence)
        return gaps

    def confirm_by_series(self, observation: SymptomObservation) -> SymptomObservation:
        """Correct a check that finds no symptom by what its series and its traffic show since the write."""
        if observation.state != "gone":
            return observation
        observation = self._confirm_by_course(observation)
        if not (observation.state == "gone" or observation.is_early) or self.traffic is None:
            return observation
        is_watched = self.progress.stage == "gone"
        ended_at = (self.progress.symptom_ended_at if is_watched else None) or self.end.at
        reason = self.traffic.describe_missing_traffic(since=ended_at, now=self.now)
        if self.symptom.measured:
            reason = reason or self.traffic.describe_uncounted_requests()
        return SymptomObservation("unread", reason) if reason else observation

    def _confirm_by_course(self, observation: SymptomObservation) -> SymptomObservation:
        if self.measured is None or not self.measured.probe.query:
            return observation
        title = self.measured.probe.title
        if self.series is None:
            return SymptomObservation("unread", f"the series of “{title}” could not be read")
        if self.progress.has_bad_verdict:
            has_value = self.series.find_sample(self.now) is not None
            if (has_value and self.series.present_recovery) or not (has_value or self.symptom.measured):
                return observation
            return SymptomObservation("unread", f"“{title}” was not healthy in the last minute")
        watched_series = self.series
        deadline = self.deadline
        if self.progress.first_bad_verdict_at and self.progress.gone_at:
            deadline = self.progress.gone_at
            watched_series = self.series.drop_samples_before(deadline - SETTLING_TIME)
        confirmation = watched_series.confirm_recovery(deadline, self.timeouts, self.now)
        # Many alerts have no series once they end, such as those about a crashing pod. The diagnosis then decides.
        is_settling = confirmation.is_early and not self.series.shows_symptom(self.series.samples[-1])
        return confirmation if self.symptom.measured or is_settling else observation

    def has_recovered_in_time(self) -> bool:
        """Return whether the series of a measured symptom shows a healthy minute that began by the deadline."""
        recovery = self.series.recovery if self.series and self.symptom.measured else None
        if recovery is None or recovery.at > self.deadline:
            return False
        return not (self.traffic and self.traffic.describe_uncounted_requests())
