"""Computes the input of the ranking network: one row of numeric features for each clue.

Features cover similarity to the question, the state of the workload, related workloads and timing. Related workloads matter
because a question often describes one workload while the cause is in another that it calls, or in an earlier change.
The constant factors only bring the columns to a similar scale. Retrain the weights after changing any column.
"""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime
from itertools import pairwise, product
from typing import TYPE_CHECKING

import numpy as np

from interlock.agent.builtin.aspect_scores import scores
from interlock.agent.builtin.clues.clue import KINDS, Clue
from interlock.agent.builtin.clues.table import Column, Table
from interlock.agent.builtin.facts.statements import OF_NUMBERS
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.polarity import COMPLAINS
from interlock.agent.builtin.question.stopwords import FUNCTION_WORDS
from interlock.tools.kubernetes.relevance import stems

if TYPE_CHECKING:
    from interlock.agent.builtin.exact.semantic_match import Meaning
    from interlock.index.embedding import Vectors

_ASPECTS = (
    "cause",
    "state over urgent ours",
    "safe reload",
    "fix",
    "changed who before release version",
    "setting schedule scaling expiry",
    "amount count usage gpus",
    "lastrun",
    "affected same",
    "since crashed",
    "owner",
    "message logs topic",
)
"""Aspects that want the same clues."""
_DAYS = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_HOUR = re.compile(r"\b([01]?\d|2[0-3]):([0-5]\d)\b")
_PROPER = re.compile(r"\b[A-Z][a-z]{3,}\b")
_SMALL = frozenset(stems(" ".join(FUNCTION_WORDS)))
_RARE, _ENOUGH, _ALIKE, _MINUTES = 6, 3.0, 0.8, 10
_AMISS = "something went wrong and is not done: refused, ignored, missing, stopped"
_SIGNS = (
    re.compile(r"\b(?:GET|POST|PUT|DELETE|HEAD)\b"),
    re.compile(r"\b[45]\d\d\b"),
    re.compile(
        r"\b(?:not|no|n't|unknown|ignor\w*|skip\w*|drop\w*|instead|fall\w* ?back|closed|stale|full|exceed\w*|deprecat\w*|only|still)\b",
        re.IGNORECASE,
    ),
    re.compile(r"\d"),
    re.compile(r"kubectl"),
    re.compile(r"[A-Z]_[A-Z]"),
)
"""A request, a refusal, a doubt, a number, something done by hand, a setting."""


def features(inquiry: Inquiry, meaning: Meaning, clues: Sequence[Clue]) -> Vectors:
    """Return a float32 matrix with one row per clue and one column per feature. `meaning` embeds the texts."""
    table = Table(inquiry, meaning, clues)
    groups = (_likeness, _wording, _workload, _surroundings, _sort, _times, _ties, _question)
    columns = [np.asarray(column, np.float32) for group in groups for column in group(table)]
    return np.stack([np.broadcast_to(column, len(clues)) for column in columns], axis=1)


def _likeness(table: Table) -> Iterator[Column]:
    """Yield each clue's similarity to the question, by embedding and by words.

    Each measure is given as is, relative to the best clue, and relative to the best clue of the same workload.
    """
    own = table.vectors @ table.meaning.vector(table.asked)
    words, own_words = table.held.sum(axis=1) / 4, table.holding(table.asked).sum(axis=1) / 4
    for values in (table.alike * 3, own * 3, words, own_words):
        yield from (values, values - values.max(), values - table.most(values)[table.place])
    yield 1 / (1 + np.argsort(np.argsort(-table.alike)))


def _wording(table: Table) -> Iterator[Column]:
    """Yield columns for the numbers, rare words, word pairs and proper names that a clue shares with the question."""
    numbers = set(re.findall(r"\d{2,}", table.asked))
    pairs = {pair for pair in pairwise(stems(table.both)) if not _SMALL.issuperset(pair)}
    names = _proper(table.inquiry.text) - _SMALL
    yield table.each(lambda clue: bool(numbers & clue.stems))
    for values in (
        table.held.max(axis=1) / 2,
        table.each(lambda clue: min(len(pairs & set(pairwise(stems(clue.text)))), 2)),
        table.each(lambda clue: bool(names & _proper(clue.text))),
    ):
        best = table.most(values)[table.place]
        yield from (values, best, best - values.max())


def _workload(table: Table) -> Iterator[Column]:
    """Yield columns that estimate whether the question is about the clue's workload."""
    unwell = table.most(table.alike * (table.bad > 0)) * 3
    for values in (
        table.most(table.alike) * 3,
        unwell,
        table.covered,
        table.by_name[0] * 3,
        table.by_name[1],
    ):
        yield from (values[table.place], values[table.place] - values.max())
    guesses = (table.meant, np.log(table.meant + 1e-4) / 4, table.named, table.named >= 1, table.spoken_of)
    yield from (values[table.place] for values in guesses)


def _surroundings(table: Table) -> Iterator[Column]:
    """Yield columns for the health of the clue's workload and its relation to the workload in question.

    The relations are caller, callee and same namespace. A workload counts as a caller if one of its clues names the other.
    """
    owners, meant = table.owners, table.meant
    calls = np.zeros((len(owners), len(owners)), np.float32)
    np.maximum.at(calls, table.place, table.names)
    spaces = np.array([owner.namespace for owner in owners])
    beside = (spaces[:, None] == spaces) & ~np.eye(len(spaces), dtype=bool)
    troubled, complains = (table.most(table.bad * (table.kinds == kind)) / 2 for kind in ("trouble", "log"))
    said = {m.objects[0].name for m in table.inquiry.mentions if m.objects[0].kind == "Namespace"}
    of_workloads: tuple[Column, ...] = (
        meant @ calls,
        calls @ meant,
        meant @ calls @ calls > 0.3,
        beside @ meant,
        (meant * np.maximum(troubled, complains)) @ calls,
        troubled,
        complains,
        table.most(table.kinds == "past"),
        table.most(table.fresh_changes),
        np.array([owner.namespace in said for owner in owners]),
        np.array([owner.kind in ("CronJob", "Job") for owner in owners]),
        np.array([owner.namespace.startswith("kube-") or not owner.namespace for owner in owners]),
    )
    yield from (values[table.place] for values in of_workloads)
    yield from (table.names @ meant, meant @ troubled, meant @ complains)


