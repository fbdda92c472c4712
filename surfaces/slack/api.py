"""A client for Slack's Web API, with bounded retries and errors that say what to do.

After a 429, the client waits as long as Slack asks, up to `MAX_WAIT_SECONDS` and `MAX_RETRIES` times. With
token rotation, a call with an expired token is sent again with a renewed token. Apart from token renewals and
file transfers, nothing else is retried here, because a message whose response was lost may have been posted.
`SlackPoster` checks for that case.
"""

from __future__ import annotations

import logging
import re
import time
from collections.abc import Callable, Iterator
from functools import partial
from http.client import HTTPException
from urllib.parse import urlsplit

from pydantic import JsonValue
from slack_sdk import WebClient
from slack_sdk.errors import SlackApiError, SlackClientError
from slack_sdk.http_retry.builtin_handlers import RateLimitErrorRetryHandler
from slack_sdk.http_retry.request import HttpRequest
from slack_sdk.http_retry.response import HttpResponse
from slack_sdk.http_retry.state import RetryState
from slack_sdk.web import SlackResponse

from interlock.core.cancellation import get_current_stop_signal
from interlock.core.clock import SystemClock
from interlock.core.connections.endpoint import is_https_url
from interlock.core.errors import BadInput, ChatAway, InterlockError
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.http.ca_trust import get_bundle_tls_context
from interlock.core.http.outbound import OutboundClient, require_secure_url
from interlock.core.http.route_settings import RouteSettings
from interlock.core.messaging.chat_threads import Thread
from interlock.core.store import Store
from interlock.surfaces.slack.settings import RotationSettings, SlackSettings
from interlock.surfaces.slack.token_rotation import TokenRotation

MAX_RETRIES, MAX_WAIT_SECONDS = 5, 60
_TIMEOUT_SECONDS = 20
PAGE_SIZE, _MAX_PAGES = 200, 25
_ERROR_CODE_PATTERN = re.compile(r"[a-z_]+")
TRANSIENT_ERRORS = frozenset(
    {"fatal_error", "internal_error", "request_timeout", "service_unavailable", "ratelimited"}
)
_TOKEN_ERRORS = frozenset({"token_expired", "token_revoked", "invalid_auth"})
_RENEWAL_TIMEOUT_SECONDS = 8
"""Timeout for a token renewal. SQLite writers wait for a renewal and give up after ten seconds."""
_HINT_BY_ERROR = {
    "not_in_channel": "invite the app there: /invite @interlock",
    "channel_not_found": "invite the app there: /invite @interlock",
    "invalid_auth": "copy the token again: slack.bot_token is the Bot User OAuth Token, slack.app_token the app-level one",
    "not_authed": "set slack.bot_token",
    "token_revoked": "install the app again and copy its new token",
    "token_expired": "the app rotates its tokens: set slack.rotation (`interlock manual connect/slack`)",
    "invalid_refresh_token": "the refresh token was used or revoked: install the app again, and copy its new tokens to slack.bot_token and slack.rotation.refresh_token",
    "invalid_client_id": "copy slack.rotation.client_id again from the app's Basic Information",
    "bad_client_secret": "copy slack.rotation.client_secret again from the app's Basic Information",
    "account_inactive": "install the app again and copy its new token",
    "not_allowed_token_type": "slack.bot_token begins with xoxb-, slack.app_token with xapp-",
}
_SILENT_LOGGER = logging.getLogger("interlock.slack")
_SILENT_LOGGER.addHandler(logging.NullHandler())
_SILENT_LOGGER.propagate = False
"""The SDK logs what it sends; our own record says what happened."""


class NotPosted(BadInput):
    """Slack refused a call, so the call had no effect. `error` is Slack's error code, and `reason` its unredacted text."""

    def __init__(self, message: str, error: str, hint: str | None, reason: str = "") -> None:
        super().__init__(message, hint=hint)
        self.error = error
        self.reason = reason


class RateLimited(ChatAway):
    """Slack asks for a pause before the next call of this method."""

    retry_seconds = 30


