"""Runs the recorder of one cluster in whichever replica holds that cluster's lease."""

from __future__ import annotations

import logging
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import timedelta

from interlock.core.audit import AuditLog
from interlock.core.cancellation import Stop, Stopped, sleep_unless_stopped, use_stop_signal
from interlock.core.clock import Clock
from interlock.core.clusters.history_records import HEARTBEAT_INTERVAL, build_record_id
from interlock.core.clusters.watch import ResourceWatcher, StreamingTransport
from interlock.core.errors import InterlockError
from interlock.core.history.log_collector import LogCollector
from interlock.core.history.recorder import HistoryRecorder
from interlock.core.history.settings import HistorySettings, list_recorded_resources
from interlock.core.messaging.leased_jobs import Job, JobKind, JobQueue
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.redaction import Redactor
from interlock.core.store import Store

LEASE_DURATION = timedelta(seconds=20)
_WRITE_INTERVAL_SECONDS = 0.25
_LIMITS_INTERVAL = timedelta(minutes=5)
_RESTART_DELAY = timedelta(seconds=3)
_log = logging.getLogger(__name__)


def list_history_resources(settings: HistorySettings) -> tuple[str, ...]:
    """Return the resources that must be watched for the history."""
    return tuple(resource.partition("/")[0] for resource in list_recorded_resources(settings))


@dataclass
class HistoryWorker:
    """Records the history of one cluster from watches that the caller runs."""

    cluster: str
    transport: StreamingTransport
    watchers: Sequence[ResourceWatcher]
    settings: HistorySettings
    store: Store
    audit: AuditLog
    redactor: Redactor
    clock: Clock
    _last_problem: str = ""

    def join_queue(self, queue: WorkQueue) -> None:
        """When the queue stops, what has arrived is stored, and another replica takes over."""
        name = f"history:{build_record_id([self.cluster])}"
        queue.jobs.register_kind(JobKind(name, self._record_history, LEASE_DURATION, interval=_RESTART_DELAY))

    def _record_history(self, job: Job, jobs: JobQueue) -> None:
        try:
            self._record_until_stopped(jobs, job)
        except Stopped:
            raise
        except Exception as error:  # The growing delay of a failed job would leave a long gap.
            problem = error.message if isinstance(error, InterlockError) else type(error).__name__
            if problem != self._last_problem:
                _log.warning("the history is interrupted", extra={"error": problem})
            self._last_problem = problem

    def _record_until_stopped(self, jobs: JobQueue, job: Job) -> None:
        recorder = HistoryRecorder(
            self.store, self.cluster, self.settings, self.redactor, self.clock,
            lambda connection: jobs.has_lease(connection, job),
        )  # fmt: skip
        recorder.enforce_limits()
        self.audit.note("history.started", {"cluster": self.cluster})
        collector = LogCollector(self.cluster, self.transport, self.settings, self.clock, recorder.add_log)
        with ExitStack() as subscriptions:
            collector.start()
            subscriptions.callback(collector.stop)
            for watcher in self.watchers:
                for listener in (recorder, collector) if watcher.resource == "pods" else (recorder,):
                    watcher.subscribe(listener)
                    subscriptions.callback(watcher.unsubscribe, listener)
            self._write_periodically(recorder)

    def _write_periodically(self, recorder: HistoryRecorder) -> None:
        last_heartbeat = last_limits_check = self.clock.now()
        while True:
            try:
                sleep_unless_stopped(_WRITE_INTERVAL_SECONDS)
            except Stopped:
                with use_stop_signal(Stop()):
                    recorder.write_pending(extend_periods=True)
                raise
            now = self.clock.now()
            is_heartbeat_due = abs(now - last_heartbeat) >= HEARTBEAT_INTERVAL
            recorder.write_pending(extend_periods=is_heartbeat_due)
            if is_heartbeat_due:
                last_heartbeat = now
            if abs(now - last_limits_check) >= _LIMITS_INTERVAL:
                recorder.enforce_limits()
                last_limits_check = now
