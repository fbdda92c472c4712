"""Computes the expressions of Terragrunt's files with Terraform's console.

Threat: Terragrunt runs `run_cmd` and hooks, and its functions read any file and the environment.
Mechanism: each reference and each such call is replaced here, by what the redacted files and the declared variables
give or by an unknown value. Guarantee: the console gets only literals and pure functions.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.errors import InterlockError
from interlock.core.formats.file_tree import Files, list_folder_files, may_file_exist
from interlock.core.formats.placeholders import is_known
from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.core.hcl.blocks import Block
from interlock.core.hcl.expressions import (
    UNKNOWN,
    Value,
    convert_to_json,
    is_partly_unknown,
    list_argument_nodes,
    read_function_name,
)
from interlock.core.hcl.parser import read_node_text
from interlock.core.hcl.terragrunt_configs import Configs
from interlock.core.hcl.terragrunt_scope import ConfigScope
from interlock.tools.iac.rendering.basis.unknowns import COMPUTED
from interlock.tools.iac.rendering.terraform.console import (
    UNKNOWN_REFERENCE,
    ConsoleInput,
    compute_values,
    format_hcl_value,
)
from interlock.tools.iac.rendering.terraform.outlines import is_error_caught, iter_ancestors
from interlock.tools.iac.rendering.terraform.syntax import (
    IMPURE_FUNCTION_PATTERN,
    calls_impure_function,
    collect_loop_variables,
    rewrite_expression,
)
from interlock.tools.iac.rendering.terraform.terragrunt_scope import (
    CHECKOUT,
    FILE_FUNCTIONS,
    resolve_file_argument,
)

if TYPE_CHECKING:
    from tree_sitter import Node

_MAX_ROUNDS = 8
_FAILURE = "{}.missing"
"""An expression that fails, as a call for a missing file does."""
_NAME_PATTERN = re.compile(r"\bvalue_[0-9a-f]{24}\b")
_REFERENCE_PATTERN = re.compile(r"local\.value_[0-9a-f]{24}(?:\.[\w-]+)*")
_TERRAGRUNT_FUNCTION_PATTERN = re.compile(
    r"(?:get|read|find_in|path_relative|sops|run|mark|deep|constraint)_\w+|.*(?:::|templatestring).*"
)
"""The console lacks these or knows them otherwise, and `try` would hide that."""
_SCOPE_NAMES = ("local", "include", "dependency", "feature", "values")
_TEXT_SUFFIXES = (".hcl", ".tf", ".tfvars", ".json", ".yaml", ".yml")
"""A file of another kind may exist although the tree lacks it."""


class TerragruntConsole:
    """Collects what its configurations cannot evaluate by themselves. Equal expressions are computed once."""

    def __init__(self, files: Files) -> None:
        self.failure: InterlockError | None = None
        self.files = files
        self._parsed_files: dict[bytes, Block | None] = {}
        self._definitions: dict[str, str] = {}
        self._templates: dict[str, bytes] = {}
        self._references: dict[object, str] = {}
        self._values: dict[str, JsonValue] = {}
        self._requests: set[str] = set()

    def open_configs(self, variables: Mapping[str, str | None]) -> Configs:
        return Configs(
            self.files,
            variables=variables,
            checkout=CHECKOUT,
            functions=FILE_FUNCTIONS,
            compute=self._compute_value,
            parsed_files=self._parsed_files,
        )

    def settle_result[ResultT](self, read: Callable[[], ResultT]) -> ResultT:
        """Call `read`, which opens its configurations, until it asks for nothing new. `failure` says why that ended early.

        One run of the console serves all requests of a round. A path that is computed from a file takes one more.
        """
        result = read()
        for _ in range(_MAX_ROUNDS):
            if not self._requests:
                break
            try:
                self._values |= compute_values(self._build_input())
            except InterlockError as error:
                self.failure = error
                break
            self._requests.clear()
            self._references.clear()
            result = read()
        return result

    def compute_json(self, scope: ConfigScope, node: Node) -> JsonValue:
        """Return the value of an expression. It is unknown in the round that first asks for it."""
        return self._request_value(self._define_expression(scope, node))

    def _compute_value(self, scope: ConfigScope, node: Node) -> Value:
        reference = self._define_expression(scope, node)
        value = self._request_value(reference)
        if isinstance(value, str) and CHECKOUT in value:
            # Only the rest of a path shows whether it depends on the place of the checkout.
            rest = self._request_value(self._define_local(f'replace({reference}, "{CHECKOUT}", "")'))
            return value if is_known(rest) else UNKNOWN
        return _convert_to_value(value)

    def _request_value(self, reference: str) -> JsonValue:
        if reference == UNKNOWN_REFERENCE:
            return COMPUTED
        _, name, *steps = reference.split(".")
        if f"local.{name}" not in self._values:
            self._requests.add(name)
        value = self._values.get(f"local.{name}", COMPUTED)
        for step in steps:
            value = value.get(step, COMPUTED) if isinstance(value, dict) else COMPUTED
        return value

    def _build_input(self) -> ConsoleInput:
        console_input = ConsoleInput()
        names = sorted(self._requests)
        while names:
            name = names.pop()
            if name in self._templates:
                console_input.templates[name] = self._templates[name]
            elif name in self._definitions and name not in console_input.locals:
                console_input.locals[name] = self._definitions[name]
                names += _NAME_PATTERN.findall(self._definitions[name])
        return console_input

    def _define_local(self, text: str) -> str:
        if text in (UNKNOWN_REFERENCE, _FAILURE):
            return UNKNOWN_REFERENCE
        if _REFERENCE_PATTERN.fullmatch(text):
            return text
        name = _name_content(text.encode())
        self._definitions[name] = f"({text}\n)"
        return f"local.{name}"

    def _define_expression(self, scope: ConfigScope, node: Node) -> str:
        key = (scope.key, node.id, *scope.configs.variables.items())
        if key not in self._references:
            self._references[key] = UNKNOWN_REFERENCE  # it may refer to itself
            is_in_loop = any(
                re.search(rf"(?<![\w.-]){name}\b", read_node_text(node))
                for ancestor in iter_ancestors(node)
                if ancestor.type in ("for_expr", "template_for")
                for name in collect_loop_variables(read_node_text(ancestor))
            )
            if not is_in_loop:
                self._references[key] = self._define_local(self._translate(scope, node))
        return self._references[key]

    def _translate(self, scope: ConfigScope, node: Node) -> str:
        return rewrite_expression(
            node,
            lambda steps: self._replace_reference(scope, steps),
            lambda name, call: self._replace_call(scope, name, call),
        )

    def _replace_reference(self, scope: ConfigScope, steps: list[str]) -> str:
        if steps[0] == "local":
            return self._format_config(scope, ["locals", *steps[1:]])
        if steps[0] not in _SCOPE_NAMES and steps[0] not in collect_loop_variables(
            scope.configs.files[scope.file[1:]].decode(errors="replace")
        ):
            return _FAILURE  # as in `try(inputs.size, 1)`
        included_scope, inner_steps = scope.open_include(steps[1:]) if steps[0] == "include" else (None, ())
        return self._format_config(included_scope, inner_steps) if included_scope else UNKNOWN_REFERENCE

    def _format_config(self, scope: ConfigScope, steps: Sequence[str] = ()) -> str:
        """Format the object that a file gives to its readers, or a part of it. Only its locals and inputs are known."""
        config = scope.config
        if config is None:
            return UNKNOWN_REFERENCE
        nodes = scope.map_locals()
        if len(steps) > 1 and steps[0] == "locals" and steps[1] in nodes:
            return ".".join([self._define_expression(scope, nodes[steps[1]]), *steps[2:]])
        parts = dict.fromkeys(
            [*config.attributes, *(block.kind for block in config.blocks)], UNKNOWN_REFERENCE
        )
        if "include" in parts:
            parts["inputs"] = UNKNOWN_REFERENCE
        elif "inputs" in parts and "locals" not in steps[:1]:
            parts["inputs"] = self._define_expression(scope, config.attributes["inputs"].expression)
        if nodes:
            parts["locals"] = _format_object(
                {name: self._define_expression(scope, nodes[name]) for name in nodes}
            )
        return ".".join([self._define_local(_format_object(parts)), *steps])

    def _replace_call(self, scope: ConfigScope, name: str, call: Node) -> str | None:
        if not (_TERRAGRUNT_FUNCTION_PATTERN.fullmatch(name) or IMPURE_FUNCTION_PATTERN.fullmatch(name)):
            return None
        nodes = list_argument_nodes(call)
        if (
            name in ("file", "fileexists", "templatefile", "read_terragrunt_config", "read_tfvars_file")
            and nodes
        ):
            return self._replace_read(scope, call, nodes)
        if name.startswith(("run_", "sops_")):
            return UNKNOWN_REFERENCE
        arguments = [scope.evaluate(node) for node in nodes]
        if name == "get_env" and arguments and scope.configs.variables.get(str(arguments[0])):
            arguments = arguments[:1]  # its default need not be known
        is_relative = name == "abspath" and not str(arguments).startswith("['/")
        is_hidden = not is_known(str(arguments).replace(CHECKOUT, ""))
        if is_relative or is_hidden or is_partly_unknown(arguments):
            return UNKNOWN_REFERENCE
        value = scope.call_function(name, arguments)
        if not is_partly_unknown(value):
            return f"({format_hcl_value(convert_to_json(value, str))})"
        if name == "find_in_parent_folders" and _is_missing(scope, "".join(map(str, arguments[:1]))):
            return _format_failure(call)
        return UNKNOWN_REFERENCE

    def _replace_read(self, scope: ConfigScope, call: Node, nodes: list[Node]) -> str:
        function = read_function_name(call)
        name = scope.evaluate(nodes[0])
        path = resolve_file_argument(scope, function, name)
        other_arguments = [self._translate(scope, node) for node in nodes[1:]]
        if not path:
            return _FAILURE if self._translate(scope, nodes[0]) == _FAILURE else UNKNOWN_REFERENCE
        if _is_missing(scope, path):
            if function == "read_terragrunt_config" and other_arguments:
                return f"({other_arguments[0]}\n)"
            return "false" if function == "fileexists" else _format_failure(call)
        if path not in self.files:
            return UNKNOWN_REFERENCE
        if function == "fileexists":
            return "true"
        if function == "read_terragrunt_config":
            other_scope = scope.open_config(name)
            return self._format_config(other_scope) if other_scope else UNKNOWN_REFERENCE
        if function == "templatefile":
            return self._format_template(self.files[path], other_arguments)
        text = scope.call_function(function, [name])
        return self._define_local(format_hcl_value(text)) if isinstance(text, str) else UNKNOWN_REFERENCE

    def _format_template(self, content: bytes, arguments: list[str]) -> str:
        if calls_impure_function(content) or re.search(
            rb"\b(?:get|run|read|find|path|sops)_\w+\(|templatestring", content
        ):
            return UNKNOWN_REFERENCE
        name = _name_content(b"template " + content)
        self._templates[name] = content
        return f'templatefile("{name}", {", ".join(arguments)}\n)'


def _is_missing(scope: ConfigScope, path: str) -> bool:
    files = scope.configs.files
    may_exist = (
        may_file_exist(files, path) or find_file_refusal_reason(path) or list_folder_files(files, path)
    )
    return path.endswith(_TEXT_SUFFIXES) and not may_exist


def _format_failure(call: Node) -> str:
    """Fail only where the code expects it, so that the rest of an expression stays known."""
    return _FAILURE if is_error_caught(call) else UNKNOWN_REFERENCE


def _format_object(entries: Mapping[str, str]) -> str:
    return "{" + ", ".join(f"{json.dumps(name)} = {text}" for name, text in entries.items()) + "}"


def _name_content(content: bytes) -> str:
    return f"value_{hashlib.sha256(content).hexdigest()[:24]}"


def _convert_to_value(value: JsonValue) -> Value:
    if isinstance(value, dict):
        return {key: _convert_to_value(child) for key, child in value.items()}
    if isinstance(value, list):
        return list(map(_convert_to_value, value))
    return value if is_known(str(value).replace(CHECKOUT, "")) else UNKNOWN
