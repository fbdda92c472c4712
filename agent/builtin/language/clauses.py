"""Splits a message into clauses, and removes greetings, thanks and polite lead-ins."""

from __future__ import annotations

import re
from dataclasses import dataclass

from interlock.agent.builtin.language.vocabulary import (
    AUXILIARIES,
    COMPLAINT_WORDS,
    COURTESY_WORDS,
    IMPERATIVES,
    OPENING_WORDS,
    QUESTION_WORDS,
    REQUEST_PHRASES,
)
from interlock.agent.question.words import FUNCTION_WORDS, is_http_error_status, tokenize_text

_CLAUSE_BOUNDARY_PATTERN = re.compile(r"(?<=[.,;:!?])\s+|\s+[-–—]\s+|\n")
_TIME_OUT_PATTERN = re.compile(r"\btim(?:e|es|ed|ing) out\b", re.IGNORECASE)
_INDIRECT_QUESTION_WORDS = frozenset({"if", "whether"})
_DIRECT_QUESTION_VERBS = frozenset({"is", "are", "was", "did", "does", "list", "show", "grep"})
_MAX_REQUEST_PHRASE_WORDS = max(len(phrase.split()) for phrase in REQUEST_PHRASES)
_PLEASE_WORDS = frozenset({"please", "pls", "plz", "kindly", "thanks", "thx"})


@dataclass(frozen=True)
class Clause:
    """The text between two punctuation marks.

    `words` holds its tokens without leading words such as `so` or `and`.
    """

    text: str
    words: tuple[str, ...]

    @property
    def is_question(self) -> bool:
        """Whether the clause is a question or a request."""
        leading_words = self.words[1:2] if self.words[:2] == ("since", "when") else self.words[:1]
        return "?" in self.text or any(
            word in QUESTION_WORDS | AUXILIARIES | IMPERATIVES for word in leading_words
        )

    @property
    def is_yes_no_question(self) -> bool:
        """Whether the clause can be answered with yes or no."""
        is_open_ended = not (QUESTION_WORDS | {"or"}).isdisjoint(self.words)
        return (
            self.is_question and bool(self.words) and not is_open_ended and self.words[0] not in IMPERATIVES
        )

    @property
    def mentions_problem(self) -> bool:
        """Whether the clause contains a word that indicates a problem, or an error status code."""
        return (
            not COMPLAINT_WORDS.isdisjoint(self.words)
            or any(map(is_http_error_status, self.words))
            or bool(_TIME_OUT_PATTERN.search(self.text))
        )


def split_into_clauses(text: str) -> list[Clause]:
    """Split a text into clauses, and drop the clauses that contain no word."""
    clauses = []
    for fragment in _CLAUSE_BOUNDARY_PATTERN.split(text):
        words = tokenize_text(fragment)
        while len(words) > 1 and words[0] in OPENING_WORDS and words[1] != "to":
            words = words[1:]
        clauses += [Clause(fragment.strip(), words)] if words else []
    return clauses


def strip_courtesy_phrases(text: str) -> str:
    """Remove greetings, thanks and polite lead-ins from a message.

    A message that contains nothing else is returned unchanged.
    """
    remaining_clauses = [
        _strip_polite_lead_in(clause.text)
        for clause in split_into_clauses(text)
        if not _is_courtesy_clause(clause)
    ]
    return " ".join(filter(None, remaining_clauses)).rstrip(",;: ") or text


def _is_courtesy_clause(clause: Clause) -> bool:
    words = tokenize_text(clause.text)
    if words[0] in QUESTION_WORDS - {"when"} or clause.text.endswith("?"):
        return not _strip_polite_lead_in(clause.text) or set(words) <= _PLEASE_WORDS
    polite_words = (
        COURTESY_WORDS | FUNCTION_WORDS | {"no", "re", "well", "doing", "youre", "ever", "whenever"}
    )
    return not COURTESY_WORDS.isdisjoint(words) and polite_words.issuperset(words)


def _strip_polite_lead_in(text: str) -> str:
    """Turn `could you please tell me why it fails` into `why it fails`."""
    all_words = text.split()
    words = [
        word
        for previous_word, word in zip(["", *all_words], all_words, strict=False)
        if previous_word == "in" or _PLEASE_WORDS.isdisjoint(tokenize_text(word))
    ]
    start = 0
    while lead_in_length := _count_lead_in_words(words[start:]):
        start += lead_in_length
        next_tokens = tokenize_text(" ".join(words[start : start + 1]))
        if next_tokens and next_tokens[0] in _INDIRECT_QUESTION_WORDS:
            return f"{' '.join(words[start + 1 :]).rstrip('.?')}?"
        if next_tokens and next_tokens[0] in QUESTION_WORDS | _DIRECT_QUESTION_VERBS:
            return " ".join(words[start:])
    return " ".join(words)


def _count_lead_in_words(words: list[str]) -> int:
    """Return the number of leading words that form a polite request phrase or an opener."""
    for word_count in range(min(_MAX_REQUEST_PHRASE_WORDS, len(words)), 0, -1):
        phrase = " ".join(tokenize_text(" ".join(words[:word_count])))
        if phrase in REQUEST_PHRASES or phrase in OPENING_WORDS:
            return word_count
    return 0
