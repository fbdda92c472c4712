"""Finds a support bundle from Replicated's Troubleshoot, and indexes it in the same way as a dump.

Objects are in `cluster-resources/RESOURCE.json`, `cluster-resources/RESOURCE/NS.json` and
`cluster-resources/custom-resources/RESOURCE.GROUP[/NS].json|yaml`. Each file holds a list or a bare array of
objects.

Logs are in `cluster-resources/pods/logs/NS/POD/CONTAINER.log` and `CONTAINER-previous.log`. The output of
other collectors is not read, and their links into `cluster-resources` are never followed.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from interlock.replay.files.must_gather import OBJECT_FILE_SUFFIXES, ResourceFile, list_folder_entries
from interlock.replay.files.paths import resolve_path_inside
from interlock.replay.kinds import BUILT_IN_KINDS

RESOURCES_FOLDER = "cluster-resources"
_CUSTOM_RESOURCES_FOLDER = "custom-resources"
_PLURAL_BY_BUNDLE_NAME = {
    "pvs": "persistentvolumes",
    "pvcs": "persistentvolumeclaims",
    "ingress": "ingresses",
    "network-policy": "networkpolicies",
    "resource-quota": "resourcequotas",
}


def find_support_bundle_root(folder: Path) -> Path | None:
    """Return `folder` if it is a support bundle, or else the only bundle directly inside it, as unpacking
    creates it.

    Otherwise return None.
    """
    if not folder.is_dir():
        return None
    if _is_support_bundle_root(folder):
        return folder
    bundles = [
        child.parent
        for child in folder.glob(f"*/{RESOURCES_FOLDER}")
        if _is_support_bundle_root(child.parent)
    ]
    return resolve_path_inside(folder, bundles[0].name) if len(bundles) == 1 else None


def _is_support_bundle_root(folder: Path) -> bool:
    resources = folder / RESOURCES_FOLDER
    return (resources / "pods").is_dir() or (resources / "namespaces.json").is_file()


def is_in_support_bundle(path: Path) -> bool:
    """Return whether a file of objects is inside a support bundle."""
    return RESOURCES_FOLDER in path.parts[-4:-1]


def iter_resource_files(tree: Path) -> Iterator[ResourceFile]:
    """Yield the files of a support bundle that hold objects of built-in or custom resources."""
    resources = resolve_path_inside(tree, RESOURCES_FOLDER)
    for entry in list_folder_entries(resources):
        name = entry.name if entry.is_dir() else Path(entry.name).stem
        plural = _PLURAL_BY_BUNDLE_NAME.get(name, name.replace("-", ""))
        if key := min((key for key in BUILT_IN_KINDS if key[1] == plural), default=None):
            yield from _iter_files_of_resource(key, Path(entry.path))
    for entry in list_folder_entries(resources / _CUSTOM_RESOURCES_FOLDER):
        plural, _, group = (entry.name if entry.is_dir() else Path(entry.name).stem).partition(".")
        if group:
            yield from _iter_files_of_resource((group, plural), Path(entry.path))


def _iter_files_of_resource(key: tuple[str, str], path: Path) -> Iterator[ResourceFile]:
    """Yield the file of a cluster-scoped resource, or one file for each namespace.

    Newer bundles have the same data as JSON and as YAML. Only the JSON file is then used.
    """
    paths = (
        [Path(entry.path) for entry in list_folder_entries(path) if entry.is_file()]
        if path.is_dir()
        else [path]
    )
    for file in paths:
        has_json_duplicate = file.suffix != ".json" and file.with_suffix(".json").exists()
        if file.suffix in OBJECT_FILE_SUFFIXES and not has_json_duplicate:
            yield key, file.stem if path.is_dir() else "", file


def find_support_bundle_log(
    tree: Path, namespace: str, pod: str, container: str, *, previous: bool
) -> Path | None:
    """Return the file of a container's log, or None if there is none.

    The names must be single path components.
    """
    file_name = f"{container}-previous.log" if previous else f"{container}.log"
    file = resolve_path_inside(tree, f"{RESOURCES_FOLDER}/pods/logs/{namespace}/{pod}/{file_name}")
    return file if file.is_file() else None
