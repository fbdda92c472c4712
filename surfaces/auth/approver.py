"""Checks that a caller can act as an approver.

Only a person who signed in can, never an Interlock token or a certificate. `solo.py` has the one exception.

Threat: a change is approved by something that only holds a credential, such as a service token, a certificate
on a laptop or the local user.

Mechanism: a decision needs proof of a login and the time of that login. A browser session counts as `web`. A
token from the identity provider counts as `cli`, but an access token is refused, because IDEs and agents hold
those. The approval workflow decides how recent and how strong the login must be.
"""

from __future__ import annotations

from datetime import UTC, datetime

from interlock.approvals.gate.decisions import Approver
from interlock.core.errors import PolicyDenied, Unauthenticated
from interlock.core.identity.oidc import Claims
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.auth.sessions import SOLO_SESSION, Session

LOGIN_REQUIRED_RULE = "login-required"


def require_approver(caller: Caller) -> Approver:
    """Return the caller as an approver.

    Raises PolicyDenied if the caller is not a person who signed in with the identity provider, or sent an
    access token. Raises Unauthenticated if the login has no authentication time.
    """
    login = caller.login
    if login is None or caller.principal.kind != "person":
        raise PolicyDenied(
            "only a person who signed in with the identity provider may decide",
            rule=LOGIN_REQUIRED_RULE,
            hint="open the change's page and sign in, or use `interlock approve --token-file`",
        )
    if isinstance(login, Claims) and login.is_access_token:
        raise PolicyDenied(
            "an access token lets a client ask in your name; it decides nothing",
            rule=LOGIN_REQUIRED_RULE,
            hint="send the ID token of a login, or use the change's page",
        )
    if login is SOLO_SESSION:
        return Approver(caller.identity, None, "", "web")
    if not login.auth_time:
        raise Unauthenticated(
            "your login does not say when you proved who you are",
            hint="sign in again; the identity provider must send auth_time, which is an optional claim at Entra ID",
        )
    authenticated_at = datetime.fromtimestamp(login.auth_time, UTC)
    return Approver(
        caller.identity, authenticated_at, login.acr, "web" if isinstance(login, Session) else "cli"
    )
