"""The work that runs in one process. Each run has a thread, a slot and a stop signal."""

from __future__ import annotations

import itertools
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field

from interlock.core.cancellation import Stop, use_stop_signal
from interlock.core.errors import StoreFailed
from interlock.core.messaging.inbox import Delivery
from interlock.core.messaging.leased_jobs import Job, OutcomeWrite
from interlock.core.slots import WorkSlots

_RETRY_SECONDS = 0.5
_RUN_NUMBERS = itertools.count()


@dataclass(eq=False)
class Run:
    """The work on a delivery, a job or a routine. A lower `number` is older."""

    slots: WorkSlots
    delivery: Delivery | None = None
    job: Job | None = None
    is_question: bool = False
    is_background: bool = False
    """It calls a model, and no person has just asked for it."""
    is_urgent: bool = False
    throttled_until: str = ""
    number: int = field(default_factory=_RUN_NUMBERS.__next__)
    stop: Stop = field(default_factory=Stop)
    renewal_slots: WorkSlots = field(default_factory=lambda: WorkSlots(1))
    """For the thread that waits to renew the lease, while its row is locked."""


class Runs:
    """The runs of one queue. `start_work` gives a run its thread."""

    def __init__(
        self, start_work: Callable[[Run, Callable[[], None]], None], on_row_done: Callable[[], None]
    ) -> None:
        self._start_work = start_work
        self._on_row_done = on_row_done
        self._runs: frozenset[Run] = frozenset()
        self._changed = threading.Condition()
        self._stopping = threading.Event()

    def __iter__(self) -> Iterator[Run]:
        return iter(self._runs)

    def start_run(self, run: Run, attempt: Callable[[], OutcomeWrite]) -> None:
        """Start the attempt in the slot that the caller has reserved."""

        def run_work() -> None:
            try:
                with run.slots.hold_reserved_slot(), use_stop_signal(run.stop), suppress(StoreFailed):
                    self._store_outcome(attempt())
            finally:
                self._forget_run(run)

        with self._changed:
            self._runs |= {run}
        try:
            self._start_work(run, run_work)
        except RuntimeError:  # The system allows no more threads. The lease expires.
            run.slots.cancel_reservation()
            self._forget_run(run)
            raise

    def wait_for_questions(self, seconds: float) -> None:
        """Wait at most this long until no delivery runs, and no job that calls a model."""
        with self._changed:
            self._changed.wait_for(lambda: not any(run.delivery or run.is_question for run in self), seconds)

    def stop_runs(self) -> None:
        """Cancel all runs, and wait until they have ended."""
        self._stopping.set()
        for run in self:
            run.stop.set()
        with self._changed:
            self._changed.wait_for(lambda: not self._runs)

    def _store_outcome(self, write_outcome: OutcomeWrite) -> None:
        """Outlast an outage of the database, so that finished work is not done again."""
        while True:
            with suppress(StoreFailed):
                write_outcome()
                return
            if self._stopping.wait(_RETRY_SECONDS):
                return

    def _forget_run(self, run: Run) -> None:
        with self._changed:
            self._runs -= {run}
            self._changed.notify_all()
        if run.delivery or run.job:
            self._on_row_done()
