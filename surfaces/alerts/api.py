"""HTTP routes for alerts.

Webhooks post alerts to `/api/v1/alerts`, and people read incidents at `/api/v1/incidents`.

Threat: alerts from an unauthorized sender, and request bodies that crash the service. Mechanism: the sender
needs a token with the scope `alerts`, and the body is limited in size and parsed before anything is stored.
Guarantee: an alert is in Interlock's database before its sender gets a success response.

If an alert cannot be stored, the response is 503. Alertmanager and PagerDuty retry after a 503, but not after
a 4xx.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Annotated

from fastapi import APIRouter, Query, Request, Response
from fastapi.responses import JSONResponse
from pydantic import JsonValue
from starlette.concurrency import run_in_threadpool
from starlette.requests import ClientDisconnect

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.grouping import compute_alert_fingerprint
from interlock.agent.intake.alerts.alert import AlertStatus
from interlock.core.errors import NotFound, PolicyDenied, StoreFailed, find_similar_names
from interlock.core.formats.documents import parse_json
from interlock.surfaces.alerts.payloads import parse_webhook_alerts
from interlock.surfaces.auth.authn import Authenticator, Caller
from interlock.surfaces.error_responses import build_error_body

ALERTS_SCOPE = "alerts"
RETRY_AFTER_SECONDS = "10"
"""Seconds after which a sender may retry while Interlock's database is failing."""


class AlertsApi:
    """The HTTP routes for alerts and incidents.

    `on_alerts_stored` is called when there are new alerts to process.
    """

    def __init__(
        self, client: IncidentClient, authenticator: Authenticator, on_alerts_stored: Callable[[], None]
    ) -> None:
        self._client = client
        self._authenticator = authenticator
        self._on_alerts_stored = on_alerts_stored

    def build_router(self) -> APIRouter:
        """Build the router with the alert and incident routes."""
        routes = APIRouter(prefix="/api/v1")

        @routes.post(
            "/alerts",
            summary="Receive alerts from Alertmanager, Grafana, PagerDuty or Azure Monitor",
            status_code=202,
        )
        async def alerts(request: Request) -> Response:
            return await self._handle_alert_webhook(request, "")

        @routes.post(
            "/alerts/{sender}", summary="Receive alerts from a sender in alerts.mappings", status_code=202
        )
        async def mapped(sender: str, request: Request) -> Response:
            return await self._handle_alert_webhook(request, sender)

        @routes.get("/incidents", summary="List the incidents that you may see")
        def incidents(
            request: Request,
            state: Annotated[list[AlertStatus] | None, Query()] = None,
            limit: Annotated[int, Query(ge=1, le=500)] = 50,
        ) -> dict[str, JsonValue]:
            principal = self._require_caller_with_scope(request, "read").principal
            visible_incidents = self._client.list(principal, states=state or (), limit=limit)
            return {"incidents": [visible_incident.to_json() for visible_incident in visible_incidents]}

        @routes.get("/incidents/{id}", summary="Get one incident: the brief, its alerts and its timeline")
        def incident(id: str, request: Request) -> dict[str, JsonValue]:
            principal = self._require_caller_with_scope(request, "read").principal
            return self._client.get(principal, id).to_detailed_json()

        @routes.get("/incidents/{id}/postmortem", summary="Get the postmortem of an incident")
        def postmortem(id: str, request: Request) -> dict[str, JsonValue]:
            principal = self._require_caller_with_scope(request, "read").principal
            return self._client.build_postmortem(principal, id).to_json()

        return routes

    def _require_caller_with_scope(self, request: Request, scope: str) -> Caller:
        caller = self._authenticator.authenticate_request(request)
        if not caller.has_scope(scope):
            raise PolicyDenied(f"this token is not good for {scope}", rule="token-scope")
        return caller

    async def _handle_alert_webhook(self, request: Request, sender: str) -> Response:
        try:
            caller = await run_in_threadpool(self._require_caller_with_scope, request, ALERTS_SCOPE)
            body = await request.body()
            return await run_in_threadpool(self._parse_and_store_alerts, body, sender, caller)
        except ClientDisconnect:  # the client disconnected, or the middleware rejected an oversized body
            return Response(status_code=413)
        except StoreFailed as error:
            return JSONResponse(build_error_body(error), 503, {"retry-after": RETRY_AFTER_SECONDS})

    def _parse_and_store_alerts(self, body: bytes, sender: str, caller: Caller) -> Response:
        mappings = self._client.settings.mappings
        if sender and sender not in mappings:
            suggestions = find_similar_names(sender, mappings)
            hint = (
                f"did you mean {suggestions[0]!r}?"
                if suggestions
                else "name it under alerts.mappings in the settings"
            )
            raise NotFound(f"there is no sender {sender!r}", hint=hint)
        alerts = parse_webhook_alerts(
            parse_json(body, "the body"), mappings.get(sender), self._client.fetch_pagerduty_labels
        )
        if sender:  # senders may use the same ids; the prefix is unique because a path segment has no slash
            alerts = [
                replace(alert, fingerprint=f"{sender}/{compute_alert_fingerprint(alert)}") for alert in alerts
            ]
        if not alerts:
            return JSONResponse({"incidents": [], "alerts": 0, "dropped": 0}, 202)
        # A login, a certificate and the local user have every scope, but nobody appointed them as senders.
        is_authenticated = caller.principal.kind == "service" and ALERTS_SCOPE in caller.scopes
        intake = self._client.receive_alerts(alerts, caller.principal, is_authenticated=is_authenticated)
        self._on_alerts_stored()
        response_body = {
            "incidents": list(intake.incidents),
            "alerts": len(alerts),
            "dropped": intake.dropped,
        }
        return JSONResponse(response_body, 202)
