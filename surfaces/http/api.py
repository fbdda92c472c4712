"""The JSON API for questions, triage, evidence and the caller's identity.

The data models are described in docs/reference/json.md. Events are sent as server-sent events (SSE).
"""

from __future__ import annotations

import json
import re
from collections.abc import Generator, Iterator
from functools import partial
from typing import Annotated, Any

from fastapi import APIRouter, Header, Query, Request
from fastapi.responses import Response
from pydantic import Base64Bytes, BaseModel, ConfigDict, Field, JsonValue
from starlette.concurrency import run_in_threadpool

from interlock.agent.answers.events import TurnEvent
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.intake.alerts.alert import parse_alert_document
from interlock.agent.intake.model import Question
from interlock.agent.intake.pictures import MAX_PICTURES
from interlock.agent.intake.quotes import Quote
from interlock.agent.runtime import Runtime
from interlock.core.errors import Forbidden, InterlockError, NotFound
from interlock.core.messaging.outbox import Outbox, StoredAnswerEvent, StoredEvent
from interlock.core.store.evidence import EvidenceStore
from interlock.surfaces.auth.authn import Authenticator, Caller
from interlock.surfaces.error_responses import build_error_body
from interlock.surfaces.event_sanitizer import sanitize_answer, sanitize_event
from interlock.surfaces.http.event_stream import SSE_MEDIA_TYPE
from interlock.surfaces.http.pages.chat.draft import DraftRenderer
from interlock.surfaces.http.question_status import IdempotencyKey, QuestionStatus, QuestionStatusRoutes
from interlock.surfaces.http.questions import QuestionRunner
from interlock.surfaces.http.uploads import MAX_FILES, UploadedFile, UploadRoutes
from interlock.surfaces.questions.queued_question import build_file_quote

_Preferences = Annotated[
    tuple[str, ...],
    Header(description="With `respond-async`, the reply has the question's id and comes at once."),
]
_ASYNC_PATTERN = re.compile(r"(?:^|,)\s*respond-async\s*(?:[,;]|$)", re.IGNORECASE)
_ASYNC_RESPONSES: dict[int | str, dict[str, Any]] = {202: {"model": QuestionStatus}}


class QuestionBody(BaseModel):
    """The request body of a question."""

    model_config = ConfigDict(extra="forbid")

    question: str = Field(max_length=20_000)
    conversation: str = Field("", max_length=64)
    cluster: str = Field("", max_length=253)
    pictures: list[Base64Bytes] = Field(default_factory=list, max_length=MAX_PICTURES)
    files: list[UploadedFile] = Field(default_factory=list, max_length=MAX_FILES)

    def build_file_quotes(self) -> tuple[Quote, ...]:
        return tuple(build_file_quote(file.name, file.key) for file in self.files)

    def build_picture_quotes(self) -> tuple[Quote, ...]:
        """Return a quote for each screenshot."""
        return tuple(
            Quote("question", f"picture {number}", load_picture=partial(bytes, content))
            for number, content in enumerate(self.pictures, 1)
        )


class Alerted(BaseModel):
    """The request body of a triage: an alert in Alertmanager's webhook format, with optional extra text."""

    model_config = ConfigDict(extra="forbid")

    alert: dict[str, JsonValue] | list[JsonValue]
    text: str = Field("", max_length=20_000)
    cluster: str = Field("", max_length=253)


