"""Routes for the buttons that request a change: the next step that an answer suggests, or an undo.

Threat: another site requests a change in a reader's name. Mechanism: the middleware rejects cross-origin
forms, and a form can refer only to a stored answer or a stored change. Guarantee: a click only requests the
change; other people decide on its page.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from urllib.parse import quote

from fastapi import APIRouter, Request
from fastapi.responses import RedirectResponse, Response
from starlette.concurrency import run_in_threadpool

from interlock.agent.answers.turns import Turn
from interlock.agent.changes.offers.steps import format_offer_path
from interlock.agent.incidents.answers import load_triage_turn
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.model import Question
from interlock.approvals.record.changes import Change
from interlock.core.errors import Forbidden, NotFound, NotServed, PolicyDenied
from interlock.core.store.conversations import format_turn_reference, generate_conversation_id
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.command_output import NO_MODEL_MESSAGE, format_hand_over_question
from interlock.surfaces.http.pages.chat.answer import TurnView, render_offer_button
from interlock.surfaces.http.pages.chat.context import ChatContext
from interlock.surfaces.http.pages.html import render_tag
from interlock.surfaces.http.pages.layout import render_page
from interlock.surfaces.http.pages.responses import PostedForm, build_html_response


class OfferRoutes:
    """The route handlers that request changes."""

    def __init__(self, context: ChatContext, incidents: IncidentClient) -> None:
        self._context, self._incidents = context, incidents

    def build_router(self) -> APIRouter:
        router = APIRouter(include_in_schema=False)
        router.add_api_route(
            "/conversations/{name}/{number}/request", self.request_conversation_offer, methods=["POST"]
        )
        router.add_api_route(
            "/incidents/{id}/{number}/request", self.request_incident_offer, methods=["POST"]
        )
        router.add_api_route("/changes/{id}/undo", self.request_change_undo, methods=["POST"])
        router.add_api_route("/changes/{id}/again", self.request_change_again, methods=["POST"])
        router.add_api_route("/changes/{id}/withdraw", self.withdraw_open_request, methods=["POST"])
        router.add_api_route("/changes/{id}/end", self.request_early_end, methods=["POST"])
        router.add_api_route("/changes/{id}/keep", self.request_keeping, methods=["POST"])
        router.add_api_route("/changes/{id}/continue", self.hand_over_output, methods=["POST"])
        offer_path = "/conversations/{name}/{number}/offers/{index}"
        router.add_api_route(offer_path, self.show_offer, methods=["GET"])
        router.add_api_route(offer_path, self.confirm_offer, methods=["POST"])
        return router

    def show_offer(self, request: Request, name: str, number: int, index: int) -> Response:
        """Show an offer that is too long for its Slack message."""
        caller = self._context.authenticate_reader(request)
        turn_view = self._load_offering_turn(caller, name, number, index)
        path = format_offer_path(turn_view.turn, index)
        page = render_page(
            "Request this change?",
            render_tag("p", "You become its requester. Nothing changes until it is approved."),
            render_tag(
                "form", render_offer_button(turn_view, index), method="post", action=path, class_="offers"
            ),
            site=self._context.build_site_for_caller(caller),
            viewer_id=caller.principal.id,
        )
        return build_html_response(page)

    def confirm_offer(
        self, request: Request, form: PostedForm, name: str, number: int, index: int
    ) -> Response:
        caller = self._authenticate_requester(request)
        self._load_offering_turn(caller, name, number, index)
        return self._request_selected_offer(caller, number, form.get("offer", ""))

    def _load_offering_turn(self, caller: Caller, name: str, number: int, index: int) -> TurnView:
        """The turn must be the caller's own, or one of a chat thread that they may see."""
        from interlock.agent.changes.offers.requests import load_offer

        runtime = self._context.runtime
        runtime.conversations.list_recent_turns(name, caller.principal, max_turns=1, shared=True)
        stored_turn = runtime.conversations.find_turn_by_number(number)
        reference = stored_turn.reference if stored_turn else ""
        turn, _ = load_offer(runtime, caller.principal, reference, index, (caller.identity.alias,))
        turn_view = self._context.build_turn_view(turn)
        if turn.conversation != name:
            raise NotFound("this answer is no longer stored", hint="ask again")
        return turn_view

    def request_conversation_offer(
        self, request: Request, form: PostedForm, name: str, number: int
    ) -> Response:
        """Request an offer from a conversation that the reader may open."""
        caller = self._authenticate_requester(request)
        self._context.load_turn(name, number, caller.principal)
        return self._request_selected_offer(caller, number, form.get("offer", ""))

    def request_incident_offer(self, request: Request, form: PostedForm, id: str, number: int) -> Response:
        """Request an offer from the newest triage of an incident."""
        caller = self._authenticate_requester(request)
        incident = self._incidents.get(caller.principal, id)
        turn = load_triage_turn(self._context.runtime, incident, self._incidents.settings.principal)
        if turn is None or turn.number != number:
            raise NotFound("the incident was looked at again since", hint="load its page again")
        return self._request_selected_offer(caller, number, form.get("offer", ""))

    def request_change_undo(self, request: Request, id: str) -> Response:
        """Request a new change that undoes the given change."""
        from interlock.agent.changes.offers.requests import request_undo

        return self._request_next_change(request, id, request_undo)

    def request_change_again(self, request: Request, id: str) -> Response:
        """Request a stale change anew."""
        from interlock.agent.changes.offers.requests import request_stale_change_again

        return self._request_next_change(request, id, request_stale_change_again)

    def withdraw_open_request(self, request: Request, id: str) -> Response:
        from interlock.agent.changes.offers.open_requests import withdraw_request

        caller = self._authenticate_requester(request)
        return _redirect_to_change(withdraw_request(self._context.runtime, caller.principal, id))

    def request_early_end(self, request: Request, id: str) -> Response:
        from interlock.agent.changes.offers.endings import request_other_end

        return self._request_next_change(request, id, partial(request_other_end, "end-change"))

    def request_keeping(self, request: Request, id: str) -> Response:
        from interlock.agent.changes.offers.endings import request_other_end

        return self._request_next_change(request, id, partial(request_other_end, "keep-change"))

    async def hand_over_output(self, request: Request, id: str) -> Response:
        """Give the output of a command to the model, and stream its answer."""
        caller = await run_in_threadpool(self._context.authenticate_reader, request)
        question = await run_in_threadpool(self._build_hand_over_question, caller, id)
        return await self._context.stream_answer_page(caller, question, question.text)

    def _build_hand_over_question(self, caller: Caller, change_id: str) -> Question:
        from interlock.agent.changes.offers.requests import require_change_client

        runtime = self._context.runtime
        client = require_change_client(runtime)
        change = client.get(caller.principal, change_id)
        client.command_outputs.require_hand_over(caller.principal, change)
        if not runtime.has_language_model:
            raise NotServed(NO_MODEL_MESSAGE, hint="read it on the change's page")
        turns: Sequence[Turn] = ()
        with suppress(Forbidden):  # A chat thread or an incident's triage cannot be continued here.
            turns = runtime.conversations.list_recent_turns(
                change.conversation, caller.principal, max_turns=1
            )
        return Question(
            format_hand_over_question(change.id),
            caller.principal,
            change.conversation if turns else generate_conversation_id(),
            cluster=change.cluster,
            fed_by=(caller.identity.alias,),
            command_id=change.id,
        )

    def _request_next_change(
        self, request: Request, earlier_id: str, request_change: Callable[..., tuple[Change, bool]]
    ) -> Response:
        caller = self._authenticate_requester(request)
        change, _ = request_change(
            self._context.runtime, caller.principal, earlier_id, (caller.identity.alias,)
        )
        return _redirect_to_change(change)

    def _request_selected_offer(self, caller: Caller, turn_number: int, offer_field: str) -> Response:
        from interlock.agent.changes.offers.requests import request_offered_change

        index_text, _, digest = offer_field.partition("-")
        is_index = index_text.isascii() and index_text.isdigit() and len(index_text) < 3
        change, _ = request_offered_change(
            self._context.runtime,
            caller.principal,
            format_turn_reference(turn_number, digest),
            int(index_text) if is_index else -1,
            (caller.identity.alias,),
        )
        return _redirect_to_change(change)

    def _authenticate_requester(self, request: Request) -> Caller:
        caller = self._context.authenticate_reader(request)
        if not caller.has_scope("request"):
            raise PolicyDenied("this token lacks the scope request", rule="token-scope")
        if caller.principal.surface == "cli":  # the local user, where nobody signs in
            principal = replace(caller.principal, surface="web")
            caller = replace(caller, identity=replace(caller.identity, principal=principal))
        return caller


def _redirect_to_change(change: Change) -> Response:
    return RedirectResponse(f"/changes/{quote(change.id)}", 303)
