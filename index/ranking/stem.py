"""A light English stemmer for operations text.

It removes plurals, -ed, -ing, -er and the common noun endings.

It follows the idea of Porter's algorithm (measuring a word by its vowel groups), but is much shorter. A stem
need not be a real word. It only has to be the same for the page and the question.
"""

from __future__ import annotations

import re

_VOWEL_PATTERN = re.compile(r"[aeiouy]")
_VOWEL_GROUP_PATTERN = re.compile(r"[aeiouy]+[^aeiouy]")
_DOUBLED_CONSONANT_PATTERN = re.compile(r"([bdfgmnprt])\1$")
_SUFFIX_REPLACEMENTS = (
    ("ization", ""),
    ("ational", ""),
    ("fulness", "ful"),
    ("ousness", "ous"),
    ("iveness", "ive"),
    ("ability", ""),
    ("ibility", ""),
    ("ation", ""),
    ("ator", ""),
    ("ably", ""),
    ("ibly", ""),
    ("ible", ""),
    ("ment", ""),
    ("ness", ""),
    ("ance", ""),
    ("ence", ""),
    ("ency", ""),
    ("ancy", ""),
    ("able", ""),
    ("tion", "t"),
    ("sion", "s"),
    ("ally", "al"),
    ("ize", ""),
    ("ise", ""),
    ("ity", ""),
    ("ive", ""),
    ("ant", ""),
    ("ent", ""),
    ("ful", ""),
    ("ate", ""),
    ("ure", ""),
    ("at", ""),
    ("al", ""),
    ("ly", ""),
    ("er", ""),
    ("or", ""),
)


def stem_word(word: str) -> str:
    """Return the stem of a lower-case word.

    Short words, and words with digits or non-ASCII letters, are returned unchanged.
    """
    if len(word) < 4 or not word.isascii() or not word.isalpha():
        return word
    return _normalize_final_vowel(
        _strip_derivational_suffix(_strip_participle_suffix(_strip_plural_suffix(word)))
    )


def _strip_plural_suffix(word: str) -> str:
    if word.endswith("sses") or (word.endswith(("xes", "ches", "shes")) and len(word) > 5):
        return word[:-2]
    if word.endswith("ies"):
        return word[:-3] + "y" if len(word) > 4 else word[:-1]
    if word.endswith("s") and word[-2] not in "su" and not word.endswith(("is", "ys")):
        return word[:-1]
    return word


def _strip_participle_suffix(word: str) -> str:
    for ending in ("ing", "ed"):
        base = word[: -len(ending)]
        if (
            word.endswith(ending)
            and len(base) > 2
            and _VOWEL_PATTERN.search(base)
            and not word.endswith("eed")
        ):
            return base[:-1] if _DOUBLED_CONSONANT_PATTERN.search(base) else base
    return word


def _strip_derivational_suffix(word: str) -> str:
    for ending, replacement in _SUFFIX_REPLACEMENTS:
        if not word.endswith(ending):
            continue
        base = word[: -len(ending)]
        if len(_VOWEL_GROUP_PATTERN.findall(base)) >= 1 and len(base) > 3:
            return base + replacement
    return word


def _normalize_final_vowel(word: str) -> str:
    if word.endswith("e") and len(word) > 4:
        word = word[:-1]
    if word.endswith("y") and len(word) > 3:
        word = word[:-1] + "i"
    return word
