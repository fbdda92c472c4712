"""Says what the asker's message during a run does: it stops the run, or the run starts again with it."""

from __future__ import annotations

import re
from collections.abc import Iterable

from interlock.agent.intake.chat_marks import strip_chat_marks
from interlock.agent.intake.note_request import parse_note_request

_STOP_PATTERN = re.compile(r"\W*(?:(?:no|wait|please)\W+)*stop(?:\W+please)?\W*", re.IGNORECASE)
"""`chat.js` has the same pattern. A language model judges every other wording."""


def is_stop_request(text: str) -> bool:
    return _STOP_PATTERN.fullmatch(strip_chat_marks(text)) is not None


def can_join_message(text: str) -> bool:
    """Return False for a command for notes, which would swallow the other message."""
    return parse_note_request(text) is None


def join_messages(texts: Iterable[str]) -> str:
    return "\n\n".join(filter(None, texts))
