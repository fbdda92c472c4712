"""Renders the objects that a delivery (an Argo CD or Flux source) produces from a repository's files: plain
manifests, a kustomization or a chart.

Kustomize and Helm run in the sandbox, on a copy that contains only the files of that delivery.
"""

from __future__ import annotations

import json
import posixpath
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import cached_property, lru_cache
from pathlib import Path

import yaml
from pydantic import JsonValue

from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.documents import describe_yaml_error
from interlock.core.formats.file_tree import Files, join_repository_path
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_file import decode_text
from interlock.tools.drift.comparison.render import (
    CHART_FILE_NAME,
    KUSTOMIZATION_FILE_NAMES,
    Release,
    render_helm_chart,
    render_kustomization,
)
from interlock.tools.edits.deliveries import Delivery, merge_helm_values
from interlock.tools.edits.embedded_values import EmbeddedValues
from interlock.tools.edits.fields import EditRefused
from interlock.tools.rendering.basis.manifests import Manifest, parse_manifests, parse_yaml_mapping

HELM_VALUES_KIND = "HelmValues"
"""The kind of the placeholder object for a chart that cannot be rendered here.

Its `values` field holds the merged values.
"""
_MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
_INLINE_VALUES_FILE = ".interlock-values.json"


class DeliverySource:
    """One delivery (an Argo CD or Flux source) together with the files of one commit.

    The block of text that `embedded_values` names is parsed in each rendering.
    """

    def __init__(
        self, delivery: Delivery, files: Files, embedded_values: EmbeddedValues | None = None
    ) -> None:
        self._embedded_values = embedded_values
        self.delivery = delivery
        self.files = files
        self.folder = delivery.path or ""
        self.is_chart = delivery.path is None or (
            not delivery.is_flux and self._resolve_path_in_folder(CHART_FILE_NAME) in files
        )
        self._manifest_cache: dict[tuple[str, bytes], list[Manifest]] = {}

    def __str__(self) -> str:
        if self.is_chart:
            return (self.value_files or [self._resolve_path_in_folder(CHART_FILE_NAME)])[-1]
        return find_kustomization_file(self.files, self.folder) or f"{self.folder or '.'}/"

    @cached_property
    def value_files(self) -> list[str]:
        """The values files of a chart, lowest precedence first."""
        default_files = (
            [self._resolve_path_in_folder("values.yaml")] if self.delivery.path is not None else []
        )
        configured_files = list(self.delivery.value_files)
        return [
            path
            for path in [
                default_file for default_file in default_files if default_file not in configured_files
            ]
            + configured_files
            if path in self.files
        ]

    @cached_property
    def chart(self) -> JsonView:
        """The content of Chart.yaml. It is empty for an external chart."""
        return JsonView(
            {}
            if self.delivery.path is None
            else parse_yaml_mapping_file(self.files, self._resolve_path_in_folder(CHART_FILE_NAME))
        )

    @cached_property
    def has_external_chart(self) -> bool:
        """Whether the chart, or one of its dependencies, is not in the repository."""
        if not self.is_chart:
            return False
        vendored_paths = [
            self._resolve_path_in_folder(f"charts/{dependency.get_text('name')}")
            for dependency in self.chart.get_children("dependencies")
        ]
        return self.delivery.path is None or not all(
            any(path.startswith(vendored_path) for path in self.files) for vendored_path in vendored_paths
        )

    @cached_property
    def input_files(self) -> frozenset[str]:
        """The paths of all files that rendering reads."""
        if self.is_chart:
            return frozenset(
                (*self.value_files, *(() if self.has_external_chart else self._list_files_in_folder()))
            )
        plain_manifests, kustomizations = self._parts
        return frozenset(plain_manifests).union(
            *(collect_kustomization_files(self.files, folder) for folder in kustomizations)
        )

    @cached_property
    def templates(self) -> list[str]:
        """The paths of the chart's own templates."""
        return sorted(
            path
            for path in self.input_files
            if self.is_chart and path.startswith(self._resolve_path_in_folder("templates") + "/")
        )

    @property
    def plain_manifest_files(self) -> list[str]:
        """The files that are applied without rendering."""
        return [] if self.is_chart else self._parts[0]

    @property
    def render_description(self) -> str:
        """A phrase that says how the source is rendered."""
        if self.is_chart:
            return "the values were merged" if self.has_external_chart else "the chart was rendered with Helm"
        return "the overlay was rendered with Kustomize" if self._parts[1] else "the manifests were parsed"

    def render_manifests(self, edited_files: Files | None = None) -> list[Manifest]:
        """Render the objects, with `edited_files` in place of the original files.

        For an external chart, return one placeholder of kind `HELM_VALUES_KIND` with the merged values.
        Raises EditRefused with the rendering program's own error message.
        """
        manifests = self._render_files(
            {path: self.files[path] for path in self.input_files} | dict(edited_files or {})
        )
        return self._embedded_values.expand_manifests(manifests) if self._embedded_values else manifests

    def _render_files(self, files: dict[str, bytes]) -> list[Manifest]:
        if self.has_external_chart:
            values: dict[str, JsonValue] = {}
            for path in self.value_files:
                values = merge_helm_values(values, parse_yaml_mapping_file(files, path))
            merged: dict[str, JsonValue] = {
                "kind": HELM_VALUES_KIND,
                "metadata": {"name": self.delivery.release},
            }
            return [
                Manifest(str(self), {**merged, "values": merge_helm_values(values, self.delivery.values)})
            ]
        if self.is_chart:
            with copy_to_temp_directory(
                files | {_INLINE_VALUES_FILE: json.dumps(self.delivery.values, default=str).encode()}
            ) as root:
                value_paths = tuple(root / path for path in (*self.value_files, _INLINE_VALUES_FILE))
                release = Release(self.delivery.release, value_paths)
                return _require_no_render_error(
                    *render_helm_chart(root / self.folder, root, self.delivery.namespace, release=release)
                )
        plain_manifests, kustomizations = self._parts
        manifests = [
            manifest for path in plain_manifests for manifest in self._parse_manifest_file(path, files[path])
        ]
        if kustomizations:
            with copy_to_temp_directory(files) as root:
                manifests += [
                    manifest
                    for folder in kustomizations
                    for manifest in _require_no_render_error(*render_kustomization(root / folder, root))
                ]
        return manifests

    def list_files_rendered_with(self, path: str) -> set[str]:
        """Return the files that are rendered together with one of the input files."""
        if self.is_chart:
            # The folder of an umbrella chart is not rendered here, but it names the charts and their versions.
            chart_files = [] if self.delivery.path is None else self._list_files_in_folder()
            return {*self.value_files, *chart_files}
        file_groups = (collect_kustomization_files(self.files, folder) for folder in self._parts[1])
        return {path}.union(*(files for files in file_groups if path in files))

    def find_manifests_for_object(self, manifests: Iterable[Manifest], subject: KubeObject) -> list[Manifest]:
        """Return the rendered manifests that correspond to the live object."""
        prefix, suffix = self.delivery.name_affixes
        is_namespace_overridden = self.delivery.is_flux and self.delivery.namespace == subject.namespace
        return [
            manifest
            for manifest in manifests
            if (manifest.kind, f"{prefix}{manifest.name}{suffix}") == (subject.kind, subject.name)
            and (is_namespace_overridden or manifest.namespace in ("", subject.namespace))
        ]

    @cached_property
    def _parts(self) -> tuple[list[str], list[str]]:
        """The plain manifest files and the kustomization folders.

        Flux treats a folder with a kustomization as one unit.
        """
        if find_kustomization_file(self.files, self.folder):
            return [], [self.folder]
        candidate_files = [
            path
            for path in self._list_files_in_folder()
            if self.delivery.recurse or posixpath.dirname(path) == self.folder
        ]
        folders = {
            posixpath.dirname(path)
            for path in candidate_files
            if self.delivery.is_flux and posixpath.basename(path) in KUSTOMIZATION_FILE_NAMES
        }
        top_folders = sorted(
            folder
            for folder in folders
            if not any(folder.startswith(f"{other_folder}/") for other_folder in folders)
        )
        kustomized_prefixes = tuple(f"{folder}/" for folder in top_folders)
        return sorted(
            path
            for path in candidate_files
            if path.endswith(_MANIFEST_SUFFIXES) and not path.startswith(kustomized_prefixes)
        ), top_folders

    def _parse_manifest_file(self, path: str, content: bytes) -> list[Manifest]:
        if (path, content) not in self._manifest_cache:
            self._manifest_cache[path, content] = (
                _require_no_render_error(*parse_manifests(path, decode_text(content, path)))
                if content.strip()
                else []
            )
        return self._manifest_cache[path, content]

    def _list_files_in_folder(self) -> list[str]:
        prefix = f"{self.folder}/" if self.folder else ""
        return [path for path in self.files if path.startswith(prefix)]

    def _resolve_path_in_folder(self, name: str) -> str:
        return join_repository_path(self.folder, name)


