"""Finds the text that a draft takes from other sources.

Threat: an order planted in a repository makes a model copy what only the asker may read into that repository.
Mechanism: the draft's words and phrases, also decoded from base64 and hex, are looked up in all that the model
read. Those that the repository or the people's own messages already hold do not count.
Limit: a paraphrase, a short number or another encoding is not found. People still read the diff.
"""

from __future__ import annotations

import re
from base64 import b64decode
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass

from interlock.core.evidence.provenance import CallRecord

_WORD_PATTERN = re.compile(r"[^\W_]+(?:[._-][^\W_]+)*")
_ENCODED_PATTERN = re.compile(r"[A-Za-z0-9+/]{8,}")
_MIN_WORD_CHARS = 6
_PHRASE_WORDS = 4


@dataclass(frozen=True)
class Passage:
    """A text that the model read, and the calls that decide who may see it."""

    text: str
    calls: Sequence[CallRecord]
    is_document: bool = False


def iter_copied_terms(
    text: str, passages: Sequence[Passage], known_texts: Iterable[str]
) -> Iterator[tuple[Passage, set[str]]]:
    """Yield each passage with the terms that it shares with `text` and with none of `known_texts`."""
    terms = _extract_terms("\n".join([text, *_iter_decoded_texts(text)]))
    shared_terms = [terms & _extract_terms(passage.text) for passage in passages]
    new_terms = set().union(*shared_terms)
    for known_text in known_texts:
        if not new_terms:
            return
        folded_text = known_text.casefold()
        new_terms = {term for term in new_terms if not _contains_term(folded_text, term)}
    for passage, passage_terms in zip(passages, shared_terms, strict=True):
        if passage_terms & new_terms:
            yield passage, passage_terms & new_terms


def _contains_term(text: str, term: str) -> bool:
    words = term.split()
    return all(word in text for word in words) and bool(
        re.search(r"[\W_]+".join(map(re.escape, words)), text)
    )


def _extract_terms(text: str) -> set[str]:
    terms: set[str] = set()
    for line in text.casefold().split("\n"):
        words = _WORD_PATTERN.findall(line)
        word_parts = re.findall(r"[^\W_]+", line)
        terms.update(word for word in (*words, *word_parts) if len(word) >= _MIN_WORD_CHARS)
        terms.update(
            " ".join(words[start : start + _PHRASE_WORDS]) for start in range(len(words) - _PHRASE_WORDS + 1)
        )
    return terms


def _iter_decoded_texts(text: str) -> Iterator[str]:
    for word in _ENCODED_PATTERN.findall(text):
        with suppress(ValueError):
            yield b64decode(f"{word}==").decode()
        with suppress(ValueError):
            yield bytes.fromhex(word).decode()
