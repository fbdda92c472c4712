"""Gives a review the files that configure it, as they were before the change.

Threat: a change edits the settings, rules or acceptances of its own review, or puts a link in their place.
Mechanism: such a file is copied from the base commit. Git checks nothing out, so attributes and filters do nothing.
Guarantee: `locate_path` returns a tracked path of the clone only if its content equals that of the base.
"""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path

from interlock.core.errors import BadInput, InterlockError, NotFound, NotServed
from interlock.index.git.repository import Repository, repository_of
from interlock.index.git.revisions import find_merge_base, read_blobs, resolve_branch_tip
from interlock.index.git.tree_entries import TreeEntry, list_tree_entries

_TARGET_BRANCH_VARIABLES = (
    "GITHUB_BASE_REF",
    "CI_MERGE_REQUEST_TARGET_BRANCH_NAME",
    "CHANGE_TARGET",
    "SYSTEM_PULLREQUEST_TARGETBRANCH",
)
_DEFAULT_BRANCHES = (
    "refs/remotes/origin/HEAD",
    "refs/remotes/origin/main",
    "refs/remotes/origin/master",
    "refs/heads/main",
    "refs/heads/master",
)
_LINK_MODE = "120000"
_PROGRAM_MODE = "100755"
_SUBMODULE_MODE = "160000"
_MAX_LINKS = 20
_MAX_BYTES = 200_000_000


class UnknownBase(BadInput):
    """The commit at which the change starts cannot be found."""


@dataclass(frozen=True)
class ReviewBase:
    """Where a local change starts: where `head` parted from the first of `names` that the clone has.

    `edited_paths` are the settings files that are already known to differ from that commit.
    """

    names: tuple[str, ...]
    head: str = "HEAD"
    edited_paths: tuple[str, ...] = ()
    is_at_tip: bool = False
    """Whether the target branch counts as it is now, and not as it was when the change parted from it."""

    @classmethod
    def from_target_branch(cls, environment: Mapping[str, str], name: str = "") -> ReviewBase:
        """Use the caller's `name`, or else the target of the pipeline's pull request, or else the default branch."""
        if name:
            return cls((name,))
        branches = filter(None, map(environment.get, _TARGET_BRANCH_VARIABLES))
        names = [f"refs/remotes/origin/{branch.removeprefix('refs/heads/')}" for branch in branches]
        if commit := environment.get("CI_MERGE_REQUEST_DIFF_BASE_SHA"):
            names.insert(0, commit)
        return cls(tuple(names) or _DEFAULT_BRANCHES)

    def find_commit(self, git: Repository) -> str:
        for name in self.names:
            with suppress(NotFound):
                commit = find_merge_base(git, name, find_merge_base(git, self.head, git.commit))
                return resolve_branch_tip(git, name) if self.is_at_tip else commit
        raise UnknownBase(
            "the base of the change is not in this clone",
            hint="fetch the target branch with its history (`fetch-depth: 0` for actions/checkout, "
            "`GIT_DEPTH: 0` in GitLab), or name it with --base",
        )


