"""Schedules jobs that several processes could run but only one should.

A worker leases a job's row for a limited time.

If a worker dies, its lease expires and another worker takes the job. A job may therefore run twice and must
tolerate that; it can make its writes depend on the lease with `has_lease`. If `schedule_job` is called while the
job runs, the job is due again when that run ends. A job whose workers died `MAX_CRASHES` times in a row is given up.

The caller supplies the clock, so tests do not have to wait.
"""

from __future__ import annotations

import logging
import secrets
import threading
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial
from typing import NamedTuple

from pydantic import JsonValue
from sqlalchemy import Connection, bindparam, case, func, select, text, update
from sqlalchemy.exc import IntegrityError

from interlock.core.cancellation import Stopped, raise_if_stopped
from interlock.core.clock import Clock, format_stored_time
from interlock.core.errors import InterlockError, Outage, StoreFailed
from interlock.core.store import Store
from interlock.core.store.tables import job

DEFAULT_LEASE_DURATION = timedelta(minutes=5)
MAX_CRASHES = 5
CRASHES_REASON = f"the service ended {MAX_CRASHES} times during this work, possibly for lack of memory"
_FIRST_RETRY_SECONDS, _MAX_RETRY_SECONDS = 15, 900
_RENEWALS_PER_LEASE = 10
_log = logging.getLogger(__name__)
_SCHEDULE_JOB_SQL = text(
    "INSERT INTO job (name, due_at, attempts, payload) VALUES (:name, :due, 0, '{}') "
    "ON CONFLICT (name) DO UPDATE SET due_at = excluded.due_at, attempts = 0 "
    "WHERE job.leased_until IS NOT NULL OR job.due_at > excluded.due_at"
)
"""Inserts or reschedules a job.

A waiting job keeps its due time unless the new time is earlier. For a running job, `complete_job` notices the
changed due time.
"""
_IS_UNLEASED = func.coalesce(job.c.leased_until, "") <= bindparam("now")
_IS_READY = (job.c.due_at <= bindparam("now")) & _IS_UNLEASED
_ENTRIES_QUERY = (
    select(job.c.name, _IS_READY, job.c.leased_until.is_not(None) & _IS_UNLEASED, job.c.crashes)
    .where(_IS_READY | job.c.name.in_(bindparam("names", expanding=True)))
    .order_by(job.c.due_at)
)

OutcomeWrite = Callable[[], None]
"""Finishes or releases a job or a delivery. The queue repeats the call while the database is away."""


@dataclass(frozen=True)
class Job:
    """A leased job.

    `attempts` is the number of earlier failures. `due_at` is the due time that the job had when it was
    leased. `crashes` counts the leases that expired since the job last ran to its end.
    """

    name: str
    payload: dict[str, JsonValue]
    attempts: int
    due_at: str = ""
    owner: str = ""
    lease_duration: timedelta = DEFAULT_LEASE_DURATION
    crashes: int = 0

    @property
    def subject(self) -> str:
        """The part of the name after the kind."""
        return self.name.partition(":")[2]


class JobEntry(NamedTuple):
    """The state of a stored job. A ready one is due and has no valid lease."""

    name: str
    is_ready: bool
    has_expired_lease: bool
    crashes: int | None


@dataclass(frozen=True)
class JobKind:
    """The handler of the jobs named `name` or `name:...`. It may run again after a crash."""

    name: str
    handle: Callable[[Job, JobQueue], None]
    lease_duration: timedelta = DEFAULT_LEASE_DURATION
    at_once: int = 1
    max_waiting: int = 0
    """This many more may wait for a model."""
    interval: timedelta | None = None
    """The queue creates one job named `name`, which is due again this long after each run."""
    calls_model: bool = False
    """Such jobs share slots unless the kind `keeps_own_slots`. They take turns at a throttled model."""
    keeps_own_slots: bool = False
    give_up: Callable[[Job, JobQueue], None] = lambda _job, _jobs: None
    """Runs in place of `handle` after `MAX_CRASHES`, and tells the people who wait for the job."""


