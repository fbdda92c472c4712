"""Turns the questions of the API and the pages into responses.

A request that waits for its answer holds a connection slot and a thread. Its output is sanitized so that a browser
can render it safely.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Generator, Iterator, Mapping
from contextlib import ExitStack
from dataclasses import replace
from functools import partial

import anyio
import anyio.to_thread
from fastapi import Request
from fastapi.responses import JSONResponse, Response
from starlette.concurrency import run_in_threadpool

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.agent.intake.model import Question
from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.event_sanitizer import sanitize_events
from interlock.surfaces.http.event_stream import SSE_MEDIA_TYPE, EventStreamResponse
from interlock.surfaces.questions.client import QuestionClient, Ticket, compute_question_id
from interlock.surfaces.questions.receipts import Receipt
from interlock.surfaces.rate_limits import RateLimiter

_CLIENT_CLOSED_STATUS = 499  # no client reads it; proxies log this status for a client that disconnected


class QuestionRunner:
    """Passes the questions of HTTP callers to the queue. Each response raises TooMany if a limit is exceeded."""

    def __init__(
        self, client: QuestionClient, rate_limiter: RateLimiter, link_hosts: Collection[str] = ()
    ) -> None:
        self.client = client
        self._rate_limiter = rate_limiter
        self.link_hosts = link_hosts
        # Questions have their own thread limit, so they never use up the pool that serves all other requests.
        self._thread_limiter = anyio.CapacityLimiter(rate_limiter.slots.capacity)

    def enforce_per_minute_limit(self, caller: Caller) -> None:
        """Count work that takes no connection slot."""
        self._rate_limiter.enforce_per_minute_limit(caller.principal.id)

    def find_or_block_question(self, caller: Caller, idempotency_key: str) -> Receipt:
        """Return the receipt of the question with this key. If it has not arrived yet, it will not start."""
        question_id = compute_question_id(caller.principal, idempotency_key)
        if self.client.receipts.find(question_id, caller.principal) is None:
            self.enforce_per_minute_limit(caller)
            self.client.receipts.block_id(question_id, caller.principal)
        return self.client.receipts.get(question_id, caller.principal)

    async def build_streaming_response(
        self, caller: Caller, chunks: Generator[str], *, media_type: str, headers: Mapping[str, str]
    ) -> Response:
        """Stream a slow page that is no question. The generator is stopped when the client disconnects."""
        await self._rate_limiter.acquire_connection_slot(caller.principal.id)
        release_slot = self._rate_limiter.slots.release_slot
        return EventStreamResponse(
            chunks, self._thread_limiter, release_slot, media_type=media_type, headers=headers
        )

    async def stream_answer(
        self,
        caller: Caller,
        question: Question,
        render_events: Callable[[Iterator[TurnEvent]], Generator[str]],
        *,
        idempotency_key: str = "",
        media_type: str = SSE_MEDIA_TYPE,
        headers: Mapping[str, str] | None = None,
    ) -> Response:
        """Stream the rendered events. A disconnect stops a question that has no key."""
        ticket, cleanup = await self._accept_question(caller, question, idempotency_key)
        chunks = render_events(self._iter_safe_events(ticket))
        return EventStreamResponse(
            chunks, self._thread_limiter, cleanup.close, media_type=media_type, headers=headers
        )

    async def respond_with_full_answer(
        self, request: Request, caller: Caller, question: Question, idempotency_key: str
    ) -> Response:
        """Return the answer as JSON. A disconnect withdraws a question that has no key and has not started."""
        ticket, cleanup = await self._accept_question(caller, question, idempotency_key)
        stop = Stop()
        listener = asyncio.create_task(_stop_on_disconnect(request, ticket, stop))
        try:
            with use_stop_signal(stop):
                wait_for_answer = partial(self._wait_for_answer, ticket)
                answer = await anyio.to_thread.run_sync(wait_for_answer, limiter=self._thread_limiter)
        except Stopped:
            return Response(status_code=_CLIENT_CLOSED_STATUS)
        finally:
            listener.cancel()
            stop.set()
            with anyio.CancelScope(shield=True):
                await run_in_threadpool(cleanup.close)
        return JSONResponse(answer.model_dump(mode="json"))

    async def _accept_question(
        self, caller: Caller, question: Question, idempotency_key: str
    ) -> tuple[Ticket, ExitStack]:
        question = replace(question, has_request_scope=caller.has_scope("request"))
        await self._rate_limiter.acquire_connection_slot(caller.principal.id)
        with ExitStack() as cleanup:
            cleanup.callback(self._rate_limiter.slots.release_slot)
            ticket = await run_in_threadpool(
                self.client.accept_question,
                question,
                token_id=caller.token_id,
                idempotency_key=idempotency_key,
            )
            cleanup.callback(self.client.release_ticket, ticket)
            return ticket, cleanup.pop_all()

    def _iter_safe_events(self, ticket: Ticket) -> Iterator[TurnEvent]:
        return sanitize_events(self.client.follow_question(ticket), self.link_hosts)

    def _wait_for_answer(self, ticket: Ticket) -> Answer:
        (answer,) = (
            event.answer for event in self._iter_safe_events(ticket) if isinstance(event, AnswerEvent)
        )
        return answer


async def _stop_on_disconnect(request: Request, ticket: Ticket, stop: Stop) -> None:
    while (await request.receive())["type"] != "http.disconnect":
        pass
    if ticket.has_key or not ticket.feed.is_running:
        stop.set()
