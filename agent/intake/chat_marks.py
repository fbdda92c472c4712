"""Removes what a chat adds to a message, for code that parses it. A language model gets the whole message."""

from __future__ import annotations

from interlock.core.text.linear_regex import LinearRegex

PASTE_MARK = "[pasted text]"
_MENTION_REGEX = r"@[\w^-]+(?:\.[\w-]+)*"
_CC_PATTERN = LinearRegex(rf"(?i:\(?/?\b(?:cc|fyi|ping)\b)[:. ]*(?:{_MENTION_REGEX}(?:[ ,]|and )*)+\)?")
_LEADING_PATTERN = LinearRegex(rf"^(?:\s*{_MENTION_REGEX}[,:]?)+")
_TRAILING_PATTERN = LinearRegex(rf"([.?!\n])(?:\s*{_MENTION_REGEX},?)+\s*$")


def strip_chat_marks(text: str) -> str:
    """Return the text without the marks of pasted text, and without mentions that only notify people."""
    text = text.replace(PASTE_MARK, " ")
    if "@" not in text:
        return text
    bare_text = _LEADING_PATTERN.sub("", _CC_PATTERN.sub(" ", text))
    return _TRAILING_PATTERN.sub(lambda mention: mention[1], bare_text).strip()
