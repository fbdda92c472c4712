"""Flattens documents into dotted keys, and records the line that sets each key."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

import yaml
from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.documents import describe_yaml_error
from interlock.core.formats.file_tree import Files
from interlock.core.formats.json_view import format_list_steps
from interlock.core.formats.placeholders import is_known
from interlock.core.formats.text_file import decode_text
from interlock.core.formats.yaml_dialects import Dialect, FieldPath
from interlock.tools.iac.rendering.basis.manifests import Manifest, parse_yaml_documents
from interlock.tools.iac.rendering.basis.model import Assignment, Setting


@dataclass(frozen=True)
class Layer:
    """Values from one place, and the assignment of each of their dotted keys."""

    values: dict[str, JsonValue]
    assignments: Mapping[str, Assignment]


def iter_leaves(
    value: JsonValue, key: str = "", path: FieldPath = ()
) -> Iterator[tuple[str, FieldPath, JsonValue]]:
    """Yield the dotted key, path and value of each leaf. A list of scalars is one leaf.

    List entries with distinct names are keyed by name, as in `env[LOG_LEVEL].value`, so their order is no
    difference.
    """
    if isinstance(value, dict) and value:
        for name, child in value.items():
            yield from iter_leaves(child, f"{key}.{name}" if key else name, (*path, name))
    elif isinstance(value, list) and any(isinstance(entry, dict) for entry in value):
        for index, step in enumerate(format_list_steps(value)):
            yield from iter_leaves(value[index], key + step, (*path, index))
    elif key:
        yield key, path, value


def build_layer(values: Mapping[str, JsonValue], file: str, find_line: Callable[[FieldPath], int]) -> Layer:
    leaves = iter_leaves(dict(values))
    return Layer(
        dict(values), {key: Assignment(file, find_line(path), key, value) for key, path, value in leaves}
    )


def decode_file(files: Files, path: str) -> str:
    """Return a file's text. Raises BadInput if it is missing or is not text."""
    if path not in files:
        raise BadInput(f"{path} is not among the readable files")
    return decode_text(files[path], path).replace("\r\n", "\n") if files[path].strip() else ""


def parse_documents(path: str, text: str, dialect: Dialect = "kubernetes") -> list[Manifest]:
    """Parse the mappings of a YAML text. Raises BadInput if it is invalid."""
    try:
        return parse_yaml_documents(path, text, dialect)
    except yaml.YAMLError as error:
        raise BadInput(f"{path} cannot be read: {describe_yaml_error(error)}") from None


def parse_first_document(path: str, text: str, dialect: Dialect = "kubernetes") -> Manifest:
    return next(iter(parse_documents(path, text, dialect)), Manifest(path, {}))


def read_yaml_layer(files: Files, path: str) -> Layer:
    document = parse_first_document(path, decode_file(files, path))
    return build_layer(document.document, path, document.find_field_line)


def list_layered_settings(
    subject: str, values: dict[str, JsonValue], layers: Sequence[Layer]
) -> list[Setting]:
    """Return the leaves of computed values, each with its assignments in the layers, lowest first.

    If the last assignment disagrees with the value, the value stands and its lines are unknown.
    """
    assignments_by_key: dict[str, list[Assignment]] = {}
    for layer in layers:
        for key, assignment in layer.assignments.items():
            assignments_by_key.setdefault(key, []).append(assignment)
    settings = []
    for key, _, value in iter_leaves(values):
        assignments = assignments_by_key.get(key, [])
        is_explained = assignments and (is_same_scalar(assignments[-1].value, value) or not is_known(value))
        settings.append(Setting(subject, key, value, tuple(assignments) if is_explained else ()))
    return settings


def get_leaf_name(key: str) -> str:
    """Return the name that people use for a key: `LOG_LEVEL` for `env[LOG_LEVEL].value`."""
    return re.split(r"[.\[]", key.removesuffix("].value"))[-1]


def is_same_scalar(first: JsonValue, second: JsonValue) -> bool:
    """Compare values whose type a template may have changed."""
    return first == second or str(first).lower() == str(second).lower()
