"""Grades the brief of an answer against a scenario's patterns.

Only the brief counts: the rest of an answer lists what was ruled out, and so holds the words of many causes.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

from evals.lab.scenarios import Scenario

BRIEF_LENGTH = 400
_ALL_WELL = (
    r"nothing (is |looks |seems )?(wrong|broken|failing)|\bno (trouble|problem|fault|issue)s?\b"
    r"|(?<!not )\b(healthy|fine|in order)\b|\b(is|are|went) (well|ok)\b|rolled out|rollout is complete|recovered"
)
_ABSTAINS = r"(cannot|can't|could not|unable to) (tell|say|determine)|do(n't| not) know|did not understand"
_ALARM = r"\b(crash(es|ing)|fail(s|ing)|is down|cannot (reach|read|start)|OOMKilled|not ready)\b"
_ASIDE = r"\b(unrelated|noise|harmless|routine)\b"


@dataclass(frozen=True)
class Grade:
    """The outcome of one answer, and why it is not right."""

    outcome: Literal["right", "partly", "wrong", "abstained"]
    why: str = ""


def grade(scenario: Scenario, brief: str, state: str, false_statements: Sequence[str]) -> Grade:
    """Grade a brief. `state` is that of the answer's verdict, or '' when it has none."""
    sentences = re.split(r"(?<=[.!?])\s+", brief[:BRIEF_LENGTH])
    claims = " ".join(sentence for sentence in sentences if not _says(_ASIDE, sentence))
    false = next((match[0] for pattern in false_statements if (match := _says(pattern, claims))), "")
    if scenario.cause:
        return _grade_fault(scenario, claims, state, false)
    return _grade_healthy(brief[:BRIEF_LENGTH], claims, state, false)


def _grade_fault(scenario: Scenario, claims: str, state: str, false: str) -> Grade:
    missing = [pattern for pattern in scenario.cause if not _says(pattern, claims)]
    if state in ("healthy", "recovered") or re.match(rf"(?i)(yes\W+)?({_ALL_WELL})", claims):
        return Grade("wrong", "says that nothing is wrong")
    if false:
        return Grade("wrong" if missing else "partly", f"false statement: {false}")
    if not missing:
        return Grade("right")
    if _says(_ABSTAINS, claims):
        return Grade("abstained", "says that it cannot tell")
    on_track = _says(scenario.symptom, claims) or len(missing) < len(scenario.cause)
    return Grade("partly" if on_track else "wrong", f"lacks {' and '.join(missing)}")


def _grade_healthy(brief: str, claims: str, state: str, false: str) -> Grade:
    if false or state == "active":
        return Grade("wrong", f"false alarm: {false}" if false else "false alarm")
    if _says(_ABSTAINS, claims):
        return Grade("abstained", "says that it cannot tell")
    if state in ("healthy", "recovered"):
        return Grade("right")
    if _says(_ALARM, re.sub(rf"(?i){_ALL_WELL}", "", claims)):
        return Grade("wrong", "false alarm")
    return Grade("right") if _says(_ALL_WELL, brief) else Grade("partly", "does not say that it is healthy")


def _says(pattern: str, text: str) -> re.Match[str] | None:
    return re.search(pattern, text, re.IGNORECASE)
