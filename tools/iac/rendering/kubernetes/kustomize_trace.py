"""Traces the fields of Kustomize's output to the resources, patches and transformers that set them.

Kustomize computes the value. A line is named as the winner only if it agrees with that value.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from textwrap import indent

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, join_repository_path
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.yaml_dialects import FieldPath
from interlock.core.text.linear_regex import compile_user_pattern
from interlock.tools.iac.rendering.basis.layers import (
    decode_file,
    is_same_scalar,
    iter_leaves,
    parse_documents,
    parse_first_document,
)
from interlock.tools.iac.rendering.basis.manifests import Manifest
from interlock.tools.iac.rendering.basis.model import Assignment
from interlock.tools.iac.rendering.kubernetes.kustomizations import find_kustomization_file

_Locate = Callable[[FieldPath], tuple[str, int]]
_INDEX_PATTERN = re.compile(r"\[[^\[\]]*\]")


@dataclass(frozen=True)
class _Candidate:
    """An assignment to the objects with this kind and name. Empty fields match all objects.

    An `image` assignment sets a part of the images with that name.
    """

    kind: str
    name: str
    assignment: Assignment
    image: str = ""


class KustomizeTrace:
    """All assignments of a kustomization, in the order in which Kustomize applies them."""

    def __init__(
        self, files: Files, folder: str, top_fields: dict[str, JsonValue], top_lines: Mapping[str, Assignment]
    ) -> None:
        self._files = files
        self._candidates: dict[str, list[_Candidate]] = {}
        self._candidates_by_field: dict[tuple[str, str], list[_Candidate]] = {}
        self._source_names: dict[tuple[str, str], str] = {}
        self._resource_names: dict[str, set[str]] = {}
        self._visited_folders: set[str] = set()
        places = {
            path: (top_lines[key].path, top_lines[key].line)
            for key, path, _ in iter_leaves(top_fields)
            if key in top_lines
        }
        self._add_kustomization(folder, JsonView(top_fields), lambda path: places.get(path, ("", 0)))

    def find_assignments(self, manifest: Manifest, key: str, value: JsonValue) -> tuple[Assignment, ...]:
        kind = manifest.kind
        name = manifest.name
        source_name = self._find_source_name(kind, name)
        candidates = [
            candidate
            for candidate in self._list_candidates(kind, key)
            if _matches_key(candidate, key, value)
            and (
                candidate.name in ("", name, source_name)
                or _matches_name_pattern(candidate.name, source_name)
            )
        ]
        while candidates and not _explains_value(candidates[-1], value):
            candidates.pop()
        if not candidates or not candidates[-1].assignment.path:
            return ()
        return tuple(candidate.assignment for candidate in candidates if candidate.assignment.path)

    def _find_source_name(self, kind: str, name: str) -> str:
        """Return the name of an object before an overlay added a prefix or a suffix."""
        source_names = self._resource_names.get(kind, set())
        if name in source_names:
            return name
        if (kind, name) not in self._source_names:
            parts = sorted(other for other in source_names if _is_part_of(other, name))
            self._source_names[kind, name] = max(parts, key=len, default=name)
        return self._source_names[kind, name]

    def _list_candidates(self, kind: str, key: str) -> list[_Candidate]:
        """Return the assignments to objects of a kind that can match a key."""
        if (kind, key) not in self._candidates_by_field:
            self._candidates_by_field[kind, key] = [
                candidate
                for candidate in self._candidates.get(_get_last_name(key), [])
                if candidate.kind in ("", kind)
                and (candidate.assignment.key == key or candidate.image or "[]" in candidate.assignment.key)
            ]
        return self._candidates_by_field[kind, key]

    def _add_kustomization(self, folder: str, fields: JsonView, locate: _Locate) -> None:
        for section in ("bases", "resources"):
            for name in fields.get_string_list(section):
                self._add_resource(join_repository_path(folder, name))
        for index, generator in enumerate(fields.get_children("configMapGenerator")):
            self._add_generator(folder, generator, index, locate)
        for name in fields.get_string_list("components"):
            self._add_resource(join_repository_path(folder, name))
        for name in fields.get_string_list("patchesStrategicMerge"):
            self._add_patch(folder, JsonView({"path": name}), ("", 0))
        for section in ("patches", "patchesJson6902"):
            for index, patch in enumerate(fields.get_children(section)):
                self._add_patch(folder, patch, locate((section, index, "patch")))
        self._add_transformers(fields, locate)

    def _add_transformers(self, fields: JsonView, locate: _Locate) -> None:
        if namespace := fields.get_text("namespace"):
            self._add_candidate("", "", Assignment(*locate(("namespace",)), "metadata.namespace", namespace))
        for index, entry in enumerate(fields.get_children("replicas")):
            assignment = Assignment(
                *locate(("replicas", index, "count")), "spec.replicas", entry.get_value("count")
            )
            self._add_candidate("", entry.get_text("name"), assignment)
        for index, entry in enumerate(fields.get_children("images")):
            part = next((key for key in ("digest", "newTag") if entry.get_value(key)), "newName")
            assignment = Assignment(*locate(("images", index, part)), "image", entry.get_value(part))
            self._add_candidate("", "", assignment, entry.get_text("newName") or entry.get_text("name"))

    def _add_resource(self, path: str) -> None:
        with suppress(BadInput):
            if path in self._files:
                for document in parse_documents(path, decode_file(self._files, path), "helmfile"):
                    self._resource_names.setdefault(document.kind, set()).add(document.name)
                    self._add_document(document.kind, document.name, document, 0)
            elif path not in self._visited_folders and (file := find_kustomization_file(self._files, path)):
                self._visited_folders.add(path)
                fields = parse_first_document(file, decode_file(self._files, file))
                self._add_kustomization(
                    path, JsonView(dict(fields.document)), lambda steps: (file, fields.find_field_line(steps))
                )

    def _add_generator(self, folder: str, generator: JsonView, index: int, locate: _Locate) -> None:
        self._resource_names.setdefault("ConfigMap", set()).add(generator.get_text("name"))
        literals = enumerate(generator.get_string_list("literals"))
        entries = [
            (locate(("configMapGenerator", index, "literals", position)), text) for position, text in literals
        ]
        for name in generator.get_string_list("envs"):
            path = join_repository_path(folder, name)
            entries += [
                ((path, number), text)
                for number, text in enumerate(decode_file(self._files, path).split("\n"), 1)
            ]
        for place, text in entries:
            key, _, value = text.partition("=")
            self._add_candidate(
                "ConfigMap", generator.get_text("name"), Assignment(*place, f"data.{key}", value.strip("\"'"))
            )

    def _add_patch(self, folder: str, patch: JsonView, inline_place: tuple[str, int]) -> None:
        target = patch.get_child("target")
        with suppress(BadInput):
            path, line_offset = inline_place
            text = patch.get_text("patch")
            if not text:
                path = join_repository_path(folder, patch.get_text("path"))
                line_offset = 0
                text = decode_file(self._files, path)
            documents = parse_documents(path, text, "helmfile")
            for document in documents:
                if patch.get_value("target"):
                    self._add_document(
                        target.get_text("kind"), target.get_text("name"), document, line_offset
                    )
                else:
                    self._add_document(document.kind, document.name, document, line_offset)
            if not documents:
                operations = parse_first_document(
                    path, "operations:\n" + indent(re.sub("(?m)^---", "", text), " ")
                )
                self._add_operations(target, operations, line_offset - 1)

    def _add_operations(self, target: JsonView, patch: Manifest, line_offset: int) -> None:
        for index, operation in enumerate(JsonView(dict(patch.document)).get_children("operations")):
            pointer = re.sub(r"/(?:\d+|-)(?=/|$)", "[]", operation.get_text("path"))
            prefix = pointer.lstrip("/").replace("/", ".").replace("~1", "/").replace("~0", "~")
            for key, steps, value in iter_leaves(operation.get_value("value"), prefix):
                line = patch.find_field_line(("operations", index, "value", *steps)) + line_offset
                self._add_candidate(
                    target.get_text("kind"), target.get_text("name"), Assignment(patch.path, line, key, value)
                )

    def _add_document(self, kind: str, name: str, document: Manifest, line_offset: int) -> None:
        for key, steps, value in iter_leaves(dict(document.document)):
            self._add_candidate(
                kind,
                name,
                Assignment(document.path, document.find_field_line(steps) + line_offset, key, value),
            )

    def _add_candidate(self, kind: str, name: str, assignment: Assignment, image: str = "") -> None:
        self._candidates.setdefault(_get_last_name(assignment.key), []).append(
            _Candidate(kind, name, assignment, image)
        )


def _get_last_name(key: str) -> str:
    return key.rpartition(".")[2]


def _matches_key(candidate: _Candidate, key: str, value: JsonValue) -> bool:
    own_key = candidate.assignment.key
    if candidate.image:
        return str(value) == candidate.image or str(value).startswith(
            (f"{candidate.image}:", f"{candidate.image}@")
        )
    if "[]" in own_key:  # a JSON patch counts list entries, whose order may have changed since
        return _INDEX_PATTERN.sub("", own_key) == _INDEX_PATTERN.sub("", key) and _explains_value(
            candidate, value
        )
    return own_key == key


def _matches_name_pattern(pattern: str, name: str) -> bool:
    with suppress(BadInput):
        return not set(pattern).isdisjoint("*|+[") and bool(compile_user_pattern(pattern).fullmatch(name))
    return False


def _explains_value(candidate: _Candidate, value: JsonValue) -> bool:
    text = str(candidate.assignment.value)
    if candidate.image or "${" in text:
        return _is_part_of(text, str(value))
    return is_same_scalar(text, value)


def _is_part_of(template: str, text: str) -> bool:
    return all(part in text for part in re.split(r"\$\{[^{}]*\}", template))
