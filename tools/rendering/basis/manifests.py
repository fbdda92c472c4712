"""Parses manifests and records the line of every field, so that a difference can be cited.

Guarantees: A document is plain data of bounded size, because YAML aliases are expanded only up to a limit.
Documents that are not Kubernetes objects are skipped. Text that cannot be parsed is reported in a note.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from pydantic import JsonValue

if TYPE_CHECKING:
    import yaml

FieldPath = tuple[str | int, ...]
"""The path to a field, as map keys and list indexes."""
MAX_YAML_NODES = 200_000
_YAML_MERGE_TAG = "tag:yaml.org,2002:merge"
_YAML_VALUE_TAG = "tag:yaml.org,2002:value"
_YAML_NUMBER_TAGS = ("tag:yaml.org,2002:int", "tag:yaml.org,2002:float")


@dataclass(frozen=True)
class Manifest:
    """A Kubernetes object as the code declares it.

    `field_lines` gives the line of each field in the file `path`. `end_line` is the object's last line.
    """

    path: str
    document: Mapping[str, JsonValue]
    field_lines: Mapping[FieldPath, int] = field(repr=False, default_factory=dict)
    end_line: int = 0
    note: str = ""
    rendered_by: str = ""

    def find_field_line(self, field_path: FieldPath) -> int:
        """Return the line number of a field, or of its nearest parent if the field is not in the file."""
        while field_path and field_path not in self.field_lines:
            field_path = field_path[:-1]
        return self.field_lines.get(field_path, 1)

    def get_string(self, *keys: str) -> str:
        """Return the string at the path `keys`, or '' if there is none."""
        current_value: JsonValue = dict(self.document)
        for key in keys:
            current_value = current_value.get(key) if isinstance(current_value, dict) else None
        return current_value if isinstance(current_value, str) else ""

    @property
    def kind(self) -> str:
        return self.get_string("kind")

    @property
    def name(self) -> str:
        return self.get_string("metadata", "name")

    @property
    def namespace(self) -> str:
        """The namespace that the manifest sets, or ''."""
        return self.get_string("metadata", "namespace")

    @property
    def api_group(self) -> str:
        return self.get_string("apiVersion").rpartition("/")[0]


def parse_manifests(path: str, text: str) -> tuple[list[Manifest], str]:
    """Parse the Kubernetes objects in a file's text.

    Also return a note about a parse error, or '' if there was none.
    """
    import yaml

    from interlock.core.formats.plain_yaml import PlainLoader

    manifests: list[Manifest] = []
    loader = PlainLoader(text)
    try:
        while loader.check_node() and (node := loader.get_node()) is not None:
            reader = _ManifestReader(loader)
            document = reader.convert_yaml_node(node, ())
            manifests += _iter_document_manifests(path, document, reader.field_lines, node.end_mark.line + 1)
    except (yaml.YAMLError, RecursionError, _NotPlain) as error:
        return manifests, f"{path}: not read from here on: {_describe_yaml_error(error)}"
    finally:
        loader.dispose()
    return manifests, ""


def parse_yaml_documents(path: str, text: str) -> list[Manifest]:
    """Parse every mapping of a text with its lines, whether or not it is a Kubernetes object.

    Raises yaml.YAMLError if the text is invalid.
    """
    import yaml

    from interlock.core.formats.plain_yaml import PlainLoader

    documents: list[Manifest] = []
    loader = PlainLoader(text)
    try:
        while loader.check_node() and (node := loader.get_node()) is not None:
            reader = _ManifestReader(loader)
            if isinstance(document := reader.convert_yaml_node(node, ()), dict):
                documents.append(Manifest(path, document, reader.field_lines, node.end_mark.line + 1))
    except _NotPlain as error:
        raise yaml.YAMLError(str(error)) from None
    finally:
        loader.dispose()
    return documents


def parse_yaml_mapping(text: str) -> dict[str, JsonValue]:
    """Parse a text that holds one YAML mapping, with the same rules as for a manifest.

    An empty text gives an empty dict. Raises yaml.YAMLError if the text is not such a mapping.
    """
    import yaml

    from interlock.core.formats.plain_yaml import PlainLoader

    loader = PlainLoader(text)
    try:
        node = loader.get_single_node()
        document = None if node is None else _ManifestReader(loader).convert_yaml_node(node, ())
    except _NotPlain as error:
        raise yaml.YAMLError(str(error)) from None
    finally:
        loader.dispose()
    if not isinstance(document, dict | None):
        raise yaml.YAMLError("it is no mapping")
    return document or {}


class _NotPlain(Exception):
    """Raised for YAML data that a Kubernetes object cannot contain."""


class _ManifestReader:
    """Converts the YAML nodes of one document to plain data and records their line numbers."""

    def __init__(self, loader: yaml.SafeLoader) -> None:
        self.field_lines: dict[FieldPath, int] = {}
        self._loader = loader
        self._remaining_nodes = MAX_YAML_NODES

    def convert_yaml_node(self, node: yaml.Node, field_path: FieldPath) -> JsonValue:
        import yaml

        self._remaining_nodes -= 1
        if self._remaining_nodes < 0:
            raise _NotPlain(f"more than {MAX_YAML_NODES} fields in one document")
        self.field_lines.setdefault(field_path, node.start_mark.line + 1)
        if isinstance(node, yaml.MappingNode):
            return self._convert_mapping_node(node, field_path)
        if isinstance(node, yaml.SequenceNode):
            return [
                self.convert_yaml_node(child_node, (*field_path, index))
                for index, child_node in enumerate(node.value)
            ]
        return self._convert_scalar_node(node)

    def _convert_mapping_node(self, node: yaml.MappingNode, field_path: FieldPath) -> JsonValue:
        if any(key.tag == _YAML_MERGE_TAG for key, _ in node.value):
            self._loader.flatten_mapping(node)
        mapping: dict[str, JsonValue] = {}
        for key_node, value_node in node.value:
            if not isinstance(key_node.value, str):
                raise _NotPlain(f"line {key_node.start_mark.line + 1}: a key that is no text")
            key = key_node.value
            self.field_lines[(*field_path, key)] = key_node.start_mark.line + 1
            mapping[key] = self.convert_yaml_node(value_node, (*field_path, key))
        return mapping

    def _convert_scalar_node(self, node: yaml.Node) -> JsonValue:
        # YAML 1.1 reads `1:30` as a number, but Kubernetes reads it as a string. A lone `=` has its own YAML
        # type.
        if node.tag == _YAML_VALUE_TAG or (node.tag in _YAML_NUMBER_TAGS and ":" in node.value):
            return str(node.value)
        value = self._loader.construct_object(node)
        return value if value is None or isinstance(value, str | int | float | bool) else str(node.value)


def _iter_document_manifests(
    path: str, document: JsonValue, field_lines: dict[FieldPath, int], end_line: int
) -> Iterator[Manifest]:
    if (
        not isinstance(document, dict)
        or not isinstance(document.get("kind"), str)
        or "apiVersion" not in document
    ):
        return
    items = document.get("items")
    if str(document["kind"]).endswith("List") and isinstance(items, list):
        for index, item in enumerate(items):
            item_lines = {
                field_path[2:]: line
                for field_path, line in field_lines.items()
                if field_path[:2] == ("items", index)
            }
            yield from _iter_document_manifests(path, item, item_lines, end_line)
    elif isinstance(document.get("metadata"), dict):
        yield Manifest(path, document, field_lines, end_line)


def _describe_yaml_error(error: Exception) -> str:
    mark = getattr(error, "problem_mark", None)
    message = getattr(error, "problem", None) or str(error) or "nested too deep"
    return f"line {mark.line + 1}: {message}" if mark else message
