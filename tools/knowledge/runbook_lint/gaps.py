"""The `gaps` check, which finds questions that no page answered.

Similar questions are grouped, and the most frequent come first.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from interlock.index.ranking.stem import stem_word

if TYPE_CHECKING:
    from interlock.core.store.question_history import PastQuestion

NO_GOOD_PAGE_MARKERS = ("no good page", "no runbook matches", "the nearest runbook does not mention")
MIN_SIMILARITY = 0.5
_WORD_PATTERN = re.compile(r"[a-z0-9][a-z0-9-]*")
_STOP_WORDS: frozenset[str] = frozenset(
    ["a", "an", "the", "is", "are", "was", "were", "be", "do", "does", "did", "has", "have", "i", "we", "you", "it", "its", "this", "that", "there", "what", "which", "who", "how", "when", "where", "why", "to", "of", "in", "on", "for", "with", "and", "or", "not", "no", "my", "our", "your", "can", "could", "should", "would", "please", "me", "us", "from", "at", "by", "as", "if", "so"]
)  # fmt: skip


@dataclass(frozen=True)
class Gap:
    """A group of similar questions that no page answered."""

    questions: tuple[str, ...]

    @property
    def count(self) -> int:
        """The number of questions in the group."""
        return len(self.questions)


def find_runbook_gaps(past_questions: Iterable[PastQuestion]) -> list[Gap]:
    """Return groups of the past questions for which no good page was found."""
    return group_similar_questions(
        [
            past_question.question
            for past_question in past_questions
            if mentions_no_good_page(past_question.limits)
        ]
    )


def mentions_no_good_page(limits: Iterable[str]) -> bool:
    """Return whether the limits of an answer say that no good page was found."""
    return any(marker in limit for limit in limits for marker in NO_GOOD_PAGE_MARKERS)


def group_similar_questions(questions: Iterable[str]) -> list[Gap]:
    """Group near-duplicate questions, largest group first.

    A question joins the first group whose first question shares at least half of their combined keywords.
    """
    groups: list[tuple[frozenset[str], list[str]]] = []
    for question in questions:
        words = _extract_keyword_stems(question)
        matching_group = next(
            (
                members
                for group_words, members in groups
                if _compute_jaccard_similarity(words, group_words) >= MIN_SIMILARITY
            ),
            None,
        )
        if matching_group is None:
            groups.append((words, [question]))
        else:
            matching_group.append(question)
    gaps = [Gap(tuple(members)) for _, members in groups]
    return sorted(gaps, key=lambda gap: -gap.count)


def _extract_keyword_stems(text: str) -> frozenset[str]:
    return frozenset(
        stem_word(word) for word in _WORD_PATTERN.findall(text.lower()) if word not in _STOP_WORDS
    )


def _compute_jaccard_similarity(first_words: frozenset[str], second_words: frozenset[str]) -> float:
    return (
        len(first_words & second_words) / len(first_words | second_words)
        if first_words | second_words
        else 1.0
    )
