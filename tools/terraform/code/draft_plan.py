"""Builds a draft plan that creates the resources of a configuration, so that the plan rules can also review
files.

Values come from the files alone: literals, locals, variable defaults and arguments of module calls. Every
other value is marked as unknown, as a real plan marks values that are known after apply.
"""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from posixpath import relpath

from pydantic import JsonValue

from interlock.core.hcl.blocks import Block, parse_hcl_file
from interlock.core.hcl.expressions import Unknown, Value, evaluate_expression, get_nested_value
from interlock.core.hcl.module_files import list_module_code_files
from interlock.tools.terraform.code.tree import Module, ModuleTree

_UNKNOWN_VALUE = Unknown("")
_META_ARGUMENTS = frozenset(
    {"count", "for_each", "provider", "depends_on", "lifecycle", "provisioner", "connection", "dynamic"}
)


class ModuleScope:
    """The variables and locals of one module."""

    def __init__(self, blocks: Sequence[Block], module_arguments: Mapping[str, Value]) -> None:
        self._arguments = module_arguments
        self._defaults = {
            block.name: block.attributes.get("default") for block in blocks if block.kind == "variable"
        }
        self._locals = {
            name: attribute
            for block in blocks
            if block.kind == "locals"
            for name, attribute in block.attributes.items()
        }
        self._cached_values: dict[tuple[str, str], Value] = {}

    def resolve_reference(self, path: Sequence[str]) -> Value:
        """Return the value of `var.x` or `local.x`.

        Any other reference is unknown, because the objects do not exist yet.
        """
        if len(path) < 2 or path[0] not in ("var", "local"):
            return _UNKNOWN_VALUE
        if path[0] == "var" and path[1] in self._arguments:
            return get_nested_value(self._arguments[path[1]], path[2:])
        name = (path[0], path[1])
        attribute = (self._defaults if path[0] == "var" else self._locals).get(path[1])
        if name not in self._cached_values and attribute is not None:
            self._cached_values[name] = (
                _UNKNOWN_VALUE  # placeholder during evaluation, because the value may refer to itself
            )
            with suppress(RecursionError):
                self._cached_values[name] = evaluate_expression(attribute.expression, self)
        return get_nested_value(self._cached_values.get(name, _UNKNOWN_VALUE), path[2:])

    def call_function(self, name: str, arguments: Sequence[Value]) -> Value:
        """Call one of the functions that policies and tags commonly use.

        The result is unknown for other functions, and for unknown or invalid arguments.
        """
        function = _FUNCTIONS.get(name)
        try:
            return (
                function(*arguments)
                if function and not any(map(_contains_unknown_value, arguments))
                else _UNKNOWN_VALUE
            )
        except (TypeError, ValueError, AttributeError):
            return _UNKNOWN_VALUE


def _merge_maps(*maps: Mapping[str, Value]) -> Value:
    return {key: value for mapping in maps for key, value in mapping.items()}


_FUNCTIONS: Mapping[str, Callable[..., Value]] = {
    "jsonencode": json.dumps,
    "merge": _merge_maps,
    "lower": str.lower,
    "upper": str.upper,
    "toset": list,
    "tolist": list,
}


def build_draft_plan(files: Mapping[str, bytes], tree: ModuleTree) -> dict[str, JsonValue]:
    """Build a plan that creates the declared resources, in the format of `terraform show -json`.

    Each resource block becomes one change. Blocks whose `count` is 0, JSON files and files that cannot be
    parsed are skipped.
    """
    scopes: dict[tuple[str, ...], ModuleScope] = {}
    calls: dict[tuple[str, ...], dict[str, JsonValue]] = defaultdict(dict)
    bodies: dict[tuple[str, ...], dict[str, JsonValue]] = {}
    changes: list[JsonValue] = []
    folders = {module.calls: module.folder for module in tree.modules}
    blocks = {module.calls: list(_iter_module_blocks(files, module)) for module in tree.modules}
    for module in tree.modules:
        module_arguments = _evaluate_module_arguments(blocks, scopes, module.calls)
        scope = scopes[module.calls] = ModuleScope(blocks[module.calls], module_arguments)
        prefix = "".join(f"module.{name}." for name in module.calls)
        resources: list[JsonValue] = []
        for block in blocks[module.calls]:
            if block.kind == "resource" and _has_nonzero_count(block, scope):
                changes.append(_build_create_change(prefix, block, scope))
                resources.append(_build_resource_configuration(block))
        bodies[module.calls] = {"resources": resources, "module_calls": calls[module.calls]}
        if module.calls:
            source = f"./{relpath(module.folder or '.', folders[module.calls[:-1]] or '.')}"
            calls[module.calls[:-1]][module.calls[-1]] = {"source": source, "module": bodies[module.calls]}
    return {
        "format_version": "1.2",
        "resource_changes": changes,
        "configuration": {"root_module": bodies[()]},
    }


