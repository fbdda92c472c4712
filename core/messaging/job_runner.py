"""The part of the queue that starts jobs and routines. The queue's threads call it.

Guarantee: a kind that calls no model waits only for its own slots, also during a drain. Jobs that were in
two crashes run one at a time, so that one which kills its process has no others given up with it.
"""

from __future__ import annotations

import logging
import secrets
from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from functools import partial

from sqlalchemy import Connection

from interlock.core.cancellation import Stopped
from interlock.core.clock import Clock
from interlock.core.errors import InterlockError
from interlock.core.messaging.leased_jobs import Job, JobEntry, JobKind, JobQueue, OutcomeWrite
from interlock.core.messaging.runs import Run, Runs
from interlock.core.slots import WorkSlots
from interlock.core.store import Store

MODEL_JOBS_AT_ONCE = 2
MAX_WAITING_MODEL_JOBS = 10
"""A job gives up its slot while it waits for a model, so that a slow model delays no other job."""
_SUSPECT_CRASHES = 2
_log = logging.getLogger(__name__)


class JobRunner:
    """The kinds of job and the routines of one process. They may be registered while the queue runs."""

    def __init__(
        self, store: Store, clock: Clock, worker_id: str, runs: Runs, wake_dispatcher: Callable[[], None]
    ) -> None:
        self.model_slots = WorkSlots(MODEL_JOBS_AT_ONCE, MAX_WAITING_MODEL_JOBS)
        self.waiting_model_job_count = 0
        self._store = store
        self._clock = clock
        self._worker_id = worker_id
        self._leases = JobQueue(store.reserved, clock, worker_id)
        self._runs = runs
        self._wake_dispatcher = wake_dispatcher
        self._kinds: dict[str, tuple[JobKind, WorkSlots]] = {}
        self._routines: tuple[_Routine, ...] = ()

    def register_kind(self, kind: JobKind) -> None:
        shares_slots = kind.calls_model and not kind.keeps_own_slots
        slots = WorkSlots(kind.at_once, kind.max_waiting, within=self.model_slots if shares_slots else None)
        slots.outermost.pool.on_free = self._wake_if_jobs_wait
        self._kinds = {**self._kinds, kind.name: (kind, slots)}
        self._wake_dispatcher()

    def register_routine(self, work: Callable[[], object], interval: timedelta) -> None:
        """Call `work` at this interval in every process, without a lease. Two calls never overlap in one process."""
        self._routines = (*self._routines, _Routine(work, interval))

    def start_due_routines(self) -> None:
        now = self._clock.now()
        for routine in self._routines:
            if routine.is_due(now) and routine.slots.reserve_slot():
                routine.started_at = now
                self._runs.start_run(Run(routine.slots), routine.attempt_work)

    def list_entries(self, connection: Connection) -> list[JobEntry]:
        """Read the due jobs of all kinds, and the recurring ones, with one query."""
        if not self._kinds:
            return []
        recurring_names = [kind.name for kind, _ in self._kinds.values() if kind.interval]
        return self._leases.list_job_entries(connection, recurring_names)

    def start_jobs(self, entries: Sequence[JobEntry], *, is_draining: bool, may_take_over: bool) -> None:
        running_names = {run.job.name for run in self._runs if run.job}
        full_slots: set[WorkSlots] = set()
        waiting_count = 0
        for entry in entries:
            registration = self._kinds.get(entry.name) or self._kinds.get(entry.name.partition(":")[0])
            if registration is None or not entry.is_ready or entry.name in running_names:
                continue
            kind, slots = registration
            is_held = (is_draining and kind.calls_model) or (entry.has_expired_lease and not may_take_over)
            if not kind.interval and (entry.crashes or 0) + entry.has_expired_lease >= _SUSPECT_CRASHES:
                is_held = is_held or self._is_suspect_running()
            if not is_held and slots not in full_slots:
                if slots.reserve_slot():
                    self._start_job(entry.name, kind, slots)
                    continue
                full_slots.add(slots)  # A slot that becomes free during this pass is not for a later row.
            waiting_count += kind.calls_model
        self.waiting_model_job_count = waiting_count

    def create_missing_jobs(self, entries: Sequence[JobEntry]) -> None:
        stored_names = {entry.name for entry in entries}
        for kind, _ in self._kinds.values():
            if kind.interval and kind.name not in stored_names:
                self._leases.ensure_job_exists(kind.name, interval=kind.interval)
                self._wake_dispatcher()

    def renew_leases(self) -> None:
        """Extend the leases of the running jobs, and cancel each job whose lease is lost."""
        running_jobs = [(run.job, run) for run in self._runs if run.job]
        if not running_jobs:
            return
        renewed_owners = self._leases.renew_leases([job for job, _ in running_jobs])
        for job, run in running_jobs:
            if job.owner in renewed_owners:
                continue
            if self._leases.is_lease_lost(job):
                run.stop.set()
            elif run.renewal_slots.reserve_slot():
                self._runs.start_run(Run(run.renewal_slots), partial(self._renew_locked_lease, job))

    def _is_suspect_running(self) -> bool:
        """A recurring job is left out, because it may run for as long as its process does."""
        recurring_names = {kind.name for kind, _ in self._kinds.values() if kind.interval}
        jobs = (run.job for run in self._runs if run.job and run.job.name not in recurring_names)
        return any(job.crashes >= _SUSPECT_CRASHES for job in jobs)

    def _renew_locked_lease(self, job: Job) -> OutcomeWrite:
        """In a storm, one webhook after another locks the row of an incident's job, so only waiting gets a turn."""
        self._leases.renew_leases([job], waits_for_rows=True)
        return lambda: None

    def _start_job(self, name: str, kind: JobKind, slots: WorkSlots) -> None:
        """Lease the row and start its thread in a reserved slot. Each lease has an owner of its own."""
        owner = f"{self._worker_id}:{secrets.token_hex(4)}"
        job = None
        try:
            job = JobQueue(self._store.reserved, self._clock, owner).lease_job(name, kind.lease_duration)
        finally:
            if job is None:
                slots.cancel_reservation()
        if job is None:
            return
        jobs = JobQueue(self._store, self._clock, owner)
        run = Run(slots, job=job, is_question=kind.calls_model, is_background=kind.calls_model)
        self._runs.start_run(run, partial(jobs.attempt_job, kind, job))

    def _wake_if_jobs_wait(self) -> None:
        if self.waiting_model_job_count:
            self._wake_dispatcher()


class _Routine:
    def __init__(self, work: Callable[[], object], interval: timedelta) -> None:
        self.slots = WorkSlots(1)
        self.started_at: datetime | None = None
        self._work = work
        self._interval = interval

    def is_due(self, now: datetime) -> bool:
        """It is also due after the clock was set back."""
        return self.started_at is None or abs(now - self.started_at) >= self._interval

    def attempt_work(self) -> OutcomeWrite:
        try:
            with suppress(InterlockError, Stopped):  # The next call does what this one left.
                self._work()
        except Exception as error:
            _log.error("a routine failed with %s", type(error).__name__)
        return lambda: None
