"""Remembers who the bot is, so that a replica that starts while Slack's API is away still stores events."""

from __future__ import annotations

from contextlib import suppress
from hashlib import sha256

from pydantic import JsonValue

from interlock.core.errors import ChatAway, StoreFailed
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.store import Store, key_value
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.settings import SlackSettings

_IDENTITY_FIELDS = ("user_id", "user", "team_id", "team")
_RECHECK_TIMEOUT_SECONDS = 2
"""Events are refused until the bot is known, so a silent Slack is not waited for."""


def identify_bot(settings: SlackSettings, store: Store) -> JsonView:
    """Ask Slack whose token this is. While Slack is away, return its last answer for the same token.

    Raises BadInput if the token is missing or refused, and ChatAway if Slack has never answered.
    """
    api = SlackApi(settings, store)
    token_digest = sha256(f"{settings.api_url} {api.retrying_client.token}".encode()).hexdigest()
    row_name = f"slack.bot.{token_digest[:32]}"
    known_identity: JsonValue = None
    with suppress(StoreFailed):
        known_identity = key_value.read_stored_value(store, row_name)
    api.no_retry_client.timeout = _RECHECK_TIMEOUT_SECONDS
    try:
        response = api.call_method((api.no_retry_client if known_identity else api.retrying_client).auth_test)
    except ChatAway:
        if not known_identity:
            raise
        return view_json(known_identity)
    identity: JsonValue = {name: response.get_text(name) for name in _IDENTITY_FIELDS}
    if identity != known_identity:
        with suppress(StoreFailed):
            key_value.write_stored_value(store, row_name, identity)
    return view_json(identity)
