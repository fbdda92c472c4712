"""Passes the events of a running question to the requests that follow it in the same process."""

from __future__ import annotations

import threading

from interlock.agent.answers.events import TurnEvent


class Feed:
    """Each follower gets all events from the start. The last one is the answer or an error."""

    def __init__(self) -> None:
        self.is_running = False
        self.is_followed = False
        self._events: list[TurnEvent | Exception] = []
        self._changed = threading.Condition()

    def publish(self, event: TurnEvent | Exception) -> None:
        with self._changed:
            self._events.append(event)
            self._changed.notify_all()

    def wait_for_events(self, seen_count: int, seconds: float) -> list[TurnEvent | Exception]:
        with self._changed:
            self._changed.wait_for(lambda: len(self._events) > seen_count, seconds)
            return self._events[seen_count:]
