"""Builds Elasticsearch and OpenSearch filters for analysed text fields and keyword fields.

People search for parts of words, such as `Exception` in `java.lang.NullPointerException`, but an analysed
field indexes whole words. So the first word of the search text may be the end of a longer word, and the last
word may be the start of one. The filters use wildcards, which search all indexed words, whereas
`match_phrase_prefix` tries only 50. They pass every matching line and some others, so each line is checked
afterwards.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.tools.sources.logs.levels import (
    build_level_prefilter_regex,
    list_level_numbers,
    list_level_search_terms,
    list_level_words,
    list_offset_levels,
)

_WORD_PATTERN = re.compile(r"(?:[A-Za-z0-9_]|(?<=[A-Za-z])[.':](?=[A-Za-z])|(?<=[0-9])[.',;](?=[0-9]))+")
"""Matches a word as the standard analyser splits ASCII text, by the Unicode word rules (UAX 29)."""
_ANALYSED_TYPES = frozenset({"text", "match_only_text"})
_STRING_TYPES = _ANALYSED_TYPES | {"keyword", "constant_keyword", "wildcard"}
_INTEGER_TYPES = frozenset({"long", "integer", "short", "unsigned_long"})
_NAME_START = ".*[^a-zA-Z0-9_]"
_NAME_END = "[^a-zA-Z0-9_].*"
_UNICODE_NAME_PATTERN = re.compile(r"\w+(?:\.\w+)*")
_UNICODE_WORD_PATTERN = re.compile(r"\w+")


@dataclass(frozen=True)
class IndexFieldTypes:
    """The types of each field across the searched indexes.

    A field may be analysed text in one index and a keyword in another.
    """

    types: Mapping[str, Collection[str]]

    def list_field_and_keyword_subfield(self, field: str) -> list[str]:
        """Return whichever of the field and its `.keyword` subfield exist."""
        return [name for name in (field, f"{field}.keyword") if name in self.types]

    def is_analysed(self, field: str) -> bool:
        """Return whether any index splits the field into words.

        A query for one value then also finds other values.
        """
        return bool(_ANALYSED_TYPES & set(self.types.get(field, ())))

    def is_text(self, field: str) -> bool:
        """Return whether the field holds text in every index.

        An index with a numeric field rejects a query for a word.
        """
        return field in self.types and set(self.types[field]) <= _STRING_TYPES

    def is_date(self, field: str) -> bool:
        """Return whether the field holds a date in every index."""
        return set(self.types[field]) <= {"date", "date_nanos"}

    def build_first_present_field_filter(
        self, fields: Sequence[str], value: str, *, allow_prefix: bool
    ) -> JsonValue:
        """Build a filter for lines that have `value` in the first of `fields` that is present in the line."""
        return build_any_of_filter(
            [
                {
                    "bool": {
                        "filter": [
                            self.build_field_value_filter(name, value, allow_prefix=allow_prefix),
                            *map(build_missing_field_filter, fields[:index]),
                        ]
                    }
                }
                for index, name in enumerate(fields)
            ]
        )

    def can_match_exactly(self, field: str) -> bool:
        """Return whether the store can match exactly one value of the field, using a field that is not
        analysed.
        """
        has_keyword_subfield = f"{field}.keyword" in self.types and len(self.types[field]) == 1
        return has_keyword_subfield or not self.is_analysed(field)

    def build_field_value_filter(self, field: str, value: str, *, allow_prefix: bool = False) -> JsonValue:
        """Build a filter for lines whose field equals `value`.

        With `allow_prefix`, the field may also start with `value` and a hyphen. If the field is analysed, the
        caller must check each returned line.
        """
        if not self.is_analysed(field):
            return _build_term_filter(field, value, allow_prefix=allow_prefix)
        phrase_filter: JsonValue = {"match_phrase": {field: value}}
        if allow_prefix and len(self.types[field]) > 1:
            phrase_filter = build_any_of_filter(
                [phrase_filter, _build_term_filter(field, value, allow_prefix=True)]
            )
        keyword_field = f"{field}.keyword"
        if keyword_field not in self.types:
            return phrase_filter
        fallback_filter: JsonValue = {
            "bool": {"must_not": [{"exists": {"field": keyword_field}}], "filter": [phrase_filter]}
        }
        return build_any_of_filter(
            [_build_term_filter(keyword_field, value, allow_prefix=allow_prefix), fallback_filter]
        )


def build_contains_text_filter(field: str, text: str, field_types: IndexFieldTypes) -> JsonValue:
    """Build a filter for lines whose message field contains `text`."""
    escaped_text = re.sub(r"([*?\\])", r"\\\1", text)
    substring_filter = _build_wildcard_filter(field, f"*{escaped_text}*")
    if not field_types.is_analysed(field):
        return substring_filter
    word_filter = _build_analysed_text_filter(field, text)
    return (
        build_any_of_filter([word_filter, substring_filter])
        if len(field_types.types[field]) > 1
        else word_filter
    )


def build_word_regex_filter(field: str, literal: str) -> JsonValue:
    """Build a filter for indexed terms that have the literal between word boundaries."""
    return _build_regex_filter(field, f"({_NAME_START})?{re.escape(literal)}({_NAME_END})?")


def list_dotted_phrase_filters(field: str, literal: str) -> list[JsonValue]:
    """Find a phrase whose first word ends a dotted name, or whose last word begins one. Such a name is one term."""
    pattern = _WORD_PATTERN if literal.isascii() else _UNICODE_NAME_PATTERN
    words = pattern.findall(literal)
    if len(words) < 2:
        return []
    first_word = _build_regex_filter(field, _NAME_START + re.escape(words[0].lower()))
    last_word = _build_regex_filter(field, re.escape(words[-1].lower()) + _NAME_END)
    filters: list[JsonValue] = []
    for conditions, plain_words in (
        ([first_word], words[1:]),
        ([last_word], words[:-1]),
        ([first_word, last_word], words[1:-1]),
    ):
        if plain_words:
            conditions.append({"match_phrase": {field: " ".join(plain_words)}})
        filters.append({"bool": {"filter": conditions}})
    return filters


def _build_regex_filter(field: str, regex: str) -> JsonValue:
    return {"regexp": {field: {"value": regex, "case_insensitive": True}}}


def build_min_level_filter(
    min_level: str,
    level_fields: Sequence[str],
    message_fields: Sequence[str],
    field_types: IndexFieldTypes,
    *,
    match_inside_words: bool,
) -> JsonValue:
    """Build a filter for lines at `min_level` or worse, using the level fields or the level markers in a
    message.
    """
    if not build_level_prefilter_regex(min_level) or not (level_fields or message_fields):
        return {"match_all": {}}
    words, prefixes = list_level_search_terms(min_level)
    letters = [word for word in words if len(word) == 1 and word != "m"]
    case_variants = [
        variant
        for word in (*list_level_words(min_level), *letters)
        for variant in (word, word.upper(), word.title())
    ]
    filters: list[JsonValue] = []
    for field in level_fields:
        numbers = list_level_numbers(field, min_level)
        if field_types.is_text(field):
            filters += [
                {"terms": {name: [*case_variants, *list_offset_levels(min_level), *numbers]}}
                for name in field_types.list_field_and_keyword_subfield(field)
            ]
        elif set(field_types.types.get(field, ())) <= _INTEGER_TYPES:
            filters.append({"terms": {field: [*numbers]}})
        else:
            filters.append({"exists": {"field": field}})
    # The standard analyser treats `app.ERROR`, `ERROR:root` and `java.io.IOException` as one word each.
    embedded_level_regex = rf"(.*[^a-z]|.*[0-9]m)?({'|'.join(list_level_words(min_level))})([^a-z].*)?|.*(error|exception)s?([^a-z].*)?|({'|'.join(prefixes)})[0-9]+"
    for message_field in message_fields:
        if not field_types.is_analysed(message_field):
            filters.append(
                {
                    "bool": {
                        "filter": [
                            {"exists": {"field": message_field}},
                            *map(build_missing_field_filter, level_fields),
                        ]
                    }
                }
            )
            continue
        filters.append({"terms": {message_field: [*words]}})
        filters += (
            [{"regexp": {message_field: {"value": embedded_level_regex}}}] if match_inside_words else []
        )
    return build_any_of_filter(filters)


def build_missing_field_filter(field: str) -> JsonValue:
    """Build a filter for lines that do not have the field."""
    return {"bool": {"must_not": [{"exists": {"field": field}}]}}


def build_any_of_filter(filters: list[JsonValue]) -> JsonValue:
    """Build a filter that matches if at least one of `filters` matches."""
    return {"bool": {"should": filters, "minimum_should_match": 1}}


def _build_analysed_text_filter(field: str, text: str) -> JsonValue:
    """Build a filter for text in an analysed field.

    The phrase alternative covers fields whose analyser splits words differently.
    """
    word_filters: list[JsonValue] = [*_build_word_filters(field, text)]
    if not word_filters:
        return {"match_all": {}}
    return build_any_of_filter([{"bool": {"filter": word_filters}}, {"match_phrase": {field: text}}])


def _build_word_filters(field: str, text: str) -> Iterator[JsonValue]:
    if not text.isascii():
        # Writing systems without spaces are indexed as single characters, which only the phrase query finds.
        if unicode_words := _UNICODE_WORD_PATTERN.findall(text):
            yield _build_wildcard_filter(field, f"*{max(unicode_words, key=len).lower()}*")
        return
    words = [word for word in _WORD_PATTERN.finditer(text) if word[0].strip("_")]
    if len(words) == 1:
        yield _build_wildcard_filter(field, f"*{words[0][0]}*")
    elif words:
        yield _build_wildcard_filter(field, f"*{words[0][0]}")
        if len(words) > 2:
            yield {"match_phrase": {field: text[words[1].start() : words[-2].end()]}}
        yield _build_wildcard_filter(field, f"{words[-1][0]}*")


def _build_term_filter(field: str, value: str, *, allow_prefix: bool) -> JsonValue:
    term_filter: JsonValue = {"term": {field: value}}
    return (
        build_any_of_filter([term_filter, {"prefix": {field: f"{value}-"}}]) if allow_prefix else term_filter
    )


def _build_wildcard_filter(field: str, pattern: str) -> JsonValue:
    return {"wildcard": {field: {"value": pattern, "case_insensitive": True}}}
