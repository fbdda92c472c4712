"""Checks whether a question template fits a question, and rewrites the question in the template's wording.

No part of the question is dropped. Every name, location, time and number needs a field, no negation is lost,
and no kind or sort direction is replaced. A question that does not fit is left for another template, or stays
unmatched.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache

from interlock.agent.builtin.exact import lexicon as words
from interlock.agent.builtin.exact.entities import EXAMPLE_OBJECTS, Entities, extract_entities
from interlock.agent.builtin.exact.problem_words import PROBLEM_KEYWORDS, is_list_or_count_question
from interlock.agent.builtin.exact.template import QuestionTemplate

_NAME_FIELDS = ("name", "cronjob", "autoscaler", "claim", "configmap", "secret", "account", "ingress")
_KIND_BY_FIELD = {
    "secret": "secrets",
    "configmap": "configmaps",
    "claim": "persistentvolumeclaims",
    "ingress": "ingresses",
    "account": "serviceaccounts",
}
_KEYWORD_FIELDS = ("resource", "setting", "probe")
MIN_KINDS_WITHOUT_DEFAULT = 10
"""A template for this many kinds or more has no default kind, so the question must name a kind."""


@dataclass(frozen=True)
class _TemplateVocabulary:
    """The kinds, sort directions, field values and words that occur in a template's own wordings."""

    kinds: frozenset[str]
    sort_directions: frozenset[str]
    fields: Mapping[str, frozenset[str]]
    words: frozenset[str]
    has_negation: bool
    who: bool


def fill_question_template(template: QuestionTemplate, entities: Entities) -> str | None:
    """Rewrite a question in the template's canonical wording.

    Return None if the template does not fit the question.
    """
    vocabulary = _collect_template_vocabulary(template)
    if not _matches_template_words(template, entities, vocabulary):
        return None
    if (
        entities.sort_directions - vocabulary.sort_directions
        or entities.asks_older_than
        or (entities.has_calendar_word and "minutes" not in template.fields)
    ):
        return None
    kind = _resolve_template_kind(template, entities, vocabulary)
    field_values = _assign_template_field_values(template, entities, vocabulary)
    if kind is None or field_values is None:
        return None
    canonical_question = template.canonical_wording.format(**field_values, kind=kind)
    return (
        f"how many {canonical_question.removeprefix('which ')}"
        if entities.asks_for_count and canonical_question.startswith("which ")
        else canonical_question
    )


def _matches_template_words(
    template: QuestionTemplate, entities: Entities, vocabulary: _TemplateVocabulary
) -> bool:
    """Return whether the question has the words that the template requires, and no word that contradicts the
    template.
    """
    question_words = set(entities.words)
    if (
        entities.has_negation and not (template.denies or vocabulary.has_negation)
    ) or _is_template_state_negated(template, entities):
        return False
    if (template.needs and not template.needs & question_words) or template.never & question_words:
        return False
    if question_words & PROBLEM_KEYWORDS - vocabulary.words and not is_list_or_count_question(
        " ".join(entities.words)
    ):
        return False
    if template.canonical_wording.startswith("when ") and not question_words & _TIME_WORDS:
        return False
    if (
        entities.words[:1] == ["who"]
        and _HUMAN_ACTION_WORDS & set(template.canonical_wording.replace("{", " {").split())
        and not vocabulary.who
    ):
        return False
    if (
        not template.whole
        and not template.fields - {"kind", "space"}
        and len(entities.kinds) < 2
        and _is_unfiltered_list_question(question_words, vocabulary)
    ):
        return False
    return (
        not template.whole
        or question_words <= vocabulary.words | words.FILLER_WORDS | set(words.KINDS) | _NON_FILTERING_WORDS
    )


def _is_unfiltered_list_question(question_words: set[str], vocabulary: _TemplateVocabulary) -> bool:
    """Return whether the question only asks for the objects of a kind, with no word about the state that the
    template adds.
    """
    content_words = question_words - words.FILLER_WORDS - set(words.KINDS) - {"everywhere"}
    return not content_words - _NON_FILTERING_WORDS and not content_words & vocabulary.words


_TIME_WORDS = frozenset(
    [
        "when",
        "time",
        "date",
        "ago",
        "last",
        "latest",
        "recent",
        "recently",
        "since",
        "long",
        "timestamp",
        "moment",
        "day",
        "hour",
    ]
)
_NON_FILTERING_WORDS = frozenset(
    [
        "i",
        "d",
        "m",
        "ll",
        "consist",
        "consists",
        "contain",
        "contains",
        "comprise",
        "comprises",
        "include",
        "includes",
        "wide",
        "everywhere",
        "hey",
        "hi",
        "hello",
        "thanks",
        "should",
        "really",
        "roughly",
        "again",
        "quickly",
        "need",
        "know",
        "want",
        "like",
        "see",
        "tell",
        "could",
        "would",
        "live",
        "lives",
        "living",
        "run",
        "runs",
        "running",
        "scheduled",
        "size",
        "enumerate",
        "ve",
        "got",
        "overall",
        "around",
        "across",
        "out",
        "defined",
        "configured",
        "created",
        "available",
        "present",
        "up",
        "object",
        "objects",
        "resources",
        "kubernetes",
        "k8s",
        "actually",
        "exactly",
        "currently",
        "today",
        "whole",
        "entire",
        "full",
        "quick",
        "complete",
        "altogether",
        "sum",
        "everything",
        "item",
        "items",
        "number",
        "total",
        "namespace",
        "namespaces",
        "together",
        "stored",
        "kept",
        "sit",
        "sits",
        "sitting",
        "deployed",
        "inventory",
        "tally",
        "every",
        "each",
        "big",
        "large",
        "fleet",
    ]
)
"""Words that do not narrow a question."""
_HUMAN_ACTION_WORDS = frozenset(["rolled", "changed", "created", "deployed", "old", "version", "image"])
"""Words for things that people do.

A `who` question about these asks for a person, and the cluster does not know the person.
"""


