"""The HTTP API to request, list, read, decide, revoke, settle, review and halt changes.

The JSON formats are described in docs/reference/json.md.

Threat: a decision is made by a credential instead of a person, is sent by another site's page, or applies to
something other than the proposal that was shown.

Mechanism: `require_approver` demands proof of a login. A browser session must also send a CSRF token that is
bound to the session and to the digest. Every decision names the full digest. The change client and the
workflow decide what is allowed.
"""

from __future__ import annotations

from typing import Annotated, Literal

from fastapi import APIRouter, Query, Request, Response
from pydantic import BaseModel, ConfigDict, Field, JsonValue

from interlock.approvals.gate.decisions import Approver
from interlock.approvals.gate.states import State
from interlock.approvals.record.changes import Change
from interlock.approvals.record.night_approvals import ReviewVerdict
from interlock.core.errors import PolicyDenied
from interlock.surfaces.auth.approver import require_approver
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.auth.sessions import Session
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.change_json import build_change_document
from interlock.surfaces.command_output import build_output_field
from interlock.surfaces.http.change_backends import ChangeBackends

CSRF_HEADER = "x-csrf-token"
HALT_CSRF_SUBJECT = "halt"
Reason = Annotated[str, Field(min_length=1, max_length=2_000)]
JsonBody = dict[str, JsonValue]


class _StrictBody(BaseModel):
    model_config = ConfigDict(extra="forbid")


class Requested(_StrictBody):
    """The request body that asks for a change."""

    action: str = Field(max_length=100)
    args: dict[str, JsonValue]
    reason: Reason
    break_glass: bool = False


class Decided(_StrictBody):
    """The request body of a decision on one proposal, which is identified by its full digest."""

    digest: str = Field(pattern=r"^[0-9a-f]{64}$")
    verdict: Literal["approve", "deny"]
    reason: Reason


class Settled(_StrictBody):
    """The request body that reports what a person found after an unknown outcome or a missed return."""

    applied: bool
    reason: Reason


class Reviewed(_StrictBody):
    """The request body that reviews a change which its requester approved alone."""

    verdict: ReviewVerdict
    reason: Reason


class Because(_StrictBody):
    """A request body that contains only a reason."""

    reason: Reason


def build_change_csrf_subject(change: Change) -> str:
    """Build the subject to which the CSRF token of a change's forms is bound."""
    return f"{change.id} {change.digest}"


def require_scope(caller: Caller, scope: str) -> None:
    if not caller.has_scope(scope):
        raise PolicyDenied(f"this token is not good for this: it lacks the scope {scope}", rule="token-scope")


def require_permission_to_halt(auth: AuthSetup, caller: Caller) -> None:
    if not auth.roles.can_halt_changes(caller):
        raise PolicyDenied(
            f"nobody vouches for {caller.identity.alias}",
            rule="unmapped",
            hint="add the person to identity.people, or use `interlock halt`",
        )


