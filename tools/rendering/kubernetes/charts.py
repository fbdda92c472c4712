"""Finds the files of a Helm chart, and runs Helm on them."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path
from posixpath import basename, dirname, join

from interlock.core.errors import BadInput
from interlock.core.formats.deployment_files import CHART_FILE_NAME
from interlock.core.formats.file_tree import Files, join_repository_path, list_folder_files, skim_file
from interlock.core.formats.json_view import JsonView
from interlock.tools.rendering.basis.layers import read_yaml_layer
from interlock.tools.rendering.basis.manifests import Manifest
from interlock.tools.rendering.basis.programs import find_program, run_on_files
from interlock.tools.rendering.kubernetes.helm_values import HelmInput
from interlock.tools.rendering.kubernetes.objects import parse_objects

CHART_FOLDER = "chart"
INCLUDE_CRDS = "--include-crds"
"""Deployers also apply the folder `crds`, which can hold any object."""
SCHEMA_FILE_NAME = "values.schema.json"
_LOCAL_DEPENDENCY_PATTERN = re.compile(rb"file://([^\s\"',}]+)")
_TOP_FILE_READ_PATTERN = re.compile(rb'\.Files(?!\.\w{1,8} "[\w-]{1,100}/)')
"""Any other use of `.Files` than with a literal subfolder."""


def find_chart_folder(files: Files, folder: str | None) -> str | None:
    return folder if folder is not None and join(folder, CHART_FILE_NAME) in files else None


def list_chart_paths(files: Files, folder: str | None) -> frozenset[str]:
    """Return the files that a chart and its `file://` dependencies can read.

    A file such as `values-prod.yaml` is left out unless a template can open it, so that it counts only for the
    releases that get it.
    """
    paths: set[str] = set()
    pending_folders = [] if folder is None else [folder]
    visited_folders = set(pending_folders)
    while pending_folders:
        new_paths = list_folder_files(files, pending_folders.pop()) - paths
        paths |= new_paths
        for path in new_paths:
            if basename(path) == CHART_FILE_NAME:
                dependencies = skim_file(files, path, _list_dependency_folders) - visited_folders
                visited_folders |= dependencies
                pending_folders += dependencies
    values_paths = {
        path for path in paths if dirname(path) == folder and basename(path).startswith("values-")
    }
    if values_paths and any(skim_file(files, path, _can_open_top_files) for path in paths):
        return frozenset(paths)
    return frozenset(paths - values_paths)


def _list_dependency_folders(path: str, content: bytes) -> frozenset[str]:
    names = (name.decode(errors="replace") for name in _LOCAL_DEPENDENCY_PATTERN.findall(content))
    return frozenset(join_repository_path(dirname(path), name) for name in names)


def _can_open_top_files(path: str, content: bytes) -> bool:
    return path.endswith(".tgz") or bool(_TOP_FILE_READ_PATTERN.search(content))


def collect_chart_files(
    files: Files, folder: str, destination: str = CHART_FOLDER, ancestors: tuple[str, ...] = ()
) -> dict[str, bytes]:
    """Return a chart with its `file://` dependencies in `charts/`, as `helm dependency build` leaves it."""
    prefix = join(folder, "")
    own_paths = (path for path in list_chart_paths(files, folder) if path.startswith(prefix))
    chart_files = {join(destination, path.removeprefix(prefix)): files[path] for path in own_paths}
    chart = JsonView(read_yaml_layer(files, join(folder, CHART_FILE_NAME)).values)
    for dependency in chart.get_children("dependencies"):
        name = dependency.get_text("name")
        vendored_folder = f"{destination}/charts/{name}"
        if any(path.startswith(vendored_folder) for path in chart_files):
            continue
        if not dependency.get_text("repository").startswith("file://") or folder in ancestors:
            raise BadInput(f"the subchart {name} is not among the readable files")
        source = join_repository_path(folder, dependency.get_text("repository").removeprefix("file://"))
        chart_files |= collect_chart_files(files, source, vendored_folder, (*ancestors, folder))
    return chart_files


def run_helm_template(
    chart_files: Files,
    inputs: Sequence[HelmInput],
    *,
    release: str,
    namespace: str,
    options: Sequence[str] = (),
) -> str:
    """Render the chart in `CHART_FOLDER`."""
    files = dict(chart_files)
    arguments = [f"--namespace={namespace or 'default'}", *options]
    for index, helm_input in enumerate(inputs):
        text = helm_input.text
        if helm_input.option in ("values", "set-file"):
            files[f"values-{index}.yaml"] = text.encode()
            text = f"values-{index}.yaml"
        if helm_input.option != "values":
            text = f"{helm_input.name}={text}"
        arguments.append(f"--{helm_input.option}={text}")
    argv: tuple[str | Path, ...] = (
        find_program("helm"),
        "template",
        *arguments,
        "--",
        release,
        f"./{CHART_FOLDER}",
    )
    return run_on_files(argv, files, only_reads=True)


def parse_chart_objects(folder: str, output: str, *, keeps_definitions: bool) -> list[Manifest]:
    """Return the objects that get deployed. `--skip-tests` would also drop a hook that is a test among other things."""
    manifests = parse_objects(join(folder, CHART_FILE_NAME), output, keeps_definitions=keeps_definitions)
    return [manifest for manifest in manifests if not _is_only_test(manifest)]


def _is_only_test(manifest: Manifest) -> bool:
    hooks = manifest.get_string("metadata", "annotations", "helm.sh/hook").split(",")
    return all(hook.strip().startswith("test") for hook in hooks)
