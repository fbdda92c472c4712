"""Browser sign-in with the OIDC authorization code flow and PKCE. It ends by setting a session cookie.

Threat: a login that somebody else started (login CSRF), a stolen code, or an open redirect.

Mechanism: the state, nonce and code verifier are stored in a short-lived signed cookie in the browser that
started the login. PKCE uses S256 (RFC 7636). The browser returns only to a path of this service.

Guarantee: the ID token is verified like every other ID token and must contain the nonce of this login.
"""

from __future__ import annotations

import base64
import hashlib
import re
import secrets
from collections.abc import Callable
from datetime import timedelta
from typing import Any

from fastapi import APIRouter, Request
from fastapi.responses import RedirectResponse, Response

from interlock.core.clock import Clock
from interlock.core.connections.endpoint import is_https_url
from interlock.core.errors import Unauthenticated
from interlock.core.http.outbound import OutboundClient
from interlock.core.identity.oidc import Claims, Issuer
from interlock.core.identity.people import IdentityMap
from interlock.core.identity.settings import OidcSettings
from interlock.surfaces.auth.authorization_server import MINIMAL_SCOPE, AuthorizationServer
from interlock.surfaces.auth.sessions import SESSION_COOKIE, Sessions
from interlock.surfaces.auth.signins import SignInAuditor

LOGIN_COOKIE = "interlock_login"
"""Begins the name of a login's cookie. Each login has its own, because a person may open several links at once."""
RETURN_PATH_SCOPE_KEY = "interlock.return_path"
_LOGIN_COOKIE_PATTERN = re.compile(rf"{LOGIN_COOKIE}_[0-9a-f]+")
_MAX_LOGIN_COOKIES = 6
LOGIN_COOKIE_LIFETIME = timedelta(minutes=10)
_DECISION_MAX_AGE, _READING_MAX_AGE = 120, 365 * 86_400
"""How old, in seconds, a session at the provider may be: on the way to a change's page, and otherwise."""


