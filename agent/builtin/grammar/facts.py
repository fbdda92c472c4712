"""Extracts the numbers, names and quotes of a text, in the form in which the citation check compares them."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.agent.builtin.grammar.clauses import parse_clause
from interlock.agent.builtin.grammar.model import EvidenceRecord
from interlock.agent.builtin.grammar.tokenizer import tokenize_text
from interlock.agent.citations.quantities import Quantity, get_time_sort_key


@dataclass(frozen=True)
class Facts:
    """The facts that evidence must contain.

    `numbers` have normalized units; `names` and `quotes` are as written.
    """

    numbers: tuple[Quantity, ...]
    names: tuple[str, ...]
    quotes: tuple[str, ...]


def extract_facts(text: str) -> Facts:
    """Return every number, identifier and quoted span of a text, in order and without duplicates."""
    tokens = tokenize_text(text)
    numbers = dict.fromkeys(token.quantity for token in tokens if token.quantity)
    names = dict.fromkeys(
        token.text
        for token in tokens
        if token.kind == "name" or (token.is_predicate and token.text.isupper())
    )
    return Facts(tuple(numbers), tuple(names), parse_clause(text).quotes)


def extract_sortable_times(record: EvidenceRecord) -> tuple[str, ...]:
    """Return the times in a record as sortable strings: the full timestamps, or the times of day if it has no
    timestamps.
    """
    time_quantities = [
        token.quantity
        for field in record.fields
        for token in field.tokens
        if token.quantity and "time" in token.quantity.unit_families
    ]
    instants = tuple(
        time_text
        for quantity in time_quantities
        if (time_text := get_time_sort_key(quantity)) and "T" in time_text
    )
    return instants or tuple(
        time_text for quantity in time_quantities if (time_text := get_time_sort_key(quantity))
    )
