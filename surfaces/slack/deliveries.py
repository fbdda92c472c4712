"""Converts Slack payloads to deliveries, the work items in the inbox: questions or button presses.

All other payloads are ignored. Secrets are redacted from the text here, before it is stored anywhere.

A slash command is posted with its answer, or answered directly if the channel cannot be read.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from hashlib import sha256

from pydantic import JsonValue

from interlock.agent.changes.offers.runbook_update import (
    RUNBOOK_CORRECTION_QUESTION,
    format_runbook_update_question,
)
from interlock.agent.intake.interruptions import is_stop_request
from interlock.core.formats.json_view import JsonView
from interlock.core.messaging import unread_messages
from interlock.core.messaging.inbox import NewDelivery
from interlock.core.redaction import Redactor
from interlock.core.redaction.marker_numbers import PERSONAL_MARKER_PATTERN
from interlock.surfaces.command_output import format_hand_over_question
from interlock.surfaces.slack.content import (
    Piece,
    extract_message_pieces,
    extract_question_attachments,
    is_posted_by_app,
)
from interlock.surfaces.slack.markup import UserMessage, parse_user_message

QUESTION_KIND = unread_messages.QUESTION_KIND
STOP_KIND = unread_messages.STOP_KIND
PRESS_KIND = unread_messages.PRESS_KIND
APP_MESSAGE_KIND = "slack.app_message"
"""A message that another app sent to the bot. It has no text, and it asks, stops and holds nothing."""
REWRITE_KIND = "slack.rewrite"
"""The edit or deletion of a message, for its stored question. It waits in the thread's lane for that turn."""
AGAIN_ACTION = "request_again"
END_NOW_ACTION = "end_now"
KEEP_ACTION = "keep_change"
RELEASE_ACTION = "release_hold"
WITHDRAW_ACTION_PREFIX = "withdraw_"
OFFER_ACTION_PREFIX, UNDO_ACTION = "offer_", "undo"
"""Action ids of the buttons that request a change: a change that an answer suggests (followed by its index),
and the undo of a change.
"""
MENU_ACTION, MENU_VALUE_SEPARATOR = "more", "|"
"""The menu holds the buttons that do not fit. An option's value is the button's action id and its value."""
RUNBOOK_ACTION = "runbook"
"""The action id of the button that asks for a runbook's correction, and the `via` value of its question."""
CORRECTION_ACTION = "correct_runbook"
"""The action id of the same button below an answer that found a runbook outdated."""
SHOW_OUTPUT_ACTION = "show_output"
HAND_OVER_ACTION = "hand_over_output"
"""The action id of the button that gives a command's output to the model, and the `via` value of its question."""
MAX_QUESTION_LENGTH = 20_000
VIA_TRIAGE = "triage"
"""The callback id of the message shortcut, and the `via` value of its question."""
VIA_ALERT, VIA_REPLY = "alert", "reply"
"""The `via` values for another app's post, and for a thread reply that does not mention the bot."""
TYPED_VIAS = ("mention", "direct", VIA_REPLY)
TriagedApps = Mapping[str, Sequence[str]]
_HUMAN_SUBTYPES = frozenset({"", "file_share", "thread_broadcast", "me_message"})
_APP_SUBTYPES = frozenset({"", "bot_message"})
_ALERT_HEAD_START = timedelta(minutes=10)
_ALERTS_LANE = "slack:alerts"
"""The inbox lane that all posts of other apps share.

Posts are triaged one at a time, so that the triage budget is respected and a worker stays free for people's
questions.
"""


def format_thread_lane(channel: object, root: object) -> str:
    return f"slack:{channel}:{root}"


def format_request_lane(channel: object, button_value: str) -> str:
    return f"slack:requests:{channel}:{button_value}"


def format_alert_post_key(channel: str, ts: str) -> str:
    return f"slack:{channel}:{ts}:{VIA_ALERT}"


