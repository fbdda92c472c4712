"""Rewrites a tool's JSON schema in the subset that every provider accepts. The registry still checks the full one."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

Schema = dict[str, Any]
_PLAIN = ("type", "description", "required", "minimum", "maximum", "minItems", "maxItems")
_DEEPEST = 8
"""A schema that refers to itself is followed this far."""


def portable(schema: Mapping[str, Any]) -> Schema:
    """Return the schema without references, null types, empty enum values, titles and keywords that Gemini lacks."""
    return {"type": "object", "properties": {}} | _rewritten(schema, schema.get("$defs", {}), _DEEPEST)


def _rewritten(node: object, definitions: Mapping[str, Any], depth: int) -> Schema:
    if not isinstance(node, Mapping) or not depth:
        return {}
    rest = {key: value for key, value in node.items() if key not in ("$ref", "anyOf", "oneOf")}
    if "$ref" in node:
        target = definitions.get(str(node["$ref"]).rpartition("/")[2])
        return _rewritten(target, definitions, depth - 1) | _rewritten(rest, definitions, depth)
    if choices := node.get("anyOf") or node.get("oneOf"):
        options = [_rewritten(choice, definitions, depth - 1) for choice in choices]
        options = [option for option in options if option.get("type") != "null"]
        return (options[0] if len(options) == 1 else {"anyOf": options}) | _rewritten(
            rest, definitions, depth
        )
    schema = {key: node[key] for key in _PLAIN if key in node}
    if node.get("default") not in (None, "", [], {}):
        schema["default"] = node["default"]
    # An empty value stands for the default, which a model gets by leaving the argument out.
    values = node.get("enum", [node["const"]] if "const" in node else [])
    if values := [value for value in values if value not in ("", None)]:
        schema["enum"] = values
    if "properties" in node:
        schema["properties"] = {
            name: _rewritten(child, definitions, depth - 1) for name, child in node["properties"].items()
        }
    if node.get("type") == "array":
        schema["items"] = _rewritten(node.get("items"), definitions, depth - 1) or {"type": "string"}
    return schema
