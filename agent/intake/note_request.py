"""Recognises the commands for team notes in a person's own words. Other wordings are left to the model."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Literal

from interlock.agent.intake.chat_marks import strip_chat_marks

NoteVerb = Literal["save", "replace", "delete", "list"]
_NOTE_ID = r"(?:note )?`?(?P<id>note_[0-9a-f]{1,24})`?"
_DAYS = r"(?: for (?P<days>\d{1,9}) days?)?"
_PATTERN_BY_VERB: dict[NoteVerb, str] = {
    "save": rf"remember{_DAYS}(?: about (?P<subject>[^:]{{1,80}}):|(?: this| that)?:|,? that) (?P<text>.+)",
    "replace": rf"(?:change|edit|update) {_NOTE_ID}{_DAYS}(?: to:?|:) (?P<text>.+)",
    "delete": rf"(?:forget|delete|remove) {_NOTE_ID}[.!]?",
    "list": r"(?:(?:list|show)(?: me)?(?: the| all| our| your)?(?: team)? notes|what do you remember)"
    r"(?: about (?P<text>[^?]{1,200}))?[.?]?",
}


@dataclass(frozen=True)
class NoteRequest:
    """What a person wants done with the notes. For `list`, `text` has the words to search for."""

    verb: NoteVerb
    text: str = ""
    subject: str = ""
    note_id: str = ""
    days: int | None = None
    is_fix: bool = False


def parse_note_request(question: str) -> NoteRequest | None:
    """Return the request, or None. "Remember that outage? Why ..." is a question and no request."""
    line = " ".join(strip_chat_marks(question).split())
    for verb, pattern in _PATTERN_BY_VERB.items():
        match = re.fullmatch(f"(?:please,? )?{pattern}", line, re.IGNORECASE)
        if match is None or (verb == "save" and not match["subject"] and "? " in f"{line} "):
            continue
        fields = match.groupdict("")
        return NoteRequest(
            verb,
            text=fields.get("text", ""),
            subject=fields.get("subject", ""),
            note_id=fields.get("id", "").lower(),
            days=int(fields["days"]) if fields.get("days") else None,
        )
    return None
