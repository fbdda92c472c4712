"""Halts and resumes all changes from their list, through the same functions as the HTTP API."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from fastapi import APIRouter, Request
from fastapi.responses import RedirectResponse, Response

from interlock.approvals.record.changes import Change
from interlock.core.clock import SystemClock, parse_time
from interlock.core.errors import Unauthenticated
from interlock.core.identity.display_names import DisplayNames
from interlock.core.text.wording import format_count
from interlock.surfaces.auth.approver import require_approver
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.http.change_backends import ChangeBackends
from interlock.surfaces.http.changes import HALT_CSRF_SUBJECT, require_permission_to_halt, require_scope
from interlock.surfaces.http.pages.change_rights import find_refusal
from interlock.surfaces.http.pages.forms import render_reason_form, render_submit_button, require_form_reason
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, join_html, render_tag
from interlock.surfaces.http.pages.layout import render_error_alert
from interlock.surfaces.http.pages.responses import PostedForm
from interlock.surfaces.http.pages.times import format_utc_time, render_time_element

_HALT_TEXT = "This cancels every change that has not started, stops running ones between two steps, and blocks hosted models."


class HaltForms:
    """The two forms, and the routes that take them."""

    def __init__(self, backends: ChangeBackends, auth: AuthSetup) -> None:
        self._backends = backends
        self._auth = auth

    def add_routes(self, router: APIRouter) -> None:
        router.add_api_route("/changes/halt", self.halt_changes, methods=["POST"])
        router.add_api_route("/changes/resume", self.resume_changes, methods=["POST"])

    def halt_changes(self, request: Request, form: PostedForm) -> Response:
        caller, reason = self._accept_form(request, form, "request")
        require_permission_to_halt(self._auth, caller)
        self._backends.require_approval_workflow().halt_all_changes(caller.principal, reason)
        return RedirectResponse("/changes", 303)

    def resume_changes(self, request: Request, form: PostedForm) -> Response:
        caller, reason = self._accept_form(request, form, "decide")
        self._backends.require_approval_workflow().lift_halt(require_approver(caller), reason)
        return RedirectResponse("/changes", 303)

    def _accept_form(self, request: Request, form: PostedForm, scope: str) -> tuple[Caller, str]:
        caller = self._auth.authenticator.authenticate_request(request)
        require_scope(caller, scope)
        self._auth.csrf.verify_token(request, HALT_CSRF_SUBJECT, form.get("csrf", ""))
        return caller, require_form_reason(form)

    def render_halt_section(
        self, request: Request, caller: Caller, names: DisplayNames, open_changes: Sequence[Change]
    ) -> Html:
        """Say whether changes are halted, and offer the switch to those who may use it."""
        client = self._backends.require_change_client()
        halt_reason = client.read_halt_reason()
        csrf = self._auth.csrf.create_token(request, HALT_CSRF_SUBJECT) if caller.login else ""
        can_halt = bool(csrf) and caller.has_scope("request") and self._auth.roles.can_halt_changes(caller)
        link = EMPTY_HTML
        if can_halt and self._backends.workflow is None and client.approvals_url:
            label = f"{'Resume' if halt_reason else 'Halt'} all changes in the approvals service"
            link = render_tag("p", render_tag("a", label, href=f"{client.approvals_url}/changes"))
        warning = _render_return_warning(open_changes)
        if halt_reason:
            origin = _render_halt_origin(client.read_halt_origin(), names)
            resume_form = self._render_resume_form(caller, csrf)
            return render_error_alert(
                f"Changes are halted: {halt_reason}", None, origin, warning, link, resume_form
            )
        if not can_halt or self._backends.workflow is None:
            return link
        form = render_reason_form(
            "/changes/halt", "Why you halt them", render_submit_button("Halt now", class_="no"), csrf=csrf
        )
        return render_tag(
            "details",
            render_tag("summary", "Halt all changes"),
            render_tag("p", _HALT_TEXT),
            warning,
            form,
            class_="halt",
        )

    def _render_resume_form(self, caller: Caller, csrf: str) -> Html:
        workflow = self._backends.workflow
        if workflow and csrf:
            refusal = find_refusal(lambda: workflow.require_permission_to_resume(require_approver(caller)))
            if refusal is None:
                button = render_submit_button("Resume changes")
                return render_reason_form("/changes/resume", "Why they may go on", button, csrf=csrf)
            if isinstance(refusal, Unauthenticated):
                return render_tag(
                    "p", render_tag("a", "Sign in again to resume", href="/login?fresh=true&back=/changes")
                )
        return render_tag("p", "Somebody who may approve high-risk changes can resume them.")


def _render_halt_origin(origin: tuple[str, str] | None, names: DisplayNames) -> Html:
    if origin is None:
        return EMPTY_HTML
    principal, stored_time = origin
    time = EMPTY_HTML
    with suppress(ValueError):  # Anybody may add a halt, with any content.
        at = parse_time(stored_time)
        time = join_html([" at ", render_time_element(at, format_utc_time(at, SystemClock().now()))])
    return render_tag("p", f"Halted by {names.format_name(principal)}", time, ".")


def _render_return_warning(open_changes: Sequence[Change]) -> Html:
    count = sum(change.ending is not None and change.ending.is_awaited for change in open_changes)
    if not count:
        return EMPTY_HTML
    text = (
        f"{format_count(count, 'change')} in this list must still go back. "
        "A change whose end passes during a halt stays in effect, also after the halt."
    )
    return render_tag("p", text, class_="note warning")
