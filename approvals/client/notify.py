"""Reports the progress of changes to their conversations, through an interface that a chat implements.

Each conversation has a leased job of its own, so one process at a time writes its cards, and a stuck post delays
no other conversation or change. Delivery is at least once: a notifier must tolerate a repeated event.
"""

from __future__ import annotations

from datetime import timedelta
from typing import Protocol

from interlock.core.clock import Clock
from interlock.core.errors import InterlockError
from interlock.core.messaging.events import ProposalEvent
from interlock.core.messaging.leased_jobs import Job, JobKind, JobQueue
from interlock.core.messaging.outbox import Outbox
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.store import Store

_JOB_PREFIX = "cards:"
_LEASE_DURATION = timedelta(seconds=30)
_SEARCH_INTERVAL = timedelta(seconds=1)
_CONVERSATIONS_AT_ONCE = 8


class Notifier(Protocol):
    """Posts change events to a conversation."""

    def notify(self, conversation: str, event: ProposalEvent) -> None:
        """Post one event. Raises InterlockError if it cannot be posted now; it then comes again."""

    def report_given_up(self, conversation: str, change_id: str) -> None:
        """Say that the news of a change cannot be shown."""


class ChangeNotifications:
    """Delivers every event of the outbox to one notifier."""

    def __init__(self, store: Store, clock: Clock, notifier: Notifier) -> None:
        self._outbox = Outbox(store)
        self._jobs = JobQueue(store, clock, "")
        self._clock = clock
        self._notifier = notifier

    def join_queue(self, queue: WorkQueue) -> None:
        def create_jobs() -> None:
            for conversation in self._outbox.list_waiting_conversations(_JOB_PREFIX):
                self._jobs.ensure_job_exists(f"{_JOB_PREFIX}{conversation}")
                queue.wake_dispatcher()

        kind = JobKind(
            _JOB_PREFIX.removesuffix(":"),
            lambda job, _: self.deliver_events(job.subject),
            _LEASE_DURATION,
            at_once=_CONVERSATIONS_AT_ONCE,
            give_up=self._give_up_events,
        )
        queue.jobs.register_kind(kind)
        queue.jobs.register_routine(create_jobs, _SEARCH_INTERVAL)

    def deliver_events(self, conversation: str | None = None) -> None:
        """Deliver the events of one conversation, or of all. Those of one change keep their order.

        If one fails, the other changes go on, and its error is raised at the end. Of the events that report the
        same state, only the newest is sent, so that an outage leaves few calls to make.
        """
        entries = self._outbox.list_undelivered_events(conversation=conversation)
        newest_by_state = {
            (entry.conversation, entry.event.change, entry.event.state): entry.id
            for entry in entries
            if isinstance(entry.event, ProposalEvent)
        }
        newest_ids = set(newest_by_state.values())
        error_by_change: dict[str, InterlockError] = {}
        for entry in entries:
            if isinstance(entry.event, ProposalEvent) and entry.id in newest_ids:
                if entry.event.change in error_by_change:
                    continue
                try:
                    self._notifier.notify(entry.conversation, entry.event)
                except InterlockError as error:
                    error_by_change[entry.event.change] = error
                    continue
            self._outbox.mark_event_delivered(entry, self._clock.now())
        if error_by_change:
            raise next(iter(error_by_change.values()))

    def _give_up_events(self, job: Job, _jobs: JobQueue) -> None:
        for entry in self._outbox.list_undelivered_events(conversation=job.subject):
            if isinstance(entry.event, ProposalEvent):
                self._notifier.report_given_up(entry.conversation, entry.event.change)
            self._outbox.mark_event_delivered(entry, self._clock.now())
