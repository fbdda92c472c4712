"""Evaluates the locals and variables that OpenTofu allows in a module's `source` and `version`.

Functions and conditions are not evaluated.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from posixpath import dirname, join, normpath

from interlock.core.formats import large_json
from interlock.core.hcl.blocks import Attribute, Block, parse_hcl_file
from interlock.core.hcl.expressions import Unknown, Value, evaluate_expression, get_nested_value

_MAX_REFERENCE_DEPTH = 10


@dataclass(frozen=True)
class RootVariables:
    """A workspace's variable files, named from its folder, and its environment."""

    var_files: Sequence[str] = ()
    environment: Mapping[str, str] = field(default_factory=dict)

    def read_value(self, files: Mapping[str, bytes], folder: str, name: str) -> Value:
        """Return the value with the highest precedence, or None if the variable is not set."""
        paths = [join(folder, "terraform.tfvars"), join(folder, "terraform.tfvars.json")]
        automatic_paths = (path for path in files if path.endswith((".auto.tfvars", ".auto.tfvars.json")))
        paths += sorted(path for path in automatic_paths if dirname(path) == folder)
        paths += [normpath(join(folder, path)) for path in self.var_files]
        for path in filter(files.__contains__, reversed(paths)):
            if (value := _read_variable_from_file(files[path], path, name)) is not None:
                return value
        return self.environment.get(f"TF_VAR_{name}")


class StaticScope:
    """The names of one module. `read_variable` returns what its caller passes, or None."""

    def __init__(
        self, code_files: Mapping[str, bytes], read_variable: Callable[[str], Value] = Unknown
    ) -> None:
        self._code_files = code_files
        self._read_variable = read_variable
        self._values: dict[tuple[str, str], Value] = {}
        self._depth = 0

    @cached_property
    def without_variables(self) -> StaticScope:
        """The same module, with only the values that are the same for every caller."""
        return StaticScope(self._code_files)

    def evaluate_argument(self, call: str, name: str) -> Value:
        """Return an argument of a module call, or None if the call does not have it."""
        return self._evaluate_attribute("module", call, name)

    def resolve_reference(self, path: Sequence[str]) -> Value:
        if len(path) < 2 or path[0] not in ("local", "var") or self._depth >= _MAX_REFERENCE_DEPTH:
            return Unknown(".".join(path))
        key = (path[0], path[1])
        if key not in self._values:
            self._values[key] = Unknown(path[1])  # a value may refer to itself
            self._depth += 1
            self._values[key] = self._evaluate_name(*key)
            self._depth -= 1
        return get_nested_value(self._values[key], path[2:])

    def call_function(self, name: str, arguments: Sequence[Value]) -> Value:
        return Unknown(name)

    def _evaluate_name(self, kind: str, name: str) -> Value:
        if kind == "local":
            return self._evaluate_attribute("locals", "", name)
        value = self._read_variable(name)
        return self._evaluate_attribute("variable", name, "default") if value is None else value

    def _evaluate_attribute(self, kind: str, label: str, name: str) -> Value:
        attribute = self._attributes.get((kind, label, name))
        try:
            return evaluate_expression(attribute.expression, self) if attribute else None
        except RecursionError:
            return Unknown(name)

    @cached_property
    def _attributes(self) -> dict[tuple[str, str, str], Attribute]:
        blocks: list[Block] = []
        for path, content in self._code_files.items():
            if path.endswith(".json"):
                return {}  # it may override any value
            is_replaced = path.endswith(".tf") and f"{path.removesuffix('.tf')}.tofu" in self._code_files
            if not is_replaced and (file := parse_hcl_file(content, path)):
                blocks += file.blocks
        return {
            (block.kind, block.name, name): attribute
            for block in blocks
            for name, attribute in block.attributes.items()
        }


def _read_variable_from_file(content: bytes, path: str, name: str) -> Value:
    if path.endswith(".json"):
        try:
            document = large_json.parse_large_json(content)
        except (ValueError, RecursionError):
            return Unknown(name)
        return document.get(name) if isinstance(document, dict) else None
    file = parse_hcl_file(content, path)
    attribute = file.attributes.get(name) if file else None
    return evaluate_expression(attribute.expression, StaticScope({})) if attribute else None
