"""Mounts the MCP server on the HTTP service: the /mcp endpoint, its OAuth metadata, and the session
lifecycle.

Clients older than revision 2026-07-28 use sessions, each of which belongs to one replica.
At SIGTERM, running calls finish, but notification streams close at once.
"""

from __future__ import annotations

from fastapi import FastAPI, Request
from mcp.server.transport_security import TransportSecuritySettings
from sse_starlette.sse import AppStatus
from starlette.responses import Response
from starlette.routing import Route

from interlock.agent.runtime import Runtime
from interlock.agent.settings import AgentSettings
from interlock.core.clock import SystemClock
from interlock.core.http.outbound import OutboundClient
from interlock.core.identity.oidc import Issuer
from interlock.core.identity.people import IdentityMap
from interlock.core.identity.settings import IdentitySettings
from interlock.core.identity.supplied_tokens import load_supplied_tokens
from interlock.core.identity.tokens import Tokens
from interlock.surfaces.auth.authn import Authenticator
from interlock.surfaces.auth.setup import build_sign_in_recorder, is_anonymous_access_allowed
from interlock.surfaces.auth.signins import SignInAuditor
from interlock.surfaces.mcp.auth import (
    MCP_PATH,
    METADATA_PATH,
    McpAuthMiddleware,
    OAuthResource,
    get_request_caller,
)
from interlock.surfaces.mcp.plans import PlanReview
from interlock.surfaces.mcp.questions import QuestionQueue
from interlock.surfaces.mcp.server import (
    RegistrationHook,
    Server,
    build_server,
    list_configured_default_tools,
)
from interlock.surfaces.mcp.settings import McpSettings
from interlock.surfaces.rate_limits import RateLimiter
from interlock.surfaces.serve_settings import ServeSettings

SESSION_IDLE_SECONDS = 900.0
"""Idle time after which a session of the older protocol revision ends.

Together with the rate limit, it stops one principal from using up all sessions.
"""


def mount_mcp_server(
    app: FastAPI,
    runtime: Runtime,
    serve_settings: ServeSettings,
    *,
    people: IdentityMap,
    signins: SignInAuditor,
    question_queue: QuestionQueue,
    register: RegistrationHook | None = None,
) -> Server:
    """Add `/mcp` to an app.

    The app's lifespan must run inside the server's `session_manager.run()`.
    """
    settings = runtime.settings.get_section(McpSettings)
    identity = runtime.settings.get_section(IdentitySettings)
    approvals = runtime.approvals
    default_tools = [] if runtime.replay else [*list_configured_default_tools(runtime.settings), PlanReview()]
    server = build_server(
        lambda: runtime,
        settings,
        read_seconds=settings.resolve_read_timeout(runtime.settings.get_section(AgentSettings).read_seconds),
        identify=get_request_caller,
        question_queue=question_queue,
        change_client=(lambda: approvals.change_client) if approvals else None,
        register=register,
        extra_default_tools=default_tools,
        has_store=True,
    )
    # Otherwise SIGTERM cuts the replies to running calls. The server closes only the streams that never end.
    AppStatus.enable_automatic_graceful_drain = False
    # Our own middlewares check Host and Origin. The SDK's check supports only fixed lists.
    server.streamable_http_app(
        streamable_http_path=MCP_PATH,
        max_request_body_size=serve_settings.max_body_bytes,
        stateless_http=settings.stateless,
        session_idle_timeout=None if settings.stateless else SESSION_IDLE_SECONDS,
        transport_security=TransportSecuritySettings(enable_dns_rebinding_protection=False),
    )
    resource = OAuthResource(
        serve_settings.public_url,
        identity.oidc.issuer if identity.oidc else "",
        settings.scopes,
        has_changes=approvals is not None,
    )
    endpoint = McpAuthMiddleware(
        server.session_manager.handle_request,
        _build_mcp_authenticator(runtime, serve_settings, identity, settings, people, signins),
        RateLimiter(
            SystemClock(), max_concurrent=settings.calls_at_once, max_per_minute=settings.calls_per_minute
        ),
        resource,
    )

    @app.get(METADATA_PATH, include_in_schema=False)
    async def metadata(request: Request) -> Response:
        return resource.build_metadata_response(request)

    app.router.routes.append(Route(MCP_PATH, endpoint=endpoint, include_in_schema=False))
    return server


def _build_mcp_authenticator(
    runtime: Runtime,
    serve_settings: ServeSettings,
    identity: IdentitySettings,
    settings: McpSettings,
    people: IdentityMap,
    signins: SignInAuditor,
) -> Authenticator:
    """Build an authenticator like the API's, but with the MCP token audience and without browser sessions."""
    clock, oidc = SystemClock(), identity.oidc
    if oidc and settings.audience:
        oidc = oidc.model_copy(update={"audience": settings.audience})
    return Authenticator(
        people,
        tokens=Tokens(runtime.store, clock),
        issuer=Issuer(oidc, OutboundClient(route=oidc), clock) if oidc else None,
        sessions=None,
        requires_certificate=serve_settings.client_ca is not None,
        local_principal=runtime.principal if is_anonymous_access_allowed(serve_settings, identity) else None,
        on_failure=signins.record_failure,
        supplied_tokens=load_supplied_tokens(identity.tokens),
        on_claims=build_sign_in_recorder(identity, runtime.store, clock),
    )
