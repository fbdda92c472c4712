"""Resolves names and function calls in a Terragrunt file, using only the repository's files.

An included file is evaluated as part of the unit, so its functions search from the unit's folder. A file
loaded by `read_terragrunt_config` is evaluated on its own. Values that depend on the environment, a cloud, a
state or a program stay unknown.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from posixpath import dirname, join, normpath, relpath
from typing import TYPE_CHECKING

from interlock.core.formats.file_tree import is_in_folder, list_folder_files, may_file_exist
from interlock.core.hcl.blocks import Attribute
from interlock.core.hcl.expressions import (
    UNKNOWN,
    Unknown,
    Value,
    evaluate_expression,
    get_nested_value,
    is_partly_unknown,
)
from interlock.core.hcl.functions import call_terraform_function
from interlock.core.hcl.terragrunt_configs import UNIT_FILE, Configs

if TYPE_CHECKING:
    from tree_sitter import Node


class ConfigScope:
    """The scope in which `file` is evaluated for one unit. `unit` is the path of the unit's own file.

    A file that `read_terragrunt_config` loads is its own unit. `readers` are the units that led to it.
    """

    def __init__(self, configs: Configs, file: str, unit: str, readers: tuple[str, ...] = ()) -> None:
        self.file = file
        self.unit = unit
        self.readers = readers
        self.configs = configs
        self.config = configs.get_parsed_file(file)
        self.key = (file, unit, *readers)

    def evaluate(self, node: Node) -> Value:
        """Evaluate an expression. Ask `Configs.compute` only if the built-in functions leave a part unknown."""
        value = evaluate_expression(node, self)
        if self.configs.compute is None or not is_partly_unknown(value):
            return value
        computed_value = self.configs.compute(self, node)
        return value if isinstance(computed_value, Unknown) else computed_value

    def resolve_reference(self, path: Sequence[str]) -> Value:
        """Resolve a reference such as `local.a.b`, or `include.NAME.locals.a` for an exposed include."""
        if path[0] == "local" and len(path) > 1:
            return get_nested_value(self._evaluate_local(path[1]), path[2:])
        scope, steps = self.open_include(path[1:]) if path[0] == "include" else (None, ())
        if scope and len(steps) > 1 and steps[0] == "locals":
            return get_nested_value(scope._evaluate_local(steps[1]), steps[2:])
        return UNKNOWN

    def open_include(self, steps: Sequence[str]) -> tuple[ConfigScope | None, Sequence[str]]:
        """Return the scope that the steps after `include` name, and the steps inside it."""
        has_label = "" not in self._list_include_names()
        file = self.resolve_include_path(steps[0] if has_label and steps else "")
        scope = self.create_scope_for_file(file, self.unit) if file else None
        return scope, steps[1:] if has_label else steps

    def open_config(self, path: Value) -> ConfigScope | None:
        """Return the scope of a file that `read_terragrunt_config` loads, unless it is unreadable or being loaded."""
        file = self.resolve_path(path)
        scope = ConfigScope(self.configs, file, file, (*self.readers, self.unit))
        return scope if scope.config and file not in scope.readers[1:] else None

    def map_locals(self) -> dict[str, Node]:
        blocks = self.config.find_nested_blocks("locals") if self.config else ()
        return {name: entry.expression for block in blocks for name, entry in block.attributes.items()}

    def call_function(self, name: str, arguments: Sequence[Value]) -> Value:
        """Evaluate a function call.

        Only Terragrunt's path and file functions, `get_env` and the simplest Terraform functions are
        supported. Other calls, and calls with unknown or invalid arguments, return an unknown value.
        """
        if any(isinstance(argument, Unknown) for argument in arguments):
            return UNKNOWN
        checkout = self.configs.checkout
        folder = dirname(self.unit)
        terragrunt_functions: Mapping[str, Callable[..., Value]] = {
            "find_in_parent_folders": self._find_in_parent_folders,
            "get_terragrunt_dir": lambda: normpath(checkout + folder),
            "get_original_terragrunt_dir": lambda: normpath(
                checkout + dirname((*self.readers, self.unit)[0])
            ),
            "get_parent_terragrunt_dir": lambda *name: normpath(checkout + self._find_parent_folder(*name)),
            "path_relative_to_include": lambda *name: relpath(folder, self._find_parent_folder(*name)),
            "path_relative_from_include": lambda *name: relpath(self._find_parent_folder(*name), folder),
            "abspath": normpath,
            "get_env": self._evaluate_get_env,
            "get_repo_root": lambda: checkout,
            "get_path_from_repo_root": lambda: relpath(folder, "/"),
            "get_path_to_repo_root": lambda: relpath("/", folder),
            "read_terragrunt_config": self._read_terragrunt_config,
        }
        function = terragrunt_functions.get(name)
        if name in self.configs.functions:
            function = partial(self.configs.functions[name], self)
        try:
            return function(*arguments) if function else call_terraform_function(name, arguments)
        except TypeError, ValueError, AttributeError:
            return UNKNOWN

    def evaluate_as_text(self, attribute: Attribute | None) -> str:
        """Evaluate an attribute to text. Return its expression if the value is unknown, and '' for None."""
        value = self.evaluate(attribute.expression) if attribute else ""
        return value if isinstance(value, str) else str(value)

    def resolve_include_path(self, name: str) -> str:
        """Return the path of the file that the named include refers to, or '' if it is unknown."""
        config, include_cache = self.configs.get_parsed_file(self.unit), self.configs.includes
        for block in (
            config.find_nested_blocks("include") if config and (self.unit, name) not in include_cache else ()
        ):
            if block.name == name and "path" in block.attributes:
                include_cache[self.unit, name] = None  # the include may refer to itself
                unit_scope = self.create_scope_for_file(self.unit, self.unit)
                include_cache[self.unit, name] = unit_scope.resolve_path(
                    unit_scope.evaluate(block.attributes["path"].expression)
                )
        return include_cache.get((self.unit, name)) or ""

    def resolve_path(self, value: Value) -> str:
        """Convert a path to its absolute form within the repository's files.

        A relative path starts at the unit's folder. Return '' if the value is no known string, or leaves the checkout.
        """
        if not isinstance(value, str) or not value:
            return ""
        checkout = self.configs.checkout
        path = normpath(join(checkout + dirname(self.unit), value))
        return "/" + path.removeprefix(checkout).lstrip("/") if is_in_folder(path, checkout) else ""

    def create_scope_for_file(self, file: str, unit: str) -> ConfigScope:
        return ConfigScope(self.configs, file, unit, self.readers)

    def _evaluate_local(self, name: str) -> Value:
        key = (name, *self.key)
        locals_cache = self.configs.locals
        if key not in locals_cache and (node := self.map_locals().get(name)):
            locals_cache[key] = UNKNOWN  # the local may refer to itself
            with suppress(RecursionError):
                locals_cache[key] = evaluate_expression(node, self)
        return locals_cache.get(key, UNKNOWN)

    def _evaluate_get_env(self, name: str, default: Value = UNKNOWN) -> Value:
        """Return the declared value, or the default if the variable is known to be unset."""
        if name in self.configs.variables:
            value = self.configs.variables[name]
            return default if value is None else value
        environment_names = self.configs.environment_names
        return UNKNOWN if environment_names is None or name in environment_names else default

    def _list_include_names(self) -> list[str]:
        config = self.configs.get_parsed_file(self.unit)
        return [block.name for block in config.find_nested_blocks("include")] if config else []

    def _find_parent_folder(self, name: str = "") -> str:
        """Return the folder of an included file. In the unit's own file, that of its only or its named include."""
        names = self._list_include_names()
        if self.file != self.unit or not names:
            return dirname(self.file)
        if any(self.configs.includes.get((self.unit, other), "") is None for other in names):
            return dirname(self.file)  # the path of an include is evaluated before any include is known
        if file := self.resolve_include_path(names[0] if len(names) == 1 else name):
            return dirname(file)
        raise ValueError("the include is unknown")

    def _find_in_parent_folders(self, name: str = UNIT_FILE, fallback: Value = UNKNOWN) -> Value:
        files = self.configs.files
        folder = dirname(self.unit)
        while folder != "/":
            folder = dirname(folder)
            path = normpath(join(folder, name))
            if may_file_exist(files, path[1:]) or list_folder_files(files, path[1:]):
                return self.configs.checkout + path
        return fallback

    def _read_terragrunt_config(self, path: Value, default: Value = UNKNOWN) -> Value:
        """Return the locals and inputs of another Terragrunt file, or `default` if it does not exist."""
        scope = self.open_config(path)
        if scope is None or scope.config is None:
            file = self.resolve_path(path)[1:]
            return (
                default if file.endswith(".hcl") and not may_file_exist(self.configs.files, file) else UNKNOWN
            )
        inputs = scope.config.attributes.get("inputs")
        own_inputs = evaluate_expression(inputs.expression, scope) if inputs else {}
        return {
            "locals": {name: scope._evaluate_local(name) for name in scope.map_locals()},
            "inputs": UNKNOWN if scope._list_include_names() else own_inputs,
        }