class BoundedRetry(RateLimitErrorRetryHandler):
    """Retries a rate-limited call after the delay that Slack asks for, unless the delay exceeds
    `MAX_WAIT_SECONDS`.
    """

    def _can_retry(
        self,
        *,
        state: RetryState,
        request: HttpRequest,
        response: HttpResponse | None = None,
        error: Exception | None = None,
    ) -> bool:
        if not super()._can_retry(state=state, request=request, response=response, error=error):
            return False
        assert response is not None
        return _parse_retry_after_header(response) <= MAX_WAIT_SECONDS

    def prepare_for_next_attempt(
        self,
        *,
        state: RetryState,
        request: HttpRequest,
        response: HttpResponse | None = None,
        error: Exception | None = None,
    ) -> None:
        """Wait for the delay that Slack asks for, or until the work is stopped."""
        seconds = _parse_retry_after_header(response) if response else 1
        stop = get_current_stop_signal()
        if stop:
            stop.wait(seconds)
        else:
            time.sleep(seconds)
        state.next_attempt_requested = True
        state.increment_current_attempt()


def _parse_retry_after_header(response: HttpResponse) -> int:
    header_values = next(
        (value for name, value in response.headers.items() if name.lower() == "retry-after"), ["1"]
    )
    return int(header_values[0]) if header_values[0].isdecimal() else 1


class SlackApi:
    """Calls the Slack Web API as the app's bot. Thread-safe."""

    def __init__(self, settings: SlackSettings, store: Store | None = None) -> None:
        """Create the clients without sending anything.

        An expired token is renewed only if there is a `store` for the new tokens.

        Raises BadInput if the bot token is missing or the API URL is not HTTPS.
        """
        if settings.bot_token is None:
            raise BadInput(
                "slack.bot_token is not set",
                hint="`interlock manual connect/slack` leads from nothing to the first answer",
            )
        require_secure_url(settings.api_url)
        token = settings.bot_token.get_secret_value()
        self.retrying_client = _build_web_client(settings.api_url, token, MAX_RETRIES)
        self.no_retry_client = _build_web_client(settings.api_url, token, 0)
        """For what is not worth waiting for."""
        self._rotation = (
            TokenRotation(
                settings.rotation,
                store,
                SystemClock(),
                partial(_exchange_refresh_token, settings.api_url, settings.rotation),
            )
            if settings.rotation and store
            else None
        )

    def call_method(self, method: Callable[..., SlackResponse], **arguments: JsonValue) -> JsonView:
        """Call a Slack API method and return the response body.

        Raises NotPosted if Slack refused the call. Raises ChatAway if the outcome is unknown.
        """
        return _get_response_json(self._call_with_token_renewal(method, **arguments))

    def fetch_token_scopes(self) -> frozenset[str]:
        """Fetch the scopes of the bot token. Slack lists them in a header of every response."""
        headers = self._call_with_token_renewal(self.retrying_client.auth_test).headers
        header = next((value for name, value in headers.items() if name.lower() == "x-oauth-scopes"), "")
        return frozenset(scope.strip() for scope in str(header).split(",") if scope.strip())

    def download_file(self, url: str, max_bytes: int) -> bytes:
        """Download a file from Slack: https://docs.slack.dev/reference/objects/file-object#auth.

        Raises BadInput if the URL is not Slack's, so that the token is never sent elsewhere. Raises
        Unreachable if Slack does not return the file.
        """
        client = self._build_file_client(url, {"authorization": f"Bearer {self.retrying_client.token}"})
        return client.get(url, max_bytes=max_bytes)

    def upload_file(self, thread: Thread, name: str, content: bytes) -> str:
        """Share a file in a thread, and return its id: https://docs.slack.dev/messaging/working-with-files."""
        client = self.retrying_client
        upload = self.call_method(client.files_getUploadURLExternal, filename=name, length=len(content))
        url = upload.get_text("upload_url")
        self._build_file_client(url, {}).post(url, content, content_type="application/octet-stream")
        files: JsonValue = [{"id": upload.get_text("file_id"), "title": name}]
        self.call_method(
            client.files_completeUploadExternal, files=files, channel_id=thread.channel, thread_ts=thread.root
        )
        return upload.get_text("file_id")

    def _build_file_client(self, url: str, headers: dict[str, str]) -> OutboundClient:
        api_url, file_url = urlsplit(self.retrying_client.base_url), urlsplit(url)
        if file_url.scheme != api_url.scheme or file_url.netloc not in (
            api_url.netloc,
            f"files.{api_url.netloc}",
        ):
            raise BadInput("the file is not hosted by Slack")
        route = (
            RouteSettings.model_validate({"proxy": self.retrying_client.proxy})
            if self.retrying_client.proxy
            else None
        )
        return OutboundClient(headers=headers, max_attempts=2, route=route)

    def _call_with_token_renewal(
        self, method: Callable[..., SlackResponse], **arguments: JsonValue
    ) -> SlackResponse:
        for _ in range(2):  # the stored token may have expired too
            token = str(self.retrying_client.token)
            try:
                return _call_and_translate_errors(method, **arguments)
            except NotPosted as refusal:
                if self._rotation is None or refusal.error not in _TOKEN_ERRORS or "app_token" in arguments:
                    raise
                if not (
                    token := self._rotation.get_replacement_token(
                        token, expired=refusal.error == "token_expired"
                    )
                ):
                    raise
                self.retrying_client.token = self.no_retry_client.token = token
        return _call_and_translate_errors(method, **arguments)

    def iter_paginated_items(
        self,
        method: Callable[..., SlackResponse],
        key: str,
        max_pages: int = _MAX_PAGES,
        /,
        **arguments: JsonValue,
    ) -> Iterator[JsonValue]:
        """Yield the items under `key` from every page of a paginated method.

        Raises BadInput if there are more than `max_pages` pages.
        """
        cursor = ""
        for _ in range(max_pages):
            page = self.call_method(
                method, limit=PAGE_SIZE, **arguments, **({"cursor": cursor} if cursor else {})
            )
            page_items = page.raw.get(key)
            yield from page_items if isinstance(page_items, list) else []
            cursor = page.get_text("response_metadata", "next_cursor")
            if not cursor:
                return
        raise BadInput(f"Slack lists more than {PAGE_SIZE * max_pages} {key}")


