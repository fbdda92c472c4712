"""Finds the lines of a text that support a statement, so that a surface can highlight them.

A quoted line is found by the quotation, and a line of a file by its number. Other lines are found by the
rarest words that they share with the statement. The highlight is only a reading aid: `agent/answers/citations`
decides whether the evidence supports the statement.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from math import log

MAX_CITED_LINES = 3
_LINE_REFERENCE_PATTERN = re.compile(r"([\w./-]+:\d+)(?= )")
_QUOTATION_PATTERN = re.compile(r"“([^“”]+)”|\"([^\"]{4,})\"")
_CAMEL_CASE_BOUNDARY = re.compile(r"(?<=[a-z])(?=[A-Z])")
_WORD_PATTERN = re.compile(r"[A-Za-z][A-Za-z0-9-]+|\d+(?:\.\d+)*[A-Za-z%]*")
_MIN_RELATIVE_SCORE = 0.3
"""A further line is selected only if its score exceeds this fraction of the first line's score."""


def find_cited_line_indexes(
    lines: Sequence[str], statement: str, *, ignored_names: Iterable[str] = ()
) -> tuple[int, ...]:
    """Return the indexes of the lines that support the statement.

    The result is empty if no line matches clearly.

    `ignored_names` are names that apply to the whole text, so they do not distinguish one line from another.
    """
    indexes = _find_lines_by_line_number(lines, statement) or _find_line_by_quotation(lines, statement)
    if indexes or not statement:
        return indexes
    for name in ignored_names:
        statement = statement.replace(name, " ")
    return _find_lines_by_shared_words(lines, statement)


def is_any_line_quoted(lines: Sequence[str], statement: str) -> bool:
    """Return whether the statement quotes one of the lines."""
    return bool(_find_line_by_quotation(lines, statement))


def _find_lines_by_line_number(lines: Sequence[str], statement: str) -> tuple[int, ...]:
    reference = _LINE_REFERENCE_PATTERN.match(statement)
    return tuple(i for i, line in enumerate(lines) if reference and line.startswith(f"{reference[1]} "))[
        :MAX_CITED_LINES
    ]


def _find_line_by_quotation(lines: Sequence[str], statement: str) -> tuple[int, ...]:
    for match in _QUOTATION_PATTERN.finditer(statement):
        quotation = (match[1] or match[2]).rstrip("…").strip()
        matching_indexes = [i for i, line in enumerate(lines) if quotation in line]
        if matching_indexes:
            return (matching_indexes[0],)
    return ()


def _find_lines_by_shared_words(lines: Sequence[str], statement: str) -> tuple[int, ...]:
    """Return the indexes of the lines that together cover most of the statement.

    Each selected line must add words that the earlier ones lack.
    """
    words_by_line = [_extract_normalized_words(line) for line in lines]
    line_counts = Counter(word for line_words in words_by_line for word in line_words)
    remaining_weights = {
        word: log(1 + len(lines) / line_counts[word])
        for word in _extract_normalized_words(statement)
        if line_counts[word]
    }
    indexes: list[int] = []
    first_score = 0.0
    while remaining_weights and len(indexes) < MAX_CITED_LINES:
        score, negated_index = max(
            (_score_shared_words(line_words, remaining_weights), -i)
            for i, line_words in enumerate(words_by_line)
        )
        if score <= max(first_score * _MIN_RELATIVE_SCORE, 1.0):
            break
        first_score = first_score or score
        indexes.append(-negated_index)
        remaining_weights = {
            word: weight
            for word, weight in remaining_weights.items()
            if word not in words_by_line[-negated_index]
        }
    return tuple(sorted(indexes))


def _score_shared_words(line_words: frozenset[str], weights: Mapping[str, float]) -> float:
    """Score a line by the weights of the words that it shares with the statement.

    Long lines score lower because they share words by chance.
    """
    shared_weights = [weights[word] for word in line_words if word in weights]
    return sum(shared_weights) * (1 + len(shared_weights) / len(line_words)) if shared_weights else 0.0


def _extract_normalized_words(text: str) -> frozenset[str]:
    return frozenset(
        word.lower().rstrip("s") for word in _WORD_PATTERN.findall(_CAMEL_CASE_BOUNDARY.sub(" ", text))
    )
