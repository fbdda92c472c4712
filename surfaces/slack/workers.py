"""Processes Slack deliveries in worker threads.

A delivery is a work item in the inbox: a question, a button press or a run of a watch. Several questions run
at once, but only one at a time per Slack thread. Button presses, stops and watches have their own workers.

A worker leases a delivery and renews the lease while it works. On shutdown the worker releases the delivery;
if the process dies, the lease expires after half a minute. After `MAX_ATTEMPTS` attempts the delivery is
abandoned and the user is notified.
"""

from __future__ import annotations

import logging
import os
import socket
import threading
from collections.abc import Callable
from contextlib import nullcontext, suppress
from datetime import timedelta
from typing import Protocol

from interlock.agent.watches.store import WATCH_RUN_KIND
from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError, StoreFailed, Unreachable
from interlock.core.messaging.inbox import Delivery, Inbox
from interlock.core.slots import SlotPool
from interlock.core.store import Store
from interlock.surfaces.slack.deliveries import PRESS_KIND, QUESTION_KIND, STOP_KIND

MAX_ATTEMPTS = 5
RETRIES_EXHAUSTED_MESSAGE = (
    "I tried several times and could not answer. Whoever runs me finds the reason with `interlock doctor`."
)
_NOTIFICATION_POLL_SECONDS, _HEARTBEAT_SECONDS = 1.0, 1.0
_HEARTBEATS_PER_RENEWAL = 10
_RETRY_DELAY = timedelta(seconds=5)
_PRESS_WORKER_COUNT = 2
_WATCH_WORKER_COUNT = 2
"""Number of workers for watches.

They are separate, so that 200 watches due at the same time delay no question.
"""
_log = logging.getLogger("interlock.chat")


class QuestionHandler(Protocol):
    """Answers questions, and tells the user when a question was stopped or failed."""

    def answer_question(self, delivery: Delivery) -> None:
        """Answer the question in the delivery."""

    def report_stopped(self, delivery: Delivery, stopped_by: str) -> None:
        """Tell the user that someone stopped the question."""

    def report_failure(self, delivery: Delivery, reason: str) -> None:
        """Tell the user why the question could not be answered."""


class WatchScheduler(Protocol):
    """Queues and runs the watches that are due."""

    def enqueue_due_watches(self) -> int:
        """Add the watch runs that are due to the inbox, and return their count."""

    def run_watch(self, delivery: Delivery) -> None:
        """Run the watch that the delivery names."""