def parse_slack_payload(
    payload: Mapping[str, JsonValue],
    bot_user_id: str,
    redact: Callable[[str], str],
    triaged_apps: TriagedApps | None = None,
) -> NewDelivery | None:
    """Convert a Slack payload to a delivery. Return None if the payload needs no action.

    `payload` is an event, a button press, a shortcut or a slash command, as Slack sends it. `redact` removes
    secrets. `triaged_apps` lists, by channel, the apps whose posts are triaged.
    """
    payload_view = JsonView(payload)
    if payload_view.get_text("type") == "event_callback":
        event = payload_view.get_child("event")
        if event.get_text("subtype") == "message_changed":
            return _parse_message_change(event, bot_user_id, redact)
        if is_posted_by_app(event):
            return _parse_app_post(payload_view, bot_user_id, redact, triaged_apps or {})
        return _parse_user_message_event(event, bot_user_id, redact)
    if payload_view.get_text("type") == "block_actions":
        return _parse_button_press(payload_view, redact)
    if (
        payload_view.get_text("type") == "message_action"
        and payload_view.get_text("callback_id") == VIA_TRIAGE
    ):
        return _parse_triage_shortcut(payload_view, redact)
    return _parse_slash_command(payload_view, redact) if payload_view.get_text("command") else None


def _parse_message_change(
    event: JsonView, bot_user_id: str, redact: Callable[[str], str]
) -> NewDelivery | None:
    """Accept only a person's new text. Slack also reports a link's preview as a change."""
    message = event.get_child("message")
    text = message.get_text("text")
    is_edited = message.get_text("edited", "ts") and text != event.get_text("previous_message", "text")
    if not is_edited or is_posted_by_app(message):
        return None
    return _parse_message_version(event, message, bot_user_id, redact)


def parse_question_rewrite(
    payload: Mapping[str, JsonValue], bot_user_id: str, redact: Callable[[str], str]
) -> NewDelivery | None:
    """A question that is none any more counts as deleted. Slack turns a thread's first message into a tombstone."""
    event = JsonView(payload).get_child("event")
    old_version = _parse_message_version(event, event.get_child("previous_message"), bot_user_id, redact)
    if old_version is None:
        return None
    new_version = _parse_message_version(event, event.get_child("message"), bot_user_id, redact)
    new_text = new_version.body["text"] if new_version else ""
    if new_text == old_version.body["text"]:
        return None
    body = {name: old_version.body[name] for name in ("channel", "root", "user", "text")}
    key = f"slack:{body['channel']}:{event.get_text('previous_message', 'ts')}"
    body |= {"new_text": new_text, "question_key": key}
    lane = format_thread_lane(body["channel"], body["root"])
    return NewDelivery(f"{key}:rewrite:{event.get_text('ts')}", REWRITE_KIND, body, lane)


def _parse_message_version(
    event: JsonView, message: JsonView, bot_user_id: str, redact: Callable[[str], str]
) -> NewDelivery | None:
    text = message.get_text("text")
    message_event = {
        **message.raw,
        "type": "app_mention" if f"<@{bot_user_id}" in text else "message",
        "channel": event.get_text("channel"),
        "channel_type": event.get_text("channel_type"),
    }
    return _parse_user_message_event(JsonView(message_event), bot_user_id, redact)


def _parse_user_message_event(
    event: JsonView, bot_user_id: str, redact: Callable[[str], str]
) -> NewDelivery | None:
    user, text = event.get_text("user"), event.get_text("text")
    if event.get_text("subtype") not in _HUMAN_SUBTYPES or not user or user == bot_user_id:
        return None
    is_direct = event.get_text("channel_type") == "im"
    is_thread_reply = event.get_text("type") == "message" and not is_direct
    # Slack sends a mention twice: as a mention event and as a channel message.
    if is_thread_reply and (f"<@{bot_user_id}" in text or not event.get_text("thread_ts")):
        return None
    parsed_text = parse_user_message(text, bot_user_id)
    if is_thread_reply:
        via = VIA_REPLY
    elif is_direct:
        via = "direct"
    else:
        via = "mention"
    channel = event.get_text("channel")
    body = _build_question_body(
        channel,
        event,
        user,
        redact(parsed_text.typed_text),
        via,
        _redact_and_serialize_pieces(extract_question_attachments(event, parsed_text), redact),
    )
    body |= _collect_typed_values(parsed_text, redact)
    if is_thread_reply and parsed_text.mentions_others:
        body["mentions_others"] = True
        body["text"] = f"[mentions a colleague] {body['text']}"  # The text has lost a leading mention.
    # Slack may send an event again under a new id, so the message itself is the key.
    key = f"slack:{channel}:{event.get_text('ts')}{f':{VIA_REPLY}' if is_thread_reply else ''}"
    if edit_ts := event.get_text("edited", "ts"):
        body["edits"] = {"key": key, "message": body["message"]}
        body["message"] = edit_ts  # An edit counts as the thread's newest reply.
        key = f"{key}:edit:{edit_ts}"
    return _build_typed_delivery(key, body, format_thread_lane(channel, body["root"]))