def _iter_module_blocks(files: Mapping[str, bytes], module: Module) -> Iterator[Block]:
    for name in list_module_code_files(files, module.folder):
        file = parse_hcl_file(files[name], name) if not name.endswith(".json") else None
        yield from file.blocks if file else ()


def _evaluate_module_arguments(
    blocks: Mapping[tuple[str, ...], Sequence[Block]],
    scopes: Mapping[tuple[str, ...], ModuleScope],
    calls: tuple[str, ...],
) -> dict[str, Value]:
    """Evaluate the arguments that the parent module passes to a module."""
    parent_calls = calls[:-1]
    return {
        name: evaluate_expression(attribute.expression, scopes[parent_calls])
        for block in (blocks[parent_calls] if calls else ())
        if block.kind == "module" and block.name == calls[-1]
        for name, attribute in block.attributes.items()
    }


def _has_nonzero_count(block: Block, scope: ModuleScope) -> bool:
    count = block.attributes.get("count")
    return count is None or evaluate_expression(count.expression, scope) != 0


def _build_create_change(prefix: str, block: Block, scope: ModuleScope) -> JsonValue:
    type_name, _, name = block.name.partition(".")
    after, unknown = _evaluate_block_body(block, scope)
    return {
        "address": f"{prefix}{block.name}",
        "module_address": prefix.rstrip("."),
        "mode": "managed",
        "type": type_name,
        "name": name,
        "change": {"actions": ["create"], "before": None, "after": after, "after_unknown": unknown},
    }


def _build_resource_configuration(block: Block) -> JsonValue:
    names = [
        name
        for name in (*block.attributes, *(nested_block.kind for nested_block in block.blocks))
        if name not in _META_ARGUMENTS
    ]
    provisioners: list[JsonValue] = [
        {"type": provisioner.name} for provisioner in block.find_nested_blocks("provisioner")
    ]
    return {"address": block.name, "expressions": {name: {} for name in names}, "provisioners": provisioners}


def _evaluate_block_body(
    block: Block, scope: ModuleScope
) -> tuple[dict[str, JsonValue], dict[str, JsonValue]]:
    """Return the values of a block and the marks that show which values are unknown.

    Nested blocks become lists, as in a plan.
    """
    after: dict[str, JsonValue] = {}
    unknown: dict[str, JsonValue] = {
        dynamic_block.name: True for dynamic_block in block.find_nested_blocks("dynamic")
    }
    for name, attribute in block.attributes.items():
        if name not in _META_ARGUMENTS:
            after[name], unknown[name] = _split_known_and_unknown(
                evaluate_expression(attribute.expression, scope)
            )
    for nested_block in block.blocks:
        if nested_block.kind not in _META_ARGUMENTS:
            nested_values, nested_marks = _evaluate_block_body(nested_block, scope)
            for target, value in ((after, nested_values), (unknown, nested_marks)):
                siblings = target.setdefault(nested_block.kind, [])
                if isinstance(siblings, list):
                    siblings.append(value)
    return after, {name: mark for name, mark in unknown.items() if mark}


def _split_known_and_unknown(value: Value) -> tuple[JsonValue, JsonValue]:
    """Return the value with its unknown parts set to None, and the marks that show where those parts are."""
    if isinstance(value, Unknown):
        return None, True
    if isinstance(value, Mapping):
        pairs = {key: _split_known_and_unknown(child) for key, child in value.items()}
        return {key: known_part for key, (known_part, _) in pairs.items()}, {
            key: mark for key, (_, mark) in pairs.items() if mark
        }
    if isinstance(value, Sequence) and not isinstance(value, str):
        parts = [_split_known_and_unknown(child) for child in value]
        marks: list[JsonValue] = [mark for _, mark in parts]
        return [known_part for known_part, _ in parts], marks if any(marks) else []
    return value, False


def _contains_unknown_value(value: Value) -> bool:
    return bool(_split_known_and_unknown(value)[1])
