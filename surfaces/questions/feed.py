"""Passes the events of a running question to the requests that follow it in the same process."""

from __future__ import annotations

import threading

from interlock.core.messaging.events import Event


class Feed:
    """Each follower gets all events from the start. The last one is the answer or an error."""

    def __init__(self) -> None:
        self.is_running = False
        self.is_followed = False
        self._events: list[Event | Exception] = []
        self._changed = threading.Condition()

    def publish(self, event: Event | Exception) -> None:
        with self._changed:
            self._events.append(event)
            self._changed.notify_all()

    def wait_for_events(self, seen_count: int, seconds: float) -> list[Event | Exception]:
        with self._changed:
            self._changed.wait_for(lambda: len(self._events) > seen_count, seconds)
            return self._events[seen_count:]