@dataclass
class BaseFiles:
    """The files of the clone at `root`. Git runs only when a path inside the clone is asked for."""

    root: Path | None
    base: ReviewBase
    cleanup: ExitStack
    edited_paths: set[str] = field(default_factory=set)
    _copy_folder: Path | None = None

    def locate_path(self, path: Path, *, trusts_untracked: bool = True) -> Path:
        """Return where to read a file or folder. The result does not exist if only the change has it.

        With `trusts_untracked`, a file that no commit has is the caller's. Raises UnknownBase.
        """
        own_path = self._find_clone_path(path)
        if own_path is None:
            return path
        try:
            base_path = self._follow_base_links(own_path)
        except UnknownBase:
            if not os.path.lexists(path) or (trusts_untracked and not self.is_tracked(path)):
                return path
            raise
        copy = self._locate_base_path(path, base_path, trusts_untracked=trusts_untracked)
        if copy != path:
            self.edited_paths.add(str(own_path.relative_to(self._git.root)))
        return copy

    def is_tracked(self, path: Path) -> bool:
        """Return whether the checked-out commit supplies this path, a file below it or a link above it."""
        own_path = self._find_clone_path(path)
        return own_path is not None and bool(_select_entries(self._head_entries, own_path))

    def is_in_clone(self, path: Path) -> bool:
        return self._find_clone_path(path) is not None

    def is_behind_tip(self) -> bool:
        """Return whether the target branch has moved on since the change parted from it."""
        if self.root is None:
            return False
        try:
            tip = replace(self.base, is_at_tip=True).find_commit(self._git)
        except UnknownBase:  # `locate_path` refuses each tracked file then
            return False
        return tip != self._base_commit

    def is_plain_folder(self, path: Path) -> bool:
        """Return whether the path is a folder that does not take the place of a file of the base."""
        own_path = self._find_clone_path(path)
        return own_path is not None and os.path.isdir(path) and own_path not in self._base_entries  # noqa: PTH112

    def is_copy(self, path: Path) -> bool:
        return self._copy_folder is not None and path.is_relative_to(self._copy_folder)

    def _locate_copy(self, base_path: Path) -> Path:
        """Create the folder at its first use, so that a killed review without copies leaves nothing behind."""
        if self._copy_folder is None:
            folder = self.cleanup.enter_context(tempfile.TemporaryDirectory(prefix="interlock-base-"))
            self._copy_folder = Path(folder)
        return self._copy_folder / base_path.relative_to(self._git.root)

    def _locate_base_path(self, path: Path, base_path: Path, *, trusts_untracked: bool) -> Path:
        if not base_path.is_relative_to(self._git.root):
            return path if os.path.realpath(path) == os.path.realpath(base_path) else base_path
        entries = _select_entries(self._base_entries, base_path)
        is_in_place = Path(os.path.realpath(path)) == base_path
        if not entries:
            is_untracked = not self.is_tracked(base_path) and (is_in_place or not self.is_tracked(path))
            is_callers = is_untracked and (trusts_untracked or not os.path.lexists(path))
            return path if is_callers else self._locate_copy(base_path)
        if any(entry.mode == _SUBMODULE_MODE for entry in entries.values()):
            if is_in_place and entries == _select_entries(self._head_entries, base_path):
                return path
            raise BadInput(
                f"the change edits {path}, which uses a submodule", hint="name a copy outside the clone"
            )
        contents = self._read_base_files(entries)
        if is_in_place and _has_same_files(base_path, contents):
            return path
        for file, content in contents.items():
            file_copy = self._locate_copy(file)
            file_copy.parent.mkdir(parents=True, exist_ok=True)
            file_copy.write_bytes(content)
            file_copy.chmod(0o700 if entries[file].mode == _PROGRAM_MODE else 0o600)
        return self._locate_copy(base_path)

    def _find_clone_path(self, path: Path) -> Path | None:
        """Return the absolute path, with only the links outside the clone resolved. None if it stays outside."""
        if self.root is None:
            return None
        current = Path()
        for part in path.absolute().parts:
            current = Path(os.path.normpath(current / part))
            if not current.is_relative_to(self.root):
                current = Path(os.path.realpath(current))
        return current if current.is_relative_to(self.root) else None

    def _follow_base_links(self, path: Path) -> Path:
        for _ in range(_MAX_LINKS):
            link = next((step for step in (path, *path.parents) if step in self._base_entries), None)
            if link is None or self._base_entries[link].mode != _LINK_MODE:
                return path
            destination = os.fsdecode(self._git.read("cat-file", "blob", self._base_entries[link].blob))
            path = Path(os.path.normpath(link.parent / destination / path.relative_to(link)))
        raise BadInput(f"{path} is a loop of links in the base commit", hint="name a file outside the clone")

    def _read_base_files(self, entries: Mapping[Path, TreeEntry]) -> dict[Path, bytes]:
        targets = {file: self._base_entries.get(self._follow_base_links(file)) for file in entries}
        blobs = {file: target.blob for file, target in targets.items() if target}
        contents = read_blobs(self._git, list(blobs.values()), _MAX_BYTES)
        if not contents.keys() >= set(blobs.values()):
            raise NotServed("the clone lacks files of the base commit", hint="clone without --filter")
        return {file: contents[blob] for file, blob in blobs.items()}

    @cached_property
    def _git(self) -> Repository:
        assert self.root
        try:
            git = repository_of(self.root)
        except InterlockError as error:
            raise UnknownBase(
                f"the base of the change cannot be read: {error.message}", hint=error.hint
            ) from None
        if git is None:
            raise UnknownBase(f"{self.root} is not a plain Git clone", hint="name files outside this folder")
        return git

    @cached_property
    def _base_commit(self) -> str:
        return self.base.find_commit(self._git)

    @cached_property
    def _base_entries(self) -> dict[Path, TreeEntry]:
        return _list_entries(self._git, self._base_commit)

    @cached_property
    def _head_entries(self) -> dict[Path, TreeEntry]:
        return _list_entries(self._git, self._git.commit)


@contextmanager
def open_base_files(folder: Path, base: ReviewBase) -> Iterator[BaseFiles]:
    """Open the clone around `folder`. Outside a clone, every file is the caller's."""
    with ExitStack() as cleanup:
        yield BaseFiles(find_clone_root(folder), base, cleanup, set(base.edited_paths))


def find_clone_root(folder: Path) -> Path | None:
    folders = (folder.resolve(), *folder.resolve().parents)
    return next((parent for parent in folders if os.path.lexists(parent / ".git")), None)


def _list_entries(git: Repository, commit: str) -> dict[Path, TreeEntry]:
    entries = list_tree_entries(git, commit, limit=_MAX_BYTES, errors="surrogateescape")
    return {git.root / name: entries[name] for name in entries if {"", ".."}.isdisjoint(name.split("/"))}


def _select_entries(entries: Mapping[Path, TreeEntry], path: Path) -> dict[Path, TreeEntry]:
    """Return the entries at, below or above the path. Case is ignored, as some file systems do."""
    prefix = f"{path}/".casefold()
    names = {file: f"{file}/".casefold() for file in entries}
    return {
        file: entries[file]
        for file, name in names.items()
        if name.startswith(prefix) or prefix.startswith(name)
    }


def _has_same_files(path: Path, contents: Mapping[Path, bytes]) -> bool:
    try:
        candidates = (path, *path.rglob("*"))
        files = {file for file in candidates if file.is_symlink() or not file.is_dir()}
        return files == contents.keys() and all(_has_content(file, contents[file]) for file in files)
    except OSError:
        return False


def _has_content(file: Path, content: bytes) -> bool:
    if not file.is_file() or file.stat().st_size > 2 * len(content):
        return False
    # Git can check a file out with CRLF, which is no change.
    return file.read_bytes() in (content, content.replace(b"\n", b"\r\n"))
