"""Decides how long to wait before a failed model call is repeated, and tells the user about a wait."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from datetime import timedelta
from itertools import chain, repeat

from interlock.agent.llm.failures import Failure
from interlock.agent.llm.shared_quota import SharedQuota
from interlock.core.cancellation import sleep_unless_stopped
from interlock.core.clock import SystemClock
from interlock.core.messaging.events import Event, StatusEvent
from interlock.core.messaging.work_queue import POLL_SECONDS, WorkQueue
from interlock.core.slots import release_slots_while_waiting

FIRST_RETRY_DELAY_SECONDS = 0.5
MAX_THROTTLED_DELAY_SECONDS = 15.0
QUOTA_PERIOD_SECONDS = 60.0
"""Providers count requests and tokens by the minute."""
_MAX_DOUBLINGS = 10
_MIN_CLAIM_SECONDS = 3.0
_MAX_CLAIM_SECONDS = 30.0
STATUS_INTERVAL_SECONDS = 10.0
_FIRST_STATUS_INTERVAL_SECONDS = 4.0
"""The status of a wait is repeated, because Slack drops an update that closely follows another."""


@dataclass
class RetrySchedule:
    """The waits between the attempts of one call.

    With `outlasts_throttling`, an overload or a rate limit is retried beyond `max_retries` for a minute.
    With a `quota` too, a rate limit is retried until that counts as spent.
    """

    max_retries: int
    outlasts_throttling: bool
    quota: SharedQuota | None = None
    _retries: int = 0
    _waited_seconds: float = 0.0

    def plan_next_wait(self, failure: Failure, retry_after: float | None) -> float | None:
        """Return the seconds before the next attempt, or None if there is no further attempt."""
        backoff_seconds = FIRST_RETRY_DELAY_SECONDS * 2.0 ** min(self._retries, _MAX_DOUBLINGS)
        is_throttled = failure in (Failure.RATE_LIMIT, Failure.OVERLOADED) and self.outlasts_throttling
        quota = self.quota if is_throttled and failure is Failure.RATE_LIMIT else None
        is_quota_spent = quota is not None and quota.record_refusal()
        if is_quota_spent:
            return None
        if failure.is_transient and self._retries < self.max_retries:
            wait_seconds = backoff_seconds if retry_after is None else retry_after
        elif is_throttled and (quota or self._waited_seconds <= QUOTA_PERIOD_SECONDS):
            wait_seconds = max(retry_after or 0.0, min(backoff_seconds, MAX_THROTTLED_DELAY_SECONDS))
        else:
            return None
        self._retries += 1
        self._waited_seconds += wait_seconds
        return wait_seconds

    def claim_provider(self, failure: Failure, wait_seconds: float) -> None:
        """Keep younger questions from the quota during a wait, and for longer the scarcer the quota is.

        If a call is still refused after two quota periods, they are not the cause.
        """
        is_promising = self._waited_seconds - wait_seconds <= 2 * QUOTA_PERIOD_SECONDS
        if failure is Failure.RATE_LIMIT and self.outlasts_throttling and is_promising:
            claim_seconds = min(_MIN_CLAIM_SECONDS + self._waited_seconds, _MAX_CLAIM_SECONDS)
            WorkQueue.claim_provider(wait_seconds + claim_seconds)


def open_shared_quota(model_name: str) -> SharedQuota | None:
    """Return None outside the service's queue, where questions do not take turns."""
    store = WorkQueue.get_current_store()
    return SharedQuota(store, SystemClock(), model_name) if store else None


def wait_for_older_questions(
    get_remaining_seconds: Callable[[], float], model_name: str, emit: Callable[[Event], None]
) -> None:
    """Wait while an older question needs the provider's quota. In its last minute, a question tries anyway."""
    if not WorkQueue.is_provider_claimed():
        return
    emit(StatusEvent(text=f"waiting for earlier questions to {model_name}: {Failure.RATE_LIMIT.reason}"))
    with release_slots_while_waiting():
        while WorkQueue.is_provider_claimed() and get_remaining_seconds() > QUOTA_PERIOD_SECONDS:
            sleep_unless_stopped(POLL_SECONDS)


def wait_for_retry(seconds: float, model_name: str, failure: Failure, emit: Callable[[Event], None]) -> None:
    """Sleep, and say why and until when. Raises Stopped if the question is cancelled."""
    status = StatusEvent(
        text=f"waiting until {format_time_after(seconds)} for {model_name}: {failure.reason}"
    )
    with release_slots_while_waiting():
        for interval in chain([_FIRST_STATUS_INTERVAL_SECONDS], repeat(STATUS_INTERVAL_SECONDS)):
            emit(status)
            sleep_unless_stopped(min(seconds, interval))
            seconds -= interval
            if seconds <= 0:
                return


def format_time_after(seconds: float) -> str:
    """Return the time of day in `seconds`. It is the real time, also in a replay."""
    return f"{SystemClock().now() + timedelta(seconds=seconds):%H:%M:%S} UTC"
