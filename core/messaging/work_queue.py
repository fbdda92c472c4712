"""Admits the work of all surfaces, and the jobs of all features. Each process has one queue, and the processes share its rows.

A dispatcher reads the unfinished rows, leases those for which it has a slot, and starts a thread for each. Another
thread renews the leases. Both use reserved connections, so running work cannot make them wait for the pool.

Guarantees: jobs and questions never take each other's slots. People take turns. While a model's provider throttles
a running question, no replica starts another, unless it is urgent or overdue.

Triage, advice, second looks and watches take their turns at a provider apart from questions. Advice computes
one at a time, and two more may wait for a model.
"""

from __future__ import annotations

import logging
import os
import secrets
import socket
import threading
import time
from collections import Counter
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext, suppress
from contextvars import ContextVar
from datetime import datetime, timedelta
from functools import partial

from sqlalchemy import Connection

from interlock.core.clock import Clock, format_stored_time
from interlock.core.context_variables import set_for_block
from interlock.core.errors import StoreFailed
from interlock.core.messaging.inbox import MAX_PLACE, Delivery, Inbox, NewDelivery, QueueEntry
from interlock.core.messaging.job_runner import JobRunner
from interlock.core.messaging.runs import Run, Runs
from interlock.core.messaging.work_kinds import WorkKind, attempt_announcement, attempt_delivery
from interlock.core.slots import WorkSlots
from interlock.core.store import Store

POLL_SECONDS = 0.5
_MIN_PAUSE_SECONDS = 0.05
"""Wake-ups during the pause after a poll share the next poll."""
_PAUSE_SECONDS_PER_ENTRY = 0.0005
"""Each poll reads the whole queue, so a long one is polled less often."""
_RENEWAL_SECONDS = 3.0
_TAKEOVER_DELAY = timedelta(seconds=10)
"""After an outage of the database, living owners get this long to renew their expired leases."""
_HELD_POLL = timedelta(seconds=3)
"""A poll this slow counts as an outage, because a pool holds queries until its database is back."""
_ADMISSION_DELAY = timedelta(seconds=3)
"""When a throttled question ends, the running ones get this long to try the provider before new ones start."""
_NOTICES_AT_ONCE = 4
_log = logging.getLogger("interlock.chat")
_CURRENT_RUN: ContextVar[tuple[WorkQueue, Run] | None] = ContextVar("run", default=None)

MeasureQuestion = Callable[[str], AbstractContextManager[object]]


def _start_thread(work: Callable[[], None]) -> None:
    threading.Thread(target=work, name="queue.work").start()


class _Pause:
    """A short wait. It ends if the clock is set back, so it never lasts longer than its duration."""

    def __init__(self, clock: Clock, duration: timedelta) -> None:
        self._clock = clock
        self._duration = duration
        self._began_at: datetime | None = None

    def begin(self) -> None:
        self._began_at = self._clock.now()

    def is_running(self) -> bool:
        return self._began_at is not None and abs(self._clock.now() - self._began_at) < self._duration


