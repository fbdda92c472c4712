"""Serves the chat pages: `/`, `/ask` and `/conversations`.

Threat: a user reads another user's conversation, or another site asks a question in a reader's name.
Mechanism: the store returns a conversation only to its owner, until the owner shares it (`sharing.py`). The
middleware rejects cross-origin forms.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from urllib.parse import quote

from fastapi import APIRouter, Request
from fastapi.responses import PlainTextResponse, RedirectResponse, Response, StreamingResponse
from starlette.concurrency import run_in_threadpool

from interlock.agent.answers.turns import STOPPED_KEY_PREFIX, Turn
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.model import Question
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, Forbidden, NotFound, StoreFailed
from interlock.core.store.conversations import MAX_CONVERSATION_ID_LENGTH, generate_conversation_id
from interlock.core.store.shares import get_last_shared_turn, share_conversation_up_to_turn
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.error_responses import TooMany
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.context import HTML_MEDIA_TYPE, MAX_TURNS, ChatContext
from interlock.surfaces.http.pages.chat.conversation_list import (
    LIST_PATH,
    LIST_TITLE,
    render_conversation_list,
    render_conversation_sidebar,
)
from interlock.surfaces.http.pages.chat.conversation_page import (
    render_conversation_page,
    render_pending_turn_template,
    render_read_only_conversation_page,
    render_turn_list,
    select_turn_page,
)
from interlock.surfaces.http.pages.chat.current_problems import CurrentProblemsCache
from interlock.surfaces.http.pages.chat.evidence import render_evidence_article
from interlock.surfaces.http.pages.chat.home import (
    render_current_problems,
    render_fleet_problems,
    render_home_page,
)
from interlock.surfaces.http.pages.chat.incident import build_incident_page
from interlock.surfaces.http.pages.chat.markdown import render_turn_as_markdown
from interlock.surfaces.http.pages.chat.sharing import (
    find_turn_of_file_link,
    render_share_form,
    render_shared_by_note,
)
from interlock.surfaces.http.pages.filters import PAGE_SIZE, ListFilter
from interlock.surfaces.http.pages.html import EMPTY_HTML, render_tag
from interlock.surfaces.http.pages.layout import split_at_stream_marker
from interlock.surfaces.http.pages.responses import PostedForm, build_html_response, read_form
from interlock.surfaces.http.pages.style import ATTACHMENTS_SCRIPT, CHAT_SCRIPT_HEADERS
from interlock.surfaces.questions.unanswered import (
    UnansweredQuestion,
    list_unanswered_questions,
    stop_and_keep_question,
)
from interlock.surfaces.result_tables import CSV_FILE_ENCODING, format_csv_name, render_csv


class ChatPages:
    """The route handlers for the chat pages."""

    def __init__(self, context: ChatContext, incidents: IncidentClient) -> None:
        self._incidents = incidents
        self._context = context
        self._problem_cache = CurrentProblemsCache(context.runtime)
        self._diagnosis_turn = asyncio.Lock()

    def build_router(self) -> APIRouter:
        router = APIRouter(include_in_schema=False)
        answer_path = "/conversations/{name}/{number}"
        router.add_api_route("/", self.show_home_page, methods=["GET"])
        router.add_api_route("/attachments.js", self.send_attachments_script, methods=["GET"])
        router.add_api_route("/ask", self.answer_question, methods=["POST"])
        router.add_api_route("/ask/stop", self.stop_question, methods=["POST"])
        router.add_api_route(LIST_PATH, self.show_conversation_list, methods=["GET"])
        router.add_api_route("/conversations/{name}", self.show_conversation, methods=["GET"])
        router.add_api_route(
            "/conversations/{name}/share", self.update_conversation_sharing, methods=["POST"]
        )
        router.add_api_route(f"{answer_path}/patch", self.download_patch, methods=["GET"])
        router.add_api_route(f"{answer_path}/csv/{{item}}", self.download_table, methods=["GET"])
        router.add_api_route(f"{answer_path}/markdown", self.export_answer_as_markdown, methods=["GET"])
        router.add_api_route(f"{answer_path}/evidence/{{item}}", self.show_evidence, methods=["GET"])
        router.add_api_route(f"{answer_path}/incident", self.show_incident, methods=["GET"])
        return router

    async def show_home_page(self, request: Request) -> Response:
        """Send the question form at once, then stream the current problems as soon as they are known."""
        caller = await run_in_threadpool(self._context.authenticate_reader, request)
        conversation = generate_conversation_id()
        before, after = split_at_stream_marker(
            await run_in_threadpool(self._render_home_for_caller, caller, conversation)
        )
        if self._problem_cache.get_cached_problems(caller.principal):
            return build_html_response(
                before + self._render_problems_section(caller, conversation) + after,
                headers=CHAT_SCRIPT_HEADERS,
            )

        async def iter_page_chunks() -> AsyncIterator[str]:
            yield before
            # Readers wait here, without a thread or a question slot, for a diagnosis that they may share.
            async with self._diagnosis_turn:
                section = await run_in_threadpool(self._render_problems_section, caller, conversation)
            yield section + after

        try:
            self._context.questions.enforce_per_minute_limit(caller)
        except TooMany:
            return build_html_response(before + after, headers=CHAT_SCRIPT_HEADERS)
        return StreamingResponse(iter_page_chunks(), media_type=HTML_MEDIA_TYPE, headers=CHAT_SCRIPT_HEADERS)

    async def send_attachments_script(self) -> Response:
        return Response(ATTACHMENTS_SCRIPT, media_type="text/javascript")

    async def answer_question(self, request: Request) -> Response:
        """Answer the question in the submitted form, and stream the progress."""
        form = await read_form(request)
        caller = await run_in_threadpool(self._context.authenticate_reader, request)
        conversation_id = form.get("conversation") or generate_conversation_id()
        if len(conversation_id) > MAX_CONVERSATION_ID_LENGTH:
            raise BadInput(f"a conversation's id has at most {MAX_CONVERSATION_ID_LENGTH} characters")
        text, cluster = form.get("question", ""), form.get("cluster", "")
        question = Question(
            text, caller.principal, conversation_id, cluster=cluster, fed_by=(caller.identity.alias,)
        )
        return await self._context.stream_answer_page(caller, question, question.text)

    def stop_question(self, request: Request, form: PostedForm) -> Response:
        """Stop the question with the form's `id` or idempotency `key`. The status is 204 if it had not arrived."""
        caller = self._context.authenticate_reader(request)
        questions, asker = self._context.questions, caller.principal
        if key := form.get("key"):
            receipt = questions.find_or_block_question(caller, key)
        else:
            receipt = questions.client.receipts.get(form.get("id", ""), asker)
        if not receipt.conversation:
            return Response(status_code=204)
        if receipt.is_open:
            stop_and_keep_question(self._context.runtime, questions.client, receipt, asker)
        return RedirectResponse(f"/conversations/{quote(receipt.conversation)}#newest", 303)

    def show_conversation_list(self, request: Request) -> Response:
        caller = self._context.authenticate_reader(request)
        list_filter = ListFilter(request.query_params)
        rows = self._context.runtime.conversations.search_conversations(
            caller.principal, list_filter.words, before=list_filter.before_number, limit=PAGE_SIZE + 1
        )
        rows, page_links = list_filter.take_page(LIST_PATH, rows, lambda row: row[0])
        return self._context.build_page_response(
            caller,
            LIST_TITLE,
            list_filter.render_form(LIST_PATH, "your questions"),
            render_conversation_list([first_turn for _, first_turn in rows], SystemClock().now()),
            page_links if rows else list_filter.render_no_match_note(LIST_PATH, "conversations"),
            main_class="narrow",
        )

    def show_conversation(self, request: Request, name: str) -> Response:
        """Show a conversation that the reader owns or that its owner has shared. A triage leads to its incident."""
        caller = self._context.authenticate_reader(request)
        context, reader = self._context, caller.principal
        list_filter = ListFilter(request.query_params)
        # The queue is read first, so that a question that is answered meanwhile is in one of the two.
        unanswered = list_unanswered_questions(context.questions.client, name, reader)
        try:
            turns = context.load_turns(name, reader, MAX_TURNS if request.query_params else PAGE_SIZE + 1)
        except Forbidden:
            incident_id = self._incidents.incidents.find_id_by_conversation(name)
            if incident_id is None:
                raise
            visible_incident = self._incidents.get(reader, incident_id)
            return RedirectResponse(f"/incidents/{quote(visible_incident.id)}", 303)
        if not (turns or unanswered):
            raise NotFound("there is no such conversation", hint="it may have passed its retention")
        answered_ids = {view.turn.key.removeprefix(STOPPED_KEY_PREFIX) for view in turns}
        unanswered = [question for question in unanswered if question.receipt.id not in answered_ids]
        markup = self._render_conversation(
            caller, name, context.attach_changes(turns, caller), unanswered, list_filter
        )
        return build_html_response(markup, headers=CHAT_SCRIPT_HEADERS)

    def update_conversation_sharing(self, request: Request, form: PostedForm, name: str) -> Response:
        """Share the reader's own conversation up to the turn in the form field `until`.

        The value 0 stops sharing.
        """
        caller = self._context.authenticate_reader(request)
        until = form.get("until", "")
        runtime = self._context.runtime
        turn_numbers = [
            str(turn.number) for turn in runtime.conversations.list_recent_turns(name, caller.principal)
        ]
        if not turn_numbers or until not in ("0", *turn_numbers):
            raise NotFound("there is no such answer", hint="load the conversation again")
        runtime.audit.append(
            "conversation.shared",
            {"principal": caller.principal.id, "conversation": name, "until": int(until)},
            beside=lambda connection: share_conversation_up_to_turn(connection, name, int(until)),
        )
        return RedirectResponse(f"/conversations/{quote(name)}#newest", 303)

    def export_answer_as_markdown(self, request: Request, name: str, number: int) -> Response:
        """Return one answer as Markdown, for pasting elsewhere."""
        caller = self._context.authenticate_reader(request)
        return PlainTextResponse(
            render_turn_as_markdown(self._context.load_turn(name, number, caller.principal))
        )

    def download_patch(self, request: Request, name: str, number: int) -> Response:
        """Return the patch of an answer's draft."""
        caller = self._context.authenticate_reader(request)
        draft = self._context.load_turn(name, number, caller.principal).answer.draft
        if draft is None:
            raise NotFound("this answer has no draft")
        return PlainTextResponse(
            draft.patch, headers={"content-disposition": f'attachment; filename="draft-{number}.patch"'}
        )

    def download_table(self, request: Request, name: str, number: int, item: str) -> Response:
        """Return a table of an answer as a CSV file. `item` is the global id of its evidence."""
        caller = self._context.authenticate_reader(request)
        runtime = self._context.runtime
        turn = find_turn_of_file_link(runtime, number, item, caller.principal)
        turn = turn or self._context.load_turn(name, number, caller.principal).turn
        answer = turn.answer
        display_ids = [evidence.id for evidence in answer.evidence if evidence.ref == item]
        table = next((table for table in answer.tables if table.display_id in display_ids), None)
        if table is None:
            raise NotFound("this answer has no such table")
        runtime.audit.note("evidence.read", {"principal": caller.principal.id, "evidence": item})
        headers = {"content-disposition": f'attachment; filename="{format_csv_name(turn, table)}"'}
        return Response(render_csv(table).encode(CSV_FILE_ENCODING), media_type="text/csv", headers=headers)

    def show_evidence(
        self, request: Request, name: str, number: int, item: str, statement: int | None = None
    ) -> Response:
        """Show one piece of evidence, and highlight the lines that support `statement`."""
        caller = self._context.authenticate_reader(request)
        turn = self._context.load_turn(name, number, caller.principal)
        evidence = turn.answer.find_evidence(item)
        if evidence is None:
            raise NotFound(f"this answer cites no evidence {item!r}")
        article = render_evidence_article(self._context.runtime, caller.principal, turn, evidence, statement)
        back_link = render_tag("p", render_tag("a", "Back to the answer", href=turn.conversation_url))
        return self._context.build_page_response(
            caller, f"Evidence {item}", back_link, article, heading=EMPTY_HTML
        )

    def show_incident(self, request: Request, name: str, number: int) -> Response:
        """Show the incident that an answer describes."""
        caller = self._context.authenticate_reader(request)
        turn = self._context.load_turn(name, number, caller.principal, changes_for=caller)
        return build_incident_page(self._context, caller, turn)

    def _render_conversation(
        self,
        caller: Caller,
        name: str,
        turns: list[TurnView],
        unanswered: list[UnansweredQuestion],
        list_filter: ListFilter,
    ) -> str:
        context, reader = self._context, caller.principal
        site = context.build_site_for_caller(caller)
        sidebar = render_conversation_sidebar(self._list_own_conversations(caller), SystemClock().now(), name)
        shown_turns, page_links = select_turn_page(name, turns, list_filter)
        last_shared_turn = get_last_shared_turn(context.runtime.store, name)
        last_turn = turns[-1].turn if turns else None
        note = EMPTY_HTML
        if last_turn and last_turn.principal != reader.id:
            owner = site.names.format_name(last_turn.principal)
            note = render_shared_by_note(owner, len(turns), last_turn.number < last_shared_turn)
        if note.markup or list_filter.text or list_filter.before:
            return render_read_only_conversation_page(
                shown_turns, page_links, note, site=site, user_id=reader.id, sidebar=sidebar
            )
        return render_conversation_page(
            name,
            shown_turns,
            site=site,
            user_id=reader.id,
            sidebar=sidebar,
            unanswered=unanswered,
            page_links=page_links,
            sharing_form=render_share_form(name, [view.turn for view in turns], last_shared_turn)
            if context.auth.has_browser_sign_in
            else EMPTY_HTML,
            clusters=context.list_selectable_clusters(reader),
        )

    def _list_own_conversations(self, caller: Caller) -> list[Turn]:
        conversations = self._context.runtime.conversations
        try:
            return conversations.list_recent_conversations(caller.principal, max_conversations=10)
        except StoreFailed:
            return []

    def _render_home_for_caller(self, caller: Caller, conversation: str) -> str:
        return render_home_page(
            conversation,
            self._list_own_conversations(caller),
            SystemClock().now(),
            render_turn_list(conversation) + render_pending_turn_template(),
            site=self._context.build_site_for_caller(caller),
            user_id=caller.principal.id,
            clusters=self._context.list_selectable_clusters(caller.principal),
        )

    def _render_problems_section(self, caller: Caller, conversation: str) -> str:
        if clusters := self._context.list_selectable_clusters(caller.principal):
            overviews = self._problem_cache.get_fleet_problems(caller.principal, clusters)
            return render_fleet_problems(overviews, conversation, self._context.now()).markup
        overview = self._problem_cache.get_problems(caller.principal)
        if overview.problem:
            overview = replace(
                overview, problem=self._context.auth.load_names().replace_ids(overview.problem)
            )
        replay = self._context.runtime.recording
        return render_current_problems(
            overview, conversation, self._context.now(), replay.question if replay else ""
        ).markup
