"""Middleware that responds with 503 and Retry-After while the database server is unreachable, before any work
starts.

Work that is already running waits for the server instead (`Store.wait_seconds`). Probes, metrics and
the health page still respond.
"""

from __future__ import annotations

from fastapi import Request
from fastapi.responses import JSONResponse
from starlette.concurrency import run_in_threadpool

from interlock.core.errors import StoreAway, StoreFailed
from interlock.core.store import FAILS_FAST, Store
from interlock.surfaces.auth.security_middleware import (
    METRICS_PATH,
    PROBE_PATHS,
    App,
    Receive,
    Scope,
    Send,
)
from interlock.surfaces.error_responses import (
    RETRY_SECONDS,
    attach_error_to_request,
    build_error_body,
    build_retry_after_header,
)
from interlock.surfaces.http.pages.navigation import HEALTH_NAV
from interlock.surfaces.http.pages.responses import read_form

# The caller is not authenticated yet. The server's own error names its address, so that error goes only to
# the log.
_DATABASE_UNAVAILABLE_ERROR = StoreAway(
    "our own database does not answer", hint=f"try again in {RETRY_SECONDS} s"
)


class OutageGate:
    """ASGI middleware that rejects requests while the database is unreachable."""

    def __init__(self, app: App, store: Store) -> None:
        self._app = app
        self._store = store

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request to the app, or respond with 503 if the database server does not answer.

        The check is skipped for the probes and `/metrics`, and if the database is not on a shared server.
        """
        try:
            if (
                scope["type"] == "http"
                and self._store.is_shared
                and scope["path"] not in (*PROBE_PATHS, METRICS_PATH)
            ):
                await run_in_threadpool(self._store.ping)
        except StoreFailed as error:
            if scope["path"] == HEALTH_NAV.path:
                await self._serve_without_waiting(scope, receive, send)
                return
            request = Request(scope, receive)
            attach_error_to_request(request, error)
            await read_form(request)
            headers = build_retry_after_header(_DATABASE_UNAVAILABLE_ERROR)
            await JSONResponse(build_error_body(_DATABASE_UNAVAILABLE_ERROR), 503, headers)(
                scope, receive, send
            )
        else:
            await self._app(scope, receive, send)

    async def _serve_without_waiting(self, scope: Scope, receive: Receive, send: Send) -> None:
        token = FAILS_FAST.set(True)
        try:
            await self._app(scope, receive, send)
        finally:
            FAILS_FAST.reset(token)
