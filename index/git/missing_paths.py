"""Finds the submodules and symbolic links of a commit whose content is not in its checked-out folder."""

from __future__ import annotations

import os
from collections.abc import Mapping
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from interlock.core.errors import InterlockError, Unreachable
from interlock.core.formats.missing_paths import (
    UNFETCHED_SUBMODULE,
    UNRESTORED_LINK,
    MissingPath,
    add_linked_paths,
    move_missing_paths,
)
from interlock.index.git.repository import Repository, repository_of, resolve_git_directories
from interlock.index.git.submodules import list_submodules
from interlock.index.git.tree_entries import TreeEntry, has_blob_id, list_tree_entries

_LINK_MODE, _SUBMODULE_MODE = "120000", "160000"
_MAX_LINK_BYTES = 4096


def find_missing_paths(folder: Path) -> tuple[MissingPath, ...]:
    """Return what is missing below a folder, by paths from that folder. Outside a repository, nothing is.

    If Git cannot read the repository, only the submodules that `.gitmodules` lists are found.
    """
    folder = folder.resolve()
    root = next((parent for parent in (folder, *folder.parents) if (parent / ".git").exists()), folder)
    try:
        repository = _open_repository(folder, root)
        entries = _list_links_and_submodules(repository) if repository else {}
        submodules = _map_submodules(repository) if repository else {}
    except Unreachable:  # a busy machine must not hide a gap
        raise
    except InterlockError:
        repository = None
    if repository is None:
        entries = _list_declared_submodules(root)
        submodules = {}
    else:
        root = repository.root
    missing_paths = []
    links = {}
    for path, entry in entries.items():
        file = root / path
        if entry.mode == _SUBMODULE_MODE:
            if not _has_files(file):
                missing_paths.append(submodules.get(path) or MissingPath(path, UNFETCHED_SUBMODULE))
        elif file.is_symlink():
            links[path] = _to_repository_path(root, os.path.realpath(file))
        elif _is_link_missing(file, entry):
            missing_paths.append(MissingPath(path, UNRESTORED_LINK))
    all_paths = add_linked_paths(missing_paths, links)
    return move_missing_paths(all_paths, old_folder=_to_repository_path(root, str(folder)))


def _open_repository(folder: Path, root: Path) -> Repository | None:
    git_folders = resolve_git_directories(root / ".git") if (root / ".git").exists() else None
    if git_folders is None:
        return repository_of(folder)
    # Git creates lock files in its folder for each commit and checkout.
    return _open_unchanged_repository(folder, git_folders[0].stat().st_mtime_ns)


@lru_cache(maxsize=256)
def _open_unchanged_repository(folder: Path, _change_stamp: int) -> Repository | None:
    return repository_of(folder)


@lru_cache(maxsize=256)
def _list_links_and_submodules(repository: Repository) -> Mapping[str, TreeEntry]:
    entries = list_tree_entries(repository, repository.commit)
    return {path: entry for path, entry in entries.items() if entry.mode in (_LINK_MODE, _SUBMODULE_MODE)}


@lru_cache(maxsize=256)
def _map_submodules(repository: Repository) -> Mapping[str, MissingPath]:
    if all(entry.mode != _SUBMODULE_MODE for entry in _list_links_and_submodules(repository).values()):
        return {}
    submodules = list_submodules(repository, list_tree_entries(repository, repository.commit))
    return {submodule.path: submodule for submodule in submodules}


def _list_declared_submodules(root: Path) -> dict[str, TreeEntry]:
    entries = {}
    file = root / ".gitmodules"
    with suppress(OSError):
        lines = [] if file.is_symlink() else file.read_text(errors="replace").splitlines()
        for line in lines:
            key, _, value = line.partition("=")
            path = value.strip().strip('"')
            if key.strip() == "path" and (root / path).is_dir():
                entries[path] = TreeEntry(_SUBMODULE_MODE, "", None)
    return entries


def _to_repository_path(root: Path, real_path: str) -> str:
    path = os.path.relpath(real_path, root)
    return "" if path == "." else path


def _has_files(folder: Path) -> bool:
    try:
        return any(child.name != ".git" for child in folder.iterdir())
    except OSError:
        return False


def _is_link_missing(file: Path, entry: TreeEntry) -> bool:
    """With `core.symlinks=false`, Git writes a file that holds the target. Any other file is a person's edit."""
    if not file.is_file():
        return not file.exists()
    with suppress(OSError), file.open("rb") as stream:
        return has_blob_id(stream.read(_MAX_LINK_BYTES), entry.blob)
    return True
