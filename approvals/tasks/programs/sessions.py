"""Checks that a session is what the approvers read on the card."""

from __future__ import annotations

import re
from datetime import datetime

from interlock.approvals.tasks.programs import TaskFailed, get_parameter

_NOT_GIVEN = "any"


def get_time_parameter(name: str) -> datetime | None:
    """Return the time in a parameter, or None for the value `none`."""
    text = get_parameter(name)
    return None if text == "none" else datetime.fromisoformat(text)


def require_described_session(*, login: str, database: str | None, statement: str | None) -> None:
    """Raise TaskFailed unless the session has the login, database and statement that the request gives.

    The request holds the statement's first words without its values, joined by plus signs.
    """
    for name, value in (("login", login), ("database", database)):
        if get_parameter(name) not in (_NOT_GIVEN, value):
            raise TaskFailed(f"the session has another {name}, so nothing was changed")
    approved_words = get_parameter("statement").lower().split("+")
    live_words = iter(re.findall(r"\w+", (statement or "").lower(), re.ASCII))
    if approved_words != [_NOT_GIVEN] and not all(word in live_words for word in approved_words):
        raise TaskFailed("the session has moved on to another statement, so nothing was changed")