class Api:
    """The routes under `/api/v1` for questions, triage, evidence, conversation events and the caller's
    identity.
    """

    def __init__(
        self,
        runtime: Runtime,
        authenticator: Authenticator,
        questions: QuestionRunner,
    ) -> None:
        self._runtime = runtime
        self._authenticator = authenticator
        self._questions = questions
        self._status_routes = QuestionStatusRoutes(authenticator, questions)

    def build_router(self) -> APIRouter:
        """Build the router for the `/api/v1` routes."""
        routes = APIRouter(prefix="/api/v1")

        @routes.post("/ask", summary="Ask a question", responses=_ASYNC_RESPONSES)
        async def ask(
            body: QuestionBody,
            request: Request,
            idempotency_key: IdempotencyKey = "",
            prefer: _Preferences = (),
        ) -> Response:
            caller = await run_in_threadpool(self._authenticator.authenticate_reader, request)
            question = Question(
                body.question,
                caller.principal,
                body.conversation,
                cluster=body.cluster,
                quotes=body.build_picture_quotes() + body.build_file_quotes(),
                fed_by=(caller.identity.alias,),
            )
            return await self._respond_to_question(request, caller, question, idempotency_key, prefer)

        @routes.post("/triage", summary="Triage an alert", responses=_ASYNC_RESPONSES)
        async def triage(
            alerted: Alerted,
            request: Request,
            idempotency_key: IdempotencyKey = "",
            prefer: _Preferences = (),
        ) -> Response:
            caller = await run_in_threadpool(self._authenticator.authenticate_reader, request)
            alert = parse_alert_document(alerted.alert)
            question = Question(
                alerted.text,
                caller.principal,
                alert=alert,
                cluster=alerted.cluster,
                fed_by=(caller.identity.alias,),
            )
            return await self._respond_to_question(request, caller, question, idempotency_key, prefer)

        @routes.get("/evidence/{handle}", summary="Read more of your own evidence")
        def evidence(handle: str, request: Request, offset: int = 0) -> dict[str, JsonValue]:
            caller = self._authenticator.authenticate_reader(request)
            return self._read_evidence_page(handle, caller, offset)

        @routes.get("/conversations/{name}/events", summary="List the events of one of your conversations")
        def events(
            name: str, request: Request, after: Annotated[int, Query(ge=0)] = 0
        ) -> dict[str, JsonValue]:
            caller = self._authenticator.authenticate_reader(request)
            return self._list_conversation_events(name, caller, after)

        @routes.get("/whoami", summary="Show who you are authenticated as")
        def whoami(request: Request) -> dict[str, JsonValue]:
            caller = self._authenticator.authenticate_request(request)
            return {
                "principal": caller.principal.id,
                "came_by": caller.identity.alias,
                "known": caller.identity.known,
                "scopes": [*sorted(caller.scopes)],
            }

        self._status_routes.add_routes(routes)
        UploadRoutes(self._runtime, self._authenticator, self._questions).add_routes(routes)
        return routes

    async def _respond_to_question(
        self, request: Request, caller: Caller, question: Question, key: str, preferences: tuple[str, ...]
    ) -> Response:
        if any(map(_ASYNC_PATTERN.search, preferences)):
            return await run_in_threadpool(self._status_routes.respond_with_id, caller, question, key)
        if SSE_MEDIA_TYPE in request.headers.get("accept", ""):
            render_events = partial(self._render_events, include_drafts="draft" in request.query_params)
            return await self._questions.stream_answer(caller, question, render_events, idempotency_key=key)
        return await self._questions.respond_with_full_answer(request, caller, question, key)

    def _render_events(self, events: Iterator[TurnEvent], *, include_drafts: bool) -> Generator[str]:
        """Yield a question's events as server-sent events.

        With `include_drafts`, which the chat page requests, each text event also has the text so far as HTML
        in the field `html`. An InterlockError ends the stream with an `error` event.
        """
        draft_renderer = DraftRenderer(self._questions.link_hosts)
        try:
            for event in events:
                html = draft_renderer.render_draft(event) if include_drafts else ""
                yield _format_server_sent_event(
                    event.type, event.model_dump(mode="json") | ({"html": html} if html else {})
                )
        except InterlockError as error:
            yield _format_server_sent_event("error", build_error_body(error))

    def _list_conversation_events(
        self, conversation: str, caller: Caller, after: int
    ) -> dict[str, JsonValue]:
        if not self._runtime.conversations.list_recent_turns(conversation, caller.principal, max_turns=1):
            raise NotFound(f"no conversation {conversation!r}")
        events = Outbox(self._runtime.store).list_events_after(conversation, after)
        rows: list[JsonValue] = [
            {"number": number, **self._format_stored_event(event)} for number, event in events
        ]
        return {"events": rows}

    def _format_stored_event(self, stored_event: StoredEvent) -> dict[str, JsonValue]:
        """An answer of an earlier release gets no field that it did not have."""
        if not isinstance(stored_event, StoredAnswerEvent):
            return sanitize_event(stored_event, self._questions.link_hosts).model_dump(mode="json")
        answer = sanitize_answer(parse_stored_answer(stored_event.answer), self._questions.link_hosts)
        fields = answer.model_dump(mode="json", include=set(stored_event.answer), exclude_unset=True)
        return {"type": stored_event.type, "answer": fields}

    def _read_evidence_page(self, handle: str, caller: Caller, offset: int) -> dict[str, JsonValue]:
        store = EvidenceStore(self._runtime.store)
        audit_fields: dict[str, JsonValue] = {
            "principal": caller.principal.id,
            "handle": handle,
            "offset": max(offset, 0),
        }
        try:
            text, next_offset = store.read_full_text_page(handle, caller.principal, offset=max(offset, 0))
        except Forbidden:
            self._runtime.audit.note("evidence.refused", audit_fields)
            raise
        self._runtime.audit.note("evidence.read", audit_fields)
        return {"text": text, "next_offset": next_offset}


def _format_server_sent_event(event_type: str, payload: Any) -> str:  # noqa: ANN401 - any JSON
    return f"event: {event_type}\ndata: {json.dumps(payload, separators=(',', ':'))}\n\n"
