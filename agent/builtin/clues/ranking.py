"""Ranks clues with a small neural network that estimates how likely each clue is to answer the question.

A clue's probability is called its share. The shares add up to less than 1; the rest means "no clue answers".
`python -m evals run train-clues --write` trains the weights (`weights.npz`). They are valid only for the local embedding model.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path
from typing import TYPE_CHECKING, ClassVar

from interlock.agent.builtin.clues.clue import Clue, clues
from interlock.agent.builtin.clues.telling import tells
from interlock.agent.builtin.facts.statements import synonyms
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.kubernetes.relevance import stems

if TYPE_CHECKING:
    from interlock.index.embedding import Vectors

WEIGHTS = Path(__file__).parent / "weights.npz"
_SWAYS = ((0.3, 4.0), (0.45, 2.0))
"""A workload is meant rather than another from this share on, where that is so many times the other's."""
_ALIKE = 0.45
_MOST_SUM = 40.0
"""Above it a power of e is out of the range of 32 bits soon."""


@dataclass(frozen=True)
class Network:
    """The weights of a network with one hidden ReLU layer and a linear skip connection (`direct`)."""

    hidden: Vectors
    bias: Vectors
    out: Vectors
    direct: Vectors

    def powers(self, rows: Vectors) -> Vectors:
        """Take one feature row per clue and return each clue's odds against "no clue answers"."""
        import numpy as np

        sums = np.maximum(rows @ self.hidden + self.bias, 0) @ self.out + rows @ self.direct
        powers: Vectors = np.exp(np.minimum(sums, _MOST_SUM))
        return powers

    def shares(self, rows: Vectors) -> Vectors:
        """Take one feature row per clue and return each clue's probability. The remainder to 1 is "no clue answers"."""
        powers = self.powers(rows)
        shares: Vectors = powers / (powers.sum() + 1)
        return shares


@dataclass(frozen=True)
class Ranking:
    """The clues for one question as (share, clue) pairs, highest share first."""

    ASIDE: ClassVar[float] = 0.06
    """The share of a workload up to which its trouble has nothing to do with the question."""

    inquiry: Inquiry
    clues: Sequence[tuple[float, Clue]]

    def of(self, *owners: ObjectRef) -> float:
        """Return the total share of the clues about `owners`.

        Owners match by namespace and name, so a Service counts as the workload of the same name.
        """
        places = {(owner.namespace, owner.name) for owner in owners}
        return sum(share for share, clue in self.clues if (clue.owner.namespace, clue.owner.name) in places)

    @cached_property
    def owner(self) -> ObjectRef:
        """The workload with the highest total share among the owners of the ten best clues."""
        return max(dict.fromkeys(clue.owner for _, clue in self.clues[:10]), key=self.of)

    def sways(self, others: Sequence[ObjectRef], steps: Sequence[tuple[float, float]] = _SWAYS) -> bool:
        """Return whether the top workload, `owner`, clearly outranks `others`.

        Each step is a (minimum share, minimum ratio to the share of `others`) pair. Meeting one step is enough.
        """
        return any(self.of(self.owner) >= max(least, times * self.of(*others)) for least, times in steps)

    def touches(self, what: Clue | ObjectRef) -> bool:
        """Return whether a clue, or any clue of a workload, matches the question by a word or by embedding.

        A high rank does not imply a match: even the best clue may be unrelated to the question.
        """
        if isinstance(what, Clue):  # a program has its own name in many lines
            own, words, least = [what], what.stems - set(stems(what.owner.name)), _ALIKE
        else:
            own, least = [clue for _, clue in self.clues if clue.owner == what], _ALIKE / 2
            words = frozenset(stems(what.name)).union(*(clue.stems for clue in own))
        if self._asked & words or self.inquiry.meaning is None:
            return bool(self._asked & words)
        return (
            max(self.inquiry.meaning.likeness(in_english(self.inquiry.text), [c.compared for c in own]))
            >= least
        )

    def told_by(self, sentence: ReplySentence) -> list[tuple[float, Clue]]:
        """Return the (share, clue) pairs whose content `sentence` states."""
        return [pair for pair in self.clues if tells(sentence, pair[1], self.inquiry.calls.now)]

    def troubled(self, sentence: ReplySentence) -> list[ObjectRef]:
        """Return the workloads whose current or recovered troubles `sentence` states."""
        return [clue.owner for _, clue in self.told_by(sentence) if clue.kind in ("trouble", "past")]

    @cached_property
    def _asked(self) -> frozenset[str]:
        return frozenset(stems(" ".join(map(synonyms, self.inquiry.topic))))


def ranking(inquiry: Inquiry) -> Ranking | None:
    """Collect and rank the clues for `inquiry`.

    Return None if there are no clues, no weights, or the embedding model is not the one that the weights were trained for.
    """
    learned = _learned() if inquiry.meaning else None
    if learned is None or inquiry.meaning is None or inquiry.meaning.embedder.id != learned[0]:
        return None
    every = clues(inquiry)
    if not every:
        return None
    from interlock.agent.builtin.clues.features import features

    shares = learned[1].shares(features(inquiry, inquiry.meaning, every)).tolist()
    return Ranking(inquiry, sorted(zip(shares, every, strict=True), key=lambda pair: -pair[0]))


@cache
def _learned() -> tuple[str, Network] | None:
    """Return the id of the embedding model and the network from `weights.npz`, or None if loading fails."""
    import numpy as np

    try:
        held = np.load(WEIGHTS, allow_pickle=False)
        layers = (held[name].astype(np.float32) for name in ("hidden", "bias", "out", "direct"))
        return str(held["model"]), Network(*layers)
    except (OSError, ValueError, KeyError):
        return None
