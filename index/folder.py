"""Lists and reads the files of a knowledge folder safely.

Threat: somebody else controls the folder's content (a checkout, a mounted volume, a symlink to /etc/shadow).

Mechanism: every file is opened from the folder's descriptor, one path component at a time, and never through
a symlink. A symlink to a file is read only by its resolved path inside the folder. Only regular files of a
limited size are read.

Guarantee: no byte from outside the folder is returned, and nothing in the folder can hang or crash the
reader. No file that Git ignores is listed.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from operator import attrgetter
from pathlib import Path

from interlock.core.errors import BadInput, NotServed
from interlock.index.chunks import FileWarning
from interlock.index.ignored_paths import IgnoredPaths

MAX_FILES = 20_000
_SKIPPED_FOLDERS = frozenset(
    {".git", ".hg", ".svn", "node_modules", "__pycache__", ".venv", ".tox", ".ipynb_checkpoints"}
    | {".terraform", ".terragrunt-cache", ".terragrunt-stack", ".terraspace-cache", ".external_modules"}
    | {"cdk.out", "cdktf.out", ".serverless", ".aws-sam", ".mypy_cache", ".pytest_cache", ".ruff_cache"}
    | {"_site", ".jekyll-cache", ".docusaurus", ".doctrees", ".next"}
)
_GENERATED_FOLDER_MARKERS = frozenset({"CACHEDIR.TAG", "pyvenv.cfg", ".buildinfo"})
"""Caches, virtual environments and Sphinx put these files into folders that can have any name."""
_SITE_CONFIG_FILES = frozenset(
    {
        "mkdocs.yml",
        "mkdocs.yaml",
        "hugo.toml",
        "hugo.yaml",
        "config.toml",
        "config.rb",
        "docusaurus.config.js",
        "docusaurus.config.ts",
    }
)
_SITE_OUTPUT_FOLDERS = frozenset({"site", "public", "build"})


@dataclass(frozen=True, slots=True)
class SourceFile:
    """A file in a knowledge folder.

    `path` is relative to the folder. `resolved_parts` is that path with symlinks resolved. `change_stamp`
    holds the file's times and size, which show whether it changed.
    """

    path: str
    resolved_parts: tuple[str, ...]
    change_stamp: tuple[int, int, int]


def resolve_knowledge_folder(folder: Path | str) -> Path:
    """Return the absolute path of a knowledge folder.

    Raises BadInput if the path is missing or is not a folder.
    """
    root = Path(folder)
    if not root.is_dir():
        problem = "is not a folder" if root.exists() else "does not exist"
        raise BadInput(
            f"knowledge folder {str(folder)!r} {problem}", hint="name a folder of runbooks or code"
        )
    return root.resolve()


def walk_source_files(
    root: Path,
    warnings: list[FileWarning],
    is_included: Callable[[str], bool] = lambda _: True,
    *,
    folder: str = "",
    is_ignored: Callable[[str], bool] | None = None,
) -> Iterator[SourceFile]:
    """Yield up to `MAX_FILES` files under `root` that `is_included` accepts, sorted within each folder.

    Append to `warnings` for unreadable files and when the limit is reached. What Git ignores, folders such
    as `.git` and generated copies are skipped silently, and so are symlinks to files that the walk finds anyway.

    The walk starts at `folder`, even if that is a generated one. `is_ignored` stands in for Git's answer.
    """
    is_ignored = is_ignored or IgnoredPaths(root).has_path
    files = _iter_readable_files(root, Path(folder).parts, warnings, is_included, is_ignored)
    for count, file in enumerate(files):
        if count == MAX_FILES:
            warnings.append(FileWarning(".", f"more than {MAX_FILES} files; the rest was not read"))
            return
        yield file


def read_file_bytes(root: Path, source: SourceFile, max_bytes: int) -> bytes | FileWarning:
    """Return the bytes of a file, or a warning that says why it was not read."""
    try:
        with os.fdopen(_open_without_symlinks(root, source.resolved_parts), "rb") as file:
            return _enforce_file_size_limit(source, file.read(max_bytes + 1), max_bytes)
    except OSError as error:
        return FileWarning(source.path, f"not read: {error.strerror or error}")


def _enforce_file_size_limit(file: SourceFile, content: bytes, max_bytes: int) -> bytes | FileWarning:
    if len(content) > max_bytes:
        return FileWarning(file.path, f"not read: larger than {max_bytes // 1024 // 1024} MB")
    return content


def _iter_readable_files(
    root: Path,
    start_parts: tuple[str, ...],
    warnings: list[FileWarning],
    is_included: Callable[[str], bool],
    is_ignored: Callable[[str], bool],
) -> Iterator[SourceFile]:
    # Each exact search repeats this walk, so a regular file costs one `stat` and no `Path`.
    pending_folders: list[tuple[str, ...]] = [start_parts]
    while pending_folders:
        parts = pending_folders.pop()
        subfolders = []
        entries = _list_folder_entries(root, parts, warnings)
        if parts != start_parts and _is_generated_folder(root, parts, {entry.name for entry in entries}):
            continue
        try:
            entries = [entry for entry in entries if not is_ignored("/".join((*parts, entry.name)))]
        except NotServed as error:
            warnings.append(FileWarning(_format_path_for_display(Path(*parts)), f"not read: {error.message}"))
            continue
        for entry in entries:
            entry_parts = (*parts, entry.name)
            if entry.is_dir(follow_symlinks=False):
                if not _is_skipped_folder(entry.name):
                    subfolders.append(entry_parts)
                continue
            if entry.name == ".git":  # a worktree or a submodule has a file in place of the folder
                continue
            file_or_warning = _inspect_scanned_entry(root, entry, entry_parts)
            if file_or_warning is None or not is_included(file_or_warning.path):
                continue
            if isinstance(file_or_warning, SourceFile):
                yield file_or_warning
            else:
                warnings.append(file_or_warning)
        pending_folders += reversed(subfolders)


def _list_folder_entries(
    root: Path, parts: tuple[str, ...], warnings: list[FileWarning]
) -> list[os.DirEntry[str]]:
    try:
        with os.scandir("/".join((str(root), *parts))) as entries:
            return sorted(entries, key=attrgetter("name"))
    except OSError as error:
        warnings.append(FileWarning(_format_path_for_display(Path(*parts)), f"not read: {error.strerror}"))
        return []


def _inspect_scanned_entry(
    root: Path, entry: os.DirEntry[str], parts: tuple[str, ...]
) -> SourceFile | FileWarning | None:
    path = "/".join(parts)
    try:
        if path.isascii() and not entry.is_symlink():
            return _build_source_file_from_stat(path, parts, entry.stat(follow_symlinks=False))
        if entry.is_dir():
            return None
    except OSError:
        pass  # the closer inspection gives the warning
    return _inspect_directory_entry(root, Path(entry.path))


def _is_generated_folder(root: Path, parts: tuple[str, ...], names: set[str]) -> bool:
    """Return whether a folder is marked as generated, or is a site that was built from the pages beside it."""
    if parts[-1] in _SITE_OUTPUT_FOLDERS and "index.html" in names:
        return any(os.path.lexists(root.joinpath(*parts[:-1], name)) for name in _SITE_CONFIG_FILES)
    return not _GENERATED_FOLDER_MARKERS.isdisjoint(names)


def _is_skipped_folder(name: str) -> bool:
    # A mounted ConfigMap stores its data in `..<date>`, and each of its files is a symlink into that folder.
    return name in _SKIPPED_FOLDERS or name.startswith("..")


def _inspect_directory_entry(root: Path, file: Path) -> SourceFile | FileWarning | None:
    path = _format_path_for_display(file.relative_to(root))
    try:
        resolved_path = file.resolve(strict=True) if file.is_symlink() else file
        if not resolved_path.is_relative_to(root):
            return FileWarning(path, "not read: a symlink that leaves the folder")
        parts = resolved_path.relative_to(root).parts
        if resolved_path != file and not any(part.startswith("..") for part in parts):
            return None  # the walk also finds the target under its own name
        return _build_source_file_from_stat(path, parts, resolved_path.lstat())
    except OSError, RuntimeError:
        return FileWarning(path, "not read: a broken symlink or a file that went away")


def _build_source_file_from_stat(
    path: str, parts: tuple[str, ...], status: os.stat_result
) -> SourceFile | FileWarning:
    if not stat.S_ISREG(status.st_mode):
        return FileWarning(path, "not read: not a regular file")
    return SourceFile(path, parts, (status.st_mtime_ns, status.st_ctime_ns, status.st_size))


def _format_path_for_display(path: Path) -> str:
    return os.fsencode(path.as_posix()).decode("utf-8", "replace")


def _open_without_symlinks(root: Path, parts: tuple[str, ...]) -> int:
    """Open the regular file at `parts` under `root` and return its descriptor.

    The call never follows a symlink and never blocks, as opening a FIFO normally would.
    """
    directory_fd = os.open(root, os.O_RDONLY | os.O_DIRECTORY)
    try:
        for part in parts[:-1]:
            child_fd = os.open(part, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=directory_fd)
            os.close(directory_fd)
            directory_fd = child_fd
        file_fd = os.open(parts[-1], os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=directory_fd)
    finally:
        os.close(directory_fd)
    if not stat.S_ISREG(os.fstat(file_fd).st_mode):
        os.close(file_fd)
        raise OSError(0, "not a regular file")
    return file_fd
