"""Finds the overlays, charts, Helmfiles and folders of manifests that nothing else in the files includes."""

from __future__ import annotations

import re
from collections.abc import Iterator
from posixpath import basename, dirname, join

from interlock.core.formats.file_tree import Files, list_folder_files
from interlock.tools.drift.comparison.render import CHART_FILE_NAME, KUSTOMIZATION_FILE_NAMES
from interlock.tools.edits.rendering import collect_kustomization_files
from interlock.tools.rendering.basis.environments import (
    DEFAULT_ENVIRONMENT,
    SHARED_NAMES,
    split_environment,
)
from interlock.tools.rendering.basis.model import Target
from interlock.tools.rendering.kubernetes.helm import HelmRelease
from interlock.tools.rendering.kubernetes.helmfile import find_helmfile_targets
from interlock.tools.rendering.kubernetes.kustomize import Overlay
from interlock.tools.rendering.kubernetes.objects import has_gitops_objects, is_manifest_file

_VALUES_FILE_PATTERN = re.compile(r"values[-._](.+)\.ya?ml|(.+)[-._]values\.ya?ml")
_COMPONENT_PATTERN = re.compile(rb"(?m)^kind: *Component")
_CHART_NOTE = (
    "nothing in the repository deploys the chart: values files, release name and namespace are assumed"
)


def find_kubernetes_targets(files: Files) -> list[Target]:
    """Return the targets. Clusters come first, because they deploy the others."""
    chart_folders = sorted(dirname(path) for path in files if basename(path) == CHART_FILE_NAME)
    template_prefixes = tuple(
        join(folder, name) for folder in chart_folders for name in ("templates/", "charts/", "crds/")
    )
    plain_files = {path: content for path, content in files.items() if not path.startswith(template_prefixes)}
    overlays = list(_iter_overlays(plain_files))
    used_paths = {path for overlay in overlays for path in overlay.paths}
    targets: list[Target] = [
        *overlays,
        *_iter_manifest_folders(plain_files, used_paths),
        *find_helmfile_targets(files),
    ]
    for folder in chart_folders:
        if (
            join(folder, CHART_FILE_NAME) in plain_files
            and b"type: library" not in files[join(folder, CHART_FILE_NAME)]
        ):
            targets += _iter_chart_releases(files, folder, is_only_chart=len(chart_folders) == 1)
    return sorted(targets, key=lambda target: "clusters" not in (target.folder or "").split("/"))


def _iter_overlays(files: Files) -> Iterator[Overlay]:
    inputs = {
        path: collect_kustomization_files(files, dirname(path))
        for path in sorted(files)
        if basename(path) in KUSTOMIZATION_FILE_NAMES
    }
    places = {path: split_environment(dirname(path)) for path in inputs}
    # One environment can build on another, and both are deployed.
    included_paths = {
        included
        for path, paths in inputs.items()
        for included in paths
        if included in places
        and included != path
        and (places[included][1] != places[path][1] or basename(dirname(included)) in SHARED_NAMES)
    }
    for path, paths in inputs.items():
        if path not in included_paths and not _COMPONENT_PATTERN.search(files[path]):
            environment, unit = places[path]
            folder = dirname(path)
            yield Overlay(
                deployer="kustomize",
                environment=environment,
                unit=unit,
                folder=folder,
                paths=frozenset(paths),
                resources=(folder,),
            )


def _iter_manifest_folders(files: Files, used_paths: set[str]) -> Iterator[Overlay]:
    used_folders = {dirname(path) for path in used_paths}
    paths_by_folder: dict[str, list[str]] = {}
    for path in sorted(files):
        if dirname(path) not in used_folders and is_manifest_file(files, path):
            paths_by_folder.setdefault(dirname(path), []).append(path)
    for folder, paths in paths_by_folder.items():
        environment, unit = split_environment(folder)
        if not used_paths or environment != DEFAULT_ENVIRONMENT or has_gitops_objects(files, paths):
            yield Overlay(
                deployer="manifests",
                environment=environment,
                unit=unit,
                folder=folder,
                paths=frozenset(paths),
                resources=tuple(paths),
            )


def _iter_chart_releases(files: Files, folder: str, *, is_only_chart: bool) -> Iterator[HelmRelease]:
    chart_files = list_folder_files(files, folder)
    layers: dict[str, list[str]] = {}
    name = basename(folder)
    for path in sorted(path for path in files if name in path or is_only_chart):
        if not path.endswith((".yaml", ".yml")) or re.search(r"(?:^|/)(?:\.\w+|templates|ci|tests)/", path):
            continue
        is_related = (
            path in chart_files
            or basename(folder) in re.split("[/.]", path)
            or (is_only_chart and "values" in path)
        )
        is_subchart = path.startswith(join(folder, "charts/"))
        if is_related and not is_subchart and not re.search(rb"(?m)^apiVersion:", files[path]):
            layers.setdefault(_name_values_environment(path.removeprefix(join(folder, ""))), []).append(path)
    layers.pop(DEFAULT_ENVIRONMENT, None)
    shared_layers = [path for name in sorted(SHARED_NAMES) for path in layers.pop(name, [])]
    folder_environment, unit = split_environment(folder)
    for environment, paths in (layers or {folder_environment: []}).items():
        for own_layers in [[path] for path in paths] or [[]]:
            yield HelmRelease(
                deployer="helm",
                environment=environment if len(paths) < 2 else f"{environment} ({own_layers[0]})",
                unit=unit,
                folder=folder,
                paths=chart_files.union(shared_layers, own_layers),
                notes=(_CHART_NOTE,),
                release=re.sub("[^a-z0-9]+", "-", basename(folder).lower()).strip("-") or "release",
                layers=(*shared_layers, *own_layers),
            )


def _name_values_environment(path: str) -> str:
    if match := _VALUES_FILE_PATTERN.fullmatch(basename(path)):
        return match[1] or match[2]
    stem = path.rpartition(".")[0]
    return basename(stem) if basename(dirname(path)) == "values" else split_environment(stem)[0]
