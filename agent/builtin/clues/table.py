"""The clues of one question as columns of numbers, for what several features are worked out of."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta
from functools import cached_property
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from interlock.agent.builtin.clues.clue import CHANGES, Clue
from interlock.agent.builtin.facts.statements import synonyms
from interlock.agent.builtin.question.inquiry import Inquiry, words_of
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.question.stopwords import ASKED
from interlock.tools.kubernetes.relevance import stems

if TYPE_CHECKING:
    from interlock.agent.builtin.exact.semantic_match import Meaning

Column = NDArray[Any]
"""A number for each clue, or for each workload; `Table.place` leads from the second to the first."""
_NAME = re.compile(r"[a-z][a-z0-9-]*[a-z0-9]")
_PREFIX = 4


class Table:
    """`asked` is the question in English, `both` the same behind the one before, where it goes on with that."""

    def __init__(self, inquiry: Inquiry, meaning: Meaning, clues: Sequence[Clue]) -> None:
        self.inquiry, self.meaning, self.clues = inquiry, meaning, clues
        self.owners = list(dict.fromkeys(clue.owner for clue in clues))
        self.place: Column = np.array([self.owners.index(clue.owner) for clue in clues])
        self.vectors: Column = meaning.vectors([clue.compared for clue in clues])
        self.asked = in_english(inquiry.text)
        goes_on = inquiry.earlier is not None and not any(mention.sure for mention in inquiry.mentions)
        self.before = in_english(inquiry.earlier.text) if inquiry.earlier and goes_on else ""
        self.both = f"{self.before} {self.asked}".strip()
        self.alike: Column = self.vectors @ meaning.vector(self.both)
        self.held = self.holding(self.both)
        self.bad = self.each(lambda clue: clue.bad)
        self.kinds: Column = np.array([clue.kind for clue in clues])
        self.age = self.hours(lambda clue: clue.first)
        self.fresh_changes: Column = np.isin(self.kinds, CHANGES) * np.exp(-self.age / 72)

    def each(self, value: Callable[[Clue], float]) -> Column:
        """A value of each clue."""
        return np.array([value(clue) for clue in self.clues], np.float32)

    def hours(self, time: Callable[[Clue], datetime | None]) -> Column:
        """How long ago a time of each clue is; infinite where it has none."""
        now = self.inquiry.calls.now
        return self.each(lambda c: max((now - at) / timedelta(hours=1), 0) if (at := time(c)) else math.inf)

    def most(self, values: Column) -> Column:
        """The largest value of each workload, never below zero."""
        best = np.zeros(len(self.owners), np.float32)
        np.maximum.at(best, self.place, values)
        return best

    def holding(self, text: str) -> Column:
        """A column for each word of a text: its rarity, in the rows of the clues that hold it."""
        return _held(text, [clue.stems for clue in self.clues], self.place)

    @cached_property
    def named(self) -> Column:
        """How surely the question names each workload."""
        scores: dict[tuple[str, str], float] = {}
        for mention in self.inquiry.mentions:
            for rank, item in enumerate(mention.objects[:3]):
                place = item.namespace, item.name
                scores[place] = max(scores.get(place, 0.0), mention.score - 0.1 * rank)
        return np.array([scores.get((owner.namespace, owner.name), 0.0) for owner in self.owners], np.float32)

    @cached_property
    def spoken_of(self) -> Column:
        """How much the answer before was about each workload."""
        about = self.inquiry.earlier.about if self.inquiry.earlier else ()
        return np.array([1 / (1 + about.index(o)) if o in about else 0.0 for o in self.owners], np.float32)

    @cached_property
    def by_name(self) -> tuple[Column, Column]:
        """How like the question the name of each workload is, by meaning and by words."""
        names = [owner.name.replace("-", " ") for owner in self.owners]
        words = _held(self.both, [frozenset(stems(name)) for name in names], np.arange(len(names)))
        return self.meaning.vectors(names) @ self.meaning.vector(self.both), words.sum(axis=1) / 3

    @cached_property
    def covered(self) -> Column:
        """How much of the question's words stands anywhere in each workload."""
        return np.asarray(np.sum([self.most(column) for column in self.held.T], axis=0) / 6)

    @cached_property
    def meant(self) -> Column:
        """A first guess of the workload that the question speaks of; the shares add up to one."""
        sums = 9 * self.most(self.alike) + 3 * self.by_name[0] + self.by_name[1] + 1.5 * self.covered
        sums = sums + 4 * (self.named >= 1) + self.named + 2 * self.spoken_of
        powers = np.exp(sums - sums.max())
        return np.asarray(powers / powers.sum())

    @cached_property
    def names(self) -> Column:
        """Which workloads each clue names, its own apart."""
        words = [set(_NAME.findall(clue.text.lower())) for clue in self.clues]
        named = np.array([[owner.name in said for owner in self.owners] for said in words], np.float32)
        named[np.arange(len(words)), self.place] = 0
        return named


def _held(text: str, rows: Sequence[frozenset[str]], place: Column) -> Column:
    columns: list[Column] = [np.zeros(len(rows), np.float32)]
    for word in words_of(text):
        held = _holds(word, rows)
        if holders := len(set(place[held > 0].tolist())):
            rarity = math.log(1 + (place.max() + 1) / holders)
            columns.append(held * rarity * (0.4 if word.lower() in ASKED else 1.0))
    return np.stack(columns, axis=1)


def _holds(word: str, rows: Sequence[frozenset[str]]) -> Column:
    """One for the rows that have a word, less for those with a longer one or one that means the same."""
    own, alike = frozenset(stems(word)), frozenset(stems(synonyms(word)))
    long = tuple(stem for stem in own if len(stem) >= _PREFIX)

    def held(row: frozenset[str]) -> float:
        if own and own <= row:
            return 1.0
        return 0.6 if alike & row or (long and any(each.startswith(long) for each in row)) else 0.0

    return np.array([*map(held, rows)], np.float32)
