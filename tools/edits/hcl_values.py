"""Traces a value in a Terraform module back to the literal that defines it, through variables, locals,
objects and calls of local modules.
"""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import takewhile
from typing import TYPE_CHECKING

from interlock.core.formats.file_tree import Files, join_repository_path
from interlock.core.hcl.blocks import Block, parse_hcl_file
from interlock.core.hcl.expressions import (
    Unknown,
    Value,
    evaluate_expression,
    get_nested_value,
    iter_object_entries,
)
from interlock.core.hcl.module_files import list_module_code_files
from interlock.core.hcl.parser import read_node_text
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.edits.fields import EditRefused

if TYPE_CHECKING:
    from tree_sitter import Node

_REFERENCE_PATTERN = compile_linear(r"\b(?:var|local)(?:\.[A-Za-z_][\w-]*)+")
_WRAPPER_NODE_TYPES = ("expression", "collection_value", "template_expr", "literal_value")
_MAX_DEPTH = 20


@dataclass(frozen=True)
class Expression:
    """An expression in a file of a module.

    If the expression was reached through a variable or local that is also used elsewhere, `shared_with` is
    the location of that other use.
    """

    module: Module
    path: str
    node: Node
    shared_with: str = ""

    def __str__(self) -> str:
        return f"{self.path}:{self.node.start_point[0] + 1}"

    @property
    def value(self) -> Value:
        """The value of the expression, as far as the files determine it."""
        return evaluate_expression(self.node, self.module)

    def get_subexpression(self, node: Node) -> Expression:
        """Return the expression for a node inside this expression."""
        return Expression(self.module, self.path, node, self.shared_with)


@dataclass(eq=False)
class Module:
    """A Terraform module as one call uses it.

    `caller` holds the calling module, file and block, and is None for the root module.
    """

    files: Files
    folder: str
    var_files: Sequence[str] = ()
    caller: tuple[Module, str, Block] | None = None
    _started_names: set[tuple[str, ...]] = field(default_factory=set)
    _value_cache: dict[tuple[str, ...], Value] = field(default_factory=dict)

    @cached_property
    def blocks(self) -> list[tuple[str, Block]]:
        """The blocks of the module, each with the path of its file."""
        return [
            (path, block)
            for path in list_module_code_files(self.files, self.folder)
            for block in self._parse_hcl_file(path).blocks
        ]

    @cached_property
    def variable_files(self) -> list[str]:
        """The variable files of the root module in Terraform's order, lowest precedence first."""
        folder_files = sorted(path for path in self.files if posixpath.dirname(path) == self.folder)
        auto_loaded_files = [
            path
            for path in folder_files
            if posixpath.basename(path).startswith("terraform.tfvars") and path.endswith((".tfvars", ".json"))
        ]
        auto_loaded_files += [
            path for path in folder_files if path.endswith((".auto.tfvars", ".auto.tfvars.json"))
        ]
        return auto_loaded_files + [
            join_repository_path(self.folder, var_file) for var_file in self.var_files
        ]

    def iter_module_tree(self, depth: int = 0) -> Iterator[Module]:
        """Yield this module and, recursively, every module that it calls by a local path."""
        yield self
        for path, block in self.blocks:
            folder = resolve_local_module_folder(self.folder, block)
            if folder is not None and depth < _MAX_DEPTH and folder != self.folder:
                yield from Module(self.files, folder, caller=(self, path, block)).iter_module_tree(depth + 1)

    def resolve_reference(self, path: Sequence[str]) -> Value:
        """Return the value of the variable or local at `path`. See `Scope`."""
        name = tuple(path[:2])
        if name == ("path", "module"):
            return "."
        if name not in self._value_cache and name not in self._started_names:
            self._started_names.add(name)
            definition = self.find_variable_definition(name)
            self._value_cache[name] = definition.value if definition else Unknown("")
        return get_nested_value(self._value_cache.get(name, Unknown("")), path[2:])

    def call_function(self, name: str, arguments: Sequence[Value]) -> Value:
        """Return Unknown, because the result of a function is a computed value. See `Scope`."""
        return Unknown("")

    def find_variable_definition(self, name: Sequence[str]) -> Expression | None:
        """Return the expression that gives `var.x` or `local.x` its value, or None."""
        if len(name) < 2 or name[0] not in ("var", "local"):
            return None
        if name[0] == "local":
            candidates = [
                (self, path, block, name[1]) for path, block in self.blocks if block.kind == "locals"
            ]
        else:
            candidates = [
                (self, path, block, "default")
                for path, block in self.blocks
                if (block.kind, block.name) == ("variable", name[1])
            ]
            assigning_blocks = (
                [self.caller]
                if self.caller
                else [(self, path, self._parse_hcl_file(path)) for path in self.variable_files]
            )
            candidates += [(*assigning_block, name[1]) for assigning_block in assigning_blocks]
        for module, path, block, key in reversed(candidates):
            if key in block.attributes:
                return Expression(module, path, block.attributes[key].expression)
        return None

    def find_other_variable_use(self, steps: Sequence[str], current_use: Expression) -> str:
        """Return another location where this module reads the value at `steps`, such as `var.web.replicas`.

        Return '' if there is none.
        """
        for path, block in self.blocks:
            # skip the variable's own validation, which also reads it.
            if (block.kind, block.name) != (
                "variable",
                steps[1],
            ):
                for node, used_steps in _iter_variable_references(block.node):
                    is_current_use = (
                        path == current_use.path and node.start_byte == current_use.node.start_byte
                    )
                    if not is_current_use and all(
                        used_step == step for used_step, step in zip(used_steps, steps, strict=False)
                    ):
                        return f"{path}:{node.start_point[0] + 1}"
        return ""

    def _parse_hcl_file(self, path: str) -> Block:
        parsed = (
            parse_hcl_file(self.files[path], path)
            if path in self.files and not path.endswith(".json")
            else None
        )
        if parsed is None:
            raise EditRefused(f"{path} cannot be read as HCL")
        return parsed


