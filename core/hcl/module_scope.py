"""The variables, locals and paths of a Terraform module, as far as its files determine them.

A value is either what `terraform console` gives, or unknown. The value of a sensitive variable is unknown,
unless the caller asks for `with_sensitive_values`.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from posixpath import relpath
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files
from interlock.core.hcl.blocks import Block
from interlock.core.hcl.conversion import PRIMITIVE_TYPES, convert_to_type
from interlock.core.hcl.expressions import (
    UNKNOWN,
    Value,
    convert_to_text,
    evaluate_expression,
    evaluate_literal,
    get_nested_value,
)
from interlock.core.hcl.functions import call_terraform_function
from interlock.core.hcl.module_files import is_override_file, list_module_code_files, list_variable_files
from interlock.core.hcl.parser import read_node_text
from interlock.core.hcl.terraform_files import (
    format_hcl_string,
    parse_code_file,
    parse_expression,
    parse_variable_file,
)

if TYPE_CHECKING:
    from tree_sitter import Node


@dataclass(frozen=True)
class RootVariables:
    """A workspace's variable files, named from its folder, and its environment."""

    var_files: Sequence[str] = ()
    environment: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Expression:
    """An expression in a file of a module."""

    module: ModuleScope
    path: str
    node: Node

    def __str__(self) -> str:
        return f"{self.path}:{self.node.start_point[0] + 1}"

    @property
    def value(self) -> Value:
        return evaluate_expression(self.node, self.module)


