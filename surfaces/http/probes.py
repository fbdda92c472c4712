"""The routes `/healthz`, `/readyz` and `/metrics`. The main service and the approvals service both use them."""

from __future__ import annotations

from fastapi import APIRouter, Request
from fastapi.responses import PlainTextResponse, Response

from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.errors import PolicyDenied, StoreFailed
from interlock.core.store import Store, key_value
from interlock.surfaces.auth.authn import Authenticator
from interlock.surfaces.http.metrics import ServiceMetrics
from interlock.surfaces.http.readiness import Readiness

AUDIT_PROBLEM_KEY = "record.problem"


def build_probe_router(
    store: Store, audit: AuditLog, authenticator: Authenticator, service_metrics: ServiceMetrics
) -> APIRouter:
    """Build the router for `/healthz`, `/readyz` and `/metrics`."""
    routes, readiness = APIRouter(include_in_schema=False), Readiness(store, audit, SystemClock())

    @routes.get("/healthz")
    async def healthz() -> PlainTextResponse:
        return PlainTextResponse("ok\n")

    @routes.get("/readyz")
    async def readyz() -> Response:
        return await readiness.build_readyz_response()

    @routes.get("/metrics")
    def metrics(request: Request) -> Response:
        if not authenticator.authenticate_request(request).has_scope("metrics"):
            raise PolicyDenied("this token is not good for metrics", rule="token-scope")
        try:
            store.ping()
            service_metrics.set_audit_log_intact(not key_value.read_stored_value(store, AUDIT_PROBLEM_KEY))
            service_metrics.set_database_up(up=True)
        except StoreFailed:
            service_metrics.set_database_up(up=False)
        service_metrics.set_database_writable(is_writable=readiness.can_store_data())
        return Response(
            service_metrics.render_prometheus_text(), media_type="text/plain; version=0.0.4; charset=utf-8"
        )

    return routes
