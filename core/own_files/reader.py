"""The one reader of Interlock's own YAML files.

Threat: YAML keeps only the last value of a repeated key, so a pasted example removes a freeze. It also reads
`0123` as 83, `no` as false and `{job}` as a mapping.

Mechanism: the reader walks the file's nodes beside its model. It refuses a repeated key. It reports an ambiguous
value with its line, and keeps its text wherever the model takes text.

Guarantee: a file without these mistakes is read as plain YAML. An ambiguous value makes no valid file invalid.
A message quotes no value, because it may be a secret.

An ambiguous value in `target.require` has YAML's value. In `target.refuse` and `outcome`, both its text and
YAML's value match. A limit without a value is the same as `null`.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from functools import cached_property
from typing import TYPE_CHECKING

import yaml

from interlock.core.formats.documents import BoundedLoader, parse_yaml
from interlock.core.own_files.file_format import FileFormat, KeyPath, format_key_path, matches_path
from interlock.core.own_files.mistakes import RepeatedKey, add_to_collected_mistakes, report_mistakes

if TYPE_CHECKING:
    from pydantic import BaseModel

_MAPPING_TAG = "tag:yaml.org,2002:map"
_LIST_TAG = "tag:yaml.org,2002:seq"
_MERGE_TAG = "tag:yaml.org,2002:merge"
_VALUE_KEY_TAG = "tag:yaml.org,2002:value"
_OCTAL_OR_BASE_60_PATTERN = re.compile(r"[-+]?0[\d_]+$|.*:")
_TYPES_WITHOUT_TEXT = (bool, int, float, date, datetime, timedelta, type(None))
_UNTYPED_FORMAT = FileFormat()


@dataclass(frozen=True)
class OwnDocument:
    """`value` is what applies. `plain_value` is YAML's own reading, which the digest of a policy bundle covers."""

    value: object
    plain_value: object


class _TextLoader(BoundedLoader):
    """Reads every scalar as text."""


_TextLoader.yaml_implicit_resolvers = {}
_TextLoader.yaml_constructors = {}


def parse_own_yaml(text: str, file_name: str, file_format: FileFormat = _UNTYPED_FORMAT) -> OwnDocument:
    """Parse a file, and pass its mistakes to `report_mistakes`.

    Raises BadInput if the text is not YAML, and RepeatedKey if a mapping has a key twice.
    """
    loader_class = _TextLoader if file_format.is_all_text else BoundedLoader
    plain_value = parse_yaml(text, file_name, loader_class)
    if not isinstance(plain_value, dict | list):
        return OwnDocument(plain_value, plain_value)
    reading = _Reading(text, loader_class(text), file_format, plain_value)
    value = reading.build_document()
    if reading.repeated_keys:
        messages = [f"{file_name}: {message}" for message in reading.repeated_keys.values()]
        add_to_collected_mistakes(messages)
        raise RepeatedKey("\n".join(messages))
    report_mistakes(f"{file_name}: {mistake}" for mistake in reading.mistakes.values())
    return OwnDocument(value, plain_value)


