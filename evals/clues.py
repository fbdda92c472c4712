"""Learns which clue of a cluster answers a question, and measures it on sets of questions kept apart.

    python -m evals run train-clues --cache DIR            a fifth of the sets kept apart in turn
    python -m evals run train-clues --cache DIR --write    writes what the product loads

Nobody labelled the clues: one counts as an answer by how much it has of the true answer in `evals/asked`, which is
model-labelled. Reading the clusters takes an hour on one core; DIR keeps what was read until the features change.
"""

from __future__ import annotations

import math
import os
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

import click
import numpy as np

from evals.everyday import EverydayQuestion, conversations_of, folder_of
from evals.invented_sets import all_sets
from evals.runner import ASKER, opened, read_cases
from interlock.agent.builtin.clues.clue import Clue, clues
from interlock.agent.builtin.clues.features import features
from interlock.agent.builtin.clues.ranking import WEIGHTS, Network
from interlock.agent.builtin.exact.semantic_match import Meaning
from interlock.agent.builtin.facts.calls import QuestionCalls
from interlock.agent.builtin.question.inquiry import Inquiry, earlier_of
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.question.names import NameDirectory
from interlock.agent.builtin.question.stopwords import FUNCTION_WORDS
from interlock.agent.builtin.respond import respond
from interlock.agent.evidence_list import EvidenceList
from interlock.agent.runtime import Runtime
from interlock.agent.settings import AgentSettings
from interlock.agent.spend import Spend
from interlock.core.errors import BadInput
from interlock.core.patterns import stands_in
from interlock.core.settings.load import cache_dir
from interlock.index.embedding.local import LocalEmbedder, open_local
from interlock.tools.kubernetes.relevance import stems

if TYPE_CHECKING:
    from interlock.index.embedding import Vectors

HIDDEN, PASSES, BATCH, SHRINK, RATE, NETWORKS, FOLDS = 48, 25, 32, 6e-3, 3e-3, 3, 5
_NONE, _SHARP = 3.9, 2.2
"""How much of the true answer a clue must have to be as good as none, and how far the best one is ahead."""
_WITHOUT_END = AgentSettings.model_construct(max_tool_calls=10**6, max_seconds=math.inf)


@dataclass(frozen=True)
class Example:
    """The clues of one question: their features, the share that each deserves, whose they are, and whom the truth names."""

    rows: Vectors
    wanted: Vectors
    owners: Vectors
    named: Vectors


def example(inquiry: Inquiry, meaning: Meaning, truth: str) -> Example:
    """A question with its true answer."""
    every = clues(inquiry)
    english = in_english(truth)
    named = np.array([stands_in(truth, clue.owner.name) for clue in every], np.float32)
    dated = np.array([any(at and f"{at:%H:%M}" in truth for at in _times(clue)) for clue in every])
    alike = meaning.vectors([clue.compared for clue in every]) @ meaning.vector(english)
    has = 0.9 * np.sqrt(_shared(every, english, inquiry.text)) + 3 * alike + 0.8 * named + 0.6 * dated
    powers = np.exp(_SHARP * (has - _NONE))
    owners = np.unique([str(clue.owner) for clue in every], return_inverse=True)[1].astype(np.float32)
    return Example(
        features(inquiry, meaning, every), (powers / (powers.sum() + 1)).astype(np.float32), owners, named
    )


def _times(clue: Clue) -> Iterator[datetime | None]:
    yield clue.first
    yield clue.at if clue.times == 1 else None


def _shared(every: Sequence[Clue], truth: str, question: str) -> Vectors:
    """The rarity of the words that each clue has of the truth; little for those that the question had too."""
    true, asked = set(stems(truth)) - FUNCTION_WORDS, set(stems(question))
    counts = Counter(word for clue in every for word in clue.stems)

    def worth(clue: Clue) -> float:
        known = asked | set(stems(clue.owner.name))
        weights = (
            math.log(1 + len(every) / counts[word])
            * (0.4 if word in known else 1)
            * (0.4 if len(word) < 3 else 1)
            for word in clue.stems & true
        )
        return sum(weights) / math.sqrt(max(1, len(clue.stems) / 10))

    return np.array([*map(worth, every)], np.float32)


def examples_of(runtime: Runtime, rows: Sequence[EverydayQuestion]) -> Iterator[Example]:
    """The questions about one cluster, which is read once for all."""
    assert runtime.meaning is not None
    runner = runtime.calls(ASKER, "clues")
    calls = QuestionCalls(
        runner.call, EvidenceList(), Spend(_WITHOUT_END), lambda _: None, runtime.clock.now()
    )
    for talk in conversations_of(rows):
        earlier = None
        for row in talk:
            inquiry = Inquiry(
                row.question, calls, NameDirectory(calls), earlier=earlier, meaning=runtime.meaning
            )
            yield example(inquiry, runtime.meaning, row.truth)
            earlier = earlier_of(row.question, respond(inquiry).about) if row is not talk[-1] else None


