"""Lists the files of a commit, and compares a content with a listed one."""

from __future__ import annotations

import hashlib
from typing import NamedTuple

from interlock.index.git.repository import Repository


class TreeEntry(NamedTuple):
    """`size` is None for a submodule, and in a listing without the option `--long`."""

    mode: str
    blob: str
    size: int | None


def list_tree_entries(
    repository: Repository, *arguments: str, limit: int = 40_000_000, errors: str = "replace"
) -> dict[str, TreeEntry]:
    """Return what `git ls-tree` lists, by path. `errors` says how to decode a name that is not UTF-8."""
    listing = repository.read("ls-tree", "-r", "-z", "--full-tree", *arguments, limit=limit)
    entries = {}
    for line in listing.decode(errors=errors).split("\0")[:-1]:
        header, _, path = line.partition("\t")
        mode, _, blob, *size = header.split()
        entries[path] = TreeEntry(mode, blob, int(size[0]) if size and size[0].isdigit() else None)
    return entries


def has_blob_id(content: bytes, blob: str) -> bool:
    hash_function = hashlib.sha256 if len(blob) == 64 else hashlib.sha1
    return hash_function(b"blob %d\0" % len(content) + content).hexdigest() == blob