class _Reading:
    """Builds the value of one file, and notes its mistakes."""

    def __init__(
        self, text: str, loader: BoundedLoader, file_format: FileFormat, plain_value: object
    ) -> None:
        self._text = text
        self._loader = loader
        self._format = file_format
        self._plain_value = plain_value
        self.mistakes: dict[yaml.Node, str] = {}
        self.repeated_keys: dict[yaml.Node, str] = {}

    def build_document(self) -> object:
        root = self._loader.get_single_node()
        assert root is not None
        value = self._build_value(root, ())
        if not self.mistakes or self._model is None or value == self._plain_value:
            return self._plain_value
        from interlock.core.own_files.valid_changes import select_valid_changes

        return select_valid_changes(self._model, self._plain_value, value)

    @cached_property
    def _model(self) -> type[BaseModel] | None:
        if self._format.load_model is None or not isinstance(self._plain_value, dict):
            return None
        return self._format.load_model(self._plain_value)

    def _list_types(self, path: KeyPath) -> list[object]:
        if self._model is None:
            return []
        from interlock.core.own_files.model_paths import list_types

        return list_types(self._model, path)

    def _build_value(self, node: yaml.Node, path: KeyPath) -> object:
        if isinstance(node, yaml.MappingNode) and node.tag == _MAPPING_TAG:
            placeholder = _find_bare_placeholder(node, self._text)
            if placeholder and _takes_text(self._list_types(path)):
                self._note_value(node, path, "is ambiguous; put it in quotes")
                return placeholder
            return self._build_mapping(node, path)
        if isinstance(node, yaml.SequenceNode) and node.tag == _LIST_TAG:
            return self._build_list(node, path)
        value = self._loader.construct_object(node, deep=True)
        if isinstance(node, yaml.ScalarNode) and not node.style:
            return self._judge_scalar(node, path, value)
        return value

    def _build_list(self, node: yaml.SequenceNode, path: KeyPath) -> list[object]:
        values = [self._build_value(child, (*path, index)) for index, child in enumerate(node.value)]
        if matches_path(path, *self._format.refused_values):
            scalars = [child for child in node.value if isinstance(child, yaml.ScalarNode)]
            values += [scalar.value for scalar in scalars if scalar in self.mistakes]
        return values

    def _build_mapping(self, node: yaml.MappingNode, path: KeyPath) -> dict[object, object]:
        inherited_values: dict[object, object] = {}
        own_values: dict[object, object] = {}
        key_nodes: dict[object, yaml.Node] = {}
        for key_node, value_node in node.value:
            is_special = key_node.tag in (_MERGE_TAG, _VALUE_KEY_TAG)
            key = key_node.value if is_special else self._loader.construct_object(key_node, deep=True)
            key_path = (*path, key)
            if key in key_nodes:
                self._note_repeated_key(key_nodes[key], key_node, key_path)
            key_nodes[key] = key_node
            if key_node.tag == _MERGE_TAG:
                for parent in _iter_merged_nodes(value_node):
                    inherited_values |= self._build_mapping(parent, path)
            else:
                own_values[key] = self._build_value(value_node, key_path)
        return inherited_values | own_values

    def _judge_scalar(self, node: yaml.ScalarNode, path: KeyPath, value: object) -> object:
        if value is None and not node.value and matches_path(path, *self._format.optional_limits):
            self._note_value(node, path, "has no value; write one, or remove the key")
        if _is_clearly_written(node.value, value) or self._restores_text(path, value, node.value):
            return value
        types = self._list_types(path)
        if _takes_text(types):
            self._note_value(
                node, path, "is ambiguous; put text in quotes, or write true, false or a plain number"
            )
            is_condition = matches_path(
                path[:-1], *self._format.required_values, *self._format.refused_values
            )
            return value if is_condition else node.value
        is_misread_number = isinstance(value, bool) or _OCTAL_OR_BASE_60_PATTERN.match(node.value)
        if is_misread_number and (int in types or float in types):
            self._note_value(node, path, "is ambiguous; write a decimal number without a leading zero")
        return value

    def _restores_text(self, path: KeyPath, value: object, text: str) -> bool:
        from interlock.core.own_files.model_paths import convert_value

        return self._model is not None and convert_value(self._model, path, value) == text

    def _note_value(self, node: yaml.Node, path: KeyPath, problem: str) -> None:
        self.mistakes[node] = f"line {node.start_mark.line + 1}: {format_key_path(path)} {problem}"

    def _note_repeated_key(self, earlier_node: yaml.Node, node: yaml.Node, path: KeyPath) -> None:
        lines = f"lines {earlier_node.start_mark.line + 1} and {node.start_mark.line + 1}"
        self.repeated_keys[node] = f"{lines}: {format_key_path(path)} is repeated; write the key once"


def _iter_merged_nodes(node: yaml.Node) -> Iterator[yaml.MappingNode]:
    """Yield the mappings after `<<`, the one that takes precedence last."""
    if isinstance(node, yaml.MappingNode):
        yield node
    else:
        yield from reversed(node.value)


def _find_bare_placeholder(node: yaml.MappingNode, text: str) -> str:
    """Return the text of a mapping that is one word in braces, or ''."""
    if not node.flow_style or len(node.value) != 1:
        return ""
    mapping_text = text[node.start_mark.index : node.end_mark.index]
    key_node, _ = node.value[0]
    return mapping_text if mapping_text[1:-1].strip() == key_node.value else ""


def _is_clearly_written(text: str, value: object) -> bool:
    """Return whether an unquoted scalar is text, null, or spelled as in JSON."""
    if value is None or isinstance(value, str):
        return True
    return isinstance(value, bool | int | float) and json.dumps(value) == text.lower()


def _takes_text(types: list[object]) -> bool:
    scalar_types = [option for option in types if type(option) is type]  # neither a model nor `list[str]`
    return any(option not in _TYPES_WITHOUT_TEXT for option in scalar_types)
