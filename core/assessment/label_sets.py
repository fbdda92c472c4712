"""Reads a label selector as the values that it allows for each key, so that selectors compare by meaning."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from itertools import product
from math import prod

from interlock.core.formats.json_view import JsonView

_MAX_ALTERNATIVES = 256


@dataclass(frozen=True)
class Term:
    """Allows `values` for a key, or every other value if `is_inverted`."""

    key: str
    values: frozenset[str] = frozenset()
    is_inverted: bool = True
    allows_absence: bool = True

    @property
    def is_equality(self) -> bool:
        return len(self.values) == 1 and not self.is_inverted and not self.allows_absence

    def intersect_term(self, other: Term) -> Term:
        if self.is_inverted:
            values = self.values | other.values if other.is_inverted else other.values - self.values
        else:
            values = self.values - other.values if other.is_inverted else self.values & other.values
        return Term(
            key=self.key,
            values=values,
            is_inverted=self.is_inverted and other.is_inverted,
            allows_absence=self.allows_absence and other.allows_absence,
        )

    def list_conditions(self) -> list[str]:
        """Word the term as phrases that follow a noun, such as `without the label tier`."""
        choices = " or ".join(f"{self.key}={value}" for value in sorted(self.values))
        if not self.is_inverted:
            return [f"without the label {self.key}" if self.allows_absence else f"with {choices}"]
        conditions = [] if self.allows_absence else [f"with the label {self.key}"]
        if choices:
            conditions.append(f"without {choices}")
        return conditions


Terms = frozenset[Term]
"""At most one term for each key. An empty set selects everything."""


def build_equalities(labels: Mapping[str, str]) -> Terms:
    return frozenset(
        Term(key, frozenset({value}), is_inverted=False, allows_absence=False)
        for key, value in labels.items()
    )


def parse_terms(selector: JsonView, *, present_key: str = "") -> Terms:
    """Read a selector. Every object has the label `present_key`."""
    term_by_key = {term.key: term for term in build_equalities(selector.get_string_map("matchLabels"))}
    for expression in selector.get_children("matchExpressions"):
        term = _parse_expression(expression)
        if term.key == present_key:
            term = Term(term.key, term.values, term.is_inverted, allows_absence=term.is_inverted)
        term_by_key[term.key] = term.intersect_term(term_by_key.get(term.key, Term(term.key)))
    return frozenset(term for term in term_by_key.values() if term != Term(term.key))


def list_alternatives(selector: JsonView, *, present_key: str = "") -> list[Terms]:
    """Split a selector into one alternative for each listed value."""
    terms = parse_terms(selector, present_key=present_key)
    choices = [_split_term(term) for term in terms]
    if prod(map(len, choices)) > _MAX_ALTERNATIVES:
        return [terms]
    return [frozenset(choice) for choice in product(*choices)]


def _parse_expression(expression: JsonView) -> Term:
    operator = expression.get_text("operator")
    return Term(
        key=expression.get_text("key"),
        values=frozenset(expression.get_string_list("values") if operator in ("In", "NotIn") else ()),
        is_inverted=operator not in ("In", "DoesNotExist"),
        allows_absence=operator in ("NotIn", "DoesNotExist"),
    )


def _split_term(term: Term) -> list[Term]:
    if term.is_inverted or term.allows_absence:
        return [term]
    return [choice for value in sorted(term.values) for choice in build_equalities({term.key: value})]


def covers_terms(terms: Terms, others: Terms, *, assumes_absence: bool = False) -> bool:
    """Return whether `terms` select all that `others` do. `assumes_absence` takes a label that they omit as absent."""
    other_by_key = {other.key: other for other in others}
    for term in terms:
        other = other_by_key.get(term.key) or Term(term.key, is_inverted=not assumes_absence)
        if term.intersect_term(other) != other:
            return False
    return True


def selects_unlabelled(terms: Terms) -> bool:
    """Return whether the terms only exclude, so that anything gets in without having a label."""
    return all(term.allows_absence for term in terms)


def describe_terms(terms: Terms) -> str:
    """Word the terms as a phrase that follows a noun, such as `with app=web and without the label tier`."""
    equalities = sorted(f"{term.key}={min(term.values)}" for term in terms if term.is_equality)
    conditions = sorted(text for term in terms if not term.is_equality for text in term.list_conditions())
    if equalities:
        conditions.insert(0, f"with {','.join(equalities)}")
    return " and ".join(conditions)
