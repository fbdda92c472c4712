"""Indexes a record for comparison with a clause.

The index holds every mention with its sign, its nearby words and the number it depends on.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cached_property, lru_cache

from interlock.agent.builtin.grammar.model import CitedText, EvidenceRecord, Field, Token
from interlock.agent.builtin.grammar.tokenizer import tokenize_text
from interlock.agent.citations import lexicon
from interlock.agent.citations.quantities import Quantity, split_ratio

Weights = dict[str, float]
_STATES_IMPLIED_BY_PATH = frozenset({"run", "pending", "terminate"})

_QUOTES_AND_SPACES_PATTERN = re.compile(r"(?:\\+(?=[\"'])|[\s`\"'])+")


@dataclass(frozen=True)
class Mention:
    """One occurrence of a word's lookup key in an evidence record.

    `sign` is 1 if the record affirms the word, -1 if it denies it, 0 if that is unclear, and None if the word
    is only a topic. If `required_quantity` is set, the mention is true only together with that number.
    """

    key: str
    sign: int | None
    field_index: int
    position: int
    required_quantity: Quantity | None = None
    is_predicate: bool = False


def collect_lookup_keys(token: Token) -> set[str]:
    """Return the keys under which a word or name can be looked up. A quantity has none."""
    if token.kind == "quantity":
        return set()
    lower_text = token.text.lower()
    keys = {token.key, lower_text, *(key for key, _ in token.parts)}
    if token.kind == "name":
        for part in re.split(r"[/:@=\[\]_,]|\.(?=[A-Za-z])", lower_text):
            keys |= {part, lexicon.look_up_word_concept(part)[0]} if len(part) > 1 else set()
    return keys


def weigh_nearby_words(tokens: tuple[Token, ...], position: int) -> Weights:
    """Return a weight for each word near a token.

    Nearer words weigh more. A comma or a conjunction lowers the weight of the words beyond it.
    """
    weights: Weights = {}
    for step in (-1, 1):
        weight, distance, neighbor_position = 1.0, 0, position + step
        while 0 <= neighbor_position < len(tokens):
            token = tokens[neighbor_position]
            if token.kind in ("break", "arrow") or token.key == "order":
                weight *= 0.3
            elif not lexicon.is_filler_word(token.text):
                distance += 1
                for key in collect_lookup_keys(token):
                    weights[key] = max(weights.get(key, 0.0), weight / (1 + distance))
            if token.kind == "quantity":
                weight *= 0.5
            neighbor_position += step
    return weights


def score_weight_overlap(first_weights: Weights, second_weights: Weights) -> float:
    """Return a score for how much two sets of weighted words have in common."""
    return sum(weight * second_weights[key] for key, weight in first_weights.items() if key in second_weights)


def fold_case_and_quotes(text: str) -> str:
    """Return the text in lower case, with each run of quotation marks and whitespace as one space.

    This includes the backslash-escaped marks of JSON logs.
    """
    return _QUOTES_AND_SPACES_PATTERN.sub(" ", text).casefold()


class RecordIndex:
    """Lookup tables for one evidence record."""

    def __init__(self, record: EvidenceRecord) -> None:
        self.record = record
        self.fields = record.fields
        self.raw_text = " ".join(
            " ".join((field.text, *(token.text for token in field.label))) for field in record.fields
        )
        self.folded_text = fold_case_and_quotes(self.raw_text)

    @cached_property
    def keys(self) -> frozenset[str]:
        """All lookup keys of the record, from its values, labels and subject."""
        lookup_keys: set[str] = set()
        for field in self.fields:
            for token in (*field.tokens, *field.label):
                lookup_keys |= collect_lookup_keys(token)
            if field.container:
                lookup_keys |= {field.container.lower(), lexicon.look_up_word_concept(field.container)[0]}
        return frozenset(lookup_keys)

    @cached_property
    def label_keys(self) -> frozenset[str]:
        """The keys of the words in the record's paths and column names."""
        return frozenset(token.key for field in self.fields for token in field.label if token.kind == "word")

    @cached_property
    def tokens(self) -> tuple[Token, ...]:
        """All tokens of all fields."""
        return tuple(token for field in self.fields for token in field.tokens)

    @cached_property
    def quantities(self) -> tuple[tuple[Quantity, Weights, int, int], ...]:
        """Every number in the record, with its context weights, field index and token position."""
        return tuple(
            (
                _infer_unit_from_label(token.quantity, field),
                self.compute_context_weights(field_index, position),
                field_index,
                position,
            )
            for field_index, field in enumerate(self.fields)
            for position, token in enumerate(field.tokens)
            if token.quantity is not None
        )

    @cached_property
    def mentions(self) -> dict[str, list[Mention]]:
        """All mentions in the record, grouped by key."""
        mentions_by_key: dict[str, list[Mention]] = {}
        for field_index, field in enumerate(self.fields):
            for mention in (
                *_extract_value_mentions(field_index, field),
                *_extract_label_mentions(field_index, field),
            ):
                mentions_by_key.setdefault(mention.key, []).append(mention)
        return mentions_by_key

    def compute_context_weights(self, field_index: int, position: int) -> Weights:
        """Return the weighted words that describe a position in the record: its path, its container and its
        neighbors.
        """
        field = self.fields[field_index]
        weights = weigh_nearby_words(field.tokens, position) if position >= 0 else {}
        for token in field.label:
            weights[token.key] = 1.0
            weights[token.text] = 1.0
        if field.container:
            weights[field.container.lower()] = 1.0
        return weights


