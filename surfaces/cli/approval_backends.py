"""Backends through which a command submits a decision: this process, or the HTTP API of the approvals
service.

Threat: anyone with access to the terminal makes a decision. Mechanism: the approver proves their identity
with a token from the identity provider, which holds the time of a recent login. Guarantee: the local user
cannot decide without that proof unless `approvals.solo` allows it, and every audit record then shows this.
In the demo, a role stands in for the login.
"""

from __future__ import annotations

import json
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any, Literal, Protocol
from urllib.parse import quote

import click

from interlock.core.clock import SystemClock
from interlock.core.errors import (
    BadInput,
    InterlockError,
    NeedsDecision,
    NotFound,
    NotServed,
    PolicyDenied,
    Unauthenticated,
    Unreachable,
)
from interlock.core.formats.json_view import parse_json_or_none
from interlock.surfaces.cli.changes import load_change_document, require_approvals, resolve_current_user
from interlock.surfaces.demo.roles import DEMO_LOGIN

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.approvals.bootstrap import Approvals
    from interlock.approvals.gate.decisions import Approver
    from interlock.approvals.gate.review.workflow import ApprovalWorkflow
    from interlock.approvals.record.night_approvals import ReviewVerdict
    from interlock.core.identity.oidc import Claims
    from interlock.core.identity.people import ResolvedPrincipal

Document = dict[str, Any]
_TOKEN_FILE_ONLY_HINT = "use --token-file FILE: no page does this"  # noqa: S105 - not a credential
Verdict = Literal["approve", "deny"]


class ApprovalBackend(Protocol):
    """A backend that accepts decisions about changes."""

    def decide_change(self, id: str, digest: str, verdict: Verdict, reason: str) -> Document:
        """Approve or deny a change."""

    def revoke_change(self, id: str, reason: str) -> Document:
        """Cancel a change."""

    def record_change_outcome(self, id: str, reason: str, *, applied: bool) -> Document:
        """Record whether a change was applied."""

    def review_night_approval(self, id: str, verdict: ReviewVerdict, reason: str) -> Document:
        """Review a change that its requester approved alone."""

    def halt_all_changes(self, reason: str) -> None:
        """Stop all changes."""

    def resume_changes(self, reason: str) -> None:
        """Allow changes again after a halt."""


def select_approval_backend(runtime: Runtime, token: str) -> ApprovalBackend:
    """Return the local or remote approval backend that the settings specify.

    Raises NotServed if changes are disabled, or if the settings do not say where they are decided.
    """
    from interlock.approvals.settings import ApprovalsSettings

    settings = runtime.settings.get_section(ApprovalsSettings)
    approvals = require_approvals(runtime)
    if approvals.workflow is not None:
        return LocalApprovals(runtime, approvals, approvals.workflow, token, solo=settings.solo)
    if not settings.url:
        raise NotServed("changes are decided elsewhere", hint="set approvals.url to that service's address")
    return RemoteApprovals(settings.url, token)