def _build_typed_delivery(key: str, body: Mapping[str, JsonValue], lane: str = "") -> NewDelivery:
    if is_stop_request(str(body["text"])) and not body.get("mentions_others"):
        return NewDelivery(key, STOP_KIND, body, f"{lane or key}:stop")
    return NewDelivery(key, QUESTION_KIND, body, lane, asker=str(body["user"]))


def _parse_app_post(
    payload: JsonView, bot_user_id: str, redact: Callable[[str], str], triaged_apps: TriagedApps
) -> NewDelivery | None:
    """Convert another app's post to a delivery, if the channel triages it or if it addresses the bot."""
    post = payload.get_child("event")
    channel, app = post.get_text("channel"), post.get_text("app_id") or post.get_text("bot_profile", "app_id")
    app_names = {
        "*",
        app,
        post.get_text("bot_id"),
        post.get_text("username"),
        post.get_text("bot_profile", "name"),
    } - {""}
    is_own_post = post.get_text("user") == bot_user_id or (app and app == payload.get_text("api_app_id"))
    if is_own_post:
        return None
    if post.get_text("thread_ts") or app_names.isdisjoint(triaged_apps.get(channel, ())):
        return _parse_app_message(post, bot_user_id)
    if post.get_text("type") != "message" or post.get_text("subtype") not in _APP_SUBTYPES:
        return None
    body = _build_question_body(
        channel,
        post,
        "",
        "",
        VIA_ALERT,
        _redact_and_serialize_pieces(extract_message_pieces(post, "message"), redact),
    )
    key = format_alert_post_key(channel, post.get_text("ts"))
    return NewDelivery(key, QUESTION_KIND, body, _ALERTS_LANE, head_start=_ALERT_HEAD_START)


def _parse_app_message(post: JsonView, bot_user_id: str) -> NewDelivery | None:
    is_mention = post.get_text("type") == "app_mention" or f"<@{bot_user_id}" in post.get_text("text")
    if not is_mention and post.get_text("channel_type") != "im":
        return None
    channel = post.get_text("channel")
    body = _build_question_body(channel, post, post.get_text("user"), text="", via="app", attachments=[])
    body["bot_id"] = post.get_text("bot_id")
    return NewDelivery(f"slack:{channel}:{post.get_text('ts')}:app", APP_MESSAGE_KIND, body)


def _parse_triage_shortcut(payload: JsonView, redact: Callable[[str], str]) -> NewDelivery:
    source_message, channel = payload.get_child("message"), payload.get_text("channel", "id")
    pieces = _redact_and_serialize_pieces(extract_message_pieces(source_message, "message"), redact)
    body = _build_question_body(
        channel, source_message, payload.get_text("user", "id"), "", VIA_TRIAGE, pieces
    )
    return NewDelivery(
        f"slack:{payload.get_text('trigger_id')}",
        QUESTION_KIND,
        body,
        format_thread_lane(channel, body["root"]),
        asker=str(body["user"]),
    )


def _parse_slash_command(payload: JsonView, redact: Callable[[str], str]) -> NewDelivery:
    parsed_text, empty_message = parse_user_message(payload.get_text("text"), ""), JsonView({})
    pieces = _redact_and_serialize_pieces(extract_question_attachments(empty_message, parsed_text), redact)
    body = _build_question_body(
        payload.get_text("channel_id"),
        empty_message,
        payload.get_text("user_id"),
        redact(parsed_text.typed_text),
        "command",
        pieces,
    )
    body |= _collect_typed_values(parsed_text, redact)
    return _build_typed_delivery(f"slack:{payload.get_text('trigger_id')}", body)


