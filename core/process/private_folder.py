"""Temporary folders that hold a run's files, and are removed even if this process is killed.

A process locks each folder that it uses. Before its first one, it removes the folders that nobody has locked.
"""

from __future__ import annotations

import fcntl
import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path

_PREFIX = "interlock-run-"
_MAX_PARENT_BYTES = 62
"""The path of a Unix socket has at most 103 bytes on macOS, and a provider puts one into the folder."""


@contextmanager
def open_private_folder() -> Iterator[Path]:
    """Yield the real path of an empty folder that only this user can enter."""
    parent = _choose_parent_folder()
    _remove_abandoned_folders(parent)
    while True:
        folder = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=parent))
        with _lock_folder(folder) as is_locked:
            # Another process may have taken it for abandoned just now.
            if not is_locked:
                continue
            try:
                yield folder
            finally:
                _remove_folder(folder)
            return


def _choose_parent_folder() -> Path:
    parent = Path(tempfile.gettempdir()).resolve()
    if len(bytes(parent)) > _MAX_PARENT_BYTES:
        return Path("/tmp").resolve()  # noqa: S108 - the new folder is private
    return parent


@cache
def _remove_abandoned_folders(parent: Path) -> None:
    for folder in parent.glob(f"{_PREFIX}*"):
        with suppress(OSError), _lock_folder(folder) as is_locked:
            if is_locked and folder.stat().st_uid == os.geteuid():
                _remove_folder(folder)


@contextmanager
def _lock_folder(folder: Path) -> Iterator[bool]:
    """Yield whether the folder exists and is now locked by this call."""
    try:
        descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    except FileNotFoundError:
        yield False
        return
    try:
        yield _try_lock(descriptor) and folder.exists()
    finally:
        os.close(descriptor)


def _try_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _remove_folder(folder: Path) -> None:
    with suppress(RecursionError):
        shutil.rmtree(folder, ignore_errors=True)
