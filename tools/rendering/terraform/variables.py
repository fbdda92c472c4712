"""The values that variable files, Terragrunt and calling modules give to Terraform variables."""

from __future__ import annotations

from dataclasses import dataclass
from functools import lru_cache
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.hcl.blocks import Block, parse_hcl_file
from interlock.core.hcl.parser import read_node_text
from interlock.tools.rendering.basis.layers import build_layer, decode_file, parse_first_document
from interlock.tools.rendering.basis.model import Assignment
from interlock.tools.rendering.basis.unknowns import COMPUTED
from interlock.tools.rendering.terraform.console import format_hcl_value
from interlock.tools.rendering.terraform.syntax import (
    find_nearest_expression,
    map_nested_expressions,
    read_literal,
)

if TYPE_CHECKING:
    from tree_sitter import Node

ANY_VARIABLE = "*"
"""The name of an input that could not be read, and so may set any variable."""


@dataclass(frozen=True)
class VariableInput:
    """One value for a variable. `expression` is its HCL text, or '' if it is unknown."""

    name: str
    expression: str = ""
    assignments: tuple[Assignment, ...] = ()

    @classmethod
    def from_literal(cls, name: str, path: str, node: Node) -> VariableInput:
        return cls(name, read_node_text(node), locate_leaves(name, read_literal(node), path, node))

    @classmethod
    def from_value(cls, name: str, value: JsonValue, assignments: tuple[Assignment, ...]) -> VariableInput:
        expression = format_hcl_value(value)
        return cls(name, "" if COMPUTED in expression else expression, assignments)


def locate_leaves(name: str, value: JsonValue, path: str, node: Node) -> tuple[Assignment, ...]:
    """Return the line of each leaf of a value in the expression that gave it."""
    expressions = map_nested_expressions(node)
    layer = build_layer(
        {name: value}, path, lambda steps: find_nearest_expression(expressions, steps[1:]).start_point[0] + 1
    )
    return tuple(layer.assignments.values())


@lru_cache(maxsize=512)
def parse_hcl(path: str, content: bytes) -> Block:
    """Parse a file, which many environments share. Raises BadInput if it has a syntax error."""
    block = parse_hcl_file(content if content.strip() else b"#\n", path)
    if block is None:
        raise BadInput(f"{path} is not valid HCL")
    return block


@lru_cache(maxsize=256)
def parse_variable_file(path: str, content: bytes) -> tuple[VariableInput, ...]:
    if not path.endswith(".json"):
        attributes = parse_hcl(path, content).attributes
        return tuple(
            VariableInput.from_literal(name, path, attribute.expression)
            for name, attribute in attributes.items()
        )
    document = parse_first_document(path, decode_file({path: content}, path).replace("\t", " "))
    inputs = []
    for name, value in document.document.items():
        layer = build_layer({name: value}, path, document.find_field_line)
        inputs.append(VariableInput.from_value(name, value, tuple(layer.assignments.values())))
    return tuple(inputs)
