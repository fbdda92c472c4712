"""Finds the line that sets a Terragrunt value, through locals, includes, `merge` and the files that it reads."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput
from interlock.core.formats.yaml_dialects import FieldPath
from interlock.core.hcl.expressions import (
    Unknown,
    Value,
    evaluate_expression,
    list_argument_nodes,
    read_function_name,
    unwrap_expression,
)
from interlock.core.hcl.parser import read_node_text
from interlock.core.hcl.terragrunt_scope import ConfigScope
from interlock.tools.iac.rendering.basis.layers import decode_file, parse_first_document
from interlock.tools.iac.rendering.terraform.syntax import map_nested_expressions
from interlock.tools.iac.rendering.terraform.terragrunt_scope import resolve_file_argument
from interlock.tools.iac.rendering.terraform.variables import parse_variable_block

if TYPE_CHECKING:
    from tree_sitter import Node

_MAX_HOPS = 24


@dataclass(frozen=True)
class Place:
    """The part at `steps` of an expression's value."""

    scope: ConfigScope
    node: Node
    steps: FieldPath = ()

    def follow_references(self) -> Place:
        """Return the expression that gives the part its value, and does not only pass it on."""
        place = self
        for _ in range(_MAX_HOPS):
            next_place = place._follow_once()
            if next_place is None:
                break
            place = next_place
        return place

    def find_line(self) -> tuple[str, int]:
        place = self.follow_references()
        path = place.find_read_file()
        files = place.scope.configs.files
        with suppress(BadInput, KeyError, IndexError):
            if path.endswith(".tfvars"):
                node = parse_variable_block(path, files[path]).attributes[str(place.steps[0])].expression
                return path, map_nested_expressions(node).get(place.steps[1:], node).start_point[0] + 1
            if path and place.steps:
                return path, parse_first_document(path, decode_file(files, path)).find_field_line(place.steps)
        return place.scope.file.lstrip("/"), place.node.start_point[0] + 1

    def find_read_file(self) -> str:
        """Return the file whose content, decoded or not, is the value of the expression, or ''."""
        call = unwrap_expression(self.node)
        function = read_function_name(call)
        arguments = list_argument_nodes(call)
        if function in ("jsondecode", "yamldecode") and arguments:
            return Place(self.scope, arguments[0]).follow_references().find_read_file()
        if function not in ("file", "read_tfvars_file") or not arguments:
            return ""
        path = resolve_file_argument(self.scope, function, self.scope.evaluate(arguments[0]))
        return path if path in self.scope.configs.files else ""

    def _follow_once(self) -> Place | None:
        node = unwrap_expression(self.node)
        steps = self.steps
        if node.type == "expression":
            node, *accessors = node.named_children
            keys = [self._read_key(accessor) for accessor in accessors]
            if None in keys:
                return None
            steps = (*(key for key in keys if key is not None), *steps)
            if node.type != "variable_expr":
                return Place(self.scope, node, steps)
        if node.type == "variable_expr" and read_node_text(node) == "local":
            return _enter_config(self.scope, ("locals", *steps))
        if node.type == "variable_expr" and read_node_text(node) == "include":
            scope, inner_steps = self.scope.open_include(list(map(str, steps)))
            return _enter_config(scope, steps[len(steps) - len(inner_steps) :])
        if node.type == "template_expr" and (interpolation := _find_lone_interpolation(node)):
            return replace(self, node=interpolation)
        if node.type == "conditional":
            condition, *branches = (child for child in node.named_children if child.type == "expression")
            outcome = self.scope.evaluate(condition)
            return replace(self, node=branches[not outcome]) if isinstance(outcome, bool) else None
        if node.type == "function_call":
            return self._follow_call(read_function_name(node), list_argument_nodes(node))
        child = map_nested_expressions(node).get(steps[:1]) if steps else None
        return Place(self.scope, child, steps[1:]) if child else None

    def _follow_call(self, function: str, arguments: list[Node]) -> Place | None:
        if function == "read_terragrunt_config" and arguments:
            return _enter_config(self.scope.open_config(self.scope.evaluate(arguments[0])), self.steps)
        if function == "try":
            known_nodes = (node for node in arguments if not isinstance(self.scope.evaluate(node), Unknown))
            return next((replace(self, node=node) for node in known_nodes), None)
        if function == "lookup" and len(arguments) > 1:
            mapping, key = map(self._evaluate_keys, arguments[:2])
            is_found = isinstance(mapping, Mapping) and isinstance(key, str) and key in mapping
            return Place(self.scope, arguments[0], (str(key), *self.steps)) if is_found else None
        if function == "merge" and self.steps:
            for argument, value in reversed([(node, self._evaluate_keys(node)) for node in arguments]):
                if not isinstance(value, Mapping):
                    return None
                if self.steps[0] in value:
                    return replace(self, node=argument)
        return None

    def _evaluate_keys(self, node: Node) -> Value:
        """Spare the console where only the entries of a map are unknown."""
        value = evaluate_expression(node, self.scope)
        return self.scope.evaluate(node) if isinstance(value, Unknown) else value

    def _read_key(self, accessor: Node) -> str | int | None:
        if accessor.type == "get_attr":
            return read_node_text(accessor.named_children[0])
        indexes = accessor.named_children[0].named_children if accessor.type == "index" else []
        key = self.scope.evaluate(indexes[0]) if indexes else None
        return key if isinstance(key, str | int) else None


def _find_lone_interpolation(node: Node) -> Node | None:
    parts = node.named_children[0].named_children[1:-1]
    if len(parts) != 1 or read_node_text(node) != f'"{read_node_text(parts[0])}"':
        return None
    return next((child for child in parts[0].named_children if child.type == "expression"), None)


def _enter_config(scope: ConfigScope | None, steps: FieldPath) -> Place | None:
    if scope is None or scope.config is None:
        return None
    if steps[:1] == ("inputs",) and (inputs := scope.config.attributes.get("inputs")):
        return Place(scope, inputs.expression, steps[1:])
    node = scope.map_locals().get(str(steps[1])) if steps[:1] == ("locals",) and steps[1:] else None
    return Place(scope, node, steps[2:]) if node else None
