"""Checks whether a record affirms or denies each word of a clause.

If the record does both, the mention with the most similar context decides.
"""

from __future__ import annotations

from interlock.agent.builtin.grammar.model import Clause, Problem, Token
from interlock.agent.builtin.grammar.numbers import weigh_clause_context
from interlock.agent.builtin.grammar.record_index import Mention, RecordIndex, score_weight_overlap
from interlock.agent.citations import lexicon
from interlock.agent.citations.quantities import split_ratio

_PRESENT_TIME_WORDS = frozenset({"current", "currently", "now"})


def find_negation_problems(clause: Clause, position: int, record_index: RecordIndex) -> list[Problem]:
    """Return a problem if the record affirms the word at `position` and the clause denies it, or vice versa.

    A word that the record neither affirms nor denies is a problem only if the clause negates it or states it
    as a fact, such as `ready`. A word whose negation is unclear is not checked.
    """
    token = clause.tokens[position]
    if token.sign == 0:
        return []
    applicable_mentions = [
        mention
        for mention in _find_token_mentions(token, record_index)
        if _is_mention_applicable(mention, clause, position)
        and not _is_past_state_for_present_claim(mention, clause, record_index)
    ]
    signed_mentions = [mention for mention in applicable_mentions if mention.sign is not None]
    if not signed_mentions:
        return (
            []
            if _is_modifier_of_negated_predicate(clause, position) and applicable_mentions
            else _find_unstated_word_problems(token, record_index, bool(applicable_mentions))
        )
    agreeing_mentions = [mention for mention in signed_mentions if mention.sign in (0, token.sign)]
    opposing_mentions = [mention for mention in signed_mentions if mention.sign == -token.sign]
    if not agreeing_mentions:
        is_contradiction = (
            token.is_predicate or token.sign < 0 or any(mention.sign for mention in opposing_mentions)
        )
        return (
            [_build_contradiction_problem(token, opposing_mentions[0], record_index)]
            if is_contradiction
            else []
        )
    opposing_mentions = [
        mention
        for mention in opposing_mentions
        if not any(
            _are_mentions_of_same_count(mention, agreeing_mention) for agreeing_mention in agreeing_mentions
        )
    ]
    if not opposing_mentions or not (token.is_predicate or token.sign < 0):
        return []
    return _resolve_conflicting_mentions(clause, position, agreeing_mentions, opposing_mentions, record_index)


def _are_mentions_of_same_count(opposing_mention: Mention, agreeing_mention: Mention) -> bool:
    """Return whether two opposite mentions come from the same count.

    `0/1 ready`, `0 restarts` and `restart count 0` are each one statement that is indexed both with and
    without a negation.
    """
    if opposing_mention.field_index != agreeing_mention.field_index:
        return False
    return agreeing_mention.required_quantity is not None or (
        opposing_mention.required_quantity is not None and opposing_mention.required_quantity.to_number() == 0
    )


def _find_token_mentions(token: Token, record_index: RecordIndex) -> list[Mention]:
    for key in (token.text.lower(), token.key):
        if key in record_index.mentions and token.kind == "name":
            return record_index.mentions[key]
    if token.key in record_index.mentions:
        return record_index.mentions[token.key]
    return [mention for key, _ in token.parts for mention in record_index.mentions.get(key, [])]


def _is_past_state_for_present_claim(mention: Mention, clause: Clause, record_index: RecordIndex) -> bool:
    """Return whether the mention describes a previous state while the clause is about the present, for
    example with `currently`.
    """
    label_words = {token.text for token in record_index.fields[mention.field_index].label}
    return bool(label_words & {"last", "previous"}) and bool(
        {token.text.lower() for token in clause.tokens} & _PRESENT_TIME_WORDS
    )