class Login:
    """The browser login flow for one identity provider."""

    def __init__(
        self,
        settings: OidcSettings,
        issuer: Issuer,
        sessions: Sessions,
        outbound: OutboundClient,
        clock: Clock,
        *,
        key: bytes,
        public_url: str,
        people: IdentityMap,
        signins: SignInAuditor,
        on_id_token: Callable[[Claims], None] = lambda _: None,
    ) -> None:
        self._on_id_token = on_id_token
        self._settings = settings
        self._issuer = issuer
        self._sessions = sessions
        self._server = AuthorizationServer(settings, outbound)
        self._clock = clock
        self._key = key
        url = public_url.rstrip("/")
        self._redirect_uri = f"{url}/login/callback"
        self._people = people
        self._signins = signins
        self._uses_https = is_https_url(url)

    def build_router(self) -> APIRouter:
        """Build the router for `/login` and `/login/callback`."""
        routes = APIRouter(include_in_schema=False)
        routes.add_api_route("/login", self.start_login, methods=["GET"])
        routes.add_api_route("/login/callback", self.handle_login_callback, methods=["GET"])
        return routes

    def start_login(self, request: Request, back: str = "/", fresh: bool = False) -> Response:
        """Redirect the browser to the identity provider.

        With `fresh`, the provider must authenticate the user again.
        """
        response = self._redirect_to_identity_provider(sanitize_return_path(back), fresh)
        # A browser sends the oldest cookie first, and a proxy refuses a request with too many.
        earlier_cookies = [name for name in request.cookies if _LOGIN_COOKIE_PATTERN.fullmatch(name)]
        for name in earlier_cookies[: 1 - _MAX_LOGIN_COOKIES]:
            response.delete_cookie(name, path="/login")
        return response

    def _redirect_to_identity_provider(
        self, return_path: str, force_login: bool, scope: str = ""
    ) -> Response:
        state, nonce, verifier = (secrets.token_urlsafe(32) for _ in range(3))
        challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).rstrip(b"=").decode()
        parameters = {
            "redirect_uri": self._redirect_uri,
            "state": state,
            "nonce": nonce,
            "code_challenge": challenge,
            "code_challenge_method": "S256",
            # With `max_age`, the provider must put `auth_time` into the ID token (OpenID Connect Core, 3.1.2.1).
            "max_age": str(_DECISION_MAX_AGE if return_path.startswith("/changes/") else _READING_MAX_AGE),
            **({"prompt": "login", "max_age": "0"} if force_login else {}),
        }
        authorization_url, scope = self._server.build_authorization_url(parameters, scope)
        response = RedirectResponse(authorization_url, 303)
        login_state = {
            "state": state,
            "nonce": nonce,
            "verifier": verifier,
            "back": return_path,
            "scope": scope,
        }
        self._set_login_cookie(response, {**login_state, "fresh": "yes" if force_login else ""})
        return response

    def handle_login_callback(
        self, request: Request, state: str = "", code: str = "", error: str = ""
    ) -> Response:
        """Handle the browser's return from the identity provider.

        Verify the login and set the session cookie.
        """
        try:
            pending_login = self._read_pending_login(request, state)
            return_path = request.scope[RETURN_PATH_SCOPE_KEY] = str(pending_login["back"])
            if "verifier" not in pending_login:  # The person has pressed Back after signing in.
                return RedirectResponse(return_path, 303)
            if (
                error == "invalid_scope"
                and pending_login.get("scope") != MINIMAL_SCOPE
                and not self._settings.scopes
            ):
                # A provider may advertise scopes that some of its clients are not allowed to request.
                return self._redirect_to_identity_provider(
                    return_path, bool(pending_login.get("fresh")), MINIMAL_SCOPE
                )
            claims = self._exchange_code_for_verified_claims(pending_login, code, error)
        except Unauthenticated as failure:
            self._signins.record_failure("login", failure.message)
            raise
        principal = self._people.resolve_principal(claims.to_principal("web")).principal
        self._signins.record_success(principal.id, method="login", acr=claims.acr)
        self._on_id_token(claims)
        response = RedirectResponse(return_path, 303)
        cookie = self._sessions.create_login_cookie(claims)
        self._set_cookie(response, SESSION_COOKIE, cookie, self._sessions.lifetime, path="/")
        self._set_login_cookie(response, {"state": state, "back": return_path})
        return response

    def _read_pending_login(self, request: Request, state: str) -> dict[str, Any]:
        pending_login = self._decode_login_cookie(request.cookies.get(_format_cookie_name(state), ""))
        if not secrets.compare_digest(state.encode(), str(pending_login["state"]).encode()):
            raise Unauthenticated("this login was not begun here")
        return pending_login

    def _exchange_code_for_verified_claims(
        self, pending_login: dict[str, Any], code: str, error: str
    ) -> Claims:
        if error == "invalid_scope":
            raise Unauthenticated(
                f"the identity provider does not let this service ask for: {pending_login.get('scope')}",
                hint="set identity.oidc.scopes to the scopes that this client has there",
            )
        if error or not code:
            raise Unauthenticated("the identity provider did not sign you in")
        verifier = str(pending_login["verifier"])
        id_token = self._server.exchange_code_for_id_token(code, verifier, self._redirect_uri)
        claims = self._issuer.verify_token(id_token)
        if claims.raw.get("nonce") != pending_login["nonce"]:
            raise Unauthenticated("the identity provider answered another login")
        return claims

    def _set_login_cookie(self, response: Response, login_state: dict[str, str]) -> None:
        from joserfc import jwt
        from joserfc.jwk import OctKey

        expires_at = int((self._clock.now() + LOGIN_COOKIE_LIFETIME).timestamp())
        claims = {**login_state, "aud": LOGIN_COOKIE, "exp": expires_at}
        cookie = jwt.encode({"alg": "HS256"}, claims, OctKey.import_key(self._key))
        name = _format_cookie_name(login_state["state"])
        self._set_cookie(response, name, cookie, LOGIN_COOKIE_LIFETIME, path="/login")

    def _decode_login_cookie(self, cookie: str) -> dict[str, Any]:
        from joserfc import jwt
        from joserfc.errors import JoseError
        from joserfc.jwk import OctKey

        try:
            decoded_token = jwt.decode(cookie, OctKey.import_key(self._key), algorithms=["HS256"])
            jwt.JWTClaimsRegistry(
                now=lambda: int(self._clock.now().timestamp()),
                aud={"essential": True, "value": LOGIN_COOKIE},
                exp={"essential": True},
            ).validate(decoded_token.claims)
        except JoseError, ValueError, TypeError:
            raise Unauthenticated("this login was not begun here, or too long ago") from None
        return dict(decoded_token.claims)

    def _set_cookie(
        self, response: Response, name: str, value: str, lifetime: timedelta, *, path: str
    ) -> None:
        response.set_cookie(
            name,
            value,
            max_age=int(lifetime.total_seconds()),
            path=path,
            secure=self._uses_https,
            httponly=True,
            samesite="lax",
        )


def _format_cookie_name(state: str) -> str:
    return f"{LOGIN_COOKIE}_{hashlib.sha256(state.encode()).hexdigest()[:12]}"


def sanitize_return_path(return_path: str) -> str:
    """Return `return_path` if it is a path of this service, or "/" otherwise."""
    is_local_path = (
        return_path.startswith("/")
        and not return_path.startswith(("//", "/\\"))
        and return_path.isprintable()
    )
    return return_path if is_local_path else "/"
