"""Schedules jobs that several processes could run but only one should.

A worker leases a job's row for a limited time.

A lease is taken with one conditional update. If a worker dies, its lease expires and another worker takes the
job. A job may therefore run twice and must tolerate that; it can make its writes depend on the lease with
`has_lease`. If `schedule_job` is called while the job runs, the job is due again when that run ends.

The caller supplies the clock, so tests do not have to wait.
"""

from __future__ import annotations

import logging
import os
import socket
import threading
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import lru_cache
from typing import Any

from pydantic import JsonValue
from sqlalchemy import Connection, Select, bindparam, func, or_, select, text, update
from sqlalchemy.exc import IntegrityError

from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.core.clock import Clock, format_stored_time
from interlock.core.errors import InterlockError, StoreFailed
from interlock.core.store import Store
from interlock.core.store.tables import job

DEFAULT_LEASE_DURATION = timedelta(minutes=5)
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


@dataclass(frozen=True)
class Job:
    """A leased job.

    `attempts` is the number of earlier failures. `due_at` is the due time that the job had when it was
    leased.
    """

    name: str
    payload: dict[str, JsonValue]
    attempts: int
    due_at: str = ""


_IS_UNLEASED = func.coalesce(job.c.leased_until, "") <= bindparam("now")


@lru_cache
def _build_next_job_query(kinds: tuple[str, ...] | None) -> Select[*tuple[Any, ...]]:
    """Every idle worker polls with this query, and building it costs more than running it."""
    query = select(job).where(job.c.due_at <= bindparam("now"), _IS_UNLEASED)
    if kinds is not None:
        prefix_tests = (job.c.name.startswith(f"{kind}:", autoescape=True) for kind in kinds)
        query = query.where(or_(job.c.name.in_(kinds), *prefix_tests))
    return query.order_by(job.c.due_at).limit(1)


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

    def lease_next_job(
        self, *, lease_duration: timedelta = DEFAULT_LEASE_DURATION, kinds: Collection[str] | None = None
    ) -> Job | None:
        """Lease the unleased job that has been due the longest.

        Return None if there is none, or if another worker took it first. `kinds` limits the jobs by the part
        of their name before the first `:`. By default all jobs qualify.
        """
        parameters = {"now": format_stored_time(self._clock.now())}
        query = _build_next_job_query(None if kinds is None else tuple(kinds))
        with self._store.read() as connection:
            if connection.execute(query, parameters).first() is None:
                return None
        with self._store.write() as connection:
            row = connection.execute(query, parameters).first()
            if row is None:
                return None
            update_result = connection.execute(
                update(job)
                .where(job.c.name == row.name, job.c.due_at == row.due_at, _IS_UNLEASED)
                .values(
                    owner=self._worker_id, leased_until=format_stored_time(self._clock.now() + lease_duration)
                ),
                parameters,
            )
        return Job(row.name, row.payload, row.attempts, row.due_at) if update_result.rowcount == 1 else None

    def count_due_jobs(self, kind: str) -> int:
        """Count the jobs named `kind:...` that wait for a worker."""
        now = format_stored_time(self._clock.now())
        is_due = (job.c.due_at <= now) & (func.coalesce(job.c.leased_until, "") <= now)
        query = select(func.count()).where(is_due, job.c.name.startswith(f"{kind}:", autoescape=True))
        with self._store.read() as connection:
            return connection.execute(query).scalar_one()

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

        This allows a short lease, so that another worker soon takes over the job of a dead worker.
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
                    connection.execute(update(job).where(is_owned).values(leased_until=None, owner=None))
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
                    error=None,
                )
            )

    def release_job(self, leased_job: Job) -> None:
        """Release the lease so that another worker can take the job at once.

        Use this when the worker shuts down.
        """
        self._update_owned_job(leased_job, leased_until=None, owner=None)

    def reschedule_failed_job(self, leased_job: Job, error_message: str) -> None:
        """Release a failed job and schedule a retry. The delay doubles with each failure, up to 15 minutes."""
        delay_seconds = min(_FIRST_RETRY_SECONDS * 2**leased_job.attempts, _MAX_RETRY_SECONDS)
        self._update_owned_job(
            leased_job,
            due_at=format_stored_time(self._clock.now() + timedelta(seconds=delay_seconds)),
            leased_until=None,
            owner=None,
            attempts=leased_job.attempts + 1,
            error=error_message,
        )

    def run_leased_job(
        self, leased_job: Job, handler: Callable[[], None], lease_duration: timedelta, stop: Stop
    ) -> None:
        """Run a leased job and renew its lease meanwhile.

        The job is released if `stop` interrupts it, and is retried later if it fails.
        """
        with self.keep_lease_alive(leased_job, lease_duration):
            self._run_and_settle_job(leased_job, handler, stop)

    def _run_and_settle_job(self, leased_job: Job, handler: Callable[[], None], stop: Stop) -> None:
        try:
            with use_stop_signal(stop):
                handler()
        except Stopped:
            self.release_job(leased_job)
        except InterlockError as error:
            self.reschedule_failed_job(leased_job, error.message)
        except Exception as error:  # a bug in one job must not end the thread that runs all the others
            _log.error("the job %s failed with %s", leased_job.name, type(error).__name__)
            self.reschedule_failed_job(leased_job, type(error).__name__)
        else:
            self.complete_job(leased_job)

    def run_next_job(
        self,
        handlers: Mapping[str, Callable[[Job], None]],
        *,
        lease_duration: timedelta = DEFAULT_LEASE_DURATION,
    ) -> str | None:
        """Lease and run one job, and renew its lease meanwhile. Return its name, or None if no job was due.

        An InterlockError from the handler is not raised; it is stored and the job is retried later. The keys
        of `handlers` are the part of a job's name before the first `:`.
        """
        leased_job = self.lease_next_job(lease_duration=lease_duration, kinds=handlers.keys())
        if leased_job is None:
            return None
        try:
            with self.keep_lease_alive(leased_job, lease_duration):
                handlers[leased_job.name.partition(":")[0]](leased_job)
        except InterlockError as error:
            self.reschedule_failed_job(leased_job, error.message)
        else:
            self.complete_job(leased_job)
        return leased_job.name

    def _update_owned_job(self, leased_job: Job, **values: object) -> None:
        is_owned = (job.c.name == leased_job.name) & (job.c.owner == self._worker_id)
        with self._store.write() as connection:
            connection.execute(update(job).where(is_owned).values(**values))


