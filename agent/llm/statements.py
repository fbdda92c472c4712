"""Checks the statements of a language model against the evidence that they cite.

Threat: a model passes a false number or name off as a conclusion, as advice or as general knowledge. Mechanism: its label
decides only how a statement is shown. Guarantee: `verified` does not depend on the label, and a statement with a number, time,
name or quotation that its evidence lacks is marked under every label.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum

from interlock.agent.answer import NOT_CHECKED, UNVERIFIED, ClaimKind
from interlock.agent.cited import check_cited, doubt_of, has_facts, lines_to_read
from interlock.agent.context.language import language_of
from interlock.agent.evidence_list import EvidenceList
from interlock.agent.llm.second_reading import Doubt, Reader, verdicts

_LABEL = re.compile(r"[*_]{0,2}(Likely|Next|General):")
_KINDS: dict[str, ClaimKind] = {"Likely": "conclusion", "Next": "advice", "General": "general"}


class Outcome(Enum):
    """What the check found."""

    VERIFIED = "verified"
    FOLLOWS = "follows"
    """A conclusion or advice without facts of its own, which the second reading accepted."""
    NOT_CHECKED = "not checked"
    FAILED = "failed"

    @property
    def mark(self) -> str:
        """What is shown in front of the statement."""
        return {Outcome.NOT_CHECKED: NOT_CHECKED, Outcome.FAILED: UNVERIFIED}.get(self, "")


@dataclass(frozen=True)
class Statement:
    """A sentence or a row of a table, the display ids that it cites, and the sentence before it."""

    text: str
    cited: tuple[str, ...]
    after: str = ""
    is_row: bool = False

    @property
    def kind(self) -> ClaimKind:
        """What the model says it is."""
        label = None if self.is_row else _LABEL.match(self.text)
        return _KINDS[label[1]] if label else "observation"


def outcomes(
    statements: Sequence[Statement], evidence: EvidenceList, read: Reader, asked: str
) -> list[Outcome]:
    """Return the outcome of each statement; those in free words share one second reading."""
    firsts = [_first_check(statement, evidence, asked) for statement in statements]
    results = [outcome for outcome, _ in firsts]
    doubts = {place: doubt for place, (_, doubt) in enumerate(firsts) if doubt}
    for place, holds in zip(doubts, verdicts(list(doubts.values()), read), strict=True):
        if not holds:
            results[place] = Outcome.NOT_CHECKED if holds is None else Outcome.FAILED
    return results


def _first_check(statement: Statement, evidence: EvidenceList, asked: str) -> tuple[Outcome, Doubt | None]:
    """Return the outcome; with a doubt, it counts only when the second reading agrees."""
    text, kind = statement.text, statement.kind
    cited = [(name, item) for name in statement.cited if (item := evidence.find(name))]
    if len(cited) != len(statement.cited):
        return Outcome.FAILED, None
    if cited and check_cited(text, cited):
        return Outcome.VERIFIED, None
    english = language_of(text) == "english"
    if cited and doubt_of(text, cited, english=english, asked=asked):
        return Outcome.VERIFIED, Doubt(text, lines_to_read(text, cited), statement.after)
    if kind == "general" and not cited:
        return Outcome.NOT_CHECKED, None
    if kind == "observation" or has_facts(text, english=english):
        return Outcome.FAILED, None
    if cited and kind != "general":
        return Outcome.FOLLOWS, Doubt(text, lines_to_read(text, cited), statement.after)
    return Outcome.NOT_CHECKED if kind == "advice" else Outcome.FAILED, None
