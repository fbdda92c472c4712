"""Learns the weights by which the built-in model tells what a question asks, and measures them on questions kept apart.

    python -m evals run train-aspects            cross-validated, a fifth of the sets of questions at a time
    python -m evals run train-aspects --write    writes what the product loads

`evals/asked/aspects.tsv` has the questions of the invented sets, `phrases.tsv` and `agent/builtin/language/examples.tsv` more
wordings; names stand as `it`. All labels are model-labelled.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import click
import numpy as np
from numpy.typing import NDArray

from interlock.agent.builtin.language.classify import (
    WEIGHT_SCALE,
    WEIGHTS_PATH,
    extract_question_features,
    load_example_questions,
)
from interlock.agent.builtin.route import INTENT_BY_LABEL

ASKED = Path(__file__).parent / "asked"
SHRINK, STEPS, RATE, FOLDS = 3e-5, 80, 0.3, 5
WORDING = 3
"""How many typed questions a wording counts as: lists and rare labels stand almost only there."""
LEAST = 3
"""Weights below this, times `SCALE`, are left out of the file."""
Matrix = NDArray[np.float32]


@dataclass(frozen=True)
class Phrase:
    """A question with names masked, and its label. Phrases of no set are never tested on."""

    set: str
    label: str
    features: dict[str, float]


def phrases() -> list[Phrase]:
    """Return every labelled question."""
    typed = (line.split("\t") for line in (ASKED / "aspects.tsv").read_text("utf-8").splitlines())
    more = [line.split("\t") for line in (ASKED / "phrases.tsv").read_text("utf-8").splitlines()]
    more += [[label, text] for label, texts in load_example_questions().items() for text in texts]
    return [
        *(
            Phrase(
                name.partition("-")[0].rstrip("0123456789"),
                label,
                extract_question_features(text, is_follow_up=follows == "+"),
            )
            for name, label, follows, text in typed
        ),
        *(Phrase("", label, extract_question_features(text)) for label, text in more),
    ]


def fit(known: Sequence[Phrase], labels: Sequence[str]) -> dict[str, Matrix]:
    """Return the weights of a multinomial regression by feature, by Adam from zero: the same phrases give the same weights."""
    seen = Counter(name for phrase in known for name in phrase.features)
    names = sorted(name for name, count in seen.items() if count > 1 or " " not in name)
    places = {name: place for place, name in enumerate(names)}
    cells = [
        (row, places[name], value)
        for row, each in enumerate(known)
        for name, value in each.features.items()
        if name in places
    ]
    rows, columns = (np.array([cell[part] for cell in cells]) for part in (0, 1))
    values = np.array([cell[2] for cell in cells], np.float32)[:, None]
    by_column = np.argsort(columns, kind="stable")
    row_starts = np.searchsorted(rows, np.arange(len(known)))
    column_starts = np.searchsorted(columns[by_column], np.arange(len(names)))
    wanted = np.eye(len(labels), dtype=np.float32)[[labels.index(each.label) for each in known]]
    counts = np.array([1 if each.set else WORDING for each in known], np.float32)[:, None]
    weights, mean, square = (np.zeros((len(names), len(labels)), np.float32) for _ in range(3))
    for step in range(1, STEPS + 1):
        sums = np.add.reduceat(weights[columns] * values, row_starts)
        powers = np.exp(sums - sums.max(axis=1, keepdims=True))
        errors = (powers / powers.sum(axis=1, keepdims=True) - wanted) * counts / counts.sum()
        slope = np.add.reduceat(errors[rows[by_column]] * values[by_column], column_starts) + SHRINK * weights
        mean += 0.1 * (slope - mean)
        square += 0.001 * (slope * slope - square)
        weights -= RATE * (mean / (1 - 0.9**step)) / (np.sqrt(square / (1 - 0.999**step)) + 1e-8)
    return dict(zip(names, weights, strict=True))


def cross_validate(known: Sequence[Phrase], labels: Sequence[str]) -> str:
    """Return how often the label, and its intent, are right on sets that were kept apart."""
    sets = sorted({phrase.set for phrase in known} - {""})
    pairs = []
    for fold in range(FOLDS):
        apart = set(sets[fold::FOLDS])
        weights = fit([phrase for phrase in known if phrase.set not in apart], labels)
        for phrase in (each for each in known if each.set in apart):
            sums = sum(value * weights[name] for name, value in phrase.features.items() if name in weights)
            pairs.append((labels[int(np.argmax(sums))], phrase.label))
    by_label = sum(guess == truth for guess, truth in pairs) / len(pairs)
    by_intent = sum(INTENT_BY_LABEL.get(guess) == INTENT_BY_LABEL.get(truth) for guess, truth in pairs) / len(
        pairs
    )
    return f"{len(pairs)} questions, a fifth of the sets kept apart in turn: label right {by_label:.3f}, intent right {by_intent:.3f}"


@click.command()
@click.option("--write", is_flag=True, help="Write the weights that the product loads, and measure nothing.")
def main(write: bool) -> None:
    """Learn the labels of questions."""
    known = phrases()
    labels = sorted({phrase.label for phrase in known})
    if not write:
        click.echo(cross_validate(known, labels))
        return
    rounded = {
        name: np.rint(row * WEIGHT_SCALE).astype(int).tolist() for name, row in fit(known, labels).items()
    }
    sparse = {
        name: [[place, n] for place, n in enumerate(row) if abs(n) >= LEAST] for name, row in rounded.items()
    }
    lines = (
        f"{json.dumps(name)}:{json.dumps(row, separators=(',', ':'))}" for name, row in sparse.items() if row
    )
    WEIGHTS_PATH.write_text(f'{{"labels":{json.dumps(labels)},"weights":{{\n' + ",\n".join(lines) + "\n}}\n")
    click.echo(f"written: {WEIGHTS_PATH}")
