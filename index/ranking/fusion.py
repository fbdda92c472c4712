"""Combines the ranking features of a page into one score, and decides when even the best page is a weak
match.

A page's score is the sum of its lexical field scores and the score of its best section. A section's score is
its word score plus its similarity in meaning. Similarity is multiplied by `DENSE_WEIGHT` and by the weight of
the question's words, so that both parts grow equally with the question.

Guarantee: a better feature value for a section never lowers the score of its page, and never raises that of
another page.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from interlock.index.ranking.bm25 import Ints, Scores

# On the development queries (evals/bench/retrieval.py), all values from 0.5 to 4 give the same result within
# the noise of two points. A higher value is better for questions that use other words than the page.
DENSE_WEIGHT = 3.0
# The weight of a pair of adjacent words, relative to a single word. It is the only weight in the word score.
# It was chosen by leaving out each corpus of evals/bench/crossing.py in turn.
PHRASE_WEIGHT = 0.5
MIN_SIMILARITY = 0.2  # two texts about different things have a cosine of 0.1 to 0.2
# For words alone, this is the highest threshold that rejects no development query. With embeddings, it is
# halfway between the weakest development query and the strongest of the unrelated questions that may be used
# for tuning.
MIN_LEXICAL_SCORE_RATIO = 1.4
MIN_HYBRID_SCORE_RATIO = 3.0


@dataclass(frozen=True, slots=True)
class RankingFeatures:
    """The scores of every section and page for one question: word scores in four fields, and similarity in
    meaning.

    `query_weight` is the weight of the question's words. `similarities` has one value for each section, and
    is None without an embedder. `phrase_scores` holds each section's score for word pairs, and is None until
    the pairs are scored. `first_sections` holds the number of each page's first section.
    """

    section_scores: Scores
    page_scores: Scores
    name_scores: Scores
    front_matter_scores: Scores
    first_sections: Ints
    query_weight: float
    similarities: Scores | None = None
    phrase_scores: Scores | None = None


@dataclass(frozen=True, slots=True)
class FusedScores:
    """The final score of each page, and the score that ranks each section within its page."""

    page_scores: Scores
    section_scores: Scores


def fuse_ranking_scores(features: RankingFeatures) -> FusedScores:
    """Combine the ranking features into one score for each page and each section."""
    import numpy as np

    section_scores = features.section_scores
    if features.phrase_scores is not None:
        section_scores = section_scores + PHRASE_WEIGHT * features.phrase_scores
    if features.similarities is not None:
        relevant_similarities = np.where(features.similarities >= MIN_SIMILARITY, features.similarities, 0)
        section_scores = section_scores + DENSE_WEIGHT * features.query_weight * relevant_similarities
    page_scores = features.page_scores + features.name_scores + features.front_matter_scores
    best_section_scores = (
        np.maximum.reduceat(section_scores, features.first_sections)
        if len(features.first_sections)
        else page_scores
    )
    return FusedScores(page_scores + best_section_scores, section_scores)


def boost_named_pages(page_scores: Scores, named_pages: Collection[int]) -> Scores:
    """Return the page scores with the pages in `named_pages` raised above all others."""
    import numpy as np

    if not named_pages:
        return page_scores
    scores = page_scores.copy()
    # A linked page may share no word with the question.
    scores[np.fromiter(named_pages, np.int64, len(named_pages))] += page_scores.max() + 1
    return scores


def is_weak_match(score: float, features: RankingFeatures) -> bool:
    """Return whether a score is too low, relative to the weight of the question's words."""
    return (
        score
        < (MIN_LEXICAL_SCORE_RATIO if features.similarities is None else MIN_HYBRID_SCORE_RATIO)
        * features.query_weight
    )
