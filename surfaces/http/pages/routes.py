"""The pages under `/changes`.

Reading them has no effect. A decision is a form that carries the session's CSRF token and the digest.

Guarantees: the only script shows times and loads the page again. Every error is shown as a page that says
what to do next. A posted form ends in a redirect to the change, so reloading the page decides nothing.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING
from urllib.parse import quote

from fastapi import APIRouter, Request
from fastapi.responses import RedirectResponse, Response
from starlette.concurrency import run_in_threadpool

from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError, PolicyDenied, Unauthenticated
from interlock.surfaces.auth.approver import require_approver
from interlock.surfaces.auth.authn import Caller, require_read_scope
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.error_responses import get_http_status
from interlock.surfaces.http.change_backends import ChangeBackends
from interlock.surfaces.http.changes import build_change_csrf_subject
from interlock.surfaces.http.pages.change import render_change_page
from interlock.surfaces.http.pages.change_list import render_change_list_page, render_changes_disabled_page
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.http.pages.forms import ChangePageView
from interlock.surfaces.http.pages.html import Html
from interlock.surfaces.http.pages.navigation import Site
from interlock.surfaces.http.pages.responses import (
    Form,
    build_html_response,
    personalize_site_navigation,
    read_form,
)
from interlock.surfaces.http.pages.style import TIMES_SCRIPT_HEADERS

if TYPE_CHECKING:
    from interlock.agent.team.notes.model import Note
    from interlock.approvals.state.changes import Change
    from interlock.approvals.state.follow_ups import PresentState
    from interlock.core.identity import Principal

MAX_LISTED_CHANGES, MAX_SEARCHED_CHANGES = 100, 500
_NO_LOGIN_CONFIGURED_TEXT = (
    "Deciding needs a sign-in with an identity provider, and none is configured (identity.oidc)."
)
_SOLO_APPROVAL_HINT = "approvals.solo lets the requester decide at the terminal: interlock approve {id}"
_OWN_REQUEST_TEXT = "You asked for this: others decide. You may cancel it."
_CREDENTIAL_ONLY_TEXT = (
    "You came with a credential, not with a login of your own: that reads, and decides nothing."
)


class ChangePages:
    """The HTML routes for changes. A service that cannot tell who may read a team note has no `list_notes`.

    `after_decision` gets the id of a change before its page is shown again.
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
    ) -> None:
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
        routes.add_api_route("/changes/{name}/settle", self.settle_unknown_outcome, methods=["POST"])
        routes.add_api_route("/changes/{name}/review", self.review_night_approval, methods=["POST"])
        routes.add_api_route("/changes/{name}/revoke", self.revoke_change, methods=["POST"])
        return routes

    async def show_change_list(self, request: Request) -> Response:
        """Show the changes that the caller may see."""

        def build_change_list_response() -> Response:
            caller = self._authenticate_reader(request)
            site = personalize_site_navigation(caller, self._auth, self._site)
            if self._backends.change_client is None:
                return build_html_response(
                    render_changes_disabled_page(site=site, viewer_id=caller.principal.id)
                )
            change_client = self._backends.require_change_client()
            list_filter = ListFilter(request.query_params)
            limit = MAX_SEARCHED_CHANGES if list_filter.is_active else MAX_LISTED_CHANGES
            changes = list(change_client.list_visible_changes(caller.principal, limit=limit))
            recent_ids = {change.id for change in changes}
            unreviewed_changes = change_client.list_unreviewed_changes(caller.principal)
            changes += [change for change in reversed(unreviewed_changes) if change.id not in recent_ids]
            halt_reason = change_client.read_halt_reason()
            page_html = render_change_list_page(
                changes,
                list_filter,
                site=site,
                viewer_id=caller.principal.id,
                halt_reason=halt_reason,
                now=SystemClock().now(),
            )
            return build_html_response(page_html, headers=TIMES_SCRIPT_HEADERS)

        return await run_in_threadpool(build_change_list_response)

    async def show_change(self, request: Request, name: str) -> Response:
        """Show the page of one change."""
        return await run_in_threadpool(lambda: self._build_change_page_response(request, name))

    async def submit_decision(self, request: Request, name: str) -> Response:
        """Approve or deny the proposal that the form showed."""

        def record_decision(form: Form, caller: Caller) -> None:
            digest, verdict = form.get("digest", ""), form.get("verdict")
            self._auth.csrf.verify_token(request, f"{name} {digest}", form.get("csrf", ""))
            if verdict not in ("approve", "deny"):
                raise BadInput("neither approved nor denied", hint="use one of the two buttons")
            approver, reason = require_approver(caller), _require_form_reason(form)
            self._backends.require_approval_workflow().submit_decision(
                approver, name, digest, "approve" if verdict == "approve" else "deny", reason
            )
            if self._after_decision:
                self._after_decision(name)

        return await self._handle_form_post(request, name, record_decision)

    async def settle_unknown_outcome(self, request: Request, name: str) -> Response:
        """Record the result of an execution whose outcome is unknown."""

        def record_execution_outcome(form: Form, caller: Caller) -> None:
            self._verify_form_csrf_token(request, name, form, caller)
            if form.get("applied") not in ("yes", "no"):
                raise BadInput("neither applied nor not applied", hint="use one of the two buttons")
            self._backends.require_approval_workflow().resolve_outcome_manually(
                require_approver(caller),
                name,
                applied=form["applied"] == "yes",
                reason=_require_form_reason(form),
            )

        return await self._handle_form_post(request, name, record_execution_outcome)

    async def review_night_approval(self, request: Request, name: str) -> Response:
        """Review a change that its requester approved alone."""

        def record_review(form: Form, caller: Caller) -> None:
            self._verify_form_csrf_token(request, name, form, caller)
            verdict = form.get("verdict")
            if verdict not in ("agree", "object"):
                raise BadInput("neither agreed nor objected", hint="use one of the two buttons")
            self._backends.require_approval_workflow().review_night_approval(
                require_approver(caller),
                name,
                "agree" if verdict == "agree" else "object",
                _require_form_reason(form),
            )

        return await self._handle_form_post(request, name, record_review)

    async def revoke_change(self, request: Request, name: str) -> Response:
        """Cancel a change."""

        def record_revocation(form: Form, caller: Caller) -> None:
            if not caller.has_scope("request"):
                raise PolicyDenied("this token lacks the scope request", rule="token-scope")
            self._verify_form_csrf_token(request, name, form, caller)
            self._backends.require_approval_workflow().revoke_change(
                caller.identity, name, _require_form_reason(form)
            )

        return await self._handle_form_post(request, name, record_revocation)

    def _verify_form_csrf_token(self, request: Request, change_id: str, form: Form, caller: Caller) -> None:
        change = self._backends.require_change_client().get(caller.principal, change_id)
        self._auth.csrf.verify_token(request, build_change_csrf_subject(change), form.get("csrf", ""))

    def _build_change_page_response(
        self,
        request: Request,
        change_id: str,
        problem: InterlockError | None = None,
        entered_reason: str = "",
    ) -> Response:
        caller = self._authenticate_reader(request)
        change_client = self._backends.require_change_client()
        change = change_client.get(caller.principal, change_id)
        history = change_client.get_change_history(caller.principal, change.id)
        view = self._build_change_page_view(request, caller, change, problem, entered_reason)
        status = get_http_status(problem) if problem else 200
        return build_html_response(render_change_page(change, history, view), status, TIMES_SCRIPT_HEADERS)

    def _build_change_page_view(
        self,
        request: Request,
        caller: Caller,
        change: Change,
        problem: InterlockError | None,
        entered_reason: str,
    ) -> ChangePageView:
        change_client, decides_here = (
            self._backends.require_change_client(),
            self._backends.workflow is not None,
        )
        has_login = self._auth.login_router is not None
        refusal = self._predict_approval_refusal(caller, change) if caller.login and decides_here else None
        no_form_reason = _explain_why_caller_cannot_decide(change, caller, refusal, has_login=has_login)
        needs_sign_in = (
            isinstance(problem, Unauthenticated) or isinstance(refusal, Unauthenticated) or not caller.login
        )
        can_rehearse = (
            not has_login
            and change.state == "PROPOSED"
            and change.card is not None
            and change.card.source == "replay"
        )
        return ChangePageView(
            site=personalize_site_navigation(caller, self._auth, self._site),
            now=SystemClock().now(),
            viewer_id=caller.principal.id,
            csrf=self._auth.csrf.create_token(request, build_change_csrf_subject(change))
            if caller.login
            else "",
            no_form_reason=no_form_reason,
            refused=refusal.message if refusal else "",
            sign_in_url=f"/login?fresh=true&back={quote(f'/changes/{change.id}')}"
            if has_login and needs_sign_in
            else "",
            external_decision_url="" if decides_here else change_client.build_approval_page_url(change),
            can_revoke=decides_here and _can_revoke_change(change, caller.principal.id),
            problem=problem.message if problem else "",
            hint=problem.hint if problem else None,
            entered_reason=entered_reason,
            notes=tuple(self._list_notes([caller.principal], change)) if self._list_notes else (),
            finding=self._render_finding(caller.principal, change) if self._render_finding else None,
            advice=self._render_advice(caller.principal, change) if self._render_advice else None,
            present_state=self._load_present_state([caller.principal], change),
            can_rehearse=can_rehearse,
            is_rehearsed=can_rehearse and "rehearse" in request.query_params,
        )

    def _predict_approval_refusal(self, caller: Caller, change: Change) -> InterlockError | None:
        """Return the error that an approval would get now.

        Return None if it would succeed or if there is nothing to approve.
        """
        if change.state != "PROPOSED":
            return None
        try:
            return self._backends.require_approval_workflow().find_approval_blocker(
                require_approver(caller), change.id
            )
        except InterlockError as error:
            return error

    def _authenticate_reader(self, request: Request) -> Caller:
        caller = self._auth.authenticator.authenticate_request(request)
        require_read_scope(caller)
        return caller

    async def _handle_form_post(
        self, request: Request, change_id: str, apply_form: Callable[[Form, Caller], None]
    ) -> Response:
        form = await read_form(request)

        def apply_form_and_redirect() -> Response:
            try:
                apply_form(form, self._authenticate_reader(request))
            except InterlockError as error:
                return self._build_change_page_response(request, change_id, error, form.get("reason", ""))
            return RedirectResponse(f"/changes/{quote(change_id)}", 303)

        return await run_in_threadpool(apply_form_and_redirect)


