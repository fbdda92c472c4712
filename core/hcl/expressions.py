"""Evaluates HCL expressions as far as the files allow: literals, templates, objects and the names that a
scope knows.

This module reads and runs nothing. A `Scope` resolves names and functions. A value that cannot be determined
becomes an `Unknown` that keeps the expression's text.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from textwrap import dedent
from typing import TYPE_CHECKING, Protocol

from interlock.core.hcl.parser import read_node_text

if TYPE_CHECKING:
    from tree_sitter import Node

_MAX_DEPTH = 40
_MAX_VALUE_PARTS, _MAX_TEXT_LENGTH = 10_000, 1_000_000
_NEGATIVE_NUMBER_PATTERN = re.compile(r"-\d+(?:\.\d+)?")
_LITERALS = {"true": True, "false": False, "null": None}


@dataclass(frozen=True)
class Unknown:
    """A value that cannot be determined from the files. `text` is its expression."""

    text: str

    def __str__(self) -> str:
        return self.text


Value = str | int | float | bool | None | Unknown | Mapping[str, "Value"] | Sequence["Value"]


class Scope(Protocol):
    """Resolves the names and functions in an expression."""

    def resolve_reference(self, path: Sequence[str]) -> Value:
        """Return the value of a reference. `local.a.b` is given as `("local", "a", "b")`."""

    def call_function(self, name: str, arguments: Sequence[Value]) -> Value:
        """Return the result of an HCL function."""


def evaluate_expression(node: Node, scope: Scope, depth: int = 0) -> Value:
    """Evaluate an HCL expression. Return an `Unknown` if its value cannot be determined."""
    unknown = Unknown(" ".join(read_node_text(node).split()))
    parts = node.named_children
    if depth > _MAX_DEPTH or not parts:
        return unknown
    first_child = parts[0]
    if len(parts) > 1:
        path = _parse_reference_path(parts, scope, depth)
        return _replace_unknown_or_oversized(scope.resolve_reference(path), unknown) if path else unknown
    if node.type in ("expression", "collection_value", "template_expr"):
        return (
            evaluate_expression(first_child, scope, depth + 1)
            if first_child.type in _WRAPPER_NODE_TYPES
            else _evaluate_single_term(first_child, scope, depth, unknown)
        )
    return _evaluate_single_term(node, scope, depth, unknown)


_WRAPPER_NODE_TYPES = ("expression", "collection_value", "template_expr")


def _evaluate_single_term(node: Node, scope: Scope, depth: int, unknown: Unknown) -> Value:
    if node.type == "literal_value":
        return _parse_literal(node, unknown)
    if node.type == "variable_expr":
        return _replace_unknown_or_oversized(scope.resolve_reference((read_node_text(node),)), unknown)
    if node.type in ("quoted_template", "heredoc_template"):
        return _evaluate_string_template(node, scope, depth, unknown)
    if node.type == "tuple":
        return [
            evaluate_expression(element, scope, depth + 1)
            for element in node.named_children
            if element.type == "expression"
        ]
    if node.type == "object":
        return _evaluate_object(node, scope, depth, unknown)
    if node.type == "function_call":
        return _replace_unknown_or_oversized(
            scope.call_function(
                read_node_text(node.named_children[0]), evaluate_call_arguments(node, scope, depth)
            ),
            unknown,
        )
    if node.type == "operation" and _NEGATIVE_NUMBER_PATTERN.fullmatch(text := read_node_text(node)):
        return float(text) if "." in text else int(text)
    return unknown


def _evaluate_object(node: Node, scope: Scope, depth: int, unknown: Unknown) -> Value:
    entries: dict[str, Value] = {}
    for written_key, expression, _ in iter_object_entries(node):
        key: Value = written_key
        if expression.parent and re.search(r"\$\{|^\(", written_key):
            key = evaluate_expression(expression.parent.named_children[0], scope, depth + 1)
        if not isinstance(key, str):
            return unknown
        entries[key] = evaluate_expression(expression, scope, depth + 1)
    return entries


def evaluate_call_arguments(call: Node, scope: Scope, depth: int = 0) -> list[Value]:
    """Evaluate the arguments of a function call."""
    return [evaluate_expression(argument, scope, depth + 1) for argument in list_argument_nodes(call)]


def list_argument_nodes(call: Node) -> list[Node]:
    """Return the unevaluated arguments of a function call."""
    argument_lists = [child for child in call.named_children if child.type == "function_arguments"]
    return [
        argument
        for child in argument_lists
        for argument in child.named_children
        if argument.type == "expression"
    ]


def iter_object_entries(node: Node) -> Iterator[tuple[str, Node, int]]:
    """Yield the key, expression and line number of each entry in an HCL object."""
    for element in node.named_children:
        expressions = [child for child in element.named_children if child.type == "expression"]
        if element.type == "object_elem" and len(expressions) == 2:
            yield read_node_text(expressions[0]).strip('"'), expressions[1], element.start_point[0] + 1


def _parse_reference_path(parts: Sequence[Node], scope: Scope, depth: int) -> tuple[str, ...]:
    """Split a reference such as `local.a["b"].c` into its steps. Return () for any other expression."""
    if parts[0].type != "variable_expr":
        return ()
    steps = [read_node_text(parts[0])]
    for part in parts[1:]:
        if part.type == "get_attr":
            steps.append(read_node_text(part.named_children[0]))
        elif part.type == "index" and part.named_children and part.named_children[0].named_children:
            key = evaluate_expression(part.named_children[0].named_children[0], scope, depth + 1)
            if not isinstance(key, str | int):
                return ()
            steps.append(str(key))
        else:
            return ()
    return tuple(steps)


def _parse_literal(node: Node, unknown: Unknown) -> Value:
    literal_node = node.named_children[0]
    text = read_node_text(literal_node)
    if literal_node.type == "string_lit":
        return _unescape_hcl_string(text[1:-1])
    if text in _LITERALS:
        return _LITERALS[text]
    try:
        return int(text) if text.lstrip("-").isdecimal() else float(text)
    except ValueError:
        return unknown


def _evaluate_string_template(node: Node, scope: Scope, depth: int, unknown: Unknown) -> Value:
    """Return a template's text with its interpolations filled in.

    Return `unknown` if the template has a directive, if an interpolated value is not a known string, number
    or boolean, or if the text is too long. Whitespace between interpolations belongs to no node, so the text
    is sliced by byte position.
    """
    raw, start_byte = node.text or b"", node.start_byte
    pieces: list[str] = []
    is_quoted = node.type == "quoted_template"
    position = 1 if is_quoted else raw.find(b"\n") + 1
    for part in node.named_children:
        if part.type == "template_interpolation":
            pieces.append(
                _unescape_hcl_string(
                    raw[position : part.start_byte - start_byte].decode("utf-8", "replace"),
                    is_quoted=is_quoted,
                )
            )
            expressions = [child for child in part.named_children if child.type == "expression"]
            value = evaluate_expression(expressions[0], scope, depth + 1) if expressions else unknown
            if isinstance(value, bool | str | int | float):
                pieces.append(str(value).lower() if isinstance(value, bool) else str(value))
            else:
                return unknown
            position = part.end_byte - start_byte
        elif part.type == "template_directive":
            return unknown
    if sum(map(len, pieces)) > _MAX_TEXT_LENGTH:
        return unknown
    end = len(raw) - 1 if is_quoted else raw.rfind(b"\n") + 1
    pieces.append(_unescape_hcl_string(raw[position:end].decode("utf-8", "replace"), is_quoted=is_quoted))
    text = "".join(pieces)
    return dedent(text) if raw.startswith(b"<<-") else text


def _unescape_hcl_string(text: str, *, is_quoted: bool = True) -> str:
    unescaped_text = text.replace("$${", "${").replace("%%{", "%{")
    if not is_quoted or "\\" not in unescaped_text:  # a heredoc has no backslash escapes
        return unescaped_text
    try:
        return str(json.loads(f'"{unescaped_text}"', strict=False))
    except ValueError:
        return unescaped_text


def _replace_unknown_or_oversized(value: Value, unknown: Unknown) -> Value:
    """Return `value`, or `unknown` if the value is unknown or too large.

    The text of the whole expression is more useful than the text of one name in it, or than a huge value.
    """
    return unknown if isinstance(value, Unknown) or _is_value_too_large(value) else value


def _is_value_too_large(value: Value) -> bool:
    """Return whether a value is larger than anyone would write by hand.

    A few names that each contain another name twice make a value grow exponentially.
    """
    part_count, text_length = 0, 0
    pending = [value]
    while pending and part_count <= _MAX_VALUE_PARTS and text_length <= _MAX_TEXT_LENGTH:
        part = pending.pop()
        part_count += 1
        if isinstance(part, str):
            text_length += len(part)
        elif isinstance(part, Mapping):
            pending += part.values()
        elif isinstance(part, Sequence):
            pending += part
    return part_count > _MAX_VALUE_PARTS or text_length > _MAX_TEXT_LENGTH


def get_nested_value(value: Value, path: Sequence[str]) -> Value:
    """Return the value at `path` inside `value`, or an `Unknown` if the path does not exist."""
    for step in path:
        if isinstance(value, Mapping) and step in value:
            value = value[step]
        elif (
            isinstance(value, Sequence)
            and not isinstance(value, str)
            and step.isdigit()
            and int(step) < len(value)
        ):
            value = value[int(step)]
        else:
            return Unknown(".".join(path))
    return value
