"""Runs the blocking work of one call in a thread, with progress reports, a deadline and cancellation.

Guarantee: if the client cancels or disconnects, the thread is asked to stop, so no further read is sent to a
backend.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass

import anyio
import anyio.from_thread
import anyio.lowlevel
import anyio.to_thread
from anyio.streams.memory import MemoryObjectReceiveStream

from interlock.core.cancellation import Stop, use_stop_signal
from interlock.core.errors import Unreachable

ProgressCallback = Callable[[str], None]
"""A function that reports the current step of a job, with a message that we wrote."""
ProgressSender = Callable[[float, str], "Awaitable[None]"]
_MAX_QUEUED_MESSAGES = 1000


@dataclass(frozen=True)
class Workers:
    """Runs jobs in threads, with a concurrency limit and a timeout."""

    limiter: anyio.CapacityLimiter
    timeout_seconds: float | None

    async def run_job[T](self, job: Callable[[ProgressCallback], T], report: ProgressSender) -> T:
        """Run `job` in a thread and return its result.

        Raises Unreachable if the job exceeds the timeout. An exception from the job is raised again.
        """
        stop = Stop()
        event_loop = anyio.lowlevel.current_token()  # a tool may report from threads of its own
        results: list[T] = []
        errors: list[Exception] = []
        send_stream, receive_stream = anyio.create_memory_object_stream[str](_MAX_QUEUED_MESSAGES)

        def report_progress(message: str) -> None:
            stop.raise_if_set()
            anyio.from_thread.run_sync(_try_queue_progress_message, send_stream, message, token=event_loop)

        def run_stoppable_job() -> None:
            with use_stop_signal(stop):
                results.append(job(report_progress))

        async with _forward_progress_in_background(receive_stream, report):
            try:
                with anyio.move_on_after(self.timeout_seconds) as deadline, send_stream:
                    await anyio.to_thread.run_sync(
                        run_stoppable_job, abandon_on_cancel=True, limiter=self.limiter
                    )
            except Exception as error:
                errors.append(error)
            finally:
                stop.set()
        if errors:
            raise errors[0]
        if not results:
            assert deadline.cancelled_caught and self.timeout_seconds is not None
            raise Unreachable(
                f"this took longer than {self.timeout_seconds:.0f} s and was ended",
                hint="ask for less: a namespace, a limit",
            )
        return results[0]


def _try_queue_progress_message(send_stream: anyio.abc.ObjectSendStream[str], message: str) -> None:
    try:
        send_stream.send_nowait(message)  # type: ignore[attr-defined]
    except anyio.WouldBlock, anyio.ClosedResourceError, anyio.BrokenResourceError:
        return  # progress is optional, so the message is dropped


@asynccontextmanager
async def _forward_progress_in_background(
    receive_stream: MemoryObjectReceiveStream[str], report: ProgressSender
) -> AsyncIterator[None]:
    async def forward_progress_messages() -> None:
        step_count = 0
        async with receive_stream:
            async for message in receive_stream:
                step_count += 1
                await report(step_count, message)

    async with anyio.create_task_group() as task_group:
        task_group.start_soon(forward_progress_messages)
        yield
