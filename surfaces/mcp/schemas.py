"""Reduces JSON schemas to the parts that a model needs for a call.

It removes titles, empty defaults and limits on numbers and string lengths, and inlines references.

The argument models still validate every call, so a constraint that is removed here is only missing from the
description.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

Schema = dict[str, Any]
MAX_NESTED_PROPERTIES = 4
"""A larger nested object is shown without its properties, unless one of them is required."""
_OMITTED_KEYWORDS = frozenset(
    {"title", "$defs", "minimum", "maximum", "exclusiveMinimum", "maxLength", "minLength"}
)
_SELF_EXPLANATORY_ARGS = frozenset({"cluster", "limit"})
"""Arguments that need no description, because they mean the same in every tool and their names are clear."""
_EMPTY_DEFAULTS: tuple[object, ...] = ("", None, [], ())


def compact_json_schema(schema: Mapping[str, Any]) -> Schema:
    """Return the schema of an argument model without the parts that cost tokens and add little."""
    compacted = _compact_schema_node(dict(schema), schema.get("$defs", {}))
    compacted.pop("description", None)
    compacted["additionalProperties"] = False
    return compacted


def _compact_schema_node(node: Schema, defs: Mapping[str, Schema], *, nested: bool = False) -> Schema:
    node = _simplify_any_of(_inline_schema_reference(node, defs))
    keywords = {key: value for key, value in node.items() if key not in _OMITTED_KEYWORDS}
    if "default" in keywords and keywords["default"] in _EMPTY_DEFAULTS:
        del keywords["default"]
    properties = keywords.get("properties")
    if nested:
        keywords.pop("additionalProperties", None)
    is_large = isinstance(properties, dict) and len(properties) > MAX_NESTED_PROPERTIES
    if nested and is_large and not keywords.get("required"):
        return {key: keywords[key] for key in ("type", "description") if key in keywords}
    if isinstance(properties, dict):
        compacted_properties = {
            name: _compact_schema_node(property_schema, defs, nested=True)
            for name, property_schema in properties.items()
        }
        for name in _SELF_EXPLANATORY_ARGS & compacted_properties.keys():
            compacted_properties[name].pop("description", None)
        keywords["properties"] = compacted_properties
    if isinstance(keywords.get("items"), dict):
        keywords["items"] = _compact_schema_node(keywords["items"], defs, nested=True)
    return keywords


def _inline_schema_reference(node: Schema, defs: Mapping[str, Schema]) -> Schema:
    reference = node.get("$ref")
    if not isinstance(reference, str):
        return node
    sibling_keywords = {key: value for key, value in node.items() if key != "$ref"}
    return {**defs[reference.rpartition("/")[2]], **sibling_keywords}


def _simplify_any_of(node: Schema) -> Schema:
    """Replace a node's `anyOf` with a plain `type` where possible.

    `X or null` becomes X, or a list of both types if passing null differs from omitting the argument. Plain
    types without null become a list of types. Null with a reference or with several other options becomes
    `object`.
    """
    options = node.get("anyOf")
    if not isinstance(options, list):
        return node
    non_null_options = [option for option in options if option != {"type": "null"}]
    sibling_keywords = {key: value for key, value in node.items() if key != "anyOf"}
    if len(non_null_options) == len(options):
        types = [option.get("type") for option in non_null_options]
        return (
            {**sibling_keywords, "type": types}
            if all(set(option) == {"type"} for option in non_null_options)
            else node
        )
    if len(non_null_options) != 1 or "$ref" in non_null_options[0]:
        return {**sibling_keywords, "type": "object"}
    only_option = dict(non_null_options[0])
    if sibling_keywords.get("default") is not None:
        only_option["type"] = [only_option["type"], "null"]
    return {**only_option, **sibling_keywords}
