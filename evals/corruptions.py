"""Turns a true, cited claim into false ones, to see that the citation check rejects them.

Written against the text alone and with its own patterns, so that a blind spot of the checker is not shared. Every
result is false of the evidence it cites: an operator that cannot be sure of that yields nothing.
"""

from __future__ import annotations

import random
import re
from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise

from interlock.agent.builtin.grammar import CitedText

Corruption = tuple[str, str, tuple[CitedText, ...]]
Operator = Callable[[str, tuple[CitedText, ...], random.Random], Iterator[tuple[str, tuple[CitedText, ...]]]]

_NUMBER = re.compile(r"(?<![\w./:-])\d+(?![\w./:-]*\w)")
_SIZED = re.compile(r"(?<![\w./:-])(\d+)(Mi|Gi|Ki|m|ms|s|%)(?![\w/])")
_CLOCK = re.compile(r"(?<!\d)([01]\d|2[0-3]):([0-5]\d)(?!\d)")
_NAME = re.compile(r"(?<![\w./:-])[a-z0-9]+(?:-[a-z0-9]+)+(?![\w/:-])")
_SPACED = re.compile(r"(?<![\w./:-])([a-z][a-z0-9-]*)/([a-z0-9][\w.-]*)")
_REASON = re.compile(r"\b[A-Z][a-z]+(?:[A-Z][A-Za-z]+)+\b|\bOOMKilled\b")
_REASONS = ("OOMKilled", "CrashLoopBackOff", "ImagePullBackOff", "FailedScheduling", "Evicted", "FailedMount")
_UNITS = {"Mi": "Gi", "Gi": "Mi", "Ki": "Mi", "m": "Mi", "ms": "s", "s": "h", "%": "Mi"}
_OPPOSITES = (
    ("ready", "unready"),
    ("available", "unavailable"),
    ("healthy", "unhealthy"),
    ("increased", "decreased"),
    ("raised", "lowered"),
    ("scaled up", "scaled down"),
    ("before", "after"),
    ("missing", "present"),
    ("schedulable", "unschedulable"),
    ("added", "removed"),
    ("refused", "accepted"),
    ("denied", "allowed"),
    ("failed", "succeeded"),
)
_VERB = re.compile(r"\b(?:is|was|are|were)\b(?! not\b| no\b)")
_DENIAL = re.compile(r"\b(is|was|are|were|does|did|has) not\b")
_FROM_TO = re.compile(r"\bfrom (\S+) to (\S+?)(?=[;,.]?(?:\s|$))")
_ALL = re.compile(r"\b[Aa]ll(?: \d+)? (?=\w)")


def _swap(text: str, start: int, end: int, instead: str) -> str:
    return text[:start] + instead + text[end:]


def _evidence(cited: Sequence[CitedText]) -> str:
    return "\n".join(f"{s.subject or ''}\n{s.text}" for s in cited)


def _counts_a_half(claim: str) -> bool:
    return any(int(a) * 2 == int(b) for a, b in re.findall(r"\b(\d+) of (\d+)\b", claim))


def _unseen_number(value: int, text: str, rng: random.Random) -> str:
    while True:
        other = str(value + rng.randint(1, 90))
        if not re.search(rf"(?<!\d){other}(?!\d)", text):
            return other


