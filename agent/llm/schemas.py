"""Converts a tool's JSON schema to the subset that every model provider accepts.

The tool registry still validates arguments against the full schema.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

Schema = dict[str, Any]
_COPIED_KEYWORDS = ("type", "description", "required", "minimum", "maximum", "minItems", "maxItems")
_CONTAINER_TYPES: dict[str, type] = {"object": dict, "array": list}
_OLLAMA_KEYWORDS = ("type", "items", "description", "enum")
_MAX_DEPTH = 8
"""The maximum depth to which a schema is expanded, so that a recursive schema ends."""


def to_portable_schema(schema: Mapping[str, Any]) -> Schema:
    """Return a simplified schema that every provider accepts.

    It has no references, null types, empty enum values, titles, or keywords that Gemini does not support.
    """
    return {"type": "object", "properties": {}} | _simplify_schema_node(
        schema, schema.get("$defs", {}), _MAX_DEPTH
    )


def to_gemini_schema(schema: Mapping[str, Any]) -> Schema:
    """Return a portable schema in the form that keeps its meaning in Google's library.

    The library sends no defaults and no free-form objects. It also requires each field of an inner object that
    has no default.
    """
    required_names = schema.get("required", ())
    properties = {
        name: _adapt_gemini_argument(argument, is_required=name in required_names)
        for name, argument in schema.get("properties", {}).items()
    }
    return {**schema, "properties": properties}


def _adapt_gemini_argument(argument: Mapping[str, Any], *, is_required: bool = True) -> Schema:
    schema = dict(argument)
    notes = [schema.get("description", "")]
    if schema.get("properties"):
        schema = to_gemini_schema(schema)
    elif schema.get("type") == "object":
        schema["type"] = "string"
        notes.append("(a JSON object, as text)")
    elif "items" in schema:
        schema["items"] = _adapt_gemini_argument(schema["items"])
    elif "anyOf" in schema:
        schema["anyOf"] = [_adapt_gemini_argument(option) for option in schema["anyOf"]]
    if "default" in schema:
        notes.append(f"(default: {json.dumps(schema['default'])})")
    if description := " ".join(filter(None, notes)):
        schema["description"] = description
    if not is_required:
        schema.setdefault("default", None)
    return schema


def to_ollama_schema(schema: Mapping[str, Any]) -> Schema:
    """Move the keywords that Ollama's library drops, such as an inner object's fields, into the descriptions."""
    properties = {}
    for name, argument in schema.get("properties", {}).items():
        properties[name] = dict(argument)
        if dropped := {key: value for key, value in argument.items() if key not in _OLLAMA_KEYWORDS}:
            note = f"Schema: {json.dumps(dropped, separators=(',', ':'))}"
            properties[name]["description"] = f"{argument.get('description', '')} {note}".lstrip()
    return {**schema, "properties": properties}


def decode_json_text(value: Any, schema: Mapping[str, Any]) -> Any:  # noqa: ANN401 - whatever the model sent
    """Return a value with its JSON text decoded wherever the schema has an object or an array.

    Other text is left for the registry to refuse.
    """
    expected_type = _CONTAINER_TYPES.get(str(schema.get("type")))
    if expected_type and isinstance(value, str):
        with suppress(ValueError, RecursionError):
            decoded = json.loads(value)
            value = decoded if isinstance(decoded, expected_type) else value
    if isinstance(value, list) and "items" in schema:
        return [decode_json_text(element, schema["items"]) for element in value]
    if isinstance(value, dict) and (properties := schema.get("properties")):
        return {name: decode_json_text(field, properties.get(name, {})) for name, field in value.items()}
    return value


def _simplify_schema_node(node: object, definitions: Mapping[str, Any], remaining_depth: int) -> Schema:
    if not isinstance(node, Mapping) or not remaining_depth:
        return {}
    other_keywords = {key: value for key, value in node.items() if key not in ("$ref", "anyOf", "oneOf")}
    if "$ref" in node:
        referenced_schema = definitions.get(str(node["$ref"]).rpartition("/")[2])
        return _simplify_schema_node(
            referenced_schema, definitions, remaining_depth - 1
        ) | _simplify_schema_node(other_keywords, definitions, remaining_depth)
    if choices := node.get("anyOf") or node.get("oneOf"):
        options = [_simplify_schema_node(choice, definitions, remaining_depth - 1) for choice in choices]
        options = [option for option in options if option.get("type") != "null"]
        return (options[0] if len(options) == 1 else {"anyOf": options}) | _simplify_schema_node(
            other_keywords, definitions, remaining_depth
        )
    schema = {key: node[key] for key in _COPIED_KEYWORDS if key in node}
    if node.get("default") not in (None, "", [], {}):
        schema["default"] = node["default"]
    # An empty enum value means "use the default". A model gets the default by omitting the argument.
    enum_values = node.get("enum", [node["const"]] if "const" in node else [])
    if enum_values := [enum_value for enum_value in enum_values if enum_value not in ("", None)]:
        schema["enum"] = enum_values
    if "properties" in node:
        schema["properties"] = {
            name: _simplify_schema_node(child, definitions, remaining_depth - 1)
            for name, child in node["properties"].items()
        }
    if node.get("type") == "array":
        schema["items"] = _simplify_schema_node(node.get("items"), definitions, remaining_depth - 1) or {
            "type": "string"
        }
    return schema
