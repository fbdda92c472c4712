"""The feedback routes: `/api/v1/feedback`, and the page on which a user rates an answer."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response
from pydantic import Field, JsonValue

from interlock.agent.team.feedback import MAX_REASON_LENGTH, RATINGS, FeedbackClient, Rating
from interlock.core.errors import BadInput
from interlock.core.strict_model import StrictModel
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.context import ChatContext
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.layout import render_page
from interlock.surfaces.http.pages.responses import PostedForm, build_html_response

_PROMPTS = {
    "up": "What helped? (optional)",
    "down": "What was wrong, and what is the right answer? (optional)",
}


class FeedbackBody(StrictModel, defer_build=False):  # FastAPI warns if a body is built late
    """The request body of a rating.

    Without `conversation`, the rating is for the caller's last conversation. Without `turn`, it is for the
    last answer in that conversation.
    """

    rating: Rating
    reason: str = Field("", max_length=MAX_REASON_LENGTH)
    conversation: str = Field("", max_length=64, pattern=r"^[^\x00]*$")
    turn: int | None = None


class FeedbackRoutes:
    """The routes that store and list ratings."""

    def __init__(self, context: ChatContext) -> None:
        self._context = context
        self._client = FeedbackClient(context.runtime)

    def build_router(self) -> APIRouter:
        """Build the router for the feedback API and the feedback form."""
        routes, form_path = APIRouter(), "/conversations/{name}/{number}/feedback"
        routes.add_api_route(
            "/api/v1/feedback", self.rate, methods=["POST"], summary="Rate one of your answers"
        )
        routes.add_api_route("/api/v1/feedback", self.ratings, summary="List the ratings that you may see")
        routes.add_api_route(form_path, self.show_feedback_form, include_in_schema=False)
        routes.add_api_route(form_path, self.submit_feedback_form, methods=["POST"], include_in_schema=False)
        return routes

    def rate(self, body: FeedbackBody, request: Request) -> dict[str, JsonValue]:
        """Store a rating. It replaces the caller's earlier rating of the same answer."""
        principal = self._context.authenticate_reader(request).principal
        turn = self._client.get_own_conversation_turn(principal, body.conversation, body.turn)
        return self._client.rate_answer(principal, turn, body.rating, body.reason, "api").to_json()

    def ratings(
        self, request: Request, rating: Rating | None = None, limit: Annotated[int, Query(ge=1, le=500)] = 50
    ) -> dict[str, JsonValue]:
        """List the caller's ratings, newest first. A reviewer gets the ratings of all users."""
        principal = self._context.authenticate_reader(request).principal
        ratings = self._client.list_recent_feedback(principal, rating=rating, limit=limit)
        return {"feedback": [feedback.to_json() for feedback in ratings]}

    def show_feedback_form(self, request: Request, name: str, number: int, rating: str = "") -> Response:
        """Show the form that asks for the reason for a rating. Opening the page stores nothing."""
        caller = self._context.authenticate_reader(request)
        turn = self._context.load_turn(name, number, caller.principal)
        selected_rating = _parse_rating(rating)
        form = render_tag(
            "form",
            render_tag("input", type="hidden", name="rating", value=selected_rating),
            render_tag("label", _PROMPTS[selected_rating], for_="reason"),
            render_tag(
                "textarea",
                id="reason",
                name="reason",
                rows="3",
                maxlength=str(MAX_REASON_LENGTH),
                autofocus=True,
            ),
            render_tag("button", "Send", type="submit"),
            method="post",
            action=f"{turn.path}/feedback",
        )
        note = render_tag(
            "p", "The team's reviewers will see your question, the answer and your reason.", class_="soft"
        )
        return self._render_feedback_page(
            caller, turn, "A good answer" if selected_rating == "up" else "A bad answer", form, note
        )

    def submit_feedback_form(self, request: Request, form: PostedForm, name: str, number: int) -> Response:
        """Store the rating that was posted with the form."""
        caller = self._context.authenticate_reader(request)
        turn = self._context.load_turn(name, number, caller.principal)
        rating = _parse_rating(form.get("rating", ""))
        reason = form.get("reason", "").replace("\r\n", "\n")
        feedback = self._client.rate_answer(caller.principal, turn.turn, rating, reason, "page")
        return self._render_feedback_page(
            caller, turn, "Thank you", render_tag("p", f"Your rating is stored as {feedback.id}.")
        )

    def _render_feedback_page(self, caller: Caller, turn: TurnView, title: str, *parts: Html) -> Response:
        back_link = render_tag("a", "Back to the answer", href=turn.conversation_url)
        question_paragraph = render_tag("p", turn.question, class_="soft")
        return build_html_response(
            render_page(
                title,
                question_paragraph,
                *parts,
                render_tag("p", back_link),
                site=self._context.site,
                viewer_id=caller.principal.id,
            )
        )


def _parse_rating(text: str) -> Rating:
    for rating in RATINGS:
        if text == rating:
            return rating
    raise BadInput("a rating is up or down")
