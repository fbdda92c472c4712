"""The routes under `/api/v1/questions`, where callers fetch or stop their own questions on any replica."""

from __future__ import annotations

from dataclasses import replace
from typing import Annotated

from fastapi import APIRouter, Header, Path, Request
from fastapi.responses import JSONResponse, Response
from pydantic import BaseModel, Field, JsonValue

from interlock.agent.intake.model import Question
from interlock.surfaces.auth.authn import Authenticator, Caller
from interlock.surfaces.event_sanitizer import sanitize_answer
from interlock.surfaces.http.questions import QuestionRunner
from interlock.surfaces.questions.receipts import QuestionState

IdempotencyKey = Annotated[
    str,
    Header(
        max_length=200, description="Your name for one question. A repeated call gets that question's result."
    ),
]
_QuestionId = Annotated[str, Path(pattern="^q_[0-9a-f]{32}$")]


class QuestionStatus(BaseModel):
    """The state of a question, with its answer or error once it has ended."""

    id: str
    state: QuestionState
    place: int = Field(description="1 if it is next in the queue; 0 if it does not wait or has just arrived")
    conversation: str
    answer: dict[str, JsonValue] | None = None
    error: str | None = None
    hint: str | None = None


class QuestionStatusRoutes:
    """The handlers block, so FastAPI runs them in threads."""

    def __init__(self, authenticator: Authenticator, questions: QuestionRunner) -> None:
        self._authenticator = authenticator
        self._questions = questions
        self._client = questions.client

    def add_routes(self, router: APIRouter) -> None:
        router.get("/questions/{id}", summary="Fetch one of your questions")(self.fetch_question)
        router.delete("/questions/{id}", summary="Stop one of your questions")(self.stop_question)
        router.delete("/questions", summary="Stop the question with your key")(self.stop_question_by_key)

    def respond_with_id(self, caller: Caller, question: Question, idempotency_key: str) -> Response:
        self._questions.enforce_per_minute_limit(caller)
        question = replace(question, has_request_scope=caller.has_scope("request"))
        ticket = self._client.accept_question(
            question, token_id=caller.token_id, idempotency_key=idempotency_key, will_follow=False
        )
        headers = {"location": f"/api/v1/questions/{ticket.id}", "preference-applied": "respond-async"}
        return JSONResponse(self._read_status(ticket.id, caller).model_dump(), 202, headers)

    def fetch_question(self, request: Request, id: _QuestionId) -> QuestionStatus:
        return self._read_status(id, self._authenticator.authenticate_reader(request))

    def stop_question(self, request: Request, id: _QuestionId) -> QuestionStatus:
        caller = self._authenticator.authenticate_reader(request)
        self._client.stop_question(id, caller.principal)
        return self._read_status(id, caller)

    def stop_question_by_key(self, request: Request, idempotency_key: IdempotencyKey) -> QuestionStatus:
        """If the question has not arrived yet, it will not start."""
        caller = self._authenticator.authenticate_reader(request)
        question_id = self._questions.find_or_block_question(caller, idempotency_key).id
        self._client.stop_question(question_id, caller.principal)
        return self._read_status(question_id, caller)

    def _read_status(self, question_id: str, caller: Caller) -> QuestionStatus:
        receipt = self._client.receipts.get(question_id, caller.principal)
        place = self._client.queue.get_place(question_id) if receipt.is_open else 0
        status = QuestionStatus(
            id=question_id, state=receipt.state, place=place, conversation=receipt.conversation
        )
        if receipt.error:
            status.error = receipt.error.message
            status.hint = receipt.error.hint
        if receipt.state == "answered":
            answer = self._client.load_answer(receipt, caller.principal).answer
            status.answer = sanitize_answer(answer, self._questions.link_hosts).model_dump(mode="json")
        return status