def _sort(table: Table) -> Iterator[Column]:
    """Yield columns that describe the clue itself: kind, severity, count, length, text patterns and rarity."""
    yield from (table.kinds == kind for kind in KINDS)
    yield from (table.bad == 1, table.bad == 2)
    yield table.each(lambda clue: math.log(clue.times) / 3)
    yield table.each(lambda clue: math.log(1 + len(clue.text.split())) / 2)
    yield from (np.array([sign.search(clue.text) is not None for clue in table.clues]) for sign in _SIGNS)
    yield ((table.vectors @ table.vectors.T) > _ALIKE).sum(axis=1) ** -0.5
    yield table.vectors @ table.meaning.vector(_AMISS) * 3


def _times(table: Table) -> Iterator[Column]:
    """Yield columns for the clue's time relative to now, to the start of its log, and to times in the question."""
    now, last = table.inquiry.calls.now, table.hours(lambda clue: clue.at)
    logs = (table.kinds == "log") * np.isfinite(table.age)
    age, seen = np.nan_to_num(table.age, posinf=0), np.nan_to_num(last, posinf=0)
    span = table.most(age * logs)[table.place] + 1e-3
    yield from (np.exp(-table.age / hours) for hours in (3, 24, 168))
    yield from (np.exp(-last * 4), np.exp(-last / 12), logs * (1 - age / span), logs * seen / span)
    lately = np.exp(-last / 100)
    yield logs * (lately >= table.most(lately * logs)[table.place])
    days = _days(table.both.lower(), now)
    minutes = [int(hour) * 60 + int(minute) for hour, minute in _HOUR.findall(table.both)]
    began = [clue.first for clue in table.clues]
    yield np.array(
        [(1 if (now.date() - at.date()).days in days else -1) if at and days else 0 for at in began]
    )
    yield np.array(
        [any(at and abs(at.hour * 60 + at.minute - m) <= _MINUTES for m in minutes) for at in began]
    )


def _ties(table: Table) -> Iterator[Column]:
    """Yield columns that link a clue to errors, troubles and recent changes by words, embedding and time.

    The links are measured within the clue's own workload and to the workload in question.
    """
    own = table.place[:, None] == table.place
    other = (table.kinds[:, None] != table.kinds) | ~own
    dated, age = np.isfinite(table.age), np.nan_to_num(table.age, posinf=0)
    later = np.where(dated[:, None] & dated, age[:, None] - age, -np.inf)
    follows, same_day = (np.exp(-np.abs(later) / hours) * (later > -0.05) for hours in (1, 12))
    shared = _shared([clue.stems for clue in table.clues])
    sorts = (table.bad > 0, table.kinds == "trouble", table.fresh_changes)
    for sort, tie in product(sorts, (shared, table.vectors @ table.vectors.T, follows, follows.T, same_day)):
        of_sort = tie * other * sort
        yield from ((of_sort * own).max(axis=1), (of_sort * table.meant[table.place]).max(axis=1))
    like = np.exp(8 * (table.alike - table.alike.max()))
    yield from ((tie * other * like).max(axis=1) for tie in (shared, follows))


def _question(table: Table) -> Iterator[Column]:
    """Return columns that describe the question. Each holds a single value that applies to all clues."""
    inquiry = table.inquiry
    weights = {aspect.name: min(weight, 10) / 10 for weight, aspect in scores(inquiry).ranked}
    values = (
        *(sum(weights.get(name, 0.0) for name in group.split()) for group in _ASPECTS),
        COMPLAINS.search(table.asked) is not None,
        inquiry.only_tells,
        inquiry.whether,
        inquiry.has(OF_NUMBERS),
        bool(table.before),
        table.named.max() >= 1,
        math.log(1 + len(table.asked.split())) / 3,
        table.meant.max(),
    )
    return (np.full(1, value) for value in values)


def _proper(text: str) -> set[str]:
    """Return the stems of the capitalised words in `text` that have at least four letters."""
    return set(stems(" ".join(_PROPER.findall(text))))


def _shared(words: Sequence[frozenset[str]]) -> Column:
    """Take the word stems of each clue and return a square matrix of their overlap in rare words, from 0 to 1."""
    counts = Counter(word for row in words for word in row)
    rare = [word for word, count in counts.items() if 1 < count <= _RARE and len(word) > 2]
    column = {word: number for number, word in enumerate(rare)}
    rows = np.zeros((len(words), len(rare)), np.float32)
    for number, row in enumerate(words):
        rows[number, [column[word] for word in row if word in column]] = 1
    return np.asarray(np.minimum(rows @ rows.T, _ENOUGH) / _ENOUGH)


def _days(text: str, now: datetime) -> set[int]:
    """Return the days that the lower-case `text` mentions, as days before `now`: 0 is today, 1 is yesterday."""
    days = {(now.weekday() - number) % 7 for number, day in enumerate(_DAYS) if day in text}
    days |= {0} if re.search(r"today|this (?:morning|afternoon)|tonight|lunch|last night", text) else set()
    days |= {1} if re.search(r"yesterday|last night", text) else set()
    return days | ({(now.weekday() - day) % 7 for day in (4, 5, 6)} if "weekend" in text else set())
