"""Sets up the parts that every Interlock service has in front of its routes: authentication, browser sign-in,
JSON errors and the security middleware.
"""

from __future__ import annotations

import hmac
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from urllib.parse import urlsplit

from fastapi import APIRouter, FastAPI, Request
from fastapi.exceptions import RequestValidationError
from fastapi.responses import JSONResponse
from pydantic import JsonValue
from starlette.exceptions import HTTPException

from interlock.core.clock import Clock
from interlock.core.connections.endpoint import is_https_url
from interlock.core.errors import BadInput, InterlockError, StoreFailed
from interlock.core.http.outbound import OutboundClient
from interlock.core.identity.display_names import DisplayNames, load_display_names
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims, Issuer
from interlock.core.identity.people import IdentityMap
from interlock.core.identity.settings import IdentitySettings
from interlock.core.identity.supplied_tokens import SuppliedToken, load_supplied_tokens
from interlock.core.identity.tokens import Tokens
from interlock.core.policy.cedar import GroupDirectory
from interlock.core.policy.settings import AccessSettings
from interlock.core.principal import Principal
from interlock.core.store import Store
from interlock.surfaces import error_responses
from interlock.surfaces.auth.authn import Authenticator
from interlock.surfaces.auth.csrf import Csrf
from interlock.surfaces.auth.login import Login
from interlock.surfaces.auth.oauth_scopes import OAuthScope
from interlock.surfaces.auth.roles import Roles
from interlock.surfaces.auth.security_middleware import LOOPBACK_HOSTS, App, BodyLimit, SecurityMiddleware
from interlock.surfaces.auth.sessions import Sessions, load_session_key
from interlock.surfaces.auth.sign_outs import SignOuts
from interlock.surfaces.auth.signins import SignInAuditor
from interlock.surfaces.serve_settings import ServeSettings

SESSION_KEY_FILENAME = "session.key"
_NOT_FOUND_HINT = "changes are at /changes, the API at /api/v1 (`interlock manual reference/json`)"
_API_HINT = "see `interlock manual reference/json`"
AuditWriter = Callable[[str, Mapping[str, JsonValue]], object]


@dataclass(frozen=True)
class AuthSetup:
    """The authentication components of a service.

    `login_router` is None if browsers cannot sign in with an identity provider.
    """

    authenticator: Authenticator
    people: IdentityMap
    signins: SignInAuditor
    csrf: Csrf
    login_router: APIRouter | None
    sessions: Sessions
    roles: Roles
    supplied_tokens: tuple[SuppliedToken, ...]
    uses_https: bool
    load_names: Callable[[], DisplayNames]

    @property
    def person_tokens(self) -> tuple[SuppliedToken, ...]:
        """The tokens with which a browser can sign in."""
        return tuple(token for token in self.supplied_tokens if token.principal.kind == "person")

    @property
    def has_browser_sign_in(self) -> bool:
        """Whether a browser can sign in at /login."""
        return self.login_router is not None or bool(self.person_tokens)


