"""Selects the sentences of a brief, the short answer at the top of a reply, from rule sentences and ranked clues.

A clue can replace a weak rule sentence, such as "X is well", "nothing was found" or a quotation with a low rank.
A share is the probability that the ranking gives to a clue.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from interlock.agent.builtin.clues.clue import CHANGES, Clue
from interlock.agent.builtin.clues.ranking import Ranking
from interlock.agent.builtin.clues.telling import LEAST_ROOM, tells, told
from interlock.agent.builtin.facts.calls import Fact
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import (
    MOST_CHARACTERS,
    MOST_SENTENCES,
    BuiltinReply,
    ReplySentence,
    Section,
    fitted,
)

NOT_FOUND = "I found no answer to that"
DOUBT = f"{NOT_FOUND}; perhaps unrelated, "
EMPTY = re.compile(
    r"I do not know|I found no |Nothing here|No object of|No event of|No known cause|The last change of anything"
    r"|Nothing is wrong in |.* is not measured here"
)
WELL = re.compile(r"(?:Nothing now: )?(?:No check finds a fault in |\S+(?: \(\S+\))? is well\b)")
_READY = re.compile(
    r"^(?:Nothing now: )?(?:No check finds a fault in )?(\S+(?: \(\S+\))?)(?: is well)?: (?=\d+ of \d+)"
)
_RAN = re.compile(r"(?:Yes: )?\S+ ran at .* and succeeded")
_QUOTE = re.compile(
    r"\S+ logged(?: at [^“]*)?: “|A note on \S+ says|[A-Z][A-Z_\d]+ is .*\)\.$|Its l(?:og says|ast change)|The last change of"
)
_IDLE_STEP = re.compile(r"Next: (?:read its log|fix the error in the code|correct what its log names)")
_UNEXPLAINED = re.compile(
    r"fails in its own code|with exit code|has a failed Job|has old data|skips its runs|takes longer|answers"
)
"""Troubles that tell what is seen, and not why."""
_OF_A_LINE = frozenset({"setting", "logs", "message", "expiry", "amount", "usage", "lastrun", "before"})
"""Aspects that choose their line with more care than a ranking."""
_FILLS, _ADDS, _SURE, _LISTED = 0.07, 0.12, 0.3, 0.04
"""Shares of a clue from which it fills a gap, is added to an answer, goes before the next step, is listed below."""
_MEANT, _CANDIDATES = 0.4, 5
"""From this share on a workload is meant, and its errors and changes need no word of the question."""
_FAR = 0.25
"""The share of its workload, or its own where it has no word of the question, below which a clue is far-fetched."""


@dataclass(frozen=True)
class Brief:
    """Merges ranked clues into the reply to one question.

    `aspect` names the type of the question, such as `cause`. It is '' if the type is unclear.
    """

    inquiry: Inquiry
    ranked: Ranking
    aspect: str

    def completed(self, reply: BuiltinReply) -> BuiltinReply:
        """Return `reply` with its informative sentences and the best clues that fit, or unchanged if no clue is added."""
        firm = self._firm(fitted(reply.brief))
        steps = [s for s in firm if s.text.startswith("Next:")][:1]
        brief, added = [s for s in firm if s not in steps], list[Clue]()
        leads = not brief
        for share, clue in self._worth(tuple(brief)):
            if sentence := self._beside(clue, [*brief, *(steps if share < _SURE else ())]):
                brief.append(sentence)
                added.append(clue)
        if not added:
            return reply
        amiss = any(map(_is_amiss, added))
        rest = [
            s
            for s in reply.brief
            if s not in firm
            and (s.text.startswith(DOUBT) or _RAN.match(s.text) or (WELL.match(s.text) and not amiss))
        ]
        owners = [str(clue.owner) for clue in added]
        about = dict.fromkeys([*owners, *reply.about] if leads else reply.about or owners)
        whole = replace(reply, brief=(*brief, *steps, *map(_only_ready, rest[:1])), about=tuple(about))
        return whole.with_sections(Section("What speaks of it", tuple(self._facts())))

    def _firm(self, sentences: Sequence[ReplySentence]) -> list[ReplySentence]:
        """Return the sentences to retain. Drop weak ones and those about a trouble unrelated to the question."""
        retained: list[ReplySentence] = []
        aside: set[Fact] = set()
        for place, sentence in enumerate(sentences):
            troubled = self.ranked.troubled(sentence) if place else []
            if troubled and self.ranked.sways(troubled) and self.ranked.of(*troubled) <= self.ranked.ASIDE:
                aside |= set(sentence.facts)
            elif not self._says_little(sentence, alone=not retained) and not (
                aside and aside >= set(sentence.facts)
            ):
                retained.append(sentence)
        return retained

    def _says_little(self, sentence: ReplySentence, *, alone: bool) -> bool:
        """Return whether a clue may replace `sentence`. `alone` means that no earlier sentence was retained."""
        text = sentence.text
        if _QUOTE.match(text):
            share = sum(share for share, _ in self.ranked.told_by(sentence))
            beaten = share * (6 if self.aspect in _OF_A_LINE else 2) < self.ranked.clues[0][0]
            return beaten or (alone and text.startswith("Its "))
        if _RAN.match(text):
            return self.aspect in ("", "cause", "topic")
        return any(each.match(text) for each in (EMPTY, WELL, _IDLE_STEP))

    def _worth(self, firm: Sequence[ReplySentence]) -> Iterator[tuple[float, Clue]]:
        """Yield the (share, clue) pairs that rank high enough to join the retained sentences `firm`.

        If `firm` already states a known cause, skip troubles, events and error lines: they would repeat the cause.
        """
        known = any(_is_known(clue) for sentence in firm for _, clue in self.ranked.told_by(sentence))
        for share, clue in self.ranked.clues[:_CANDIDATES]:
            if known and (clue.kind in ("event", "trouble") or (clue.kind == "log" and clue.bad)):
                continue
            stands_out = clue.bad or clue.kind in CHANGES or (clue.kind != "log" and self.inquiry.follows)
            near = self.ranked.touches(clue) or (stands_out and self.ranked.of(clue.owner) >= _MEANT)
            least = _FAR if not near else _ADDS if firm or self.ranked.of(clue.owner) < _FAR else _FILLS
            if share >= least:
                yield share, clue

    def _beside(self, clue: Clue, others: Sequence[ReplySentence]) -> ReplySentence | None:
        """Return a sentence for `clue`, or None if it does not fit beside `others` or they already state the clue."""
        room = MOST_CHARACTERS - sum(len(s.text) + 1 for s in others)
        whole = ReplySentence(" ".join(s.text for s in others), tuple(f for s in others for f in s.facts))
        if len(others) >= MOST_SENTENCES or room < LEAST_ROOM or tells(whole, clue, self.inquiry.calls.now):
            return None
        sentence = told(self.inquiry, clue, room)
        return (
            sentence
            if sentence and sentence not in others and sentence in fitted([*others, sentence])
            else None
        )

    def _facts(self) -> Iterator[Fact]:
        """Yield the facts behind the best clues, except troubles, for the section below the brief."""
        for share, clue in self.ranked.clues[:_CANDIDATES]:
            if share >= _LISTED and not isinstance(clue.source, ClaimedTrouble):
                yield clue.source if isinstance(clue.source, Fact) else clue.source.fact


def _only_ready(sentence: ReplySentence) -> ReplySentence:
    """Reduce "X is well: 2 of 2 ..." to "X has 2 of 2 ...", because the added clue may show a fault."""
    return replace(sentence, text=_READY.sub(r"\1 has ", sentence.text))


def _is_known(clue: Clue) -> bool:
    """Return whether `clue` is a current trouble whose cause a diagnosis check names."""
    return (
        isinstance(clue.source, ClaimedTrouble) and clue.bad > 1 and not _UNEXPLAINED.search(clue.source.what)
    )


def _is_amiss(clue: Clue) -> bool:
    """Return whether `clue` would contradict a sentence that says "is well"."""
    return clue.kind != "past" and (clue.bad > 0 or clue.kind == "edit")
