"""Converts values to Terraform's types. A set is a sorted list. What is invalid or in doubt becomes unknown."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

from interlock.core.hcl.expressions import (
    UNKNOWN,
    Value,
    convert_to_text,
    evaluate_literal,
    iter_object_entries,
    list_argument_nodes,
    list_element_nodes,
    parse_number,
    read_function_name,
    unwrap_expression,
)
from interlock.core.hcl.parser import read_node_text

if TYPE_CHECKING:
    from tree_sitter import Node

PRIMITIVE_TYPES = ("string", "number", "bool")
_BOOLEANS = {"true": True, "false": False}


def convert_to_type(value: Value, type_node: Node) -> Value:
    """Convert a value to the `type` of a variable, and fill in the defaults of optional attributes."""
    type_node = unwrap_expression(type_node)
    kind = read_function_name(type_node)
    arguments = list_argument_nodes(type_node)
    if not arguments:
        return _convert_to_keyword_type(value, read_node_text(type_node))
    if kind == "optional":
        if value is None and len(arguments) > 1:
            value = evaluate_literal(arguments[1])
        return convert_to_type(value, arguments[0])
    if value is None:
        return None
    member_types = unwrap_expression(arguments[0])
    if kind == "object" and isinstance(value, Mapping):
        entries = iter_object_entries(member_types)
        return {name: convert_to_type(value.get(name), member_type) for name, member_type, _ in entries}
    if kind == "tuple" and isinstance(value, list):
        return list(map(convert_to_type, value, list_element_nodes(member_types), strict=False))
    if kind == "map" and isinstance(value, Mapping):
        return dict(zip(value, _convert_elements(list(value.values()), member_types), strict=True))
    if kind in ("list", "set") and isinstance(value, list):
        elements = _convert_elements(value, member_types)
        return elements if kind == "list" else build_set(elements)
    return UNKNOWN


def unify_types(values: Sequence[Value]) -> list[Value]:
    """Give the elements of a collection one type: beside a string, numbers and booleans become strings."""
    if _have_one_type(values):
        return list(values)
    if any(isinstance(value, str) for value in values):
        return [_convert_to_keyword_type(value, "string") for value in values]
    return [UNKNOWN for _ in values]


def build_set(elements: Sequence[Value]) -> Value:
    """Sort strings or numbers and drop repeated ones. Terraform orders other elements by a hash."""
    texts = [element for element in elements if isinstance(element, str)]
    numbers = [element for element in elements if isinstance(element, int | float)]
    if len(texts) == len(elements):
        return sorted(set(texts))
    if len(numbers) == len(elements):
        return sorted(set(numbers))
    return list(elements) if len(elements) == 1 else UNKNOWN


def _convert_elements(elements: Sequence[Value], type_node: Node) -> list[Value]:
    converted_elements = [convert_to_type(element, type_node) for element in elements]
    return unify_types(converted_elements) if "any" in read_node_text(type_node) else converted_elements


def _convert_to_keyword_type(value: Value, keyword: str) -> Value:
    if value is None or keyword == "any":
        return value
    if keyword in ("list", "map"):  # the short forms of list(any) and map(any)
        elements = list(value.values()) if isinstance(value, Mapping) else value
        return value if isinstance(elements, list) and _have_one_type(elements) else UNKNOWN
    text = convert_to_text(value)
    if keyword == "string" or not isinstance(text, str):
        return text
    return parse_number(text) if keyword == "number" else _BOOLEANS.get(text, UNKNOWN)


def _have_one_type(values: Sequence[Value]) -> bool:
    if len({int if isinstance(value, float) else type(value) for value in values}) > 1:
        return False
    objects = [value for value in values if isinstance(value, Mapping)]
    if objects and all(entries.keys() == objects[0].keys() for entries in objects):
        return all(_have_one_type([entries[key] for entries in objects]) for key in objects[0])
    members = [member for entries in objects for member in entries.values()]
    members += [member for value in values if isinstance(value, list) for member in value]
    return len(values) < 2 or not members or _have_one_type(members)
