"""Reads the address and the pinned commit of each submodule of a commit, and opens those that are checked out."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from interlock.core.errors import InterlockError
from interlock.core.formats.git_submodules import SUBMODULES_FILE_NAME, map_submodule_urls
from interlock.core.formats.missing_paths import UNFETCHED_SUBMODULE, MissingPath
from interlock.index.git.forge_links import find_local_clone
from interlock.index.git.repository import Repository, read_metadata, repository_of
from interlock.index.git.revisions import read_blobs
from interlock.index.git.tree_entries import TreeEntry

SUBMODULE_MODE = "160000"
_MAX_FILE_BYTES = 200_000


def list_submodules(repository: Repository, entries: Mapping[str, TreeEntry]) -> list[MissingPath]:
    """`entries` are those of the commit, with its `.gitmodules`."""
    commits = {path: entry.blob for path, entry in entries.items() if entry.mode == SUBMODULE_MODE}
    urls: dict[str, str] = {}
    if commits and SUBMODULES_FILE_NAME in entries:
        blob = entries[SUBMODULES_FILE_NAME].blob
        text = read_blobs(repository, [blob], _MAX_FILE_BYTES).get(blob, b"").decode(errors="replace")
        clone = find_local_clone(repository.root) if "../" in text else None
        urls = map_submodule_urls(text, clone.remote_url if clone else "")
    return [
        MissingPath(path, UNFETCHED_SUBMODULE, url=urls.get(path, ""), commit=commit)
        for path, commit in commits.items()
    ]


def open_submodule(repository: Repository, root: Path) -> Repository | None:
    """Return the submodule at the commit that is checked out, or None if there is no readable one.

    A `.git` file can name any folder, so it is followed only into the data of `repository`.
    """
    dot_git = root / ".git"
    git_dir = (root / read_metadata(dot_git).removeprefix("gitdir:").strip()).resolve()
    if root.resolve() != root:
        return None
    try:
        if dot_git.is_dir():
            return repository_of(root)
        if not git_dir.is_relative_to(repository.git_dir.resolve()):
            return None
        submodule = Repository(git_dir=git_dir, common_dir=git_dir, root=root, commit="HEAD")
        commit = submodule.read("rev-parse", "--verify", "HEAD^{commit}")
    except InterlockError:
        return None
    return replace(submodule, commit=commit.decode().strip())
