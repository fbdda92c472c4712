"""Runs Slack inside `interlock serve`.

Events can then arrive over HTTP, which a deployment with several replicas needs.

Threat: anyone can send requests to a public address. Bolt reads the body before it checks the signature, and
fails if the body is not text or not JSON.

Mechanism: the raw bytes are first checked against Slack's signing secret and the clock. A request that was
accepted once is not accepted again.

Guarantee: a request that Slack did not sign in the last five minutes gets status 401. An unreadable request
gets 400.

See https://docs.slack.dev/authentication/verifying-requests-from-slack
"""

from __future__ import annotations

import json
import logging
import threading
from urllib.parse import parse_qs

from cachetools import TTLCache
from fastapi import FastAPI, Request
from fastapi.responses import PlainTextResponse, Response
from slack_bolt.adapter.starlette.async_handler import AsyncSlackRequestHandler
from slack_sdk.signature import SignatureVerifier

from interlock.agent.runtime import Runtime
from interlock.core.errors import InterlockError, Unreachable
from interlock.core.messaging.work_queue import WorkQueue
from interlock.surfaces.slack.manifest import EVENTS_PATH
from interlock.surfaces.slack.service import SlackService, open_slack_service
from interlock.surfaces.slack.settings import SlackSettings

_SIGNATURE_MAX_AGE_SECONDS = 300
_MAX_ACCEPTED_SIGNATURES = 100_000
_RETRY_SECONDS = 15.0
_log = logging.getLogger("interlock.chat")


class BackgroundSlackService:
    """Runs the Slack service next to the HTTP service.

    While Slack is unreachable, the HTTP service keeps running and the connection is retried.
    """

    def __init__(self, runtime: Runtime, queue: WorkQueue | None = None) -> None:
        self._queue = queue
        self._runtime = runtime
        self._shutdown_requested = threading.Event()
        self._thread = threading.Thread(target=self._start_service_with_retries, name="slack.start")
        self.service: SlackService | None = None
        self.problem = ""

    def start(self) -> None:
        """Start connecting to Slack in a background thread, and return at once."""
        self._thread.start()

    def shut_down(self) -> None:
        """Stop the Slack service and release its unfinished deliveries."""
        self._shutdown_requested.set()
        self._thread.join()
        if self.service:
            self.service.shut_down()

    def _start_service_with_retries(self) -> None:
        while not self._shutdown_requested.is_set():
            try:
                service = open_slack_service(self._runtime, queue=self._queue)
                service.start()
            except Unreachable as error:
                _log.warning("%s; trying again", error.message)
                self.problem = error.message
                self._shutdown_requested.wait(_RETRY_SECONDS)
            except InterlockError as error:
                self.problem = error.message  # an operator must fix this; `interlock doctor` explains how
                _log.error("Slack is off. %s", error.message, extra={"hint": error.hint})
                self._runtime.audit.note("slack.failed", {"error": error.message})
                return
            else:
                self.service, self.problem = service, ""
                return


class SlackSignatureVerifier:
    """Verifies Slack's request signatures and rejects replayed requests."""

    def __init__(self, secret: str) -> None:
        self._verifier = SignatureVerifier(secret)
        self._used_signatures = TTLCache[str, None](_MAX_ACCEPTED_SIGNATURES, 2 * _SIGNATURE_MAX_AGE_SECONDS)

    def is_valid_and_unused(self, body: bytes, timestamp: str, signature: str) -> bool:
        """Return whether Slack signed this request in the last five minutes and it was not accepted before."""
        try:
            is_valid = self._verifier.is_valid(body, timestamp, signature)
        except ValueError:  # the timestamp is not a number, or the body is not text
            return False
        return is_valid and signature not in self._used_signatures

    def mark_signature_used(self, signature: str) -> None:
        """Remember the signature of an accepted request, so that a replay is rejected."""
        self._used_signatures[signature] = None

    def release_signature(self, signature: str) -> None:
        """Forget the signature of a request that failed, so that it can be sent again."""
        self._used_signatures.pop(signature, None)


def mount_slack(app: FastAPI, runtime: Runtime, queue: WorkQueue | None = None) -> BackgroundSlackService:
    """Add the `/slack/events` route if a signing secret is configured.

    The caller must start the returned service.
    """
    settings = runtime.settings.get_section(SlackSettings)
    background_slack = BackgroundSlackService(runtime, queue)
    if settings.signing_secret is None:
        return background_slack
    verifier = SlackSignatureVerifier(settings.signing_secret.get_secret_value())

    @app.post(EVENTS_PATH, include_in_schema=False)
    async def events(request: Request) -> Response:
        headers, body = request.headers, await request.body()
        signature = headers.get("x-slack-signature", "")
        if not verifier.is_valid_and_unused(body, headers.get("x-slack-request-timestamp", ""), signature):
            return PlainTextResponse("Slack did not sign this, or not now\n", 401)
        if not _is_parsable_request_body(body, headers.get("content-type", "")):
            return PlainTextResponse("this is no request of Slack's\n", 400)
        if background_slack.service is None or background_slack.service.app is None:
            return PlainTextResponse("Slack is not reached yet\n", 503)
        # No `await` may come between the check and this mark, or a concurrent copy would pass the check too.
        verifier.mark_signature_used(signature)
        is_accepted = False
        try:
            response = await AsyncSlackRequestHandler(background_slack.service.app).handle(request)
            is_accepted = response.status_code == 200
            return response
        finally:
            if not is_accepted:
                verifier.release_signature(signature)

    return background_slack


def _is_parsable_request_body(body: bytes, content_type: str) -> bool:
    """Return whether Bolt can parse the body: a JSON object, or a form with a JSON object, a command or an
    SSL check.
    """
    try:
        if content_type.partition(";")[0].strip() == "application/json":
            return isinstance(json.loads(body), dict)
        form = parse_qs(body.decode(), strict_parsing=True)
        payload = form.get("payload")
        return (
            isinstance(json.loads(payload[0]), dict) if payload else "command" in form or "ssl_check" in form
        )
    except ValueError, RecursionError:
        return False
