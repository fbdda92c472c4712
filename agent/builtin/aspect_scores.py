"""Which aspect a question asks about: by weights learned from questions that people typed, else by the cues of the aspects.

`python -m evals run train-aspects --write` learns them (`aspect_weights.npz`); they hold for the local embedding model alone.
The cues are a part of what is weighed, so that a new word in an aspect's table counts at once.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.agent.builtin.aspect import Aspect, all_aspects, ranked
from interlock.agent.builtin.question.inquiry import IT, Inquiry

if TYPE_CHECKING:
    from interlock.index.embedding import Vectors

WEIGHTS = Path(__file__).parent / "aspect_weights.npz"
EXACT = "exact"
"""Stands for the questions that the exact forms answer: lists and counts of objects by their fields."""
_PLAIN = frozenset({"cause", "since", "fix", "owner"})
"""Aspects whose words mean nothing else."""
_SURE, _PLAINLY = 5, 7
_WHO_DID = re.compile(
    r"\b(?:who|whom) (?:has |have |had )?(?:just |actually )?(?:\w{3,}ed|set|put|cut|took|wrote|made|did|broke|built|gave|told)\b"
)
"""A person is asked for and a deed: whatever else the words speak of, no value and no state answers that."""
_DEEDS = frozenset({"who", "changed"})
_MOST_CUE, _SHORT = 8, 5
_SCALE = 10
"""From a probability to the weights that cues have: 0.3 is `SURE`."""


@dataclass(frozen=True)
class AspectScores:
    """The aspects that a question may be about, the likeliest first, each with its weight; and that of the exact forms."""

    ranked: tuple[tuple[int, Aspect], ...]
    exact: int = 0


@dataclass(frozen=True)
class AspectWeights:
    """What was learned: a column for each aspect."""

    model: str
    aspects: tuple[str, ...]
    cues: tuple[str, ...]
    values: Vectors


def scores(inquiry: Inquiry, plain: str = "") -> AspectScores:
    """How likely each aspect is. `plain` is a part of the question, where it asks two things."""
    plain = plain or inquiry.plain
    certain = next((each for each in all_aspects().values() if each.told(plain)), None)
    if certain:
        return AspectScores(((_PLAINLY, certain),))
    cued = [each for each in ranked(plain) if each[1].allowed(plain)]
    if _is_plain(cued):
        return AspectScores(tuple(cued))
    if _WHO_DID.search(plain) and (of_deeds := tuple(each for each in cued if each[1].name in _DEEDS)):
        return AspectScores(of_deeds)
    learned = _learned() if inquiry.meaning else None
    if learned is None or inquiry.meaning is None or inquiry.meaning.embedder.id != learned.model:
        return AspectScores(tuple(cued))
    if cued and cued[0][0] >= _SURE and cued[0][1].name not in learned.aspects:
        return AspectScores(tuple(cued))  # runbooks, code, events: of these no question is labelled
    row = features([plain], inquiry.meaning.vector(plain)[None], [bool(inquiry.follows)], learned.cues)
    shares = dict(zip(learned.aspects, probabilities(row @ learned.values)[0].tolist(), strict=True))
    likely = (each for each in _aspects(shares) if each[1].allowed(plain))
    aspects, exact = tuple(likely), round(_SCALE * shares.get(EXACT, 0.0))
    if cued and cued[0][0] >= _PLAINLY and (not aspects or aspects[0][0] < _SURE):
        return AspectScores(tuple(cued), exact)  # plain words go before a guess
    return AspectScores(aspects, exact)


def _is_plain(cued: Sequence[tuple[int, Aspect]]) -> bool:
    """Whether the words leave no doubt, as in `why does it fail?`: the embedding model need not be loaded."""
    if not cued or cued[0][1].name not in _PLAIN or not _SURE <= cued[0][0] < _MOST_CUE:
        return False
    rivals = [weight for weight, aspect in cued[1:] if aspect.name != "state" or weight > 1]
    return cued[0][0] - max(rivals, default=0) >= _SURE


def features(plain: Sequence[str], vectors: Vectors, follows: Sequence[bool], cues: Sequence[str]) -> Vectors:
    """What is weighed of each question: its meaning, the cues in it, and whether it is short or goes on."""
    import numpy as np

    known = all_aspects()
    cued = [
        [min(known[name].weight(text), _MOST_CUE) / _MOST_CUE if name in known else 0.0 for name in cues]
        for text in plain
    ]
    form = [
        [float(goes_on), float(len(text.split()) < _SHORT), float(IT in text.split()), 1.0]
        for text, goes_on in zip(plain, follows, strict=True)
    ]
    return np.hstack([vectors, np.array(cued, np.float32), np.array(form, np.float32)])


def probabilities(sums: Vectors) -> Vectors:
    """Shares that add up to one."""
    import numpy as np

    powers = np.exp(sums - sums.max(axis=1, keepdims=True))
    shares: Vectors = powers / powers.sum(axis=1, keepdims=True)
    return shares


def _aspects(shares: Mapping[str, float]) -> Iterator[tuple[int, Aspect]]:
    known = all_aspects()
    for name, share in sorted(shares.items(), key=lambda pair: -pair[1]):
        if name in known and (weight := round(_SCALE * share)):
            yield weight, known[name]


@cache
def _learned() -> AspectWeights | None:
    import numpy as np

    try:
        held = np.load(WEIGHTS, allow_pickle=False)
        return AspectWeights(
            str(held["model"]),
            tuple(held["aspects"].tolist()),
            tuple(held["cues"].tolist()),
            held["values"].astype(np.float32),
        )
    except (OSError, ValueError, KeyError):
        return None
