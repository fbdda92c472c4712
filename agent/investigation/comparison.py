"""Reads the comparison and the dependency map of a question's subject, as facts that can be cited."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.investigation.calls import CompletedCall, Fact
from interlock.agent.investigation.reader import Reader
from interlock.agent.investigation.suspect_activity import select_suspect_activity
from interlock.core.clock import format_time
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.tools.analysis.compare.model import ComparisonReport, Observation
from interlock.tools.analysis.dependencies.activity import Activity
from interlock.tools.analysis.dependencies.tool import DependencyReport, render_activity

_DETAILED_DIFFERENCES, _MAX_UNREAD_LENGTH = 2, 400
_MIN_RELEVANCE, _MIN_CLOSE_RELEVANCE, _MAX_DISTANT_ACTIVITIES = 0.15, 0.25, 3
_MAX_MAP_LIMITS_LENGTH, _MAX_REMOTE_LINES = 250, 2
_MIN_ONSET_RELEVANCE = 0.65
_MAX_ALERT_DELAY = timedelta(minutes=2)


@dataclass(frozen=True)
class SubjectComparison:
    """The comparison of a workload, or of a namespace if `name` is ''. Tools are called at the first use."""

    reader: Reader
    namespace: str
    name: str = ""
    stated_onset: datetime | None = None
    earlier_ended_at: datetime | None = None
    list_problem_starts: Callable[[], Iterable[datetime]] = tuple

    @property
    def onset(self) -> datetime | None:
        """The start of this fault: of the measured starts, the nearest to the stated one.

        What had ended by then, or was measured before an earlier occurrence ended, belongs to another fault.
        """
        stated_onset = self.stated_onset
        onset = self.report.onset
        if stated_onset is None or onset is None:
            return onset
        difference = self.report.find_strongest_difference()
        had_ended = (
            difference and difference.ended_at and difference.ended_at < stated_onset - _MAX_ALERT_DELAY
        )
        starts = [*([] if had_ended else [onset]), *self.list_problem_starts()]
        if self.earlier_ended_at:
            starts = [start for start in starts if start > self.earlier_ended_at]
        return min(starts, key=lambda start: abs(start - stated_onset), default=stated_onset)

    @property
    def comparison(self) -> CompletedCall:
        at = format_time(self.stated_onset) if self.stated_onset else ""
        return self.reader.calls.call_tool("compare", namespace=self.namespace, name=self.name, at=at)

    @property
    def dependencies(self) -> CompletedCall:
        at = format_time(self.onset) if self.onset else ""
        return self.reader.calls.call_tool("dependencies", namespace=self.namespace, name=self.name, at=at)

    @property
    def report(self) -> ComparisonReport:
        return self.comparison.parse_data(ComparisonReport)

    @property
    def activities(self) -> list[Activity]:
        return self.dependencies.parse_data(DependencyReport).activities

    def precedes_symptom(self, moment: datetime) -> bool:
        """Return whether a moment lies before the onset, or before the start of the strongest difference.

        The onset can be the last line of work that stopped, which is earlier than what stopped it.
        """
        difference = self.report.find_strongest_difference()
        start_times = (self.onset, difference.at if difference else None)
        return any(moment <= start_time for start_time in start_times if start_time)

    def find_suspect(self) -> Activity | None:
        """Return the change that the chart marks as the suspect, if it came before the symptom."""
        activity = select_suspect_activity(self.activities)
        return activity if activity and self.precedes_symptom(activity.at) else None

    def finds_harm_in(self, workload: ObjectRef) -> bool:
        """Return whether the strongest difference is a lasting harm in this workload."""
        difference = self.report.find_strongest_difference()
        return difference is not None and difference.is_current_harm and difference.workload == workload

    def list_observations(self, *sections: str) -> list[Observation]:
        """Return the observations of these sections, in the order of the report."""
        return [observation for observation in self.report.observations if observation.section in sections]

    def list_significant_differences(self) -> list[Fact]:
        """Return the significant differences, strongest first, without examples and series."""
        return [
            self.comparison.build_fact(observation.text)
            for observation in self.list_observations("differences", "replicas")
            if observation.is_significant
        ]

    def list_changed_workload_names(self) -> list[str]:
        """Return the workloads of the namespace that were changed close to a significant onset."""
        activities = self.activities if self.report.is_significant else []
        return [
            activity.workload.name
            for activity in activities
            if activity.workload.namespace == self.namespace and activity.relevance >= _MIN_ONSET_RELEVANCE
        ]

    def iter_difference_facts(self) -> Iterator[Fact]:
        """Yield the verdict, what was not read, and the differences. The strongest have an example and a series."""
        call = self.comparison
        if call.evidence is None:
            yield Fact(f"not read: {call.refusal or call.error}", ())
            return
        yield call.build_fact(self.report.headline)
        if unread := self.report.unread:
            yield Fact(shorten_with_ellipsis("; ".join(unread), _MAX_UNREAD_LENGTH), ())
        for rank, observation in enumerate(self.list_observations("differences", "replicas", "errors")):
            if observation.is_close:
                detail = observation.detail if rank < _DETAILED_DIFFERENCES else ""
                yield call.build_fact("; ".join(filter(None, (observation.text, detail))))

    def iter_changed_value_facts(self) -> Iterator[Fact]:
        """Yield the kinds of line in which a value changed once."""
        for observation in self.list_observations("rare", "unchanged"):
            if observation.has_changed_value and observation.is_close:
                yield self.comparison.build_fact(observation.text)

    def iter_rare_line_facts(self) -> Iterator[Fact]:
        """Yield the rare lines, then what changed at the same time for other clients of a shared dependency."""
        distant_differences = [entry for entry in self.list_observations("differences") if not entry.is_close]
        for observation in (*self.list_observations("rare"), *distant_differences[:2]):
            yield self.comparison.build_fact(observation.text)

    def iter_unchanged_facts(self) -> Iterator[Fact]:
        """Yield the other kinds of line. The first two of each workload that changed at the onset come first,
        because its new pods have no earlier lines to differ from. A workload of another namespace gets only a few.
        """
        observations = self.list_observations("unchanged")
        leading = [
            observation
            for name in dict.fromkeys(self.list_changed_workload_names())
            for observation in [entry for entry in observations if entry.workload.name == name][:2]
        ]
        remote_counts = Counter[ObjectRef]()
        for observation in (*leading, *(entry for entry in observations if entry not in leading)):
            remote_counts[observation.workload] += observation.workload.namespace != self.namespace
            if remote_counts[observation.workload] <= _MAX_REMOTE_LINES:
                yield self.comparison.build_fact(observation.text)

    def iter_activity_facts(self) -> Iterator[Fact]:
        """Yield the activities near the onset. Of those with a weak tie, only the first few."""
        distant_count = 0
        for activity in self.activities:
            relevance = activity.relevance
            is_distant = activity.workload.namespace != self.namespace and relevance < _MIN_CLOSE_RELEVANCE
            distant_count += is_distant
            if not is_distant or (relevance >= _MIN_RELEVANCE and distant_count <= _MAX_DISTANT_ACTIVITIES):
                yield self.dependencies.build_fact(render_activity(activity))

    def iter_map_facts(self) -> Iterator[Fact]:
        """Yield what the map and its activities leave out, then who uses each Service."""
        call = self.dependencies
        if call.evidence is None:
            yield Fact(f"not read: {call.refusal or call.error}", ())
        elif call.evidence.limits:
            yield Fact(shorten_with_ellipsis("; ".join(call.evidence.limits), _MAX_MAP_LIMITS_LENGTH), ())
        yield from map(call.build_fact, call.parse_data(DependencyReport).brief_map)
