"""Ranking chosen on some corpora and measured on another: the weight of phrases, by leaving each corpus out in turn.

    python -m evals run bench-crossing --data DIR [--gitlab DIR] [--distractors DIR]

Words alone: on alert texts nearness in meaning changes nothing beyond noise, and a haystack takes minutes to embed.
GitLab's runbooks are a checkout of gitlab-com/runbooks.
"""

from __future__ import annotations

import argparse
import statistics
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

import click

from evals.bench.folds import ALERT, UNNAMED, Fold, folds, with_rules
from evals.bench.ranking import FORMS as APART
from evals.bench.report import Figure, report
from evals.corpus import load_folder_corpus
from interlock.index.chunks import Chunk, ContentKind
from interlock.index.ranking import analysis, fusion
from interlock.index.search import Index

FORMS = (*APART, ALERT, UNNAMED)
WEIGHTS = (0.0, 0.25, 0.5, 0.75, 1.0)
OURS = "interlock"
TARGETS = {"annotation": 0.88, "name": 0.98, ALERT: 0.98}
PEER = "BM25 of sections and titles"
CIRCULAR = (
    "the labels come from the links of these same rules, so this row measures that links are followed, "
    "not ranking; it chooses no weight and counts for no target"
)
_TITLE = 0.5  # the best of the weights that were tried for the peer
Method = str | float
First = Mapping[str, float]
"""The share of questions of each form whose first page is right."""


@dataclass(frozen=True)
class Crossed:
    """Recall@1 on one corpus: of the peer, of each weight, and of the search as it ships."""

    fold: str
    peer: First
    by_weight: Mapping[float, First]
    ours: First
    counts: Mapping[str, int]
    has_rules: bool = False


def crossed(corpora: Sequence[Fold], others: Sequence[Chunk]) -> list[Crossed]:
    """Every corpus, among other documentation when there is some."""
    rows, indexes = [], dict[int, Index]()
    for fold in corpora:
        if id(fold.chunks) not in indexes:
            chunks = [*fold.chunks, *others]
            indexes[id(fold.chunks)] = Index.from_counted_chunks(
                (chunk, analysis.count_chunk_terms(chunk)) for chunk in chunks
            )
        rows.append(_measured(fold, indexes[id(fold.chunks)]))
    return rows


def chosen(rows: Sequence[Crossed], without: str) -> float:
    """The weight that is best on all corpora but one; the smallest of equals."""
    others = [row for row in rows if row.fold != without and not row.has_rules] or rows
    return max(WEIGHTS, key=lambda w: (statistics.mean(row.by_weight[w]["annotation"] for row in others), -w))


def rendered(rows: Sequence[Crossed]) -> str:
    """A line a corpus; the weight beside a score was chosen on the other corpora."""
    lines = [f"| corpus | {PEER} | chosen elsewhere | interlock |", "|---|---|---|---|"]
    for row in rows:
        if row.has_rules:
            lines.append(f"| {row.fold} (links, not ranking) | - | - | {_said(row.ours)} |")
            continue
        weight = chosen(rows, row.fold)
        crossing = f"{_said(row.by_weight[weight])} ({weight:g})"
        lines.append(f"| {row.fold} | {_said(row.peer)} | {crossing} | {_said(row.ours)} |")
    counts = [
        f"{row.fold}: {row.counts[ALERT]} alerts are named on their page, {row.counts[UNNAMED]} are not"
        if not row.has_rules
        else f"{row.fold}: {CIRCULAR}"
        for row in rows
    ]
    said = "recall@1 by text / by name / as alerts arrive, named on their page / the same, not named there"
    return "\n".join([said, *lines, *counts])


def _measured(fold: Fold, index: Index) -> Crossed:
    folder = fold.chunks[0].meta.folder
    pages = [page.chunks[0] for page in index.pages]
    paths = [page.path if page.meta.folder == folder else "" for page in pages]
    kind: ContentKind | None = (
        "runbook" if fold.has_rules else None
    )  # as runbook_search asks: a rule is no page
    right: dict[tuple[str, Method], list[bool]] = defaultdict(list)
    with click.progressbar(fold.queries, label=fold.name) as queries:
        for query in queries:
            for method, path in _firsts(index, paths, folder, query.text, kind):
                right[query.form, method].append(path in query.gold)

    def of(method: Method) -> First:
        return {form: statistics.mean(right[form, method]) for form in FORMS if right[form, method]}

    counts = {form: len(right[form, OURS]) for form in FORMS}
    return Crossed(
        fold.name, of(PEER), {weight: of(weight) for weight in WEIGHTS}, of(OURS), counts, fold.has_rules
    )


def _firsts(
    index: Index, paths: Sequence[str], folder: str, query: str, kind: ContentKind | None
) -> Iterator[tuple[Method, str]]:
    """The first page by each method; '' for one of the other documentation."""
    import numpy as np

    evidence = index.compute_ranking_features(query)
    sections = np.maximum.reduceat(evidence.section_scores, evidence.first_sections)
    yield PEER, paths[int(np.argmax(sections + _TITLE * evidence.name_scores))]
    for weight in WEIGHTS:
        yield (
            weight,
            paths[int(np.argmax(fusion.fuse_ranking_scores(evidence, phrase_weight=weight).page_scores))],
        )
    for hit in index.search(query, k=1, kind=kind):
        yield OURS, hit.path if hit.meta.folder == folder else ""


def _said(first: First) -> str:
    return " / ".join(f"{first[form]:.3f}" if form in first else "-" for form in FORMS)


def figures(rows: Sequence[Crossed], where: str) -> list[Figure]:
    """The search as it ships, on every corpus."""
    return [
        Figure(
            f"{form} recall@1, {row.fold}{where}",
            round(row.ours[form], 4),
            "share",
            f">={least:g}",
            f"{PEER}, {row.fold}{where}: {row.peer[form]:.3f} on {form}",
            row.ours[form] >= least,
        )
        for row in rows
        for form, least in TARGETS.items()
        if form in row.ours and not row.has_rules
    ]


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the bench; 0 when every target holds."""
    parser = argparse.ArgumentParser(description="ranking measured on corpora that did not choose it")
    parser.add_argument("--data", type=Path, required=True, help="folder with corpus/ and queries-dev.jsonl")
    parser.add_argument("--gitlab", type=Path, help="a checkout of GitLab's runbooks")
    parser.add_argument("--distractors", type=Path, help="folder of other documentation to search among")
    given = parser.parse_args(arguments)
    corpora = folds(given.data, given.gitlab)
    corpora += [with_rules(fold, given.gitlab) for fold in corpora if fold.name == "gitlab"]
    measured = figures_of(corpora, [], "")
    if given.distractors:
        measured += figures_of(
            corpora, load_folder_corpus(given.distractors, redact=str).chunks, ", haystack"
        )
    report(measured)
    return 0 if all(figure.holds for figure in measured) else 1


def figures_of(corpora: Sequence[Fold], others: Sequence[Chunk], where: str) -> list[Figure]:
    """The figures among other documentation, their table printed on the way."""
    rows = crossed(corpora, others)
    click.echo(f"{len(others)} chunks of other documentation around\n{rendered(rows)}\n")
    return figures(rows, where)
