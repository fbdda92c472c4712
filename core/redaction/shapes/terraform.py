"""Shapes of Terraform plan and state JSON: values marked by `sensitive_values`, `before_sensitive` or
`sensitive: true`.

The same value appears in `planned_values`, `prior_state`, `resource_changes`, `variables`
and the attributes of other resources, mostly without its mark. For that reason, every copy in the document is
also redacted.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from interlock.core.redaction.shapes import SecretPath, Shape
from interlock.core.redaction.terraform_code import is_secret_argument

_MARK_AND_VALUE_KEYS = (
    ("sensitive_values", "values"),
    ("before_sensitive", "before"),
    ("after_sensitive", "after"),
)


def find_sensitive_resource_paths(node: Mapping[str, object]) -> Iterator[SecretPath]:
    """Yield the paths of the resource values that are marked sensitive.

    The marks have the same structure as the values.
    """
    for marks_key, values_key in _MARK_AND_VALUE_KEYS:
        if marks_key in node and values_key in node:
            yield from (
                (path, "terraform") for path in _iter_paths_marked_sensitive((values_key,), node[marks_key])
            )


def _iter_paths_marked_sensitive(
    path: tuple[str | int, ...], marks: object
) -> Iterator[tuple[str | int, ...]]:
    """Yield the paths whose mark is true. In JSON read from text, true is the scalar "true"."""
    pending: list[tuple[tuple[str | int, ...], object]] = [(path, marks)]
    while pending:
        current_path, node = pending.pop()
        if node is True or node == "true":
            yield current_path
        elif isinstance(node, Mapping):
            pending.extend(((*current_path, str(key)), child) for key, child in node.items())
        elif isinstance(node, list):
            pending.extend(((*current_path, index), child) for index, child in enumerate(node))


def find_sensitive_output_paths(node: Mapping[str, object]) -> Iterator[SecretPath]:
    """Yield the path of the value of an output or variable that has `sensitive: true`."""
    if node.get("sensitive") in (True, "true"):
        yield from (((key,), "terraform") for key in ("value", "default") if key in node)


def find_sensitive_variable_paths(node: Mapping[str, object]) -> Iterator[SecretPath]:
    """Yield the value paths of the variables that the plan's configuration declares sensitive."""
    values, configuration = node.get("variables"), node.get("configuration")
    root_module = configuration.get("root_module") if isinstance(configuration, Mapping) else None
    declarations = root_module.get("variables") if isinstance(root_module, Mapping) else None
    for name, declaration in (
        declarations.items() if isinstance(declarations, Mapping) and isinstance(values, Mapping) else ()
    ):
        if isinstance(declaration, Mapping) and declaration.get("sensitive") in (True, "true"):
            yield ("variables", str(name), "value"), "terraform"


def find_sensitive_state_attribute_paths(node: Mapping[str, object]) -> Iterator[SecretPath]:
    """Yield the paths in `sensitive_attributes` of a version 4 state, which stores each path as a list of
    steps.
    """
    sensitive_paths = node.get("sensitive_attributes")
    for steps in sensitive_paths if isinstance(sensitive_paths, list) else ():
        path = [
            _parse_attribute_path_step(step)
            for step in (steps if isinstance(steps, list) else [steps])
            if isinstance(step, Mapping)
        ]
        if path:
            yield ("attributes", *path), "terraform"


def _parse_attribute_path_step(step: Mapping[str, object]) -> str | int:
    """Return the key or index of a path step such as `{"type": "get_attr", "value": "x"}`.

    An index is nested one level deeper.
    """
    value = step.get("value")
    value = value.get("value") if isinstance(value, Mapping) else value
    return int(str(value)) if str(value).isdecimal() else str(value)


def find_stored_secret_paths(node: Mapping[str, object]) -> Iterator[SecretPath]:
    """Yield the paths of a resource's secret arguments, in a plan, a state or a `.tf.json` file."""
    resource_type = node.get("type")
    if isinstance(resource_type, str) and "_" in resource_type:
        for key in ("change", "values", "instances", "expressions"):
            yield from _iter_secret_argument_paths(resource_type, (key,), node.get(key))
    resources = node.get("resource")
    if isinstance(resources, Mapping):
        for resource_type, blocks in resources.items():
            yield from _iter_secret_argument_paths(resource_type, ("resource", resource_type), blocks)


def _iter_secret_argument_paths(
    resource_type: str, path: tuple[str | int, ...], body: object
) -> Iterator[SecretPath]:
    pending = [(path, body)]
    while pending:
        current_path, node = pending.pop()
        if isinstance(node, list):
            pending.extend(((*current_path, index), child) for index, child in enumerate(node))
        for name, child in node.items() if isinstance(node, Mapping) else ():
            if name == "constant_value" or not is_secret_argument(resource_type, name):
                pending.append(((*current_path, name), child))
            elif not _is_expression(child):
                yield (*current_path, name), "secret-data"


def _is_expression(value: object) -> bool:
    if isinstance(value, Mapping):
        return "references" in value
    return isinstance(value, str) and value.startswith("${") and value.endswith("}")


_EXAMPLE_PLAN = {
    "a": {"values": {"password": "SECRET-11"}, "sensitive_values": {"password": True}},
    "b": {"text": "copy of SECRET-11"},
}
SHAPES: tuple[Shape, ...] = (
    Shape("terraform-resource", "Terraform JSON output format 1.x", ("_sensitive", "sensitive_values"), find_sensitive_resource_paths, _EXAMPLE_PLAN,
          "SECRET-11"),
    Shape("terraform-output", "Terraform JSON output format 1.x", ('"sensitive',), find_sensitive_output_paths,
          {"o": {"sensitive": True, "value": "SECRET-11"}}, "SECRET-11"),
    Shape("terraform-variable", "Terraform JSON output format 1.x", ('"root_module',), find_sensitive_variable_paths,
          {"variables": {"x": {"value": "SECRET-11"}},
           "configuration": {"root_module": {"variables": {"x": {"sensitive": True}}}}}, "SECRET-11"),
    Shape("terraform-state", "Terraform state version 4", ("sensitive_attributes",), find_sensitive_state_attribute_paths,
          {"attributes": {"x": "SECRET-11"}, "sensitive_attributes": [[{"type": "get_attr", "value": "x"}]]}, "SECRET-11"),
    Shape("stored-secret", "Terraform's JSON formats", ("_secret", "_password", '_wo"'), find_stored_secret_paths,
          {"type": "azurerm_key_vault_secret", "values": {"value": "SECRET-11"}}, "SECRET-11"),
)  # fmt: skip