def resolve_local_module_folder(folder: str, block: Block) -> str | None:
    """Return the folder of the module that a block calls by a local path, or None."""
    source = block.attributes.get("source") if block.kind == "module" else None
    text = read_node_text(source.expression).strip('"') if source else ""
    return join_repository_path(folder, text) if text.startswith(("./", "../")) else None


def iter_source_literals(
    expression: Expression, steps: Sequence[str] = (), depth: int = 0
) -> Iterator[Expression]:
    """Yield the literals that make up the value at `steps` in an expression.

    A step `[x]` selects the list item named x.
    """
    node = expression.node
    while node.type in _WRAPPER_NODE_TYPES and len(node.named_children) == 1:
        node = node.named_children[0]
    if depth > _MAX_DEPTH:
        return
    if _REFERENCE_PATTERN.fullmatch(text := read_node_text(node)):
        reference_steps = text.split(".")
        if definition := expression.module.find_variable_definition(reference_steps):
            plain_steps = list(takewhile(lambda step: not step.startswith("["), steps))
            shared_with = expression.shared_with or expression.module.find_other_variable_use(
                [*reference_steps, *plain_steps], expression.get_subexpression(node)
            )
            yield from iter_source_literals(
                replace(definition, shared_with=shared_with), [*reference_steps[2:], *steps], depth + 1
            )
    elif steps:
        for child in _select_member_nodes(expression, node, steps[0]):
            yield from iter_source_literals(expression.get_subexpression(child), steps[1:], depth + 1)
    elif node.type in ("numeric_lit", "template_literal"):
        yield expression.get_subexpression(node)
    elif node.type in ("string_lit", "quoted_template", "template_interpolation"):
        for child in node.named_children:
            yield from iter_source_literals(expression.get_subexpression(child), (), depth + 1)


def select_value_at_steps(value: Value, steps: Sequence[str]) -> Value:
    """Return the part of a value at the key path `steps`. A step `[x]` selects the list item named x."""
    for step in steps:
        if isinstance(value, list) and step.startswith("["):
            value = next(
                (element for element in value if get_nested_value(element, ["name"]) == step[1:-1]),
                Unknown(step),
            )
        else:
            value = get_nested_value(value, [step])
    return value


def _select_member_nodes(expression: Expression, node: Node, step: str) -> list[Node]:
    if node.type == "object":
        return [member for key, member, _ in iter_object_entries(node) if key == step]
    tuple_elements = [
        element for element in node.named_children if node.type == "tuple" and element.type == "expression"
    ]
    return [
        element
        for element in tuple_elements
        if get_nested_value(expression.get_subexpression(element).value, ["name"]) == step[1:-1]
    ]


def _iter_variable_references(block: Node) -> Iterator[tuple[Node, list[str]]]:
    """Yield every use of a variable or local, with the attribute names that follow it."""
    pending_nodes = [block]
    while pending_nodes:
        node = pending_nodes.pop()
        pending_nodes += node.named_children
        if node.type == "variable_expr" and read_node_text(node) in ("var", "local"):
            steps, sibling = [read_node_text(node)], node.next_named_sibling
            while sibling is not None and sibling.type == "get_attr":
                steps.append(read_node_text(sibling.named_children[0]))
                sibling = sibling.next_named_sibling
            yield node, steps