def find_kustomization_file(files: Files, folder: str) -> str:
    """Return the path of a folder's kustomization file, or '' if it has none."""
    return next(
        (path for name in KUSTOMIZATION_FILE_NAMES if (path := join_repository_path(folder, name)) in files),
        "",
    )


def collect_kustomization_files(files: Files, folder: str) -> set[str]:
    """Return the files of a kustomization: its own file, the files that it references, and the files of the
    folders that it references.
    """
    paths: set[str] = set()
    pending_folders = [folder]
    while pending_folders:
        current_folder = pending_folders.pop()
        kustomization_file = find_kustomization_file(files, current_folder)
        if kustomization_file and kustomization_file not in paths:
            paths.add(kustomization_file)
            try:
                referenced_paths = _list_referenced_paths(kustomization_file, files[kustomization_file])
            except BadInput:  # Kustomize will report the error itself
                continue
            paths |= {path for path in referenced_paths if path in files}
            pending_folders += referenced_paths
    return paths


@lru_cache(maxsize=2048)  # overlays share their bases
def _list_referenced_paths(path: str, content: bytes) -> frozenset[str]:
    texts = _iter_single_line_strings(parse_yaml_mapping_file({path: content}, path))
    return frozenset(join_repository_path(posixpath.dirname(path), text.rpartition("=")[2]) for text in texts)


