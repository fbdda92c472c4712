"""Registers Slack's work with the queue.

Button presses, stops and watches have their own slots, so they wait for no question and delay none.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta
from functools import partial
from typing import Protocol

from interlock.agent.watches.store import WATCH_RUN_KIND
from interlock.core.clock import SystemClock
from interlock.core.errors import InterlockError
from interlock.core.messaging.inbox import Delivery
from interlock.core.messaging.work_kinds import WorkKind
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.slots import WorkSlots
from interlock.core.store import Store
from interlock.surfaces.slack.deliveries import (
    APP_MESSAGE_KIND,
    PRESS_KIND,
    QUESTION_KIND,
    REWRITE_KIND,
    STOP_KIND,
)

_POLL_INTERVAL = timedelta(seconds=1)
_PRESSES_AT_ONCE = 8
_WATCHES_AT_ONCE = 2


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

    def report_failure(self, delivery: Delivery, error: InterlockError) -> None:
        """Deal with a run that is given up."""


class ThreadWorkers:
    """Slack's part of the queue. Without the `queue` of a service, it runs one of its own."""

    def __init__(
        self,
        store: Store,
        *,
        question_worker_count: int,
        max_waiting: int = 0,
        queue: WorkQueue | None = None,
    ) -> None:
        """`question_worker_count` is how many questions can run at once. `max_waiting` more may wait for a model."""
        self._owns_queue = queue is None
        self.queue = queue or WorkQueue(store, SystemClock())
        self.inbox = self.queue.inbox
        self.wake_idle_workers = self.queue.wake_dispatcher
        self.request_delivery_stop = self.queue.request_delivery_stop
        self._question_slots = WorkSlots(question_worker_count, max_waiting)

    def start(
        self,
        question_handler: QuestionHandler,
        handle_press: Callable[[Delivery], None],
        refresh_holds: Callable[[], None] = lambda: None,
        watches: WatchScheduler | None = None,
        announce_place: Callable[[Delivery, int], bool] | None = None,
    ) -> None:
        """Start the work. `refresh_holds` is called every second."""

        def report_failure(delivery: Delivery, error: InterlockError) -> None:
            question_handler.report_failure(delivery, "\n".join(filter(None, (error.message, error.hint))))

        build_kind = partial(
            WorkKind, report_stopped=question_handler.report_stopped, report_failure=report_failure
        )
        answer_question = question_handler.answer_question
        kinds = [
            build_kind(QUESTION_KIND, answer_question, self._question_slots, announce_place=announce_place)
        ]
        handlers = {PRESS_KIND: handle_press, STOP_KIND: answer_question, APP_MESSAGE_KIND: answer_question}
        handlers[REWRITE_KIND] = answer_question
        for name, handle in handlers.items():
            slots = WorkSlots(_PRESSES_AT_ONCE)
            kinds.append(build_kind(name, handle, slots, is_question=False, starts_while_draining=True))
        if watches:
            slots = WorkSlots(_WATCHES_AT_ONCE)
            kind = build_kind(WATCH_RUN_KIND, watches.run_watch, slots, is_question=False, is_background=True)
            kinds.append(replace(kind, report_failure=watches.report_failure))
            self.queue.jobs.register_routine(watches.enqueue_due_watches, _POLL_INTERVAL)
        self.queue.jobs.register_routine(refresh_holds, _POLL_INTERVAL)
        for kind in kinds:
            self.queue.register_kind(kind)
        if self._owns_queue:
            self.queue.start()

    def shut_down(self) -> None:
        """Stop the queue, unless it is a service's."""
        if self._owns_queue:
            self.queue.stop()
