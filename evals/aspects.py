"""Learns which aspect a question asks about, and measures it on questions kept apart.

    python -m evals run train-aspects            cross-validated, a fifth of the sets of questions at a time
    python -m evals run train-aspects --write    writes what the product loads

`evals/asked/aspects.tsv` has the questions that people typed, `phrases.tsv` more wordings; names stand as `it`. All
labels are model-labelled.
"""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

import click
import numpy as np

from interlock.agent.builtin.aspect_scores import WEIGHTS, features, probabilities
from interlock.core.errors import BadInput
from interlock.index.embedding.local import LocalEmbedder, open_local

if TYPE_CHECKING:
    from interlock.index.embedding import Vectors

ASKED = Path(__file__).parent / "asked"
SHRINK, STEPS, RATE, FOLDS = 1e-4, 400, 0.05, 5
WORDING = 3
"""How many typed questions a wording counts as: lists and rare aspects stand almost only there."""


@dataclass(frozen=True)
class Phrase:
    """A question with names masked, and what it asks about. Phrases of no set are never tested on."""

    asked: str
    aspect: str
    text: str
    follows: bool

    @property
    def set(self) -> str:
        """The set of sixty that it belongs to."""
        return self.asked.partition("-")[0].rstrip("0123456789")


def phrases() -> list[Phrase]:
    """Every labelled question."""
    typed = (line.split("\t") for line in (ASKED / "aspects.tsv").read_text("utf-8").splitlines())
    more = (line.split("\t") for line in (ASKED / "phrases.tsv").read_text("utf-8").splitlines())
    return [
        *(Phrase(id_, aspect, text, follows == "+") for id_, aspect, follows, text in typed),
        *(Phrase("", aspect, text.lower(), follows=False) for aspect, text in more),
    ]


def fitted(rows: Vectors, wanted: Vectors) -> Vectors:
    """Weights of a multinomial regression, by Adam from zero: the same rows give the same weights.

    A row counts as many times as its line of `wanted` adds up to.
    """
    counts = wanted.sum(axis=1, keepdims=True)
    weights = np.zeros((rows.shape[1], wanted.shape[1]), np.float64)
    mean, square = np.zeros_like(weights), np.zeros_like(weights)
    for step in range(1, STEPS + 1):
        shares = probabilities(rows @ weights.astype(np.float32))
        slope = rows.T @ (counts * shares - wanted) / counts.sum() + SHRINK * weights
        mean = 0.9 * mean + 0.1 * slope
        square = 0.999 * square + 0.001 * slope * slope
        weights -= RATE * (mean / (1 - 0.9**step)) / (np.sqrt(square / (1 - 0.999**step)) + 1e-8)
    return weights.astype(np.float32)


@click.command()
@click.option("--write", is_flag=True, help="Write the weights that the product loads.")
def main(write: bool) -> None:
    """Learn the aspects of questions."""
    embedder = open_local()
    if not isinstance(embedder, LocalEmbedder):
        raise BadInput(embedder.reason, hint=embedder.hint)
    known = phrases()
    names = sorted({phrase.aspect for phrase in known})
    vectors = embedder.embed([phrase.text for phrase in known])
    rows = features([p.text for p in known], vectors, [p.follows for p in known], names)
    wanted = np.eye(len(names), dtype=np.float32)[[names.index(p.aspect) for p in known]]
    sets = np.array([phrase.set for phrase in known])
    wanted[sets == ""] *= WORDING
    first, second = 0, 0
    named = sorted({phrase.set for phrase in known} - {""})
    for fold in range(FOLDS):
        apart = np.isin(sets, named[fold::FOLDS])
        order = (rows[apart] @ fitted(rows[~apart], wanted[~apart])).argsort(axis=1)
        truth = wanted[apart].argmax(axis=1)
        first += int((order[:, -1] == truth).sum())
        second += int((order[:, -2] == truth).sum())
    count = int((sets != "").sum())
    click.echo(f"{count} questions, a fifth of the sets kept apart in turn, {len(names)} aspects")
    click.echo(f"right: {first / count:.3f}; among the first two: {(first + second) / count:.3f}")
    if write:
        half = fitted(rows, wanted).astype(np.float16)
        np.savez_compressed(
            WEIGHTS, model=np.array(embedder.id), aspects=np.array(names), cues=np.array(names), values=half
        )
        click.echo(f"written: {WEIGHTS}")
