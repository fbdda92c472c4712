"""Serves `/health`, `/audit` and `/knowledge`.

Threat: a signed-in user reads data about other users that the command line shows only to the operator.

Mechanism: the health page and the audit log are shown only to the person who runs the service, to
`policy.access.operate` and to tokens with the scope `operate`. The knowledge page shows only the content that
the policy allows, and the reader's own questions.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from functools import partial
from operator import attrgetter
from typing import Literal

from fastapi import APIRouter, Request
from fastapi.responses import Response
from starlette.concurrency import run_in_threadpool

from interlock.core.audit.review import verify_audit_log
from interlock.core.audit.settings import AuditSettings
from interlock.core.clock import SystemClock
from interlock.core.errors import InterlockError, PolicyDenied
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.health import collect_health_findings
from interlock.surfaces.http.pages.chat.context import HTML_MEDIA_TYPE, ChatContext
from interlock.surfaces.http.pages.html import Html, join_html, render_tag
from interlock.surfaces.http.pages.layout import (
    STREAM_MARKER,
    render_error_alert,
    render_page,
    split_at_stream_marker,
)
from interlock.surfaces.http.pages.navigation import AUDIT_NAV, HEALTH_NAV, KNOWLEDGE_NAV, NavigationItem
from interlock.surfaces.http.pages.service.audit import (
    list_record_categories,
    render_audit_records,
    render_verification_result,
)
from interlock.surfaces.http.pages.service.audit_download import build_audit_download
from interlock.surfaces.http.pages.service.audit_reader import AuditReader
from interlock.surfaces.http.pages.service.health import render_health_findings
from interlock.surfaces.http.pages.service.knowledge import (
    render_indexed_sources,
    render_stale_pages,
    render_unanswered_questions,
)
from interlock.surfaces.http.pages.style import TIMES_SCRIPT_HEADERS
from interlock.surfaces.knowledge import find_knowledge_gaps, read_index_states, read_visible_runbook_folders

RECORDS_PER_PAGE = 200
_DOWNLOAD_PATH = "/audit/download"


class ServicePages:
    """The route handlers for the pages about the service itself."""

    def __init__(self, context: ChatContext) -> None:
        self._context = context
        self._runtime = context.runtime

    def build_router(self) -> APIRouter:
        router = APIRouter(include_in_schema=False)
        router.add_api_route("/health", self.show_health_page, methods=["GET"])
        router.add_api_route("/audit", self.show_audit_log, methods=["GET"])
        router.add_api_route(_DOWNLOAD_PATH, self.download_audit_log, methods=["GET"])
        router.add_api_route("/knowledge", self.show_knowledge_page, methods=["GET"])
        return router

    async def show_health_page(self, request: Request) -> Response:
        """Show the findings of `interlock doctor`."""
        caller = await run_in_threadpool(self._authenticate_operator, request, HEALTH_NAV)
        return await self._stream_service_page(caller, HEALTH_NAV, self._render_health)

    async def show_audit_log(self, request: Request, verify: bool = False) -> Response:
        """Show a page of audit records. With `verify`, also check that the whole audit log is intact."""
        caller = await run_in_threadpool(self._authenticate_operator, request, AUDIT_NAV)
        audit_reader = await run_in_threadpool(
            AuditReader, self._context, caller.principal, request.query_params
        )
        return await self._stream_service_page(
            caller, AUDIT_NAV, partial(self._render_audit_log, audit_reader, verify=verify)
        )

    def download_audit_log(self, request: Request, format: Literal["csv", "jsonl"] = "jsonl") -> Response:
        caller = self._authenticate_operator(request, AUDIT_NAV)
        search = {**request.query_params, "before": ""}
        audit_reader = AuditReader(self._context, caller.principal, search)
        return build_audit_download(audit_reader, is_csv=format == "csv")

    async def show_knowledge_page(self, request: Request) -> Response:
        """Show the indexed sources, the stale pages and the unanswered questions."""
        caller = await run_in_threadpool(self._context.authenticate_reader, request)
        return await self._stream_service_page(
            caller, KNOWLEDGE_NAV, partial(self._render_knowledge_overview, caller)
        )

    async def _stream_service_page(
        self, caller: Caller, nav_entry: NavigationItem, render_content: Callable[[], Html]
    ) -> Response:
        """Send the page frame at once and stream its content, which may take seconds."""
        context = self._context
        frame = render_page(
            nav_entry.name,
            render_tag("p", "Looking…", class_="looking soft", role="status"),
            STREAM_MARKER,
            site=await run_in_threadpool(context.build_site_for_caller, caller),
            viewer_id=caller.principal.id,
            current_nav_item=nav_entry,
            include_time_script=True,
        )
        chunks = _iter_page_chunks(frame, render_content)
        return await context.questions.build_streaming_response(
            caller, chunks, media_type=HTML_MEDIA_TYPE, headers=TIMES_SCRIPT_HEADERS
        )

    def _authenticate_operator(self, request: Request, nav_entry: NavigationItem) -> Caller:
        caller = self._context.authenticate_reader(request)
        if not self._context.auth.roles.is_operator(caller):
            command = "interlock doctor" if nav_entry == HEALTH_NAV else "interlock audit tail"
            raise PolicyDenied(
                f"{nav_entry.name} is shown to the person who runs this service, and to policy.access.operate",
                rule="runs-the-service",
                hint=f"ask them, or run `{command}` where the service runs",
            )
        return caller

    def _render_health(self) -> Html:
        findings = collect_health_findings(self._runtime, is_for_page=True)
        return render_health_findings(findings, self._context.auth.load_names())

    def _render_audit_log(self, audit_reader: AuditReader, *, verify: bool) -> Html:
        runtime, list_filter, names = self._runtime, audit_reader.filter, audit_reader.names
        verification = None
        if verify:
            audit_settings = runtime.settings.get_section(AuditSettings)
            verification = render_verification_result(
                *verify_audit_log(runtime.audit, audit_settings, runtime.state_dir)
            )
        matches = (record for _, record in audit_reader.iter_records())
        records, page_links = list_filter.take_page(
            AUDIT_NAV.path, matches, attrgetter("seq"), RECORDS_PER_PAGE
        )
        reader_id = audit_reader.reader.id
        runtime.audit.note("audit.read", {"principal": reader_id, "what": "tail", "records": len(records)})
        search_form = list_filter.render_form(
            AUDIT_NAV.path,
            "the audit log",
            list_filter.render_day_field("from"),
            list_filter.render_day_field("to"),
            category=list_record_categories(records),
            # A tool's argument `by` gets a pseudonym too, and is no person.
            person={
                id: names.format_name_with_id(id)
                for id in sorted(audit_reader.id_by_pseudonym.values())
                if ":" in id
            },
        )
        if list_filter.is_active and not records:
            note = list_filter.render_no_match_note(AUDIT_NAV.path, "records", names.format_name)
            return join_html([verification, search_form, note])
        rows = render_audit_records(records, names, SystemClock().now(), reader_id)
        return join_html([verification, search_form, _render_audit_actions(audit_reader), rows, page_links])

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


def _render_audit_actions(audit_reader: AuditReader) -> Html:
    list_filter = audit_reader.filter
    is_whole = audit_reader.can_read_all_questions and not list_filter.is_active
    subject = "the whole log" if is_whole else "these records"
    links = (
        render_tag(
            "a", f"Download {subject} as {label}", href=list_filter.build_url(_DOWNLOAD_PATH, format=format)
        )
        for format, label in (("csv", "CSV"), ("jsonl", "JSON lines"))
    )
    button = render_tag("button", "Verify the whole audit log", type="submit", name="verify", value="true")
    search_fields = (
        render_tag("input", type="hidden", name=name, value=value)
        for name, value in list_filter.criteria.items()
    )
    return render_tag(
        "form", *search_fields, button, *links, method="get", action=AUDIT_NAV.path, class_="onward"
    )


def _iter_page_chunks(frame: str, render_content: Callable[[], Html]) -> Generator[str]:
    before, after = split_at_stream_marker(frame)
    yield before
    try:
        yield render_content().markup
    except InterlockError as error:
        yield render_error_alert(error.message, error.hint, render_tag("a", "Try again", href="")).markup
    yield after
