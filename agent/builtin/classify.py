"""Tells what a question asks, such as `since` or `release`, by weights of words that were learned from labelled questions.

`python -m evals run train-aspects --write` learns `label_weights.json`. A question that is read wrongly becomes a line of
`examples.tsv`.
"""

from __future__ import annotations

import json
import math
from collections.abc import Sequence
from functools import cache
from itertools import pairwise
from pathlib import Path

from interlock.agent.builtin.clauses import clauses_of
from interlock.agent.context.words import spelled, tokens
from interlock.tools.kubernetes.relevance import stem

WEIGHTS = Path(__file__).with_name("label_weights.json")
EXAMPLES = Path(__file__).with_name("examples.tsv")
SCALE = 10
"""The file holds each weight times this, as a whole number."""


def features(masked: str, *, follows: bool = False) -> dict[str, float]:
    """Return the weighted features of a question in which `it` stands for each name."""
    words = _stems(tokens(masked))
    asking = [clause for clause in clauses_of(masked) if clause.asks]
    last = _stems(asking[-1].words) if asking else []
    names = {*words, *(f"{one} {two}" for one, two in pairwise(words))}
    weights = dict.fromkeys(names, 2 / math.sqrt(len(names) + 3))
    weights |= {f"?{word}": 1 / math.sqrt(len(last)) for word in last}
    weights |= {f"^{' '.join(last[:size])}": 0.5 for size in (1, 2)}
    return weights | {"+" if follows else "-": 0.3}


def classify(masked: str, *, follows: bool = False) -> list[tuple[str, float]]:
    """Return each label with its probability, the likeliest first."""
    labels, learned = _learned()
    sums = dict.fromkeys(labels, 0.0)
    for name, value in features(masked, follows=follows).items():
        for place, weight in learned.get(name, ()):
            sums[labels[place]] += value * weight / SCALE
    top = max(sums.values())
    powers = {label: math.exp(total - top) for label, total in sums.items()}
    return sorted(
        ((label, power / sum(powers.values())) for label, power in powers.items()), key=lambda p: -p[1]
    )


@cache
def examples() -> dict[str, tuple[str, ...]]:
    """Return the example questions by label."""
    by_label: dict[str, tuple[str, ...]] = {}
    for line in EXAMPLES.read_text("utf-8").splitlines():
        label, _, text = line.partition("\t")
        by_label[label] = (*by_label.get(label, ()), text)
    return by_label


def _stems(words: Sequence[str]) -> list[str]:
    return [_number(word) if word[0].isdigit() else stem(spelled(word)) for word in words]


def _number(word: str) -> str:
    return "0.0" if "." in word else "0"


@cache
def _learned() -> tuple[list[str], dict[str, list[list[int]]]]:
    held = json.loads(WEIGHTS.read_bytes())
    return held["labels"], held["weights"]
