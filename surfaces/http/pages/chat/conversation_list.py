"""Renders the reader's own conversations, on the home page, in the sidebar of a conversation, and as a list."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from urllib.parse import quote

from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import read_stored_question
from interlock.core.clock import parse_time
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.surfaces.http.pages.layout import render_section
from interlock.surfaces.http.pages.times import format_utc_time, render_time_element

LIST_TITLE, LIST_PATH = "Your conversations", "/conversations"
_LIST_LINK = render_tag("p", render_tag("a", "Search all your conversations", href=LIST_PATH))
_MAX_TITLE_LENGTH = 90


def render_past_conversations(first_turns: Sequence[Turn], now: datetime) -> Html:
    """Render the list under a heading, or nothing if it is empty."""
    return render_section(
        LIST_TITLE, render_conversation_list(first_turns, now), _LIST_LINK if first_turns else None
    )


def render_conversation_sidebar(first_turns: Sequence[Turn], now: datetime, open_conversation: str) -> Html:
    """Render the sidebar. In a narrow window it is a popover, which opens and closes without a script."""
    open_button = render_tag("button", LIST_TITLE, type="button", popovertarget="recent", class_="plain")
    close_button = render_tag(
        "button", "Close", type="button", popovertarget="recent", popovertargetaction="hide", class_="plain"
    )
    panel = render_tag(
        "div",
        render_tag("p", render_tag("a", "New conversation", href="/"), close_button),
        render_conversation_list(first_turns, now, open_conversation),
        _LIST_LINK,
        id="recent",
        popover="auto",
    )
    return render_tag("nav", open_button, panel, id="sidebar", aria_label=LIST_TITLE)


def render_conversation_list(first_turns: Sequence[Turn], now: datetime, open_conversation: str = "") -> Html:
    if not first_turns:
        return EMPTY_HTML
    rows = (_render_conversation_row(turn, now, open_conversation) for turn in first_turns)
    return render_tag("ul", *rows, class_="earlier")


def _render_conversation_row(first_turn: Turn, now: datetime, open_conversation: str) -> Html:
    question = read_stored_question(first_turn)
    title = question.text
    if question.alert and question.alert.get("name"):
        title = f"{question.alert['name']}: {title}"
    link = render_tag(
        "a",
        shorten_with_ellipsis(title, _MAX_TITLE_LENGTH),
        href=f"/conversations/{quote(first_turn.conversation)}",
        aria_current="page" if first_turn.conversation == open_conversation else None,
    )
    asked_at = parse_time(first_turn.at)
    return render_tag("li", link, render_time_element(asked_at, format_utc_time(asked_at, now)))
