"""The files of a repository in memory. Listing a folder does not look at the other paths."""

from __future__ import annotations

import posixpath
from bisect import bisect_left
from collections.abc import Callable, Iterator, Mapping
from functools import cached_property

Files = Mapping[str, bytes]
"""The content of each file, by its path from the root of the repository."""


class FileTree(Mapping[str, bytes]):
    """Contents by path. `prepare`, such as the redaction, changes a content when it is first read."""

    def __init__(self, contents: Files, prepare: Callable[[str, bytes], bytes] | None = None) -> None:
        self._contents = contents
        self._prepare = prepare
        self._prepared_contents: dict[str, bytes] = {}

    def __getitem__(self, path: str) -> bytes:
        if self._prepare is None:
            return self._contents[path]
        if path not in self._prepared_contents:
            self._prepared_contents[path] = self._prepare(path, self._contents[path])
        return self._prepared_contents[path]

    def __contains__(self, path: object) -> bool:
        return path in self._contents

    def __iter__(self) -> Iterator[str]:
        return iter(self._contents)

    def __len__(self) -> int:
        return len(self._contents)

    @cached_property
    def sorted_paths(self) -> list[str]:
        return sorted(self._contents)


def list_folder_files(files: Files, folder: str | None) -> frozenset[str]:
    """Return the paths below a folder; '' is the root. Pass a `FileTree` if you list many folders."""
    if not folder:
        return frozenset(() if folder is None else files)
    paths = files.sorted_paths if isinstance(files, FileTree) else sorted(files)
    folder = folder.rstrip("/")
    start = bisect_left(paths, f"{folder}/")
    end = bisect_left(paths, f"{folder}0")  # "0" follows "/"
    return frozenset(paths[start:end])


def list_direct_files(files: Files, folder: str) -> list[str]:
    """Return the sorted paths in a folder, without those of its subfolders."""
    return sorted(path for path in list_folder_files(files, folder) if path.rpartition("/")[0] == folder)


def join_repository_path(folder: str, path: str) -> str:
    """Join a folder and a path into a path from the root of the repository, which itself is ''."""
    joined_path = posixpath.normpath(posixpath.join(folder, path)).lstrip("/")
    return "" if joined_path == "." else joined_path