def _is_template_state_negated(template: QuestionTemplate, entities: Entities) -> bool:
    """Return whether the question negates the state that the template asks for."""
    template_words = {
        words.STATE_SYNONYMS.get(word, word) for word in template.canonical_wording.replace("{", " {").split()
    }
    if template_words & words.NEGATIONS:
        return False
    states = template_words & words.STATE_CONDITIONS.keys() | template_words & {"running"}
    for index, word in enumerate(entities.words):
        if word in words.NEGATIONS:
            next_words = entities.words[index + 1 : index + 4]
            if states & {words.STATE_SYNONYMS.get(token, token) for token in next_words}:
                return True
    return False


def _assign_template_field_values(
    template: QuestionTemplate, entities: Entities, vocabulary: _TemplateVocabulary
) -> dict[str, str] | None:
    """Return a value for each field of the template except `kind`.

    Return None if a field has no value or several, or if an entity of the question has no field. A leftover
    keyword such as `memory` is accepted if the template's own wordings use it.
    """
    unassigned_fields = {
        field_name: list(entity_values) for field_name, entity_values in entities.fields.items()
    }
    if (
        any(len(entity_values) > 1 for entity_values in unassigned_fields.values())
        or len(entities.namespaces) > 1
    ):
        return None
    field_values: dict[str, str] = {}
    for field_name in template.fields - {"kind", "space", "namespace", "top"}:
        source_field = _find_entity_for_template_field(template, field_name, unassigned_fields, entities)
        if source_field is None:
            return None
        field_values[field_name] = unassigned_fields.pop(source_field)[0]
    tolerated_fields = {
        field_name
        for field_name in _KEYWORD_FIELDS
        if set(unassigned_fields.get(field_name, ())) <= vocabulary.fields.get(field_name, frozenset())
    }
    if set(unassigned_fields) - tolerated_fields:
        return None
    return _add_namespace_and_top_count(template, entities, field_values)


def _add_namespace_and_top_count(
    template: QuestionTemplate, entities: Entities, field_values: dict[str, str]
) -> dict[str, str] | None:
    numbers = list(entities.numbers)
    if "top" in template.fields:
        if len(numbers) != 1:
            return None
        field_values["top"] = numbers.pop()
    namespace = entities.namespaces[0] if entities.namespaces else ""
    if numbers or (namespace and not template.fields & {"space", "namespace"}):
        return None
    if "namespace" in template.fields:
        return {**field_values, "namespace": namespace} if namespace else None
    return {**field_values, "space": f" in {namespace}" if namespace else ""}


def _find_entity_for_template_field(
    template: QuestionTemplate, field_name: str, unassigned_fields: dict[str, list[str]], entities: Entities
) -> str | None:
    """Return the name of the entity field that supplies the value of a template field, or None."""
    if field_name in unassigned_fields:
        return field_name
    if field_name == "name":
        return next(
            (
                candidate_field
                for candidate_field in (*_NAME_FIELDS, "node")
                if template.accepts_any_kind and candidate_field in unassigned_fields
            ),
            None,
        )
    if field_name in _NAME_FIELDS and "name" in unassigned_fields:
        required_kind = _KIND_BY_FIELD.get(field_name)
        is_unknown_name = unassigned_fields["name"][0] in entities.unknown_names
        if required_kind:
            return "name" if required_kind in entities.kinds else None
        return "name" if is_unknown_name or field_name == "autoscaler" else None
    return None


def _resolve_template_kind(
    template: QuestionTemplate, entities: Entities, vocabulary: _TemplateVocabulary
) -> str | None:
    """Return the kind that the question names, or else the template's default kind.

    Return '' for a template without kinds, and None if the question's kinds do not fit the template.
    """
    question_kinds = set(entities.kinds)
    if not template.kinds:
        return "" if question_kinds <= vocabulary.kinds else None
    word_by_template_kind = {words.KINDS[word]: word for word in template.kinds}
    matching_kinds = question_kinds & set(word_by_template_kind)
    if not matching_kinds and len(template.kinds) >= MIN_KINDS_WITHOUT_DEFAULT:
        return None
    if len(matching_kinds) > 1 or question_kinds - matching_kinds - (
        vocabulary.kinds - set(word_by_template_kind)
    ):
        return None
    return word_by_template_kind[next(iter(matching_kinds))] if matching_kinds else template.kinds[0]


@cache
def _collect_template_vocabulary(template: QuestionTemplate) -> _TemplateVocabulary:
    wording_entities = [
        extract_entities(wording, EXAMPLE_OBJECTS)
        for wording in (template.example_question, *template.alternative_wordings)
    ]
    kinds = frozenset(kind for entities in wording_entities for kind in entities.kinds)
    fields = {
        field_name: frozenset(
            field_value
            for entities in wording_entities
            for field_value in entities.fields.get(field_name, ())
        )
        for field_name in _KEYWORD_FIELDS
    }
    directions = frozenset(
        direction for entities in wording_entities for direction in entities.sort_directions
    )
    return _TemplateVocabulary(
        kinds | template.beside,
        directions,
        fields,
        frozenset(word for entities in wording_entities for word in entities.words),
        any(entities.has_negation for entities in wording_entities),
        any(entities.words[:1] == ["who"] for entities in wording_entities),
    )
