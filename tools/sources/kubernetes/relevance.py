"""Scores how well texts match search words. Rare words count more, and compound names are split into words.

For example, `FREE_SHIPPING_FROM_EUR`, `maxRateAge` and `max-rate-age` all match the plain words that a person
would search for.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Sequence
from functools import lru_cache

_CAMEL_CASE_BOUNDARY_PATTERN = re.compile(r"(?<=[a-z0-9])(?=[A-Z])")
_WORD_PATTERN = re.compile(r"[^\W\d_]{2,}|\d+(?:\.\d+)*")
_WORD_SUFFIXES = (
    "ations",
    "ating",
    "ated",
    "ates",
    "ate",
    "ation",
    "ments",
    "ment",
    "ings",
    "ing",
    "ions",
    "ion",
    "ies",
    "ied",
    "ers",
    "er",
    "ed",
    "es",
    "s",
    "y",
    "e",
)
_SEPARATORS_TO_SPACE = str.maketrans("-_", "  ")
_MIN_STEM_LENGTH = 3
_MIN_HOLDERS_FOR_COMMON_WORDS, _MAX_HOLDER_SHARE = 5, 0.5
_MIN_PREFIX_LENGTH = 4
_MAX_TEXT_LENGTH = 2_000
"""Maximum number of characters that are read from a text. An answer is not expected beyond that point."""


def contains_any_word(text: str, words: Iterable[str]) -> bool:
    """Return whether the text contains one of the words, in any case and with `-`, `_` or a space as separator."""
    folded_words = (word.strip().casefold().translate(_SEPARATORS_TO_SPACE) for word in words)
    return any(word and word in text.casefold().translate(_SEPARATORS_TO_SPACE) for word in folded_words)


def extract_word_stems(text: str) -> list[str]:
    """Split a text into words and return their stems, in order."""
    return [
        stem_word(word)
        for word in _WORD_PATTERN.findall(
            _CAMEL_CASE_BOUNDARY_PATTERN.sub(" ", text[:_MAX_TEXT_LENGTH]).lower()
        )
    ]


@lru_cache(maxsize=65_536)
def stem_word(word: str) -> str:
    """Remove the suffix of a word, so that `migration` and `migrate` match."""
    for suffix in _WORD_SUFFIXES:
        if word.endswith(suffix) and len(word) - len(suffix) >= _MIN_STEM_LENGTH:
            return word[: -len(suffix)]
    return word


class Relevance:
    """Scores texts against the words of a question.

    Each entry of `search_terms` is one word with its synonyms. `holders` gives the owner of each text, such
    as its workload. If there are at least five owners, a word that appears for more than half of them cannot
    distinguish them, so it is ignored.
    """

    def __init__(
        self, search_terms: Iterable[Sequence[str]], texts: Sequence[str], holders: Sequence[str]
    ) -> None:
        self._text_stems = [frozenset(extract_word_stems(text)) for text in texts]
        groups = [
            frozenset(stem for word in synonyms for stem in extract_word_stems(word))
            for synonyms in search_terms
        ]
        holder_count = len(set(holders))
        self._term_groups: list[frozenset[str]] = []
        self._weights: list[float] = []
        for group in groups:
            matching_indexes = [
                index
                for index, text_stems in enumerate(self._text_stems)
                if _contains_any_stem(group, text_stems)
            ]
            matching_holder_count = len({holders[index] for index in matching_indexes})
            if (
                holder_count >= _MIN_HOLDERS_FOR_COMMON_WORDS
                and matching_holder_count > holder_count * _MAX_HOLDER_SHARE
            ):
                continue
            self._term_groups.append(group)
            self._weights.append(math.log(1 + len(texts) / (1 + len(matching_indexes))))

    def score_texts(self) -> list[float]:
        """Return one score per text. It is 0.0 if the text has no search word, or only ignored common ones."""
        weighted_groups = list(zip(self._weights, self._term_groups, strict=True))
        return [
            sum(weight for weight, group in weighted_groups if _contains_any_stem(group, text_stems))
            for text_stems in self._text_stems
        ]


def _contains_any_stem(search_stems: frozenset[str], text_stems: frozenset[str]) -> bool:
    """Return whether a text contains one of the search stems.

    A stem of at least four letters also matches the start of a longer word (`hand` in `handover`).
    """
    if not search_stems.isdisjoint(text_stems):
        return True
    prefixes = tuple(stem for stem in search_stems if len(stem) >= _MIN_PREFIX_LENGTH)
    return bool(prefixes) and any(word.startswith(prefixes) for word in text_stems)