def build_auth_setup(
    settings: ServeSettings,
    identity: IdentitySettings,
    *,
    store: Store,
    write_audit: AuditWriter,
    state_dir: Path,
    local_user: Principal,
    clock: Clock,
    access: AccessSettings = AccessSettings(),  # noqa: B008 - frozen
    directory: GroupDirectory | None = None,
    secret: bytes = b"",
    oauth_scope_names: Mapping[OAuthScope, str] | None = None,
) -> AuthSetup:
    """Build the authentication components from the settings.

    `local_user` is the identity of loopback callers if no way to sign in is configured. `secret` is mixed
    into a configured session key, so that another holder of that key file cannot create a session for this
    service.
    """
    outbound = OutboundClient(route=identity.oidc)
    issuer = Issuer(identity.oidc, outbound, clock) if identity.oidc else None
    key = load_session_key(
        settings.session_key or state_dir / SESSION_KEY_FILENAME, create_if_missing=not settings.session_key
    )
    if secret and settings.session_key:
        key = hmac.digest(secret, key, "sha256")
    configured_tokens, on_id_token = (
        load_supplied_tokens(identity.tokens),
        build_sign_in_recorder(identity, store, clock),
    )
    people, signins = IdentityMap(identity.people), SignInAuditor(write_audit, clock)
    sign_outs = SignOuts(store, people.get_canonical_id)
    sessions = Sessions(key, clock, timedelta(hours=settings.session_hours), store, sign_outs)
    authenticator = Authenticator(
        people,
        tokens=Tokens(store, clock),
        issuer=issuer,
        sessions=sessions if identity.oidc or configured_tokens else None,
        requires_certificate=settings.client_ca is not None,
        local_principal=local_user if is_anonymous_access_allowed(settings, identity) else None,
        on_failure=signins.record_failure,
        supplied_tokens=configured_tokens,
        on_claims=on_id_token,
        oauth_scope_names=oauth_scope_names,
    )
    login_router = None
    if identity.oidc and issuer and identity.oidc.client_id:
        login_router = Login(
            identity.oidc,
            issuer,
            sessions,
            outbound,
            clock,
            key=key,
            public_url=settings.public_url,
            people=people,
            signins=signins,
            on_id_token=on_id_token,
        ).build_router()
    roles = Roles(people.get_canonical_id(local_user.id), access, directory)
    return AuthSetup(
        authenticator,
        people,
        signins,
        Csrf(key),
        login_router,
        sessions,
        roles,
        configured_tokens,
        _is_served_over_https(settings),
        _build_name_loader(store, people) if identity.oidc else DisplayNames,
    )


def _build_name_loader(store: Store, people: IdentityMap) -> Callable[[], DisplayNames]:
    """While the database is down, the names that were read last are shown."""
    names = DisplayNames()

    def load_names() -> DisplayNames:
        nonlocal names
        names = load_display_names(store, people, fallback=names)
        return names

    return load_names


def build_sign_in_recorder(
    identity: IdentitySettings, store: Store, clock: Clock
) -> Callable[[Claims], None]:
    """Build a callback that stores the name, email address and groups of a token.

    It skips claims that equal the last ones stored for that user. A sign-in still succeeds if they cannot be
    stored.
    """
    signins, trust_email = LastSignIns(store, clock), bool(identity.oidc and identity.oidc.trust_email)
    last_claims_by_subject: dict[str, Claims] = {}

    def store_claims_if_changed(claims: Claims) -> None:
        if last_claims_by_subject.get(claims.subject) != claims:
            with suppress(StoreFailed):
                if claims.is_access_token:
                    signins.record_access_token(claims)
                else:
                    signins.record_signin(claims, trust_email=trust_email)
                last_claims_by_subject[claims.subject] = claims

    return store_claims_if_changed


def add_json_error_handlers(app: FastAPI) -> None:
    """Make the app return its errors as JSON."""
    app.add_exception_handler(InterlockError, error_responses.build_error_response)
    app.add_exception_handler(RequestValidationError, _handle_validation_error)
    app.add_exception_handler(HTTPException, _handle_http_exception)
    app.add_exception_handler(Exception, error_responses.build_error_response)


def wrap_in_security_middleware(
    app: App, settings: ServeSettings, *route_limits: BodyLimit
) -> SecurityMiddleware:
    """Wrap an app in the security middleware, configured from the settings."""
    return SecurityMiddleware(
        app,
        allowed_hosts=frozenset(map(_strip_port, _list_allowed_hosts(settings))),
        uses_https=_is_served_over_https(settings),
        max_body_bytes=settings.max_body_bytes,
        route_limits=route_limits,
    )


def _is_served_over_https(settings: ServeSettings) -> bool:
    return settings.tls_cert is not None or is_https_url(settings.public_url)


