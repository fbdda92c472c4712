"""Checks a value against a structural schema, as the API server applies it.

A JSON Schema library would judge otherwise: the server drops nulls, fills in defaults and knows unknown fields.
A structural schema has no references, so nothing is loaded. `oneOf`, `anyOf` and CEL rules are not checked.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from difflib import get_close_matches
from typing import Any

from pydantic import JsonValue

from interlock.core.assessment.validity.faults import ObjectFault, is_filled_in_later, join_field
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.placeholders import is_known
from interlock.core.text.linear_regex import compile_user_pattern

Schema = Mapping[str, Any]
Rule = Callable[[JsonView], Iterable[ObjectFault]]
INT_OR_STRING = "x-kubernetes-int-or-string"
KEEPS_UNKNOWN_FIELDS = "x-kubernetes-preserve-unknown-fields"
NEEDS_QUOTES = "must be text, so it needs quotes"
NEEDS_QUANTITY = "must be a quantity, such as 500m or 2Gi"
_MAX_LISTED_CHOICES = 8
_TYPE_NOUNS = {
    "boolean": "true or false",
    "integer": "a whole number",
    "number": "a number",
    "string": "text",
    "array": "a list",
    "object": "a mapping",
}
_PYTHON_TYPES = {
    bool: "boolean",
    int: "integer",
    float: "number",
    str: "string",
    list: "array",
    dict: "object",
}


@dataclass(frozen=True)
class SchemaChecker:
    """`resolve_schema` expands a nested schema. `rules` are further checks of mappings, by their schema's title."""

    resolve_schema: Callable[[Any], Schema]
    rules: Mapping[str, Rule]

    def iter_faults(self, value: JsonValue, nested_schema: object, field: str = "") -> Iterator[ObjectFault]:
        if value is None or is_filled_in_later(value):
            return
        schema = self.resolve_schema(nested_schema)
        if problem := _describe_wrong_type(value, schema):
            yield ObjectFault(field, problem)
        elif isinstance(value, dict):
            yield from self._iter_mapping_faults(value, schema, field)
        elif isinstance(value, list):
            for index, entry in enumerate(value):
                yield from self.iter_faults(entry, schema.get("items"), name_entry(field, index, entry))
        elif problem := _describe_illegal_scalar(value, schema):
            yield ObjectFault.from_value(field, value, problem)

    def _iter_mapping_faults(
        self, mapping: dict[str, JsonValue], schema: Schema, field: str
    ) -> Iterator[ObjectFault]:
        properties = JsonView(schema).get_child("properties").raw
        other_schema = schema.get("additionalProperties")
        is_closed = bool(properties) and not other_schema and not schema.get(KEEPS_UNKNOWN_FIELDS)
        if schema.get("x-kubernetes-embedded-resource"):
            is_closed = False
        for name, child in mapping.items():
            child_field = join_field(field, name)
            if name in properties or not is_closed:
                yield from self.iter_faults(child, properties.get(name, other_schema), child_field)
            elif child not in (None, {}, []) and not name.startswith("$") and is_known([name, *properties]):
                yield ObjectFault(child_field, _describe_unknown_field(name, properties), level="review")
        if any(is_filled_in_later(name) or name.startswith("$") for name in mapping):
            return
        for name in JsonView(schema).get_string_list("required"):
            has_default = "default" in self.resolve_schema(properties.get(name))
            if name not in mapping and not has_default and is_known(name):
                yield ObjectFault.from_omission(join_field(field, name))
        if rule := self.rules.get(str(schema.get("title"))):
            for fault in rule(JsonView(mapping)):
                yield replace(fault, field=join_field(field, fault.field))


def name_entry(field: str, index: int, entry: JsonValue) -> str:
    """Name a list entry by its name, if it has one, so that it stays the same when the list shifts."""
    name = entry.get("name") if isinstance(entry, dict) else None
    if isinstance(name, str) and name and is_known(name):
        return f"{field}[{name}]"
    return f"{field}[{index}]"


def _describe_wrong_type(value: JsonValue, schema: Schema) -> str:
    actual_type = _PYTHON_TYPES.get(type(value), "string")
    if isinstance(value, float) and value.is_integer():
        actual_type = "integer"
    if schema.get("format") == "quantity":
        allowed_types = ["string", "number"]
    elif schema.get(INT_OR_STRING):
        allowed_types = ["integer", "string"]
    elif str(schema.get("type")) in _TYPE_NOUNS:
        allowed_types = [schema["type"]]
    else:
        return ""
    if actual_type in allowed_types or (actual_type == "integer" and "number" in allowed_types):
        return ""
    if allowed_types == ["string"] and actual_type not in ("array", "object"):
        return NEEDS_QUOTES
    return (
        f"must be {' or '.join(map(_TYPE_NOUNS.__getitem__, allowed_types))}, not {_TYPE_NOUNS[actual_type]}"
    )


def _describe_illegal_scalar(value: JsonValue, schema: Schema) -> str:
    choices = schema.get("enum")
    if isinstance(choices, list) and value not in choices and is_known(choices):
        names = [str(choice) for choice in choices if choice]
        if len(names) > _MAX_LISTED_CHOICES:
            return f"must be one of the {len(names)} values of its schema"
        return f"must be one of {', '.join(names)}"
    if schema.get("format") == "quantity" and value != "" and parse_quantity(str(value).strip()) is None:
        return NEEDS_QUANTITY
    if isinstance(value, str):
        return _describe_illegal_text(value, schema)
    minimum = schema.get("minimum")
    maximum = schema.get("maximum")
    if isinstance(value, int | float) and isinstance(minimum, int | float) and value < minimum:
        return f"must be at least {minimum}"
    if isinstance(value, int | float) and isinstance(maximum, int | float) and value > maximum:
        return f"must be at most {maximum}"
    return ""


def _describe_illegal_text(text: str, schema: Schema) -> str:
    max_length = schema.get("maxLength")
    if isinstance(max_length, int) and len(text) > max_length:
        return f"may have at most {max_length} characters"
    pattern = schema.get("pattern")
    if not isinstance(pattern, str) or not is_known(pattern):
        return ""
    try:
        is_match = compile_user_pattern(pattern).search(text)
    except BadInput:
        return ""
    return "" if is_match else "does not match the pattern of its schema"


def _describe_unknown_field(name: str, known_names: Iterable[str]) -> str:
    problem = "is not a known field, so it is refused or ignored"
    if similar_names := get_close_matches(name, list(known_names), n=1, cutoff=0.8):
        return f"{problem} (the nearest is {similar_names[0]})"
    return problem
