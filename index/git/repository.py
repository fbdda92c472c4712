"""Reads a Git repository at one commit, in a sandbox, and treats its content only as data.

Threat: a repository's configuration, hooks, attributes or `.git` file make git run programs or read other
locations.

Mechanism: every command runs in the sandbox, where our configuration replaces the repository's. A `.git` file
is followed only to a worktree that points back to it, and to a repository that contains this worktree.
Replacement objects, lazy fetches and pagers are disabled.

Guarantee: reading changes nothing, and nothing in the repository is executed.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput, InterlockError, NotFound, NotServed
from interlock.index.ignored_paths import MIRROR_DIR_NAME, TREES_DIR_NAME

if TYPE_CHECKING:
    from interlock.core.process import Finished

TIMEOUT_SECONDS = 20.0
MAX_OUTPUT_BYTES = 8_000_000
SAFE_GIT_ENVIRONMENT = {
    "GIT_CONFIG_NOSYSTEM": "1",
    "GIT_CONFIG_GLOBAL": "/dev/null",
    "GIT_ATTR_NOSYSTEM": "1",
    "GIT_TERMINAL_PROMPT": "0",
    "GIT_OPTIONAL_LOCKS": "0",
    "GIT_NO_REPLACE_OBJECTS": "1",
    "GIT_NO_LAZY_FETCH": "1",
    "GIT_LITERAL_PATHSPECS": "1",
    "GIT_PAGER": "cat",
    "GIT_ALLOW_PROTOCOL": "",
}
SAFE_GIT_OPTIONS = (
    "-c",
    "core.hooksPath=/dev/null",
    "-c",
    "core.fsmonitor=false",
    "-c",
    "core.quotePath=false",
)
_COMMIT_SHA_PATTERN = re.compile(r"[0-9a-f]{40}(?:[0-9a-f]{24})?")
_SHA256_FORMAT_PATTERN = re.compile(r"(?im)^\s*objectformat\s*=\s*sha256\s*$")
_MAX_METADATA_CHARS = 100_000


class BorrowedObjects(NotServed):
    """A clone needs the objects of another repository."""


@dataclass(frozen=True)
class Repository:
    """A Git repository at one commit.

    `root` is the folder that holds its files, and paths are relative to `root`.
    """

    git_dir: Path
    common_dir: Path
    root: Path
    commit: str

    @cached_property
    def small_blobs(self) -> dict[str, bytes]:
        """Some of the blobs that were read through this object, by their names. A blob never changes."""
        return {}

    def inside(self, path: Path) -> str:
        """Return `path` relative to the repository's root, or '' for the root itself.

        Raises NotFound if the path is outside the repository.
        """
        try:
            relative = path.resolve().relative_to(self.root).as_posix()
        except ValueError:
            raise NotFound(f"{path} is not inside the repository {self.root}") from None
        return "" if relative == "." else relative

    def holds(self, path: str, content: bytes) -> bool:
        """Return whether the commit's file at `path` is exactly `content`."""
        tree_entry_fields = self.read("ls-tree", self.commit, "--", path).split()
        hash_function = hashlib.sha1 if len(self.commit) == 40 else hashlib.sha256
        return tree_entry_fields[2:3] == [
            hash_function(b"blob %d\0" % len(content) + content).hexdigest().encode()
        ]

    def read(
        self, *args: str, given: bytes = b"", seconds: float = TIMEOUT_SECONDS, limit: int = MAX_OUTPUT_BYTES
    ) -> bytes:
        """Run a git command and return its output.

        Raises NotFound or BadInput if git reports a missing path or line. Raises NotServed if git cannot read
        the repository or prints more than `limit` bytes. For PolicyDenied and Unreachable, see
        `core.process`.
        """
        finished_process = _run_sandboxed_git(self.git_dir, self.common_dir, args, given, seconds, limit)
        if finished_process.cut:
            raise NotServed(
                f"git {args[0]} printed more than {limit} bytes",
                hint="ask for a smaller part of the repository",
            )
        return finished_process.out


def repository_of(folder: Path) -> Repository | None:
    """Return the repository that contains `folder`, at the commit checked out there.

    Return None if there is none, or if its `.git` entry cannot be trusted. Raises NotServed if the repository
    cannot be read.
    """
    for directory in (start := folder.resolve(), *start.parents):
        if (
            directory.parent.name == TREES_DIR_NAME
            and (mirror_dir := directory.parent.parent / MIRROR_DIR_NAME).is_dir()
        ):
            return (
                Repository(mirror_dir, mirror_dir, directory, directory.name)
                if _COMMIT_SHA_PATTERN.fullmatch(directory.name)
                else None
            )
        if (directory / ".git").exists() or (directory / ".git").is_symlink():
            return _open_repository_at_head(directory)
    return None


def _open_repository_at_head(root: Path) -> Repository | None:
    git_dirs = resolve_git_directories(root / ".git")
    if git_dirs is None:
        return None
    git_args = ("rev-parse", "--verify", "--quiet", "HEAD^{commit}")
    commit = _run_sandboxed_git(*git_dirs, git_args, b"", TIMEOUT_SECONDS, MAX_OUTPUT_BYTES).out
    return Repository(*git_dirs, root, commit.decode("ascii").strip())