def _collect_typed_values(message: UserMessage, redact: Callable[[str], str]) -> dict[str, JsonValue]:
    """Return the field with the addresses and IBANs behind the message's markers. The inbox clears it when done."""
    text = "\n".join([message.typed_text, *message.pasted_texts])[:MAX_QUESTION_LENGTH]
    markers = set(PERSONAL_MARKER_PATTERN.findall(redact(text)))
    if not markers:
        return {}
    values = dict.fromkeys(value for _, value in Redactor().iter_personal_values(text))
    return {"typed_values": [value for value in values if redact(value) in markers]}


def _parse_button_press(payload: JsonView, redact: Callable[[str], str]) -> NewDelivery | None:
    action = next(iter(payload.get_children("actions")), None)
    if action is None:
        return None
    action_id, value = action.get_text("action_id"), action.get_text("value")
    if action_id == MENU_ACTION:
        action_id, _, value = action.get_text("selected_option", "value").partition(MENU_VALUE_SEPARATOR)
    if not value:
        return None
    container = payload.get_child("container")
    body: dict[str, JsonValue] = {
        "channel": payload.get_text("channel", "id") or container.get_text("channel_id"),
        "root": container.get_text("thread_ts"),  # empty if the message has no replies
        "message": container.get_text("message_ts"),
        "user": payload.get_text("user", "id"),
        "action": action_id,
        "value": redact(value) if action.get_text("type") == "plain_text_input" else value,
    }
    # A press has no id. The key is a hash of its content, so a replayed payload counts as the same press.
    press_digest = sha256(repr([*body.values(), action.get_text("action_ts")]).encode()).hexdigest()
    body["label"] = action.get_text("text", "text") or action.get_text("selected_option", "text", "text")
    if question_fields := _build_button_question(action_id, value):
        root = body["root"] or body["message"]
        body |= {"root": root, **question_fields}
        return NewDelivery(
            f"slack:press:{press_digest[:32]}",
            QUESTION_KIND,
            body,
            format_thread_lane(body["channel"], root),
            asker=str(body["user"]),
        )
    # Presses that request a change run one at a time, so that a double click finds the first click's change.
    requests_change = action_id.startswith(
        (OFFER_ACTION_PREFIX, UNDO_ACTION, AGAIN_ACTION, END_NOW_ACTION, KEEP_ACTION)
    )
    lane = format_request_lane(body["channel"], value[:40]) if requests_change else ""
    return NewDelivery(f"slack:press:{press_digest[:32]}", PRESS_KIND, body, lane)


def _build_button_question(action_id: str, value: str) -> dict[str, JsonValue]:
    """Return the fields of the question that a button asks, or nothing for any other button."""
    if action_id == HAND_OVER_ACTION:
        return {"text": format_hand_over_question(value), "via": HAND_OVER_ACTION, "command_id": value}
    if action_id == RUNBOOK_ACTION:
        return {"text": format_runbook_update_question(value), "via": RUNBOOK_ACTION}
    if action_id == CORRECTION_ACTION:
        return {"text": RUNBOOK_CORRECTION_QUESTION, "via": RUNBOOK_ACTION}
    return {}


def _build_question_body(
    channel: str, message: JsonView, user: str, text: str, via: str, attachments: list[JsonValue]
) -> dict[str, JsonValue]:
    return {
        "channel": channel,
        "root": message.get_text("thread_ts") or message.get_text("ts"),
        "message": message.get_text("ts"),
        "user": user,
        "text": text[:MAX_QUESTION_LENGTH],
        "via": via,
        "attached": attachments,
    }


def _redact_and_serialize_pieces(pieces: Sequence[Piece], redact: Callable[[str], str]) -> list[JsonValue]:
    return [piece.redact_and_truncate(redact).model_dump(exclude_defaults=True) for piece in pieces]
