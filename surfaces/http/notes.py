"""The routes of the team's notes. A token can list and propose them; only a browser's user confirms."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Query, Request
from fastapi.responses import RedirectResponse, Response
from pydantic import JsonValue
from starlette.concurrency import run_in_threadpool

from interlock.agent.intake.model import Question
from interlock.agent.intake.note_request import NoteRequest
from interlock.agent.team.notes.confirmation import confirm_note
from interlock.agent.team.notes.model import MAX_TEXT_LENGTH, Note
from interlock.agent.team.notes.reader import NoteReader
from interlock.core.errors import PolicyDenied
from interlock.core.store.conversations import generate_conversation_id
from interlock.surfaces.http.pages.chat.context import ChatContext
from interlock.surfaces.http.pages.filters import PAGE_SIZE, ListFilter
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.layout import render_page
from interlock.surfaces.http.pages.navigation import NOTES_NAV
from interlock.surfaces.http.pages.responses import PostedForm, build_html_response, read_form

_SearchWords = Annotated[str, Query(max_length=500)]


class NoteRoutes:
    """The page `/notes`, its forms, and `/api/v1/notes`."""

    def __init__(self, context: ChatContext) -> None:
        self._context = context

    def build_router(self) -> APIRouter:
        router = APIRouter()
        router.add_api_route("/api/v1/notes", self.list_notes, summary="List the team notes that you may see")
        router.add_api_route("/notes", self.show_notes, include_in_schema=False)
        router.add_api_route(
            "/notes/{note_id}", self.propose_change, methods=["POST"], include_in_schema=False
        )
        router.add_api_route(
            "/conversations/{name}/{number}/note",
            self.confirm_proposal,
            methods=["POST"],
            include_in_schema=False,
        )
        return router

    def list_notes(
        self, request: Request, q: _SearchWords = "", limit: Annotated[int, Query(ge=1, le=1000)] = PAGE_SIZE
    ) -> dict[str, JsonValue]:
        """List the newest notes, or those that match `q`."""
        caller = self._context.authenticate_reader(request)
        reader = NoteReader(self._context.runtime, caller.principal)
        notes = reader.list_notes(q, limit + 1)
        return {"notes": [note.to_json() for note in notes[:limit]], "has_more": len(notes) > limit}

    def show_notes(self, request: Request) -> Response:
        caller = self._context.authenticate_reader(request)
        list_filter = ListFilter(request.query_params)
        reader = NoteReader(self._context.runtime, caller.principal)
        # A search is ordered by rank, so a page begins at a position.
        start = list_filter.before_number or 0
        notes = reader.list_notes(list_filter.text, start + PAGE_SIZE + 1)[start:]
        notes, page_links = list_filter.take_page(NOTES_NAV.path, notes, lambda _: start + PAGE_SIZE)
        names = self._context.auth.load_names()
        articles = [
            render_tag(
                "article",
                render_tag("p", note.text),
                render_tag("p", note.format_heading(names.format_name(note.principal)), class_="soft"),
                _render_edit_form(note) if reader.can_edit(note) else None,
                class_="note",
            )
            for note in notes
        ]
        page = render_page(
            "Team notes",
            render_tag("p", "To save a note, write “remember that ...” in the chat.", class_="soft"),
            list_filter.render_form(NOTES_NAV.path, "notes"),
            *(articles or [list_filter.render_no_match_note(NOTES_NAV.path, "notes")]),
            page_links,
            current_nav_item=NOTES_NAV,
            main_class="narrow",
            site=self._context.build_site_for_caller(caller),
            viewer_id=caller.principal.id,
        )
        return build_html_response(page)

    async def propose_change(self, request: Request, note_id: str) -> Response:
        """Show an edit or a deletion as a proposal, because redaction may change the text."""
        form = await read_form(request)
        note_request = NoteRequest("replace", form.get("text", ""), note_id=note_id)
        if form.get("action") == "delete":
            note_request = NoteRequest("delete", note_id=note_id)
        title = f"{note_request.verb.capitalize()} a note"
        caller = await run_in_threadpool(self._context.authenticate_reader, request)
        question = Question(title, caller.principal, generate_conversation_id(), note_request=note_request)
        return await self._context.stream_answer_page(caller, question, title)

    def confirm_proposal(self, request: Request, form: PostedForm, name: str, number: int) -> Response:
        caller = self._context.authenticate_reader(request)
        if request.headers.get("authorization"):
            raise PolicyDenied(
                "a token cannot confirm a note", rule="note-person", hint="sign in with a browser"
            )
        self._context.load_turn(name, number, caller.principal)
        confirm_note(self._context.runtime, caller.principal, number, form.get("digest", ""))
        return RedirectResponse("/notes", 303)


def _render_edit_form(note: Note) -> Html:
    form = render_tag(
        "form",
        render_tag("label", "Text", for_=note.id),
        render_tag("textarea", note.text, id=note.id, name="text", rows="3", maxlength=str(MAX_TEXT_LENGTH)),
        render_tag("button", "Review the change", type="submit"),
        " ",
        render_tag("button", "Delete", type="submit", name="action", value="delete"),
        method="post",
        action=f"/notes/{note.id}",
    )
    return render_tag("details", render_tag("summary", "Edit or delete"), form)
