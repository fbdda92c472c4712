"""Checks each number of a clause against a record: its size, its unit, and the thing it measures."""

from __future__ import annotations

from interlock.agent.builtin.grammar.model import Clause, Problem, Token
from interlock.agent.builtin.grammar.record_index import (
    RecordIndex,
    Weights,
    collect_lookup_keys,
    score_weight_overlap,
    weigh_nearby_words,
)
from interlock.agent.citations import lexicon
from interlock.agent.citations.quantities import Quantity, split_ratio

_STRUCTURED_SOURCE_KINDS = ("object", "table")
# A word labels a number if it is at most four words away and no comma or conjunction is between them.
_MIN_LABEL_WEIGHT = 0.2
# An object kind is a weak label. In "3 nodes", the next word says more about the 3, because every number in a
# line may count nodes.
_KIND_WORD_WEIGHT = 0.3
# These keys are in nearly every path, so they do not distinguish fields.
_GENERIC_KEYS = frozenset(
    {"pod", "container", "status", "stat", "spec", "count", "name", "time", "kind", "resourc", "is", "at"}
)


def build_missing_text_problem(text: str, record_index: RecordIndex) -> Problem:
    """Build the problem that says a text does not occur in a source."""
    return Problem("absent", f"'{text}' does not occur in {record_index.record.source.id}")


def weigh_clause_context(clause: Clause, position: int) -> Weights:
    """Return the words near the token at `position`, each weighted by how close it is.

    The subject that the clause inherits from an earlier clause is included with a fixed weight.
    """
    return {
        **{key: 0.3 for token in clause.inherited_subjects for key in collect_lookup_keys(token)},
        **weigh_nearby_words(clause.tokens, position),
    }


