"""The reply of the built-in model: a brief of plain sentences, and sections of statements with their evidence.

A sentence of the brief puts facts into plain words. `grounding.grounded` checks that each name, number, time
and quotation in it stands in those facts or in the evidence that they cite.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from interlock.agent.answer_parts import Part
from interlock.agent.builtin.facts.calls import Fact
from interlock.core.wording import shortened

MOST_SENTENCES = 3
MOST_CHARACTERS = 400


@dataclass(frozen=True)
class ReplySentence:
    """A plain sentence and the facts behind it. `advice` and words about ourselves state nothing about the cluster."""

    text: str
    facts: tuple[Fact, ...] = ()
    counts: tuple[int | datetime, ...] = ()
    """Numbers and times that were worked out from the facts, and stand in none of them."""

    @property
    def evidence(self) -> tuple[str, ...]:
        """The display ids behind it."""
        return tuple(dict.fromkeys(name for fact in self.facts for name in fact.evidence))

    def without_ago(self, units: str = r"\w+") -> ReplySentence:
        """Return a copy without relative times such as `(22 minutes ago)` whose unit matches the pattern `units`."""
        return replace(self, text=re.sub(rf" \(\d+ (?:{units}) ago\)", "", self.text))


@dataclass(frozen=True)
class Section:
    """Statements under a short heading."""

    title: str
    facts: tuple[Fact, ...]


@dataclass(frozen=True)
class BuiltinReply:
    """What the built-in model answers. `about` names the objects, for the next question of the conversation.

    An `exact` reply is a list or a value as the cluster has it, to which nothing is to be added.
    """

    brief: tuple[ReplySentence, ...] = ()
    sections: tuple[Section, ...] = ()
    limits: tuple[str, ...] = ()
    about: tuple[str, ...] = ()
    exact: bool = False
    parts: tuple[Part, ...] = ()

    def leading(self, *sentences: ReplySentence | None) -> BuiltinReply:
        """The same with these sentences first."""
        return replace(self, brief=(*(s for s in sentences if s), *self.brief))

    def with_sections(self, *sections: Section) -> BuiltinReply:
        """The same with more to read; sections without a statement are left out."""
        return replace(self, sections=(*self.sections, *(s for s in sections if s.facts)))

    def with_limits(self, limits: Iterable[str]) -> BuiltinReply:
        """The same with more limits."""
        return replace(self, limits=(*self.limits, *limits))


VERDICT = re.compile(r"^(?:Yes|No)(?:, [\w ]{1,10})?: ")
"""The yes or no before a sentence."""
_CLAUSE = 50
_QUOTATION = re.compile(r"[“\"]([^”\"]{20,})[”\"]")


def _quoted_before(sentence: ReplySentence, chosen: Sequence[ReplySentence]) -> bool:
    """Whether it quotes what an earlier sentence quotes."""
    quoted = _QUOTATION.findall(sentence.text)
    said = " ".join(other.text for other in chosen)
    return bool(quoted) and all(words.rstrip("…") in said for words in quoted)


def _repeats(sentence: ReplySentence, earlier: ReplySentence) -> bool:
    """Whether it is the earlier sentence again, perhaps without its yes or no and with a clause more."""
    bare = VERDICT.sub("", earlier.text).rstrip(".")
    return sentence.text == earlier.text or (len(bare) > _CLAUSE and sentence.text.startswith(bare))


def fitted(sentences: Sequence[ReplySentence]) -> tuple[ReplySentence, ...]:
    """The first sentences that fit into a brief; a sentence that does not fit is left out whole."""
    chosen: list[ReplySentence] = []
    left = MOST_CHARACTERS
    for sentence in sentences:
        if len(chosen) == MOST_SENTENCES:
            break
        if any(_repeats(sentence, other) for other in chosen) or _quoted_before(sentence, chosen):
            continue
        if len(sentence.text) <= left:
            chosen.append(sentence)
            left -= len(sentence.text) + 1
        elif not chosen:
            chosen.append(replace(sentence, text=shortened(sentence.text, MOST_CHARACTERS)))
            break
    return tuple(chosen)
