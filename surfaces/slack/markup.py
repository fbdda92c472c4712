"""Converts Slack markup to plain text, and splits a user's message into the question, pasted text and links.

See https://docs.slack.dev/messaging/formatting-message-text
"""

from __future__ import annotations

from dataclasses import dataclass

from interlock.agent.intake.chat_marks import PASTE_MARK
from interlock.core.text.linear_regex import LinearRegex, Match

_ANY_MENTION_REGEX = r"(?:<@[UW][A-Z0-9]+(?:\|[^>]*)?>|<!(?:subteam\^|here|channel|everyone)[^>]*>)"
_USER_MENTION_PATTERN = LinearRegex(r"<@([UW][A-Z0-9]+)(?:\|([^>]*))?>")
_CHANNEL_PATTERN = LinearRegex(r"<#[CG][A-Z0-9]+\|?([^>]*)>")
_LINK_PATTERN = LinearRegex(r"<((?:https?|mailto):[^|>]+)(?:\|([^>]*))?>")
_SPECIAL_MENTION_PATTERN = LinearRegex(r"<!([^>|]*)(?:\|([^>]*))?>")
_ANY_MENTION_PATTERN = LinearRegex(_ANY_MENTION_REGEX)
_CODE_BLOCK_PATTERN = LinearRegex(r"(?s)```(.*?)```")
_COMMAND_PATTERN = LinearRegex(r"(?:\S+|(?:kubectl|helm|terraform|tofu) .*)")
_PROGRAM_OUTPUT_PATTERN = LinearRegex(
    r"^(?:\W?\d{4}[-/]\d\d[-/]\d\d|\W?(?:ERROR|WARN|FATAL|INFO)|[EWI]\d{4} |\$ |\{|\s+at )|\S  +\S.*  +\S"
)
"""Matches a line of program output: a leading timestamp or log level, a shell prompt, JSON, a stack frame, or
columns.
"""
_REPEATED_MARK_PATTERN = LinearRegex(r"\[pasted text\](?:\s*\[pasted text\])+")
_QUOTE_PREFIX = "&gt;"


@dataclass(frozen=True)
class UserMessage:
    """A user's message, split into the typed text, the pasted texts and the link targets.

    `mentions_others` is true if it mentions anyone except the bot.
    """

    typed_text: str
    pasted_texts: tuple[str, ...]
    links: tuple[str, ...]
    mentions_others: bool


def parse_user_message(text: str, bot_user_id: str) -> UserMessage:
    """Split a user's Slack message into typed text, pasted text and links.

    Pasted text is data and never the user's wish. Between typed words, a mark keeps its place.
    """
    pasted_texts: list[str] = []
    links: list[str] = []

    def extract_code_block(match: Match) -> str:
        if _COMMAND_PATTERN.fullmatch(match[1].strip()):
            return f" {match[1].strip()} "
        pasted_texts.append(convert_markup_to_plain_text(match[1]))
        return PASTE_MARK

    def extract_link_target(match: Match) -> str:
        label = match[2] or match[1]
        display_text = label.partition("?")[0] if "://" in label else label
        if not match[1].endswith(display_text):
            links.append(_unescape_html_entities(match[1]))
        return display_text

    text = _USER_MENTION_PATTERN.sub(
        lambda mention: "" if mention[1] == bot_user_id else mention[0],
        _CODE_BLOCK_PATTERN.sub(extract_code_block, text),
    )
    lines = text.strip().split("\n")
    pasted_flags = [
        line.startswith(_QUOTE_PREFIX) or (len(lines) > 1 and bool(_PROGRAM_OUTPUT_PATTERN.search(line)))
        for line in lines
    ]
    pasted_lines = (
        line.removeprefix(_QUOTE_PREFIX)
        for line, is_pasted in zip(lines, pasted_flags, strict=True)
        if is_pasted
    )
    pasted_texts.append(convert_markup_to_plain_text("\n".join(pasted_lines)))
    typed_lines = [
        PASTE_MARK if is_pasted else line for line, is_pasted in zip(lines, pasted_flags, strict=True)
    ]
    typed_markup = _REPEATED_MARK_PATTERN.sub(PASTE_MARK, "\n".join(typed_lines))
    typed_markup = typed_markup.strip().removeprefix(PASTE_MARK).removesuffix(PASTE_MARK)
    typed_text = convert_markup_to_plain_text(_LINK_PATTERN.sub(extract_link_target, typed_markup))
    return UserMessage(
        typed_text,
        tuple(filter(None, pasted_texts)),
        tuple(links),
        bool(_ANY_MENTION_PATTERN.search(typed_markup)),
    )


def convert_markup_to_plain_text(text: str) -> str:
    """Convert Slack's mentions, links and escapes to plain text. Each link is shown with its target."""
    text = _USER_MENTION_PATTERN.sub(lambda match: f"@{match[2] or match[1]}", text)
    text = _CHANNEL_PATTERN.sub(lambda match: f"#{match[1]}", text)
    text = _LINK_PATTERN.sub(lambda match: format_link(match[2] or "", match[1]), text)
    text = _SPECIAL_MENTION_PATTERN.sub(lambda match: match[2] or f"@{match[1]}", text)
    return _unescape_html_entities(text).strip()


def format_link(label: str, target: str) -> str:
    """Format a link as its label, followed by the target if the label does not already show it."""
    return f"{label} ({target})" if label and target and not target.endswith(f"/{label}") else label or target


def _unescape_html_entities(text: str) -> str:
    return text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
