"""Authenticates, authorizes and rate-limits HTTP requests to /mcp, as an OAuth 2.1 resource server.

Threat: a token issued for another service, a token in a URL, another user's session, a cross-origin page, or
a flood of requests. Mechanism: every request is authenticated before the SDK sees any of it, and browser
sessions are not accepted. Guarantee: every request that reaches the server carries its caller, and a session
answers only the principal who opened it.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, MutableMapping
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import parse_qsl

from fastapi import Request
from mcp.server.auth.middleware.bearer_auth import AuthenticatedUser
from mcp.server.auth.provider import AccessToken
from starlette.concurrency import run_in_threadpool
from starlette.requests import ClientDisconnect
from starlette.responses import JSONResponse, Response

from interlock.core.connections.endpoint import is_https_url
from interlock.core.errors import InterlockError, Unauthenticated
from interlock.core.identity.oidc import Claims
from interlock.surfaces.auth.authn import Authenticator
from interlock.surfaces.auth.authn import Caller as Authenticated
from interlock.surfaces.auth.oauth_scopes import resolve_oauth_scopes
from interlock.surfaces.auth.security_middleware import App, Receive, Send
from interlock.surfaces.auth.security_middleware import Scope as Connection
from interlock.surfaces.error_responses import (
    StatusError,
    attach_error_to_request,
    build_error_body,
    build_retry_after_header,
    get_http_status,
)
from interlock.surfaces.mcp.caller import ALL_SCOPES, McpCaller, Scope
from interlock.surfaces.rate_limits import RateLimiter

MCP_PATH = "/mcp"
METADATA_PATH = "/.well-known/oauth-protected-resource/mcp"
CALLER_SCOPE_KEY = "interlock.mcp.caller"
_TOKEN_QUERY_PARAMS = frozenset({"access_token", "token", "authorization", "api_key", "apikey", "bearer"})


@dataclass(frozen=True)
class OAuthResource:
    """This server as an OAuth protected resource. `issuer` is '' if no identity provider is configured."""

    public_url: str
    issuer: str
    scopes: Mapping[Scope, str]
    has_changes: bool = False

    def get_base_url(self, request: Request) -> str:
        """Return the URL at which clients reach this service."""
        return self.public_url.rstrip("/") or f"{request.url.scheme}://{request.url.netloc}"

    def get_own_origin(self, request: Request) -> str:
        """Return this service's origin, using the host name in the request.

        An HTTPS public URL sets the scheme, because a proxy may terminate TLS.
        """
        scheme = "https" if is_https_url(self.public_url) else request.url.scheme
        return f"{scheme}://{request.url.netloc}"

    def build_metadata_response(self, request: Request) -> Response:
        """Build the protected resource metadata of RFC 9728.

        Respond with 404 if no identity provider is configured.
        """
        if not self.issuer:
            return JSONResponse(
                {"error": "no identity provider is configured", "hint": "use a service token"}, 404
            )
        return JSONResponse(
            {
                "resource": f"{self.get_base_url(request)}{MCP_PATH}",
                "authorization_servers": [self.issuer],
                "scopes_supported": [*self.scopes.values()],
                "bearer_methods_supported": ["header"],
                "resource_name": "Interlock",
            }
        )

    def build_www_authenticate_header(self, request: Request, **params: str) -> str:
        """Build the `WWW-Authenticate` value from `params`, such as the error.

        If an identity provider is configured, add the metadata URL and the scopes of the listed tools.
        Clients ask for exactly these scopes, and few can ask for more later.
        """
        if self.issuer:
            params["resource_metadata"] = f"{self.get_base_url(request)}{METADATA_PATH}"
            if names := [name for scope, name in self.scopes.items() if scope == "read" or self.has_changes]:
                params["scope"] = " ".join(names)
        formatted_params = ", ".join(f'{key}="{value}"' for key, value in params.items())
        return f"Bearer {formatted_params}".rstrip()

    def resolve_granted_scopes(self, authenticated: Authenticated) -> frozenset[Scope]:
        """Return the MCP scopes that the caller's credentials grant."""
        if isinstance(authenticated.login, Claims) and self.scopes:
            return resolve_oauth_scopes(authenticated.login, self.scopes)
        return frozenset(scope for scope in ALL_SCOPES if authenticated.has_scope(scope))


