"""A streaming response that holds a connection slot until it ends.

The slots limit how many requests wait for an answer. If a client disconnects before the first event, the
body never starts and none of its code runs. The slot is therefore released here, around the whole response.
Work that is still running for that client is asked to stop.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Generator, Mapping
from contextlib import suppress

import anyio
import anyio.to_thread
from starlette.responses import StreamingResponse
from starlette.types import Receive, Scope, Send

from interlock.core.cancellation import Stop, Stopped, use_stop_signal

SSE_MEDIA_TYPE = "text/event-stream"
_HEARTBEAT_SECONDS = 10.0
"""Load balancers close a silent response: Application Gateway after 20 or 30 seconds, an ALB after 60."""


class EventStreamResponse(StreamingResponse):
    """A response of server-sent events.

    Each event is produced in a thread of `limiter`, and `on_end` is always called exactly once.

    A page that grows while a question is answered is sent the same way, with its own `media_type`.
    """

    def __init__(
        self,
        events: Generator[str],
        limiter: anyio.CapacityLimiter,
        on_end: Callable[[], None],
        *,
        media_type: str = SSE_MEDIA_TYPE,
        headers: Mapping[str, str] | None = None,
        heartbeat_seconds: float = _HEARTBEAT_SECONDS,
    ) -> None:
        super().__init__(self._iter_chunks(), media_type=media_type, headers=headers)
        self._events = events
        self._limiter = limiter
        self._on_end = on_end
        self._stop = Stop()
        self._heartbeat_seconds = heartbeat_seconds

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Send the response, then close the event generator and call `on_end`, even after an error."""
        try:
            with use_stop_signal(self._stop):
                await super().__call__(scope, receive, send)
        finally:
            self._stop.set()
            with anyio.CancelScope(shield=True):
                await anyio.to_thread.run_sync(self._end_response)

    def _end_response(self) -> None:
        try:
            with suppress(ValueError):  # After a cancellation, the generator runs until it sees the stop.
                self._events.close()
        finally:
            self._on_end()

    async def listen_for_disconnect(self, receive: Receive) -> None:
        """Wait until the client disconnects, then stop the work for that client."""
        await super().listen_for_disconnect(receive)
        self._stop.set()

    async def stream_response(self, send: Send) -> None:
        """Send the chunks, and a comment at intervals, so that no proxy takes a thinking model for a dead one."""
        heartbeats = asyncio.create_task(self._send_heartbeats(send))
        try:
            await super().stream_response(send)
        finally:
            heartbeats.cancel()

    async def _send_heartbeats(self, send: Send) -> None:
        comment = b": waiting\n\n" if self.media_type == SSE_MEDIA_TYPE else b"<!-- waiting -->"
        with suppress(OSError, RuntimeError):  # the client has gone, or the response has just ended
            while True:
                await asyncio.sleep(self._heartbeat_seconds)
                await send({"type": "http.response.body", "body": comment, "more_body": True})

    async def _iter_chunks(self) -> AsyncIterator[str]:
        while chunk := await anyio.to_thread.run_sync(self._read_next_chunk, limiter=self._limiter):
            yield chunk

    def _read_next_chunk(self) -> str:
        try:
            return next(self._events, "")
        except Stopped:
            return ""
