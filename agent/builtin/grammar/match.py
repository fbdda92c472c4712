"""Compares one clause with one record.

It checks the presence and sign of words, the labels of numbers, order, quantifiers and conditional wording.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise

from interlock.agent.builtin.grammar.clauses import list_clause_subjects, list_content_tokens
from interlock.agent.builtin.grammar.events import find_event_problems
from interlock.agent.builtin.grammar.model import Clause, EvidenceRecord, Problem, Token
from interlock.agent.builtin.grammar.numbers import build_missing_text_problem, find_number_problems
from interlock.agent.builtin.grammar.order import (
    detect_addition_or_removal,
    find_recorded_change_direction,
    find_swapped_name_roles,
    find_time_order_contradiction,
    find_value_change_problems,
    has_matching_change,
)
from interlock.agent.builtin.grammar.quantifiers import find_quantifier_problems
from interlock.agent.builtin.grammar.record_index import (
    RecordIndex,
    build_record_index,
    collect_lookup_keys,
    fold_case_and_quotes,
    mentions_object_kind,
)
from interlock.agent.builtin.grammar.signs import find_negation_problems
from interlock.agent.builtin.grammar.tokenizer import DANGLING_NEGATION_KEY, split_identifier_into_words
from interlock.agent.citations import lexicon

_CONTAINER_NAME_PATTERN = re.compile(
    r"(?:containers|initContainers|[cC]ontainerStatuses)[\[{]([a-z0-9][a-z0-9-]*)[\]}]"
)
_MIN_REASON_WORDS = 3
_BOOLEANS = frozenset({"true", "false"})


def list_clause_problems(clause: Clause, record: EvidenceRecord) -> list[Problem]:
    """Return all reasons why `record` does not support `clause`. The list is empty if it does."""
    return list(iter_clause_problems(clause, record))


def iter_clause_problems(clause: Clause, record: EvidenceRecord) -> Iterator[Problem]:
    """Yield the reasons why `record` does not support `clause`. Each one is computed only when it is needed."""
    record_index = build_record_index(record)
    yield from _find_missing_quotes(clause, record_index)
    yield from _find_name_problems(clause, record_index)
    yield from _find_missing_inherited_subject(clause, record_index)
    yield from _find_container_mismatch(clause, record_index)
    yield from _find_subject_mismatch(clause, record_index)
    yield from _find_word_problems(clause, record_index)
    yield from _find_uncheckable_negations(clause, record_index)
    yield from _find_boolean_mismatch(clause, record_index)
    yield from find_number_problems(clause, record_index)
    yield from find_value_change_problems(clause, record_index)
    yield from find_time_order_contradiction(clause)
    yield from find_swapped_name_roles(clause, record_index)
    yield from find_quantifier_problems(clause, record_index)
    yield from find_event_problems(clause, record_index)
    yield from _find_conditional_only_support(clause, record_index)


def _find_missing_quotes(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    quote_pairs = zip(clause.quotes, map(fold_case_and_quotes, clause.quotes), strict=True)
    return [
        build_missing_text_problem(quote, record_index)
        for quote, folded_quote in quote_pairs
        if not _contains_quote_as_whole_words(folded_quote, record_index.folded_text)
    ]


def _contains_quote_as_whole_words(quote: str, text: str) -> bool:
    left_boundary = r"(?<![\w-])" if quote[:1].isalnum() else ""
    right_boundary = r"(?![\w-])" if quote[-1:].isalnum() else ""
    return bool(re.search(left_boundary + re.escape(quote) + right_boundary, text))


def is_token_in_record(token: Token, record_index: RecordIndex) -> bool:
    """Return whether the record contains a name or word of a claim, in any of its spellings."""
    if token.key in record_index.keys or token.text.lower() in record_index.keys:
        return True
    if token.kind == "name" and token.parts:
        return all(key in record_index.keys for key, _ in token.parts) and _has_adjacent_name_parts(
            token.text, record_index
        )
    joined_text = re.sub(r"[-_]", "", token.text.lower())
    if joined_text.isalpha() and joined_text != token.text.lower() and joined_text in record_index.keys:
        return True
    return token.kind == "name" and _has_qualified_name_parts(token.text.lower(), record_index)


def _has_adjacent_name_parts(text: str, record_index: RecordIndex) -> bool:
    """Return whether the words of a long reason name are adjacent in the record.

    Separate mentions of an image, a pull and a back-off do not support `ImagePullBackOff`. Names of fewer
    than `_MIN_REASON_WORDS` words always pass.
    """
    words = split_identifier_into_words(text)
    if len(words) < _MIN_REASON_WORDS:
        return True
    return re.search(r"[\W_]*".join(map(re.escape, words)), record_index.raw_text, re.IGNORECASE) is not None


def _has_qualified_name_parts(text: str, record_index: RecordIndex) -> bool:
    """Return whether the record contains the two parts of `ns/name` or `Kind/name` separately, as a table
    with a namespace column does.
    """
    qualifier, slash, name = text.partition("/")
    if not slash or "/" in name or name not in record_index.keys or qualifier not in record_index.keys:
        return False
    record_qualifiers = re.findall(rf"([\w-]+)/{re.escape(name)}(?![\w-])", record_index.raw_text.lower())
    return all(
        record_qualifier in lexicon.KIND_WORDS or record_qualifier == qualifier
        for record_qualifier in record_qualifiers
    )


def _find_name_problems(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    problems: list[Problem] = []
    for position, token in enumerate(clause.tokens):
        if token.kind == "name" and not is_token_in_record(token, record_index):
            problems.append(build_missing_text_problem(token.text, record_index))
        problems += _find_namespace_mismatch(clause, position, record_index) + _find_object_kind_mismatch(
            clause, position, record_index
        )
    return problems


def _find_namespace_mismatch(clause: Clause, position: int, record_index: RecordIndex) -> list[Problem]:
    token = clause.tokens[position]
    if token.key != "namespace" or token.kind != "word":
        return []
    adjacent_tokens = [
        neighbor
        for neighbor in (
            *clause.tokens[position + 1 : position + 2],
            *clause.tokens[max(0, position - 1) : position],
        )
        if neighbor.kind in ("word", "name")
    ]
    adjacent_tokens = [
        neighbor
        for neighbor in adjacent_tokens
        if not lexicon.is_filler_word(neighbor.text) and not neighbor.is_predicate
    ]
    namespaces = _extract_record_namespaces(record_index)
    if (
        adjacent_tokens
        and namespaces
        and not any(neighbor.text.lower() in namespaces for neighbor in adjacent_tokens)
    ):
        return [
            Problem(
                "mismatch",
                f"{record_index.record.source.id} is about namespace {', '.join(sorted(namespaces))}",
            )
        ]
    return []


def _extract_record_namespaces(record_index: RecordIndex) -> set[str]:
    namespaces = {
        namespace.lower()
        for namespace in re.findall(
            r"(?<![\w/.:-])([a-z0-9-]+)/[a-z0-9][\w.-]*(?![\w/:])", record_index.raw_text
        )
    }
    namespaces |= {
        namespace.lower()
        for namespace in re.findall(r"[Nn]amespace[ =:]+\"?([a-z0-9-]+)", record_index.raw_text)
    }
    for field in record_index.fields:
        if any(token.key == "namespace" for token in field.leaf_label):
            namespaces |= {token.text.lower() for token in field.tokens}
    return namespaces - lexicon.KIND_WORDS


def _find_object_kind_mismatch(clause: Clause, position: int, record_index: RecordIndex) -> list[Problem]:
    """Return a problem if the clause gives an object the wrong kind, such as `Deployment api` where the
    evidence says `Pod api`.
    """
    token = clause.tokens[position]
    next_token = clause.tokens[position + 1] if position + 1 < len(clause.tokens) else None
    if (
        token.key not in lexicon.KIND_KEYS
        or next_token is None
        or next_token.kind != "name"
        or token.key == "namespace"
    ):
        return []
    name_pattern = re.escape(next_token.text.lower())
    # Search only the values. In a table, the label of the previous cell would appear directly before the
    # name.
    values_text = "\n".join(field.text for field in record_index.fields).lower()
    preceding_keys = {
        lexicon.look_up_word_concept(word)[0]
        for word in re.findall(rf"([a-z]+)[ /][\"'`]?(?:[\w-]+/)?{name_pattern}(?![\w-])", values_text)
    }
    kinds = preceding_keys & lexicon.KIND_KEYS
    if kinds and token.key not in kinds:
        return [
            Problem(
                "mismatch",
                f"{record_index.record.source.id} calls '{next_token.text}' a {'/'.join(sorted(kinds))}",
            )
        ]
    return []


def _find_missing_inherited_subject(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    if record_index.record.source.kind == "document":
        return []
    missing_subjects = [
        token for token in clause.inherited_subjects if not is_token_in_record(token, record_index)
    ]
    if clause.inherited_subjects and len(missing_subjects) == len(clause.inherited_subjects):
        return [
            Problem(
                "mismatch",
                f"{record_index.record.source.id} does not say this of '{missing_subjects[0].text}'",
            )
        ]
    return []


def _find_subject_mismatch(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem if the clause states the status of something that the object only mentions, such as
    its node or its image.
    """
    subject_keys = {
        key
        for field in record_index.fields
        if field.is_subject
        for token in field.tokens
        for key in collect_lookup_keys(token)
    }
    predicate_position = next(
        (
            position
            for position, token in enumerate(clause.tokens)
            if token.is_predicate and token.kind == "word"
        ),
        0,
    )
    leading_names = [
        token for token in list_clause_subjects(clause) if token in clause.tokens[:predicate_position]
    ]
    is_about_subject = any(
        token.key in subject_keys or token.text.lower() in subject_keys
        for token in (*list_clause_subjects(clause), *clause.inherited_subjects)
    )
    if (
        record_index.record.source.kind != "object"
        or not subject_keys
        or not leading_names
        or is_about_subject
    ):
        return []
    return [Problem("mismatch", f"{record_index.record.source.id} is not about '{leading_names[0].text}'")]


