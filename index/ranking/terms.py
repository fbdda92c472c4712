"""Splits text into search terms. An identifier is indexed both by its parts and as a whole.

`KubePodCrashLooping`, `kube_pod_status_phase`, `kube-system/coredns` and `spec.nodeName` are split at changes
of case and at `_`, `-`, `/`, `.`, `:` and `@`. Each part is stemmed. The joined form (all parts in lower
case, without separators) is not stemmed.

Splitting is deterministic and takes linear time. A run of letters and digits is truncated to
`MAX_TERM_LENGTH` characters.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterator, Sequence
from functools import lru_cache

from interlock.index.ranking.stem import stem_word

MAX_TERM_LENGTH = 64
_MAX_JOINED_WORDS = 8  # the longest name searched for in a question, such as "crash loop back off"
_WORD_PATTERN = re.compile(r"\w+(?:[.\-/:@]+\w+)*")
_PATH_SEPARATOR_PATTERN = re.compile(r"[./:@]+")
_SEPARATOR_PATTERN = re.compile(r"[\W_]+")
# "PVCs" and "VMs" are one word; "OOMKilled" and "nodeName" are two. The words below occur in every question.
# Without this list, a small folder would treat "how do I" as rare and important words.
_STOP_WORDS = (
    "a an and are as at be been but by can could did do does for from had has have how i if in is it its me my "
    "of on or our shall should so that the their them then there these they this those to was we were what when "
    "where which who why will with would you your"
)
_STOP_STEMS = frozenset(stem_word(word) for word in _STOP_WORDS.split())
_PLURAL_ACRONYM_PATTERN = re.compile(r"[A-Z]{2,}s")
_CASE_BOUNDARY_PATTERN = re.compile(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z](?!s\b)[a-z])")


def extract_search_terms(text: str) -> list[str]:
    """Return every search term of a text, repeated as often as it occurs."""
    return [term for word in split_raw_words(text) for term in _extract_word_terms(word)]


def extract_query_terms(text: str) -> list[str]:
    """Return the search terms of a question without its stop words. If it has only stop words, return those."""
    all_terms = extract_search_terms(text)
    return [term for term in all_terms if term not in _STOP_STEMS] or all_terms


def split_raw_words(text: str) -> list[str]:
    """Return the words of a text in their letter case. Identifiers are not split."""
    return _WORD_PATTERN.findall(_normalize_letters(text))


def split_lowercase_word_parts(text: str) -> list[str]:
    """Return the word parts of a text in order, in lower case and not stemmed."""
    return [
        part.lower()
        for fragment in _SEPARATOR_PATTERN.split(_normalize_letters(text))
        if fragment
        for part in _CASE_BOUNDARY_PATTERN.split(fragment)
    ]


def extract_word_stems(text: str) -> list[str]:
    """Return the stems of a text's word parts in order. An identifier gives only its parts, not the whole."""
    return [part for word in split_raw_words(text) for part in _split_word_into_stems(word)]


def squash_to_lowercase_alphanumeric(text: str) -> str:
    """Return the joined form of a text: lower case and without separators.

    `Kube Pod Crash Looping` and `KubePodCrashLooping` have the same joined form.
    """
    return _SEPARATOR_PATTERN.sub("", _normalize_letters(text)).lower()


def extract_joined_identifiers(text: str) -> list[str]:
    """Return the words of a text that have several parts, in lower case and without separators."""
    return [
        squash_to_lowercase_alphanumeric(word) for word in split_raw_words(text) if _is_compound_word(word)
    ]


def iter_candidate_names(text: str) -> Iterator[tuple[str, int]]:
    """Yield each possible name in a text, in lower case and without separators, with its number of parts.

    A possible name is an identifier with several parts, or a run of 3 to `_MAX_JOINED_WORDS` consecutive word
    parts.
    """
    for word in split_raw_words(text):
        if _is_compound_word(word):
            yield squash_to_lowercase_alphanumeric(word), len(_split_word_into_stems(word))
    yield from (
        (joined_form, word_count)
        for joined_form, word_count in iter_joined_word_runs(split_lowercase_word_parts(text))
        if word_count > 2
    )


def iter_joined_word_runs(words: Sequence[str]) -> Iterator[tuple[str, int]]:
    """Yield each run of 2 to `_MAX_JOINED_WORDS` consecutive words, as its joined form and its number of
    words.
    """
    for start in range(len(words)):
        for stop in range(start + 2, min(len(words), start + _MAX_JOINED_WORDS) + 1):
            yield "".join(words[start:stop]), stop - start


def _normalize_letters(text: str) -> str:
    """Give ligatures, wide letters and accents one spelling, and remove soft hyphens."""
    return text if text.isascii() else unicodedata.normalize("NFKC", text.replace("\xad", ""))


def _is_compound_word(word: str) -> bool:
    return bool(_CASE_BOUNDARY_PATTERN.search(word) or _SEPARATOR_PATTERN.search(word))


def _extract_word_terms(word: str) -> tuple[str, ...]:
    return (
        _extract_word_terms_cached(word)
        if len(word) <= MAX_TERM_LENGTH
        else tuple(_iter_stems_and_joined_forms(word))
    )


@lru_cache(maxsize=100_000)
def _extract_word_terms_cached(word: str) -> tuple[str, ...]:
    return tuple(_iter_stems_and_joined_forms(word))


def _split_word_into_stems(word: str) -> tuple[str, ...]:
    return (
        _split_word_into_stems_cached(word) if len(word) <= MAX_TERM_LENGTH else tuple(_iter_word_stems(word))
    )


@lru_cache(maxsize=100_000)
def _split_word_into_stems_cached(word: str) -> tuple[str, ...]:
    return tuple(_iter_word_stems(word))


def _iter_word_stems(word: str) -> Iterator[str]:
    for part in (
        case_part[:MAX_TERM_LENGTH]
        for fragment in _SEPARATOR_PATTERN.split(word)
        if fragment
        for case_part in _CASE_BOUNDARY_PATTERN.split(fragment)
    ):
        yield stem_word(part[:-1].lower() if _PLURAL_ACRONYM_PATTERN.fullmatch(part) else part.lower())


def _iter_stems_and_joined_forms(word: str) -> Iterator[str]:
    parts = _split_word_into_stems(word)
    yield from parts
    if len(parts) > 1:
        yield from _iter_joined_forms(word)


def _iter_joined_forms(word: str) -> Iterator[str]:
    """Yield each compound path component of a word, and the whole word, in lower case without separators.

    Repeats and forms longer than `MAX_TERM_LENGTH` are skipped.
    """
    pieces = [piece for piece in (*_PATH_SEPARATOR_PATTERN.split(word), word) if _is_compound_word(piece)]
    yield from dict.fromkeys(
        joined_form
        for piece in pieces
        if 0 < len(joined_form := squash_to_lowercase_alphanumeric(piece)) <= MAX_TERM_LENGTH
    )
