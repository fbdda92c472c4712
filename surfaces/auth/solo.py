"""Lets the local user decide on the pages of changes in solo mode, as in the terminal.

Threat: another machine, another site or a token decides without a login.

Mechanism: only the caller without a credential gets the session, and that caller exists only on loopback with no
way to sign in. A form needs a CSRF token under a key that ends with the process. The session has no login time,
which the approval workflow accepts only in solo mode.
"""

from __future__ import annotations

import secrets
from dataclasses import replace
from typing import override

from fastapi import Request

from interlock.approvals.settings import ApprovalsSettings
from interlock.core.identity.settings import IdentitySettings
from interlock.surfaces.auth.authn import Authenticator, Caller
from interlock.surfaces.auth.csrf import Csrf
from interlock.surfaces.auth.sessions import SOLO_SESSION
from interlock.surfaces.auth.setup import AuthSetup, is_anonymous_access_allowed
from interlock.surfaces.serve_settings import ServeSettings


def add_solo_session(
    auth: AuthSetup, approvals: ApprovalsSettings, serve: ServeSettings, identity: IdentitySettings
) -> AuthSetup:
    """Return the setup in which the local user has a session, or `auth` itself if the settings do not allow that."""
    if not (approvals.solo and is_anonymous_access_allowed(serve, identity)):
        return auth
    return replace(
        auth, authenticator=_SoloAuthenticator(auth.authenticator), csrf=_SoloCsrf(secrets.token_bytes(32))
    )


class _SoloAuthenticator(Authenticator):
    def __init__(self, authenticator: Authenticator) -> None:
        self._authenticator = authenticator

    @override
    def authenticate_request(self, request: Request) -> Caller:
        caller = self._authenticator.authenticate_request(request)
        return caller if request.headers.get("authorization") else replace(caller, login=SOLO_SESSION)


class _SoloCsrf(Csrf):
    @override
    def read_session(self, request: Request) -> str:
        return "" if request.headers.get("authorization") else SOLO_SESSION.subject
