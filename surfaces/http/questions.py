"""Runs the questions that arrive over HTTP, from the API and from the pages.

Each question takes one of the slots that limit concurrent questions, and is counted in the metrics. Its
output is sanitized so that a browser can render it safely.
"""

from __future__ import annotations

import logging
from collections.abc import Callable, Collection, Generator, Iterator, Mapping

import anyio
import anyio.to_thread
from fastapi import Request
from fastapi.responses import JSONResponse, Response
from pydantic import JsonValue

from interlock.agent.question.model import Question
from interlock.agent.runtime import Runtime
from interlock.core.errors import InterlockError
from interlock.core.messaging.events import Event
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.error_responses import format_error_for_log, get_http_status
from interlock.surfaces.event_sanitizer import sanitize_events
from interlock.surfaces.http.event_stream import SSE_MEDIA_TYPE, EventStreamResponse
from interlock.surfaces.http.metrics import ServiceMetrics
from interlock.surfaces.rate_limits import RateLimiter

log = logging.getLogger(__name__)
_CLIENT_CLOSED_STATUS = 499  # no client reads it; proxies log this status for a client that disconnected


class QuestionRunner:
    """Passes the questions of HTTP callers to the runtime."""

    def __init__(
        self,
        runtime: Runtime,
        rate_limiter: RateLimiter,
        metrics: ServiceMetrics,
        link_hosts: Collection[str] = (),
    ) -> None:
        self._runtime = runtime
        self._rate_limiter = rate_limiter
        self._metrics = metrics
        self.link_hosts = link_hosts
        # Questions have their own thread limit, so they never use up the pool that serves all other requests.
        self._thread_limiter = anyio.CapacityLimiter(rate_limiter.slots.capacity)

    def iter_answer_events(self, question: Question) -> Iterator[Event]:
        """Answer a question and yield its sanitized events. The answer is the last event."""
        with self._metrics.measure_question("triage" if question.alert else "ask"):
            try:
                events = self._rate_limiter.work_slots.iter_with_slot(self._runtime.ask(question))
                yield from sanitize_events(events, self.link_hosts)
            except InterlockError as error:
                # A stream has already sent status 200, so the request's log line would not show this error.
                level = logging.INFO if get_http_status(error) < 500 else logging.ERROR
                log.log(level, "a question failed", extra={"error": format_error_for_log(error)})
                raise

    def enforce_per_minute_limit(self, caller: Caller) -> None:
        """Count work that takes no question slot. Raises TooMany if the caller exceeds the limit per minute."""
        self._rate_limiter.enforce_per_minute_limit(caller.principal.id)

    async def build_streaming_response(
        self,
        caller: Caller,
        chunks: Generator[str],
        *,
        media_type: str = SSE_MEDIA_TYPE,
        headers: Mapping[str, str] | None = None,
    ) -> Response:
        """Take a question slot and return a response that streams `chunks` as they are produced.

        The generator is stopped when the client disconnects. Raises TooMany if no slot becomes free in time,
        or if the caller exceeds the limit per minute.
        """
        await self._rate_limiter.acquire_question_slot(caller.principal.id)
        release_slot = self._rate_limiter.slots.release_slot
        return EventStreamResponse(
            chunks, self._thread_limiter, release_slot, media_type=media_type, headers=headers
        )

    async def respond_with_full_answer(
        self, request: Request, caller: Caller, produce_answer: Callable[[], dict[str, JsonValue]]
    ) -> Response:
        """Take a question slot and return the complete answer as one JSON response.

        Return an empty response with status 499 if the client disconnected while it waited. Raises TooMany if
        no slot becomes free in time, or if the caller exceeds the limit per minute.
        """
        await self._rate_limiter.acquire_question_slot(caller.principal.id)
        try:
            if await request.is_disconnected():  # the client disconnected while it waited for a slot
                return Response(status_code=_CLIENT_CLOSED_STATUS)
            return JSONResponse(await anyio.to_thread.run_sync(produce_answer, limiter=self._thread_limiter))
        finally:
            self._rate_limiter.slots.release_slot()
