"""Alerts as their senders write them, and a chat that remembers what was said in it."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import interlock
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.errors import Unreachable
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import PostedMessage, Thread, ThreadMessage
from interlock.core.settings import Settings
from tests.support.installation import copy_installation

DEMO = Path(interlock.__file__).parent / "replay" / "incidents" / "demo"
on_small_cluster = pytest.mark.parametrize("runtime", ["small"], indirect=True)
"""For a test of `runtime` that does not look at what a triage finds."""


def alert(name: str = "CheckoutErrorRateHigh", **given: Any) -> dict[str, Any]:
    """One alert of a webhook."""
    labels = {"alertname": name, "namespace": "checkout", "severity": "critical", **given.pop("labels", {})}
    said = {"status": "firing", "startsAt": "2026-11-19T03:00:00Z", "endsAt": "0001-01-01T00:00:00Z"}
    named = "/".join(labels.values())
    return {**said, "labels": labels, "annotations": {}, "fingerprint": named[:60], **given}


def webhook(*alerts: dict[str, Any]) -> dict[str, Any]:
    """A webhook of Alertmanager."""
    return {"version": "4", "groupKey": "{}", "status": alerts[0]["status"], "alerts": list(alerts)}


class Chat:
    """A chat that keeps to the contract of `core/messaging/chat_threads.py`. `down` makes it refuse, `loses_answers` take and not say so."""

    def __init__(self) -> None:
        self.messages: dict[str, list[str]] = {}
        self.threads: dict[str, Thread] = {}
        self.down = self.loses_answers = False
        self._lock = threading.Lock()

    def post_message(self, thread: Thread, message: ThreadMessage, *, key: str) -> PostedMessage:
        with self._lock:
            if self.down:
                raise Unreachable("the chat does not answer")
            is_old = key in self.messages
            if not is_old:
                self.messages[key] = [message.text]
                self.threads[key] = Thread(thread.channel, thread.root or key)
            if self.loses_answers:
                raise Unreachable("the answer was lost")
            return PostedMessage(self.threads[key], key, is_old)

    def update_message(self, posted_message: PostedMessage, message: ThreadMessage) -> None:
        with self._lock:
            self.messages[posted_message.id].append(message.text)

    @property
    def roots(self) -> set[str]:
        """The threads that were begun."""
        return {thread.root for thread in self.threads.values()}


@pytest.fixture
def chat() -> Chat:
    return Chat()


@pytest.fixture
def runtime(request: pytest.FixtureRequest, tmp_path: Path, cache: Path, replay: Path) -> Iterator[Runtime]:
    """The product on the demo incident, with a channel for threads."""
    needs_demo = getattr(request, "param", "demo") == "demo"
    with open_runtime(
        Settings({"alerts": {"channel": "C1"}}),
        principal=Principal("local:ana"),
        replay=DEMO if needs_demo else replay,
        state_dir=copy_installation(tmp_path / "state"),
        cache_dir=cache,
        environment={},
    ) as opened:
        yield opened
