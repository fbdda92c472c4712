"""Lets a browser play either role of the demo. A cookie names the role, and stands in for a login.

Threat: somebody uses this to approve a real change. Mechanism: only the demo's runtime gets these classes, and
its decisions are signed with a key that nothing else accepts.
"""

from __future__ import annotations

import secrets
from dataclasses import replace
from typing import override

from fastapi import APIRouter, Request
from fastapi.responses import RedirectResponse, Response

from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.runtime import Runtime
from interlock.core.clock import SystemClock
from interlock.surfaces.auth.authn import Authenticator, Caller
from interlock.surfaces.auth.csrf import Csrf
from interlock.surfaces.auth.login import sanitize_return_path
from interlock.surfaces.auth.sessions import Session
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.demo.roles import APPROVER, DEMO_LOGIN, REQUESTER, build_role_principal
from interlock.surfaces.http.pages.navigation import DEMO_ROLE_PATH
from interlock.surfaces.http.pages.responses import PostedForm

_ROLE_COOKIE = "interlock_demo_role"


def add_demo_roles(auth: AuthSetup) -> AuthSetup:
    """Return the setup in which everybody whom `auth` admits acts in a role."""
    return replace(auth, authenticator=_RoleAuthenticator(auth), csrf=_RoleCsrf(secrets.token_bytes(32)))


def build_role_router(runtime: Runtime) -> APIRouter:
    def switch_role(form: PostedForm) -> Response:
        role = APPROVER if form.get("role") == APPROVER else REQUESTER
        next_path = form.get("back", "")
        if not next_path:
            next_path = _find_page_of_role(runtime, role)
        response = RedirectResponse(sanitize_return_path(next_path), 303)
        response.set_cookie(_ROLE_COOKIE, role, httponly=True, samesite="lax")
        return response

    router = APIRouter(include_in_schema=False)
    router.add_api_route(DEMO_ROLE_PATH, switch_role, methods=["POST"])
    return router


def _find_page_of_role(runtime: Runtime, role: str) -> str:
    """Return the newest change for the approver, and its conversation for the requester."""
    assert runtime.approvals
    changes = runtime.approvals.change_client.list_visible_changes(runtime.principal, limit=1)
    if role == APPROVER:
        return f"/changes/{changes[0].id}" if changes else "/changes"
    if not changes or not changes[0].conversation:
        return "/"
    reports = list_follow_up_turns(runtime, changes[0].id)
    anchor = f"turn-{reports[0].number}" if reports else "newest"
    return f"/conversations/{changes[0].conversation}#{anchor}"


def _read_role(request: Request) -> str:
    return APPROVER if request.cookies.get(_ROLE_COOKIE) == APPROVER else REQUESTER


class _RoleAuthenticator(Authenticator):
    def __init__(self, auth: AuthSetup) -> None:
        self._auth = auth

    @override
    def authenticate_request(self, request: Request) -> Caller:
        caller = self._auth.authenticator.authenticate_request(request)
        role = _read_role(request)
        identity = self._auth.people.resolve_principal(build_role_principal(role, caller.principal.surface))
        login = Session(role, (), auth_time=int(SystemClock().now().timestamp()), acr=DEMO_LOGIN)
        return Caller(identity, caller.scopes, login)


class _RoleCsrf(Csrf):
    @override
    def read_session(self, request: Request) -> str:
        return _read_role(request)