class WorkQueue:
    """The queue of one process. Kinds may be registered while it runs."""

    def __init__(
        self,
        store: Store,
        clock: Clock,
        *,
        measure_question: MeasureQuestion = nullcontext,
        start_work: Callable[[Callable[[], None]], None] = _start_thread,
    ) -> None:
        self._worker_id = f"{socket.gethostname()}:{os.getpid()}:{secrets.token_hex(6)}"
        self.inbox = Inbox(store, clock, self._worker_id)
        self.measure_question = measure_question
        self._leases = Inbox(store.reserved, clock, self._worker_id)
        self._runs = Runs(self._start_in_context, self.wake_dispatcher)
        self.jobs = JobRunner(store, clock, self._worker_id, self._runs, self.wake_dispatcher)
        self._store = store
        self._clock = clock
        self._start_work = start_work
        self._kinds: dict[str, WorkKind] = {}
        self._notice_slots = WorkSlots(_NOTICES_AT_ONCE)
        self._stop_slots = WorkSlots(_NOTICES_AT_ONCE)
        self._entries: list[QueueEntry] = []
        self._place_by_key: dict[str, int] = {}
        self._takeover_pause = _Pause(clock, _TAKEOVER_DELAY)
        self._admission_pause = _Pause(clock, _ADMISSION_DELAY)
        self._drain_deadline: float | None = None
        self._wakeup = threading.Event()
        self._stopping = threading.Event()
        self._ended = threading.Event()
        self._dispatcher = threading.Thread(target=self._dispatch_until_stopped, name="queue.dispatch")
        self._renewer = threading.Thread(target=self._renew_until_ended, name="queue.leases", daemon=True)

    def register_kind(self, kind: WorkKind) -> None:
        kind.slots.pool.on_free = self._wake_if_work_waits
        self._kinds = {**self._kinds, kind.name: kind}
        self.wake_dispatcher()

    def start(self) -> None:
        self._dispatcher.start()
        self._renewer.start()

    @property
    def is_draining(self) -> bool:
        return self._drain_deadline is not None

    def begin_drain(self, seconds: float) -> None:
        """Leave new questions to other processes, and give running work this long. Safe in a signal handler."""
        self._drain_deadline = time.monotonic() + seconds

    def wait_for_drain(self) -> None:
        """Wait until no question or other delivery runs, or the drain's time is over. Without a drain, return at once."""
        self._runs.wait_for_questions((self._drain_deadline or 0) - time.monotonic())

    def stop(self) -> None:
        """Cancel the running work, and release its rows to other processes."""
        self._stopping.set()
        self.wake_dispatcher()
        if self._dispatcher.is_alive():
            self._dispatcher.join()
        self._runs.stop_runs()
        self._ended.set()
        if self._renewer.is_alive():
            self._renewer.join()
        with suppress(StoreFailed):
            self._leases.release_home_deliveries()

    def wake_dispatcher(self) -> None:
        self._wakeup.set()

    def enqueue(
        self,
        delivery: NewDelivery,
        *,
        run_here: bool = False,
        beside: Callable[[Connection], object] = lambda _: None,
    ) -> bool:
        """Store a question, and call `beside` in that transaction. Return False if its key is known.

        With `run_here`, no other process starts it while this one lives. Raises QueueFull past the limit.
        """
        slots = self._kinds[delivery.kind].slots.outermost
        rival_kinds = [kind.name for kind in self._kinds.values() if kind.slots.outermost is slots]
        is_new = self.inbox.admit_delivery(delivery, rival_kinds, is_home=run_here, beside=beside)
        self.wake_dispatcher()
        return is_new

    def request_delivery_stop(self, key: str, stopped_by: str) -> bool:
        """Stop a waiting or running delivery in any process. Return False if it is already finished."""
        was_requested = self.inbox.request_delivery_stop(key, stopped_by)
        for run in self._runs:
            if was_requested and run.delivery and run.delivery.key == key:
                run.stop.set()
        self.wake_dispatcher()
        return was_requested

    def get_place(self, key: str) -> int:
        """Return a question's place at the last poll: 1 if it is next, and 0 if it does not wait."""
        return self._place_by_key.get(key, 0)

    def has_later_deliveries(self, delivery: Delivery) -> bool:
        """Return whether the last poll saw a later row in the delivery's lane, or in a lane below it."""
        return any(entry.id > delivery.id and entry.lane.startswith(delivery.lane) for entry in self._entries)

    def count_running_questions(self) -> int:
        return sum(run.is_question for run in self._runs)

    def count_waiting_questions(self) -> int:
        """Count those of all processes, without the questions that wait for an earlier one of their lane."""
        first_keys = {entry.key for entry in self._entries if not entry.is_behind}
        return len(first_keys & self._place_by_key.keys()) + self.jobs.waiting_model_job_count

    def count_free_slots(self) -> int:
        question_slots = {kind.slots.outermost for kind in self._kinds.values() if kind.is_question}
        return sum(slots.free_count for slots in question_slots)

    def dispatch_work(self) -> None:
        """Poll once, and start all that can start."""
        self.jobs.start_due_routines()
        runs = list(self._runs)
        started_at = self._clock.now()
        try:
            with self._store.reserved.read() as connection:
                self._entries = self._leases.list_queue_entries(connection)
                job_entries = self.jobs.list_entries(connection)
            if self._clock.now() - started_at > _HELD_POLL:
                self._takeover_pause.begin()
            stopped_ids = {entry.id for entry in self._entries if entry.is_stopped}
            for run in runs:
                if run.delivery and run.delivery.id in stopped_ids:
                    run.stop.set()
            may_take_over = not self._takeover_pause.is_running()
            self.jobs.start_jobs(job_entries, is_draining=self.is_draining, may_take_over=may_take_over)
            self._start_deliveries({run.delivery.id for run in runs if run.delivery})
            self.jobs.create_missing_jobs(job_entries)
        except StoreFailed:
            self._takeover_pause.begin()

    def renew_leases(self) -> None:
        """Extend this process's leases, and cancel the work whose lease another process has taken."""
        run_by_id = {run.delivery.id: run for run in self._runs if run.delivery}
        if run_by_id or any(entry.is_home for entry in self._entries):
            with suppress(StoreFailed):
                for lost_id in run_by_id.keys() - self._leases.renew_leases(run_by_id):
                    run_by_id[lost_id].stop.set()
        with suppress(StoreFailed):
            self.jobs.renew_leases()

    def _start_deliveries(self, running_ids: set[int]) -> None:
        if any(entry.is_throttled for entry in self._entries):
            self._admission_pause.begin()
        is_throttled = self._admission_pause.is_running()
        waiting_counts = Counter[WorkSlots]()
        full_slots: set[WorkSlots] = set()
        place_by_key = {}
        for entry in self._entries:
            kind = self._kinds.get(entry.kind)
            if kind is None or entry.is_running:
                continue
            is_idle = entry.id not in running_ids
            slots = self._stop_slots if entry.is_stopped else kind.slots
            if (
                is_idle
                and slots not in full_slots
                and self._may_start(entry, kind, is_throttled=is_throttled)
            ):
                if slots.reserve_slot():
                    self._start_delivery(entry, kind, slots)
                    continue
                full_slots.add(slots)  # A slot that becomes free during this pass is not for a later row.
            if kind.is_question:
                place_by_key[entry.key] = waiting_counts[kind.slots.outermost] + 1
                waiting_counts[kind.slots.outermost] += not entry.is_behind
                if (
                    is_idle
                    and kind.announce_place
                    and entry.needs_notice
                    and self._notice_slots.reserve_slot()
                ):
                    self._start_delivery(entry, kind, self._notice_slots, place=place_by_key[entry.key])
        self._place_by_key = place_by_key

    def _may_start(self, entry: QueueEntry, kind: WorkKind, *, is_throttled: bool) -> bool:
        if not entry.is_ready or (entry.has_expired_lease and self._takeover_pause.is_running()):
            return False
        if entry.is_stopped:
            return True
        if self.is_draining and not (entry.is_home or kind.starts_while_draining):
            return False
        return entry.is_urgent or entry.is_overdue or not (is_throttled and kind.is_question)

    def _start_delivery(self, entry: QueueEntry, kind: WorkKind, slots: WorkSlots, *, place: int = 0) -> None:
        """Lease the row and start its thread in a reserved slot. With `place`, only tell the asker."""
        delivery = None
        try:
            delivery = self._leases.lease_delivery(entry.id, to_announce=bool(place))
        finally:
            if delivery is None:
                slots.cancel_reservation()
        if delivery is None:
            return
        is_question = kind.is_question and slots is kind.slots
        run = Run(
            slots,
            delivery,
            is_question=is_question,
            is_background=kind.is_background,
            is_urgent=entry.is_urgent,
        )
        if entry.is_stopped:
            run.stop.set()
        attempt = partial(attempt_announcement, place=place) if place else attempt_delivery
        self._runs.start_run(run, partial(attempt, kind, delivery, self.inbox))

    def _start_in_context(self, run: Run, work: Callable[[], None]) -> None:
        def run_work() -> None:
            with set_for_block(_CURRENT_RUN, (self, run)):
                work()

        self._start_work(run_work)

    def _has_older_throttled_work(self, run: Run) -> bool:
        """Background work and people's questions never wait for each other, so that neither gets the whole quota."""
        if run.is_background:
            now = format_stored_time(self._clock.now())
            older_runs = (other for other in self._runs if other.is_background and other.number < run.number)
            return any(other.throttled_until > now for other in older_runs)
        if run.delivery is None or not run.is_question or run.is_urgent:
            return False
        return any(entry.is_throttled and entry.id < run.delivery.id for entry in self._entries)

    def _wake_if_work_waits(self) -> None:
        if self._place_by_key:
            self.wake_dispatcher()

    def _dispatch_until_stopped(self) -> None:
        while not self._stopping.is_set():
            try:
                self.dispatch_work()
            except Exception as error:  # Without this thread, the process would answer nobody.
                _log.error("the queue failed with %s", type(error).__name__)
            entry_count = min(len(self._entries) + self.jobs.waiting_model_job_count, MAX_PLACE)
            pause_seconds = _MIN_PAUSE_SECONDS + _PAUSE_SECONDS_PER_ENTRY * entry_count
            self._stopping.wait(pause_seconds)
            self._wakeup.wait(POLL_SECONDS - pause_seconds)
            self._wakeup.clear()

    def _renew_until_ended(self) -> None:
        while not self._ended.wait(_RENEWAL_SECONDS):
            self.renew_leases()

    @staticmethod
    def get_current_store() -> Store | None:
        """Return the database of the queue that runs the current work, or None outside a queue."""
        if not (current_run := _CURRENT_RUN.get()):
            return None
        queue, _ = current_run
        return queue._store

    @staticmethod
    def read_arrival_time() -> datetime | None:
        """Return when the newest message of the current question's thread arrived, or None outside a queue."""
        if not (current_run := _CURRENT_RUN.get()):
            return None
        queue, run = current_run
        return queue.inbox.read_last_arrival(run.delivery.lane) if run.delivery else None

    @staticmethod
    def claim_provider(seconds: float) -> None:
        """Make younger questions leave the model's provider to the current one, until it ends or the time is over."""
        if current_run := _CURRENT_RUN.get():
            queue, run = current_run
            run.throttled_until = format_stored_time(queue._clock.now() + timedelta(seconds=seconds))
            if run.delivery and run.is_question:
                with suppress(StoreFailed):
                    queue.inbox.mark_delivery_throttled(run.delivery, run.throttled_until)
                queue.wake_dispatcher()

    @staticmethod
    def is_provider_claimed() -> bool:
        """Return whether the current question must let an older one call the model first."""
        if not (current_run := _CURRENT_RUN.get()):
            return False
        queue, run = current_run
        return queue._has_older_throttled_work(run)
