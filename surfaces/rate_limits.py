"""Limits the requests that wait for an answer, and the number of questions per minute for each principal."""

from __future__ import annotations

import threading
from collections import OrderedDict
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta

from interlock.core.clock import Clock
from interlock.core.slots import SlotPool
from interlock.surfaces.error_responses import TooMany

_MINUTE = timedelta(minutes=1)
_MAX_TRACKED_PRINCIPALS = 10_000
_SLOT_WAIT_SECONDS = 1.0


class RateLimiter:
    """Enforces the limits on questions. Thread-safe.

    A request holds one of `slots` while it waits for its answer. The queue decides when its question runs.
    """

    def __init__(self, clock: Clock, *, max_concurrent: int, max_per_minute: int) -> None:
        self._clock = clock
        self.slots = SlotPool(max_concurrent)
        self._max_per_minute = max_per_minute
        self._request_times: OrderedDict[str, list[datetime]] = OrderedDict()
        self._lock = threading.Lock()

    @contextmanager
    def hold_connection_slot(self, principal: str) -> Iterator[None]:
        """Hold a slot for one request until the `with` block ends.

        Waiting for the slot blocks this thread. Raises TooMany if a limit is exceeded.
        """
        self.enforce_per_minute_limit(principal)
        if not self.slots.acquire_slot(_SLOT_WAIT_SECONDS):
            raise _build_server_busy_error()
        try:
            yield
        finally:
            self.slots.release_slot()

    async def acquire_connection_slot(self, principal: str) -> None:
        """Acquire a slot for one request, without blocking a thread while waiting.

        The caller must release the slot to `slots`. Raises TooMany if a limit is exceeded.
        """
        self.enforce_per_minute_limit(principal)
        if not await self.slots.acquire_slot_async(_SLOT_WAIT_SECONDS):
            raise _build_server_busy_error()

    def enforce_per_minute_limit(self, principal: str) -> None:
        """Count one request against the principal's limit per minute.

        Raises TooMany if the principal made too many requests in the last minute.
        """
        now = self._clock.now()
        with self._lock:
            recent_times = [
                request_time
                for request_time in self._request_times.pop(principal, [])
                if now - request_time < _MINUTE
            ]
            self._request_times[principal] = recent_times
            while len(self._request_times) > _MAX_TRACKED_PRINCIPALS:
                self._request_times.popitem(last=False)
            if len(recent_times) >= self._max_per_minute:
                raise TooMany("you ask more than this service answers in a minute", retry_after_seconds=60)
            recent_times.append(now)


def _build_server_busy_error() -> TooMany:
    return TooMany("too many questions are being answered at once", retry_after_seconds=10)
