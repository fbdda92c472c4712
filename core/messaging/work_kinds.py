"""What a surface tells the queue about its work, and how one attempt at a delivery ends."""

from __future__ import annotations

import logging
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from functools import partial

from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.core.errors import BadInput, InterlockError, Outage, StoreFailed, Unreachable
from interlock.core.messaging.inbox import Delivery, Inbox
from interlock.core.messaging.leased_jobs import OutcomeWrite
from interlock.core.slots import WorkSlots

MAX_ATTEMPTS = 5
RETRIES_EXHAUSTED_MESSAGE = (
    "I tried several times and could not answer. Whoever runs me finds the reason with `interlock doctor`."
)
_RETRY_DELAY = timedelta(seconds=5)
_MAX_OUTAGE_AGE = timedelta(days=1)
"""After this, an outage counts as an attempt, because a chat may fail on one message for good."""
_log = logging.getLogger("interlock.chat")


@dataclass(frozen=True)
class WorkKind:
    """The handlers of one kind of delivery. Each may run again after a crash."""

    name: str
    handle: Callable[[Delivery], None]
    slots: WorkSlots
    report_stopped: Callable[[Delivery, str], None]
    report_failure: Callable[[Delivery, InterlockError], None]
    is_question: bool = True
    is_background: bool = False
    """It is no question, but takes turns with the jobs at a throttled model."""
    starts_while_draining: bool = False
    announce_place: Callable[[Delivery, int], bool] | None = None
    """Tells an asker who has to wait their place. If it returns False, the delivery is finished."""


def attempt_delivery(kind: WorkKind, delivery: Delivery, inbox: Inbox) -> OutcomeWrite:
    """Run the handler under the current stop signal."""
    release_delivery = partial(inbox.release_delivery, delivery)
    try:
        try:
            _handle_or_report_failure(kind, delivery)
        except Stopped:
            stopped_by = inbox.read_stop_requester(delivery)
            if not stopped_by:
                return partial(release_delivery, counts_attempt=False)
            with use_stop_signal(Stop()), suppress(BadInput):
                kind.report_stopped(delivery, stopped_by)
    except Outage as outage:
        _log.warning("%s is begun again: %s", delivery.key, outage.message)
        retry_delay = timedelta(seconds=outage.retry_seconds)
        is_counted = delivery.age > _MAX_OUTAGE_AGE
        return partial(release_delivery, retry_delay=retry_delay, counts_attempt=is_counted)
    except Exception as error:  # A service is unavailable, or this is our own bug.
        _log.warning("%s is begun again: %s", delivery.key, _describe_error(error))
        return partial(release_delivery, retry_delay=_RETRY_DELAY * (delivery.attempts + 1))
    return partial(inbox.finish_delivery, delivery)


def attempt_announcement(kind: WorkKind, delivery: Delivery, inbox: Inbox, *, place: int) -> OutcomeWrite:
    """If the asker cannot be told, the delivery keeps its place."""
    try:
        if kind.announce_place and not kind.announce_place(delivery, place):
            return partial(inbox.finish_delivery, delivery)
    except Exception as error:
        _log.warning("the place of %s was not shown: %s", delivery.key, _describe_error(error))
    return partial(inbox.end_announcement, delivery)


def _handle_or_report_failure(kind: WorkKind, delivery: Delivery) -> None:
    try:
        if delivery.attempts >= MAX_ATTEMPTS:
            raise InterlockError(RETRIES_EXHAUSTED_MESSAGE)
        kind.handle(delivery)
    except Unreachable, StoreFailed:
        raise
    except InterlockError as error:
        with suppress(BadInput):  # A chat that refuses the report would also refuse a retry.
            kind.report_failure(delivery, error)


def _describe_error(error: Exception) -> str:
    return error.message if isinstance(error, InterlockError) else type(error).__name__
