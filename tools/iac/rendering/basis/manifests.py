"""Parses manifests and records the line of every field, so that a value can be cited.

Documents that are not Kubernetes objects are skipped. Text that cannot be parsed is reported in a note.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace

import yaml
from pydantic import JsonValue

from interlock.core.formats.documents import describe_yaml_error
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.yaml_dialects import Dialect, FieldPath
from interlock.tools.iac.rendering.basis.definition_schemas import SCHEMA_KEY, shorten_parsed_schemas
from interlock.tools.iac.rendering.basis.yaml_documents import iter_yaml_documents

DEFINITION_KIND = "CustomResourceDefinition"
_MAX_FIELDS = 400_000
"""Each field costs about half a kilobyte in the end."""


@dataclass(frozen=True)
class Manifest:
    """A Kubernetes object as the code declares it.

    `field_lines` gives the line of each field in the file `path`. `end_line` is the object's last line. If
    `document` comes from files with secrets, only the document that `render_redacted` gives may be shown.
    `secret_digests` stand for the hidden values of a fetched Secret, by key. Helm never deletes an object that
    `is_install_only`.
    """

    path: str
    document: Mapping[str, JsonValue]
    field_lines: Mapping[FieldPath, int] = field(repr=False, default_factory=dict)
    end_line: int = 0
    note: str = ""
    rendered_by: str = ""
    render_redacted: Callable[[], Mapping[str, JsonValue]] | None = field(default=None, repr=False)
    secret_digests: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    is_install_only: bool = False

    def find_field_line(self, field_path: FieldPath) -> int:
        """Return the line number of a field, or of its nearest parent if the field is not in the file."""
        while field_path and field_path not in self.field_lines:
            field_path = field_path[:-1]
        return self.field_lines.get(field_path, 1)

    def get_string(self, *keys: str) -> str:
        return JsonView(self.document).get_string(*keys)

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


def parse_manifests(path: str, text: str, *, keeps_definitions: bool = True) -> tuple[list[Manifest], str]:
    """Parse the Kubernetes objects in a file's text.

    Also return a note about a parse error, or '' if there was none. Without `keeps_definitions`, the schemas of
    CustomResourceDefinitions become digests.
    """
    manifests: list[Manifest] = []
    field_count = 0
    try:
        for document, field_lines, end_line in iter_yaml_documents(text, "kubernetes"):
            for manifest in _iter_document_manifests(path, document, field_lines, end_line):
                is_shortened = manifest.kind == DEFINITION_KIND and not keeps_definitions
                manifests.append(_shorten_definition(manifest) if is_shortened else manifest)
                field_count += len(manifests[-1].field_lines)
            if field_count > _MAX_FIELDS:
                raise yaml.YAMLError(f"its objects have more than {_MAX_FIELDS:,} fields")
    except yaml.YAMLError as error:
        return manifests, f"{path}: not read from here on: {describe_yaml_error(error)}"
    return manifests, ""


def parse_yaml_documents(path: str, text: str, dialect: Dialect) -> list[Manifest]:
    """Parse every mapping of a text with its lines, whether or not it is a Kubernetes object.

    Raises yaml.YAMLError if the text is invalid.
    """
    documents = iter_yaml_documents(text, dialect)
    return [
        Manifest(path, document, lines, end)
        for document, lines, end in documents
        if isinstance(document, dict)
    ]


def parse_yaml_mapping(text: str) -> dict[str, JsonValue]:
    """Parse a text that holds one YAML mapping, with the same rules as for a manifest.

    An empty text gives an empty dict. Raises yaml.YAMLError if the text is not such a mapping.
    """
    documents = [
        document for document, _, _ in iter_yaml_documents(text, "kubernetes") if document is not None
    ]
    mapping = documents[0] if documents else {}
    if len(documents) > 1 or not isinstance(mapping, dict):
        raise yaml.YAMLError("it is not one mapping")
    return mapping


def _shorten_definition(definition: Manifest) -> Manifest:
    field_lines = {path: line for path, line in definition.field_lines.items() if SCHEMA_KEY not in path}
    return replace(definition, document=shorten_parsed_schemas(definition.document), field_lines=field_lines)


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
