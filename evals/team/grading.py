"""Grades the first words of an answer by the patterns that its question needs."""

from __future__ import annotations

import re

from evals.product import Answer, brief
from evals.runner import Outcome, Scored, says_unknown, verified
from interlock.core.strict_model import StrictModel


class TeamQuestion(StrictModel):
    """A question, its true answer, and the regular expressions that a right answer matches."""

    replay: str = ""
    question: str
    truth: str
    need: tuple[str, ...]


def grade(number: int, case: TeamQuestion, answer: Answer) -> Scored:
    """Right matches every pattern and partly some. The rest is wrong, unless it claims nothing or does not know."""
    text = brief(answer)
    missing = [pattern for pattern in case.need if not re.search(pattern, text)]
    outcome: Outcome
    if not missing:
        outcome = "right"
    elif says_unknown(text) or not verified(answer):
        outcome = "abstained"
    else:
        outcome = "partly" if len(missing) < len(case.need) else "wrong"
    return Scored(str(number), case.question, outcome, f"truth: {case.truth}", text)