def _list_allowed_hosts(settings: ServeSettings) -> list[str]:
    public_hosts = [urlsplit(settings.public_url).netloc.rpartition("@")[2]] if settings.public_url else []
    return [name.lower() for name in (*settings.allowed_hosts, *public_hosts)]


def validate_network_exposure(settings: ServeSettings, identity: IdentitySettings) -> None:
    """Refuse settings that would let other machines connect without authentication or TLS.

    `serve.plain_http` waives TLS. Incomplete settings for TLS or the OIDC login are refused on loopback too.
    Raises BadInput with a message that names the setting to change.
    """
    if (settings.tls_cert is None) != (settings.tls_key is None):
        raise BadInput("serve.tls_cert and serve.tls_key go together")
    if settings.client_ca and not settings.tls_cert:
        raise BadInput("serve.client_ca needs TLS", hint="set serve.tls_cert and serve.tls_key")
    if identity.oidc and identity.oidc.client_id and not settings.public_url:
        raise BadInput("the OIDC login needs serve.public_url", hint="the address as browsers see it")
    if is_loopback(settings.host):
        return
    if not identity.oidc and not settings.client_ca and not identity.tokens:
        raise BadInput(
            f"refusing to listen on {settings.host}: users could not be identified",
            hint="configure identity.oidc, identity.tokens or serve.client_ca, add --new-token, or listen on 127.0.0.1",
        )
    if not _is_served_over_https(settings) and not settings.plain_http:
        raise BadInput(
            f"refusing to listen on {settings.host} without TLS",
            hint="set serve.tls_cert, or serve.public_url to the https address of the proxy in front; "
            "behind a port-forward, serve.plain_http",
        )


def is_anonymous_access_allowed(settings: ServeSettings, identity: IdentitySettings) -> bool:
    """Return whether every caller is treated as the local user.

    That requires a loopback address and no configured way to sign in. The result is also False if an allowed
    host name is not a loopback name, because that means that a proxy forwards requests from elsewhere.
    """
    is_behind_proxy = any(_strip_port(name) not in LOOPBACK_HOSTS for name in _list_allowed_hosts(settings))
    auth_methods = identity.oidc or identity.tokens or settings.client_ca
    return is_loopback(settings.host) and not auth_methods and not is_behind_proxy


def _strip_port(host: str) -> str:
    return host if host.endswith("]") else re.sub(r":\d+$", "", host)


def is_loopback(host: str) -> bool:
    """Return whether only this machine can reach the host."""
    return host in LOOPBACK_HOSTS | {"::1"}


async def _handle_validation_error(request: Request, error: Exception) -> JSONResponse:
    assert isinstance(error, RequestValidationError)
    first_error = error.errors()[0]
    field_path = ".".join(str(part) for part in first_error["loc"][1:])
    is_json_or_get = "json" in request.headers.get("content-type", "") or request.method == "GET"
    hint = _API_HINT if is_json_or_get else "send JSON, with the header content-type: application/json"
    message = f"{field_path or 'body'}: {first_error['msg']}"
    return JSONResponse({"error": message, "hint": _choose_hint(request, hint)}, 400)


async def _handle_http_exception(request: Request, error: Exception) -> JSONResponse:
    assert isinstance(error, HTTPException)
    if error.status_code == 404:
        error_body = {
            "error": f"there is nothing at {request.url.path}",
            "hint": _choose_hint(request, _NOT_FOUND_HINT),
        }
        if request.url.path.startswith("/login"):
            error_body["hint"] = "nobody signs in here: no identity provider is configured (identity.oidc)"
        return JSONResponse(error_body, 404)
    error_body = {"error": str(error.detail), "hint": _choose_hint(request, _API_HINT)}
    return JSONResponse(error_body, error.status_code, error.headers)


def _choose_hint(request: Request, hint_for_programs: str) -> str:
    is_browser = "text/html" in request.headers.get("accept", "")
    return "this address does not work by itself; use a link below" if is_browser else hint_for_programs
