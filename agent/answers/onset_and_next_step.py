"""Supplies two facts that an on-call engineer needs: when the problem started, and the next step.

They are added if the brief (the short summary at the top of an answer) omits them. Both come from the
diagnosis that the answer is based on, never from a model.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from interlock.agent.answers.parts import render_part_lines
from interlock.core.clock import parse_time
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal

if TYPE_CHECKING:
    from interlock.agent.answers.turns import Turn
    from interlock.core.store.evidence import EvidenceStore

_DIAGNOSIS_TOOL = "diagnose"
_SINCE_PATTERN, _NEXT_STEP_PATTERN = re.compile(r"\b[Ss]ince \d"), re.compile(r"\bNext: ")


def build_missing_brief_sentences(evidence_store: EvidenceStore, turn: Turn) -> list[str]:
    """Return sentences for the start time and the next step if the answer's summary lacks them.

    Return an empty list if there is no active problem.
    """
    verdict = turn.answer.verdict
    if verdict is None or verdict.state != "active":
        return []
    brief, sentences = turn.answer.brief, []
    earliest_time = min((entry.at for entry in verdict.timeline if entry.at), default="")
    if earliest_time and not _SINCE_PATTERN.search(brief):
        sentences.append(f"First sign: {parse_time(earliest_time):%Y-%m-%d %H:%M} UTC.")
    if not _NEXT_STEP_PATTERN.search(brief):
        part_lines = (line for part in turn.answer.parts for line in render_part_lines(part))
        stated_steps = [line for line in part_lines if _NEXT_STEP_PATTERN.match(line)]
        sentences += stated_steps[:1] or _format_next_step(evidence_store, turn)
    return sentences


def _format_next_step(evidence_store: EvidenceStore, turn: Turn) -> list[str]:
    """Return a "Next:" sentence with the first step that the diagnosis recommends for an active problem, or
    an empty list.
    """
    diagnosis_ref = next((shown.ref for shown in turn.answer.evidence if shown.tool == _DIAGNOSIS_TOOL), "")
    try:
        diagnosis = evidence_store.get(diagnosis_ref, Principal(turn.principal))
    except InterlockError:
        return []  # the evidence has expired or was never stored
    facts = view_json(diagnosis.data).get_children("verdict", "brief_facts")
    steps = [
        fact.get_text("next").rstrip(".")
        for fact in facts
        if fact.get_text("state") == "active" and fact.get_text("next")
    ]
    return [f"Next: {steps[0]}."] if steps else []
