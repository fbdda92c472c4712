"""Serves `/health`, `/audit` and `/knowledge`.

Threat: a signed-in user reads data about other users that the command line shows only to the operator.

Mechanism: the health page and the audit log are shown only to the person who runs the service, to
`policy.access.operate` and to tokens with the scope `operate`. The knowledge page shows only the content that
the policy allows, and the reader's own questions.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from functools import lru_cache, partial

from fastapi import APIRouter, Request
from fastapi.responses import Response
from starlette.concurrency import run_in_threadpool

from interlock.core.audit import Record
from interlock.core.audit.review import read_latest_audit_records, verify_audit_log
from interlock.core.audit.search import AuditSelection
from interlock.core.audit.settings import AuditSettings
from interlock.core.clock import SystemClock
from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.text.wording import format_count
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.health import collect_health_findings
from interlock.surfaces.http.pages.chat.context import HTML_MEDIA_TYPE, ChatContext
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.surfaces.http.pages.layout import (
    STREAM_MARKER,
    render_error_alert,
    render_page,
    split_at_stream_marker,
)
from interlock.surfaces.http.pages.navigation import AUDIT_NAV, HEALTH_NAV, KNOWLEDGE_NAV, NavigationItem
from interlock.surfaces.http.pages.service.audit import (
    filter_audit_records,
    list_record_categories,
    render_audit_records,
    render_verification_result,
)
from interlock.surfaces.http.pages.service.audit_changes import add_changes_to_records, find_visible_change
from interlock.surfaces.http.pages.service.audit_questions import add_questions_to_records
from interlock.surfaces.http.pages.service.health import render_health_findings
from interlock.surfaces.http.pages.service.knowledge import (
    render_indexed_sources,
    render_stale_pages,
    render_unanswered_questions,
)
from interlock.surfaces.http.pages.style import TIMES_SCRIPT_HEADERS
from interlock.surfaces.knowledge import find_knowledge_gaps, read_index_states, read_visible_runbook_folders

MAX_RECORDS = 500


class ServicePages:
    """The route handlers for the pages about the service itself."""

    def __init__(self, context: ChatContext) -> None:
        self._context = context
        self._runtime = context.runtime

    def build_router(self) -> APIRouter:
        router = APIRouter(include_in_schema=False)
        router.add_api_route("/health", self.show_health_page, methods=["GET"])
        router.add_api_route("/audit", self.show_audit_log, methods=["GET"])
        router.add_api_route("/knowledge", self.show_knowledge_page, methods=["GET"])
        return router

    async def show_health_page(self, request: Request) -> Response:
        """Show the findings of `interlock doctor`."""
        return await self._stream_service_page(
            request,
            HEALTH_NAV,
            lambda _: render_health_findings(collect_health_findings(self._runtime, is_for_page=True)),
            operator_only=True,
        )

    async def show_audit_log(self, request: Request, verify: bool = False) -> Response:
        """Show the newest audit records. With `verify`, also check that the whole audit log is intact."""
        return await self._stream_service_page(
            request,
            AUDIT_NAV,
            lambda caller: self._render_audit_log(caller, ListFilter(request.query_params), verify=verify),
            operator_only=True,
        )

    async def show_knowledge_page(self, request: Request) -> Response:
        """Show the indexed sources, the stale pages and the unanswered questions."""
        return await self._stream_service_page(request, KNOWLEDGE_NAV, self._render_knowledge_overview)

    async def _stream_service_page(
        self,
        request: Request,
        nav_entry: NavigationItem,
        render_content: Callable[[Caller], Html],
        *,
        operator_only: bool = False,
    ) -> Response:
        """Send the page frame at once and stream its content, which may take seconds.

        With `operator_only`, only operators of the service may see the page.
        """
        context = self._context
        caller = await context.authenticate_caller(request)
        if operator_only:
            await run_in_threadpool(self._require_operator, caller, nav_entry)
        loading_note = render_tag("p", "Looking…", class_="looking soft", role="status")
        frame = render_page(
            nav_entry.name,
            loading_note,
            STREAM_MARKER,
            site=await run_in_threadpool(context.build_site_for_caller, caller),
            viewer_id=caller.principal.id,
            current_nav_item=nav_entry,
            include_time_script=True,
        )
        chunks = _iter_page_chunks(frame, lambda: render_content(caller))
        return await context.questions.build_streaming_response(
            caller, chunks, media_type=HTML_MEDIA_TYPE, headers=TIMES_SCRIPT_HEADERS
        )

    def _require_operator(self, caller: Caller, nav_entry: NavigationItem) -> None:
        if not self._context.auth.roles.is_operator(caller):
            command = "interlock doctor" if nav_entry == HEALTH_NAV else "interlock audit tail"
            raise PolicyDenied(
                f"{nav_entry.name} is shown to the person who runs this service, and to policy.access.operate",
                rule="runs-the-service",
                hint=f"ask them, or run `{command}` where the service runs",
            )

    def _render_audit_log(self, caller: Caller, list_filter: ListFilter, *, verify: bool) -> Html:
        runtime = self._runtime
        note = EMPTY_HTML
        audit_settings = runtime.settings.get_section(AuditSettings)
        if verify:
            note = render_verification_result(
                *verify_audit_log(runtime.audit, audit_settings, runtime.state_dir)
            )
        reader = caller.principal.id
        selection = AuditSelection(
            principal=list_filter.parameters.get("person", ""),
            first_day=list_filter.parse_day("from"),
            last_day=list_filter.parse_day("to"),
            kind_prefix=list_filter.parameters.get("category", "").replace("\0", ""),
        )
        names = self._context.auth.load_names()
        find_change = lru_cache(MAX_RECORDS)(
            partial(find_visible_change, self._context.change_client, caller.principal)
        )

        def filter_records(page: list[Record]) -> list[Record]:
            page = add_questions_to_records(
                page, runtime.conversations, reader, shows_all=audit_settings.show_questions
            )
            page = add_changes_to_records(page, runtime.store, find_change)
            return filter_audit_records(page, list_filter, names)

        records = read_latest_audit_records(
            runtime.audit, MAX_RECORDS, reader=reader, selection=selection, filter_records=filter_records
        )
        button = render_tag(
            "button", "Verify the whole audit log", type="submit", name="verify", value="true"
        )
        export_hint = (
            f"The newest {format_count(len(records), 'record')}. `interlock audit export` writes all of them."
        )
        return (
            note
            + list_filter.render_form(
                AUDIT_NAV.path,
                "the audit log",
                list_filter.render_day_field("from"),
                list_filter.render_day_field("to"),
                category=list_record_categories(records),
                person={
                    person: names.format_name_with_id(person)
                    for person in sorted(runtime.audit.names().values())
                },
            )
            + render_tag("form", button, method="get", action=AUDIT_NAV.path)
            + (
                render_audit_records(records, names, SystemClock().now(), reader)
                if records or not list_filter.is_active
                else list_filter.render_no_match_note(AUDIT_NAV.path, "records", names.format_name)
            )
            + render_tag("p", export_hint, class_="soft")
        )

    def _render_knowledge_overview(self, caller: Caller) -> Html:
        from interlock.tools.knowledge.runbook_lint.programs import read_last_commit_date
        from interlock.tools.knowledge.runbook_lint.staleness import find_stale_runbooks

        runtime, reader = self._runtime, caller.principal
        runtime.audit.note("knowledge.listed", {"principal": reader.id, "kind": "all"})
        redact = runtime.redactor.clean_text
        library = runtime.knowledge.seen_by(runtime.policy, reader)
        states, fallback_reason = read_index_states(library)
        names = {folder.source().id: redact(folder.label) for folder in library.folders}
        folders, unread_reasons = read_visible_runbook_folders(runtime, reader)
        report = find_stale_runbooks(
            folders, runtime.clock.now().date(), get_last_change=read_last_commit_date
        )
        limits = [f"Searched by words alone: {fallback_reason}"] if fallback_reason else []
        return (
            render_indexed_sources(states, names, limits)
            + render_stale_pages(report, [redact(reason) for reason in unread_reasons])
            + render_unanswered_questions(*find_knowledge_gaps(runtime, reader))
        )


def _iter_page_chunks(frame: str, render_content: Callable[[], Html]) -> Generator[str]:
    before, after = split_at_stream_marker(frame)
    yield before
    try:
        yield render_content().markup
    except InterlockError as error:
        yield render_error_alert(error.message, error.hint).markup
    yield after