def _infer_unit_from_label(quantity: Quantity, field: Field) -> Quantity:
    label_keys = {token.key for token in field.label}
    if "cpu" in label_keys:
        cpu_quantity = quantity.restrict_to_unit_families(frozenset({"cpu", "count"}))
        return Quantity(
            cpu_quantity.text,
            cpu_quantity.asserted_readings,
            cpu_quantity.supported_readings
            | {reading._replace(unit="cpu") for reading in cpu_quantity.supported_readings},
        )
    if any(token.text in ("second", "seconds") for token in field.label):
        return Quantity(
            quantity.text,
            quantity.asserted_readings,
            quantity.supported_readings
            | {reading._replace(unit="s") for reading in quantity.supported_readings},
        )
    if label_keys & {"memory", "memor", "storag", "storage"}:
        return quantity.restrict_to_unit_families(frozenset({"bytes"}))
    return quantity


def _extract_value_mentions(field_index: int, field: Field) -> list[Mention]:
    mentions: list[Mention] = []
    for position, token in enumerate(field.tokens):
        if token.kind not in ("word", "name"):
            continue
        sign = None if field.is_subject else token.sign
        required_quantity = None if field.is_subject else _find_required_ratio(field.tokens, position)
        keys = {token.key, lexicon.look_up_word_concept(token.text)[0], token.text.lower()}
        mentions += [
            Mention(key, sign, field_index, position, required_quantity, token.is_predicate) for key in keys
        ]
        mentions += [
            Mention(key, part_sign * (sign or 1), field_index, position) for key, part_sign in token.parts
        ]
        inner_keys = collect_lookup_keys(token) - keys - {part_key for part_key, _ in token.parts}
        mentions += [Mention(key, None, field_index, position) for key in inner_keys]
        zero_quantity = _find_preceding_zero(field.tokens, position)
        if zero_quantity is not None and token.is_predicate:
            mentions.append(Mention(token.key, -token.sign, field_index, position, zero_quantity))
    return mentions


def _find_preceding_zero(tokens: tuple[Token, ...], position: int) -> Quantity | None:
    """Return a zero among the three tokens before `position`, or None.

    `0 restarts` supports both "no restarts" and "0 restarts".
    """
    for token in tokens[max(0, position - 3) : position]:
        if token.quantity is not None and token.quantity.to_number() == 0:
            return token.quantity
    return None


