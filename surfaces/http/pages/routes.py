"""The pages under `/changes`.

Reading them has no effect. A decision is a form that carries the session's CSRF token and the digest.

Guarantees: the only script shows times and loads the page again. Every error is shown as a page that says
what to do next. A posted form ends in a redirect to the change, so reloading the page decides nothing.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING
from urllib.parse import quote

from fastapi import APIRouter, Request
from fastapi.responses import RedirectResponse, Response

from interlock.approvals.client.change_client import check_reason_length
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError, NotFound, PolicyDenied
from interlock.surfaces.auth.approver import require_approver
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.error_responses import get_http_status
from interlock.surfaces.http.change_backends import ChangeBackends
from interlock.surfaces.http.changes import build_change_csrf_subject, require_scope
from interlock.surfaces.http.pages.change import render_change_page
from interlock.surfaces.http.pages.change_list import render_change_list_page, render_changes_disabled_page
from interlock.surfaces.http.pages.change_rights import predict_refusals
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.http.pages.forms import ChangePageView, require_form_reason
from interlock.surfaces.http.pages.halt import HaltForms
from interlock.surfaces.http.pages.html import Html
from interlock.surfaces.http.pages.navigation import Site
from interlock.surfaces.http.pages.responses import (
    Form,
    PostedForm,
    build_html_response,
    personalize_site_navigation,
)
from interlock.surfaces.http.pages.style import TIMES_SCRIPT_HEADERS

if TYPE_CHECKING:
    from interlock.agent.team.notes.model import Note
    from interlock.approvals.record.changes import Change
    from interlock.approvals.record.follow_ups import PresentState
    from interlock.core.identity import Principal

_NO_LOGIN_CONFIGURED_TEXT = (
    "Deciding needs a sign-in with an identity provider, and none is configured (identity.oidc)."
)
_SOLO_APPROVAL_HINT = "approvals.solo lets the requester decide at the terminal: interlock approve {id}"
_CREDENTIAL_ONLY_TEXT = (
    "You came with a credential, not with a login of your own: that reads, and decides nothing."
)


class ChangePages:
    """The HTML routes for changes. A service that cannot tell who may read a team note has no `list_notes`.

    `after_decision` gets the id of a change before its page is shown again. `chat_url` is the chat service's
    address, if this is the approvals service. `has_advice` says whether that service has a second opinion.
    """

    def __init__(
        self,
        backends: ChangeBackends,
        auth: AuthSetup,
        site: Site,
        list_notes: Callable[[Sequence[Principal], Change], Sequence[Note]] | None = None,
        *,
        after_decision: Callable[[str], None] | None = None,
        render_finding: Callable[[Principal, Change], Html] | None = None,
        render_advice: Callable[[Principal, Change], Html] | None = None,
        load_present_state: Callable[[Sequence[Principal], Change], PresentState | None] = lambda *_: None,
        chat_url: str = "",
        has_advice: Callable[[Change], bool] = lambda _: False,
    ) -> None:
        self._chat_url = chat_url.rstrip("/")
        self._has_advice = has_advice
        self._halt_forms = HaltForms(backends, auth)
        self._load_present_state = load_present_state
        self._render_advice = render_advice
        self._render_finding = render_finding
        self._list_notes = list_notes
        self._after_decision = after_decision
        self._backends = backends
        self._auth = auth
        self._site = site

    def build_router(self) -> APIRouter:
        """Build the router for the pages under `/changes`."""
        routes = APIRouter(include_in_schema=False)
        routes.add_api_route("/changes", self.show_change_list, methods=["GET"])
        routes.add_api_route("/changes/{name}", self.show_change, methods=["GET"])
        routes.add_api_route("/changes/{name}/decisions", self.submit_decision, methods=["POST"])
        routes.add_api_route("/changes/{name}/settle", self.settle_change, methods=["POST"])
        routes.add_api_route("/changes/{name}/review", self.review_night_approval, methods=["POST"])
        routes.add_api_route("/changes/{name}/revoke", self.revoke_change, methods=["POST"])
        self._halt_forms.add_routes(routes)
        return routes

    def show_change_list(self, request: Request) -> Response:
        """Show the changes that the caller may see."""
        caller = self._auth.authenticator.authenticate_reader(request)
        site = personalize_site_navigation(caller, self._auth, self._site)
        if self._backends.change_client is None:
            return build_html_response(render_changes_disabled_page(site=site, viewer_id=caller.principal.id))
        change_client = self._backends.require_change_client()
        page_html = render_change_list_page(
            change_client,
            caller.principal,
            ListFilter(request.query_params),
            site=site,
            render_halt_section=partial(self._halt_forms.render_halt_section, request, caller, site.names),
            now=SystemClock().now(),
        )
        return build_html_response(page_html, headers=TIMES_SCRIPT_HEADERS)

    def show_change(self, request: Request, name: str) -> Response:
        """Show the page of one change."""
        return self._build_change_page_response(request, name)

    def submit_decision(self, request: Request, form: PostedForm, name: str) -> Response:
        """Approve or deny the proposal that the form showed."""

        def record_decision(caller: Caller) -> None:
            digest, verdict = form.get("digest", ""), form.get("verdict")
            self._auth.csrf.verify_token(request, f"{name} {digest}", form.get("csrf", ""))
            if verdict not in ("approve", "deny"):
                raise BadInput("neither approved nor denied", hint="use one of the two buttons")
            approver, reason = require_approver(caller), require_form_reason(form)
            self._backends.require_approval_workflow().submit_decision(
                approver, name, digest, "approve" if verdict == "approve" else "deny", reason
            )
            if self._after_decision:
                self._after_decision(name)

        return self._handle_form_post(request, form, name, record_decision)

    def settle_change(self, request: Request, form: PostedForm, name: str) -> Response:
        """Close a change whose outcome is unknown, or that did not go back."""

        def record_execution_outcome(caller: Caller) -> None:
            self._verify_form_csrf_token(request, name, form, caller)
            if form.get("applied") not in ("yes", "no"):
                raise BadInput("neither applied nor not applied", hint="use one of the two buttons")
            self._backends.require_approval_workflow().resolve_outcome_manually(
                require_approver(caller),
                name,
                applied=form["applied"] == "yes",
                reason=require_form_reason(form),
            )

        return self._handle_form_post(request, form, name, record_execution_outcome)

    def review_night_approval(self, request: Request, form: PostedForm, name: str) -> Response:
        """Review a change that its requester approved alone."""

        def record_review(caller: Caller) -> None:
            self._verify_form_csrf_token(request, name, form, caller)
            verdict = form.get("verdict")
            if verdict not in ("agree", "object"):
                raise BadInput("neither agreed nor objected", hint="use one of the two buttons")
            self._backends.require_approval_workflow().review_night_approval(
                require_approver(caller),
                name,
                "agree" if verdict == "agree" else "object",
                require_form_reason(form),
            )

        return self._handle_form_post(request, form, name, record_review)

    def revoke_change(self, request: Request, form: PostedForm, name: str) -> Response:
        """Cancel a change, or leave it. A form that offered leaving never ends the change."""

        def record_revocation(caller: Caller) -> None:
            require_scope(caller, "request")
            self._verify_form_csrf_token(request, name, form, caller)
            reason = check_reason_length(require_form_reason(form))
            change_client = self._backends.require_change_client()
            if form.get("leaves"):
                change_client.leave_change(caller.principal, name, note=reason)
            elif self._backends.workflow:
                self._backends.workflow.revoke_change(caller.identity, name, reason)
            else:
                change_client.cancel_change(caller.principal, name, note=f"revoked: {reason}", stops_run=True)

        return self._handle_form_post(request, form, name, record_revocation)

    def _verify_form_csrf_token(self, request: Request, change_id: str, form: Form, caller: Caller) -> None:
        change = self._backends.require_change_client().get(caller.principal, change_id)
        self._auth.csrf.verify_token(request, build_change_csrf_subject(change), form.get("csrf", ""))

    def _build_change_page_response(
        self,
        request: Request,
        change_id: str,
        problem: InterlockError | None = None,
        form: Form | None = None,
    ) -> Response:
        caller = self._auth.authenticator.authenticate_reader(request)
        change_client = self._backends.require_change_client()
        change = change_client.get(caller.principal, change_id)
        history = change_client.get_change_history(caller.principal, change.id)
        if change.is_open and change_client.is_change_withdrawn(change):  # The worker has yet to close it.
            change = replace(change, state="REVOKED", note="", approvers=None)
        view = self._build_change_page_view(request, caller, change)
        if form is not None:
            failed_route = request.url.path.rpartition("/")[2]
            view = replace(
                view, problem=problem, failed_route=failed_route, entered_reason=form.get("reason", "")
            )
        status = get_http_status(problem) if problem else 200
        return build_html_response(render_change_page(change, history, view), status, TIMES_SCRIPT_HEADERS)

    def _build_change_page_view(self, request: Request, caller: Caller, change: Change) -> ChangePageView:
        change_client = self._backends.require_change_client()
        has_login = self._auth.login_router is not None
        csrf = (
            self._auth.csrf.create_token(request, build_change_csrf_subject(change)) if caller.login else ""
        )
        page_path = f"/changes/{quote(change.id)}"
        can_rehearse = (
            not has_login
            and change.state == "PROPOSED"
            and change.card is not None
            and change.card.source == "replay"
        )
        output = change_client.command_outputs.find_output(caller.principal, change)
        return ChangePageView(
            output_text=output.render_text() if output else None,
            site=personalize_site_navigation(caller, self._auth, self._site),
            now=SystemClock().now(),
            viewer_id=caller.principal.id,
            csrf=csrf,
            refusals=predict_refusals(self._backends, caller, change, has_session=bool(csrf)),
            no_login_reason="" if csrf else _explain_missing_login(change, has_login=has_login),
            sign_in_url=f"/login?fresh=true&back={page_path}" if has_login else "",
            external_decision_url=""
            if self._backends.workflow
            else change_client.build_approval_page_url(change),
            service_absence="" if self._backends.workflow else change_client.describe_absent_service(),
            chat_page_url=self._chat_url + page_path if self._chat_url else "",
            has_advice=self._has_advice(change),
            original=self._load_original(caller.principal, change),
            notes=tuple(self._list_notes([caller.principal], change)) if self._list_notes else (),
            finding=self._render_finding(caller.principal, change) if self._render_finding else None,
            advice=self._render_advice(caller.principal, change) if self._render_advice else None,
            present_state=self._load_present_state([caller.principal], change),
            can_rehearse=can_rehearse,
            is_rehearsed=can_rehearse and "rehearse" in request.query_params,
        )

    def _load_original(self, viewer: Principal, change: Change) -> Change | None:
        original_id = change.undoes
        if change.keeps and change.earlier_request:
            original_id = change.earlier_request.id
        with suppress(BadInput, NotFound, PolicyDenied):
            return self._backends.require_change_client().get(viewer, original_id) if original_id else None
        return None

    def _handle_form_post(
        self, request: Request, form: Form, change_id: str, apply_form: Callable[[Caller], None]
    ) -> Response:
        try:
            apply_form(self._auth.authenticator.authenticate_reader(request))
        except InterlockError as error:
            return self._build_change_page_response(request, change_id, error, form)
        return RedirectResponse(f"/changes/{quote(change_id)}", 303)


def _explain_missing_login(change: Change, *, has_login: bool) -> str:
    if has_login:
        return _CREDENTIAL_ONLY_TEXT
    is_solo = change.card is not None and change.card.solo
    return _NO_LOGIN_CONFIGURED_TEXT + (f" {_SOLO_APPROVAL_HINT.format(id=change.id)}" if is_solo else "")
