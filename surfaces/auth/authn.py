"""Authenticates HTTP callers by a client certificate, a bearer token (from Interlock or the identity
provider), or a session.

Threat: somebody calls anonymously or as another user.

Mechanism: exactly one credential counts, in the order above. An invalid credential is an error, and the next
one is never tried.

Guarantee: nobody gets in without a credential, except the local user on loopback if no way to sign in is
configured.
"""

from __future__ import annotations

from base64 import b64decode
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace

from fastapi import Request

from interlock.core.errors import PolicyDenied, Unauthenticated
from interlock.core.identity.certificates import get_certificate_principal
from interlock.core.identity.oidc import Claims, Issuer
from interlock.core.identity.people import IdentityMap, ResolvedPrincipal
from interlock.core.identity.supplied_tokens import SuppliedToken, find_token
from interlock.core.identity.tokens import Tokens
from interlock.core.principal import Principal
from interlock.surfaces.auth.oauth_scopes import OAuthScope, resolve_oauth_scopes
from interlock.surfaces.auth.sessions import SESSION_COOKIE, Session, Sessions

PEER_CERTIFICATE_KEY = "interlock.peer_certificate"
CALLER_SCOPE_KEY = "interlock.caller"
ALL_SCOPES = "*"
_ALERT_WEBHOOK_PATH = "/api/v1/alerts"


@dataclass(frozen=True)
class Caller:
    """An authenticated caller, with the scopes of their token and the proof of a login if there is one."""

    identity: ResolvedPrincipal
    scopes: frozenset[str]
    login: Session | Claims | None = None
    token_id: str = ""
    """Names a token of Interlock, so that later work can check that it is still in force."""

    @property
    def principal(self) -> Principal:
        """The caller's principal, with its canonical id."""
        return self.identity.principal

    def has_scope(self, scope: str) -> bool:
        """Return whether the caller has this scope. Only a token can restrict the scopes."""
        return ALL_SCOPES in self.scopes or scope in self.scopes


