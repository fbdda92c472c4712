"""Renders kustomizations and Helm charts by running Kustomize and Helm in the sandbox.

Threat: A kustomization or chart could fetch from the network, run plugins or read files outside its folder.

Mechanism: The sandbox has no network and sees only the knowledge folder. Plugins, Helm inside kustomize, and
post-renderers are never enabled.

Guarantee: A failure to render is reported with the program's own reason.
"""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path

from interlock.core.errors import InterlockError
from interlock.core.process import Sandbox, run
from interlock.core.text.path_patterns import is_folder_fully_excluded, is_path_excluded
from interlock.tools.rendering.basis.manifests import Manifest, parse_manifests

RENDER_TIMEOUT_SECONDS = 30.0
MAX_OUTPUT_BYTES = 20_000_000
KUSTOMIZATION_FILE_NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
CHART_FILE_NAME = "Chart.yaml"
_MAX_MEMORY_BYTES = 4_000_000_000
_NETWORK_ERROR_PATTERN = re.compile(
    r"(?im)lookup|dial tcp|could not resolve|git fetch|accumulating remote|hitting the network"
)
_DEFAULT_RELEASE_NAME = "release"
MAX_HIDDEN_PATHS = 500


def render_kustomization(folder: Path, root: Path, exclude: Sequence[str] = ()) -> tuple[list[Manifest], str]:
    """Render a kustomization. Return its objects and a note that says why rendering failed, or ''.

    Files that match the `exclude` patterns of the source are hidden from kustomize.
    """
    file_name = next(name for name in KUSTOMIZATION_FILE_NAMES if (folder / name).is_file())
    display_path = (folder / file_name).relative_to(root).as_posix()
    return _run_renderer_in_sandbox([*choose_kustomize_command(), str(folder)], root, display_path, exclude)


def choose_kustomize_command() -> tuple[str, str]:
    """Return the command that renders a kustomization: that of kubectl, or kustomize if only that is installed."""
    if shutil.which("kubectl") is None and shutil.which("kustomize"):
        return "kustomize", "build"
    return "kubectl", "kustomize"


@dataclass(frozen=True)
class Release:
    """The Helm release name and the values files with which a chart is installed.

    The files are under the source's root.
    """

    name: str = ""
    values: tuple[Path, ...] = ()


def render_helm_chart(
    folder: Path, root: Path, namespace: str, exclude: Sequence[str] = (), release: Release | None = None
) -> tuple[list[Manifest], str]:
    """Render a Helm chart.

    Return its objects and a note that says why rendering failed or which defaults were assumed.

    Files that match the `exclude` patterns are hidden from helm.
    """
    release = release or Release()
    display_path = (folder / CHART_FILE_NAME).relative_to(root).as_posix()
    namespace_args = ["--namespace", namespace] if namespace else []
    values_args = [f"--values={path}" for path in release.values]
    argv = [
        "helm",
        "template",
        release.name or _DEFAULT_RELEASE_NAME,
        str(folder),
        *namespace_args,
        *values_args,
        "--skip-tests",
    ]
    manifests, error_note = _run_renderer_in_sandbox(argv, root, display_path, exclude)
    assumptions = []
    if not values_args:
        assumptions.append("the chart's own values")
    if not release.name:
        assumptions.append(f"the release name {_DEFAULT_RELEASE_NAME!r}")
    return manifests, error_note or (
        f"{display_path}: rendered with {' and '.join(assumptions)}" if assumptions else ""
    )


def _run_renderer_in_sandbox(
    argv: list[str], root: Path, display_path: str, exclude: Sequence[str]
) -> tuple[list[Manifest], str]:
    if shutil.which(argv[0]) is None:
        return [], f"{display_path}: not rendered: {argv[0]} is not installed"
    hidden_paths = tuple(islice(_iter_excluded_paths(root, exclude), MAX_HIDDEN_PATHS + 1)) if exclude else ()
    if len(hidden_paths) > MAX_HIDDEN_PATHS:
        return (
            [],
            f"{display_path}: not rendered: its source excludes more than {MAX_HIDDEN_PATHS} files one by one",
        )
    sandbox = Sandbox((root,), memory=_MAX_MEMORY_BYTES, hidden=hidden_paths, only_reads=True)
    try:
        process = run(argv, sandbox=sandbox, cwd=root, seconds=RENDER_TIMEOUT_SECONDS, limit=MAX_OUTPUT_BYTES)
    except InterlockError as error:
        return [], f"{display_path}: not rendered: {error.message}"
    stderr = process.err.decode("utf-8", "replace").strip()
    if process.code != 0 or process.cut:
        if process.cut:
            reason = "its output is too large"
        elif stderr:
            reason = stderr.splitlines()[-1]
        else:
            reason = "it failed"
        network_hint = (
            " (there is no network here: vendor remote bases and charts)"
            if _NETWORK_ERROR_PATTERN.search(stderr)
            else ""
        )
        return [], f"{display_path}: not rendered: {reason}{network_hint}"
    return parse_manifests(display_path, process.out.decode("utf-8", "replace"))


def _iter_excluded_paths(root: Path, exclude: Sequence[str]) -> Iterator[Path]:
    """Yield the paths to hide from the sandbox: fully excluded folders, and excluded files in other folders."""
    for directory, folders, files in os.walk(root):
        relative_paths = {
            name: (Path(directory) / name).relative_to(root).as_posix() for name in (*folders, *files)
        }
        excluded_folders = [
            name for name in folders if is_folder_fully_excluded(relative_paths[name], exclude)
        ]
        excluded_files = [name for name in files if is_path_excluded(relative_paths[name], exclude)]
        folders[:] = [name for name in folders if name not in excluded_folders]
        yield from (
            root / relative_paths[name]
            for name in (*excluded_folders, *excluded_files)
            if not (root / relative_paths[name]).is_symlink()
        )


def attach_source_locations(
    rendered_manifests: list[Manifest], manifests_by_file: Mapping[str, list[Manifest]]
) -> list[Manifest]:
    """Return the rendered objects with the path and lines of their source manifests.

    An object gets a source location only if its kind and name identify a single source manifest. If no name
    is equal, a source name that is part of the rendered name counts.
    """
    source_manifests = [
        manifest for file_manifests in manifests_by_file.values() for manifest in file_manifests
    ]
    return [_attach_source_location(manifest, source_manifests) for manifest in rendered_manifests]


def _attach_source_location(rendered: Manifest, source_manifests: list[Manifest]) -> Manifest:
    candidates = [
        manifest
        for manifest in source_manifests
        if (manifest.kind, manifest.api_group) == (rendered.kind, rendered.api_group)
        and _is_name_in_rendered_name(manifest.name, rendered.name)
    ]
    best_matches = [manifest for manifest in candidates if manifest.name == rendered.name] or candidates
    if len(best_matches) != 1:
        return replace(
            rendered, field_lines={(): 1}, note=f"rendered by {rendered.path}", rendered_by=rendered.path
        )
    source = best_matches[0]
    return replace(
        rendered,
        path=source.path,
        field_lines=source.field_lines,
        end_line=source.end_line,
        note=f"rendered by {rendered.path}",
        rendered_by=rendered.path,
    )


def _is_name_in_rendered_name(source_name: str, rendered_name: str) -> bool:
    # Generators append a hash to the name, and overlays add a prefix or a suffix.
    return bool(source_name) and source_name in rendered_name
