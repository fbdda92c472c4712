"""Keeps the recent tool calls of one process's investigations."""

from __future__ import annotations

import threading
from collections.abc import Hashable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from interlock.agent.investigation.sharing.freshness import MAX_SHARED_AGE
from interlock.core.cancellation import raise_if_stopped
from interlock.core.slots import release_slots_while_waiting
from interlock.tools.call_trace import CallTrace

MAX_SHARED_CALLS = 500
_RETENTION = timedelta(minutes=10)
"""A question that waited in the queue can still use a read from the time of its arrival."""
_STOP_POLL_SECONDS = 0.25


@dataclass
class SharedCall:
    """One call under one set of rights. `trace` is None while it has no result to share."""

    read_at: datetime
    ended_at: datetime
    trace: CallTrace | None = None
    cut_reason: str = ""
    """Why the call ran out of time. Only those who waited for it take such a result."""
    lock: threading.Lock = field(default_factory=threading.Lock)

    def acquire_lock(self) -> None:
        while not self.lock.acquire(timeout=_STOP_POLL_SECONDS):
            raise_if_stopped()


class SharedCalls:
    """The calls of the last minutes. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._calls: dict[Hashable, SharedCall] = {}

    def wait_without_slot(self, key: Hashable) -> None:
        """Let other questions compute while a colleague makes this call."""
        call = self._calls.get(key)
        if call and call.lock.locked():
            with release_slots_while_waiting():
                call.acquire_lock()
                call.lock.release()

    @contextmanager
    def hold_call(self, key: Hashable, now: datetime) -> Iterator[SharedCall]:
        """Provide a call to one thread at a time, so that the others wait for its read."""
        with self._lock:
            if key not in self._calls:
                self._drop_old_calls(now)
            call = self._calls.setdefault(key, SharedCall(read_at=now, ended_at=now - MAX_SHARED_AGE))
        call.acquire_lock()
        try:
            yield call
        finally:
            call.lock.release()

    def _drop_old_calls(self, now: datetime) -> None:
        for key, call in list(self._calls.items()):
            is_old = call.read_at < now - _RETENTION or len(self._calls) >= MAX_SHARED_CALLS
            if is_old and not call.lock.locked():
                del self._calls[key]