def _is_mention_applicable(mention: Mention, clause: Clause, position: int) -> bool:
    """Return whether a mention applies to the clause.

    A mention that depends on a number applies only if the clause has that number near the word.
    """
    if mention.required_quantity is None:
        return True
    quantities = [token.quantity for token in get_enclosing_phrase(clause.tokens, position) if token.quantity]
    numerators = [ratio_parts[0] for quantity in quantities if (ratio_parts := split_ratio(quantity))]
    return mention.required_quantity.to_number() in numerators or any(
        mention.required_quantity.supports_claimed_quantity(quantity) for quantity in quantities
    )


def get_enclosing_phrase(tokens: tuple[Token, ...], position: int) -> tuple[Token, ...]:
    """Return the tokens around a position, up to the nearest comma or conjunction on each side."""
    break_positions = [
        -1,
        *(
            token_position
            for token_position, token in enumerate(tokens)
            if token.kind == "break" and token.text != "of"
        ),
        len(tokens),
    ]
    return tokens[
        max(break_position for break_position in break_positions if break_position < position) + 1 : min(
            break_position for break_position in break_positions if break_position > position
        )
    ]


def _find_unstated_word_problems(token: Token, record_index: RecordIndex, is_topic: bool) -> list[Problem]:
    if (
        is_topic
        and token.sign < 0
        and token.sign == lexicon.look_up_word_concept(token.text)[1]
        and token.text.lower() in record_index.mentions
    ):
        return []
    if token.sign < 0:
        return [
            Problem(
                "mismatch", f"{record_index.record.source.id} does not state that there is no '{token.text}'"
            )
        ]
    restricted_mentions = record_index.mentions.get(token.key)
    if token.is_predicate and restricted_mentions and not is_topic:
        return [
            Problem(
                "contradicted",
                f"{record_index.record.source.id} says '{token.text}' only of a part, or of an earlier state",
            )
        ]
    if token.key in lexicon.STATE_CONCEPTS and is_topic:
        return [
            Problem(
                "mismatch", f"{record_index.record.source.id} speaks of '{token.text}' without stating it"
            )
        ]
    return []


def _is_modifier_of_negated_predicate(clause: Clause, position: int) -> bool:
    """Return whether a word only qualifies a negated predicate that follows it.

    `no disk pressure` negates "pressure", and "disk" only says which pressure.
    """
    following_tokens = clause.tokens[position + 1 : position + 3]
    return not clause.tokens[position].is_predicate and any(
        token.is_predicate and token.sign != lexicon.look_up_word_concept(token.text)[1]
        for token in following_tokens
    )


def _build_contradiction_problem(token: Token, mention: Mention, record_index: RecordIndex) -> Problem:
    field = record_index.fields[mention.field_index]
    label = field.leaf_label[0].text + ": " if field.leaf_label and mention.position < 0 else ""
    text = field.text if len(field.text) <= 80 else field.text[:77] + "..."
    return Problem(
        "contradicted", f"{record_index.record.source.id} says {label}{text!r}, which denies '{token.text}'"
    )


def _resolve_conflicting_mentions(
    clause: Clause,
    position: int,
    agreeing_mentions: list[Mention],
    opposing_mentions: list[Mention],
    record_index: RecordIndex,
) -> list[Problem]:
    clause_weights = weigh_clause_context(clause, position)
    agreeing_score, opposing_score = (
        max(_score_mention_relevance(clause_weights, mention, record_index) for mention in mentions)
        for mentions in (agreeing_mentions, opposing_mentions)
    )
    if agreeing_score > opposing_score:
        return []
    if agreeing_score == opposing_score and not clause.tokens[position].is_predicate:
        return []
    return [
        _build_contradiction_problem(
            clause.tokens[position],
            max(
                opposing_mentions,
                key=lambda mention: _score_mention_relevance(clause_weights, mention, record_index),
            ),
            record_index,
        )
    ]


def _score_mention_relevance(
    clause_weights: dict[str, float], mention: Mention, record_index: RecordIndex
) -> float:
    field = record_index.fields[mention.field_index]
    container_matches = field.container is None or field.container.lower() in clause_weights
    return score_weight_overlap(
        clause_weights, record_index.compute_context_weights(mention.field_index, mention.position)
    ) - (0.0 if container_matches else 0.5)
