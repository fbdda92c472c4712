"""Finds how a commit changes the Kubernetes objects in a file, field by field.

Threat: a repository contains a secret.

Mechanism: only the keys of a Secret are shown, and multi-line values are never shown.
`build_masked_field_change` hides a value whose name suggests a secret. YAML is parsed without aliases.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

import yaml
from pydantic import JsonValue

from interlock.core.clusters.object_diff import TextChange
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.revisions import REVISION_RESOURCES
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.plain_yaml import load_plain_yaml_documents
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.changes.fields import (
    build_masked_field_change,
    build_template_field_changes,
    drop_redundant_name_changes,
)
from interlock.tools.analysis.changes.model import FieldChange
from interlock.tools.analysis.changes.template_diffs import diff_pod_templates

_HUNK_HEADER_PATTERN = compile_linear(r"^@@ -\d{1,9}(?:,\d{1,9})? \+(\d{1,9})(?:,(\d{1,9}))? @@")
_DATA_PATH_PREFIXES = ("data.", "stringData.", "binaryData.")
_LABEL_BY_PATH_PREFIX = {
    "spec.selector.": "selector ",
    "metadata.labels.": "label ",
    "metadata.annotations.": "annotation ",
}


@dataclass(frozen=True)
class ObjectEdit:
    """The changes to one object in a file.

    `template` has the changed pod template fields, with the same paths as in a rollout. `fields` has the
    other changed fields.
    """

    ref: ObjectRef
    fields: tuple[FieldChange, ...] = ()
    template: tuple[FieldChange, ...] = ()
    is_removed: bool = False
    is_added: bool = False


def reverse_apply_patch(patched_text: str, patch: str) -> str | None:
    """Return a file's text from before a unified diff, with LF line endings.

    Return None if the diff does not match `patched_text`.
    """
    lines = (
        [line.removesuffix("\r") for line in patched_text.removesuffix("\n").split("\n")]
        if patched_text
        else []
    )
    original_lines: list[str] = []
    position, in_hunk = 0, False
    for line in patch.split("\n"):
        diff_sign, text = line[:1], line[1:].removesuffix("\r")
        if hunk := _HUNK_HEADER_PATTERN.search(line):
            start = int(hunk[1]) - (hunk[2] != "0")  # an empty range gives the number of the line before it
            if not position <= start <= len(lines):
                return None
            original_lines, position, in_hunk = original_lines + lines[position:start], start, True
        elif in_hunk and diff_sign in (" ", "+", "-"):
            if diff_sign != "-" and lines[position : position + 1] != [text]:
                return None
            position += diff_sign != "-"
            original_lines += [text] if diff_sign != "+" else []
    return "".join(f"{line}\n" for line in (*original_lines, *lines[position:])) if in_hunk else None


def diff_manifest_objects(before: str, after: str) -> list[ObjectEdit]:
    """Return the objects that differ between two manifest texts.

    Return an empty list if either text is not plain YAML.
    """
    try:
        old_objects, new_objects = _parse_manifest_objects(before), _parse_manifest_objects(after)
    except yaml.YAMLError, ValueError, RecursionError:
        return []
    edits = [
        _build_object_edit(ref, old_objects[ref], new_objects[ref])
        for ref in new_objects
        if ref in old_objects and old_objects[ref] != new_objects[ref]
    ]
    edits += [ObjectEdit(ref, is_added=True) for ref in new_objects if ref not in old_objects]
    return edits + [ObjectEdit(ref, is_removed=True) for ref in old_objects if ref not in new_objects]


def has_edited_value(kube_object: KubeObject, field: FieldChange) -> bool:
    """Return whether the object currently has the value that an edit gave the field.

    Return True if that value is hidden.
    """
    if not field.known or (field.new or "").startswith("<secret:"):
        return True
    values_by_path = {
        change.path: change.new
        for change in diff_pod_templates({}, _strip_pod_template_and_status(kube_object.raw))
    }
    return values_by_path.get(field.path) == field.new


def _parse_manifest_objects(text: str) -> dict[ObjectRef, Mapping[str, JsonValue]]:
    documents = (
        KubeObject(document)
        for document in load_plain_yaml_documents(text.encode(errors="replace"))
        if isinstance(document, dict)
    )
    return {
        ObjectRef(kube_object.kind, kube_object.namespace, kube_object.name): kube_object.raw
        for kube_object in documents
        if kube_object.kind and kube_object.name
    }


def _build_object_edit(
    ref: ObjectRef, old: Mapping[str, JsonValue], new: Mapping[str, JsonValue]
) -> ObjectEdit:
    old_template, new_template = (
        JsonView(document).get_child("spec", "template").raw if ref.kind in REVISION_RESOURCES else {}
        for document in (old, new)
    )
    other_changes = drop_redundant_name_changes(
        diff_pod_templates(_strip_pod_template_and_status(old), _strip_pod_template_and_status(new))
    )
    return ObjectEdit(
        ref,
        tuple(_iter_masked_field_changes(ref, other_changes)),
        build_template_field_changes(diff_pod_templates(old_template, new_template), new_template),
    )


def _strip_pod_template_and_status(document: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
    view = JsonView(document)
    spec = {
        key: value
        for key, value in view.get_child("spec").raw.items()
        if key != "template" or view.get_text("kind") not in REVISION_RESOURCES
    }
    other_fields = {key: value for key, value in document.items() if key not in ("spec", "status")}
    return other_fields | ({"spec": spec} if spec else {})


def _iter_masked_field_changes(ref: ObjectRef, changes: list[TextChange]) -> Iterator[FieldChange]:
    for change in changes:
        name = _derive_field_display_name(change.path)
        if ref.kind == "Secret" or "\n" in f"{change.old}{change.new}":
            yield FieldChange(path=change.path, name=name, known=False)
        else:
            yield build_masked_field_change(change.path, name, change.old, change.new)


def _derive_field_display_name(path: str) -> str:
    if path.startswith(_DATA_PATH_PREFIXES):
        return path.partition(".")[2]
    for prefix, label in _LABEL_BY_PATH_PREFIX.items():
        if path.startswith(prefix):
            return label + path.removeprefix(prefix)
    return (
        build_template_field_changes([TextChange(path, "", "")], {})[0].name
        if "ontainers[" in path
        else path.rpartition(".")[2]
    )