class LocalApprovals:
    """An approval backend that handles decisions in this process."""

    def __init__(
        self, runtime: Runtime, approvals: Approvals, workflow: ApprovalWorkflow, token: str, *, solo: bool
    ) -> None:
        self._runtime = runtime
        self._approvals = approvals
        self._workflow = workflow
        self._token = token
        self.solo = solo

    @property
    def needs_token(self) -> bool:
        return not (self.solo or self._runtime.demo)

    def decide_change(self, id: str, digest: str, verdict: Verdict, reason: str) -> Document:
        """Approve or deny a change. Once it has all its approvals, execute it at once, in the foreground."""
        decided_change = self._workflow.submit_decision(
            self._authenticate_approver(), id, digest, verdict, reason
        )
        if decided_change.state == "APPROVED":
            click.echo("- approved; carrying it out and looking at its effect", err=True)
            execute_change_interruptibly(self._approvals, id)
            if self._runtime.demo:
                from interlock.surfaces.demo.follow_up import DemoFollowUpWorker

                DemoFollowUpWorker(self._runtime).follow_changes()
        return load_change_document(self._runtime, id)

    def revoke_change(self, id: str, reason: str) -> Document:
        """Cancel a change.

        The requester may do this without a recent login, because cancelling can only stop a change.
        """
        self._workflow.revoke_change(self._resolve_acting_person(), id, reason)
        return load_change_document(self._runtime, id)

    def record_change_outcome(self, id: str, reason: str, *, applied: bool) -> Document:
        """Record whether a change was applied."""
        self._workflow.resolve_outcome_manually(
            self._authenticate_approver(), id, applied=applied, reason=reason
        )
        return load_change_document(self._runtime, id)

    def review_night_approval(self, id: str, verdict: ReviewVerdict, reason: str) -> Document:
        """Review a change that its requester approved alone."""
        self._workflow.review_night_approval(self._authenticate_approver(), id, verdict, reason)
        return load_change_document(self._runtime, id)

    def halt_all_changes(self, reason: str) -> None:
        """Stop all changes. Anyone with access to this database may do this."""
        self._workflow.halt_all_changes(self._resolve_acting_person().principal, reason)

    def resume_changes(self, reason: str) -> None:
        """Allow changes again after a halt."""
        self._workflow.lift_halt(self._authenticate_approver(hint=_TOKEN_FILE_ONLY_HINT), reason)

    def _resolve_acting_person(self) -> ResolvedPrincipal:
        return self._authenticate_approver().principal if self._token else resolve_current_user(self._runtime)

    def _authenticate_approver(self, hint: str = "use --token-file FILE, or the page") -> Approver:
        from interlock.approvals.gate.decisions import Approver

        if self._runtime.demo:
            return Approver(resolve_current_user(self._runtime), SystemClock().now(), DEMO_LOGIN, "cli")
        if not self._token:
            if not self.solo:
                raise NeedsDecision("this takes a login, not the user of this machine", hint=hint)
            return Approver(self._resolve_acting_person(), None, "", "cli")
        claims = verify_id_token(self._runtime, self._token)
        if claims.auth_time is None:
            raise Unauthenticated(
                "the token does not say when you signed in", hint="the issuer must send auth_time"
            )
        person = self._runtime.people.resolve_principal(claims.to_principal("cli"))
        return Approver(person, datetime.fromtimestamp(claims.auth_time, UTC), claims.acr, "cli")


def resolve_person(runtime: Runtime, token: str) -> ResolvedPrincipal:
    """Return the person of an ID token, or without one the user of this terminal."""
    if not token:
        return resolve_current_user(runtime)
    return runtime.people.resolve_principal(verify_id_token(runtime, token).to_principal("cli"))


def verify_id_token(runtime: Runtime, token: str) -> Claims:
    """Return the claims of a login's ID token, and store its address, by which a second account is recognised."""
    from interlock.core.http.outbound import OutboundClient
    from interlock.core.identity.last_signins import LastSignIns
    from interlock.core.identity.oidc import Issuer
    from interlock.core.identity.settings import IdentitySettings

    oidc = runtime.settings.get_section(IdentitySettings).oidc
    if oidc is None:
        raise BadInput("no identity provider is configured", hint="set identity.oidc")
    claims = Issuer(oidc, OutboundClient(route=oidc), SystemClock()).verify_token(token)
    if claims.is_access_token:
        raise BadInput("an access token decides nothing", hint="give the ID token of a login")
    LastSignIns(runtime.store, SystemClock()).record_signin(claims, trust_email=oidc.trust_email)
    return claims


