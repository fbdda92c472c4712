"""When search says that it has no good page: real questions lost against unrelated ones answered, floor by floor.

    python -m evals run abstention --data DIR

DIR is the runbook benchmark: `corpus/` and `queries-dev.jsonl`. The `measuring` questions set nothing: the floor in
use was settled by the `setting` ones and the development queries.
"""

from __future__ import annotations

import math
import os
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click
import yaml

from evals.bench import unrelated
from evals.bench.ranking import read_queries
from evals.bench.retrieval import open_bench
from evals.corpus import Corpus, build_keyword_index, load_folder_corpus
from evals.runner import Outcome, Scored, scored
from interlock.core.settings.load import resolve_cache_dir
from interlock.index.ranking import fusion
from interlock.index.search import Index

if TYPE_CHECKING:
    from interlock.index.embedding import Embedder

QUESTIONS = Path(__file__).parent / "questions.yaml"
_STEPS = tuple(n / 20 for n in range(20, 91, 5))
WORDS, MEANING = "words alone", "words and meaning"
LEAST = {f"development, {WORDS}": 0.99, f"development, {MEANING}": 0.99, f"measuring, {MEANING}": 0.8}
"""The shares that have to be right."""


def read_questions() -> dict[str, list[str]]:
    """The questions that no page answers, by what they are for."""
    loaded = yaml.safe_load(QUESTIONS.read_text("utf-8"))
    return {"setting": [*loaded["setting"], *unrelated.SETTING], "measuring": loaded["measuring"]}


def strength(index: Index, embedder: Embedder | None, question: str) -> float:
    """How far the best page reaches, as a multiple of what the question asks; endless where it is named outright."""
    hits = index.search(question, k=1)
    if not hits:
        return 0.0
    evidence = index.compute_ranking_features(question, embedder.embed([question])[0] if embedder else None)
    if fusion.is_weak_match(hits[0].score, evidence) and not hits[0].is_weak:
        return math.inf
    return hits[0].score / evidence.query_weight if evidence.query_weight else 0.0


def curve(strengths: Mapping[str, Sequence[float]], in_use: float) -> str:
    """The table: of each kind, the share at or above a floor; of the development queries, the share below."""
    lines = [
        "| floor | development queries lost | setting questions answered | measuring questions answered |",
        "|---|---|---|---|",
    ]
    for floor in sorted({*_STEPS, in_use}):
        lost = sum(value < floor for value in strengths["development"])
        cells = [f"{lost}/{len(strengths['development'])}"]
        for kind in ("setting", "measuring"):
            answered = sum(value >= floor for value in strengths[kind])
            cells.append(f"{answered}/{len(strengths[kind])}")
        mark = " (in use)" if floor == in_use else ""
        lines.append(f"| {floor:.2f}{mark} | " + " | ".join(cells) + " |")
    return "\n".join(lines)


@click.command("abstention")
@click.option(
    "--data",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    required=True,
    help="Folder with corpus/ and queries-dev.jsonl.",
)
@click.option("--cache", type=click.Path(path_type=Path), help="Where vectors are kept.")
@scored(LEAST)
def main(data: Path, cache: Path | None) -> Iterator[Scored | str]:
    """Search for pages that are there and for pages that are not."""
    asked = {"development": [q.text for q in read_queries(data / "queries-dev.jsonl")], **read_questions()}
    chunks = load_folder_corpus(data / "corpus", redact=str).chunks
    bench = open_bench(chunks, cache or resolve_cache_dir(os.environ) / "bench")
    words = build_keyword_index([Corpus("corpus", tuple(bench.chunks))])
    yield from _judged(WORDS, words, None, asked, fusion.MIN_LEXICAL_SCORE_RATIO)
    if bench.embedder is not None:
        yield from _judged(MEANING, bench.index, bench.embedder, asked, fusion.MIN_HYBRID_SCORE_RATIO)


def _judged(
    way: str, index: Index, embedder: Embedder | None, asked: Mapping[str, Sequence[str]], floor: float
) -> Iterator[Scored | str]:
    strengths = {kind: [strength(index, embedder, text) for text in texts] for kind, texts in asked.items()}
    yield f"{way}\n{curve(strengths, floor)}\n"
    for kind, why in (
        ("development", "its page is called weak"),
        ("measuring", "a page is offered, none answers it"),
    ):
        for number, (text, value) in enumerate(zip(asked[kind], strengths[kind], strict=True), 1):
            right = (value >= floor) == (kind == "development")
            outcome: Outcome = "right" if right else "abstained" if kind == "development" else "wrong"
            yield Scored(f"{kind} {number}", text, outcome, "" if right else why, group=f"{kind}, {way}")
