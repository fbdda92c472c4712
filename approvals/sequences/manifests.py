"""Reads manifests into the objects that the action `apply` stores. It needs no cluster.

Guarantee: the result holds no comment, no status, no Secret, no recognised secret and no redaction marker.
No error quotes a value of the text.
"""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass

from pydantic import JsonValue, ValidationError, with_config

from interlock.approvals.clusters.edits.arguments import CreateObjectArgs
from interlock.approvals.clusters.field_merge import Document
from interlock.core.clusters.object_diff import Object, normalize_object
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView

MAX_OBJECTS = 100
MAX_OBJECTS_BYTES = 300_000
"""The size of all objects as JSON, which an approver has to read."""
MAX_MANIFEST_BYTES = 3_000_000
"""The size of the text, with its comments, statuses and managed fields."""
_LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration"
# As in SimpleNameGenerator of k8s.io/apiserver.
_SUFFIX_ALPHABET = "bcdfghjklmnpqrstvwxz2456789"
_SUFFIX_LENGTH = 5
_MAX_PREFIX_LENGTH = 58
_SPLIT_HINT = "split the manifest into several requests"


@with_config(strict=False)  # A proposal stores it as a mapping.
@dataclass(frozen=True)
class ObjectName:
    """What a manifest calls an object. `namespace` is '' for a Namespace."""

    group: str
    kind: str
    namespace: str
    name: str

    @classmethod
    def from_object(cls, document: JsonValue | Object) -> ObjectName:
        view = JsonView(document if isinstance(document, Mapping) else {})
        return cls(
            group=view.get_text("apiVersion").rpartition("/")[0],
            kind=view.get_text("kind"),
            namespace=view.get_text("metadata", "namespace"),
            name=view.get_text("metadata", "name"),
        )

    @property
    def is_namespace(self) -> bool:
        return (self.group, self.kind) == ("", "Namespace")

    @property
    def place(self) -> str:
        """The namespace whose readers may see the object. A Namespace counts as itself."""
        return self.name if self.is_namespace else self.namespace

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"


def parse_manifest(text: str) -> list[JsonValue]:
    """Return the documents of a YAML or JSON text, as kubectl reads them. Raises BadInput."""
    import yaml

    from interlock.core.formats.yaml_dialects import iter_stream_documents

    if len(text.encode(errors="replace")) > MAX_MANIFEST_BYTES:
        raise BadInput(f"the manifest has more than {MAX_MANIFEST_BYTES:,} bytes", hint=_SPLIT_HINT)
    text = text.removeprefix("\ufeff")
    with suppress(ValueError, RecursionError):  # YAML refuses some JSON, such as an escaped emoji.
        return [json.loads(text)]
    try:
        return [document for document, _, _ in iter_stream_documents(text, "kubernetes")]
    except yaml.MarkedYAMLError as error:
        place = f" at line {error.problem_mark.line + 1}" if error.problem_mark else ""
        raise BadInput(f"the manifest is no valid YAML{place}: {error.problem}") from None
    except (yaml.YAMLError, UnicodeError) as error:
        raise BadInput(f"the manifest is no valid YAML: {str(error).splitlines()[0]}") from None


def extract_objects(documents: Sequence[JsonValue], default_namespace: str) -> list[Document]:
    """Return what people write of each object, with lists unpacked. Raises BadInput, naming the object."""
    objects: dict[ObjectName, Document] = {}
    for number, document in enumerate(_iter_list_items(documents), start=1):
        if number > MAX_OBJECTS:
            raise BadInput(f"one approval covers at most {MAX_OBJECTS} objects", hint=_SPLIT_HINT)
        content = _extract_content(document, number, default_namespace)
        name = ObjectName.from_object(content)
        _require_storable_object(name, content, number)
        if name in objects:
            raise BadInput(f"the manifest has {name} twice", hint="merge the two into one object")
        objects[name] = content
    if not objects:
        raise BadInput("the manifest has no object", hint="give `manifest`, or --file FILE in a terminal")
    if len(json.dumps([*objects.values()], ensure_ascii=False).encode()) > MAX_OBJECTS_BYTES:
        raise BadInput(
            f"one approval covers at most {MAX_OBJECTS_BYTES:,} bytes of objects", hint=_SPLIT_HINT
        )
    return list(objects.values())


