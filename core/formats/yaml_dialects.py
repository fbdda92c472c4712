"""Reads YAML as each program does, and records the line of every field.

The programs disagree about unquoted scalars, such as `NO`, `4821e37` or `0o17`, and about merge keys.
Guarantee: a document is plain data of bounded size.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from datetime import datetime
from typing import Literal

import yaml
from pydantic import JsonValue

from interlock.core.formats.plain_yaml import PlainLoader

Dialect = Literal["kubernetes", "helmfile", "ansible", "text"]
"""`kubernetes` is go-yaml 2, as in Helm, kubectl, Argo CD and Flux. `helmfile` is go-yaml 3, as in Kustomize's
resources too. `ansible` is PyYAML. With `text`, every scalar stays as it was typed."""
FieldPath = tuple[str | int, ...]
"""The path to a field, as map keys and list indexes."""
YamlDocument = tuple[JsonValue, dict[FieldPath, int], int]
MAX_YAML_NODES = 200_000
_TOO_LARGE_MESSAGE = f"more than {MAX_YAML_NODES} fields in one document"
_UNQUOTED_TAG = "unquoted"
_MERGE_TAG = "tag:yaml.org,2002:merge"
_TEXT_TAGS = ("tag:yaml.org,2002:str", "tag:yaml.org,2002:value")
_DEFAULT_TAGS: dict[type[yaml.Node], str] = {
    yaml.ScalarNode: PlainLoader.DEFAULT_SCALAR_TAG,
    yaml.SequenceNode: PlainLoader.DEFAULT_SEQUENCE_TAG,
    yaml.MappingNode: PlainLoader.DEFAULT_MAPPING_TAG,
}
_WORDS: dict[str, JsonValue] = {"": None, "~": None, "null": None, "true": True, "false": False}
_OLD_WORDS: dict[str, JsonValue] = {"y": True, "yes": True, "on": True, "n": False, "no": False, "off": False}
_INTEGER_PATTERN = re.compile(
    r"[-+]?(?:0[xX][0-9a-fA-F]{1,16}|0[bB][01]{1,64}|0[oO]?[0-7]{1,24}|0|[1-9][0-9]{0,19})"
)
_FLOAT_PATTERN = re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?")
_TIME_PATTERN = re.compile(
    r"(\d{4})-(\d\d?)-(\d\d?)(?:(?P<separator>[Tt ])(\d\d?):(\d\d?):(\d\d?)(?P<fraction>\.\d{1,9})?(?P<zone>Z|[-+]\d\d:\d\d)?)?"
)
_MAX_PLAIN_FLOAT = 1e21
"""Go's JSON has no exponent for a smaller whole number, so Kubernetes reads an integer from then on."""


class _CountingLoader(PlainLoader):
    """Stops before a document fills the memory. Keys count as nodes here."""

    node_count = 0

    def descend_resolver(self, current_node: yaml.Node | None, current_index: object) -> None:
        self.node_count += 1
        if self.node_count > 2 * MAX_YAML_NODES:
            raise yaml.YAMLError(_TOO_LARGE_MESSAGE)
        super().descend_resolver(current_node, current_index)


class _GoLoader(_CountingLoader):
    """Leaves the type of each unquoted scalar open."""

    def resolve(self, kind: type[yaml.Node], value: object, implicit: tuple[bool, bool] | bool) -> str:
        if kind is yaml.ScalarNode and isinstance(implicit, tuple) and implicit[0]:
            return _MERGE_TAG if value == "<<" else _UNQUOTED_TAG
        return _DEFAULT_TAGS[kind]


def iter_stream_documents(text: str, dialect: Dialect) -> Iterator[YamlDocument]:
    """Yield each document with the lines of its fields and its last line. Raises yaml.YAMLError."""
    loader_class = _CountingLoader if dialect == "ansible" else _GoLoader
    loader = loader_class(_number_repeated_anchors(text))
    try:
        while loader.check_node() and (node := loader.get_node()) is not None:
            reader = _DocumentReader(loader, dialect)
            yield reader.convert_node(node, ()), reader.field_lines, node.end_mark.line + 1
            loader.node_count = 0
    except (RecursionError, ValueError) as error:
        reason = (
            "it is nested too deeply" if isinstance(error, RecursionError) else "a value does not fit its tag"
        )
        raise yaml.YAMLError(reason) from None
    finally:
        loader.dispose()


