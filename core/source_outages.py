"""Keeps a source that does not answer from delaying questions.

Reads that nobody asked for, such as those of the initial context, get a short deadline. A source that misses it
is left out of such reads for a minute. An explicit query still gets the source's own time limit, so a slow
store stays usable.

Only a failure to connect blocks other people's queries. An error response or a time-out can be due to one
query, and can quote it, so neither is remembered.

A database or a broker gets twice the short deadline. A diagnosis without a model has the same deadlines.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from threading import TIMEOUT_MAX, RLock

from interlock.core.cancellation import BackgroundCall, raise_if_stopped
from interlock.core.context_variables import set_for_block
from interlock.core.errors import Unreachable
from interlock.core.stall_clock import STALL_CLOCK

SKIP_SECONDS = 60.0
_POLL_SECONDS = 0.1
_MAX_DEADLINE_EXTENSION = 3


class ConnectionFailed(Unreachable):
    """No connection was made. The message holds nothing of a request or a response."""


class MissedDeadline(Unreachable):
    """A source was given up on before its own time limit."""


@dataclass(frozen=True)
class _ShortDeadline:
    read_seconds: float
    ends_at: float


_SHORT_DEADLINE: ContextVar[_ShortDeadline | None] = ContextVar("short_deadline", default=None)


def limit_source_wait(read_seconds: float, total_seconds: float = math.inf) -> AbstractContextManager[None]:
    """Give each read inside the block `read_seconds`, and all `total_seconds`. An outer limit stays in force."""
    deadline = _SHORT_DEADLINE.get() or _ShortDeadline(
        read_seconds, STALL_CLOCK.read_seconds() + total_seconds
    )
    return set_for_block(_SHORT_DEADLINE, deadline)


@contextmanager
def hold_lock_within_deadline(lock: RLock, subject: str) -> Iterator[None]:
    """Hold a lock. Raises MissedDeadline if the total time of `limit_source_wait` passes during the wait."""
    deadline = _SHORT_DEADLINE.get()
    remaining_seconds = deadline.ends_at - STALL_CLOCK.read_seconds() if deadline else math.inf
    if not lock.acquire(timeout=min(max(remaining_seconds, 0), TIMEOUT_MAX)):
        raise MissedDeadline(f"{subject} was still busy", hint="see agent.context_seconds")
    try:
        yield
    finally:
        lock.release()


class OutageTracker:
    """Remembers the last connection failure of one source, for all users of the process.

    A failure counts if it took `min_failure_seconds`. It blocks even explicit queries for `retry_seconds`.
    """

    def __init__(
        self,
        source: str,
        *,
        min_failure_seconds: float = 2.0,
        retry_seconds: float = 15.0,
        timer: Callable[[], float] = time.monotonic,
    ) -> None:
        self._source = source
        self._min_failure_seconds = min_failure_seconds
        self._retry_seconds = retry_seconds
        self._timer = timer
        self._failure: tuple[float, Unreachable] | None = None

    def read_unless_down[T](self, read: Callable[[], T]) -> T:
        """Call `read`, or raise the source's recent failure again."""
        self._raise_recent_failure()
        started_at = self._timer()
        try:
            response = read()
        except ConnectionFailed as error:
            if self._timer() - started_at >= self._min_failure_seconds:
                self._failure = self._timer(), ConnectionFailed(error.message, hint=error.hint)
            raise
        self._failure = None
        return response

    def read_within_deadline[T](self, read: Callable[[], T], *, deadline_factor: float = 1) -> T:
        """Like `read_unless_down`, but raise MissedDeadline when the limit of `limit_source_wait` passes."""
        deadline = _SHORT_DEADLINE.get()
        if deadline is None:
            return self.read_unless_down(read)
        seconds = deadline.read_seconds * deadline_factor
        return self.read_unless_down(lambda: self._wait_for_read(read, seconds, deadline.ends_at))

    def _wait_for_read[T](self, read: Callable[[], T], seconds: float, ends_at: float) -> T:
        self._require_time_left(ends_at)
        started_at = STALL_CLOCK.read_seconds()
        cpu_at_start = time.process_time()
        # A connection attempt and a database driver cannot be aborted, so the read has a thread of its own.
        call = BackgroundCall(read)
        try:
            while not call.wait(_POLL_SECONDS):
                raise_if_stopped()
                self._raise_recent_failure()
                self._require_time_left(ends_at)
                elapsed_seconds = STALL_CLOCK.read_seconds() - started_at
                # While this process computes, a response may be waiting for us.
                idle_seconds = elapsed_seconds - (time.process_time() - cpu_at_start)
                if max(idle_seconds, elapsed_seconds / _MAX_DEADLINE_EXTENSION) >= seconds:
                    message = f"{self._source} did not answer within {seconds:g} seconds"
                    hint = "it is tried again in a minute; raise agent.source_seconds if it is only slow"
                    self._failure = self._timer(), MissedDeadline(message, hint=hint)
                    self._raise_recent_failure()
        except BaseException:
            call.cancel()
            raise
        return call.take_result()

    def _require_time_left(self, ends_at: float) -> None:
        if STALL_CLOCK.read_seconds() >= ends_at:
            raise MissedDeadline(f"no time was left for {self._source}", hint="see agent.context_seconds")

    def _raise_recent_failure(self) -> None:
        failure = self._failure
        if failure is None:
            return
        failed_at, error = failure
        age_seconds = self._timer() - failed_at
        if _SHORT_DEADLINE.get() and age_seconds < SKIP_SECONDS:
            raise MissedDeadline(error.message, hint=error.hint)
        if not isinstance(error, MissedDeadline) and age_seconds < self._retry_seconds:
            raise ConnectionFailed(error.message, hint=error.hint)