class JobQueue:
    """One worker's access to the stored jobs."""

    def __init__(self, store: Store, clock: Clock, worker_id: str) -> None:
        self._store = store
        self._clock = clock
        self._worker_id = worker_id

    def ensure_job_exists(
        self,
        name: str,
        *,
        interval: timedelta | None = None,
        due_at: datetime | None = None,
        payload: Mapping[str, JsonValue] | None = None,
    ) -> None:
        """Create a job with this name unless it exists. An existing job keeps its due time."""
        row = {
            "name": name,
            "due_at": format_stored_time(due_at or self._clock.now()),
            "every_seconds": int(interval.total_seconds()) if interval else None,
            "attempts": 0,
            "payload": dict(payload or {}),
        }
        try:
            with self._store.write() as connection:
                if connection.execute(select(job.c.name).where(job.c.name == name)).first() is None:
                    connection.execute(job.insert().values(**row))
        except StoreFailed as error:
            if not isinstance(error.__cause__, IntegrityError):
                raise  # an IntegrityError is fine: another process created the same job just now

    def schedule_job(self, connection: Connection, name: str, due_at: datetime) -> None:
        """Schedule the job with this name for `due_at`, in the caller's transaction.

        A missing job is created. A waiting job keeps its due time if that is earlier. A job that is running
        now will run once more.
        """
        connection.execute(_SCHEDULE_JOB_SQL, {"name": name, "due": format_stored_time(due_at)})

    def list_job_entries(self, connection: Connection, names: Collection[str] = ()) -> list[JobEntry]:
        """Return the ready jobs and those with these names. The job that has been due the longest is first."""
        parameters = {"now": format_stored_time(self._clock.now()), "names": list(names)}
        return [JobEntry(*row) for row in connection.execute(_ENTRIES_QUERY, parameters)]

    def lease_job(self, name: str, lease_duration: timedelta) -> Job | None:
        """Lease a job. Return None if it is no longer ready, or if another transaction has locked it."""
        now = self._clock.now()
        query = select(job).where(job.c.name == name, _IS_READY).with_for_update(skip_locked=True)
        lease = {"owner": self._worker_id, "leased_until": format_stored_time(now + lease_duration)}
        with self._store.write() as connection:
            row = connection.execute(query, {"now": format_stored_time(now)}).first()
            if row is None:
                return None
            crashes = (row.crashes or 0) + (row.leased_until is not None)
            connection.execute(update(job).where(job.c.name == name).values(crashes=crashes, **lease))
        return Job(name, row.payload, row.attempts, row.due_at, self._worker_id, lease_duration, crashes)

    def lease_next_job(
        self, *, lease_duration: timedelta = DEFAULT_LEASE_DURATION, kinds: Collection[str] | None = None
    ) -> Job | None:
        """Lease the ready job that has been due the longest, or return None.

        `kinds` limits the jobs by their name, or by its part before the first `:`. By default all jobs qualify.
        """
        with self._store.read() as connection:
            entries = self.list_job_entries(connection)
        for entry in entries:
            is_wanted = kinds is None or entry.name in kinds or entry.name.partition(":")[0] in kinds
            if is_wanted and (leased_job := self.lease_job(entry.name, lease_duration)):
                return leased_job
        return None

    def renew_leases(self, leased_jobs: Collection[Job], *, waits_for_rows: bool = False) -> set[str]:
        """Extend the leases of jobs that have different owners, and return the owners of those that were extended.

        Without `waits_for_rows`, a row that another transaction has locked is left out, so that it delays no other.
        """
        durations = {leased_job.owner: leased_job.lease_duration for leased_job in leased_jobs}
        query = select(job.c.owner).where(job.c.owner.in_(durations))
        with self._store.write() as connection:
            owners = set(connection.scalars(query.with_for_update(skip_locked=not waits_for_rows)))
            now = self._clock.now()
            lease_ends = {owner: format_stored_time(now + durations[owner]) for owner in owners}
            if lease_ends:
                renewal = update(job).values(leased_until=case(lease_ends, value=job.c.owner))
                connection.execute(renewal.where(job.c.owner.in_(owners)))
        return owners

    def is_lease_lost(self, leased_job: Job) -> bool:
        with self._store.read() as connection:
            return connection.scalar(select(job.c.name).where(job.c.owner == leased_job.owner)) is None

    def has_lease(self, connection: Connection, leased_job: Job) -> bool:
        """Return whether this worker still holds the job's lease.

        Call this in the transaction that writes the job's result.
        """
        row = connection.execute(
            select(job.c.owner).where(job.c.name == leased_job.name).with_for_update()
        ).first()
        return row is not None and row.owner == self._worker_id

    @contextmanager
    def keep_lease_alive(self, leased_job: Job, lease_duration: timedelta) -> Iterator[None]:
        """Renew the job's lease on a reserved connection while the block runs.

        This is for a lease that the queue did not take, and so does not renew.
        """
        block_ended = threading.Event()
        leases = JobQueue(self._store.reserved, self._clock, self._worker_id)

        def renew_lease_periodically() -> None:
            while not block_ended.wait(lease_duration.total_seconds() / _RENEWALS_PER_LEASE):
                lease_end = format_stored_time(self._clock.now() + lease_duration)
                with suppress(StoreFailed):
                    leases._update_owned_job(leased_job, leased_until=lease_end)

        thread = threading.Thread(
            target=renew_lease_periodically, name=f"lease of {leased_job.name}", daemon=True
        )
        thread.start()
        try:
            yield
        finally:
            block_ended.set()
            thread.join()

    def complete_job(self, leased_job: Job) -> None:
        """Mark the job as done. Do nothing if this worker no longer holds its lease.

        A recurring job is due again after its interval. Any other job is deleted, unless it was scheduled
        again while it ran.
        """
        with self._store.write() as connection:
            is_owned = (job.c.name == leased_job.name) & (job.c.owner == self._worker_id)
            row = connection.execute(select(job.c.every_seconds).where(is_owned)).first()
            if row is None:
                return
            if row.every_seconds is None:
                deleted_count = connection.execute(
                    job.delete().where(is_owned, job.c.due_at == leased_job.due_at)
                ).rowcount
                if not deleted_count:
                    release = update(job).values(leased_until=None, owner=None, crashes=None, error=None)
                    connection.execute(release.where(is_owned))
                return
            next_due_at = self._clock.now() + timedelta(seconds=row.every_seconds)
            connection.execute(
                update(job)
                .where(is_owned)
                .values(
                    due_at=format_stored_time(next_due_at),
                    leased_until=None,
                    owner=None,
                    attempts=0,
                    crashes=None,
                    error=None,
                )
            )

    def release_job(self, leased_job: Job) -> None:
        """Release the lease so that another worker can take the job at once.

        Use this when the worker shuts down.
        """
        self._update_owned_job(leased_job, leased_until=None, owner=None)

    def reschedule_failed_job(
        self, leased_job: Job, error_message: str, *, outage: Outage | None = None
    ) -> None:
        """Release a failed job and schedule a retry. The delay doubles with each failure, up to 15 minutes.

        An `outage` counts as no failure, and keeps the delay short.
        """
        delay_seconds = min(_FIRST_RETRY_SECONDS * 2**leased_job.attempts, _MAX_RETRY_SECONDS)
        if outage:
            delay_seconds = max(outage.retry_seconds, _FIRST_RETRY_SECONDS)
        self._update_owned_job(
            leased_job,
            due_at=format_stored_time(self._clock.now() + timedelta(seconds=delay_seconds)),
            leased_until=None,
            owner=None,
            attempts=leased_job.attempts + (outage is None),
            error=error_message,
        )

    def attempt_job(self, kind: JobKind, leased_job: Job) -> OutcomeWrite:
        """Run the handler under the current stop signal. A stopped job is released, and a failed one retried."""
        reschedule_job = partial(self.reschedule_failed_job, leased_job)
        try:
            if leased_job.crashes < MAX_CRASHES:
                kind.handle(leased_job, self)
            else:
                _log.error("the job %s is given up: %s", leased_job.name, CRASHES_REASON)
                if leased_job.crashes < 2 * MAX_CRASHES:  # The report may be what kills the process.
                    kind.give_up(leased_job, self)
        except Stopped:
            return partial(self.release_job, leased_job)
        except Outage as outage:
            return partial(reschedule_job, outage.message, outage=outage)
        except InterlockError as error:
            return partial(reschedule_job, error.message)
        except Exception as error:  # This is our own bug.
            _log.error("the job %s failed with %s", leased_job.name, type(error).__name__)
            return partial(reschedule_job, type(error).__name__)
        return partial(self.complete_job, leased_job)

    def _update_owned_job(self, leased_job: Job, **values: object) -> None:
        is_owned = (job.c.name == leased_job.name) & (job.c.owner == self._worker_id)
        with self._store.write() as connection:
            connection.execute(update(job).where(is_owned).values(**values))


def run_next_job(kind: JobKind, store: Store, clock: Clock) -> bool:
    """Run one job in this thread, for a program that has no queue. Return whether one was due."""
    raise_if_stopped()
    jobs = JobQueue(store, clock, secrets.token_hex(8))
    leased_job = jobs.lease_next_job(lease_duration=kind.lease_duration, kinds=(kind.name,))
    if leased_job is None:
        return False
    with jobs.keep_lease_alive(leased_job, kind.lease_duration):
        write_outcome = jobs.attempt_job(kind, leased_job)
    write_outcome()
    return True
