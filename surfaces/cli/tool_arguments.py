"""Parses the KEY=VALUE arguments of `interlock tools call` by the tool's JSON schema."""

from __future__ import annotations

import json
from collections.abc import Sequence

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView

_MAX_SCHEMA_DEPTH = 8
_SCHEMA_TYPES: dict[type, set[str]] = {
    bool: {"boolean"},
    int: {"integer", "number"},
    float: {"number"},
    list: {"array"},
    dict: {"object"},
}


def parse_tool_arguments(pairs: Sequence[str], schema: dict[str, JsonValue]) -> dict[str, JsonValue]:
    """Keep a value as text if its argument takes text, and read it as JSON otherwise."""
    root = JsonView(schema)
    arguments: dict[str, JsonValue] = {}
    for pair in pairs:
        key, separator, text = pair.partition("=")
        if not separator or not key:
            raise BadInput(
                f"{pair!r} is not KEY=VALUE", hint="interlock tools list shows the arguments of each tool"
            )
        allowed_types = _collect_types(root.get_child("properties").get_child(key), root)
        arguments[key] = _parse_value(key, text, allowed_types)
    return arguments


def _parse_value(key: str, text: str, allowed_types: set[str]) -> JsonValue:
    takes_text = "string" in allowed_types
    try:
        value: JsonValue = json.loads(text)
    except (ValueError, RecursionError) as error:
        if text.startswith(("[", "{")) and not takes_text and allowed_types & {"array", "object"}:
            hint = f"""quote it for the shell: '{key}=["a", "b"]'"""
            raise BadInput(f"{key} is not valid JSON: {error}", hint=hint) from None
    else:
        if not allowed_types or allowed_types & _SCHEMA_TYPES.get(type(value), set()):
            return value
        if value is None and "null" in allowed_types and not takes_text:
            return None
    return [text] if "array" in allowed_types and not takes_text else text


def _collect_types(schema: JsonView, root: JsonView, depth: int = 0) -> set[str]:
    """Return the types that a schema allows, or none if it does not say."""
    if depth > _MAX_SCHEMA_DEPTH:
        return set()
    declared_type = schema.raw.get("type")
    if isinstance(declared_type, str):
        return {declared_type}
    if isinstance(declared_type, list):
        return set(map(str, declared_type))
    choices = [*schema.get_children("anyOf"), *schema.get_children("oneOf"), *schema.get_children("allOf")]
    if reference := schema.get_text("$ref"):
        section, _, name = reference.removeprefix("#/").partition("/")
        choices.append(root.get_child(section).get_child(name))
    return {type_name for choice in choices for type_name in _collect_types(choice, root, depth + 1)}
