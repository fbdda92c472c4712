"""Real queries, and how well a ranking finds their pages."""

from __future__ import annotations

import json
import statistics
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from interlock.index.search import Index

Ranker = Callable[[str], Sequence[str]]


@dataclass(frozen=True, slots=True)
class Query:
    """A real question and the pages that answer it."""

    form: str
    text: str
    gold: frozenset[str]


@dataclass(frozen=True, slots=True)
class Quality:
    """Recall at 1, 3 and 5, and the mean reciprocal rank within ten."""

    recall1: float
    recall3: float
    recall5: float
    mrr10: float


def read_queries(file: Path) -> list[Query]:
    """The queries of a JSON lines file."""
    rows = (json.loads(line) for line in file.read_text("utf-8").splitlines() if line.strip())
    return [Query(row["form"], row["query"], frozenset(row["gold_paths"])) for row in rows]


def quality(rank: Ranker, queries: Sequence[Query]) -> Quality:
    """How well a ranker finds the gold pages."""
    places = [_place(rank(query.text)[:10], query.gold) for query in queries]
    return Quality(
        recall1=_recall(places, 1),
        recall3=_recall(places, 3),
        recall5=_recall(places, 5),
        mrr10=statistics.mean(1 / place if place else 0.0 for place in places),
    )


def index_ranker(index: Index) -> Ranker:
    """Ours. A copy is as good as the page it copies, and directly follows it."""

    def rank(query: str) -> list[str]:
        hits = index.search(query, k=10)
        return [path for hit in hits for path in (hit.path, *(copy.path for copy in hit.copies))]

    return rank


def kept(index: Index, questions: Sequence[str]) -> float:
    """The share of questions whose best hit is not weak."""
    first = [index.search(question, k=1) for question in questions]
    return sum(bool(hits) and not hits[0].is_weak for hits in first) / len(questions)


def _recall(places: Sequence[int], k: int) -> float:
    return sum(0 < place <= k for place in places) / len(places)


def _place(ranked: Sequence[str], gold: frozenset[str]) -> int:
    return next((n for n, path in enumerate(ranked, start=1) if path in gold), 0)
