"""The alert rules of a segment, looked up by an alert's name and by the words that it repeats."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from typing import NamedTuple

from interlock.index.chunks import Chunk
from interlock.index.links import rules
from interlock.index.links.rules import AlertRule
from interlock.index.ranking import terms
from interlock.index.ranking.phrases import Pair

_REPEATED = 0.8  # of the pairs of words of a text; a template's branches leave some out
_LEAST_PAIRS = 3  # "is not ready" stands in any question
_LONG = 3  # parts; a shorter name counts only as the rule writes it


class Match(NamedTuple):
    """How a question fits a rule; the greater fits better.

    `named` is above 0 where the name stands as in the rule, and greater the earlier; `pairs` counts the pairs of words of
    the texts that are repeated; `spelled` is the length of a name that stands there in words.
    """

    named: int
    pairs: int
    spelled: int


@dataclass(frozen=True, slots=True)
class Rulebook:
    """Rules by number, each with a page of its file."""

    rules: list[tuple[int, AlertRule]] = field(default_factory=list)
    _names: dict[str, list[int]] = field(default_factory=dict)
    _pairs: dict[Pair, list[int]] = field(default_factory=dict)
    _texts: list[tuple[int, int]] = field(default_factory=list)
    """Of each text its rule, and how many pairs it has."""

    @classmethod
    def of(cls, files: Iterable[tuple[int, Sequence[Chunk]]]) -> Rulebook:
        """Read files, each given by one of its pages and all of its chunks: a rule may span two."""
        book = cls()
        for page, chunks in files:
            ordered = sorted(chunks, key=lambda chunk: chunk.start_line)
            for rule in rules.read(line for chunk in ordered for line in chunk.text.split("\n")):
                book._add(page, rule)
        return book

    def matches(self, query: str) -> Iterator[tuple[Match, int, AlertRule]]:
        """The rules that a question names or repeats, each with a page of its file."""
        named, repeated = self._named(query), self._repeated(query)
        spelled = {number: len(form) for form in _spelled(query) for number in self._names.get(form, ())}
        for number in sorted({*named, *repeated, *spelled}):
            yield Match(named.get(number, 0), repeated[number], spelled.get(number, 0)), *self.rules[number]

    def _add(self, page: int, rule: AlertRule) -> None:
        number = len(self.rules)
        self.rules.append((page, rule))
        if name := terms.glued(rule.name):
            self._names.setdefault(name, []).append(number)
        for text in rule.texts:
            pairs = {pair for piece in text.split(rules.HOLE) for pair in pairwise(terms.stems(piece))}
            for pair in pairs:
                self._pairs.setdefault(pair, []).append(len(self._texts))
            self._texts.append((number, len(pairs)))

    def _named(self, query: str) -> dict[int, int]:
        """A name of one word is a usual word too, and counts only where the question begins with it."""
        words = terms.tokens(query)
        places = {word: len(words) - at for at, word in reversed(list(enumerate(words)))}
        named = {
            number: place
            for word, place in places.items()
            for number in self._names.get(terms.glued(word), ())
            if self.rules[number][1].name == word and (place == len(words) or terms.identifiers(word))
        }
        return named | dict.fromkeys(self._names.get(terms.glued(query), ()), len(words))

    def _repeated(self, query: str) -> Counter[int]:
        asked = set(pairwise(terms.stems(query)))
        repeated = Counter[int]()
        for text, shared in Counter(text for pair in asked for text in self._pairs.get(pair, ())).items():
            number, size = self._texts[text]
            if shared >= _REPEATED * size and (shared >= _LEAST_PAIRS or shared == len(asked)):
                repeated[number] += shared
        return repeated


def _spelled(query: str) -> set[str]:
    """Whole words only: `ApiHighErrorRate` is another alert than `HighErrorRate`."""
    words = terms.tokens(query)
    forms = {terms.glued(word) for word in words if len(terms.stems(word)) >= _LONG}
    return forms | {form for form, n in terms.runs([terms.glued(word) for word in words]) if n >= _LONG}