class Authenticator:
    """Authenticates requests with the configured methods."""

    def __init__(
        self,
        people: IdentityMap,
        *,
        tokens: Tokens,
        issuer: Issuer | None,
        sessions: Sessions | None,
        requires_certificate: bool,
        local_principal: Principal | None,
        on_failure: Callable[[str, str], None] = lambda _way, _why: None,
        supplied_tokens: tuple[SuppliedToken, ...] = (),
        on_claims: Callable[[Claims], None] = lambda _: None,
        oauth_scope_names: Mapping[OAuthScope, str] | None = None,
    ) -> None:
        """Store the configured methods. Nothing is verified yet.

        `people` maps aliases to canonical ids. `tokens` has the service tokens, and `supplied_tokens` has the
        tokens from the settings. `issuer` is the identity provider, if one is configured. `sessions` handles
        browser sessions, if there is a login. `requires_certificate` says whether TLS asks for client
        certificates.

        `local_principal` is the identity of every caller without a credential. Pass it only for loopback with
        no way to sign in.

        `on_failure` is called with the type of each invalid credential and the reason. `on_claims` is
        called with the claims of each valid token of the identity provider.

        `oauth_scope_names` is `mcp.scopes`. A token that may only read over MCP may only read here too.
        """
        self._people = people
        self._tokens = tokens
        self._issuer = issuer
        self._sessions = sessions
        self._requires_certificate = requires_certificate
        self._local_principal = local_principal
        self._on_failure = on_failure
        self._supplied_tokens = supplied_tokens
        self._on_claims = on_claims
        self._oauth_scope_names = oauth_scope_names or {}

    def authenticate_reader(self, request: Request) -> Caller:
        """Authenticate a request that reads. Raises PolicyDenied if the token lacks the scope `read`."""
        caller = self.authenticate_request(request)
        if not caller.has_scope("read"):
            raise PolicyDenied("this token is not good for reading", rule="token-scope")
        return caller

    def authenticate_request(self, request: Request) -> Caller:
        """Authenticate a request and return its caller.

        Raises Unauthenticated if the request has no valid credential.
        """
        try:
            caller = request.scope[CALLER_SCOPE_KEY] = self._verify_credential(request)
        except Unauthenticated as error:
            credential_type = self._detect_credential_type(request)
            if credential_type:  # a request without a credential is not a failed sign-in
                self._on_failure(credential_type, error.message)
            raise
        return caller

    def _detect_credential_type(self, request: Request) -> str:
        """Return the type of credential that counts for this request, or '' if it has none."""
        if self._requires_certificate:
            return "certificate"
        if request.headers.get("authorization"):
            return "token"
        return "session" if self._sessions and request.cookies.get(SESSION_COOKIE) else ""

    def _verify_credential(self, request: Request) -> Caller:
        if self._requires_certificate:
            return self._build_caller_with_all_scopes(
                get_certificate_principal(request.scope.get(PEER_CERTIFICATE_KEY), "http")
            )
        header = request.headers.get("authorization", "")
        if header:
            is_alert_webhook = request.method == "POST" and request.url.path.startswith(_ALERT_WEBHOOK_PATH)
            return self._verify_bearer_token(_convert_basic_to_bearer(header) if is_alert_webhook else header)
        cookie = request.cookies.get(SESSION_COOKIE)
        if cookie and self._sessions:
            if token := self._sessions.find_token_for_cookie(cookie, self._supplied_tokens):
                return Caller(
                    self._people.resolve_principal(replace(token.principal, surface="web")),
                    token.scopes,
                    token_id=token.id,
                )
            if self._issuer is None:
                raise Unauthenticated("your session is over", hint="sign in again")
            session = self._sessions.decode_session_cookie(cookie)
            return self._build_caller_with_all_scopes(session.to_principal(), session)
        if self._local_principal:
            return self._build_caller_with_all_scopes(self._local_principal)
        raise Unauthenticated(
            "you are not signed in", hint="open /login, or send a token: Authorization: Bearer ..."
        )

    def _verify_bearer_token(self, header: str) -> Caller:
        scheme, _, token_text = header.partition(" ")
        if scheme.lower() != "bearer" or not token_text.strip():
            raise Unauthenticated("only bearer tokens are taken")
        token_text = token_text.strip()
        if supplied_token := find_token(self._supplied_tokens, token_text):
            return Caller(
                self._people.resolve_principal(supplied_token.principal),
                supplied_token.scopes,
                token_id=supplied_token.id,
            )
        if token_text.startswith("ilk_"):
            principal, token = self._tokens.verify_token(token_text, "http")
            return Caller(
                self._people.resolve_principal(principal), frozenset(token.scopes), token_id=token.id
            )
        if self._issuer is None:
            raise Unauthenticated(
                "this is no token of ours, and no identity provider is configured",
                hint="make one with `interlock token create`, or set identity.oidc",
            )
        claims = self._issuer.verify_token(token_text)
        self._on_claims(claims)
        caller = self._build_caller_with_all_scopes(claims.to_principal("http"), claims)
        oauth_scopes = resolve_oauth_scopes(claims, self._oauth_scope_names)
        return replace(caller, scopes=oauth_scopes) if oauth_scopes == {"read"} else caller

    def _build_caller_with_all_scopes(
        self, principal: Principal, login: Session | Claims | None = None
    ) -> Caller:
        return Caller(self._people.resolve_principal(principal), frozenset({ALL_SCOPES}), login)


def _convert_basic_to_bearer(header: str) -> str:
    """Take the password of a Basic login as the token. Azure Monitor can send a secret only in the webhook's URL."""
    scheme, _, encoded_login = header.partition(" ")
    if scheme.lower() != "basic":
        return header
    try:
        return f"Bearer {b64decode(encoded_login).decode().partition(':')[2]}"
    except ValueError:
        return header
