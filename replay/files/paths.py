"""Resolves paths so that they cannot leave the replay's folder.

Threat: an untrusted replay that points at the user's own files. Mechanism: every path component is checked,
and no symbolic link is followed. Guarantee: every opened file is under the given folder.
"""

from __future__ import annotations

import errno
import os
import stat
from pathlib import Path, PurePosixPath

from interlock.core.errors import BadInput


def resolve_path_inside(folder: Path, relative_path: str) -> Path:
    """Return `relative_path` under `folder`.

    Raises BadInput if the path is absolute, contains `..`, or passes through a symbolic link.
    """
    parts = PurePosixPath(relative_path).parts
    if not relative_path or relative_path.startswith("/") or ".." in parts or "\0" in relative_path:
        raise BadInput(
            f"path {relative_path!r} leaves the replay folder", hint="name a path inside the folder"
        )
    path = folder
    for part in parts:
        path = path / part
        reject_symlink(path)
    return path


def reject_symlink(path: Path) -> None:
    """Raise BadInput if `path` is a symbolic link, regardless of its target."""
    if path.is_symlink():
        raise BadInput(f"{path} is a symbolic link", hint="a replay holds plain files and folders only")


def is_single_path_component(name: str) -> bool:
    """Return whether `name` is a single path component, such as a namespace, pod or container name."""
    return bool(name) and name not in {".", ".."} and not any(char in name for char in "/\\\0")


def read_regular_file(path: Path) -> bytes:
    """Read the bytes of a regular file.

    A symbolic link is refused, even if the file became one just before it was opened. A pipe is refused
    because reading it would block. Raises OSError if the path is not a regular file or cannot be read.
    """
    descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    with os.fdopen(descriptor, "rb") as file:
        if not stat.S_ISREG(os.fstat(descriptor).st_mode):
            raise OSError(errno.EINVAL, "it is no regular file")
        return file.read()


def list_folder_rejecting_symlinks(folder: Path) -> list[os.DirEntry[str]]:
    """Return the entries of a folder. Raises BadInput if it cannot be read or holds a symbolic link."""
    try:
        entries = list(os.scandir(folder))
    except OSError as error:
        raise BadInput(f"cannot read {folder}: {error.strerror}") from error
    for entry in entries:
        if entry.is_symlink():
            reject_symlink(Path(entry.path))
    return entries