def _explain_why_caller_cannot_decide(
    change: Change, caller: Caller, refusal: InterlockError | None, *, has_login: bool
) -> str:
    """Return the reason why no decision form is offered, or '' if one is.

    The workflow makes the final check, whatever the page offers.
    """
    is_solo = change.card is not None and change.card.solo
    if not caller.login:
        solo_hint = f" {_SOLO_APPROVAL_HINT.format(id=change.id)}" if is_solo else ""
        return _CREDENTIAL_ONLY_TEXT if has_login else f"{_NO_LOGIN_CONFIGURED_TEXT}{solo_hint}"
    if is_solo or caller.principal.id not in change.requesters:
        return ""
    is_login_too_old = isinstance(refusal, Unauthenticated) and bool(caller.login.auth_time)
    if refusal is None or is_login_too_old:
        return ""  # Only a requester who may sign gets as far as the age of the login.
    if isinstance(refusal, PolicyDenied) and refusal.rule == "one-decision-each":
        return "You have signed this. Somebody else must approve it too."
    is_own_request = isinstance(refusal, PolicyDenied) and refusal.rule == "own-request"
    return (
        _OWN_REQUEST_TEXT
        if is_own_request
        else f"{_OWN_REQUEST_TEXT} You cannot approve it alone: {refusal.message}."
    )


def _can_revoke_change(change: Change, principal_id: str) -> bool:
    """Return whether to offer the form that cancels a change.

    Requesters get it for an open or running change, and those who decided get it for a running change. The
    workflow makes the final check.
    """
    involved_principals = {*change.requesters, *(decision.principal for decision in change.decisions)}
    if change.is_open:
        return principal_id in change.requesters
    return change.state == "CLAIMED" and principal_id in involved_principals


def _require_form_reason(form: Form) -> str:
    if not form.get("reason", "").strip():
        raise BadInput("say why: the reason is written to the audit log with your decision")
    return form["reason"]