def _find_required_ratio(tokens: tuple[Token, ...], position: int) -> Quantity | None:
    """Return the partial ratio that a predicate depends on, or None.

    In `2 of 3 ready`, "ready" is true only together with the ratio.
    """
    if not tokens[position].is_predicate:
        return None
    for token in (*reversed(tokens[max(0, position - 4) : position]), *tokens[position + 1 : position + 2]):
        ratio_parts = split_ratio(token.quantity) if token.quantity else None
        if token.quantity and ratio_parts and ratio_parts[0] != ratio_parts[1]:
            return token.quantity
        if token.kind == "break":
            return None
    return None


def _extract_label_mentions(field_index: int, field: Field) -> list[Mention]:
    mentions = [Mention(token.key, None, field_index, -1) for token in field.label]
    mentions += [Mention(token.text, None, field_index, -1) for token in field.label]
    leaf_predicates = [token for token in field.leaf_label if token.is_predicate]
    mentions += [
        Mention(token.key, token.sign, field_index, -1)
        for token in field.label
        if token.key in _STATES_IMPLIED_BY_PATH and token not in leaf_predicates
    ]
    for token in leaf_predicates:
        mentions += _derive_mentions_from_field_value(field_index, field, token)
    return mentions


def _derive_mentions_from_field_value(field_index: int, field: Field, token: Token) -> list[Mention]:
    first_token = next((candidate for candidate in field.tokens if candidate.kind != "break"), None)
    if first_token is None:
        return []
    lower_text = first_token.text.lower()
    if lower_text in ("true", "yes", "false", "no"):
        return [
            Mention(
                token.key,
                token.sign if lower_text in ("true", "yes") else -token.sign,
                field_index,
                -1,
                None,
                True,
            )
        ]
    if lower_text in ("none", "nil", "null", "unknown", "<none>"):
        return (
            [Mention(token.key, -token.sign, field_index, -1, None, True)] if lower_text != "unknown" else []
        )
    if first_token.quantity is None or field.tokens[0].kind == "arrow":
        return (
            [Mention(token.key, token.sign, field_index, -1)] if token.key in _STATES_IMPLIED_BY_PATH else []
        )
    if any(candidate.text == "code" for candidate in field.leaf_label):
        # An exit code identifies how a process ended. A code of 0 does not mean that nothing ended.
        return [
            Mention(token.key, token.sign, field_index, -1, first_token.quantity, True),
            Mention(token.key, token.sign, field_index, -1),
        ]
    return _derive_mentions_from_count(field_index, token, first_token.quantity)


def _derive_mentions_from_count(field_index: int, token: Token, quantity: Quantity) -> list[Mention]:
    ratio_parts, number = split_ratio(quantity), quantity.to_number()
    counted_mention = Mention(token.key, token.sign, field_index, -1, quantity, True)
    if ratio_parts is not None:
        overall_mention = Mention(
            token.key,
            token.sign if ratio_parts[0] == ratio_parts[1] and ratio_parts[0] else -token.sign,
            field_index,
            -1,
            None,
            True,
        )
        return [counted_mention, overall_mention]
    if number == 0:
        return [counted_mention, Mention(token.key, -token.sign, field_index, -1, None, True)]
    has_occurred = token.key in lexicon.EVENT_CONCEPTS and number is not None
    return (
        [counted_mention, Mention(token.key, token.sign, field_index, -1, None, True)]
        if has_occurred
        else [counted_mention]
    )


@lru_cache(maxsize=64)
def mentions_object_kind(source: CitedText) -> bool:
    """Return whether a source mentions any kind of Kubernetes object."""
    return any(
        collect_lookup_keys(token) & lexicon.KIND_KEYS
        for token in tokenize_text(f"{source.subject or ''}\n{source.text}")
    )


@lru_cache(maxsize=4096)
def build_record_index(record: EvidenceRecord) -> RecordIndex:
    """Return the index of a record. The index is cached."""
    return RecordIndex(record)
