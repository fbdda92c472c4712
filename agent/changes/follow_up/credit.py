"""Decides whether a fix gets the credit for a symptom that is gone.

It gets none if the symptom had ended or was ending, if something that the workload needs changed before the measured
end, if the data is missing, or if the workload stopped. Other changes count from a minute before the
write, or without a series from the last check before it. A failed read is tried again until the grace period ends.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING

from interlock.agent.changes.follow_up.other_changes import (
    CLOCK_TOLERANCE,
    Execution,
    describe_changes,
    find_other_changes,
    load_execution,
)
from interlock.agent.changes.follow_up.outcome import (
    ALREADY_ENDING,
    ENDED_BEFORE_CHANGE,
    NO_DOUBT,
    Doubt,
    SymptomTimeouts,
)
from interlock.agent.changes.follow_up.presence import find_presence_doubt, get_last_seen_time, was_seen_gone
from interlock.agent.changes.follow_up.replaced_pods import find_pod_replacement, list_symptom_objects
from interlock.agent.changes.follow_up.series import SETTLING_TIME, SymptomSeries, read_series
from interlock.agent.changes.follow_up.stopped_workloads import find_stop_doubt, list_query_words
from interlock.agent.changes.follow_up.symptom import SymptomObservation
from interlock.agent.changes.follow_up.symptom_end import SymptomEnd, measure_symptom_end
from interlock.agent.changes.follow_up.traffic import describe_missing_traffic
from interlock.core.errors import InterlockError, PolicyDenied, StoreFailed
from interlock.core.text.wording import format_time_of_day

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.thread_fix import ThreadChanges
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.approvals.record.follow_ups import Progress, SymptomToEnd
    from interlock.approvals.record.symptoms import MeasuredSymptom
    from interlock.core.identity import Principal
    from interlock.tools.registry import ToolRunner


@dataclass(frozen=True)
class CreditCheck:
    """Looks for another reason for the end of a symptom. Every read runs as `requester`."""

    client: ChangeClient
    requester: Principal
    tool_runner: ToolRunner
    thread: ThreadChanges
    progress: Progress
    symptom: SymptomToEnd
    timeouts: SymptomTimeouts
    now: datetime

    @property
    def _namespace(self) -> str:
        measured = self.symptom.measured
        return (measured.probe.namespace if measured else "") or self.thread.change.namespace

    @property
    def _metric(self) -> MeasuredSymptom | None:
        measured = self.symptom.measured or self.progress.alert_series
        return measured if measured and measured.probe.query else None

    @cached_property
    def _fix_changes(self) -> list[Change]:
        change = replace(self.thread.change, follow_up=self.progress.to_follow_up())
        return [change, *self.thread.list_partners(self.progress)]

    @cached_property
    def _execution_by_id(self) -> dict[str, Execution]:
        executions = {change.id: self._load_execution(change) for change in self._fix_changes}
        return {change_id: execution for change_id, execution in executions.items() if execution}

    @property
    def _executions(self) -> list[Execution]:
        """The change's own comes first."""
        return list(self._execution_by_id.values())

    @property
    def _deadline(self) -> datetime:
        return max(execution.ended_at for execution in self._executions) + self.timeouts.grace_period

    @cached_property
    def series(self) -> SymptomSeries | None:
        """The symptom's metric around the write. None if it has no metric, or that could not be read."""
        if self._metric is None or self.thread.change.id not in self._execution_by_id:
            return None
        write_times = [execution.began_at for execution in self._executions]
        return read_series(self.tool_runner, self._metric, write_times, self.now)

    @property
    def _written_at(self) -> datetime:
        execution = self._execution_by_id.get(self.thread.change.id)
        return execution.began_at if execution else self.progress.changed_at or self.now

    @cached_property
    def _ending_series(self) -> SymptomSeries | None:
        """The series, if it shows the end of this symptom. A diagnosed symptom can outlast its alert."""
        series = self.series
        if series is None or series.before is None or series.recovery is None:
            return None
        return None if self.progress.seen_at and self.progress.seen_at > series.recovery.at else series

    @cached_property
    def end(self) -> SymptomEnd:
        """When the symptom ended, given that it is gone."""
        if self._ending_series and self._ending_series.recovery:
            return SymptomEnd(self._ending_series.recovery.at)
        return measure_symptom_end(self.tool_runner, self.symptom, self.progress, self._written_at, self.now)

    @cached_property
    def _names_by_namespace(self) -> dict[str, list[str]]:
        """The names that may be those of the symptom's workloads, and of the objects that the fix changed."""
        names = {self._namespace: list_query_words(self._metric.probe.query) if self._metric else []}
        users = [user for execution in self._executions for user in execution.users]
        for ref in (
            *list_symptom_objects(self.symptom),
            *self.thread.list_fix_targets(self.progress),
            *users,
        ):
            names.setdefault(ref.namespace, []).append(ref.name)
        return {namespace: names[namespace] for namespace in names if namespace}

    def confirm_by_series(self, observation: SymptomObservation) -> SymptomObservation:
        """Correct a check that finds no symptom by what its series and its traffic show since the write."""
        observation = self._confirm_by_course(observation)
        measured = self.symptom.measured or self._metric
        if observation.state != "gone" or measured is None:
            return observation
        objects = [*list_symptom_objects(self.symptom), *self.thread.list_fix_targets(self.progress)]
        reason = describe_missing_traffic(
            self.tool_runner,
            measured,
            {self._namespace, *(ref.name for ref in objects)} - {""},
            written_at=self._written_at,
            ended_at=(self.progress.gone_at and self.progress.symptom_ended_at) or self.end.at,
            now=self.now,
        )
        return SymptomObservation("unread", reason) if reason else observation

    def _confirm_by_course(self, observation: SymptomObservation) -> SymptomObservation:
        if observation.state != "gone" or self._metric is None:
            return observation
        if self.series is None:
            return SymptomObservation(
                "unread", f"the series of “{self._metric.probe.title}” could not be read"
            )
        confirmation = self.series.confirm_recovery(self._deadline, self.timeouts, self.now)
        if self.progress.has_bad_verdict:
            return observation if self.series.find_sample(self.now) else confirmation
        # Many alerts have no series once they end, such as those about a crashing pod. The diagnosis then decides.
        is_settling = confirmation.is_early and not self.series.shows_symptom(self.series.samples[-1])
        return confirmation if self.symptom.measured or is_settling else observation

    def find_recovery_time(self) -> datetime | None:
        """Return when a measured symptom ended, if its series shows that it did so in time."""
        series = self.series if self.symptom.measured else None
        if series and series.before and series.recovery and series.recovery.at <= self._deadline:
            return series.recovery.at
        return None

    def had_recovered_before(self, later_change: Change) -> bool:
        """Return whether a later change ran only after the first healthy minute."""
        is_sampled = self.symptom.measured and not self._metric
        recovered_at = self.end.at if is_sampled else self.find_recovery_time()
        execution = self._load_execution(later_change) if recovered_at else None
        return bool(recovered_at and execution and execution.began_at >= recovered_at + SETTLING_TIME)

    def was_there_at(self, later_change: Change) -> bool:
        """Return whether the symptom outlasted this change until a later one ran."""
        if self.series is None or (execution := self._load_execution(later_change)) is None:
            return self.progress.last_state == "there"
        had_time = execution.began_at - self.series.written_at >= SETTLING_TIME
        return had_time and self.series.shows_symptom(self.series.find_sample(execution.began_at))

    def find_doubt(self) -> Doubt:
        """Say why the fix may not be what ended the symptom."""
        targets = self.thread.list_fix_targets(self.progress)
        doubts = [find_stop_doubt(self.tool_runner, self.symptom, targets, self.thread.change.namespace)]
        if self.progress.stage != "gone":
            series = self._ending_series
            doubts.append(self._find_doubt_in_series(series) if series else self._find_doubt_in_checks())
        return _merge_doubts(doubts)

    def _load_execution(self, change: Change) -> Execution | None:
        with suppress(PolicyDenied):
            return load_execution(self.client, self.requester, change, self.tool_runner)
        return None

    def _find_doubt_in_series(self, series: SymptomSeries) -> Doubt:
        # A diagnosis can see the end before the series does, and the time of a merge is only an estimate.
        needs_checks = not self.symptom.measured or self.progress.find_stage_time("synced")
        if needs_checks and was_seen_gone(self.progress, self.symptom, series.written_at):
            return ENDED_BEFORE_CHANGE
        if series.is_healthy_at(series.written_at):
            return ENDED_BEFORE_CHANGE
        doubt = self._find_other_cause(series.written_at - SETTLING_TIME)
        is_first_write = all(execution.began_at >= series.written_at for execution in self._executions)
        if is_first_write or self.end.at <= series.written_at:
            return _merge_doubts([doubt, series.find_trend_doubt()])
        return doubt

    def _find_doubt_in_checks(self) -> Doubt:
        written_at = self._written_at
        doubt = find_presence_doubt(self.thread.change, self.progress, self.symptom, written_at)
        if doubt == ENDED_BEFORE_CHANGE or (doubt.reason and not self.end.shows_symptom):
            return doubt
        if self.end.is_exact and self.end.at < written_at - CLOCK_TOLERANCE:
            return ENDED_BEFORE_CHANGE if self.end.at <= written_at - SETTLING_TIME else ALREADY_ENDING
        seen_at = get_last_seen_time(self.progress, self.symptom) or written_at
        return self._find_other_cause(min(seen_at, written_at))

    def _find_other_cause(self, seen_at: datetime) -> Doubt:
        """Search from `seen_at`, or from the fix's first write if that is earlier, until the symptom's end."""
        executions = self._executions
        end = self.end.at
        start = min([seen_at, *(execution.began_at - CLOCK_TOLERANCE for execution in executions)])
        if len(executions) > 1:  # A change that the symptom outlasted by the grace period did not end it.
            last_written_at = max(execution.began_at for execution in executions)
            start = max(start, min(last_written_at, end) - self.timeouts.grace_period)
        try:
            search = find_other_changes(
                self.tool_runner, self._names_by_namespace, executions, start=start, end=end
            )
            if search.changes:
                names = describe_changes(search.changes, self.thread.change.namespace, self.now)
                return Doubt(f"it ended only after another change: {names}")
            workloads = [ref for ref in search.needs if ref.namespace in self._names_by_namespace]
            replaced_at = find_pod_replacement(
                self.tool_runner,
                self.symptom,
                executions,
                search.all_changes,
                workloads=workloads,
                start=start,
                end=end,
            )
        except StoreFailed:
            raise
        except InterlockError:
            return Doubt("I could not read whether something else changed", is_temporary=True)
        if replaced_at and executions:
            time_text = format_time_of_day(replaced_at, self.now)
            return Doubt(f"it ended only after something else replaced a pod, at {time_text}")
        if not search.is_whole:
            return Doubt(caveat="I saw no other change, but could not read every kind of object.")
        return NO_DOUBT


def _merge_doubts(doubts: list[Doubt]) -> Doubt:
    """Return the first lasting reason, or else the first temporary one, or else all caveats."""
    if reasons := [doubt for doubt in doubts if doubt.reason]:
        return min(reasons, key=lambda doubt: doubt.is_temporary)
    return Doubt(caveat=" ".join(dict.fromkeys(doubt.caveat for doubt in doubts if doubt.caveat)))
