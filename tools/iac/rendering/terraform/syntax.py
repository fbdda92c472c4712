"""Reads and rewrites HCL expressions, so that the console can compute them outside their module."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.formats.yaml_dialects import FieldPath
from interlock.core.hcl.expressions import (
    convert_to_json,
    evaluate_literal,
    iter_object_entries,
    list_element_nodes,
    unwrap_expression,
)
from interlock.core.hcl.parser import iter_descendants, read_node_text
from interlock.tools.iac.rendering.basis.unknowns import COMPUTED

if TYPE_CHECKING:
    from tree_sitter import Node

IMPURE_FUNCTION_PATTERN = re.compile(
    r"(?:core::)?(?:file\w*|templatefile|(?:plan)?timestamp|uuid|bcrypt|abspath|pathexpand)"
)
"""Functions whose result depends on the machine or the moment."""
_REFERENCE_PATTERN = re.compile(rb"[\w-]+(?:\.[A-Za-z_][\w-]*)+")
_LOOP_PATTERN = re.compile(r"\bfor\s+([\w-]+)(?:\s*,\s*([\w-]+))?\s+in\b")


def read_literal(node: Node) -> JsonValue:
    return convert_to_json(evaluate_literal(node), lambda _: COMPUTED)


def calls_impure_function(template: bytes) -> bool:
    return bool(re.search(rf"\b{IMPURE_FUNCTION_PATTERN.pattern}\s*+(?:[(#]|/[*/])".encode(), template))


def collect_loop_variables(code: str) -> set[str]:
    return {name for names in _LOOP_PATTERN.findall(code) for name in names}


def rewrite_expression(
    expression: Node,
    replace_reference: Callable[[list[str]], str | None],
    replace_call: Callable[[str, Node], str | None],
) -> str:
    """Return an expression's text with references and calls replaced. A callback returns None to keep one."""
    source = expression.text or b""
    loop_variables = collect_loop_variables(source.decode())
    pieces: list[bytes] = []
    position = 0
    for node in _list_calls_and_references(expression):
        start = node.start_byte - expression.start_byte
        end = node.end_byte - expression.start_byte
        replacement = None
        if start < position:  # it is inside a replaced call
            continue
        if node.type == "function_call":
            replacement = replace_call(read_node_text(node.named_children[0]), node)
        elif reference := _REFERENCE_PATTERN.match(source, start):
            steps = reference[0].decode().split(".")
            end = reference.end()
            replacement = None if steps[0] in loop_variables else replace_reference(steps)
        if replacement is not None:
            pieces += [source[position:start], replacement.encode()]
            position = end
    return b"".join([*pieces, source[position:]]).decode()


@lru_cache(maxsize=4096)
def _list_calls_and_references(expression: Node) -> tuple[Node, ...]:
    """Both sides of a change and all environments rewrite the same expressions."""
    nodes = (node for node in iter_descendants(expression) if node.type in ("function_call", "variable_expr"))
    return tuple(sorted(nodes, key=lambda node: node.start_byte))


def map_nested_expressions(node: Node) -> dict[FieldPath, Node]:
    """Return the expression at each path of nested object and list literals."""
    return dict(_iter_nested_expressions(node, ()))


def find_nearest_expression(expressions: Mapping[FieldPath, Node], path: FieldPath) -> Node:
    while path not in expressions:
        path = path[:-1]
    return expressions[path]


def _iter_nested_expressions(node: Node, path: FieldPath) -> Iterator[tuple[FieldPath, Node]]:
    yield path, node
    node = unwrap_expression(node)
    if node.type == "object":
        for key, child, _ in iter_object_entries(node):
            yield from _iter_nested_expressions(child, (*path, key))
    elif node.type == "tuple":
        for index, child in enumerate(list_element_nodes(node)):
            yield from _iter_nested_expressions(child, (*path, index))