def _find_container_mismatch(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem if the clause is about a container that the object lacks, or if the record is about
    another container.
    """
    record_containers = {field.container.lower() for field in record_index.fields if field.container}
    claimed_containers = [
        next_token.text
        for token, next_token in pairwise(clause.tokens)
        if token.key == "container"
        and next_token.kind in ("name", "word")
        and not lexicon.is_filler_word(next_token.text)
    ]
    known_containers = {
        name.lower() for name in _CONTAINER_NAME_PATTERN.findall(record_index.raw_text)
    } | record_containers
    unknown_containers = [
        name
        for name in claimed_containers
        if known_containers
        and not lexicon.look_up_word_concept(name)[2]
        and name.lower() not in known_containers
    ]
    if unknown_containers:
        return [
            Problem("mismatch", f"{record_index.record.source.id} has no container '{unknown_containers[0]}'")
        ]
    if clause.container is None or not record_containers or clause.container in record_containers:
        return []
    return [
        Problem(
            "mismatch", f"{record_index.record.source.id} does not say this of container '{clause.container}'"
        )
    ]


def _find_word_problems(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    problems: list[Problem] = []
    for position, token in list_content_tokens(clause):
        if token.key in ("order",) and _has_multiple_times(clause):
            continue
        if (
            token.key in ("up", "change", "add")
            and _verify_change_direction(token, clause, record_index) is not None
        ):
            is_change_supported = _verify_change_direction(token, clause, record_index)
            problems += [] if is_change_supported else [_build_opposite_meaning_problem(token, record_index)]
            continue
        if token.kind == "word" and not is_token_in_record(token, record_index):
            problems += _report_missing_word_unless_implied(token, clause, position, record_index)
            continue
        problems += find_negation_problems(clause, position, record_index)
    return problems


def _has_multiple_times(clause: Clause) -> bool:
    return sum("time" in token.quantity.unit_families for token in clause.tokens if token.quantity) > 1


def _verify_change_direction(token: Token, clause: Clause, record_index: RecordIndex) -> bool | None:
    """Return whether the record's old and new values change as a word such as `raised` or `added` says.

    Return None if the record has no such values.
    """
    if token.key == "add":
        return (
            direction == token.sign
            if (direction := detect_addition_or_removal(record_index, clause))
            else None
        )
    if token.key == "change":
        return token.sign > 0 if has_matching_change(record_index, clause) else None
    direction = find_recorded_change_direction(record_index, clause)
    return None if direction == 0 else direction == token.sign


def _build_opposite_meaning_problem(token: Token, record_index: RecordIndex) -> Problem:
    return Problem("contradicted", f"{record_index.record.source.id} says the opposite of '{token.text}'")


def _report_missing_word_unless_implied(
    token: Token, clause: Clause, position: int, record_index: RecordIndex
) -> list[Problem]:
    """Return a problem for a word that the record lacks, unless the record implies the word.

    An object kind is implied if the evidence names no kind at all, or if a name follows the kind in the
    clause. `namespace` is implied by a namespace's name, and a denied success by a failure.
    """
    if token.key == "namespace" and _extract_record_namespaces(record_index):
        return []
    if token.key in lexicon.KIND_KEYS and not mentions_object_kind(record_index.record.source):
        return []
    next_token = clause.tokens[position + 1] if position + 1 < len(clause.tokens) else None
    if token.key in lexicon.KIND_KEYS and next_token is not None and next_token.kind == "name":
        return []
    if token.key == "success" and token.sign < 0 and "fail" in record_index.keys:
        return []
    return [build_missing_text_problem(token.text, record_index)]


def _find_boolean_mismatch(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem if the record does not support a claimed boolean, such as `multi_az is true` where
    that field is false.
    """
    claimed_booleans = {token.text.lower() for token in clause.tokens} & {"true", "false"}
    clause_keys = {key for token in clause.tokens for key in collect_lookup_keys(token)}
    scored_fields = [
        (sum(token.key in clause_keys for token in field.leaf_label), field)
        for field in record_index.fields
        if field.text.split(" ")[0].lower() in _BOOLEANS
    ]
    best_score = max((score for score, _ in scored_fields), default=0)
    record_booleans = {
        field.text.split(" ")[0].lower() for score, field in scored_fields if score == best_score
    }
    if (
        not claimed_booleans
        or (best_score and claimed_booleans <= record_booleans)
        or (not best_score and claimed_booleans <= record_index.keys)
    ):
        return []
    return [
        Problem(
            "contradicted" if best_score else "absent",
            f"{record_index.record.source.id} does not say {min(claimed_booleans)}",
        )
    ]


def _find_uncheckable_negations(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem for each negation that applies to no word that can be looked up."""
    uncheckable_tokens = [
        token for token in clause.tokens if token.key == DANGLING_NEGATION_KEY and token.quantity is None
    ]
    uncheckable_tokens += [
        next_token
        for token, next_token in pairwise(clause.tokens)
        if token.quantity is not None
        and token.quantity.to_number() == 0
        and next_token.is_predicate
        and lexicon.look_up_word_concept(next_token.text)[1] < 0
        if next_token.text.lower() not in record_index.raw_text.lower()
    ]
    source_id = record_index.record.source.id
    return [
        Problem("mismatch", f"what '{token.text}' denies cannot be checked in {source_id}")
        for token in uncheckable_tokens
    ]


def _find_conditional_only_support(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem if the record states the clause only as a condition or an instruction.

    A document that says `if X` does not say X.
    """
    content_fields = [field for field in record_index.fields if not field.is_subject]
    if clause.is_modal or not any(field.is_modal for field in content_fields):
        return []
    clause_keys = {
        token.key for _, token in list_content_tokens(clause) if token.is_predicate or token.kind == "name"
    }
    unconditional_keys = {
        token.key for field in content_fields if not field.is_modal for token in (*field.tokens, *field.label)
    }
    if clause_keys - unconditional_keys:
        return [
            Problem(
                "mismatch", f"{record_index.record.source.id} says this only as a condition or an instruction"
            )
        ]
    return []
