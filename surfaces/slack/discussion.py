"""Reads what was said in a channel, for a summary or a postmortem.

Threat: a summary shows a channel to somebody who is not in it.
Mechanism: only the channel in which the person asks is read. The bot's own messages are skipped, because their
data may be barred from the model; `agent/turn/record_tables.py` supplies what the policy allows.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from interlock.agent.intake.quotes import Quote, format_unread_notices
from interlock.core.formats.json_view import JsonView
from interlock.core.messaging.chat_threads import Thread
from interlock.core.text.wording import format_count, shorten_with_ellipsis
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.channel_history import fetch_channel_history
from interlock.surfaces.slack.content import (
    extract_message_pieces,
    get_app_name,
    is_posted_by_app,
    parse_message_time,
)
from interlock.surfaces.slack.people import SlackPeople

MAX_DECISIONS = 10
MAX_CHARACTERS = 70_000
MAX_MESSAGE_CHARACTERS = 1_500
_DECISION_PATTERN = re.compile(
    r"\b(?:decid(?:ed|ing)|decision|agreed|let.s|we(?:.ll| will| won.t)|go(?:ing)? (?:ahead|with)|ruled out)\b",
    re.IGNORECASE,
)
"""For the Postmortem button, which uses no language model."""
_MEMBERSHIP_SUBTYPES = ("channel_join", "channel_leave", "group_join", "group_leave")


@dataclass(frozen=True)
class ChannelMessage:
    """A redacted message. `remarks` say how it relates to other messages."""

    at: datetime
    author: str
    text: str
    url: str
    is_from_app: bool
    remarks: tuple[str, ...]
    root: str

    def to_quote(self) -> Quote:
        """Return the message under its author and time."""
        label = ", ".join([self.author, f"{self.at:%Y-%m-%d %H:%M:%S} UTC", *self.remarks])
        return Quote("thread", label, self.text)


@dataclass(frozen=True)
class Discussion:
    """Messages, oldest first, with what was not read and the ids of each author.

    `roots` has every thread that was seen, also the bot's. `conversations` are those that a postmortem is about.
    """

    messages: tuple[ChannelMessage, ...] = ()
    gaps: tuple[Quote, ...] = ()
    author_ids: tuple[tuple[str, ...], ...] = ()
    roots: frozenset[str] = frozenset()
    conversations: tuple[str, ...] = ()

    def quote_decisions(self, since: datetime) -> list[str]:
        """Return a line for each message of a person that announces a decision, and for what was left out."""
        lines = [
            f'{message.at:%Y-%m-%d %H:%M:%S} {message.author}: "{shorten_with_ellipsis(message.text, 200)}"'
            for message in self.messages
            if message.at >= since and not message.is_from_app and _has_decision_wording(message.text)
        ]
        if len(lines) > MAX_DECISIONS:
            lines = [f"{len(lines) - MAX_DECISIONS} earlier ones are left out.", *lines[-MAX_DECISIONS:]]
        return [*lines, *format_unread_notices(self.gaps)]


class DiscussionReader:
    """Reads channels as the app's bot."""

    def __init__(self, api: SlackApi, people: SlackPeople, redact: Callable[[str], str]) -> None:
        self._api = api
        self._people = people
        self._redact = redact

    def read_discussion(self, thread: Thread, until: datetime) -> Discussion:
        """Read the channel of `thread` before `until`, within Slack's limits and `MAX_CHARACTERS`."""
        installation = self._api.call_method(self._api.retrying_client.auth_test)
        channel_url = f"{installation.get_text('url')}archives/{thread.channel}"
        history = fetch_channel_history(self._api, thread, until)
        pieces_by_ts = {
            ts: extract_message_pieces(message, "")
            for ts, message in sorted(history.messages.items())
            if message.get_text("user") != installation.get_text("user_id")
            and message.get_text("subtype") not in _MEMBERSHIP_SUBTYPES
        }
        authors = {piece.author for pieces in pieces_by_ts.values() for piece in pieces if piece.author}
        ids_by_author = self._people.resolve_ids_by_user(authors)
        names = {author: self._people.get_display_name(author) for author in ids_by_author}
        messages = []
        for ts, pieces in pieces_by_ts.items():
            lines = []
            for piece in pieces:
                if piece.author and piece.author not in names:
                    history.gaps["some messages"] = "Slack did not say who wrote them"
                elif piece.is_file or piece.unread:
                    history.gaps["files"] = "ask in their threads"
                    lines.append(f"[{piece.source}, not read]")
                else:
                    lines.append(": ".join(filter(None, [piece.source, piece.text])))
            text = self._redact("\n".join(lines))
            if len(text) > MAX_MESSAGE_CHARACTERS:
                history.gaps["the ends of long messages"] = "ask in their threads"
                text = f"{text[:MAX_MESSAGE_CHARACTERS]} [cut]"
            if text:
                message = _build_message(history.messages[ts], text, names, channel_url)
                if ts in history.unfinished_threads:
                    message = replace(message, remarks=(*message.remarks, "has replies that were not read"))
                messages.append(message)
        messages = _collapse_repeated_posts(messages)
        fitting_messages = _select_fitting_messages(messages)
        if omitted_count := len(messages) - len(fitting_messages):
            history.gaps[format_count(omitted_count, "older message")] = "too much text"
        gaps = tuple(
            Quote("thread", subject, unread_reason=reason) for subject, reason in history.gaps.items()
        )
        roots = frozenset(message.get_text("thread_ts") or ts for ts, message in history.messages.items())
        return Discussion(tuple(fitting_messages), gaps, tuple(ids_by_author.values()), roots=roots)


