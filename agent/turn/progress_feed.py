"""Runs work in a background thread, so that its progress events can be streamed while it runs."""

from __future__ import annotations

import threading
from collections.abc import Callable, Generator
from contextvars import copy_context
from dataclasses import dataclass
from queue import SimpleQueue


@dataclass(frozen=True)
class _Done[ResultT]:
    result: ResultT


def stream_events_from_thread[EventT, ResultT](
    work: Callable[[Callable[[EventT], None]], ResultT],
) -> Generator[EventT, None, ResultT]:
    """Run `work` in a thread and yield its events as they arrive.

    Then return its result or raise its exception.
    """
    queue: SimpleQueue[EventT | BaseException | _Done[ResultT]] = SimpleQueue()

    def run_work_and_queue_result() -> None:
        try:
            queue.put(_Done(work(queue.put)))
        except BaseException as error:
            queue.put(error)

    # Copy the context, so that the thread also notices when the caller stops waiting.
    threading.Thread(
        target=copy_context().run, args=(run_work_and_queue_result,), name="built-in", daemon=True
    ).start()
    while not isinstance(message := queue.get(), _Done):
        if isinstance(message, BaseException):
            raise message
        yield message
    return message.result
