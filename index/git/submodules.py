"""Reads the address and the pinned commit of each submodule of a commit."""

from __future__ import annotations

from collections.abc import Mapping
from posixpath import join

from interlock.core.errors import InterlockError
from interlock.core.formats.git_submodules import SUBMODULES_FILE_NAME, map_submodule_urls
from interlock.core.formats.missing_paths import UNFETCHED_SUBMODULE, MissingPath
from interlock.index.git.forge_links import find_local_clone
from interlock.index.git.repository import Repository, read_metadata
from interlock.index.git.revisions import read_blobs
from interlock.index.git.tree_entries import TreeEntry, list_tree_entries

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


def map_pinned_blobs(repository: Repository, path: str, commit: str) -> dict[str, str]:
    """Return the blob of each file that a submodule has at `commit`, by its path in `repository`.

    Return nothing unless Git keeps the submodule's data inside that of `repository`, because `.git` can name any folder.
    """
    root = repository.root / path
    git_dir = (root / read_metadata(root / ".git").removeprefix("gitdir:").strip()).resolve()
    if not git_dir.is_relative_to(repository.git_dir.resolve()):
        return {}
    submodule = Repository(git_dir=git_dir, common_dir=git_dir, root=root, commit=commit)
    try:
        entries = list_tree_entries(submodule, commit)
    except InterlockError:  # the commit is not fetched
        return {}
    blobs = {name: entry.blob for name, entry in entries.items()}
    for name, entry in entries.items():
        if entry.mode == SUBMODULE_MODE:
            blobs |= map_pinned_blobs(submodule, name, entry.blob)
    return {join(path, name): blob for name, blob in blobs.items()}
