"""Holds the intermediate arrays that several features in `features.py` share, computed once per question."""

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
    """Numeric arrays about the clues of one question and their workloads.

    Attributes:
        owners: The distinct workloads of the clues.
        place: Each clue's index in `owners`. `values[place]` turns per-workload values into per-clue values.
        vectors: The embedding of each clue.
        asked: The question in English.
        before: The previous question in English if this one continues it, otherwise ''.
        both: `before` followed by `asked`.
        alike: Each clue's embedding similarity to `both`.
        held: The word matches of each clue with `both`; see `holding`.
        bad: The severity of each clue.
        kinds: The kind of each clue.
        age: The hours since each clue was first seen.
        fresh_changes: A weight that decays from 1 with the age of a change; 0 for other clues.
    """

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
        """Apply `value` to every clue and return the results as an array."""
        return np.array([value(clue) for clue in self.clues], np.float32)

    def hours(self, time: Callable[[Clue], datetime | None]) -> Column:
        """Return the hours from `time(clue)` until now for each clue, or infinity where the time is None."""
        now = self.inquiry.calls.now
        return self.each(lambda c: max((now - at) / timedelta(hours=1), 0) if (at := time(c)) else math.inf)

    def most(self, values: Column) -> Column:
        """Take one value per clue and return the maximum per workload, at least zero."""
        best = np.zeros(len(self.owners), np.float32)
        np.maximum.at(best, self.place, values)
        return best

    def holding(self, text: str) -> Column:
        """Return a matrix of matches between the clues (rows) and the words of `text`, weighted by word rarity."""
        return _held(text, [clue.stems for clue in self.clues], self.place)

    @cached_property
    def named(self) -> Column:
        """For each workload, the confidence that the question names it."""
        scores: dict[tuple[str, str], float] = {}
        for mention in self.inquiry.mentions:
            for rank, item in enumerate(mention.objects[:3]):
                place = item.namespace, item.name
                scores[place] = max(scores.get(place, 0.0), mention.score - 0.1 * rank)
        return np.array([scores.get((owner.namespace, owner.name), 0.0) for owner in self.owners], np.float32)

    @cached_property
    def spoken_of(self) -> Column:
        """For each workload, its reciprocal rank among the subjects of the previous answer, or 0."""
        about = self.inquiry.earlier.about if self.inquiry.earlier else ()
        return np.array([1 / (1 + about.index(o)) if o in about else 0.0 for o in self.owners], np.float32)

    @cached_property
    def by_name(self) -> tuple[Column, Column]:
        """For each workload, the similarity of its name to the question: (by embedding, by words)."""
        names = [owner.name.replace("-", " ") for owner in self.owners]
        words = _held(self.both, [frozenset(stems(name)) for name in names], np.arange(len(names)))
        return self.meaning.vectors(names) @ self.meaning.vector(self.both), words.sum(axis=1) / 3

    @cached_property
    def covered(self) -> Column:
        """For each workload, a rarity-weighted score of the question's words that occur in its clues."""
        return np.asarray(np.sum([self.most(column) for column in self.held.T], axis=0) / 6)

    @cached_property
    def meant(self) -> Column:
        """For each workload, a heuristic probability that the question is about it. The values add up to 1."""
        sums = 9 * self.most(self.alike) + 3 * self.by_name[0] + self.by_name[1] + 1.5 * self.covered
        sums = sums + 4 * (self.named >= 1) + self.named + 2 * self.spoken_of
        powers = np.exp(sums - sums.max())
        return np.asarray(powers / powers.sum())

    @cached_property
    def names(self) -> Column:
        """A matrix of clues by workloads, with 1 where a clue names a workload other than its own."""
        words = [set(_NAME.findall(clue.text.lower())) for clue in self.clues]
        named = np.array([[owner.name in said for owner in self.owners] for said in words], np.float32)
        named[np.arange(len(words)), self.place] = 0
        return named


def _held(text: str, rows: Sequence[frozenset[str]], place: Column) -> Column:
    """Return the matches of `rows` with the words of `text`: a zero column, then one column per word that matches.

    `place` maps rows to workloads. A word weighs more the fewer workloads contain it.
    """
    columns: list[Column] = [np.zeros(len(rows), np.float32)]
    for word in words_of(text):
        held = _holds(word, rows)
        if holders := len(set(place[held > 0].tolist())):
            rarity = math.log(1 + (place.max() + 1) / holders)
            columns.append(held * rarity * (0.4 if word.lower() in ASKED else 1.0))
    return np.stack(columns, axis=1)


def _holds(word: str, rows: Sequence[frozenset[str]]) -> Column:
    """Score each row of stems: 1 if it contains `word`, 0.6 for a synonym or a longer form, otherwise 0."""
    own, alike = frozenset(stems(word)), frozenset(stems(synonyms(word)))
    long = tuple(stem for stem in own if len(stem) >= _PREFIX)

    def held(row: frozenset[str]) -> float:
        if own and own <= row:
            return 1.0
        return 0.6 if alike & row or (long and any(each.startswith(long) for each in row)) else 0.0

    return np.array([*map(held, rows)], np.float32)
