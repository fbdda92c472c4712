"""Supplies two facts that an on-call engineer needs: when the problem started, and the next step.

They are added if the brief (the short summary at the top of an answer) omits them. Both come from the
diagnosis that the answer is based on, never from a model.
"""

from __future__ import annotations

import re
from datetime import datetime
from typing import TYPE_CHECKING

from interlock.core.clock import parse_time
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.identity import Principal

if TYPE_CHECKING:
    from interlock.agent.interfaces import HasConversations
    from interlock.core.store.conversations import Turn

_DIAGNOSIS_TOOL = "diagnose"
_SINCE_PATTERN, _NEXT_STEP_PATTERN = re.compile(r"\b[Ss]ince \d"), re.compile(r"\bNext: ")


def build_missing_brief_sentences(runtime: HasConversations, turn: Turn) -> list[str]:
    """Return sentences for the start time and the next step if the answer's summary lacks them.

    Return an empty list if there is no active problem.
    """
    answer = JsonView(turn.answer)
    brief, verdict = answer.get_text("brief"), answer.get_child("verdict")
    if verdict.get_text("state") != "active":
        return []
    earliest_time = min(
        (
            timeline_entry.get_text("at")
            for timeline_entry in verdict.get_children("timeline")
            if timeline_entry.get_text("at")
        ),
        default="",
    )
    onset_sentences = (
        [f"First sign: {_format_utc_timestamp(earliest_time)}."]
        if earliest_time and not _SINCE_PATTERN.search(brief)
        else []
    )
    return [
        *onset_sentences,
        *([] if _NEXT_STEP_PATTERN.search(brief) else _format_next_step(runtime, turn, answer)),
    ]


def _format_next_step(runtime: HasConversations, turn: Turn, answer: JsonView) -> list[str]:
    """Return a "Next:" sentence with the first step that the diagnosis recommends for an active problem, or
    an empty list.
    """
    diagnosis_ref = next(
        (
            shown_evidence.get_text("ref")
            for shown_evidence in answer.get_children("evidence")
            if shown_evidence.get_text("tool") == _DIAGNOSIS_TOOL
        ),
        "",
    )
    try:
        diagnosis = runtime.evidence.get(diagnosis_ref, Principal(turn.principal))
    except InterlockError:
        return []  # the evidence has expired or was never stored
    facts = view_json(diagnosis.data).get_children("verdict", "brief_facts")
    steps = [
        fact.get_text("next").rstrip(".")
        for fact in facts
        if fact.get_text("state") == "active" and fact.get_text("next")
    ]
    return [f"Next: {steps[0]}."] if steps else []


def _format_utc_timestamp(timestamp: str) -> str:
    parsed_time: datetime = parse_time(timestamp)
    return f"{parsed_time:%Y-%m-%d %H:%M} UTC"
