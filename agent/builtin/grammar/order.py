"""Checks the order in a clause: a change from one value to another, times before and after each other, and
one name acting on another.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise

from interlock.agent.builtin.grammar.model import Clause, Problem, Token
from interlock.agent.builtin.grammar.record_index import RecordIndex

ChangePair = tuple[Token, Token]
_DIRECTIONAL_WORDS = frozenset(
    [
        "calls",
        "called",
        "caused",
        "causes",
        "depends",
        "blocks",
        "blocked",
        "replaced",
        "replaces",
        "owns",
        "owned",
        "targets",
        "evicted",
        "preempted",
        "preempts",
        "from",
        "to",
        "by",
        "against",
        "into",
        "behind",
        "on",
        "points",
        "reaches",
        "mounts",
        "uses",
        "selects",
        "routes",
    ]
)
_ROLE_REVERSING_WORDS = frozenset({"by", "from"})
_OLD_VALUE_WORDS = frozenset(
    ["from", "previously", "previous", "old", "former", "formerly", "original", "originally", "was"]
)


def is_same_token_value(claimed_token: Token, evidence_token: Token) -> bool:
    """Return whether a token of the evidence has the value that a token of the claim states."""
    if claimed_token.quantity and evidence_token.quantity:
        return evidence_token.quantity.supports_claimed_quantity(claimed_token.quantity)
    return (
        claimed_token.quantity is None
        and evidence_token.quantity is None
        and claimed_token.text.lower() == evidence_token.text.lower()
    )


def _is_value_token(token: Token) -> bool:
    return token.kind in ("quantity", "name", "word")


def iter_change_pairs(tokens: tuple[Token, ...]) -> Iterator[ChangePair]:
    """Yield the old and new value of each change in a text.

    A change is written as `A -> B`, `from A to B` or `to B from A`.
    """
    for position, token in enumerate(tokens):
        if (
            token.kind == "arrow"
            and 0 < position < len(tokens) - 1
            and _is_value_token(tokens[position - 1])
            and _is_value_token(tokens[position + 1])
        ):
            yield tokens[position - 1], tokens[position + 1]
    words = [token.text.lower() for token in tokens]
    for position, word in enumerate(words):
        if word == "from" and "to" in words[position + 1 : position + 5]:
            other_position = words.index("to", position + 1)
            if other_position + 1 < len(tokens) and other_position - position > 1:
                yield tokens[other_position - 1], tokens[other_position + 1]
        if word == "to" and "from" in words[position + 1 : position + 4]:
            other_position = words.index("from", position + 1)
            if other_position + 1 < len(tokens) and other_position - position > 1:
                yield tokens[other_position + 1], tokens[other_position - 1]


def _list_record_changes(record_index: RecordIndex) -> list[ChangePair]:
    return [
        pair
        for field in record_index.fields
        if not field.is_subject
        for pair in iter_change_pairs(field.tokens)
    ]


def compute_change_direction(pair: ChangePair) -> int:
    """Return 1 if an (old, new) pair of values rises, -1 if it falls, and 0 if equal or not numbers."""
    old, new = (token.quantity.to_number() if token.quantity else None for token in pair)
    if old is None or new is None or old == new:
        return 0
    return 1 if new > old else -1


def _find_matching_record_changes(record_index: RecordIndex, clause: Clause) -> list[ChangePair]:
    claimed_changes = list(iter_change_pairs(clause.tokens))
    record_changes = _list_record_changes(record_index)
    if claimed_changes:
        return [
            record_change
            for record_change in record_changes
            if all(
                is_same_token_value(claimed_change[0], record_change[0])
                and is_same_token_value(claimed_change[1], record_change[1])
                for claimed_change in claimed_changes
            )
        ]
    value_tokens = [token for token in clause.tokens if token.kind in ("quantity", "name")]
    return [
        record_change
        for record_change in record_changes
        if any(
            is_same_token_value(value_token, side) for value_token in value_tokens for side in record_change
        )
    ]


def find_recorded_change_direction(record_index: RecordIndex, clause: Clause) -> int:
    """Return the direction of the record's changes that match the clause: 1 for up, -1 for down.

    Return 0 if there is no single direction.
    """
    directions = {
        compute_change_direction(pair) for pair in _find_matching_record_changes(record_index, clause)
    } - {0}
    return directions.pop() if len(directions) == 1 else 0


def has_matching_change(record_index: RecordIndex, clause: Clause) -> bool:
    """Return whether the record contains a change of the values that the clause names."""
    return bool(_find_matching_record_changes(record_index, clause))


_REMOVAL_PATTERN = re.compile(
    r"(?:->|→)\s*[(<]?(?:none|null|nil|absent|unset|removed|deleted)[)>]?\s*$", re.IGNORECASE
)
_ADDITION_PATTERN = re.compile(r"^[(<]?(?:none|null|nil|absent|unset)[)>]?\s*(?:->|→)", re.IGNORECASE)


def detect_addition_or_removal(record_index: RecordIndex, clause: Clause) -> int:
    """Return 1 if the record shows that a field named in the clause was added, -1 if it was removed, and 0
    otherwise.
    """
    clause_keys = {token.key for token in clause.tokens if token.kind in ("word", "name")}
    clause_keys |= {token.text.lower() for token in clause.tokens}
    matching_fields = [
        field
        for field in record_index.fields
        if clause_keys & {key for token in field.leaf_label for key in (token.key, token.text)}
    ]
    if any(_REMOVAL_PATTERN.search(field.text) for field in matching_fields):
        return -1
    return 1 if any(_ADDITION_PATTERN.search(field.text) for field in matching_fields) else 0


def find_value_change_problems(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem if the clause swaps the old and new value, or states a change that the record does not
    contain.
    """
    source_id = record_index.record.source.id
    record_changes = _list_record_changes(record_index)
    for old, new in iter_change_pairs(clause.tokens):
        if old.kind == "word" and new.kind == "word":
            continue
        if any(
            is_same_token_value(old, record_new) and is_same_token_value(new, record_old)
            for record_old, record_new in record_changes
        ):
            return [
                Problem("contradicted", f"{source_id} says the change went the other way, to {old.text!r}")
            ]
        if not any(
            is_same_token_value(old, record_old) and is_same_token_value(new, record_new)
            for record_old, record_new in record_changes
        ):
            return [
                Problem("mismatch", f"{source_id} does not hold a change from {old.text!r} to {new.text!r}")
            ]
    return _find_old_new_confusion(clause, record_changes, source_id)