class _DocumentReader:
    def __init__(self, loader: yaml.SafeLoader, dialect: Dialect) -> None:
        self.field_lines: dict[FieldPath, int] = {}
        self._loader = loader
        self._dialect = dialect
        self._remaining_nodes = MAX_YAML_NODES

    def convert_node(self, node: yaml.Node, path: FieldPath) -> JsonValue:
        self._remaining_nodes -= 1
        if self._remaining_nodes < 0:
            raise yaml.YAMLError(_TOO_LARGE_MESSAGE)
        self.field_lines.setdefault(path, node.start_mark.line + 1)
        if isinstance(node, yaml.SequenceNode):
            return [self.convert_node(child, (*path, index)) for index, child in enumerate(node.value)]
        if not isinstance(node, yaml.MappingNode):
            return self._convert_scalar(node)
        entries = {self._convert_key(key): (key, value) for key, value in self._list_entries(node)}
        mapping: dict[str, JsonValue] = {}
        for name, (key_node, value_node) in entries.items():
            self.field_lines[(*path, name)] = key_node.start_mark.line + 1
            mapping[name] = self.convert_node(value_node, (*path, name))
        return mapping

    def _list_entries(self, node: yaml.Node) -> list[tuple[yaml.Node, yaml.Node]]:
        """Resolve `<<`; a later entry wins. In go-yaml 2 a merge overrides even the keys written above it."""
        if not isinstance(node, yaml.MappingNode):
            raise yaml.YAMLError(f"line {node.start_mark.line + 1}: only mappings can be merged")
        own_entries: list[tuple[yaml.Node, yaml.Node]] = []
        merged_entries = own_entries if self._dialect == "kubernetes" else []
        for key, value in node.value:
            if key.tag != _MERGE_TAG:
                own_entries.append((key, value))
                continue
            for source in reversed(value.value) if isinstance(value, yaml.SequenceNode) else [value]:
                merged_entries.extend(self._list_entries(source))
        return own_entries if merged_entries is own_entries else merged_entries + own_entries

    def _convert_key(self, node: yaml.Node) -> str:
        if not isinstance(node.value, str):
            raise yaml.YAMLError(f"line {node.start_mark.line + 1}: a key that is no text")
        if self._dialect != "kubernetes" or node.tag != _UNQUOTED_TAG:
            return node.value
        key = self._convert_scalar(node)
        return str(key).lower() if isinstance(key, int | float) else node.value

    def _convert_scalar(self, node: yaml.Node) -> JsonValue:
        text = str(node.value)
        if node.tag in _TEXT_TAGS or self._dialect == "text":
            return text
        if node.tag == _UNQUOTED_TAG and self._dialect == "helmfile" and (time := _format_go_time(text)):
            return time
        if node.tag == _UNQUOTED_TAG:
            return _resolve_go_scalar(text, is_kubernetes=self._dialect == "kubernetes")
        if node.tag.startswith("!") and self._dialect != "ansible":  # Go ignores a tag that it does not know
            return text
        value = self._loader.construct_object(node)
        return value if value is None or isinstance(value, str | int | float | bool) else text


def _resolve_go_scalar(text: str, *, is_kubernetes: bool) -> JsonValue:
    word = text.lower()
    if word in _WORDS or (is_kubernetes and word in _OLD_WORDS):
        is_usual_case = text in (word, word.title(), word.upper())
        return (_WORDS | _OLD_WORDS)[word] if is_usual_case else text
    if text[0] not in "+-.0123456789":
        return text
    digits = text if text[0] == "." else text.replace("_", "")
    if _INTEGER_PATTERN.fullmatch(digits):
        integer = int(re.sub(r"^([-+]?)0(?=[0-7])", r"\g<1>0o", digits), 0)
        if -(2**63) <= integer < 2**64:
            return integer
    if not _FLOAT_PATTERN.fullmatch(digits) or math.isinf(number := float(digits)):
        return text
    becomes_integer = is_kubernetes and number.is_integer() and abs(number) < _MAX_PLAIN_FLOAT
    return int(number) if becomes_integer else number


def _format_go_time(text: str) -> str:
    """Return a date or time as go-yaml 3 writes it out again, or '' for any other text."""
    match = _TIME_PATTERN.fullmatch(text)
    if match is None or bool(match["zone"]) != (match["separator"] in ("T", "t")):
        return ""
    year, month, day, hour, minute, second = (int(match[index] or 0) for index in (1, 2, 3, 5, 6, 7))
    try:
        moment = datetime(year, month, day, hour, minute, second)  # noqa: DTZ001 - the zone stays text
    except ValueError:
        return ""
    fraction = (match["fraction"] or "").rstrip("0").rstrip(".")
    return moment.isoformat() + fraction + (match["zone"] or "Z").replace("+00:00", "Z")


def _number_repeated_anchors(text: str) -> str:
    """Give each anchor its own name. YAML and Helm let a name be defined again, and PyYAML does not."""
    names = re.findall(r"&(?<=\s&)[\w-]+", text)
    if len(set(names)) == len(names):
        return text
    definition_lines: dict[str, int] = {}
    pieces = []
    position = 0
    for token in yaml.scan(text, PlainLoader):
        assert token.end_mark
        if isinstance(token, yaml.AnchorToken):
            definition_lines[token.value] = token.end_mark.line + 1
        if isinstance(token, yaml.AnchorToken | yaml.AliasToken):
            pieces += [text[position : token.end_mark.index], f"-{definition_lines.get(token.value, 0)}"]
            position = token.end_mark.index
    return "".join([*pieces, text[position:]])