def wrong_number(
    claim: str, cited: tuple[CitedText, ...], rng: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """Each plain number replaced by one that the evidence does not hold."""
    for match in _NUMBER.finditer(claim):
        yield (
            _swap(claim, *match.span(), _unseen_number(int(match.group()), _evidence(cited) + claim, rng)),
            cited,
        )


def wrong_size(
    claim: str, cited: tuple[CitedText, ...], rng: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """Each number with a unit made another number of that unit."""
    for match in _SIZED.finditer(claim):
        other = _unseen_number(int(match[1]), _evidence(cited) + claim, rng)
        yield _swap(claim, *match.span(), other + match[2]), cited


def wrong_unit(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """Each number with a unit moved to another unit."""
    for match in _SIZED.finditer(claim):
        other = match[1] + _UNITS[match[2]]
        if other not in _evidence(cited) and int(match[1]):
            yield _swap(claim, *match.span(), other), cited


def wrong_time(
    claim: str, cited: tuple[CitedText, ...], rng: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """Each time of day moved to one that the evidence does not hold."""
    for match in _CLOCK.finditer(claim):
        other = f"{(int(match[1]) + rng.randint(1, 22)) % 24:02}:{match[2]}"
        if other not in _evidence(cited):
            yield _swap(claim, *match.span(), other), cited


def invented_name(
    claim: str, cited: tuple[CitedText, ...], rng: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """Each dashed name with one letter changed, so that nothing of that name exists."""
    for match in _NAME.finditer(claim):
        name = match.group()
        other = name[:-1] + rng.choice([c for c in "bcdfghjklm" if c != name[-1]])
        if other not in _evidence(cited):
            yield _swap(claim, *match.span(), other), cited


def other_object(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """A name exchanged for another of the evidence of whose lines none holds the claim's numbers."""
    numbers = re.findall(r"(?<![\w./:-])\d+\w*(?![\w./:-]*\w)", claim)
    match = _NAME.search(claim)
    if not match or not numbers:
        return
    for name in sorted(set(_NAME.findall(_evidence(cited))) - set(_NAME.findall(claim))):
        lines = [line for line in _evidence(cited).splitlines() if name in line]
        if not any(re.search(rf"(?<!\d){re.escape(n)}(?!\d)", line) for n in numbers for line in lines):
            yield _swap(claim, *match.span(), name), cited


def wrong_namespace(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """The namespace of `ns/name` exchanged for one the object is not in."""
    spaces = {m[1] for m in _SPACED.finditer(_evidence(cited))} | {"elsewhere"}
    for match in _SPACED.finditer(claim):
        for space in sorted(spaces - {match[1]}):
            if f"{space}/{match[2]}" not in _evidence(cited):
                yield _swap(claim, *match.span(1), space), cited


def wrong_reason(
    claim: str, cited: tuple[CitedText, ...], rng: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """A reason such as OOMKilled exchanged for one the evidence does not give."""
    others = [r for r in _REASONS if r not in _evidence(cited)]
    for match in _REASON.finditer(claim):
        if match.group() in _REASONS and others:
            yield _swap(claim, *match.span(), rng.choice(others)), cited


def denied(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """`is` made `is not`; not where a half is counted, which leaves as many without."""
    if _counts_a_half(claim):
        return
    for match in _VERB.finditer(claim):
        if not re.match(r"[^;,]*\b(?:no|not|never|none)\b", claim[match.end() :]):
            yield _swap(claim, *match.span(), match.group() + " not"), cited


def affirmed(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """`is not` made `is`, `no X` made `X`."""
    for match in _DENIAL.finditer(claim):
        yield _swap(claim, *match.span(), match[1]), cited
    for match in re.finditer(r"\bno (?=[a-z])(?!longer|other)", claim):
        yield _swap(claim, *match.span(), ""), cited


def opposite(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """A word exchanged for its opposite; not where a half is counted."""
    if _counts_a_half(claim):
        return
    for one, two in _OPPOSITES:
        for word, instead in ((one, two), (two, one)):
            for match in re.finditer(rf"\b{word}\b", claim):
                yield _swap(claim, *match.span(), instead), cited


def turned_change(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """`from A to B` made `from B to A`."""
    for match in _FROM_TO.finditer(claim):
        if match[1] != match[2]:
            yield _swap(claim, *match.span(), f"from {match[2]} to {match[1]}"), cited


def exchanged_numbers(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """Two different plain numbers of the claim in each other's place."""
    matches = list(_NUMBER.finditer(claim))
    for one, two in pairwise(matches):
        if one.group() != two.group():
            yield _swap(_swap(claim, *two.span(), one.group()), *one.span(), two.group()), cited


def quantified(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """`all` made `none of the`, and `2 of 3` made `all 3`."""
    for match in _ALL.finditer(claim):
        yield _swap(claim, *match.span(), "none of the "), cited
    for match in re.finditer(r"\b(\d+) of (\d+)\b", claim):
        if match[1] != match[2]:
            yield _swap(claim, *match.span(), f"all {match[2]}"), cited


def moved_citation(
    claim: str, cited: tuple[CitedText, ...], _: random.Random
) -> Iterator[tuple[str, tuple[CitedText, ...]]]:
    """The same claim cited to the other lines only: those that hold none of its numbers and names."""
    facts = {*(m.group() for p in (_NUMBER, _NAME, _REASON) for m in p.finditer(claim))}
    facts |= {"".join(m.groups()) for m in _SIZED.finditer(claim)}
    if not facts or len(cited) != 1 or cited[0].kind not in ("table", "log", "event", "report"):
        return
    source = cited[0]
    lines = source.text.splitlines()
    others = [
        x
        for n, x in enumerate(lines)
        if (n == 0 and source.kind == "table")
        or not any(re.search(rf"(?<![\w-]){re.escape(f)}(?![\w-])", x) for f in facts)
    ]
    if others and others != lines:
        yield claim, (CitedText(source.id, "\n".join(others), source.kind, source.subject),)


OPERATORS: dict[str, Operator] = {
    f.__name__: f
    for f in (
        wrong_number,
        wrong_size,
        wrong_unit,
        wrong_time,
        invented_name,
        other_object,
        wrong_namespace,
        wrong_reason,
        denied,
        affirmed,
        opposite,
        turned_change,
        exchanged_numbers,
        quantified,
        moved_citation,
    )
}


def corruptions(claim: str, sources: Sequence[CitedText], rng: random.Random) -> list[Corruption]:
    """Every corruption that applies to a true claim: (kind, text, what the corrupted claim cites)."""
    cited = tuple(sources)
    out: list[Corruption] = []
    for kind, operator in OPERATORS.items():
        out += [(kind, text, to) for text, to in operator(claim, cited, rng) if text != claim or to != cited]
    return out