def extract_fields(document: Object) -> Document:
    """Return an object without its identity, as `create-object` and `patch-object` take it."""
    fields = {key: value for key, value in document.items() if key not in ("apiVersion", "kind", "metadata")}
    metadata = JsonView(document).get_child("metadata").raw
    other_metadata = {key: value for key, value in metadata.items() if key not in ("name", "namespace")}
    if other_metadata or not fields:  # Both actions need a field, and a ServiceAccount may have none.
        fields["metadata"] = other_metadata
    return dict(sorted(fields.items()))


def _iter_list_items(documents: Iterable[JsonValue]) -> Iterator[JsonValue]:
    for document in documents:
        if isinstance(document, dict) and str(document.get("kind")).endswith("List"):
            items = document.get("items")
            yield from items if isinstance(items, list) else [document]
        elif document is not None:
            yield document


def _add_generated_name(document: Document) -> Document:
    """Name the object as the server would, so that the name is signed. The request stores it."""
    metadata = JsonView(document).get_child("metadata")
    prefix = metadata.get_text("generateName")
    if metadata.get_value("name") or not prefix:
        return document
    suffix = "".join(secrets.choice(_SUFFIX_ALPHABET) for _ in range(_SUFFIX_LENGTH))
    return document | {"metadata": {**metadata.raw, "name": prefix[:_MAX_PREFIX_LENGTH] + suffix}}


def _extract_content(document: JsonValue, number: int, default_namespace: str) -> Document:
    view = JsonView(_add_generated_name(document) if isinstance(document, dict) else {})
    for path in (("apiVersion",), ("kind",), ("metadata", "name")):
        if not isinstance(view.get_value(*path), str) or not view.get_value(*path):
            raise BadInput(
                f"object {number} of the manifest has no {'.'.join(path)} as text",
                hint="each object needs apiVersion, kind, and metadata.name or metadata.generateName",
            )
    content = normalize_object(view.raw)
    metadata = content["metadata"]
    assert isinstance(metadata, dict)
    annotations = metadata.get("annotations")
    if isinstance(annotations, dict):
        annotations.pop(_LAST_APPLIED_ANNOTATION, None)
        if not annotations:
            del metadata["annotations"]
    namespace = metadata.pop("namespace", None) or default_namespace
    if not ObjectName.from_object(content).is_namespace:
        metadata["namespace"] = namespace
    return content


def _require_storable_object(name: ObjectName, content: Document, number: int) -> None:
    # Until its identity has passed, an object is named by its number: its name may be any text.
    label = f"object {number} of the manifest"
    identity: Document = {
        "cluster": "any",
        "kind": "any",
        "namespace": name.place or "any",
        "name": name.name,
    }
    try:
        CreateObjectArgs.model_validate(
            identity | {"fields": {"type": [content["apiVersion"], name.kind, name.name]}}
        )
        if not name.kind.isalnum():
            raise BadInput(f"{label} has no valid kind", hint="write it as in `kind: Deployment`")
        label = str(name)
        if (name.group, name.kind.lower()) == ("", "secret"):
            raise BadInput(
                f"{name} is never applied, and nothing was stored",
                hint="take it out of the manifest; a person has to set a Secret's values",
            )
        CreateObjectArgs.model_validate(identity | {"fields": extract_fields(content)})
    except ValidationError as error:
        problem = error.errors()[0]
        reason = problem["msg"].removeprefix("Value error, ")
        subject = "" if problem["loc"] in ((), ("fields",)) else f"{problem['loc'][0]}: "
        raise BadInput(f"{label}: {subject}{reason}") from None
    if not name.place:
        raise BadInput(
            f"{name} names no namespace",
            hint="set metadata.namespace, or give the argument `namespace`; of cluster-wide objects, only "
            "a Namespace can be applied",
        )