def of_set(file: Path, cache: Path) -> list[Example]:
    """The examples of a set of questions, as they were kept or else read now."""
    cache_file = cache / f"{file.stem}.npz"
    if not cache_file.exists():
        rows, every = read_cases(file, EverydayQuestion), list[Example]()
        for replay in dict.fromkeys(row.replay for row in rows):
            with tempfile.TemporaryDirectory() as scratch:
                folder = folder_of(file, replay, Path(scratch))
                with opened(
                    Path(scratch), folder, cache=cache_dir(os.environ), environment=os.environ
                ) as runtime:
                    every += examples_of(runtime, [row for row in rows if row.replay == replay])
        keep(cache_file, every)
    with np.load(cache_file) as held:
        tables = [held[name].astype(np.float32) for name in held.files]
    return [Example(table[:, 3:], *table[:, :3].T) for table in tables]


def keep(file: Path, every: Sequence[Example]) -> None:
    """Whole or not at all."""
    tables = (np.column_stack([e.wanted, e.owners, e.named, e.rows]).astype(np.float16) for e in every)
    fresh = file.with_suffix(".new.npz")
    np.savez(fresh, *tables)
    fresh.replace(file)


def fitted(every: Sequence[Example], seed: int) -> Network:
    """One network, by Adam on the cross-entropy of the shares: the same examples and seed give the same weights."""
    chance, width = np.random.default_rng(seed), every[0].rows.shape[1]
    first = (
        chance.normal(size=(width, HIDDEN)) / math.sqrt(width),
        np.zeros(HIDDEN),
        chance.normal(size=HIDDEN) / 10,
        np.zeros(width),
    )
    layers = [layer.astype(np.float32) for layer in first]
    means, squares = [0 * layer for layer in layers], [0 * layer for layer in layers]
    batches = [
        b
        for _ in range(PASSES)
        for b in np.array_split(chance.permutation(len(every)), math.ceil(len(every) / BATCH))
    ]
    for step, batch in enumerate(batches, 1):
        rate = RATE * min(1, 2 * (1 - step / len(batches)) + 0.02)
        for place, slope in enumerate(_slopes(Network(*layers), [every[number] for number in batch])):
            means[place] += 0.1 * (slope - means[place])
            squares[place] += 0.001 * (slope * slope - squares[place])
            mean, square = means[place] / (1 - 0.9**step), squares[place] / (1 - 0.999**step)
            layers[place] -= rate * mean / (np.sqrt(square) + 1e-8)
    return Network(*layers)


def _slopes(network: Network, batch: Sequence[Example]) -> tuple[Vectors, ...]:
    rows = np.concatenate([each.rows for each in batch])
    off = np.concatenate([network.shares(each.rows) - each.wanted for each in batch]) / len(batch)
    hidden = np.maximum(rows @ network.hidden + network.bias, 0)
    back = np.outer(off, network.out) * (hidden > 0)
    return (
        rows.T @ back + SHRINK * network.hidden,
        back.sum(axis=0),
        off @ hidden + SHRINK * network.out,
        off @ rows + SHRINK * network.direct,
    )


def averaged(networks: Sequence[Network]) -> Network:
    """One wider network that gives the mean of their sums."""
    return Network(
        np.hstack([each.hidden for each in networks]),
        np.concatenate([each.bias for each in networks]),
        np.concatenate([each.out / np.float32(len(networks)) for each in networks]),
        np.mean([each.direct for each in networks], axis=0),
    )


def hits(network: Network, each: Example) -> tuple[float, float, float]:
    """Whether the best clue is first, among the first three, and the first workload one that the truth names, if any."""
    shares = network.shares(each.rows)
    first = np.argsort(-shares)[:3]
    owner = np.bincount(each.owners.astype(int), shares).argmax()
    named = float(each.named[each.owners == owner].max()) if each.named.any() else math.nan
    return float(each.wanted.argmax() == first[0]), float(each.wanted.argmax() in first), named


@click.command()
@click.option(
    "--cache", required=True, type=click.Path(file_okay=False, path_type=Path), help="Keeps what was read."
)
@click.option("--write", is_flag=True, help="Write the weights that the product loads, and measure nothing.")
@click.option("--without", multiple=True, help="A set that is not learned from.")
def main(cache: Path, write: bool, without: tuple[str, ...]) -> None:
    """Learn which clues answer questions, from all sets: the older ones are restored as by `python -m evals fetch`."""
    embedder = open_local()
    if not isinstance(embedder, LocalEmbedder):
        raise BadInput(embedder.reason, hint=embedder.hint)
    cache.mkdir(parents=True, exist_ok=True)
    with click.progressbar([f for f in all_sets() if f.stem not in without]) as files:
        sets = [of_set(file, cache) for file in files]
    click.echo(f"{sum(map(len, sets))} questions in {len(sets)} sets")
    if write:
        network = averaged([fitted([each for one in sets for each in one], seed) for seed in range(NETWORKS)])
        layers = {name: layer.astype(np.float16) for name, layer in vars(network).items()}
        np.savez_compressed(WEIGHTS, allow_pickle=False, model=np.array(embedder.id), **layers)
        click.echo(f"written: {WEIGHTS}")
        return
    measured = []
    for fold in range(FOLDS):
        network = fitted(
            [each for number, one in enumerate(sets) if number % FOLDS != fold for each in one], 0
        )
        measured += [hits(network, each) for one in sets[fold::FOLDS] for each in one]
    first, three, owner = np.nanmean(measured, axis=0)
    click.echo(
        f"best clue first: {first:.3f}; among the first three: {three:.3f}; a workload that the truth names: {owner:.3f}"
    )
