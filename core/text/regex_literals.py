"""Finds words of which every match of an RE2 pattern contains one, so that a search can skip other text.

Guarantee: a text that the pattern matches has one of the words, in some letter case.
Syntax: https://github.com/google/re2/wiki/Syntax
"""

from __future__ import annotations

import re
from collections import deque

_TOKEN_PATTERN = re.compile(
    r"\\[pPx]\{[^}]*\}|\\[pP].|\\x..|\\[0-7]{1,3}|\\."  # an escape
    r"|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]])*+\]"  # a class
    r"|\(\?[^:)>]*[:)>]"  # flags, or the start of a group with flags or a name
    r"|\{[0-9]+(?:,[0-9]*)?\}|.",
    re.DOTALL,
)
_FLAGS_PATTERN = re.compile(r"\(\?[^:)>]*\)")
_WORD_CHARACTER_PATTERN = re.compile(r"[A-Za-z0-9_]")
_MIN_WORD_LENGTH = 2
_MAX_GROUP_COUNT = 100


def find_required_words(regex: str) -> tuple[str, ...]:
    """Return the words for a valid pattern, or none if a match need not contain any."""
    if "\\Q" in regex or regex.count("(") > _MAX_GROUP_COUNT:
        return ()
    tokens = deque(token for token in _TOKEN_PATTERN.findall(regex) if not _FLAGS_PATTERN.fullmatch(token))
    return _read_alternatives(tokens)


def _read_alternatives(tokens: deque[str]) -> tuple[str, ...]:
    """Consume the tokens up to the end of the current group."""
    words_by_branch = [_read_branch(tokens)]
    while tokens and tokens.popleft() == "|":
        words_by_branch.append(_read_branch(tokens))
    if not all(words_by_branch):
        return ()
    return tuple(dict.fromkeys(word for words in words_by_branch for word in words))


def _read_branch(tokens: deque[str]) -> tuple[str, ...]:
    """Return the most selective of the word sets that one alternative requires."""
    word_sets: list[tuple[str, ...]] = []
    word = ""
    while tokens and tokens[0] not in ("|", ")"):
        token = tokens.popleft()
        group_words = _read_alternatives(tokens) if token.startswith("(") else ()
        is_repeated = bool(tokens) and tokens[0][0] in "*+?{"
        if _WORD_CHARACTER_PATTERN.fullmatch(token) and not is_repeated:
            word += token
            continue
        word_sets += [(word,), () if is_repeated else group_words]
        word = ""
    word_sets.append((word,))
    best_words = max(word_sets, key=_measure_shortest_word)
    return best_words if _measure_shortest_word(best_words) >= _MIN_WORD_LENGTH else ()


def _measure_shortest_word(words: tuple[str, ...]) -> int:
    return min(map(len, words), default=0)