def _call_and_translate_errors(method: Callable[..., SlackResponse], **arguments: JsonValue) -> SlackResponse:
    try:
        return method(**arguments)
    except SlackApiError as error:
        raise _translate_slack_error(error) from None
    except (SlackClientError, OSError, HTTPException, ValueError) as error:
        raise ChatAway(
            f"Slack did not answer: {type(error).__name__}", hint="see `interlock doctor`"
        ) from None


def _exchange_refresh_token(url: str, rotation_settings: RotationSettings, refresh_token: str) -> JsonView:
    """Exchange a refresh token for new tokens.

    If the response is lost, retry at once, within Slack's grace period.
    """
    client = _build_web_client(url, "", 0)
    client.timeout = _RENEWAL_TIMEOUT_SECONDS
    exchange = partial(
        _call_and_translate_errors,
        client.oauth_v2_access,
        client_id=rotation_settings.client_id,
        client_secret=rotation_settings.client_secret.get_secret_value(),
        grant_type="refresh_token",
        refresh_token=refresh_token,
    )
    try:
        return _get_response_json(exchange())
    except ChatAway:
        return _get_response_json(exchange())


def _build_web_client(url: str, token: str, retries: int) -> WebClient:
    handlers = [BoundedRetry(max_retry_count=retries)] if retries else []
    client = WebClient(
        token=token,
        base_url=url,
        ssl=get_bundle_tls_context() if is_https_url(url) else None,
        timeout=_TIMEOUT_SECONDS,
        retry_handlers=handlers,  # type: ignore[arg-type]
        logger=_SILENT_LOGGER,
    )
    if urlsplit(url).hostname in ("127.0.0.1", "localhost", "::1"):
        client.proxy = None  # the SDK reads a proxy from the environment and ignores NO_PROXY
    return client


def _get_response_json(response: SlackResponse) -> JsonView:
    return view_json(response.data)


def _translate_slack_error(error: SlackApiError) -> InterlockError:
    body = error.response.data if isinstance(error.response, SlackResponse) else None
    error_code = str(body.get("error")) if isinstance(body, dict) else ""
    if error_code == "ratelimited":
        return RateLimited("Slack did not take it: ratelimited")
    if not _ERROR_CODE_PATTERN.fullmatch(error_code) or error_code in TRANSIENT_ERRORS:
        return ChatAway(
            f"Slack did not take it: {error_code if _ERROR_CODE_PATTERN.fullmatch(error_code) else 'no answer of its own'}"
        )
    hint = _HINT_BY_ERROR.get(error_code)
    if error_code == "missing_scope" and isinstance(body, dict):
        hint = (
            f"add the scope {body.get('needed')} (interlock slack manifest has all) and install the app again"
        )
    reason = "; ".join(view_json(body).get_string_list("response_metadata", "messages"))
    return NotPosted(f"Slack refused it: {error_code}", error_code, hint, reason)
