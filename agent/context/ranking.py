"""Ranks problems and workloads by what ties them to the words of a question.

A tie is a word of the question in a name, in the description of a problem, or in a workload's log or settings. Where the
embedding model is set up, likeness of meaning adds to it. The ranking chooses what an answer is about; it names no cause.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from interlock.agent.context.diagnosis import CitedProblem, same_name
from interlock.agent.context.logs import badness
from interlock.agent.context.search import Passage, holds
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.kubernetes.relevance import stems

NAME, COMMON_NAME, NAMESPACE, DESCRIPTION, BAD_LINE, PASSAGE = 3.0, 1.5, 1.5, 2.0, 1.5, 1.0
"""The weight of a word by where it is found."""
TIED = 2.0
"""The least score of a problem that may be given as the answer. A healthy workload needs `NAME`."""
_COMMON = 4
"""A part of so many different names, such as `api`, tells little."""
_UNLIKE, _MEANING = 0.25, 10.0
"""The likeness that any two texts about software have, and the weight of what exceeds it."""


@dataclass(frozen=True)
class Tie:
    """A workload or a problem, its score, and the workload's passages that hold words of the question, best first."""

    subject: ObjectRef
    score: float
    problem: CitedProblem | None = None
    passages: tuple[Passage, ...] = ()


def rank(
    words: Sequence[str],
    problems: Sequence[CitedProblem],
    workloads: Sequence[ObjectRef],
    passages: Sequence[Passage] = (),
    likeness: Callable[[Sequence[str]], list[float]] | None = None,
) -> list[Tie]:
    """Return the problems, and the workloads that no problem involves, that are tied to the words; best first."""
    weights = _Weights(words, workloads, passages)
    alike = (
        likeness([_described(each) for each in problems]) if likeness and problems else [0.0] * len(problems)
    )
    ties = [
        Tie(each.problem.subject, weights.of_problem(each) + _MEANING * max(like - _UNLIKE, 0.0), each)
        for each, like in zip(problems, alike, strict=True)
    ]
    ties = [tie for tie in ties if tie.score >= TIED]
    for ref in workloads:
        score = sum(weights.of_workload(ref))
        if score >= NAME and not any(each.involves(ref) for each in problems):
            ties.append(Tie(ref, score, passages=weights.passages(ref)))
    return sorted(ties, key=lambda tie: -tie.score)


def best_passages(words: Sequence[str], passages: Iterable[Passage]) -> list[Passage]:
    """Return the passages that hold a word: most words first, then errors before other lines."""
    counted = [(sum(holds(word, each.stems) for word in words), each) for each in passages]
    ranked = sorted(counted, key=lambda pair: (-pair[0], -badness(pair[1].value)))
    return [each for count, each in ranked if count]


class _Weights:
    """The weight of each word of the question for a workload."""

    def __init__(
        self, words: Sequence[str], workloads: Sequence[ObjectRef], passages: Sequence[Passage]
    ) -> None:
        self._words = words
        self._passages = [each for each in passages if each.kind in ("log", "setting", "annotation")]
        names = {ref.name for ref in workloads}
        self._spread = Counter(word for name in names for word in words if holds(word, _name_stems(name)))

    def of_problem(self, cited: CitedProblem) -> float:
        problem = cited.problem
        text = frozenset(stems(f"{problem.summary} {problem.quote}"))
        rows = [self.of_workload(ref) for ref in (problem.subject, *problem.affects, *problem.may_affect)]
        rows.append([DESCRIPTION * holds(word, text) for word in self._words])
        return float(sum(max(column) for column in zip(*rows, strict=True)))

    def of_workload(self, ref: ObjectRef) -> list[float]:
        own = self._own(ref)
        return [self._weight(word, ref, own) for word in self._words]

    def passages(self, ref: ObjectRef) -> tuple[Passage, ...]:
        return tuple(best_passages(self._words, self._own(ref)))

    def _own(self, ref: ObjectRef) -> list[Passage]:
        return [each for each in self._passages if same_name(each.owner, ref)]

    def _weight(self, word: str, ref: ObjectRef, passages: Sequence[Passage]) -> float:
        if holds(word, _name_stems(ref.name)):
            return COMMON_NAME if self._spread[word] >= _COMMON else NAME
        if holds(word, _name_stems(ref.namespace)):
            return NAMESPACE
        matching = (each for each in passages if holds(word, each.stems))
        return max(
            (BAD_LINE if each.kind == "log" and badness(each.value) else PASSAGE for each in matching),
            default=0.0,
        )


def _name_stems(name: str) -> frozenset[str]:
    return frozenset(stems(name))


def _described(cited: CitedProblem) -> str:
    problem = cited.problem
    names = " ".join(ref.name for ref in (*problem.affects[:3], problem.subject))
    return f"{problem.subject.namespace} {names}: {problem.summary[:120]}".replace("-", " ")