@dataclass(eq=False)
class ModuleScope:
    """One module as one call uses it. Files are parsed when they are first needed.

    `caller` is the calling module with the name of the call. Without `variables`, every variable is unknown.
    """

    files: Files
    folder: str
    variables: RootVariables | None = field(default_factory=RootVariables)
    caller: tuple[ModuleScope, str] | None = None
    shows_sensitive_values: bool = False
    _parsed_files: dict[str, Block | BadInput] = field(default_factory=dict)
    _values: dict[tuple[str, str], Value] = field(default_factory=dict, init=False)

    def open_call(self, name: str, folder: str) -> ModuleScope:
        """Return the scope of the module in `folder`, as the call of this name uses it."""
        return replace(self, folder=folder, caller=(self, name))

    @cached_property
    def without_variables(self) -> ModuleScope:
        """The same module, with only the values that are the same for every caller."""
        return replace(self, variables=None)

    @cached_property
    def with_sensitive_values(self) -> ModuleScope:
        caller = (self.caller[0].with_sensitive_values, self.caller[1]) if self.caller else None
        return replace(self, caller=caller, shows_sensitive_values=True)

    @cached_property
    def blocks(self) -> list[tuple[str, Block]]:
        """The blocks of the files that can be parsed, each with its path, and those of override files last."""
        files = self.code_files.items()
        return [(path, block) for path, file in files if isinstance(file, Block) for block in file.blocks]

    @cached_property
    def variable_files(self) -> dict[str, Block | BadInput]:
        """A root module's variable files, lowest precedence first. An error stands for a refused file."""
        if self.caller or self.variables is None:
            return {}
        paths = list_variable_files(self.files, self.folder, self.variables.var_files)
        last_mentions = reversed(dict.fromkeys(reversed(paths)))
        return {path: self._parse_file(path, parse_variable_file) for path in last_mentions}

    def resolve_reference(self, path: Sequence[str]) -> Value:
        """Return the value of a variable, a local or a path. Resources are unknown, since no state is read."""
        if len(path) < 2:
            return UNKNOWN
        key = (path[0], path[1])
        if key not in self._values:
            self._values[key] = UNKNOWN  # a value may refer to itself
            with suppress(RecursionError):
                self._values[key] = self._evaluate_name(*key)
        return get_nested_value(self._values[key], path[2:])

    def call_function(self, name: str, arguments: Sequence[Value]) -> Value:
        return call_terraform_function(name, arguments)

    def evaluate_variables(self) -> dict[str, Value]:
        """Return the value of each declared variable."""
        names = [block.name for _, block in self.blocks if block.kind == "variable"]
        return {name: self.resolve_reference(("var", name)) for name in names}

    def find_attribute(self, kind: str, label: str, name: str) -> Expression | None:
        """Return an attribute of a top-level block, after override files have been applied."""
        return self._attributes.get((kind, label, name))

    def find_definition(self, kind: str, name: str) -> Expression | None:
        """Return the expression that gives `var.NAME` or `local.NAME` its value, or None if that is unknown."""
        if kind == "local":
            local = self.find_attribute("locals", "", name)
            return None if self._may_be_overridden(name) else local
        if kind != "var" or self.variables is None or self._may_be_overridden(name):
            return None
        default = self.find_attribute("variable", name, "default")
        try:
            argument = self._find_argument(name, self.variables.environment)
        except BadInput:
            return None
        if argument is None or (argument.value is None and self._has_flag(name, "nullable", value=False)):
            return default
        return argument

    def _evaluate_name(self, kind: str, name: str) -> Value:
        if kind == "path":
            root = self
            while root.caller:
                root = root.caller[0]
            return {"root": ".", "module": relpath(f"/{self.folder}", f"/{root.folder}")}.get(name, UNKNOWN)
        definition = self.find_definition(kind, name)
        if definition is None or kind == "local":
            return definition.value if definition else UNKNOWN
        is_sensitive = any(self._has_flag(name, flag, value=True) for flag in ("sensitive", "ephemeral"))
        if is_sensitive and not self.shows_sensitive_values:
            return UNKNOWN
        declared_type = self.find_attribute("variable", name, "type")
        if declared_type is None:
            return definition.value
        is_default = definition is self.find_attribute("variable", name, "default")
        if is_default and definition.path != declared_type.path and not _is_simple_override(declared_type):
            return UNKNOWN
        return convert_to_type(definition.value, declared_type.node)

    def _find_argument(self, name: str, environment: Mapping[str, str]) -> Expression | None:
        """Return what sets a variable from outside. Raises BadInput if something unreadable may set it."""
        if self.caller:
            parent, call = self.caller
            if parent._may_be_overridden(name):
                raise BadInput(f"an override file may set {name}")
            return parent.find_attribute("module", call, name)
        for path, file in reversed(self.variable_files.items()):
            if isinstance(file, Block) and name in file.attributes:
                return Expression(self, path, file.attributes[name].expression)
            if isinstance(file, BadInput) and self._may_mention_name(path, name):
                raise file
        return self._parse_environment_value(name, environment)

    def _parse_environment_value(self, name: str, environment: Mapping[str, str]) -> Expression | None:
        text = environment.get(f"TF_VAR_{name}")
        if text is None:
            return None
        declared_type = self.find_attribute("variable", name, "type")
        if declared_type is None or read_node_text(declared_type.node) in PRIMITIVE_TYPES:
            text = format_hcl_string(text)
        if node := parse_expression(text):
            return Expression(self, f"TF_VAR_{name}", node)
        raise BadInput(f"TF_VAR_{name} is not valid HCL")

    def _has_flag(self, variable: str, flag: str, *, value: bool) -> bool:
        attribute = self.find_attribute("variable", variable, flag)
        return attribute is not None and convert_to_text(evaluate_literal(attribute.node)) == convert_to_text(
            value
        )

    def _may_be_overridden(self, name: str) -> bool:
        """Return whether a file that cannot be parsed may override a name, or declare it as sensitive."""
        return any(
            isinstance(file, BadInput)
            and self._may_mention_name(path, name if is_override_file(path) else f'variable "{name}"')
            for path, file in self.code_files.items()
        )

    def _may_mention_name(self, path: str, name: str) -> bool:
        return path not in self.files or name.encode() in self.files[path].replace(b"\0", b"")

    @cached_property
    def code_files(self) -> dict[str, Block | BadInput]:
        paths = list_module_code_files(self.files, self.folder)
        return {path: self._parse_file(path, parse_code_file) for path in paths}

    @cached_property
    def _attributes(self) -> dict[tuple[str, str, str], Expression]:
        return {
            (block.kind, block.name, name): Expression(self, path, attribute.expression)
            for path, block in self.blocks
            # OpenTofu reads a .tofu file instead of the .tf file of the same name.
            if not (path.endswith(".tf") and f"{path.removesuffix('.tf')}.tofu" in self.files)
            for name, attribute in block.attributes.items()
        }

    def _parse_file(self, path: str, parse: Callable[[str, bytes], Block]) -> Block | BadInput:
        if path not in self.files:
            return BadInput(f"{path} is not among the readable files")
        if path not in self._parsed_files:
            try:
                self._parsed_files[path] = parse(path, self.files[path])
            except BadInput as error:
                self._parsed_files[path] = error
        return self._parsed_files[path]


def _is_simple_override(declared_type: Expression) -> bool:
    """Terraform converts a default twice if the type is overridden, and may skip `optional` if the default is."""
    return not is_override_file(declared_type.path) and "optional" not in read_node_text(declared_type.node)
