"""What Slack refuses: by its documents (block kit reference, methods, app manifest) and by the models of slack_sdk."""

from __future__ import annotations

import json
import re
from typing import Any

from slack_sdk.errors import SlackObjectFormationError
from slack_sdk.models.blocks import Block

MOST_BLOCKS = 50
MOST_TEXT = 40_000
MOST_BLOCK_TEXT = 13_200
"""Not documented; measured by others at 13,172 to 13,297 characters (slackapi/bolt-js#2509)."""
BLOCK_COST = 125
"""One divider lowered the measured limit by this much."""
BOT_SCOPES = {
    "auth.test": (),
    "chat.postMessage": ("chat:write",),
    "chat.postEphemeral": ("chat:write",),
    "chat.update": ("chat:write",),
    "chat.delete": ("chat:write",),
    "conversations.info": ("{kind}:read",),
    "conversations.members": ("{kind}:read",),
    "conversations.replies": ("{kind}:history",),
    "conversations.history": ("{kind}:history",),
    "conversations.open": ("im:write",),
    "files.getUploadURLExternal": ("files:write",),
    "files.completeUploadExternal": ("files:write",),
    "users.conversations": ("channels:read",),
    "users.info": ("users:read",),
    "users.list": ("users:read",),
    "users.lookupByEmail": ("users:read.email",),
}
EVENT_SCOPES = {
    "app_mention": "app_mentions:read",
    "message.channels": "channels:history",
    "message.groups": "groups:history",
    "message.im": "im:history",
    "message.mpim": "mpim:history",
}
ARGUMENTS = {
    "auth.test": set(),
    "apps.connections.open": set(),
    "chat.postMessage": {
        "channel", "text", "blocks", "thread_ts", "metadata", "unfurl_links", "unfurl_media", "mrkdwn", "parse",
        "link_names", "reply_broadcast",
    },
    "chat.postEphemeral": {"channel", "user", "text", "blocks", "thread_ts", "parse", "link_names"},
    "chat.update": {"channel", "ts", "text", "blocks", "metadata", "parse", "link_names"},
    "chat.delete": {"channel", "ts"},
    "conversations.info": {"channel", "include_num_members"},
    "conversations.members": {"channel", "cursor", "limit"},
    "conversations.replies": {"channel", "ts", "cursor", "limit", "oldest", "latest", "inclusive", "include_all_metadata"},
    "conversations.history": {"channel", "cursor", "limit", "oldest", "latest", "inclusive", "include_all_metadata"},
    "conversations.open": {"users", "return_im"},
    "files.getUploadURLExternal": {"filename", "length", "snippet_type", "alt_txt"},
    "files.completeUploadExternal": {"files", "channel_id", "thread_ts", "initial_comment"},
    "users.conversations": {"cursor", "limit", "types", "exclude_archived", "user"},
    "users.info": {"user"},
    "users.list": {"cursor", "limit"},
    "users.lookupByEmail": {"email"},
}  # fmt: skip
_TEXTS = {"text", "value"}


class Refusal(Exception):
    """`error` is Slack's word for it; `more` goes beside it."""

    def __init__(self, error: str, *messages: str, **more: Any) -> None:
        super().__init__(error)
        self.answer = {"ok": False, "error": error, "response_metadata": {"messages": list(messages)}, **more}


def checked_blocks(given: Any) -> list[dict[str, Any]]:
    """The blocks of a message, as Slack takes them."""
    blocks = json.loads(given) if isinstance(given, str) else given or []
    if not isinstance(blocks, list):
        raise Refusal("invalid_blocks_format")
    if len(blocks) > MOST_BLOCKS:
        raise Refusal("invalid_blocks", f"no more than {MOST_BLOCKS} items allowed")
    for number, block in enumerate(blocks):
        _check_block(number, block)
    ids = [block["block_id"] for block in blocks if "block_id" in block]
    if len(ids) != len(set(ids)):
        raise Refusal("invalid_blocks", "block_id is not unique")
    if len("".join(texts_of(blocks))) + BLOCK_COST * (len(blocks) - 1) > MOST_BLOCK_TEXT:
        raise Refusal("msg_blocks_too_long")
    return blocks


