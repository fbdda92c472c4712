"""Finds the lines of a Go template that produced rendered values."""

from __future__ import annotations

import re
from collections.abc import Mapping

from pydantic import JsonValue

from interlock.core.formats.mappings import group_items
from interlock.index.code.model import CodeAttribute
from interlock.index.code.yaml_attributes import iter_yaml_attributes
from interlock.tools.iac.rendering.basis.layers import Layer, get_leaf_name, is_same_scalar, iter_leaves
from interlock.tools.iac.rendering.basis.model import Assignment

_STATE_REFERENCE_PATTERN = re.compile(r"\.(?:State)?Values\.([\w.]+)")


def build_template_layer(
    values: dict[str, JsonValue], path: str, text: str, state: Mapping[str, Assignment]
) -> Layer:
    """Pair each value with a line that has its key and either its text or an action.

    The line is 0 if there is none, or if several branches of the template could have produced the value.
    """
    lines = text.split("\n")
    attributes = group_items(iter_yaml_attributes(lines, 1, len(lines)), lambda attribute: attribute.key)
    assignments = {}
    for key, steps, value in iter_leaves(values):
        names = ".".join(step for step in steps if isinstance(step, str))
        candidates = [
            attribute
            for attribute in attributes.get(names.rpartition(".")[2], [])
            if _has_path(attribute, names)
        ]
        if key.endswith("].value"):
            candidates = [
                attribute for attribute in candidates if get_leaf_name(key) in lines[attribute.line - 2]
            ]
        first_value = value[0] if isinstance(value, list) and value else value
        if len(candidates) > 1:
            literals = [attribute for attribute in candidates if is_same_scalar(attribute.text, first_value)]
            candidates = literals or [attribute for attribute in candidates if "{{" in attribute.text]
        if len(candidates) != 1:
            assignments[key] = Assignment(path, 0, key, value)
            continue
        references = _STATE_REFERENCE_PATTERN.findall(lines[candidates[0].line - 1])
        inputs = tuple(state[name] for name in references if name in state)
        assignments[key] = Assignment(path, candidates[0].line, key, value, inputs)
    return Layer(values, assignments)


def _has_path(attribute: CodeAttribute, names: str) -> bool:
    path = re.sub(r"\[\d+\]", "", attribute.path)
    return path == names or path.endswith(f".values.{names}")
