"""Evaluates a kustomization or a folder of manifests, with what Argo CD or Flux puts on top of it."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from posixpath import basename

from pydantic import JsonValue

from interlock.core.formats.file_tree import Files, join_repository_path
from interlock.tools.drift.comparison.render import KUSTOMIZATION_FILE_NAMES, choose_kustomize_command
from interlock.tools.rendering.basis.layers import decode_file, parse_first_document
from interlock.tools.rendering.basis.manifests import Manifest
from interlock.tools.rendering.basis.model import Assignment, Evaluation, Target
from interlock.tools.rendering.basis.programs import find_program, run_on_files
from interlock.tools.rendering.basis.unknowns import vary_placeholders
from interlock.tools.rendering.kubernetes.kustomize_trace import KustomizeTrace
from interlock.tools.rendering.kubernetes.objects import (
    has_gitops_objects,
    list_object_settings,
    merge_object_runs,
    name_objects,
    parse_objects,
)
from interlock.tools.rendering.kubernetes.substitution import Substitution, read_substitution

FLUX_GROUP = "kustomize.toolkit.fluxcd.io"
_TOP_FOLDER = "top"
_REMOTE_PATTERN = re.compile(r"://|^git@|^github\.com/")
_NAMESPACE_PATTERN = re.compile(rb"""(?m)^namespace: *["']?([a-z0-9-]+)["']?[ \r]*(?:#|$)""")
_MIN_SHORTENED_BYTES = 20_000


@dataclass(frozen=True, eq=False, kw_only=True)
class Overlay(Target):
    """Files and kustomization folders that are deployed together.

    `overrides` are kustomization fields that the deployer adds, with paths from the repository's root.
    `override_lines` has their assignments by dotted key.
    """

    resources: tuple[str, ...]
    overrides: Mapping[str, JsonValue] = field(default_factory=dict)
    override_lines: Mapping[str, Assignment] = field(default_factory=dict)
    substitution: Substitution | None = None

    def can_have_children(self, files: Files) -> bool:
        return has_gitops_objects(files, self.paths)

    def evaluate(self, files: Files) -> Evaluation:
        notes: list[str] = []
        inputs = {f"{_TOP_FOLDER}/{path}": _prepare_file(files, path, notes) for path in sorted(self.paths)}
        top_fields: dict[str, JsonValue] = {**self.overrides, "resources": list(self.resources)}
        inputs["kustomization.yaml"] = json.dumps(_move_below_top_folder(top_fields)).encode()
        manifests = self._render_objects(inputs)
        varied_inputs = {path: vary_placeholders(content) for path, content in inputs.items()}
        # The name of a generated object ends in a hash of its content.
        if varied_inputs != inputs and any(
            b"Generator" in content
            for path, content in inputs.items()
            if basename(path) in KUSTOMIZATION_FILE_NAMES
        ):
            manifests = merge_object_runs(manifests, self._render_objects(varied_inputs))
        trace = KustomizeTrace(
            {path: _drop_schemas(files[path]) for path in self.paths}, top_fields, self.override_lines
        )
        settings = list_object_settings(manifests, trace.find_assignments)
        return Evaluation(tuple(settings), manifests, notes=tuple(notes), is_complete=not notes)

    def list_named_namespaces(self, files: Files) -> set[str]:
        """Return the namespaces that its kustomizations set, which hold for objects that cannot be rendered too."""
        paths = (path for path in self.paths if basename(path) in KUSTOMIZATION_FILE_NAMES and path in files)
        return {match[1].decode() for path in paths for match in _NAMESPACE_PATTERN.finditer(files[path])}

    def _render_objects(self, inputs: Files) -> dict[str, Manifest]:
        if not (self.overrides or self.substitution) and self.paths.issuperset(self.resources):
            texts = {path: decode_file(inputs, f"{_TOP_FOLDER}/{path}") for path in self.resources}
            return name_objects(
                [manifest for path, text in texts.items() for manifest in parse_objects(path, text)]
            )
        program, verb = choose_kustomize_command()
        # Flux allows files outside a kustomization's folder. The sandbox holds only the inputs.
        output = run_on_files(
            (find_program(program), verb, "--load-restrictor=LoadRestrictionsNone", "."),
            inputs,
            only_reads=True,
        )
        path = self.folder or "."
        substitution = self.substitution
        if substitution is None and FLUX_GROUP in output:
            manifests = parse_objects(path, output)
            own_objects = (manifest for manifest in manifests if get_flux_path(manifest) == self.folder)
            substitution = next((read_substitution(manifest, manifests) for manifest in own_objects), None)
        return name_objects(
            parse_objects(path, substitution.substitute_objects(output) if substitution else output)
        )


def get_flux_path(manifest: Manifest) -> str | None:
    """Return the folder that a Flux Kustomization deploys, or None for any other object."""
    if manifest.api_group != FLUX_GROUP:
        return None
    return join_repository_path("", manifest.get_string("spec", "path"))


def _move_below_top_folder(fields: dict[str, JsonValue]) -> dict[str, JsonValue]:
    moved_fields = dict(fields)
    for key in ("resources", "components"):
        if isinstance(paths := fields.get(key), list):
            moved_fields[key] = [f"{_TOP_FOLDER}/{path}" for path in paths]
    return moved_fields


def _prepare_file(files: Files, path: str, notes: list[str]) -> bytes:
    """Return a file without the resources that need the network."""
    if basename(path) not in KUSTOMIZATION_FILE_NAMES:
        return _drop_schemas(files[path])
    text = decode_file(files, path)
    document = dict(parse_first_document(path, text).document)
    for key in ("resources", "bases"):
        entries = document.get(key)
        if isinstance(entries, list) and any(_REMOTE_PATTERN.search(str(entry)) for entry in entries):
            document[key] = [entry for entry in entries if not _REMOTE_PATTERN.search(str(entry))]
            notes.append(f"the remote resources of {path} were not read")
            text = json.dumps({"buildMetadata": [], **document})
    return text.encode()


def _drop_schemas(content: bytes) -> bytes:
    """Blank the specs of large CustomResourceDefinitions. They hold no settings and cost most of the time."""
    if len(content) < _MIN_SHORTENED_BYTES:
        return content
    documents = content.split(b"\n---")
    for index, document in enumerate(documents):
        head, separator, spec = document.partition(b"\nspec:")
        if b"\nkind: CustomResourceDefinition" in head and b"\nmetadata:" in head and separator:
            documents[index] = head + b"\nspec: {}" + b"\n" * spec.count(b"\n")
    return b"\n---".join(documents)