def _check_block(number: int, block: Any) -> None:
    try:
        read = Block.parse(block) if isinstance(block, dict) else None
        known = read.to_dict() if read else None
    except (SlackObjectFormationError, TypeError, KeyError, AttributeError) as error:
        raise Refusal("invalid_blocks", f"{error} [json-pointer:/blocks/{number}]") from None
    if known is None:
        raise Refusal("invalid_blocks", f"unsupported type [json-pointer:/blocks/{number}]")
    if any(not text for text in texts_of([block])):
        raise Refusal("invalid_blocks", f"must be more than 0 characters [json-pointer:/blocks/{number}]")
    extra = _unknown(block, known)
    if extra:
        raise Refusal(
            "invalid_blocks", f"invalid additional property: {extra} [json-pointer:/blocks/{number}]"
        )
    buttons = [element["action_id"] for element in block.get("elements", []) if "action_id" in element]
    if len(buttons) != len(set(buttons)):
        raise Refusal("invalid_blocks", f"action_id is not unique [json-pointer:/blocks/{number}]")


def _unknown(given: Any, known: Any) -> str:
    """The first field that slack_sdk's models do not know."""
    if isinstance(given, dict) and isinstance(known, dict):
        for key, value in given.items():
            if key not in known:
                return str(key)
            if inner := _unknown(value, known[key]):
                return inner
    if isinstance(given, list) and isinstance(known, list):
        return next((found for pair in zip(given, known, strict=True) if (found := _unknown(*pair))), "")
    return ""


def texts_of(part: Any) -> list[str]:
    """Every text that a person reads, in order."""
    if isinstance(part, list):
        return [text for each in part for text in texts_of(each)]
    if not isinstance(part, dict):
        return []
    own = [part["text"]] if isinstance(part.get("text"), str) else []
    return own + [
        text for key, value in part.items() if key not in _TEXTS or not own for text in texts_of(value)
    ]


def checked_metadata(given: Any) -> dict[str, Any] | None:
    """The metadata of a message."""
    metadata = json.loads(given) if isinstance(given, str) else given
    if metadata is None:
        return None
    if not isinstance(metadata, dict) or set(metadata) != {"event_type", "event_payload"}:
        raise Refusal("invalid_metadata_format")
    if not isinstance(metadata["event_payload"], dict):
        raise Refusal("invalid_metadata_format")
    return metadata


_SCHEMA: dict[str, Any] = {
    "display_information": {"name": 35, "description": 140, "long_description": 4000, "background_color": 7},
    "features": {
        "app_home": {
            "home_tab_enabled": bool, "messages_tab_enabled": bool, "messages_tab_read_only_enabled": bool,
        },
        "bot_user": {"display_name": 80, "always_online": bool},
        "shortcuts": [{"name": 24, "type": 7, "callback_id": 255, "description": 150}],
        "slash_commands": [{"command": 32, "description": 2000, "usage_hint": 1000, "should_escape": bool, "url": 3000}],
    },
    "oauth_config": {"scopes": {"bot": [100]}},
    "settings": {
        "event_subscriptions": {"bot_events": [100], "request_url": 3000},
        "interactivity": {"is_enabled": bool, "request_url": 3000},
        "org_deploy_enabled": bool, "socket_mode_enabled": bool, "token_rotation_enabled": bool,
    },
}  # fmt: skip


