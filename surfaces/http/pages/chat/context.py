"""Shared services of the chat pages: authentication, access to turns, the current time, and the streamed
answer page.

Guarantee: nothing is shown to an unauthenticated user.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING
from urllib.parse import quote

from fastapi import Request
from fastapi.responses import Response

from interlock.agent.answers.answer import Answer, Shown
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime
from interlock.agent.team.notes.reader import read_proposal_state
from interlock.approvals.record.changes import Change
from interlock.core.clock import SystemClock, parse_time
from interlock.core.errors import Forbidden, InterlockError, NotFound
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.identity import Principal
from interlock.core.identity.display_names import DisplayNames
from interlock.core.policy import AuthzRequest, authorize
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.http.pages.change_rights import list_allowed_requests
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.conversation_page import render_progress_event, render_waiting_page
from interlock.surfaces.http.pages.chat.live_changes import assign_changes_to_turns
from interlock.surfaces.http.pages.chat.sharing import load_visible_shared_turns
from interlock.surfaces.http.pages.chat.turn import render_turn_article
from interlock.surfaces.http.pages.html import Child, Html, render_tag
from interlock.surfaces.http.pages.layout import STREAM_MARKER, render_error_alert, render_page
from interlock.surfaces.http.pages.navigation import CHAT_NAV, NavigationItem, Site
from interlock.surfaces.http.pages.responses import (
    build_html_response,
    personalize_site_navigation,
)
from interlock.surfaces.http.pages.style import CHAT_SCRIPT_HEADERS
from interlock.surfaces.http.questions import QuestionRunner
from interlock.surfaces.serve_settings import LinkSettings

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient

HTML_MEDIA_TYPE = "text/html; charset=utf-8"
MAX_TURNS, MAX_CHANGES = 10_000, 50


@dataclass(frozen=True)
class ChatContext:
    """The parts of the running service that the chat pages need.

    `change_client` is None if changes are disabled.
    """

    runtime: Runtime
    questions: QuestionRunner
    change_client: ChangeClient | None
    auth: AuthSetup
    site: Site
    links: LinkSettings

    def authenticate_reader(self, request: Request) -> Caller:
        """Authenticate the request and return its caller.

        Raises Unauthenticated if the caller does not prove their identity. Raises PolicyDenied if the token
        lacks the scope `read`.
        """
        return self.auth.authenticator.authenticate_reader(request)

    def build_site_for_caller(self, caller: Caller) -> Site:
        """Return the site with the navigation that this caller sees."""
        return personalize_site_navigation(caller, self.auth, self.site)

    def build_page_response(
        self,
        caller: Caller,
        title: str,
        *body: Child,
        nav_item: NavigationItem = CHAT_NAV,
        heading: Child = None,
        main_class: str | None = None,
        follow_url: str = "",
    ) -> Response:
        """Respond with a page that has the chat's script and this caller's navigation."""
        markup = render_page(
            title,
            *body,
            site=self.build_site_for_caller(caller),
            viewer_id=caller.principal.id,
            current_nav_item=nav_item,
            include_script=True,
            heading=heading,
            main_class=main_class,
            follow_url=follow_url,
        )
        return build_html_response(markup, headers=CHAT_SCRIPT_HEADERS)

    async def stream_answer_page(self, caller: Caller, question: Question, title: str) -> Response:
        """Stream a page that shows progress while the question is answered.

        At the end, the page sends the browser to the conversation.
        """
        render_events = partial(self._iter_answer_page_chunks, caller, question, title)
        return await self.questions.stream_answer(
            caller, question, render_events, media_type=HTML_MEDIA_TYPE, headers=CHAT_SCRIPT_HEADERS
        )

    def load_turns(
        self, conversation_id: str, reader: Principal, max_turns: int = MAX_TURNS
    ) -> list[TurnView]:
        """Load the turns of a conversation, oldest first. The list is empty if it has none.

        The owner gets the newest `max_turns`. Another reader gets the shared turns that they may see.

        Raises Forbidden if the conversation belongs to another user who has not shared it, and
        PolicyDenied if the reader may see none of the shared turns.
        """
        try:
            turns = self.runtime.conversations.list_recent_turns(conversation_id, reader, max_turns=max_turns)
        except Forbidden:
            turns = load_visible_shared_turns(self.runtime, conversation_id, reader, MAX_TURNS)
            if not turns:
                hint = "only its owner can open it, because it shows what they may see; ask them to share it"
                raise Forbidden("this is somebody else's conversation", hint=hint) from None
        return [self._attach_note_state(self.build_turn_view(turn), reader) for turn in turns]

    def _attach_note_state(self, turn_view: TurnView, reader: Principal) -> TurnView:
        turn = turn_view.turn
        if turn.principal != reader.id or turn.answer.note is None:
            return turn_view
        return replace(turn_view, note_state=read_proposal_state(self.runtime, turn.answer.note, turn))

    def build_turn_view(self, turn: Turn) -> TurnView:
        """Prepare a turn for display. The caller must have checked that its reader may see it.

        That check covers all cited evidence, so every reader gets the same page as the turn's owner.
        """
        load_data = partial(self._load_evidence_data, Principal(turn.principal))
        return TurnView(
            turn,
            self.now(turn),
            self.questions.link_hosts,
            load_data=load_data,
            links=self.links,
        )

    def attach_changes(self, turns: Sequence[TurnView], caller: Caller) -> list[TurnView]:
        """Add to each turn of a conversation the changes that followed it and that the caller may see."""
        if self.change_client is None or not turns:
            return list(turns)
        changes: Sequence[Change] = ()
        routes: dict[str, list[str]] = {}
        with suppress(InterlockError):  # the answers stay readable while the policy or the database fails
            changes = self.change_client.list_visible_changes(
                caller.principal, limit=MAX_CHANGES, conversation=turns[0].turn.conversation
            )
            routes = {
                change.id: list_allowed_requests(self.change_client, caller, change) for change in changes
            }
        changes_by_turn = assign_changes_to_turns(turns, changes)
        names = self.auth.load_names() if changes else DisplayNames()
        return [
            replace(
                turn_view,
                changes=changes_by_turn[turn_view.turn.number],
                names=names,
                routes_by_change=routes,
            )
            for turn_view in turns
        ]

    def load_turn(
        self, conversation_id: str, number: int, reader: Principal, *, changes_for: Caller | None = None
    ) -> TurnView:
        """Load one turn of a conversation by its number.

        Raises NotFound if it is not among the turns that `load_turns` returns.
        """
        turns = self.load_turns(conversation_id, reader)
        for turn_view in self.attach_changes(turns, changes_for) if changes_for else turns:
            if turn_view.turn.number == number:
                return turn_view
        raise NotFound("there is no such answer", hint="it may have passed its retention")

    def list_selectable_clusters(self, reader: Principal) -> tuple[str, ...]:
        """List the clusters that the policy lets the reader diagnose.

        If the policy decides by namespace, list all clusters. The list is empty if only one cluster is
        configured.
        """
        policy, names = self.runtime.policy, self.runtime.clusters.names
        return tuple(
            name
            for name in (names if len(names) > 1 else ())
            if policy.by_namespace or authorize(policy, reader, AuthzRequest("diagnose", name)).allowed
        )

    def now(self, turn: Turn | None = None) -> datetime:
        """Return the reference time for a page: the recording's time during a replay, else the time of the
        turn, else the current time.
        """
        if self.runtime.recording:
            return self.runtime.clock.now()
        return parse_time(turn.at) if turn and turn.at else SystemClock().now()

    def _load_evidence_data(self, owner: Principal, evidence: Shown) -> JsonView:
        try:
            data = self.runtime.evidence.get(evidence.ref, owner).data
        except InterlockError:  # the evidence has expired or is somebody else's, or the database is down
            return JsonView({})
        return view_json(data)

    def _iter_answer_page_chunks(
        self, caller: Caller, question: Question, title: str, events: Iterator[TurnEvent]
    ) -> Generator[str]:
        before, between, after = render_waiting_page(
            title, site=self.build_site_for_caller(caller), user_id=caller.principal.id
        ).split(STREAM_MARKER.markup)
        yield before
        try:
            for event in events:
                yield from (line.markup for line in render_progress_event(event))
                if isinstance(event, AnswerEvent):
                    yield between + self._render_redirect_or_answer(question, event.answer).markup
        except InterlockError as error:
            yield between + render_error_alert(error.message, error.hint).markup
        yield after

    def _render_redirect_or_answer(self, question: Question, answer: Answer) -> Html:
        """Render a redirect to the answer in its conversation.

        If the answer could not be stored, render the answer itself.
        """
        from interlock.agent.turn.record import NOT_STORED_MESSAGE

        if NOT_STORED_MESSAGE in answer.limits:
            turn = Turn(question.conversation, question.text, answer.model_dump(mode="json"))
            return render_turn_article(TurnView(turn, self.now(), self.questions.link_hosts))
        url = f"/conversations/{quote(question.conversation)}#newest"
        refresh_tag = render_tag("meta", http_equiv="refresh", content=f"0; url={url}")
        return refresh_tag + render_tag("p", render_tag("a", "Read the answer", href=url))