class ThreadWorkers:
    """The worker threads that process Slack deliveries in one process."""

    def __init__(self, store: Store, *, question_worker_count: int, max_waiting: int = 0) -> None:
        """Create the threads without starting them.

        `question_worker_count` is how many questions can run at once. `max_waiting` more may wait for a model.
        """
        self._work_slots = SlotPool(question_worker_count)
        self.inbox = Inbox(store, SystemClock(), f"{socket.gethostname()}:{os.getpid()}:{id(self)}")
        self._handlers: dict[str, Callable[[Delivery], None]] = {}
        self._question_handler: QuestionHandler | None = None
        self._deliver_notifications: Callable[[], None] = lambda: None
        self._watches: WatchScheduler | None = None
        self._running_deliveries: dict[int, tuple[Delivery, Stop]] = {}
        self._lock = threading.Lock()
        self._shutdown_requested = threading.Event()
        self._wakeup_by_kind = {
            kind: threading.Condition() for kind in (QUESTION_KIND, PRESS_KIND, STOP_KIND, WATCH_RUN_KIND)
        }
        kinds = (
            [QUESTION_KIND] * (question_worker_count + max_waiting)
            + [PRESS_KIND, STOP_KIND] * _PRESS_WORKER_COUNT
            + [WATCH_RUN_KIND] * _WATCH_WORKER_COUNT
        )
        self._threads = [
            threading.Thread(target=self._run_worker_loop, args=(kind,), name=kind) for kind in kinds
        ]
        self._threads.append(threading.Thread(target=self._run_heartbeat_loop, name="slack.leases"))
        self._threads.append(threading.Thread(target=self._run_notification_loop, name="slack.news"))

    def start(
        self,
        question_handler: QuestionHandler,
        handle_press: Callable[[Delivery], None],
        deliver_notifications: Callable[[], None] = lambda: None,
        watches: WatchScheduler | None = None,
    ) -> None:
        """Start the threads.

        `deliver_notifications` is called every second, to post updates from elsewhere to Slack threads.
        """
        self._question_handler, self._deliver_notifications = question_handler, deliver_notifications
        self._handlers = {QUESTION_KIND: question_handler.answer_question, PRESS_KIND: handle_press}
        self._handlers[STOP_KIND] = question_handler.answer_question
        self._watches = watches
        self._handlers |= {WATCH_RUN_KIND: watches.run_watch} if watches else {}
        for thread in self._threads:
            thread.start()

    def shut_down(self) -> None:
        """Stop the running deliveries, release them to the inbox, and wait for all threads to exit."""
        self._shutdown_requested.set()
        self.wake_idle_workers(wake_all=True)
        with self._lock:
            stop_signals = [stop_signal for _, stop_signal in self._running_deliveries.values()]
        for stop_signal in stop_signals:
            stop_signal.set()
        for thread in self._threads:
            thread.join()

    def wake_idle_workers(self, *, wake_all: bool = False) -> None:
        """Wake one worker of each kind to check the inbox, or all workers with `wake_all`.

        A worker that finds a delivery wakes the next one.
        """
        for condition in self._wakeup_by_kind.values():
            with condition:
                condition.notify_all() if wake_all else condition.notify()

    def request_delivery_stop(self, key: str, stopped_by: str) -> bool:
        """Ask the worker of a delivery to stop. Return False if the delivery is already finished."""
        was_requested = self.inbox.request_delivery_stop(key, stopped_by)
        with self._lock:
            local_stop_signals = [
                stop_signal
                for delivery, stop_signal in self._running_deliveries.values()
                if delivery.key == key
            ]
        for stop_signal in local_stop_signals if was_requested else ():
            stop_signal.set()
        return was_requested

    def _run_worker_loop(self, kind: str) -> None:
        while kind in self._handlers and not self._shutdown_requested.is_set():
            delivery = None
            with self._lock:
                running_ids = list(self._running_deliveries)
            with suppress(StoreFailed):
                delivery = self.inbox.lease_next_delivery([kind], running_ids)
            if delivery is None:
                with self._wakeup_by_kind[kind]:
                    if not self._shutdown_requested.is_set():
                        self._wakeup_by_kind[kind].wait()
                continue
            self.wake_idle_workers()
            with suppress(StoreFailed):  # the lease expires and the delivery is retried
                self._process_leased_delivery(delivery)

    def _process_leased_delivery(self, delivery: Delivery) -> None:
        stop_signal = Stop()
        with self._lock:
            self._running_deliveries[delivery.id] = delivery, stop_signal
        if self._shutdown_requested.is_set():
            stop_signal.set()
        try:
            slot = self._work_slots.hold_slot() if delivery.kind == QUESTION_KIND else nullcontext()
            with use_stop_signal(stop_signal), slot:
                self._dispatch_to_handler(delivery)
        except Stopped:
            self._handle_stopped_delivery(delivery)
        except Exception as error:
            # Slack or the database is unavailable, or this is our own bug. Retry until the attempts run out.
            reason = error.message if isinstance(error, InterlockError) else type(error).__name__
            _log.warning("%s is begun again: %s", delivery.key, reason)
            self.inbox.release_delivery(delivery, retry_delay=_RETRY_DELAY * (delivery.attempts + 1))
        else:
            self.inbox.finish_delivery(delivery)
            self.wake_idle_workers()  # the next question in the same Slack thread can start now
        finally:
            with self._lock:
                self._running_deliveries.pop(delivery.id, None)

    def _dispatch_to_handler(self, delivery: Delivery) -> None:
        if delivery.attempts >= MAX_ATTEMPTS:
            self._report_failure_to_user(delivery, RETRIES_EXHAUSTED_MESSAGE)
            return
        try:
            self._handlers[delivery.kind](delivery)
        except (Unreachable, StoreFailed):
            raise
        except InterlockError as error:
            self._report_failure_to_user(
                delivery, "\n".join(part for part in (error.message, error.hint) if part)
            )

    def _report_failure_to_user(self, delivery: Delivery, reason: str) -> None:
        assert self._question_handler
        # Slack refuses the message and would refuse a retry, so the user cannot be notified.
        with suppress(BadInput):
            self._question_handler.report_failure(delivery, reason)

    def _handle_stopped_delivery(self, delivery: Delivery) -> None:
        stopped_by = self.inbox.read_stop_requester(delivery)
        if not stopped_by:
            self.inbox.release_delivery(delivery)
            return
        assert self._question_handler
        try:
            with suppress(BadInput):  # same reason as in `_report_failure_to_user`
                self._question_handler.report_stopped(delivery, stopped_by)
        except Exception:  # as in `_process_leased_delivery`: the worker must keep serving other users
            self.inbox.release_delivery(delivery, retry_delay=_RETRY_DELAY)
        else:
            self.inbox.finish_delivery(delivery)

    def _run_notification_loop(self) -> None:
        while not self._shutdown_requested.wait(_NOTIFICATION_POLL_SECONDS):
            with suppress(InterlockError):  # undelivered notifications are sent at the next poll
                self._deliver_notifications()

    def _run_heartbeat_loop(self) -> None:
        """Renew leases, queue due watches, and poll for deliveries and stop requests from other processes."""
        heartbeat_count = 0
        while not self._shutdown_requested.wait(_HEARTBEAT_SECONDS):
            heartbeat_count += 1
            with suppress(StoreFailed):
                if self._watches:
                    self._watches.enqueue_due_watches()
            self.wake_idle_workers()
            with self._lock:
                running_deliveries = dict(self._running_deliveries)
            with suppress(StoreFailed):
                ids_to_stop = self.inbox.list_delivery_ids_to_stop() if running_deliveries else frozenset()
                if running_deliveries and heartbeat_count % _HEARTBEATS_PER_RENEWAL == 0:
                    ids_to_stop |= running_deliveries.keys() - self.inbox.renew_leases(running_deliveries)
                for delivery_id in ids_to_stop & running_deliveries.keys():
                    running_deliveries[delivery_id][1].set()