class ChangesApi:
    """The routes for changes under `/api/v1`."""

    def __init__(self, backends: ChangeBackends, auth: AuthSetup) -> None:
        self._backends = backends
        self._auth = auth

    def build_router(self) -> APIRouter:
        """Build the router for the changes API."""
        routes = APIRouter(prefix="/api/v1")
        self._add_request_and_read_routes(routes)
        self._add_decision_routes(routes)
        self._add_halt_routes(routes)
        return routes

    def _add_request_and_read_routes(self, routes: APIRouter) -> None:
        @routes.post("/changes", status_code=201, summary="Request a change")
        def request_change(body: Requested, request: Request) -> JsonBody:
            caller = self._authenticate_with_scope(request, "request")
            return self._submit_change_request(caller, body)

        @routes.get("/changes", summary="List the changes that you may see, newest first")
        def changes(
            request: Request,
            state: Annotated[list[State] | None, Query()] = None,
            limit: Annotated[int, Query(ge=1, le=200)] = 50,
        ) -> JsonBody:
            caller = self._authenticate_with_scope(request, "read")
            change_client = self._backends.require_change_client()
            visible_changes = change_client.list_visible_changes(
                caller.principal, states=state or (), limit=limit
            )
            return {
                "changes": [self._serialize_change(listed_change) for listed_change in visible_changes],
                "halted": self._read_halt_reason(),
            }

        @routes.get("/changes/{name}", summary="Get one change")
        def change(name: str, request: Request, response: Response) -> JsonBody:
            caller = self._authenticate_with_scope(request, "read")
            change_client = self._backends.require_change_client()
            stored_change = change_client.get(caller.principal, name)
            self._add_csrf_token_header(request, response, build_change_csrf_subject(stored_change))
            output_field = build_output_field(change_client, caller.principal, stored_change)
            return self._serialize_change(stored_change) | output_field

        @routes.get("/changes/{name}/history", summary="Get the history of a change")
        def history(name: str, request: Request) -> JsonBody:
            caller = self._authenticate_with_scope(request, "read")
            change_client = self._backends.require_change_client()
            return {"history": [*change_client.get_change_history(caller.principal, name)]}

    def _add_decision_routes(self, routes: APIRouter) -> None:
        @routes.post("/changes/{name}/decisions", summary="Approve or deny a proposal")
        def decide(name: str, body: Decided, request: Request) -> JsonBody:
            caller = self._authenticate_approver(request, f"{name} {body.digest}")
            workflow = self._backends.require_approval_workflow()
            return self._serialize_change(
                workflow.submit_decision(caller, name, body.digest, body.verdict, body.reason)
            )

        @routes.post("/changes/{name}/revoke", summary="Cancel a change")
        def revoke(name: str, body: Because, request: Request) -> JsonBody:
            caller = self._authenticate_with_scope(request, "request")
            workflow = self._backends.require_approval_workflow()
            self._require_change_csrf_token(name, request, caller)
            return self._serialize_change(workflow.revoke_change(caller.identity, name, body.reason))

        @routes.post("/changes/{name}/settle", summary="Settle a lost execution or a missed return")
        def settle(name: str, body: Settled, request: Request) -> JsonBody:
            caller = self._authenticate_with_scope(request, "decide")
            workflow = self._backends.require_approval_workflow()
            self._require_change_csrf_token(name, request, caller)
            approver = require_approver(caller)
            return self._serialize_change(
                workflow.resolve_outcome_manually(approver, name, applied=body.applied, reason=body.reason)
            )

        @routes.post("/changes/{name}/review", summary="Review a change that its requester approved alone")
        def review(name: str, body: Reviewed, request: Request) -> JsonBody:
            caller = self._authenticate_with_scope(request, "decide")
            workflow = self._backends.require_approval_workflow()
            self._require_change_csrf_token(name, request, caller)
            reviewer = require_approver(caller)
            return self._serialize_change(
                workflow.review_night_approval(reviewer, name, body.verdict, body.reason)
            )

    def _add_halt_routes(self, routes: APIRouter) -> None:
        @routes.get("/halt", summary="Show whether changes are halted, and why")
        def halted(request: Request, response: Response) -> JsonBody:
            self._authenticate_with_scope(request, "read")
            self._add_csrf_token_header(request, response, HALT_CSRF_SUBJECT)
            return {"halted": self._read_halt_reason()}

        @routes.post("/halt", summary="Halt all changes")
        def halt(body: Because, request: Request) -> JsonBody:
            caller = self._authenticate_with_scope(request, "request")
            self._require_session_csrf_token(request, caller, HALT_CSRF_SUBJECT)
            workflow = self._backends.require_approval_workflow()
            require_permission_to_halt(self._auth, caller)
            workflow.halt_all_changes(caller.principal, body.reason)
            return {"halted": self._read_halt_reason()}

        @routes.post("/resume", summary="Resume changes after a halt")
        def resume(body: Because, request: Request) -> JsonBody:
            caller = self._authenticate_approver(request, HALT_CSRF_SUBJECT)
            workflow = self._backends.require_approval_workflow()
            workflow.lift_halt(caller, body.reason)
            return {"halted": self._read_halt_reason()}

    def _authenticate_with_scope(self, request: Request, scope: str) -> Caller:
        caller = self._auth.authenticator.authenticate_request(request)
        require_scope(caller, scope)
        return caller

    def _authenticate_approver(self, request: Request, csrf_subject: str) -> Approver:
        caller = self._authenticate_with_scope(request, "decide")
        self._require_session_csrf_token(request, caller, csrf_subject)
        return require_approver(caller)

    def _require_session_csrf_token(self, request: Request, caller: Caller, csrf_subject: str) -> None:
        if isinstance(caller.login, Session):
            self._auth.csrf.verify_token(request, csrf_subject, request.headers.get(CSRF_HEADER, ""))

    def _require_change_csrf_token(self, change_id: str, request: Request, caller: Caller) -> None:
        change = self._backends.require_change_client().get(caller.principal, change_id)
        self._require_session_csrf_token(request, caller, build_change_csrf_subject(change))

    def _add_csrf_token_header(self, request: Request, response: Response, subject: str) -> None:
        if token := self._auth.csrf.create_token(request, subject):
            response.headers[CSRF_HEADER] = token

    def _submit_change_request(self, caller: Caller, body: Requested) -> JsonBody:
        change = self._backends.require_change_client().request_change(
            caller.principal,
            body.action,
            body.args,
            reason=body.reason,
            co_requester_ids=(caller.identity.alias,),
            break_glass=body.break_glass,
        )
        return self._serialize_change(change)

    def _read_halt_reason(self) -> str | None:
        return self._backends.require_change_client().read_halt_reason() or None

    def _serialize_change(self, change: Change) -> JsonBody:
        return build_change_document(
            change, self._backends.require_change_client().build_approval_page_url(change)
        )
