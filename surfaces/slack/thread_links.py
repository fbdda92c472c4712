"""Finds the Slack threads that a question links to. Only their ids are used; no address is opened."""

from __future__ import annotations

import re

from interlock.core.messaging.chat_threads import Thread

MAX_LINKED_THREADS = 2
_LINK_PATTERN = re.compile(
    r"\.slack\.com/archives/([CDG][A-Z0-9]+)/p(\d{10})(\d{6})(?:\?(?:cid=\w+&)?thread_ts=(\d{10}\.\d{6}))?"
)


def find_linked_threads(text: str) -> list[Thread]:
    """Return each thread once. A link to a reply may occur both with and without the thread's id."""
    threads_by_message: dict[Thread, Thread] = {}
    for channel, seconds, microseconds, root in _LINK_PATTERN.findall(text):
        message = Thread(channel, f"{seconds}.{microseconds}")
        threads_by_message.setdefault(message, message)
        if root:
            threads_by_message[message] = Thread(channel, root)
    return list(dict.fromkeys(threads_by_message.values()))