def _has_decision_wording(text: str) -> bool:
    """Return whether a person's message has words that announce a decision."""
    return bool(_DECISION_PATTERN.search(text)) and not text.endswith("?")


def _build_message(message: JsonView, text: str, names: dict[str, str], channel_url: str) -> ChannelMessage:
    ts = message.get_text("ts")
    root = message.get_text("thread_ts") or ts
    url = f"{channel_url}/p{ts.replace('.', '')}"
    remarks = []
    if root != ts:
        url += f"?thread_ts={root}"
        remarks.append(f"reply to {parse_message_time(root):%H:%M:%S}")
    for user, name in names.items():
        text = text.replace(f"@{user}", f"@{name}")
    return ChannelMessage(
        at=parse_message_time(ts),
        author=get_app_name(message) or names.get(message.get_text("user"), "somebody"),
        text=text,
        url=url,
        is_from_app=is_posted_by_app(message),
        remarks=tuple(remarks),
        root=root,
    )


def _collapse_repeated_posts(messages: Sequence[ChannelMessage]) -> list[ChannelMessage]:
    """Keep the first and the last of an app's identical posts."""
    remaining_messages = [message for message in messages if not message.is_from_app]
    posts_by_content = defaultdict(list)
    for message in messages:
        if message.is_from_app:
            posts_by_content[message.author, message.text].append(message)
    for posts in posts_by_content.values():
        remaining_messages.append(posts[0])
        if len(posts) > 1:
            remarks = (*posts[-1].remarks, f"the last of {len(posts)} identical posts")
            remaining_messages.append(replace(posts[-1], remarks=remarks))
    return remaining_messages


def _select_fitting_messages(messages: Sequence[ChannelMessage]) -> list[ChannelMessage]:
    """Return the newest messages that fit, oldest first. Apps get at most a quarter of the room."""
    fitting_messages = []
    total_size = 0
    app_size = 0
    for message in sorted(messages, key=lambda message: message.at, reverse=True):
        size = len(message.to_quote().label) + len(message.text)
        if message.is_from_app:
            app_size += size
            if app_size > MAX_CHARACTERS // 4:
                continue
        total_size += size
        if total_size > MAX_CHARACTERS:
            break
        fitting_messages.append(message)
    return fitting_messages[::-1]