class McpAuthMiddleware:
    """ASGI middleware that authenticates each request before the SDK's transport handles it."""

    def __init__(
        self, app: App, authenticator: Authenticator, limits: RateLimiter, resource: OAuthResource
    ) -> None:
        self._app = app
        self._authenticator = authenticator
        self._limits = limits
        self._resource = resource

    async def __call__(self, scope: Connection, receive: Receive, send: Send) -> None:
        """Pass the request on with its caller attached, or respond with the reason for the refusal."""
        request = Request(scope)
        try:
            authenticated = await self._authenticate_request(request)
        except InterlockError as error:
            await self._build_refusal_response(request, error)(scope, receive, send)
            return
        caller = McpCaller(
            replace(authenticated.principal, surface="mcp"),
            self._resource.resolve_granted_scopes(authenticated),
            authenticated.identity.alias,
            service_url=self._resource.get_base_url(request),
            token_id=authenticated.token_id,
        )
        is_oauth = isinstance(authenticated.login, Claims)
        if not caller.scopes:
            scope_name = self._resource.scopes.get("read", "read") if is_oauth else "read"
            await self._build_insufficient_scope_response(request, scope_name)(scope, receive, send)
            return
        request_scope = self._resource.scopes.get("request") if self._resource.has_changes else None
        access_token = AccessToken(token="", client_id=caller.principal.id, scopes=[*caller.scopes])
        try:
            if is_oauth and request_scope and "request" not in caller.scopes:
                body = await Request(scope, receive).body()
                if _is_change_request(body):
                    await self._build_insufficient_scope_response(request, request_scope)(
                        scope, receive, send
                    )
                    return
                receive = _replay_body(body, receive)
            await self._app(
                {**scope, CALLER_SCOPE_KEY: caller, "user": AuthenticatedUser(access_token)}, receive, send
            )
        except ClientDisconnect:
            # The client is normally gone. If our security middleware stopped reading the request, it sends
            # its own reason.
            await Response(status_code=400)(scope, receive, send)

    async def _authenticate_request(self, request: Request) -> Authenticated:
        _reject_token_in_url(request)
        self._require_same_origin(request)
        authenticated = await run_in_threadpool(self._authenticator.authenticate_request, request)
        self._limits.enforce_per_minute_limit(authenticated.principal.id)
        return authenticated

    def _require_same_origin(self, request: Request) -> None:
        # The security middleware checks only requests that change state. Reading a stream needs the same
        # protection.
        origin, own_origin = request.headers.get("origin"), self._resource.get_own_origin(request)
        if origin is not None and origin.lower() != own_origin.lower():
            raise StatusError("a page of another origin may not ask this", hint=None, status=403)

    def _build_refusal_response(self, request: Request, error: InterlockError) -> Response:
        attach_error_to_request(request, error)
        headers = build_retry_after_header(error)
        if isinstance(error, Unauthenticated):
            has_credentials = "authorization" in request.headers
            challenge_params = (
                {"error": "invalid_token", "error_description": error.message} if has_credentials else {}
            )
            headers["www-authenticate"] = self._resource.build_www_authenticate_header(
                request, **challenge_params
            )
        return JSONResponse(build_error_body(error), get_http_status(error), headers)

    def _build_insufficient_scope_response(self, request: Request, scope_name: str) -> Response:
        body = {"error": "this token lacks a scope", "hint": f"it needs the scope {scope_name}"}
        challenge = self._resource.build_www_authenticate_header(request, error="insufficient_scope")
        return JSONResponse(body, 403, {"www-authenticate": challenge})


def get_request_caller(request: object) -> McpCaller:
    """Return the caller that `McpAuthMiddleware` attached to the request.

    Raises InterlockError if the message did not pass through that middleware.
    """
    caller = request.scope.get(CALLER_SCOPE_KEY) if isinstance(request, Request) else None
    if not isinstance(caller, McpCaller):
        raise InterlockError("nobody is known to have asked this")
    return caller


def _is_change_request(body: bytes) -> bool:
    """Return whether to send a challenge for this message. The tool checks the scope in any case."""
    try:
        message = json.loads(body)
        return bool(message["method"] == "tools/call" and message["params"]["name"] == "request_change")
    except ValueError, LookupError, TypeError, RecursionError:
        return False


def _replay_body(body: bytes, receive: Receive) -> Receive:
    messages = [{"type": "http.request", "body": body}]

    async def receive_message() -> MutableMapping[str, Any]:
        return messages.pop() if messages else await receive()

    return receive_message


def _reject_token_in_url(request: Request) -> None:
    param_names = {name.lower() for name, _ in parse_qsl(request.url.query, keep_blank_values=True)}
    if param_names & _TOKEN_QUERY_PARAMS:
        # URLs are written to logs and histories, so that token is no longer secret.
        raise StatusError(
            "a token in a URL is not taken", hint="send it as Authorization: Bearer ...", status=400
        )
