"""Decides whether a fix gets the credit for a symptom that is gone."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from interlock.agent.follow_up.other_changes import (
    CLOCK_TOLERANCE,
    Execution,
    OtherChangeSearch,
    find_change_before_fix,
    find_other_change,
    load_execution,
)
from interlock.agent.follow_up.outcome import NO_DOUBT, Doubt
from interlock.agent.follow_up.presence import describe_missing_presence, get_last_seen_time
from interlock.agent.follow_up.replaced_pods import find_pod_replacement
from interlock.agent.follow_up.stopped_workloads import find_stop_doubt
from interlock.core.errors import InterlockError, PolicyDenied, StoreFailed
from interlock.core.text.wording import format_time_of_day

if TYPE_CHECKING:
    from interlock.agent.follow_up.thread_fix import ThreadChanges
    from interlock.approvals.client import ChangeClient
    from interlock.approvals.state.changes import Change
    from interlock.approvals.state.follow_ups import Progress, SymptomToEnd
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

    @property
    def _namespace(self) -> str:
        measured = self.symptom.measured
        return (measured.probe.namespace if measured else "") or self.thread.change.namespace

    def find_doubt(self, grace_period: timedelta, now: datetime) -> Doubt:
        """Say why the fix may not be what ended the symptom."""
        targets = self.thread.list_fix_targets(self.progress)
        doubts = [find_stop_doubt(self.tool_runner, self.symptom, targets, self.thread.change.namespace)]
        if self.progress.stage != "gone":
            change = replace(self.thread.change, follow_up=self.progress.to_follow_up())
            fix_changes = [change, *self.thread.list_partners(self.progress)]
            execution_by_id = self._load_executions(fix_changes)
            executions = list(execution_by_id.values())
            doubts.append(self._find_earlier_end(execution_by_id.get(change.id), executions, now))
            doubts.append(self._find_later_cause(fix_changes, executions, grace_period, now))
        return _merge_doubts(doubts)

    def _load_executions(self, fix_changes: list[Change]) -> dict[str, Execution]:
        execution_by_id = {}
        for change in fix_changes:
            with suppress(PolicyDenied):
                if execution := load_execution(self.client, self.requester, change, self.tool_runner):
                    execution_by_id[change.id] = execution
        return execution_by_id

    def _find_earlier_end(
        self, own_execution: Execution | None, executions: list[Execution], now: datetime
    ) -> Doubt:
        change = self.thread.change
        began_at = own_execution.began_at if own_execution else self.progress.changed_at or now
        if reason := describe_missing_presence(change, self.progress, self.symptom, began_at):
            return Doubt(reason)
        seen_at = get_last_seen_time(self.progress, self.symptom)
        if not (self._namespace and own_execution and seen_at):
            return NO_DOUBT
        search = find_change_before_fix(
            self.tool_runner, self._namespace, executions, seen_at=seen_at, began_at=began_at
        )
        return _build_doubt(search, now)

    def _find_later_cause(
        self, fix_changes: list[Change], executions: list[Execution], grace_period: timedelta, now: datetime
    ) -> Doubt:
        progress = self.progress
        if not self._namespace:
            return NO_DOUBT
        follow_ups = [fix_change.follow_up for fix_change in fix_changes if fix_change.follow_up]
        change_times = [follow_up.changed_at or follow_up.judged_since or now for follow_up in follow_ups]
        # Somebody else can end the symptom while the change is still running.
        change_times += [execution.began_at - CLOCK_TOLERANCE for execution in executions]
        first_change_time = min(change_times)
        # A change that the symptom outlasted by the grace period did not end it.
        start = max(first_change_time, (progress.judged_since or now) - grace_period)
        end = progress.clean_since or now
        search = find_other_change(self.tool_runner, self._namespace, executions, start=start, end=end)
        doubt = _build_doubt(search, now)
        if doubt.reason or not executions:
            return doubt
        try:
            replaced_at = find_pod_replacement(
                self.tool_runner, self.symptom, executions, search.all_changes, start=start, end=end
            )
        except StoreFailed:
            raise
        except InterlockError:
            return Doubt("I could not read whether a pod was replaced", is_temporary=True)
        if replaced_at:
            time_text = format_time_of_day(replaced_at, now)
            return Doubt(f"it ended only after something else replaced a pod, at {time_text}")
        return doubt


def _merge_doubts(doubts: list[Doubt]) -> Doubt:
    """Return the first lasting reason, or else the first temporary one, or else all caveats."""
    if reasons := [doubt for doubt in doubts if doubt.reason]:
        return min(reasons, key=lambda doubt: doubt.is_temporary)
    return Doubt(caveat=" ".join(dict.fromkeys(doubt.caveat for doubt in doubts if doubt.caveat)))


def _build_doubt(search: OtherChangeSearch, now: datetime) -> Doubt:
    if search.change and search.change.at:
        return Doubt(f"it ended only after another change, at {format_time_of_day(search.change.at, now)}")
    if search.coverage == "unread":
        return Doubt("I could not read whether something else changed", is_temporary=True)
    # Most installations may not list Secrets, so a partial read must not prevent every good verdict.
    if search.coverage == "partial":
        return Doubt(caveat="I saw no other change, but could not read every kind of object.")
    return NO_DOUBT