def checked_manifest(manifest: dict[str, Any]) -> dict[str, Any]:
    """A manifest as the page "From a manifest" takes it: known keys, lengths, and scopes for every event."""
    _check_shape("", manifest, _SCHEMA)
    if not manifest.get("display_information", {}).get("name"):
        raise Refusal("invalid_manifest", "display_information.name is required")
    scopes = manifest["oauth_config"]["scopes"]["bot"]
    settings = manifest["settings"]
    for event in settings["event_subscriptions"]["bot_events"]:
        if EVENT_SCOPES[event] not in scopes:
            raise Refusal("invalid_manifest", f"{event} requires the scope {EVENT_SCOPES[event]}")
    if manifest["features"].get("slash_commands") and "commands" not in scopes:
        raise Refusal("invalid_manifest", "slash commands require the scope commands")
    if not settings.get("socket_mode_enabled") and not settings["event_subscriptions"].get("request_url"):
        raise Refusal("invalid_manifest", "event subscription requires a request URL or Socket Mode")
    return manifest


def _check_shape(place: str, given: Any, rule: Any) -> None:
    if isinstance(rule, dict):
        for key, value in given.items():
            if key not in rule:
                raise Refusal("invalid_manifest", f"{place}.{key} is no property")
            _check_shape(f"{place}.{key}", value, rule[key])
    elif isinstance(rule, list):
        for value in given:
            _check_shape(place, value, rule[0])
    elif rule is bool:
        if not isinstance(given, bool):
            raise Refusal("invalid_manifest", f"{place} is no boolean")
    elif not isinstance(given, str) or not 0 < len(given) <= rule:
        raise Refusal("invalid_manifest", f"{place} is longer than {rule} characters or no text")


_CALL = re.compile(r"<(@[UW]\w+|!\w+(?:\^\w+)?)(?:\|[^>]*)?>")
_LINK = re.compile(r"<((?:https?|mailto):[^|>]+)(?:\|[^>]*)?>")
_BARE = re.compile(r"https?://[^\s<>]+")


def called(message: dict[str, Any]) -> list[str]:
    """Whom a message calls: `@U1`, `!channel`. With `link_names` or `parse=full` plain names count as well."""
    texts = [*_marked_up(message.get("blocks") or []), message.get("text", "")]
    names = [each for text in texts for each in _CALL.findall(text)]
    if message.get("link_names") or message.get("parse") == "full":
        names += [each for text in texts for each in re.findall(r"@(?:here|channel|everyone)\b", text)]
    return names


def links(message: dict[str, Any]) -> list[str]:
    """What a reader can open from a message: marked links, and bare ones where Slack may look for them."""
    opened: list[str] = []
    for text in _marked_up(message.get("blocks") or []):
        opened += _LINK.findall(text)
    for text in _marked_up(message.get("blocks") or [], verbatim=False):
        opened += _BARE.findall(text)
    return opened


def _marked_up(part: Any, *, verbatim: bool | None = None) -> list[str]:
    if isinstance(part, list):
        return [text for each in part for text in _marked_up(each, verbatim=verbatim)]
    if not isinstance(part, dict):
        return []
    fits = part.get("type") == "mrkdwn" and (verbatim is None or bool(part.get("verbatim")) == verbatim)
    own = [part["text"]] if fits else []
    return own + [text for value in part.values() for text in _marked_up(value, verbatim=verbatim)]


def _show_control(element: dict[str, Any]) -> str:
    if element["type"] == "static_select":
        return f"<{element['placeholder']['text']}: {', '.join(texts_of(element['options']))}>"
    return f"[{element['text']['text']}]"


def shown(message: dict[str, Any]) -> str:
    """A message as a person reads it; buttons in brackets on a line of their own."""
    lines: list[str] = []
    for block in message.get("blocks") or [{"type": "section", "text": {"text": message.get("text", "")}}]:
        if block["type"] == "actions":
            lines.append(" ".join(map(_show_control, block["elements"])))
        elif block["type"] == "rich_text":
            lines += [line for part in block["elements"] for line in "".join(texts_of([part])).split("\n")]
        else:
            lines += "\n".join(texts_of([block])).split("\n")
    text = "\n".join(lines).lstrip("\n")  # A mention has a block of its own, without text.
    text = re.sub(r"<[^|>]+\|([^>]+)>", r"\1", text)
    return text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