def parse_yaml_mapping_file(files: Files, path: str) -> dict[str, JsonValue]:
    """Parse a file that holds one YAML mapping. Aliases are expanded up to a limit.

    Raises EditRefused if the file holds anything else.
    """
    text = decode_text(files[path], path) if files[path].strip() else ""
    try:
        return parse_yaml_mapping(text)
    except (yaml.YAMLError, RecursionError) as error:
        raise EditRefused(f"{path} cannot be read: {describe_yaml_error(error)}") from None


def _iter_single_line_strings(value: JsonValue) -> Iterator[str]:
    if isinstance(value, str) and value and "\n" not in value:
        yield value
    elif isinstance(value, dict | list):
        for child in value.values() if isinstance(value, dict) else value:
            yield from _iter_single_line_strings(child)


def _require_no_render_error(manifests: list[Manifest], error_message: str) -> list[Manifest]:
    if error_message:
        raise EditRefused(error_message)
    return manifests


@contextmanager
def copy_to_temp_directory(files: Files) -> Iterator[Path]:
    """Write the files to a temporary folder and yield its path.

    The sandbox user can read the files, but only this process's user can enter the enclosing folder.
    """
    with tempfile.TemporaryDirectory(prefix="interlock-edit-") as private_folder:
        root = Path(private_folder, "repository")
        for path, content in files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_bytes(content)
        for copied_path in (root, *root.rglob("*")):
            copied_path.chmod(0o755 if copied_path.is_dir() else 0o644)
        yield root
