"""Checks quantifiers such as "all", "none", "only", "both" and "no other".

The evidence must support each one by a count or by the same word.
"""

from __future__ import annotations

import re

from interlock.agent.builtin.grammar.model import Clause, Problem
from interlock.agent.builtin.grammar.record_index import RecordIndex
from interlock.agent.citations.quantities import split_ratio

_UNIVERSAL_QUANTIFIERS = frozenset({"all", "every", "each", "both", "entire", "whole", "always"})
_QUANTIFIER_PATTERNS = {
    "only": r"\bonly\b|\bsingle\b",
    "other": r"\b(?:other|others)\b",
    "others": r"\b(?:other|others)\b",
    "always": r"\balways\b",
    "never": r"\bnever\b|\bno\b",
    "most": r"\bmost\b",
    "many": r"\bmany\b",
    "several": r"\bseveral\b",
    "few": r"\bfew\b",
    "nothing": r"\bnothing\b",
    "everything": r"\beverything\b",
}


def collect_clause_words(clause: Clause) -> set[str]:
    """Return the words of a clause in lower case."""
    return {token.text.lower() for token in clause.tokens}


def find_quantifier_problems(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem for each quantifier that the counts or words of the record do not support."""
    clause_words = collect_clause_words(clause)
    problems = [
        _build_unsupported_quantifier_problem(word, record_index)
        for word, pattern in _QUANTIFIER_PATTERNS.items()
        if word in clause_words and not _is_quantifier_supported(word, pattern, clause, record_index)
    ]
    if clause_words & _UNIVERSAL_QUANTIFIERS and not _is_universal_claim_supported(clause, record_index):
        problems.append(
            _build_unsupported_quantifier_problem(
                sorted(clause_words & _UNIVERSAL_QUANTIFIERS)[0], record_index
            )
        )
    return problems


def mentions_object_by_name(clause: Clause) -> bool:
    """Return whether the clause refers to objects by name."""
    return bool(clause.inherited_subjects) or any(
        token.kind == "name" and re.search(r"\w[-/]\w", token.text) for token in clause.tokens
    )


def _build_unsupported_quantifier_problem(word: str, record_index: RecordIndex) -> Problem:
    return Problem("mismatch", f"{record_index.record.source.id} does not support '{word}'")


def _is_quantifier_supported(word: str, pattern: str, clause: Clause, record_index: RecordIndex) -> bool:
    if word == "only" and any(
        (ratio_parts := split_ratio(token.quantity)) and ratio_parts[0] < ratio_parts[1]
        for token in clause.tokens
        if token.quantity
    ):
        return True
    return bool(re.search(pattern, record_index.raw_text, re.IGNORECASE))


def _is_universal_claim_supported(clause: Clause, record_index: RecordIndex) -> bool:
    predicate_keys = {token.key for token in clause.tokens if token.is_predicate}
    is_about_all_rows = record_index.record.source.kind == "table" and not mentions_object_by_name(clause)
    for field in () if is_about_all_rows else record_index.fields:
        words = {token.text.lower() for token in field.tokens}
        field_keys = {token.key for token in (*field.tokens, *field.label)}
        if words & _UNIVERSAL_QUANTIFIERS and predicate_keys <= field_keys:
            return True
        ratios = [
            ratio_parts
            for token in field.tokens
            if token.quantity and (ratio_parts := split_ratio(token.quantity))
        ]
        if predicate_keys & field_keys and any(
            numerator == denominator and numerator > 0 and _matches_claimed_count(clause, denominator)
            for numerator, denominator in ratios
        ):
            return True
    return False


def _matches_claimed_count(clause: Clause, count: int) -> bool:
    numbers = [token.quantity.to_number() for token in clause.tokens if token.quantity]
    if "both" in collect_clause_words(clause) and count != 2:
        return False
    return all(number is None or number == count for number in numbers)
