"""The files of a repository in memory. Listing a folder does not look at the other paths."""

from __future__ import annotations

import posixpath
from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cached_property
from typing import Any, cast

Files = Mapping[str, bytes]
"""The content of each file, by its path from the root of the repository."""
ReadResults = dict[str, dict[Callable[[str, bytes], Any], Any]]
"""What each function has found in each file."""


class FileTree(Mapping[str, bytes]):
    """Contents by path. `prepare`, such as the redaction, changes a content when it is first read.

    `is_hidden` says whether a path would be left out of the tree even if it existed.
    """

    def __init__(
        self,
        contents: Files,
        prepare: Callable[[str, bytes], bytes] | None = None,
        is_hidden: Callable[[str], bool] = lambda _path: False,
    ) -> None:
        self.is_hidden = is_hidden
        self._contents = contents
        self._prepare = prepare
        self._source: FileTree | None = None
        self.results: ReadResults = {}

    def __getitem__(self, path: str) -> bytes:
        return self._contents[path] if self._prepare is None else self.skim_file(path, self._prepare)

    def __contains__(self, path: object) -> bool:
        return path in self._contents

    def __iter__(self) -> Iterator[str]:
        return iter(self._contents)

    def __len__(self) -> int:
        return len(self._contents)

    @property
    def unprepared_contents(self) -> Files:
        return self._contents

    @cached_property
    def sorted_paths(self) -> list[str]:
        return sorted(self._contents)

    def skim_file[ResultT](self, path: str, read: Callable[[str, bytes], ResultT]) -> ResultT:
        """See the function `skim_file`."""
        if read not in self.results.get(path, ()):
            result = self._source.skim_file(path, read) if self._source else read(path, self._contents[path])
            self.results.setdefault(path, {}).setdefault(read, result)
        return cast(ResultT, self.results[path][read])

    def open_view(self) -> FileTree:
        """Return the same tree without its `results`, so that they show what one reader has read."""
        view = FileTree(self._contents, self._prepare, self.is_hidden)
        view._source = self
        view.sorted_paths = self.sorted_paths
        return view

    def replace_files(self, changes: Mapping[str, bytes | None]) -> FileTree:
        """Return the tree after a change, in which None removes a file. The other files keep their results."""
        contents = dict(self._contents)
        results = dict(self.results)
        for path, content in changes.items():
            results.pop(path, None)
            if content is None:
                contents.pop(path, None)
            else:
                contents[path] = content
        has_same_paths = self.has_same_paths_after(changes)
        tree = FileTree(
            contents if has_same_paths else dict(sorted(contents.items())), self._prepare, self.is_hidden
        )
        tree.results = results
        if has_same_paths:
            tree.sorted_paths = self.sorted_paths
        return tree

    def has_same_paths_after(self, changes: Mapping[str, bytes | None]) -> bool:
        return all((path in self) == (content is not None) for path, content in changes.items())

    def confirms_results(self, results: ReadResults, paths: Iterable[str]) -> bool:
        """Return whether all that was read from these files in another tree reads the same here."""
        return all(
            self.skim_file(path, read) == result
            for path in paths
            for read, result in results.get(path, {}).items()
        )


def skim_file[ResultT](files: Files, path: str, read: Callable[[str, bytes], ResultT]) -> ResultT:
    """Return what a module-level function finds in a file. A `FileTree` remembers it.

    The function gets the content before its preparation, which spares the redaction of files that nobody will see.
    So it may return only truth values, paths, names and digests, never values.
    """
    return files.skim_file(path, read) if isinstance(files, FileTree) else read(path, files[path])


def may_file_exist(files: Files, path: str) -> bool:
    return path in files or (isinstance(files, FileTree) and files.is_hidden(path))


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


def iter_parent_folders(path: str) -> Iterator[str]:
    """Yield the folders above a path, from the nearest to the root of the repository."""
    while path:
        path = path.rpartition("/")[0]
        yield path


def is_in_folder(path: str, folder: str) -> bool:
    """Return whether a path is `folder` or is inside it. The empty folder contains every path."""
    return not folder or f"{path}/".startswith(f"{folder}/")
