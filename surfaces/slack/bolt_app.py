"""Receives Slack payloads over HTTP. Bolt verifies the signature and answers Slack's own verification requests.

Socket Mode needs neither, so its subprocess does not load this module.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

from slack_bolt.async_app import AsyncApp
from slack_bolt.authorization import AuthorizeResult
from slack_bolt.response import BoltResponse
from slack_sdk.web.async_client import AsyncWebClient

from interlock.core.messaging.inbox import Inbox
from interlock.core.redaction import Redactor
from interlock.surfaces.slack.event_intake import SILENT_LOGGER, build_inbox_writer
from interlock.surfaces.slack.settings import SlackSettings


def build_bolt_app(
    settings: SlackSettings,
    inbox: Inbox,
    redactor: Redactor,
    bot_user_id: str,
    on_delivery: Callable[[], None],
) -> AsyncApp:
    """Build the Bolt app that stores Slack payloads in the inbox.

    It calls `on_delivery` when a new delivery is stored.
    """

    writer = build_inbox_writer(
        inbox, redactor, bot_user_id, on_delivery, settings.get_triage_apps_by_channel()
    )

    async def store_and_acknowledge_payload(
        body: dict[str, Any], next: Callable[[], Awaitable[None]]
    ) -> BoltResponse:
        return BoltResponse(status=200 if await writer.accept_payload(body) else 503, body="")

    async def authorize_without_token(enterprise_id: str | None, team_id: str | None) -> AuthorizeResult:
        """Authorize an event without a token, because Bolt only stores events.

        With a token, Bolt would call Slack first and would drop events once the token expired.
        """
        return AuthorizeResult(enterprise_id=enterprise_id, team_id=team_id, bot_user_id=bot_user_id)

    secret = (
        settings.signing_secret.get_secret_value() if settings.signing_secret else "unused in Socket Mode"
    )
    client = AsyncWebClient(base_url=settings.api_url, logger=SILENT_LOGGER)
    app = AsyncApp(
        name="interlock",  # without a name, Bolt inspects the stack, which resolves the path of every loaded module
        client=client,
        authorize=authorize_without_token,
        signing_secret=secret,
        logger=SILENT_LOGGER,
    )
    app.middleware(store_and_acknowledge_payload)
    return app