def resolve_git_directories(dot_git: Path) -> tuple[Path, Path] | None:
    """Return the git directory and the common directory of a checkout, or None if its `.git` entry cannot be
    trusted.
    """
    if dot_git.is_symlink():
        return None
    if dot_git.is_dir():
        # A `.git` directory is a repository itself. A `commondir` in it would point to another repository.
        return None if (dot_git / "commondir").exists() else (dot_git, dot_git)
    gitdir_target = _read_first_line(dot_git).removeprefix("gitdir:").strip()
    git_dir = (dot_git.parent / gitdir_target).resolve()
    # A worktree's data points back to its `.git` file. Without this check any folder could claim any
    # repository.
    back_reference = _read_first_line(git_dir / "gitdir")
    if not (gitdir_target and back_reference and Path(back_reference).resolve() == dot_git.resolve()):
        return None
    # The data must also be in the `worktrees` folder of the repository that it names, where no outsider can
    # put it.
    commondir_target = _read_first_line(git_dir / "commondir")
    common_dir = (git_dir / commondir_target).resolve() if commondir_target else git_dir
    return (
        (git_dir, common_dir) if not commondir_target or git_dir.parent == common_dir / "worktrees" else None
    )


def _read_first_line(path: Path) -> str:
    return read_metadata(path).strip().partition("\n")[0]


def read_metadata(path: Path) -> str:
    """Return the start of one of Git's own files, or '' if it is no plain file."""
    if path.is_symlink() or not path.is_file():
        return ""
    try:
        with path.open(encoding="utf-8", errors="replace") as file:
            return file.read(_MAX_METADATA_CHARS)
    except OSError:
        return ""


def _run_sandboxed_git(
    git_dir: Path,
    common_dir: Path,
    args: tuple[str, ...],
    stdin: bytes,
    timeout_seconds: float,
    max_output_bytes: int,
) -> Finished:
    from interlock.core.process import Sandbox, run

    sandbox = Sandbox(
        tuple(dict.fromkeys((common_dir, git_dir))), covered=_build_config_overrides(git_dir, common_dir)
    )
    finished_process = run(
        ["git", *SAFE_GIT_OPTIONS, *args],
        environment={**SAFE_GIT_ENVIRONMENT, "GIT_DIR": str(git_dir), "GIT_COMMON_DIR": str(common_dir)},
        sandbox=sandbox,
        given=stdin,
        seconds=timeout_seconds,
        limit=max_output_bytes,
    )
    if finished_process.code != 0:
        _refuse_borrowed_objects(common_dir, finished_process.err)
        raise _convert_git_stderr_to_error(git_dir, finished_process.err)
    return finished_process


def _refuse_borrowed_objects(common_dir: Path, stderr: bytes) -> None:
    """Explain the failure of a clone that borrows objects. It could name any repository, so none is opened."""
    alternates_file = common_dir / "objects/info/alternates"
    # Under bubblewrap, the other repository is missing. Under Landlock, it is forbidden.
    if (b"alternate" in stderr or b"Permission denied" in stderr) and alternates_file.exists():
        raise BorrowedObjects(
            f"{common_dir} borrows objects from another repository (--shared or --reference), which is not read",
            hint=f"clone with --dissociate, or run `git repack -a -d` in the clone and then delete {alternates_file}",
        )


def _build_config_overrides(git_dir: Path, common_dir: Path) -> Mapping[Path, bytes]:
    """Return the content that git reads in place of each of the repository's configuration files.

    Raises NotServed if one of these files is a symbolic link.
    """
    overrides: dict[Path, bytes] = {}
    for path in (common_dir / "config", git_dir / "config.worktree"):
        if path.is_symlink():
            raise NotServed(f"{path} is a link: such a repository is not read")
        if path.is_file():
            overrides[path] = b""
    if (common_dir / "config") in overrides:
        overrides[common_dir / "config"] = _select_safe_git_config(common_dir / "config")
    return overrides


def _select_safe_git_config(path: Path) -> bytes:
    with path.open(encoding="utf-8", errors="replace") as file:
        sha256_match = _SHA256_FORMAT_PATTERN.search(file.read(_MAX_METADATA_CHARS))
    return _SAFE_CONFIG_SHA256 if sha256_match else _SAFE_CONFIG


_SAFE_CONFIG = b"[core]\n\trepositoryformatversion = 0\n\tbare = true\n"
_SAFE_CONFIG_SHA256 = (
    b"[core]\n\trepositoryformatversion = 1\n\tbare = true\n[extensions]\n\tobjectformat = sha256\n"
)


def _convert_git_stderr_to_error(git_dir: Path, stderr: bytes) -> InterlockError:
    first_line = stderr.decode("utf-8", "replace").strip().partition("\n")[0].removeprefix("fatal: ")
    if "no path" in first_line.lower():
        return NotFound(f"git: {first_line}", hint="it may not be committed yet")
    if "has only" in first_line:
        return BadInput(f"git: {first_line}")
    return NotServed(f"git cannot read {git_dir}: {first_line or 'it has no commit yet'}")
