"""Middleware that gives each request an id, logs it and counts it.

It responds with 503 if a shutdown interrupts the request before its response has started.

A log line has the route's pattern, never the requested path or query. Those may contain a login code or text
from anybody.
"""

from __future__ import annotations

import asyncio
import logging
import secrets
import time

from fastapi.responses import JSONResponse

from interlock.core.errors import InterlockError, PolicyDenied
from interlock.surfaces.auth.security_middleware import (
    METRICS_PATH,
    PROBE_PATHS,
    App,
    Message,
    Receive,
    Scope,
    Send,
)
from interlock.surfaces.error_responses import FAILURE_SCOPE_KEY, format_error_for_log
from interlock.surfaces.http.metrics import ServiceMetrics

log = logging.getLogger("interlock.request")
_KNOWN_METHODS = frozenset({"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"})
_REFUSAL_RULE_BY_STATUS = {401: "unauthenticated", 421: "host", 429: "too-many"}
_SHUTDOWN_ERROR = InterlockError("this replica ended before it had an answer", hint="ask again")
_CLIENT_CLOSED_STATUS = 499


class RequestLog:
    """ASGI middleware that logs requests.

    It wraps the security middleware, so that requests refused there are logged too.
    """

    def __init__(self, app: App, metrics: ServiceMetrics) -> None:
        self._app = app
        self._metrics = metrics

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request to the app, then log and count the outcome."""
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return
        started, request_id, status = time.monotonic(), secrets.token_hex(8), 0

        async def send_with_request_id(message: Message) -> None:
            nonlocal status
            if message["type"] == "http.response.start":
                status = message["status"]
                message["headers"] = [*message["headers"], (b"x-request-id", request_id.encode())]
            await send(message)

        try:
            await self._app(scope, receive, send_with_request_id)
        except asyncio.CancelledError:
            scope[FAILURE_SCOPE_KEY] = _SHUTDOWN_ERROR
            if status:
                raise
            error_body = {"error": _SHUTDOWN_ERROR.message, "hint": _SHUTDOWN_ERROR.hint}
            await JSONResponse(error_body, 503, {"retry-after": "1"})(scope, receive, send_with_request_id)
        except Exception as error:
            scope[FAILURE_SCOPE_KEY], status = error, status or 500
            raise
        finally:
            self._log_and_count_request(
                scope, status or _CLIENT_CLOSED_STATUS, time.monotonic() - started, request_id
            )

    def _log_and_count_request(self, scope: Scope, status: int, seconds: float, request_id: str) -> None:
        method = scope["method"] if scope["method"] in _KNOWN_METHODS else "other"
        route, error = getattr(scope.get("route"), "path", "none"), scope.get(FAILURE_SCOPE_KEY)
        self._metrics.count_request(method, route, status, seconds)
        if rule := error.rule if isinstance(error, PolicyDenied) else _REFUSAL_RULE_BY_STATUS.get(status):
            self._metrics.count_refusal(rule)
        error_text = format_error_for_log(error) if error else None
        fields = {"method": method, "route": route, "status": status, "seconds": round(seconds, 3)}
        level = logging.DEBUG if route in (*PROBE_PATHS, METRICS_PATH) and status < 400 else logging.INFO
        if status >= 500 or error is _SHUTDOWN_ERROR:
            level = logging.ERROR
        log.log(level, "request", extra={**fields, "request_id": request_id, "error": error_text})
