"""Asks Git which untracked files of a folder it ignores.

Threat: a working copy holds private files, such as `.env`, and a repository's configuration names programs.

Mechanism: Git only lists names here, with its file monitor, hooks and transports switched off. It runs outside the
sandbox, because the answer depends on the person's own configuration and on files that only they may read.

Guarantee: a tracked file is never ignored, and nothing that the repository names is executed.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from functools import cached_property
from pathlib import Path
from posixpath import basename, dirname, join
from unicodedata import normalize

from interlock.core.errors import InterlockError, NotServed

MIRROR_DIR_NAME, TREES_DIR_NAME = "repository.git", "trees"
_TIMEOUT_SECONDS = 20.0
_MAX_OUTPUT_BYTES = 200_000_000
_GIT_COMMAND = ("git", "-c", "core.fsmonitor=false", "-c", "core.hooksPath=/dev/null")
_GIT_VARIABLES = {
    "GIT_OPTIONAL_LOCKS": "0",
    "GIT_NO_LAZY_FETCH": "1",
    "GIT_ALLOW_PROTOCOL": "",
    "LC_ALL": "C",
}
_CONFIG_VARIABLES = ("XDG_CONFIG_HOME", "GIT_CONFIG_GLOBAL", "GIT_CONFIG_SYSTEM", "GIT_CONFIG_NOSYSTEM")
"""With `HOME`, they lead to the person's global excludes."""
_ARBITRARY_NAME = "any-new-file"


class IgnoredPaths:
    """The untracked, ignored files and folders below `root`, by their relative paths. An instance serves one call.

    A person chose `root`, so it counts as no repository if Git ignores it as a whole. Each clone or submodule below it
    has its own rules. Methods raise NotServed if Git cannot answer.
    """

    def __init__(self, root: Path) -> None:
        self.root = root.resolve()
        self._paths: set[str] = set()
        self._is_ignored_by_folder: dict[str, bool] = {}

    def has_path(self, path: str) -> bool:
        # On macOS, Git composes the accents that the file system keeps apart.
        return self._is_folder_ignored(dirname(path)) or normalize("NFC", path) in self._paths

    def require_answer(self) -> None:
        """Raise NotServed now if Git cannot answer for the root. A walk would only warn, and list no file."""
        self._is_folder_ignored("")

    def has_any_path(self, folders: Iterable[str]) -> bool:
        """Return whether anything is ignored in the repositories that hold these folders."""
        return any(map(self._is_folder_ignored, folders)) or bool(self._paths)

    def _is_folder_ignored(self, folder: str) -> bool:
        """Take '' for the root."""
        if folder not in self._is_ignored_by_folder:
            is_ignored = bool(folder) and self.has_path(folder)
            if not is_ignored:
                self._paths.update(normalize("NFC", join(folder, path)) for path in self._ask_git(folder))
            self._is_ignored_by_folder[folder] = is_ignored
        return self._is_ignored_by_folder[folder]

    def _ask_git(self, folder: str) -> list[str]:
        """Return the ignored paths below a folder at which other rules start."""
        if os.path.lexists(f"{self.root}/{folder}/.git"):
            return _list_ignored_paths(self.root / folder, "")
        if folder or self._outer_clone is None:
            return []
        prefix = f"{self.root.relative_to(self._outer_clone).as_posix()}/"
        if _is_wholly_ignored(self._outer_clone, prefix):
            return []
        return _list_ignored_paths(self._outer_clone, prefix)

    @cached_property
    def _outer_clone(self) -> Path | None:
        for folder in self.root.parents:
            if folder.name == TREES_DIR_NAME and (folder.parent / MIRROR_DIR_NAME).is_dir():
                return None  # our copy of a commit holds only tracked files, wherever the cache lies
            if os.path.lexists(folder / ".git"):
                return folder
        return None


def _list_ignored_paths(clone: Path, prefix: str) -> list[str]:
    paths = _list_files(clone, prefix, "--others", "--ignored", "--directory")
    if prefix in paths:  # Git names only the folder if each of its files is ignored
        paths = _list_files(clone, prefix, "--others", "--ignored")
    return [path.removeprefix(prefix).rstrip("/") for path in paths]


def _is_wholly_ignored(clone: Path, prefix: str) -> bool:
    """Git would ignore any new file there, and sees at most placeholders such as `.gitkeep`."""
    new_path = os.fsencode(f"./{prefix}{_ARBITRARY_NAME}")
    if not _run_git(clone, "check-ignore", "--no-index", "--stdin", "-z", stdin=new_path):
        return False
    return all(basename(path).startswith(".") for path in _list_files(clone, prefix, "--cached"))


def _list_files(clone: Path, prefix: str, *options: str) -> list[str]:
    listing = _run_git(clone, "ls-files", "-z", "--exclude-standard", *options, "--", f":(literal){prefix}")
    return [os.fsdecode(path) for path in listing.split(b"\0") if path]


def _run_git(clone: Path, *arguments: str, stdin: bytes = b"") -> bytes:
    """Return nothing if the `.git` entry is no repository, as in a copy of a worktree."""
    from interlock.core.process import run

    config_variables = {name: os.environ[name] for name in _CONFIG_VARIABLES if name in os.environ}
    location_variables = {"GIT_DIR": str(clone / ".git"), "GIT_WORK_TREE": str(clone)}
    try:
        process = run(
            [*_GIT_COMMAND, *arguments],
            environment=config_variables | location_variables | _GIT_VARIABLES,
            cwd=clone,
            given=stdin,
            seconds=_TIMEOUT_SECONDS,
            limit=_MAX_OUTPUT_BYTES,
        )
    except InterlockError as error:
        raise _build_listing_error(error.message) from None
    if b"not a git repository" in process.err or b"invalid gitfile format" in process.err:
        return b""
    if process.cut or process.code not in (0, 1):  # `check-ignore` says "no" with 1
        raise _build_listing_error("`git ls-files` fails there")
    return process.out


def _build_listing_error(reason: str) -> NotServed:
    return NotServed(
        f"Git cannot say which files it ignores: {reason}", hint="check that `git status` works in the clone"
    )