def find_number_problems(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem for each number of the clause that the record lacks or uses for something else."""
    problems: list[Problem] = []
    for position, token in enumerate(clause.tokens):
        if token.quantity is not None:
            problems += _check_claimed_number(clause, position, token.quantity, record_index)
    return problems


def _check_claimed_number(
    clause: Clause, position: int, claimed_quantity: Quantity, record_index: RecordIndex
) -> list[Problem]:
    clause_weights = weigh_clause_context(clause, position)
    supporting_quantities = [
        (quantity, record_weights)
        for quantity, record_weights, *_ in record_index.quantities
        if quantity.supports_claimed_quantity(claimed_quantity)
    ]
    if not supporting_quantities:
        if claimed_quantity.to_number() == 0 and _is_following_predicate_negated(
            clause, position, record_index
        ):
            return []
        return (
            []
            if _is_ratio_supported_by_two_fields(clause, claimed_quantity, record_index)
            else [build_missing_text_problem(claimed_quantity.text, record_index)]
        )
    if "time" in claimed_quantity.unit_families and not _has_multiple_record_times(record_index):
        return []
    rival_weights = [
        record_weights
        for quantity, record_weights, *_ in record_index.quantities
        if _is_rival_quantity(quantity, claimed_quantity)
    ]
    support_score = max(
        _score_context_similarity(clause_weights, record_weights)
        for _, record_weights in supporting_quantities
    )
    rival_score = max(
        (_score_context_similarity(clause_weights, record_weights) for record_weights in rival_weights),
        default=0.0,
    )
    is_structured = record_index.record.source.kind in _STRUCTURED_SOURCE_KINDS
    has_unrelated_context = (
        bool(rival_weights)
        and support_score == 0
        and is_structured
        and _score_context_similarity(clause_weights, clause_weights) > 0
    )
    has_closer_rival = rival_score >= support_score - 1e-9 and _has_rival_with_closer_label(
        claimed_quantity, clause, record_index
    )
    label_matches = any(
        _is_number_label_consistent(clause_weights, record_weights, record_index)
        for _, record_weights in supporting_quantities
    )
    if rival_score > support_score + 1e-9 or has_unrelated_context or has_closer_rival or not label_matches:
        return [
            Problem(
                "mismatch",
                f"{record_index.record.source.id} holds '{claimed_quantity.text}', but of something else",
            )
        ]
    return []


def _is_rival_quantity(record_quantity: Quantity, claimed_quantity: Quantity) -> bool:
    """Return whether the clause could mean this different number of the record.

    An event count such as `x5` competes only with a claimed number of times.
    """
    if (
        record_quantity.supports_claimed_quantity(claimed_quantity)
        or not record_quantity.unit_families & claimed_quantity.unit_families
    ):
        return False
    return not record_quantity.text.startswith(("x", "×")) or claimed_quantity.text.endswith(("times", "x"))


def _has_rival_with_closer_label(
    claimed_quantity: Quantity, clause: Clause, record_index: RecordIndex
) -> bool:
    """Return whether a field with a different number has a label that matches the clause better.

    An example is `2 replicas`, where only `readyReplicas` is 2 and `replicas` is another number.
    """
    clause_keys = {key for token in clause.tokens for key in collect_lookup_keys(token)}
    supporting_distances: list[int] = []
    rival_distances: list[int] = []
    for quantity, _, field_index, _ in record_index.quantities:
        leaf_keys = {
            token.key
            for token in record_index.fields[field_index].leaf_label
            if token.is_predicate or token.key in clause_keys
        }
        if leaf_keys & clause_keys and (
            quantity.supports_claimed_quantity(claimed_quantity)
            or _is_rival_quantity(quantity, claimed_quantity)
        ):
            (
                supporting_distances
                if quantity.supports_claimed_quantity(claimed_quantity)
                else rival_distances
            ).append(len(leaf_keys - clause_keys))
    return bool(supporting_distances and rival_distances) and min(rival_distances) < min(supporting_distances)


def _is_number_label_consistent(
    clause_weights: Weights, record_weights: Weights, record_index: RecordIndex
) -> bool:
    """Return whether the words next to a number are consistent with its field.

    They are not if one of them labels another field of the record and not this field.
    """
    return not any(
        weight >= _MIN_LABEL_WEIGHT and key in record_index.label_keys and key not in record_weights
        for key, weight in clause_weights.items()
        if key not in _GENERIC_KEYS and key not in lexicon.KIND_KEYS
    )


def _has_multiple_record_times(record_index: RecordIndex) -> bool:
    return sum("time" in quantity.unit_families for quantity, *_ in record_index.quantities) > 1


def _score_context_similarity(clause_weights: Weights, record_weights: Weights) -> float:
    return score_weight_overlap(
        {
            key: weight
            * (_KIND_WORD_WEIGHT if lexicon.look_up_word_concept(key)[0] in lexicon.KIND_KEYS else 1)
            for key, weight in clause_weights.items()
            if key not in _GENERIC_KEYS
        },
        record_weights,
    )


def _is_following_predicate_negated(clause: Clause, position: int, record_index: RecordIndex) -> bool:
    following_predicates = [
        token for token in clause.tokens[position + 1 : position + 4] if token.is_predicate
    ]
    return any(
        mention.sign == -1
        for token in following_predicates
        for mention in record_index.mentions.get(token.key, [])
    )


def _is_ratio_supported_by_two_fields(
    clause: Clause, claimed_quantity: Quantity, record_index: RecordIndex
) -> bool:
    """Return whether two fields together support a ratio, as `readyReplicas: 2` and `replicas: 3` support `2
    of 3 ready`.
    """
    ratio_parts = split_ratio(claimed_quantity)
    predicate_keys = {
        token.key for token in clause.tokens if token.is_predicate and token.key not in lexicon.KIND_KEYS
    }
    # A negated word, as in `0 of 2 unready`, says the opposite of the two fields.
    if (
        ratio_parts is None
        or len(predicate_keys) != 1
        or any(token.sign < 0 for token in clause.tokens if token.key in predicate_keys)
    ):
        return False
    numerator_fields = [
        field
        for field in record_index.fields
        if predicate_keys <= {token.key for token in field.leaf_label}
        and _starts_with_number(field.tokens, ratio_parts[0])
    ]
    denominator_fields = [
        field
        for field in record_index.fields
        if {token.text for token in field.leaf_label} <= {"replicas", "desired", "total"}
        and _starts_with_number(field.tokens, ratio_parts[1])
    ]
    return bool(numerator_fields and denominator_fields)


def _starts_with_number(tokens: tuple[Token, ...], number: int) -> bool:
    return bool(tokens) and tokens[0].quantity is not None and tokens[0].quantity.to_number() == number
