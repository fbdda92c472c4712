"""Finds the output of `oc adm must-gather` or `oc adm inspect`, and indexes it in the same way as a dump.

Objects are in `cluster-scoped-resources/GROUP/RESOURCE[.yaml | /NAME.yaml]`,
`namespaces/NS/GROUP/RESOURCE[.yaml | /NAME.yaml]` and `namespaces/NS/pods/POD/POD.yaml`. GROUP is `core` for
the core group. Each file holds one object or a list, as YAML or JSON.

Logs are in `namespaces/NS/pods/POD/CONTAINER/CONTAINER/logs/current.log` and `previous.log`. Their lines have
timestamps.

Only file names are examined. A resource without a file counts as not recorded, never as empty.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path

from interlock.core.errors import BadInput
from interlock.replay.files.paths import list_folder_rejecting_symlinks, reject_symlink, resolve_path_inside
from interlock.replay.kinds import BUILT_IN_KINDS

CLUSTER_SCOPED_FOLDER = "cluster-scoped-resources"
NAMESPACES_FOLDER = "namespaces"
PODS = "pods"
ALL_FOLDER = "all"  # some gatherers write this folder beside the namespaces; it is not a namespace
OBJECT_FILE_SUFFIXES = (".yaml", ".yml", ".json")
ResourceFile = tuple[tuple[str, str], str, Path]
"""A file of objects, as its group and plural, its namespace ('' if cluster-scoped) and its path."""
_PLURAL_PATTERN = re.compile(r"[a-z0-9]([a-z0-9-]*[a-z0-9])?")


def find_must_gather_root(folder: Path) -> Path | None:
    """Return the root folder of the `oc adm must-gather` output in `folder`, or None if there is none.

    The root is `folder` itself or one of its subfolders (must-gather names that subfolder after its image).

    Raises BadInput if there are several, or if the search meets a symbolic link or cannot read `folder`.
    """
    if _is_must_gather_root(folder):
        return folder
    subfolders = [
        Path(entry.path) for entry in list_folder_entries(folder) if entry.is_dir(follow_symlinks=False)
    ]
    trees = [child for child in subfolders if _is_must_gather_root(child)]
    if len(trees) > 1:
        names = ", ".join(sorted(tree.name for tree in trees))
        raise BadInput(f"{folder} holds several gathered trees: {names}", hint="name one of them")
    return trees[0] if trees else None


def _is_must_gather_root(folder: Path) -> bool:
    if (folder / CLUSTER_SCOPED_FOLDER).is_dir():
        return True
    return any((folder / NAMESPACES_FOLDER).glob("*/core")) or any(
        (folder / NAMESPACES_FOLDER).glob("*/pods")
    )


def iter_resource_files(tree: Path) -> Iterator[ResourceFile]:
    """Yield every file of objects in a must-gather tree. Lists come before single objects."""
    yield from _iter_api_group_files(resolve_path_inside(tree, CLUSTER_SCOPED_FOLDER), "")
    for entry in list_folder_entries(resolve_path_inside(tree, NAMESPACES_FOLDER)):
        if entry.is_dir() and entry.name != ALL_FOLDER:
            yield from _iter_namespace_resource_files(Path(entry.path))


def find_must_gather_log(
    tree: Path, namespace: str, pod: str, container: str, *, previous: bool
) -> Path | None:
    """Return the file of a container's log, or None if there is none.

    The names must be single path components. The `.insecure.log` file, which was fetched without TLS
    verification, is used if the normal log is missing, or if only the insecure one has content.
    """
    file_stem = "previous" if previous else "current"
    folder = f"{NAMESPACES_FOLDER}/{namespace}/{PODS}/{pod}/{container}/{container}/logs"
    candidate_paths = [
        resolve_path_inside(tree, f"{folder}/{file_stem}{suffix}") for suffix in (".log", ".insecure.log")
    ]
    existing_files = [path for path in candidate_paths if path.is_file()]
    return next(
        (file for file in existing_files if file.stat().st_size),
        existing_files[0] if existing_files else None,
    )


def _iter_namespace_resource_files(folder: Path) -> Iterator[ResourceFile]:
    for suffix in OBJECT_FILE_SUFFIXES:
        namespace_file = folder / f"{folder.name}{suffix}"
        if namespace_file.is_file():
            reject_symlink(namespace_file)
            yield ("", "namespaces"), "", namespace_file
    yield from _iter_api_group_files(folder, folder.name)
    for pod in list_folder_entries(folder / PODS):
        if pod.is_dir():
            yield from (
                (("", PODS), folder.name, file)
                for file in _iter_object_files_with_stem(Path(pod.path), pod.name)
            )


def _iter_object_files_with_stem(folder: Path, stem: str) -> Iterator[Path]:
    yield from (
        Path(dir_entry.path)
        for dir_entry in list_folder_entries(folder)
        if dir_entry.name in {stem + suffix for suffix in OBJECT_FILE_SUFFIXES}
    )


def _iter_api_group_files(folder: Path, namespace: str) -> Iterator[ResourceFile]:
    """Yield the files `GROUP/RESOURCE.yaml` and `GROUP/RESOURCE/NAME.yaml` in a folder."""
    for group in list_folder_entries(folder):
        if group.is_dir() and not (namespace and group.name == PODS):
            yield from _iter_resource_files_in_group(
                Path(group.path), "" if group.name == "core" else group.name, namespace
            )


def _iter_resource_files_in_group(folder: Path, group: str, namespace: str) -> Iterator[ResourceFile]:
    entries = sorted(list_folder_entries(folder), key=lambda entry: (entry.is_dir(), entry.name))
    for entry in entries:
        plural = entry.name if entry.is_dir() else Path(entry.name).stem
        if _PLURAL_PATTERN.fullmatch(plural) and (entry.is_dir() or _is_object_file(entry)):
            files = list_folder_entries(Path(entry.path)) if entry.is_dir() else [entry]
            key = _resolve_resource_key(group, plural)
            yield from ((key, namespace, Path(file.path)) for file in files if _is_object_file(file))


def _resolve_resource_key(group: str, plural: str) -> tuple[str, str]:
    """Return the full group name and the plural. A gatherer may write `networking` for `networking.k8s.io`."""
    if (group, plural) in BUILT_IN_KINDS or "." in group:
        return group, plural
    return next(
        (
            (built_in_group, built_in_plural)
            for built_in_group, built_in_plural in BUILT_IN_KINDS
            if built_in_plural == plural and built_in_group.partition(".")[0] == group
        ),
        (group, plural),
    )


def _is_object_file(entry: os.DirEntry[str]) -> bool:
    return entry.name.endswith(OBJECT_FILE_SUFFIXES) and entry.is_file()


def list_folder_entries(folder: Path) -> list[os.DirEntry[str]]:
    """Return the entries of a folder sorted by name, or an empty list if the folder does not exist.

    Raises BadInput if an entry is a symbolic link or the folder cannot be read.
    """
    if not folder.is_dir():
        return []
    return sorted(list_folder_rejecting_symlinks(folder), key=lambda entry: entry.name)
