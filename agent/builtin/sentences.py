"""The sentences about a trouble, each with the facts that it puts into words."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.wording import listed
from interlock.tools.diagnose.report.trouble import MOST_CHARACTERS, place

_TWO, _NAMED = 2, 6
_NUMBERS = ("no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine")


def number(count: int) -> str:
    """A small number as a word."""
    return _NUMBERS[count] if count < len(_NUMBERS) else str(count)


def condition(trouble: ClaimedTrouble, now: datetime | None = None, *, near: str = "") -> ReplySentence:
    """What is wrong with one object."""
    return ReplySentence(trouble.condition(now, near=near), trouble.facts)


def beginning(trouble: ClaimedTrouble, now: datetime) -> ReplySentence | None:
    """Since when, and what changed then."""
    return _said(trouble.beginning(now), trouble)


def impact(trouble: ClaimedTrouble) -> ReplySentence | None:
    """Who fails because of it."""
    return _said(trouble.impact(), trouble)


def advice(trouble: ClaimedTrouble) -> ReplySentence | None:
    """The next step."""
    return ReplySentence(trouble.advice()) if trouble.next else None


def told(
    active: Sequence[ClaimedTrouble], now: datetime, reason: ReplySentence | None = None
) -> list[ReplySentence]:
    """What is wrong, why, and what to do next; of several troubles the first sentence each."""
    if len(active) > _TWO:
        found = [*_each(active), *(advice(t) for t in active[:1])]
    elif len(active) != 1:
        found = [*(condition(trouble, now) for trouble in active[:2]), *(advice(t) for t in active[:1])]
    else:
        first = active[0]
        # A known reason tells more than what merely changed at the same time, and less than the change of a peer.
        reason = None if first.peer else reason
        cause = first.cause() if first.change or not reason else ""
        found = [condition(first, now), reason, _said(cause, first), advice(first), impact(first)]
    return [sentence for sentence in found if sentence]


def _each(active: Sequence[ClaimedTrouble]) -> list[ReplySentence]:
    """Three troubles, and the names of the others: with the third where there is room, else instead of it."""
    first = [condition(trouble) for trouble in active[: _TWO + 1]]
    if len(active) == len(first):
        return first
    also = _also(active[_TWO + 1 :])
    third = first[_TWO]
    joined = f"{third.text.rstrip('.')}; {also.text[:1].lower()}{also.text[1:]}"
    if len(" ".join([*(s.text for s in first[:_TWO]), joined])) <= MOST_CHARACTERS:
        return [*first[:_TWO], ReplySentence(joined, (*third.facts, *also.facts))]
    return [*first[:_TWO], _also(active[_TWO:])]


def _also(others: Sequence[ClaimedTrouble]) -> ReplySentence:
    """Those that there is no room to tell of, by name: a list that leaves them out looks complete."""
    facts = tuple(dict.fromkeys(fact for trouble in others for fact in trouble.facts[:1]))
    names = list(dict.fromkeys(place(trouble.subject) for trouble in others))
    return ReplySentence(f"Also in trouble: {listed(names, _NAMED)}.", facts)


def _said(text: str, trouble: ClaimedTrouble) -> ReplySentence | None:
    return ReplySentence(text, trouble.facts) if text else None
