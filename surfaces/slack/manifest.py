"""Builds the Slack app manifest that a workspace admin pastes into Slack.

The manifest lists only the scopes and events that Interlock uses. See
https://docs.slack.dev/reference/app-manifest
"""

from __future__ import annotations

import json
from urllib.parse import quote

from pydantic import JsonValue

from interlock.surfaces.slack.deliveries import VIA_TRIAGE

SCOPES = {
    "app_mentions:read": "hear who calls @interlock",
    "channels:history": "read a thread, and find out after a crash whether something was said",
    "channels:read": "see whether a channel is shared, and who reads along",
    "chat:write": "answer",
    "commands": "/interlock and the message shortcut",
    "files:read": "read snippets and text files",
    "files:write": "attach a table as a CSV file",
    "groups:history": "the same in private channels",
    "groups:read": "the same in private channels",
    "im:history": "direct messages",
    "im:read": "direct messages",
    "im:write": "answer somebody alone",
    "metadata.message:read": "know our own messages again after a crash",
    "mpim:history": "go on in a group message",
    "mpim:read": "answer in a group message",
    "users:read": "tell members from guests, bots and strangers",
    "users:read.email": "know people by their e-mail address",
}
OPTIONAL_SCOPES = frozenset({"files:read", "files:write", "mpim:history", "mpim:read"})
"""Scopes that the app can work without. If one is missing, the app reports what it could not do."""
EVENTS = ("app_mention", "message.channels", "message.groups", "message.im", "message.mpim")
SLASH_COMMAND = "/interlock"
EVENTS_PATH = "/slack/events"


def build_create_app_link() -> str:
    """Return the address of Slack's form for a new app, with the manifest filled in."""
    manifest = json.dumps(build_app_manifest(), separators=(",", ":"))
    return f"https://api.slack.com/apps?new_app=1&manifest_json={quote(manifest, safe='')}"


def build_app_manifest(url: str = "") -> dict[str, JsonValue]:
    """Build the Slack app manifest.

    With `url`, Slack sends events over HTTP to the service at that URL. Without it, the app uses Socket Mode.
    """
    events_url = f"{url.rstrip('/')}{EVENTS_PATH}" if url else ""
    request_url_field: dict[str, JsonValue] = {"request_url": events_url} if url else {}
    command: dict[str, JsonValue] = {
        "command": SLASH_COMMAND,
        "description": "Ask why something is broken",
        "usage_hint": "why does checkout fail?",
        "should_escape": True,
    }
    shortcut: dict[str, JsonValue] = {
        "name": "Triage this",
        "type": "message",
        "callback_id": VIA_TRIAGE,
        "description": "Say what is behind a message or an alert",
    }
    return {
        "display_information": {
            "name": "Interlock",
            "description": "Says why something is broken. It looks at everything and moves nothing without a signature.",
        },
        "features": {
            "app_home": {
                "home_tab_enabled": False,
                "messages_tab_enabled": True,
                "messages_tab_read_only_enabled": False,
            },
            "bot_user": {"display_name": "interlock", "always_online": True},
            "shortcuts": [shortcut],
            "slash_commands": [{**command, **({"url": events_url} if url else {})}],
        },
        "oauth_config": {"scopes": {"bot": [*SCOPES]}},
        "settings": {
            "event_subscriptions": {**request_url_field, "bot_events": [*EVENTS]},
            "interactivity": {"is_enabled": True, **request_url_field},
            "org_deploy_enabled": False,
            "socket_mode_enabled": not url,
            "token_rotation_enabled": False,
        },
    }
