"""The standalone approvals service.

It serves the pages and API for changes, previews, decisions and executions.

It has no chat and no model, and imports neither the agent nor LangChain. Its security middleware, sign-in and
error responses are the same as those of `interlock serve`.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from functools import partial
from pathlib import Path

from fastapi import FastAPI
from fastapi.responses import RedirectResponse
from starlette.concurrency import run_in_threadpool

from interlock import __version__
from interlock.approvals.bootstrap import Approvals, resolve_signing_key_path
from interlock.approvals.client.presence import HEARTBEAT_SECONDS, write_heartbeat
from interlock.approvals.record.advice_keys import has_advice
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import FollowUpStore, PresentState
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.errors import StoreFailed
from interlock.core.identity import Principal, local_principal
from interlock.core.identity.settings import IdentitySettings
from interlock.core.key_files import read_key_file
from interlock.core.policy.active_policy import build_scim_directory
from interlock.core.policy.settings import PolicySettings
from interlock.core.settings import Settings
from interlock.core.store import Store
from interlock.surfaces.auth.security_middleware import App
from interlock.surfaces.auth.setup import (
    add_json_error_handlers,
    build_auth_setup,
    validate_network_exposure,
    wrap_in_security_middleware,
)
from interlock.surfaces.http.change_backends import ChangeBackends
from interlock.surfaces.http.changes import ChangesApi
from interlock.surfaces.http.metrics import ServiceMetrics
from interlock.surfaces.http.outage import OutageGate
from interlock.surfaces.http.pages.errors import ErrorPages
from interlock.surfaces.http.pages.navigation import APPROVALS_NAV_ITEMS, CHANGES_NAV, Site
from interlock.surfaces.http.pages.routes import ChangePages
from interlock.surfaces.http.pages.sign_in import SignInPages
from interlock.surfaces.http.probes import build_probe_router
from interlock.surfaces.http.request_log import RequestLog
from interlock.surfaces.mcp.settings import McpSettings
from interlock.surfaces.serve_settings import ServeSettings


def load_unrestricted_state(
    store: Store, policy: PolicySettings, _readers: Sequence[Principal], change: Change
) -> PresentState | None:
    """Return the last check of an open change, if every asker may see it. This service cannot ask its source."""
    if not change.is_open or policy.can_distinguish_readers:
        return None
    progress, _ = FollowUpStore(store, SystemClock()).get(change.id)
    state = progress.present_state
    return state if state and state.is_for_all_askers else None


async def _write_heartbeats(store: Store) -> None:
    while True:
        with suppress(StoreFailed):
            await run_in_threadpool(write_heartbeat, store, SystemClock().now())
        await asyncio.sleep(HEARTBEAT_SECONDS)


def create_approvals_app(
    approvals: Approvals,
    settings: Settings,
    serve_settings: ServeSettings,
    *,
    store: Store,
    audit: AuditLog,
    state_dir: Path,
) -> App:
    """Build the standalone approvals service.

    Raises BadInput if the service would be open to the network without a way to sign in or without TLS, or if
    TLS or the OIDC login is only partly configured.
    """
    identity = settings.get_section(IdentitySettings)
    validate_network_exposure(serve_settings, identity)
    auth = build_auth_setup(
        serve_settings,
        identity,
        store=store,
        write_audit=audit.note,
        state_dir=state_dir,
        local_user=local_principal(),
        clock=SystemClock(),
        access=settings.get_section(PolicySettings).access,
        directory=build_scim_directory(settings, SystemClock()),
        secret=read_key_file(resolve_signing_key_path(settings.get_section(ApprovalsSettings), state_dir))
        if serve_settings.session_key
        else b"",
        oauth_scope_names=settings.get_section(McpSettings).scopes,
    )

    @asynccontextmanager
    async def manage_lifespan(_: FastAPI) -> AsyncIterator[None]:
        if approvals.worker:
            approvals.worker.start()
        heartbeats = asyncio.create_task(_write_heartbeats(store))
        yield
        heartbeats.cancel()
        await run_in_threadpool(approvals.close)
        auth.signins.flush_failure_summary(shutting_down=True)

    app = FastAPI(
        title="Interlock approvals",
        version=__version__,
        docs_url=None,
        redoc_url=None,
        openapi_url="/api/v1/openapi.json",
        lifespan=manage_lifespan,
    )
    add_json_error_handlers(app)
    backends = ChangeBackends(approvals.change_client, approvals.workflow)
    app.include_router(ChangesApi(backends, auth).build_router())
    load_present_state = partial(load_unrestricted_state, store, settings.get_section(PolicySettings))
    change_pages = ChangePages(
        backends,
        auth,
        Site(APPROVALS_NAV_ITEMS),
        chat_url=serve_settings.advice_url,
        has_advice=partial(has_advice, store),
        load_present_state=load_present_state,
    )
    app.include_router(change_pages.build_router())
    app.add_api_route("/", lambda: RedirectResponse(CHANGES_NAV.path, 303), include_in_schema=False)
    if auth.login_router:
        app.include_router(auth.login_router)
    app.include_router(SignInPages(auth, Site(APPROVALS_NAV_ITEMS)).build_router())
    metrics = ServiceMetrics()
    audit.observe(metrics.count_audit_event)
    app.include_router(build_probe_router(store, audit, auth.authenticator, metrics))
    guarded_app = wrap_in_security_middleware(OutageGate(app, store), serve_settings)
    return RequestLog(ErrorPages(guarded_app, auth, Site(APPROVALS_NAV_ITEMS)), metrics)