def _find_old_new_confusion(
    clause: Clause, record_changes: list[ChangePair], source_id: str
) -> list[Problem]:
    if any(True for _ in iter_change_pairs(clause.tokens)) or not record_changes:
        return []
    for position, token in enumerate(clause.tokens):
        if token.kind not in ("quantity", "name"):
            continue
        matches_old = any(is_same_token_value(token, old) for old, _ in record_changes)
        matches_new = any(is_same_token_value(token, new) for _, new in record_changes)
        preceding_words = {token.text.lower() for token in clause.tokens[max(0, position - 4) : position]}
        is_claimed_as_old = bool(preceding_words & _OLD_VALUE_WORDS) and "to" not in preceding_words
        if matches_old and not matches_new and not is_claimed_as_old:
            return [
                Problem("contradicted", f"{source_id} says {token.text!r} is the value before the change")
            ]
        if (
            matches_new
            and not matches_old
            and preceding_words & (_OLD_VALUE_WORDS - {"was"})
            and "to" not in preceding_words
        ):
            return [Problem("contradicted", f"{source_id} says {token.text!r} is the value after the change")]
    return []


def find_time_order_contradiction(clause: Clause) -> list[Problem]:
    """Return a problem if the times in a clause contradict their stated order, as in `10:45 before 10:30`."""
    tokens = clause.tokens
    for position, token in enumerate(tokens):
        if token.key != "order":
            continue
        left_time = next(
            (token.quantity for token in reversed(tokens[:position]) if _is_time_token(token)), None
        )
        right_time = next((token.quantity for token in tokens[position + 1 :] if _is_time_token(token)), None)
        if (
            left_time
            and right_time
            and not _are_times_in_order(
                _extract_time_of_day(left_time.text), _extract_time_of_day(right_time.text), token.sign
            )
        ):
            return [Problem("contradicted", f"{left_time.text} is not {token.text} {right_time.text}")]
    return []


def _is_time_token(token: Token) -> bool:
    return token.quantity is not None and "time" in token.quantity.unit_families


def _extract_time_of_day(text: str) -> str:
    match = re.search(r"(\d\d?)(:\d\d(?::\d\d)?)", text)
    return match[1].zfill(2) + match[2] if match else text


def _are_times_in_order(left: str, right: str, sign: int) -> bool:
    return left < right if sign > 0 else left > right


def find_swapped_name_roles(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem if the clause swaps two names of a line around a directional word, such as "calls"."""
    if record_index.record.source.kind == "object":
        return []
    names = [(position, token) for position, token in enumerate(clause.tokens) if token.kind == "name"]
    record_names = [token.text.lower() for token in record_index.tokens if token.kind == "name"]
    for (position, first_token), (next_position, second_token) in pairwise(names):
        directional_words = {
            token.text.lower() for token in clause.tokens[position + 1 : next_position]
        } & _DIRECTIONAL_WORDS
        first_name, second_name = first_token.text.lower(), second_token.text.lower()
        if (
            not directional_words
            or first_name == second_name
            or record_names.count(first_name) != 1
            or record_names.count(second_name) != 1
        ):
            continue
        reversing_words = (directional_words & _ROLE_REVERSING_WORDS) - {
            token.text.lower() for token in record_index.tokens
        }
        if record_names.index(first_name) > record_names.index(second_name) and not reversing_words:
            return [
                Problem(
                    "mismatch",
                    f"{record_index.record.source.id} names {second_token.text!r} before {first_token.text!r}",
                )
            ]
        if record_names.index(first_name) < record_names.index(second_name) and "by" in reversing_words:
            return [
                Problem(
                    "mismatch",
                    f"{record_index.record.source.id} names {first_token.text!r} before {second_token.text!r}",
                )
            ]
    return []