class JobLoop:
    """Threads that poll for jobs until they are stopped.

    They pause while there is no job or the store is down. Idle threads take turns, so their number adds no queries.

    `run_job` receives the worker id to use for the lease, and returns whether it found a job.
    """

    def __init__(
        self, name: str, run_job: Callable[[str], bool], *, thread_count: int, pause_seconds: float
    ) -> None:
        self._run_job = run_job
        self._pause_seconds = pause_seconds
        self._wake_condition = threading.Condition()
        self._wake_count = 0
        self._pause_turn = threading.Lock()
        self.is_stopping = False
        self.stop_signal = Stop()
        """For `JobQueue.run_leased_job`: it interrupts the jobs that are running when the loop is stopped."""
        self._threads = [
            threading.Thread(target=self._run_jobs_until_stopped, name=f"{name}-{number}")
            for number in range(thread_count)
        ]

    def start(self) -> None:
        """Start the worker threads."""
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        """Stop the worker threads and wait until they have ended."""
        self.is_stopping = True
        self.stop_signal.set()
        self.wake_workers()
        for thread in self._threads:
            thread.join()

    def wake_workers(self) -> None:
        """Wake the paused worker threads because a job is due."""
        with self._wake_condition:
            self._wake_count += 1
            self._wake_condition.notify_all()

    def _run_jobs_until_stopped(self) -> None:
        worker_id = f"{socket.gethostname()}:{os.getpid()}:{threading.current_thread().name}"
        while not self.is_stopping:
            self._run_job_or_pause(worker_id)

    def _run_job_or_pause(self, worker_id: str) -> None:
        previous_wake_count = self._wake_count
        with suppress(StoreFailed):
            if self._run_job(worker_id):
                return
        with self._pause_turn, self._wake_condition:
            self._wake_condition.wait_for(
                lambda: self.is_stopping or self._wake_count != previous_wake_count, self._pause_seconds
            )
