"""Follows the demo's changes. The real follow-up measures the recorded recovery, without waiting between checks.

Guarantee: only the change that made the recorded fix is measured. Every other change gets no verdict.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from interlock.agent.changes.follow_up.jobs import start_change_follow_up
from interlock.agent.changes.follow_up.recovery import add_sample
from interlock.agent.changes.follow_up.worker import SEARCH_INTERVAL, FollowUpWorker
from interlock.agent.changes.offers.symptoms import measure_difference
from interlock.approvals.record.follow_ups import FollowUpStore, Progress, SymptomToEnd
from interlock.core.clock import SystemClock
from interlock.surfaces.demo.alerts import align_alert_with_recording, resolve_recorded_alert
from interlock.surfaces.demo.folder import DemoFolder
from interlock.tools.analysis.compare.model import ComparisonReport

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.approvals.record.changes import Change
    from interlock.core.messaging.work_queue import WorkQueue

NO_RECOVERY_TEXT = (
    "The cluster is a recording, and it holds nothing that follows this change. So nothing is measured, and no "
    "recovery is shown. The recording of the incident applies unless the rollback of acquirer alone is in effect; "
    "--reset-demo starts anew."
)
_CHECK_INTERVAL = timedelta(seconds=15)
_TIME_BEFORE_FIX = timedelta(minutes=2)
_MAX_CHANGES = 500
_EXECUTION_POLLS = 100
_EXECUTION_POLL_SECONDS = 0.1


class DemoFollowUpWorker:
    """Stands in for the worker that follows changes in real time."""

    def __init__(self, runtime: Runtime) -> None:
        assert runtime.demo and runtime.approvals
        self._runtime = runtime
        self._cluster = runtime.demo
        self._client = runtime.approvals.change_client
        self._follow_ups = FollowUpStore(runtime.store, SystemClock())
        self._worker = FollowUpWorker(runtime, self._client, runtime.demo)
        self._followed_ids: set[str] = set()

    def join_queue(self, queue: WorkQueue) -> None:
        queue.jobs.register_routine(self.follow_changes, SEARCH_INTERVAL)

    def finish_change(self, change_id: str) -> None:
        """Wait briefly while a service executes the change, and follow it, so that its page shows the result."""
        for _ in range(_EXECUTION_POLLS):
            if self._client.get_redacted_change(change_id).state not in ("APPROVED", "CLAIMED"):
                break
            time.sleep(_EXECUTION_POLL_SECONDS)
        self.follow_changes()

    def follow_changes(self) -> None:
        """Follow each executed change to its end."""
        with DemoFolder(self._runtime.state_dir.parent).lock("follow-up"):
            changes = self._client.list_visible_changes(
                self._runtime.principal, states=("SUCCEEDED", "FAILED"), limit=_MAX_CHANGES
            )
            new_changes = [change for change in changes if change.id not in self._followed_ids]
            fixes = [change for change in new_changes if self._cluster.is_fixed_by(change.digest)]
            for change in new_changes:
                if change not in fixes:
                    self._end_without_verdict(change)
            for change in fixes:
                self._play_recovery(change)
            if new_changes:
                align_alert_with_recording(self._runtime)
            self._followed_ids.update(change.id for change in new_changes)

    def _end_without_verdict(self, change: Change) -> None:
        progress, _ = self._follow_ups.get(change.id)
        if not progress.milestones and change.outcome and change.outcome.changed:
            progress = progress.copy_with_milestone("unknown", self._cluster.now(), NO_RECOVERY_TEXT)
            self._worker.end_follow_up(change, progress)

    def _play_recovery(self, change: Change) -> None:
        """Run each check at its time in the recording. After an interruption, continue behind the last sample."""
        recording = self._cluster.recording
        progress, _ = self._follow_ups.get(change.id)
        if not progress.milestones:
            self._store_alert_symptom(change)
            self._sample_before_fix(change, progress)
        elif not progress.waiting:
            return
        # The first check is at the time of the recorded fix, because the follow-up dates the write by it.
        start = recording.fix.fixed_at
        if progress.milestones and progress.sampled_at:
            start = progress.sampled_at + _CHECK_INTERVAL
        for moment in _iter_check_times(start, recording.recovery.now):
            with self._cluster.rewind_to(moment):
                if moment >= recording.fix.alert_resolved_at:
                    resolve_recorded_alert(self._runtime, recording.fix.alert_resolved_at)
                if not self._follow_ups.get(change.id)[0].milestones:
                    start_change_follow_up(self._runtime.store, change.id, clock=self._cluster)
                while self._worker.run_next_due_job():
                    pass

    def _store_alert_symptom(self, change: Change) -> None:
        """Measure the incident's symptom for a fix that was requested without one, such as by hand."""
        _, symptom = self._follow_ups.get(change.id)
        if symptom and symptom.measured:
            return
        fix = self._cluster.recording.fix
        with self._cluster.rewind_to(fix.fixed_at - _TIME_BEFORE_FIX):
            tool_runner = self._runtime.calls(self._runtime.principal, change.conversation)
            comparison = tool_runner.call_tool("compare", {"namespace": fix.namespace})
            difference = comparison.parse_data(ComparisonReport).find_strongest_difference()
            measured = measure_difference(difference, change.cluster, tool_runner) if difference else None
        with self._runtime.store.write() as connection:
            self._follow_ups.create_follow_up(connection, change.id)
            self._follow_ups.save_symptom(
                connection, change.id, SymptomToEnd(measured=measured), replace=True
            )

    def _sample_before_fix(self, change: Change, progress: Progress) -> None:
        """Take the samples that the follow-up takes while a change waits for its approval."""
        _, symptom = self._follow_ups.get(change.id)
        if symptom is None or symptom.measured is None or progress.samples:
            return
        fixed_at = self._cluster.recording.fix.fixed_at
        for moment in _iter_check_times(fixed_at - _TIME_BEFORE_FIX, fixed_at):
            with self._cluster.rewind_to(moment):
                tool_runner = self._runtime.calls(self._runtime.principal, change.conversation)
                progress = add_sample(progress, symptom.measured, tool_runner, moment)
        with self._runtime.store.write() as connection:
            self._follow_ups.save(connection, change.id, progress, ended=False)


def _iter_check_times(start: datetime, end: datetime) -> Iterator[datetime]:
    while start <= end:
        yield start
        start += _CHECK_INTERVAL