def execute_change_interruptibly(approvals: Approvals, id: str) -> None:
    """Execute a change in a thread, so that Ctrl-C stops it at a resumable point and never in the middle of a
    request.

    Raises KeyboardInterrupt after the execution has stopped. Raises the execution's InterlockError if it
    fails.
    """
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(1) as executor:
        try:
            executor.submit(_execute_change_unless_claimed, approvals, id).result()
        except KeyboardInterrupt:
            click.echo(f"- stopping where it can be taken up; then see: interlock show {id}", err=True)
            if approvals.worker:
                approvals.worker.stop()
            raise


def _execute_change_unless_claimed(approvals: Approvals, id: str) -> None:
    from interlock.approvals.gate.rules.checks import RetryLater
    from interlock.approvals.gate.states import TransitionNotAllowed

    try:
        approvals.execute_approved_change(id)
    except TransitionNotAllowed:
        return  # a worker of another process was faster
    except RetryLater as error:
        error.hint = "it is approved: `interlock serve` or `interlock approvals` makes it as soon as it may"
        raise


class RemoteApprovals:
    """An approval backend that sends decisions to the approvals service."""

    def __init__(self, url: str, token: str) -> None:
        self._url = url.rstrip("/")
        self._token = token

    def decide_change(self, id: str, digest: str, verdict: Verdict, reason: str) -> Document:
        """Approve or deny a change."""
        payload: Document = {"digest": digest, "verdict": verdict, "reason": reason}
        return self._post_to_service(f"changes/{quote(id, safe='')}/decisions", payload)

    def revoke_change(self, id: str, reason: str) -> Document:
        """Cancel a change."""
        return self._post_to_service(f"changes/{quote(id, safe='')}/revoke", {"reason": reason})

    def record_change_outcome(self, id: str, reason: str, *, applied: bool) -> Document:
        """Record whether a change was applied."""
        return self._post_to_service(
            f"changes/{quote(id, safe='')}/settle", {"applied": applied, "reason": reason}
        )

    def review_night_approval(self, id: str, verdict: ReviewVerdict, reason: str) -> Document:
        """Review a change that its requester approved alone."""
        return self._post_to_service(
            f"changes/{quote(id, safe='')}/review", {"verdict": verdict, "reason": reason}
        )

    def halt_all_changes(self, reason: str) -> None:
        """Stop all changes."""
        self._post_to_service("halt", {"reason": reason})

    def resume_changes(self, reason: str) -> None:
        """Allow changes again after a halt."""
        self._post_to_service("resume", {"reason": reason})

    def _post_to_service(self, path: str, payload: Document) -> Document:
        from interlock.core.http.outbound import OutboundClient

        if not self._token:
            has_web_page = path.startswith("changes/")
            hint = (
                f"open {self._url}/changes, or use --token-file FILE"
                if has_web_page
                else _TOKEN_FILE_ONLY_HINT
            )
            raise NeedsDecision(f"changes are decided at {self._url}", hint=hint)
        outbound = OutboundClient(headers={"authorization": f"Bearer {self._token}"}, timeout_seconds=60)
        try:
            status, body = outbound.send_request_without_retry(
                "POST", f"{self._url}/api/v1/{path}", json.dumps(payload).encode()
            )
        except Unreachable as error:
            error.hint = error.hint or "is `interlock approvals` running there? see approvals.url"
            raise
        response_body = parse_json_or_none(body)
        if not isinstance(response_body, dict):
            raise Unreachable(f"{self._url} answers in another language (HTTP {status})")
        if status >= 400:
            raise _build_error_from_response(status, response_body)
        return response_body


def _build_error_from_response(status: int, response_body: Document) -> InterlockError:
    message, hint = str(response_body.get("error") or f"HTTP {status}"), response_body.get("hint")
    next_step = str(hint) if hint else None
    error_types: dict[int, type[InterlockError]] = {
        400: BadInput,
        401: Unauthenticated,
        404: NotFound,
        503: Unreachable,
    }
    if status == 403:
        text, _, rule = message.removesuffix(")").partition(" (rule: ")
        return PolicyDenied(text, rule=rule or "refused", hint=next_step)
    return error_types.get(status, InterlockError)(message, hint=next_step)
